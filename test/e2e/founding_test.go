package e2e

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/gammazero/nexus/v3/client"
	"github.com/gammazero/nexus/v3/wamp"
	corev1 "k8s.io/api/core/v1"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/test/demo"
	"github.com/wamp-operator/wamp-operator/test/demo/app"
)

// TestFounding checks that starting routers form a single cluster, both with cached DNS answers and with DNS down. As soon as each
// router is ready, a client registers the same procedure there with the policy single. Exactly one registration may succeed.
func TestFounding(t *testing.T) {
	needKubernetes(t, testrun.Long)
	h := &harness{figures: map[string]float64{}, Demo: &demo.Demo{
		Screen:  demo.NewScreen(os.Stdout),
		Cluster: &demo.Cluster{Repo: *repo, Tool: *tool, Kubeconfig: *kubeconfig, Nodes: 2, DNS: "cached"},
		Images:  &demo.Images{Dir: *images, Repository: *registry},
	}}
	h.guard(t)
	h.step(t, "Set up", func(t *testing.T, ctx context.Context) {
		must.Succeed(t, h.Prepare(ctx))
		must.Succeed(t, h.Install(ctx))
	})
	for round := range 3 {
		h.step(t, fmt.Sprintf("DNS caches its answers, %d", round), func(t *testing.T, ctx context.Context) { founding(t, ctx, h) })
	}
	for round := range 2 {
		h.localStep(t, fmt.Sprintf("DNS does not answer, %d", round), func(t *testing.T, ctx context.Context) { foundingWithoutDNS(t, ctx, h) })
	}
	h.report(t)
}

// founding runs checkStartups with the cluster's DNS working.
func founding(t *testing.T, ctx context.Context, h *harness) { checkStartups(t, ctx, h, foundTime) }

// foundingWithoutDNS runs checkStartups while the cluster's DNS is down.
func foundingWithoutDNS(t *testing.T, ctx context.Context, h *harness) {
	_, err := h.Cluster.Kube(ctx, "stop-component", "coredns")
	must.Succeed(t, err)
	defer func() {
		_, err := h.Cluster.Kube(context.WithoutCancel(ctx), "start-component", "coredns")
		must.Succeed(t, err)
	}()
	checkStartups(t, ctx, h, foundWithoutDNS)
}

// checkStartups starts the routers of a new WampCluster in several ways, such as a first installation and the deletion of all pods.
func checkStartups(t *testing.T, ctx context.Context, h *harness, figure string) {
	t.Helper()
	s := &testCluster{harness: h, namespace: "wamp-founding", cluster: "demo"}
	s.resetNamespace(t, ctx)
	defer func() {
		_, _ = s.Cluster.Kubectl(context.WithoutCancel(ctx), "delete", "namespace", s.namespace, "--timeout=60s")
	}()
	for _, start := range []struct {
		name string
		run  func()
	}{
		{"installed", func() { must.Succeed(t, h.Cluster.Apply(ctx, s.namespace, foundingManifest)) }},
		{"all pods deleted", func() {
			s.do(t, ctx, "delete", "pods", "-l", "wamp-operator.io/cluster="+s.cluster, "--grace-period=1", "--wait=false")
		}},
		{"scaled from 0", func() {
			s.do(t, ctx, "scale", "wampcluster/"+s.cluster, "--replicas=0")
			s.eventually(t, ctx, time.Minute, "no router", func() (bool, string) {
				n := len(s.kubectl(t, ctx, "get", "pods", "-o", "name"))
				return n == 0, fmt.Sprint(n)
			})
			s.do(t, ctx, "scale", "wampcluster/"+s.cluster, "--replicas=3")
		}},
		{"one pod replaced", func() { s.do(t, ctx, "delete", "pod", s.cluster+"-1", "--grace-period=1", "--wait=false") }},
	} {
		s.Step("Three routers, " + start.name)
		longest, granted := s.measureStartup(t, ctx, start.run)
		if granted != 1 {
			t.Errorf("%s: a procedure with policy single was granted to %d callees, want 1", start.name, granted)
		}
		s.recordDuration(t, figure, longest)
	}
}

const foundingManifest = `
apiVersion: wamp-operator.io/v1alpha1
kind: WampCluster
metadata: {name: demo}
spec: {replicas: 3}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: realm1}
spec:
  clusterRef: {name: demo}
  realm: realm1
  anonymous: {role: guest}
  roles:
  - {name: guest, permissions: [{uri: com., match: prefix, allow: [call, register]}]}
`

// measureStartup runs start, follows the pods of three routers, and registers the same procedure at each router
// the moment that it is ready. It returns the longest time from the start of a container until its router
// was ready, and how many of the registrations were granted.
func (s *testCluster) measureStartup(t *testing.T, ctx context.Context, start func()) (longest time.Duration, granted int) {
	t.Helper()
	const replicas = 3
	ctx, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()
	uri := fmt.Sprintf("com.example.founding.t%d", time.Now().UnixNano())

	var mu sync.Mutex
	var sessions []*client.Client
	// asked holds the UIDs of the pods at which a registration has been started.
	asked := map[string]bool{}
	answered := map[string]error{}
	var all sync.WaitGroup
	ask := func(p *corev1.Pod, began time.Time) {
		defer all.Done()
		session, took, err := s.registerWhenReady(ctx, p.Status.PodIP, uri, began)
		mu.Lock()
		defer mu.Unlock()
		answered[p.Name] = err
		if session != nil {
			sessions = append(sessions, session)
		}
		if !began.IsZero() {
			s.Say("%s: ready %s after its container started", p.Name, took.Round(10*time.Millisecond))
			longest = max(longest, took)
		}
	}
	// Routers that are already running must hold the registration before the new routers join.
	stays := s.pods(t, ctx)
	start()
	gone := map[string]bool{}
	for _, p := range stays {
		gone[string(p.UID)] = true
	}
	for _, p := range s.pods(t, ctx) {
		if gone[string(p.UID)] && ready(&p) {
			delete(gone, string(p.UID))
			asked[string(p.UID)] = true
			all.Add(1)
			ask(&p, time.Time{})
		}
	}
	stop := watch(t, ctx, s, func(event string, p *corev1.Pod) {
		mu.Lock()
		defer mu.Unlock()
		began := containerStart(p)
		if id := string(p.UID); event == "DELETED" || p.DeletionTimestamp != nil || gone[id] || asked[id] || p.Status.PodIP == "" || began.IsZero() {
			return
		}
		asked[string(p.UID)] = true
		all.Add(1)
		go ask(p.DeepCopy(), began)
	}, "pods", "-l", "wamp-operator.io/cluster="+s.cluster)
	s.eventually(t, ctx, 100*time.Second, "a registration at each of three routers", func() (bool, string) {
		mu.Lock()
		defer mu.Unlock()
		return len(answered) == replicas, fmt.Sprintf("%d routers answered: %v", len(answered), answered)
	})
	stop()
	all.Wait()
	for pod, err := range answered {
		switch {
		case err == nil:
			granted++
		case !strings.Contains(err.Error(), string(wamp.ErrProcedureAlreadyExists)):
			t.Errorf("%s refused the registration with %v, want wamp.error.procedure_already_exists", pod, err)
		}
	}
	for _, session := range sessions {
		_ = session.Close()
	}
	s.awaitHealthy(t, ctx, replicas, time.Minute)
	return longest, granted
}

// registerWhenReady waits until a router is ready, joins it and registers a procedure with policy single. The
// session stays open.
func (s *testCluster) registerWhenReady(ctx context.Context, ip, uri string, began time.Time) (*client.Client, time.Duration, error) {
	for {
		err := isReady(ctx, ip)
		if err == nil {
			break
		}
		if ctx.Err() != nil {
			return nil, 0, fmt.Errorf("not ready in time: %w", err)
		}
		sleep(ctx, 20*time.Millisecond)
	}
	took := time.Since(began)
	routers := app.Routers{Realm: "realm1", URL: func(ip string) string { return "ws://" + clientPort(ip) + "/ws" }}
	session, err := routers.Join(ctx, ip)
	if err != nil {
		return nil, took, err
	}
	return session, took, session.Register(uri, func(context.Context, *wamp.Invocation) client.InvokeResult {
		return client.InvokeResult{}
	}, wamp.Dict{wamp.OptInvoke: "single"})
}

// isReady returns nil if the router is ready, or else an error that says why not.
func isReady(ctx context.Context, ip string) error {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+net.JoinHostPort(ip, "9090")+"/readyz", nil)
	if err != nil {
		return err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("/readyz answers %s", response.Status)
	}
	return nil
}

// containerStart returns when the pod's router container started, or the zero time if it is not running.
func containerStart(p *corev1.Pod) time.Time {
	for _, c := range p.Status.ContainerStatuses {
		if c.State.Running != nil {
			return c.State.Running.StartedAt.Time
		}
	}
	return time.Time{}
}
