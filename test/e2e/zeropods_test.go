package e2e

import (
	"context"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/test/demo"
)

// printedPool holds the manifests and the command that docs/scaling.md prints for a pool that scales to zero.
type printedPool struct {
	service, scaledObject string
	// call holds the arguments of the page's kubectl wamp command.
	call []string
}

func readPrintedPool(t *testing.T) printedPool {
	t.Helper()
	page, err := os.ReadFile("../../docs/scaling.md")
	must.Succeed(t, err)
	find := func(pattern string) string {
		match := regexp.MustCompile(pattern).FindSubmatch(page)
		if match == nil {
			t.Fatalf("nothing in docs/scaling.md matches %q", pattern)
		}
		return string(match[1])
	}
	return printedPool{
		service:      find("```yaml\n([^`]*scalesToZero: true[^`]*)```"),
		scaledObject: find("```yaml\n([^`]*kind: ScaledObject[^`]*)```"),
		call:         strings.Fields(find(`(?m)^    kubectl wamp (call .*)$`)),
	}
}

// wakePrintedPool applies the pool of docs/scaling.md, and makes the page's call while no worker runs. Only the
// namespace of the operator differs from the page.
func wakePrintedPool(t *testing.T, ctx context.Context, h *harness) {
	// coldStart exceeds the default hold, and the default timeouts of the client packages and of the wamp command.
	const coldStart = 35 * time.Second
	printed := readPrintedPool(t)
	s := &testCluster{harness: h, namespace: "wamp-zero", cluster: "shop"}
	s.resetNamespace(t, ctx)
	rest, err := os.ReadFile("testdata/zeropods.yaml")
	must.Succeed(t, err)
	filled := strings.NewReplacer("IMAGE", h.Images.Demo(), "COLD_START", coldStart.String()).Replace(string(rest))
	must.Succeed(t, h.Cluster.Apply(ctx, s.namespace, filled+"---\n"+printed.service))
	p := newPlugin(t, ctx, s)
	s.awaitHealthy(t, ctx, 2, 2*time.Minute)
	s.do(t, ctx, "wait", "--for=condition=Ready", "--timeout=2m", "wampservice/images")
	must.Succeed(t, h.Cluster.Apply(ctx, s.namespace, strings.Replace(printed.scaledObject, ".wamp-system:", "."+demo.OperatorNamespace+":", 1)))
	s.do(t, ctx, "wait", "--for=condition=Ready", "--timeout=2m", "scaledobject/resizer")
	if n := s.replicas(t, ctx); n != 0 {
		t.Fatalf("the Deployment has %d replicas before the first call, want 0", n)
	}

	began := time.Now()
	answer := p.output(t, ctx, printed.call...)
	if !strings.Contains(answer, "resizer-") || time.Since(began) < coldStart {
		t.Fatalf("the answer after %v is %q, want the name of a pod that has started for the call", time.Since(began), answer)
	}
	h.Good("the pool was Ready without a pod, and the call that woke it was answered after %.1f s", time.Since(began).Seconds())
}
