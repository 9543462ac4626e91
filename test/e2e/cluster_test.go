package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/test/demo"
	"github.com/wamp-operator/wamp-operator/test/demo/app"
)

// testCluster is a WampCluster under test. The tests' clients run on this machine, which can reach the pod and Service addresses of
// the hack/kube cluster.
type testCluster struct {
	*harness
	namespace, cluster string
}

// demoCluster returns the WampCluster of the demonstration.
func (h *harness) demoCluster() *testCluster {
	return &testCluster{harness: h, namespace: demo.Namespace, cluster: "demo"}
}

func (s *testCluster) kubectl(t *testing.T, ctx context.Context, args ...string) string {
	t.Helper()
	printed, err := s.Cluster.Kubectl(ctx, append(args, "-n", s.namespace)...)
	must.Succeed(t, err)
	return printed
}

// do prints a kubectl command as part of the step's progress, and runs it in the WampCluster's namespace.
func (s *testCluster) do(t *testing.T, ctx context.Context, args ...string) {
	t.Helper()
	s.Command("kubectl -n " + s.namespace + " " + strings.Join(args, " "))
	s.kubectl(t, ctx, args...)
}

func (s *testCluster) get(t *testing.T, ctx context.Context, object string, into any) {
	t.Helper()
	must.Succeed(t, json.Unmarshal([]byte(s.kubectl(t, ctx, "get", object, "-o", "json")), into))
}

// runCallees registers callees and keeps them running until the test ends. They reconnect when necessary.
func (s *testCluster) runCallees(t *testing.T, ctx context.Context, routers app.Routers, callees []app.Callee, which string) {
	t.Helper()
	ctx, leave := context.WithCancel(ctx)
	registered, ended := make(chan struct{}), make(chan struct{})
	go func() {
		app.RunCallees(ctx, routers, callees, func() { close(registered) })
		close(ended)
	}()
	t.Cleanup(func() {
		leave()
		<-ended
	})
	select {
	case <-registered:
	case <-time.After(20 * time.Second):
		t.Fatalf("the callees %s did not register within 20 s", which)
	}
}

// pods returns the router pods that are not being deleted, sorted by name.
func (s *testCluster) pods(t *testing.T, ctx context.Context) []corev1.Pod {
	t.Helper()
	var list corev1.PodList
	must.Succeed(t, json.Unmarshal([]byte(s.kubectl(t, ctx, "get", "pods", "-l", "wamp-operator.io/cluster="+s.cluster, "-o", "json")), &list))
	pods := slices.DeleteFunc(list.Items, func(p corev1.Pod) bool { return p.DeletionTimestamp != nil })
	slices.SortFunc(pods, func(a, b corev1.Pod) int { return strings.Compare(a.Name, b.Name) })
	return pods
}

func ready(p *corev1.Pod) bool {
	for _, c := range p.Status.Conditions {
		if c.Type == corev1.PodReady {
			return c.Status == corev1.ConditionTrue && p.DeletionTimestamp == nil
		}
	}
	return false
}

// incarnations returns the UID and restart count of each router pod, by name. Equal values at two times mean that the router
// has not restarted in between.
func (s *testCluster) incarnations(t *testing.T, ctx context.Context) map[string]string {
	t.Helper()
	incarnations := map[string]string{}
	for _, p := range s.pods(t, ctx) {
		restarts := int32(0)
		for _, c := range p.Status.ContainerStatuses {
			restarts += c.RestartCount
		}
		incarnations[p.Name] = fmt.Sprintf("%s, %d restarts", p.UID, restarts)
	}
	return incarnations
}

// countRestarts counts the routers that were restarted or replaced between two results of incarnations. It skips the routers
// named in except.
func countRestarts(before, after map[string]string, except ...string) float64 {
	n := 0
	for name, life := range before {
		if after[name] != life && !slices.Contains(except, name) {
			n++
		}
	}
	return float64(n)
}

// routersByPodIP returns the named routers with the addresses of their pods. Without names, it returns all routers.
func (s *testCluster) routersByPodIP(t *testing.T, ctx context.Context, realm string, names ...string) app.Routers {
	t.Helper()
	routers, addresses := app.Routers{Names: names, Realm: realm}, map[string]string{}
	for _, p := range s.pods(t, ctx) {
		addresses[p.Name] = p.Status.PodIP
		if len(names) == 0 {
			routers.Names = append(routers.Names, p.Name)
		}
	}
	routers.URL = func(name string) string { return "ws://" + clientPort(addresses[name]) + "/ws" }
	return routers
}

// service returns the address of the client Service.
func (s *testCluster) service(t *testing.T, ctx context.Context) string {
	t.Helper()
	return clientPort(s.kubectl(t, ctx, "get", "service", s.cluster, "-o", "jsonpath={.spec.clusterIP}"))
}

// clientPort joins an IPv4 or IPv6 address with the routers' client port.
func clientPort(address string) string { return net.JoinHostPort(address, "8080") }

// routersViaService returns routers that all have the address of the Service, so each connection may reach any router. Pass
// several names to get several connection attempts in a row.
func (s *testCluster) routersViaService(t *testing.T, ctx context.Context, realm string, names ...string) app.Routers {
	t.Helper()
	url := "ws://" + s.service(t, ctx) + "/ws"
	return app.Routers{Names: names, Realm: realm, URL: func(string) string { return url }}
}

// states fetches the state of every router.
func (s *testCluster) states(ctx context.Context) ([]v1alpha1.RouterState, error) {
	token, err := s.Cluster.Kubectl(ctx, "get", "secret", "-n", s.namespace, s.cluster+"-admin", "-o", "go-template={{.data.token | base64decode}}")
	if err != nil {
		return nil, err
	}
	addresses, err := s.Cluster.Kubectl(ctx, "get", "pods", "-n", s.namespace, "-l", "wamp-operator.io/cluster="+s.cluster, "-o", `jsonpath={range .items[*]}{.status.podIP} {end}`)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	return app.States(ctx, app.Routers{Names: strings.Fields(addresses), URL: func(address string) string { return "ws://" + net.JoinHostPort(address, "0") }}, "9090", token)
}

// disagree describes why the routers do not form one dealer, or returns "" if they do.
func disagree(states []v1alpha1.RouterState, replicas int) string {
	if len(states) != replicas {
		return fmt.Sprintf("%d routers answer", len(states))
	}
	for _, state := range states {
		r, first := state.Router, states[0].Router
		if !r.Ready || len(r.Members) != replicas || r.ListHash != first.ListHash {
			return fmt.Sprintf("%s is ready: %v, sees %v and has lists with the hash %s; %s has %s", r.Replica, r.Ready, r.Members, r.ListHash, first.Replica, first.ListHash)
		}
	}
	return ""
}

// awaitHealthy waits until the given number of routers are ready, see each other and have equal registration lists, and
// until the WampCluster's status reports them as ready.
func (s *testCluster) awaitHealthy(t *testing.T, ctx context.Context, replicas int, within time.Duration) {
	t.Helper()
	s.eventually(t, ctx, within, fmt.Sprintf("%d routers that agree, and a WampCluster %s that is Ready", replicas, s.cluster), func() (bool, string) {
		if seen := s.disagreement(t, ctx, replicas); seen != "" {
			return false, seen
		}
		return s.settled(t, ctx, replicas)
	})
}

// awaitPolicy waits until the status shows the given partition policy, and three healthy routers have loaded it.
func (s *testCluster) awaitPolicy(t *testing.T, ctx context.Context, want v1alpha1.PartitionPolicy) {
	t.Helper()
	s.eventually(t, ctx, time.Minute, "the partition policy "+string(want), func() (bool, string) {
		var c v1alpha1.WampCluster
		s.get(t, ctx, "wampcluster/"+s.cluster, &c)
		seen := fmt.Sprintf("%q, and %d routers have the snapshot", c.Status.PartitionPolicy, c.Status.ProgrammedReplicas)
		return c.Status.PartitionPolicy == want && c.Status.ProgrammedReplicas == 3, seen
	})
	s.awaitHealthy(t, ctx, 3, time.Minute)
}

// disagreement checks the pods and fetches the routers' states. It describes why they do not form one dealer, or returns "" if they do.
func (s *testCluster) disagreement(t *testing.T, ctx context.Context, replicas int) string {
	t.Helper()
	pods := s.pods(t, ctx)
	if len(pods) != replicas {
		return fmt.Sprintf("%d pods", len(pods))
	}
	for i := range pods {
		if !ready(&pods[i]) {
			return pods[i].Name + " is not ready"
		}
	}
	states, err := s.states(ctx)
	if err != nil {
		return err.Error()
	}
	return disagree(states, replicas)
}

// settled reports whether the WampCluster is Ready at its latest generation, with the given number of ready routers.
func (s *testCluster) settled(t *testing.T, ctx context.Context, replicas int) (bool, string) {
	t.Helper()
	var c v1alpha1.WampCluster
	s.get(t, ctx, "wampcluster/"+s.cluster, &c)
	for _, condition := range c.Status.Conditions {
		if condition.Type == v1alpha1.ConditionReady {
			ok := condition.Status == "True" && condition.ObservedGeneration == c.Generation && int(c.Status.ReadyReplicas) == replicas
			return ok, fmt.Sprintf("WampCluster: %d replicas ready, Ready is %s (generation %d of %d): %s", c.Status.ReadyReplicas,
				condition.Status, condition.ObservedGeneration, c.Generation, condition.Message)
		}
	}
	return false, "the WampCluster has no condition Ready"
}
