package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/test/demo"
)

// kedaOverlay installs KEDA without its webhooks, from the manifests of its module and with the images
// that `make e2e-keda` builds.
const kedaOverlay = `
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [SOURCE/config/minimal]
images:
- {name: ghcr.io/kedacore/keda, newTag: VERSION}
- {name: ghcr.io/kedacore/keda-metrics-apiserver, newTag: VERSION}
patches:
- target: {kind: Deployment, name: keda-operator}
  patch: |
    - {op: replace, path: /spec/template/spec/containers/0/command, value: [/usr/local/bin/keda]}
    - {op: replace, path: /spec/template/spec/containers/0/imagePullPolicy, value: IfNotPresent}
    - {op: replace, path: /spec/template/spec/containers/0/readinessProbe/initialDelaySeconds, value: 1}
- target: {kind: Deployment, name: keda-metrics-apiserver}
  patch: |
    - {op: replace, path: /spec/template/spec/containers/0/command, value: [/usr/local/bin/keda-adapter]}
    - {op: replace, path: /spec/template/spec/containers/0/imagePullPolicy, value: IfNotPresent}
`

// TestKEDA checks that a real KEDA scales callees up from zero at the first calls, follows the load, and scales back to
// zero, without a failed call. `make e2e-keda` runs it.
func TestKEDA(t *testing.T) {
	needKubernetes(t, testrun.Long)
	version := os.Getenv("WAMP_E2E_KEDA")
	if version == "" {
		t.Skip("this test needs a Kubernetes and KEDA: run `make e2e-keda`, which has both")
	}
	b := &bench{figures: map[string]float64{}, Demo: &demo.Demo{
		Screen:  demo.NewScreen(os.Stdout),
		Cluster: &demo.Cluster{Repo: *repo, Tool: *tool, Kubeconfig: *kubeconfig, Nodes: 1},
		Images:  &demo.Images{Dir: *images, Repository: *registry},
	}}
	if !b.Cluster.Local() {
		t.Skip("this test installs KEDA, so it uses the Kubernetes of hack/kube alone")
	}
	s := &site{bench: b, namespace: "wamp-keda", cluster: "demo"}
	b.step(t, "Set up", func(t *testing.T, ctx context.Context) {
		must(t, b.Prepare(ctx))
		must(t, b.Install(ctx))
		_, err := b.Cluster.Helm(ctx, "upgrade", demo.Release, "charts/wamp-operator", "-n", demo.OperatorNamespace,
			"--reset-then-reuse-values", "--set", "scaler.enabled=true", "--wait", "--timeout=2m")
		must(t, err)
	})
	b.step(t, "Install KEDA", func(t *testing.T, ctx context.Context) { installKEDA(t, ctx, b, version) })
	var calls *workload
	b.step(t, "Apply", func(t *testing.T, ctx context.Context) {
		s.fresh(t, ctx)
		manifest, err := os.ReadFile("testdata/keda.yaml")
		must(t, err)
		must(t, b.Cluster.Apply(ctx, s.namespace, strings.Replace(string(manifest), "IMAGE", b.Images.Demo(), 1)))
		s.whole(t, ctx, 2, time.Minute)
		s.kubectl(t, ctx, "wait", "--for=condition=Ready", "--timeout=60s", "scaledobject/resizer")
		s.kubectl(t, ctx, "wait", "--for=condition=Programmed", "--timeout=60s", "wampprocedure/resize")
		calls = newWorkload(t, ctx, s)
	})
	b.step(t, "50 calls without a callee", func(t *testing.T, ctx context.Context) {
		if n := s.replicas(t, ctx); n != 0 {
			t.Fatalf("the Deployment has %d replicas before the first call, want 0", n)
		}
		began := time.Now()
		var first sync.Once
		var all sync.WaitGroup
		for range 50 {
			all.Go(func() {
				if calls.call(t, ctx, 200) {
					first.Do(func() { b.Good("the first answer came after %.1f s", time.Since(began).Seconds()) })
				}
			})
		}
		all.Wait()
		b.Good("%d of 50 calls were answered, the last after %.1f s", calls.answered.Load(), time.Since(began).Seconds())
		s.becomes(t, ctx, "no callee after them", func(n int) bool { return n == 0 })
	})
	b.step(t, "More load, and less", func(t *testing.T, ctx context.Context) {
		stop := calls.keep(t, ctx, 20)
		s.becomes(t, ctx, "at least 4 callees for 20 calls at once", func(n int) bool { return n >= 4 })
		s.kubectl(t, ctx, "rollout", "status", "deployment/resizer", "--timeout=1m")
		stop()
		stop = calls.keep(t, ctx, 4)
		s.becomes(t, ctx, "one callee for 4 calls at once", func(n int) bool { return n == 1 })
		// Keep the load running while the removed callees finish their calls.
		calm(ctx, 5*time.Second)
		stop()
	})
	b.step(t, "Short calls", func(t *testing.T, ctx context.Context) { keepAwake(t, ctx, s, calls) })
	b.step(t, "No load", func(t *testing.T, ctx context.Context) {
		s.becomes(t, ctx, "no callee", func(n int) bool { return n == 0 })
		b.Good("%d calls were answered, %d failed, and no callee runs", calls.answered.Load(), calls.failed.Load())
	})
	b.step(t, "The pool of the manual", func(t *testing.T, ctx context.Context) { wakePrintedPool(t, ctx, b) })
}

// keepAwake checks that KEDA keeps the last callee under calls that are too short for a poll to see them running. The calls
// continue for longer than the cooldown period plus two polling intervals.
func keepAwake(t *testing.T, ctx context.Context, s *site, calls *workload) {
	// The Deployment's generation also reveals a scale to zero that the next call has already reversed.
	generation := func() string {
		return s.kubectl(t, ctx, "get", "deployment/resizer", "-o", "jsonpath={.metadata.generation}")
	}
	calls.call(t, ctx, 0)
	s.becomes(t, ctx, "one callee for short calls", func(n int) bool { return n == 1 })
	before := generation()
	for range 12 {
		calls.call(t, ctx, 0)
		calm(ctx, 2*time.Second)
	}
	if after := generation(); after != before {
		t.Fatalf("the callees were scaled between short calls: the Deployment went from generation %s to %s", before, after)
	}
	s.Good("a short call every 2 s kept the last callee")
}

func installKEDA(t *testing.T, ctx context.Context, b *bench, version string) {
	for _, name := range []string{"keda", "keda-metrics-apiserver"} {
		_, err := b.Cluster.Kube(ctx, "load", filepath.Join(*images, name+".tar"))
		must(t, err)
	}
	said, err := b.Cluster.Command(ctx, "go", "mod", "download", "-json", "github.com/kedacore/keda/v2@v"+version).Output()
	must(t, err)
	var source struct{ Dir string }
	must(t, json.Unmarshal(said, &source))
	dir := t.TempDir()
	// Kustomize does not accept an absolute path as a resource.
	relative, err := filepath.Rel(dir, source.Dir)
	must(t, err)
	overlay := strings.NewReplacer("SOURCE", relative, "VERSION", version).Replace(kedaOverlay)
	must(t, os.WriteFile(filepath.Join(dir, "kustomization.yaml"), []byte(overlay), 0o600))
	_, err = b.Cluster.Kubectl(ctx, "apply", "--server-side", "-k", dir)
	must(t, err)
	s := &site{bench: b, namespace: "keda"}
	s.kubectl(t, ctx, "rollout", "status", "deployment/keda-operator", "--timeout=2m")
	// KEDA's operator creates the certificate that its metrics server mounts. Restart that pod, because the kubelet retries the mount
	// with a growing back-off.
	s.kubectl(t, ctx, "wait", "--for=create", "secret/kedaorg-certs", "--timeout=1m")
	s.kubectl(t, ctx, "delete", "pod", "-l", "app=keda-metrics-apiserver")
	s.kubectl(t, ctx, "rollout", "status", "deployment/keda-metrics-apiserver", "--timeout=2m")
	_, err = b.Cluster.Kubectl(ctx, "wait", "--for=condition=Available", "--timeout=1m", "apiservice/v1beta1.external.metrics.k8s.io")
	must(t, err)
	b.Good("KEDA %s runs", version)
}

// replicas returns the Deployment's desired number of callees.
func (s *site) replicas(t *testing.T, ctx context.Context) int {
	t.Helper()
	n, err := strconv.Atoi(s.kubectl(t, ctx, "get", "deployment/resizer", "-o", "jsonpath={.spec.replicas}"))
	must(t, err)
	return n
}

// becomes waits until the Deployment's desired number of replicas satisfies the given condition.
func (s *site) becomes(t *testing.T, ctx context.Context, what string, right func(replicas int) bool) {
	t.Helper()
	s.eventually(t, ctx, 2*time.Minute, what, func() (bool, string) {
		n := s.replicas(t, ctx)
		return right(n), fmt.Sprint(n)
	})
}

// workload makes the test's calls and counts their outcomes.
type workload struct {
	client           *client.Client
	answered, failed atomic.Int64
}

func newWorkload(t *testing.T, ctx context.Context, s *site) *workload {
	t.Helper()
	c, err := client.Dial(ctx, client.Config{Addresses: []string{"ws://" + s.service(t, ctx) + "/ws"}, Realm: "realm1"})
	must(t, err)
	return &workload{client: c}
}

// call makes a call that keeps a callee busy for ms milliseconds, and reports whether it succeeded.
func (w *workload) call(t *testing.T, ctx context.Context, ms int) bool {
	if _, err := w.client.Call(ctx, "com.example.resize", ms); err != nil {
		w.failed.Add(1)
		t.Errorf("a call failed: %v", err)
		return false
	}
	w.answered.Add(1)
	return true
}

// keep keeps n calls in flight until stop is called. stop waits for the last answers.
func (w *workload) keep(t *testing.T, ctx context.Context, n int) (stop func()) {
	ended := make(chan struct{})
	var all sync.WaitGroup
	for range n {
		all.Go(func() {
			for {
				select {
				case <-ended:
					return
				default:
				}
				if !w.call(t, ctx, 300) {
					return
				}
			}
		})
	}
	return func() {
		close(ended)
		all.Wait()
	}
}
