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

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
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
	h := &harness{figures: map[string]float64{}, Demo: &demo.Demo{
		Screen:  demo.NewScreen(os.Stdout),
		Cluster: &demo.Cluster{Repo: *repo, Tool: *tool, Kubeconfig: *kubeconfig, Nodes: 1},
		Images:  &demo.Images{Dir: *images, Repository: *registry},
	}}
	if !h.Cluster.Local() {
		t.Skip("this test installs KEDA, so it uses the Kubernetes of hack/kube alone")
	}
	s := &testCluster{harness: h, namespace: "wamp-keda", cluster: "demo"}
	h.step(t, "Set up", func(t *testing.T, ctx context.Context) {
		must.Succeed(t, h.Prepare(ctx))
		must.Succeed(t, h.Install(ctx))
		_, err := h.Cluster.Helm(ctx, "upgrade", demo.Release, "charts/wamp-operator", "-n", demo.OperatorNamespace,
			"--reset-then-reuse-values", "--set", "scaler.enabled=true", "--wait", "--timeout=2m")
		must.Succeed(t, err)
	})
	h.step(t, "Install KEDA", func(t *testing.T, ctx context.Context) { installKEDA(t, ctx, h, version) })
	var calls *workload
	h.step(t, "Apply", func(t *testing.T, ctx context.Context) {
		s.resetNamespace(t, ctx)
		manifest, err := os.ReadFile("testdata/keda.yaml")
		must.Succeed(t, err)
		must.Succeed(t, h.Cluster.Apply(ctx, s.namespace, strings.Replace(string(manifest), "IMAGE", h.Images.Demo(), 1)))
		s.awaitHealthy(t, ctx, 2, time.Minute)
		s.kubectl(t, ctx, "wait", "--for=condition=Ready", "--timeout=60s", "scaledobject/resizer")
		s.kubectl(t, ctx, "wait", "--for=condition=Programmed", "--timeout=60s", "wampprocedure/resize")
		calls = newWorkload(t, ctx, s)
	})
	h.step(t, "50 calls without a callee", func(t *testing.T, ctx context.Context) {
		if n := s.replicas(t, ctx); n != 0 {
			t.Fatalf("the Deployment has %d replicas before the first call, want 0", n)
		}
		began := time.Now()
		var first sync.Once
		var all sync.WaitGroup
		for range 50 {
			all.Go(func() {
				if calls.call(t, ctx, 200) {
					first.Do(func() { h.Good("the first answer came after %.1f s", time.Since(began).Seconds()) })
				}
			})
		}
		all.Wait()
		h.Good("%d of 50 calls were answered, the last after %.1f s", calls.answered.Load(), time.Since(began).Seconds())
		s.awaitReplicas(t, ctx, "no callee after them", func(n int) bool { return n == 0 })
	})
	h.step(t, "More load, and less", func(t *testing.T, ctx context.Context) {
		stop := calls.keepInFlight(t, ctx, 20)
		s.awaitReplicas(t, ctx, "at least 4 callees for 20 calls at once", func(n int) bool { return n >= 4 })
		s.kubectl(t, ctx, "rollout", "status", "deployment/resizer", "--timeout=1m")
		stop()
		stop = calls.keepInFlight(t, ctx, 4)
		s.awaitReplicas(t, ctx, "one callee for 4 calls at once", func(n int) bool { return n == 1 })
		// Keep the load running while the removed callees finish their calls.
		sleep(ctx, 5*time.Second)
		stop()
	})
	h.step(t, "Short calls", func(t *testing.T, ctx context.Context) { keepAwake(t, ctx, s, calls) })
	h.step(t, "No load", func(t *testing.T, ctx context.Context) {
		s.awaitReplicas(t, ctx, "no callee", func(n int) bool { return n == 0 })
		h.Good("%d calls were answered, %d failed, and no callee runs", calls.answered.Load(), calls.failed.Load())
	})
	h.step(t, "The pool of the manual", func(t *testing.T, ctx context.Context) { wakePrintedPool(t, ctx, h) })
}

// keepAwake checks that KEDA keeps the last callee under calls that are too short for a poll to see them running. The calls
// continue for longer than the cooldown period plus two polling intervals.
func keepAwake(t *testing.T, ctx context.Context, s *testCluster, calls *workload) {
	// The Deployment's generation also reveals a scale to zero that the next call has already reversed.
	generation := func() string {
		return s.kubectl(t, ctx, "get", "deployment/resizer", "-o", "jsonpath={.metadata.generation}")
	}
	calls.call(t, ctx, 0)
	s.awaitReplicas(t, ctx, "one callee for short calls", func(n int) bool { return n == 1 })
	before := generation()
	for range 12 {
		calls.call(t, ctx, 0)
		sleep(ctx, 2*time.Second)
	}
	if after := generation(); after != before {
		t.Fatalf("the callees were scaled between short calls: the Deployment went from generation %s to %s", before, after)
	}
	s.Good("a short call every 2 s kept the last callee")
}

func installKEDA(t *testing.T, ctx context.Context, h *harness, version string) {
	for _, name := range []string{"keda", "keda-metrics-apiserver"} {
		_, err := h.Cluster.Kube(ctx, "load", filepath.Join(*images, name+".tar"))
		must.Succeed(t, err)
	}
	printed, err := h.Cluster.Command(ctx, "go", "mod", "download", "-json", "github.com/kedacore/keda/v2@v"+version).Output()
	must.Succeed(t, err)
	var source struct{ Dir string }
	must.Succeed(t, json.Unmarshal(printed, &source))
	dir := t.TempDir()
	// Kustomize does not accept an absolute path as a resource.
	relative, err := filepath.Rel(dir, source.Dir)
	must.Succeed(t, err)
	overlay := strings.NewReplacer("SOURCE", relative, "VERSION", version).Replace(kedaOverlay)
	must.Succeed(t, os.WriteFile(filepath.Join(dir, "kustomization.yaml"), []byte(overlay), 0o600))
	_, err = h.Cluster.Kubectl(ctx, "apply", "--server-side", "-k", dir)
	must.Succeed(t, err)
	s := &testCluster{harness: h, namespace: "keda"}
	s.kubectl(t, ctx, "rollout", "status", "deployment/keda-operator", "--timeout=2m")
	// KEDA's operator creates the certificate that its metrics server mounts. Restart that pod, because the kubelet retries the mount
	// with a growing back-off.
	s.kubectl(t, ctx, "wait", "--for=create", "secret/kedaorg-certs", "--timeout=1m")
	s.kubectl(t, ctx, "delete", "pod", "-l", "app=keda-metrics-apiserver")
	s.kubectl(t, ctx, "rollout", "status", "deployment/keda-metrics-apiserver", "--timeout=2m")
	_, err = h.Cluster.Kubectl(ctx, "wait", "--for=condition=Available", "--timeout=1m", "apiservice/v1beta1.external.metrics.k8s.io")
	must.Succeed(t, err)
	h.Good("KEDA %s runs", version)
}

// replicas returns the Deployment's desired number of callees.
func (s *testCluster) replicas(t *testing.T, ctx context.Context) int {
	t.Helper()
	n, err := strconv.Atoi(s.kubectl(t, ctx, "get", "deployment/resizer", "-o", "jsonpath={.spec.replicas}"))
	must.Succeed(t, err)
	return n
}

// awaitReplicas waits until the Deployment's desired number of replicas satisfies the given condition.
func (s *testCluster) awaitReplicas(t *testing.T, ctx context.Context, what string, right func(replicas int) bool) {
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

func newWorkload(t *testing.T, ctx context.Context, s *testCluster) *workload {
	t.Helper()
	c, err := client.Dial(ctx, client.Config{Addresses: []string{"ws://" + s.service(t, ctx) + "/ws"}, Realm: "realm1"})
	must.Succeed(t, err)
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

// keepInFlight keeps n calls in flight until stop is called. stop waits for the last answers.
func (w *workload) keepInFlight(t *testing.T, ctx context.Context, n int) (stop func()) {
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
