package limits_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
)

// The router stores large calls that wait for a callee, or that it may have to send again, up to limits.callMemory. Further
// calls wait at their client, and none is lost.
func TestLargeCallsAreBoundedInBytes(t *testing.T) {
	t.Parallel()
	const calls, size, most = 200, 80 << 10, 320 << 10
	for _, declared := range []string{"hold: 30s", "idempotent: true"} {
		t.Run(declared, func(t *testing.T) {
			docs := filepath.Join(t.TempDir(), "docs.yaml")
			if err := os.WriteFile(docs, []byte(suite.RealmYAML("realm1", suite.Everything)+suite.Declaration("invoke: single", declared)), 0o600); err != nil {
				t.Fatal(err)
			}
			dev := suite.Start(t, 3, func(c *router.DevConfig) {
				c.Documents = []string{docs}
				c.Configure = func(_ int, c *v1alpha1.RouterConfiguration) { c.Limits.CallMemory = new(resource.MustParse("320Ki")) }
			})
			callee, invocations := suite.Join(t, dev, 1), suite.NewInbox()
			register := func() {
				if _, err := callee.Register(suite.URI, map[string]any{"invoke": "single"}, invocations.Put); err != nil {
					t.Fatal(err)
				}
			}
			if declared != "hold: 30s" {
				register()
			}
			caller, answers := suite.Join(t, dev, 0), make(chan (<-chan *wamptest.Message), calls)
			text := strings.Repeat("x", size)
			go func() {
				defer close(answers)
				for i := range calls {
					answers <- caller.StartCall(suite.URI, i, text)
				}
			}()
			suite.Eventually(t, "calls are kept", func() bool { return int64(suite.ClientMemory(t, dev.Routers[0])) > most*2/3 })
			time.Sleep(100 * time.Millisecond)
			for i, r := range dev.Routers {
				if used := int64(suite.ClientMemory(t, r)); used > most+3*size+1<<20 { // The margin covers one call over the limit, one being read, and the inbox.
					t.Errorf("replica %d keeps %d bytes, want at most %d", i, used, most+3*size+1<<20)
				}
			}
			if declared == "hold: 30s" {
				register()
			}
			came := map[any]bool{}
			for range calls {
				m := invocations.Next(t)
				came[m.Args[0]] = true
				callee.Yield(m)
			}
			if len(came) != calls {
				t.Errorf("%d of %d calls came", len(came), calls)
			}
			for answer := range answers {
				if _, err := caller.Await(answer); err != nil {
					t.Fatal(err)
				}
			}
			for _, r := range dev.Routers {
				suite.Eventually(t, "the memory of the calls is released", func() bool { return int64(suite.ClientMemory(t, r)) < size/10 }) // Only the memory for URIs remains.
			}
		})
	}
}
