package e2e

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/test/demo"
)

// kubeletPeriod is how often a kubelet corrects the condition Ready of its pods.
const kubeletPeriod = 10 * time.Second

// nftOf returns the prefix of an nft command for a node. The first node shares the network of the control plane.
func nftOf(node string) string {
	if node == firstNode {
		return "nft "
	}
	return "nsenter --net=/run/netns/" + node + " -- nft "
}

// cutPodNetwork isolates a node's pods until repair is called. They can still reach each other, their kubelet and the API server.
// TCP to and from openPorts passes too.
func (s *testCluster) cutPodNetwork(t *testing.T, ctx context.Context, node string, openPorts ...int) (repair func()) {
	t.Helper()
	ports := "6443"
	for _, port := range openPorts {
		ports += fmt.Sprint(", ", port)
	}
	repair = sync.OnceFunc(func() { s.inSandbox(t, context.WithoutCancel(ctx), nftOf(node)+"delete table inet pod_network") })
	s.inSandbox(t, ctx, nftOf(node)+strings.Join([]string{
		"add table inet pod_network",
		"add chain inet pod_network cut { type filter hook forward priority 0 ; }",
		"add rule inet pod_network cut tcp dport { " + ports + " } accept",
		"add rule inet pod_network cut tcp sport { " + ports + " } accept",
		`add rule inet pod_network cut iifname "veth*" oifname != "veth*" drop`,
		`add rule inet pod_network cut iifname != "veth*" oifname "veth*" drop`,
	}, " ; "))
	t.Cleanup(repair)
	return repair
}

// serviceLog records which routers are endpoints of a WampCluster's Service while one node is cut off.
type serviceLog struct {
	stop func()

	mu sync.Mutex
	// lacking is true while a router on a healthy node is missing from the Service. lacked is when lacking last became false.
	lacking bool
	lacked  time.Time
	// returned is when a router first came back into the Service, on any node.
	returned time.Time
	out      map[string]bool
}

func (s *testCluster) logService(t *testing.T, ctx context.Context, cut string) *serviceLog {
	t.Helper()
	l := &serviceLog{}
	l.stop = watch(t, ctx, s, func(_ string, slice *discoveryv1.EndpointSlice) {
		l.mu.Lock()
		defer l.mu.Unlock()
		if l.lacking {
			l.lacked = time.Now()
		}
		l.lacking = false
		out := map[string]bool{}
		for _, endpoint := range slice.Endpoints {
			name := endpoint.TargetRef.Name
			out[name] = !*endpoint.Conditions.Ready
			l.lacking = l.lacking || out[name] && *endpoint.NodeName != cut
			if l.out[name] && !out[name] && l.returned.IsZero() {
				l.returned = time.Now()
			}
		}
		l.out = out
	}, "endpointslices", "-l", "kubernetes.io/service-name="+s.cluster)
	s.eventually(t, ctx, time.Minute, "the Service in the watch", func() (bool, string) {
		l.mu.Lock()
		defer l.mu.Unlock()
		return l.out != nil, ""
	})
	return l
}

// end stops the watch, and returns the last time at which a healthy router was missing from the Service. It returns the zero
// time if none was ever missing.
func (l *serviceLog) end() time.Time {
	l.stop()
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.lacking {
		return time.Now()
	}
	return l.lacked
}

// podNetworkFails cuts off an operator together with two of three routers. That operator sees a majority, and considers the
// other node's router lost. Once a kubelet has marked that router as ready again, the router must stay in the Service.
// The cluster has AllSides meanwhile, because that router would not be ready in a minority.
func podNetworkFails(t *testing.T, ctx context.Context, s *testCluster) {
	s.Step("The pod network of a node with an operator and two routers fails")
	s.do(t, ctx, "patch", "wampcluster", s.cluster, "--type=merge", "-p", `{"spec":{"partitionPolicy":"AllSides"}}`)
	s.awaitPolicy(t, ctx, v1alpha1.PartitionAllSides)
	routers := map[string]int{}
	for _, pod := range s.pods(t, ctx) {
		routers[pod.Spec.NodeName]++
	}
	node := firstNode
	if routers[firstNode] != 2 {
		node = secondNode
		s.spread(t, ctx, 2)
	}
	if !slices.ContainsFunc(s.operatorsReady(t, ctx), func(p corev1.Pod) bool { return p.Spec.NodeName == node }) {
		s.leaderOn(t, ctx, node)
	}
	before := s.incarnations(t, ctx)
	service := s.logService(t, ctx, node)
	repair := s.cutPodNetwork(t, ctx, node)
	var undone time.Time
	s.eventually(t, ctx, time.Minute, "a router that its kubelet has put back into the Service", func() (bool, string) {
		service.mu.Lock()
		defer service.mu.Unlock()
		undone = service.returned
		return !undone.IsZero(), fmt.Sprint("out of the Service: ", service.out)
	})
	// Wait long enough for the operator to wrongly mark the router as not ready again, which would take under a second.
	sleep(ctx, 3*time.Second)
	if lacked := service.end(); lacked.After(undone) {
		t.Errorf("the healthy router was missing from the Service %s after its kubelet had restored its readiness", lacked.Sub(undone))
	}

	repair()
	s.awaitHealthy(t, ctx, 3, time.Minute)
	s.do(t, ctx, "patch", "wampcluster", s.cluster, "--type=merge", "-p", `{"spec":{"partitionPolicy":null}}`)
	s.awaitPolicy(t, ctx, v1alpha1.PartitionMajority)
	s.awaitDemoCallees(t, ctx)
	if n := countRestarts(before, s.incarnations(t, ctx)); n != 0 {
		t.Errorf("%v routers were restarted, want 0", n)
	}
}

// plainCluster serves on all sides of a split, and one router on each node.
const plainCluster = `
apiVersion: wamp-operator.io/v1alpha1
kind: WampCluster
metadata: {name: plain}
spec:
  replicas: 3
  partitionPolicy: AllSides
  pod:
    topologySpreadConstraints: [{maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: DoNotSchedule}]
`

// eachPodNetworkFails cuts off the pods of each of three nodes in turn while callers run. The node always has the leading
// operator, and a router of one WampCluster for each partitionPolicy. The last node has both operators, which simulates a
// single operator replica.
func eachPodNetworkFails(t *testing.T, ctx context.Context, s *testCluster) {
	plain := &testCluster{harness: s.harness, namespace: s.namespace, cluster: "plain"}
	must.Succeed(t, s.Cluster.Apply(ctx, s.namespace, plainCluster))
	s.do(t, ctx, "wait", "--for=condition=Redundant", "--timeout=150s", "wampcluster/"+s.cluster)
	plain.awaitHealthy(t, ctx, 3, time.Minute)
	s.awaitHealthy(t, ctx, 3, time.Minute)
	for i, instance := range []string{"active", "standby"} {
		s.startExample(t, ctx, "go", "service", instance)
		s.exampleCallees(t, ctx, i+1)
	}
	var callers []*exampleProgram
	for i := range 6 {
		callers = append(callers, s.startCaller(t, ctx, "go", fmt.Sprint("caller-", i)))
	}
	sites := []*testCluster{s, plain}
	for i, node := range threeNodes {
		s.Step("The pod network of " + node + " fails, with the leading operator")
		s.placeOperators(t, ctx, node, i == len(threeNodes)-1)
		var services []*serviceLog
		var before []map[string]string
		for _, each := range sites {
			services = append(services, each.logService(t, ctx, node))
			before = append(before, each.incarnations(t, ctx))
		}
		began := time.Now()
		repair := s.cutPodNetwork(t, ctx, node)
		s.awaitBothSides(t, ctx)
		// Wait for two kubelet periods, so that the kubelets can twice restore the readiness that the operator withdraws.
		sleep(ctx, time.Until(began.Add(2*kubeletPeriod+7*time.Second)))
		for _, service := range services {
			s.recordDuration(t, podNetworkService, max(0, service.end().Sub(began)))
		}
		s.awaitAnswers(t, ctx, time.Now(), callers...)
		for _, caller := range callers {
			s.Say("%s: no answer for %s", caller.name, caller.longestSilence(began).Round(time.Millisecond))
		}

		repair()
		for j, each := range sites {
			each.awaitHealthy(t, ctx, 3, time.Minute)
			if n := countRestarts(before[j], each.incarnations(t, ctx)); n != 0 {
				t.Errorf("%v routers of %s were restarted, want 0", n, each.cluster)
			}
		}
		s.exampleCallees(t, ctx, 2)
	}
	s.do(t, ctx, "delete", "wampcluster", plain.cluster, "--cascade=foreground", "--timeout=60s")
	s.placeOperators(t, ctx, threeNodes[2], false)
}

// awaitBothSides waits until the isolated leading operator reports Available=Unknown, with a message that names the nodes on
// both sides of the partition.
func (s *testCluster) awaitBothSides(t *testing.T, ctx context.Context) {
	t.Helper()
	s.eventually(t, ctx, time.Minute, "Available=Unknown with the nodes of both sides", func() (bool, string) {
		var cluster v1alpha1.WampCluster
		s.get(t, ctx, "wampcluster/"+s.cluster, &cluster)
		available := meta.FindStatusCondition(cluster.Status.Conditions, v1alpha1.ConditionAvailable)
		if available.Status == metav1.ConditionFalse || strings.Contains(available.Message, "taint") {
			t.Fatalf("Available is %s although two routers serve, want neither False nor advice to taint a node: %s", available.Status, available.Message)
		}
		unnamed := func(node string) bool { return !strings.Contains(available.Message, "on node "+node) }
		return available.Status == metav1.ConditionUnknown && !slices.ContainsFunc(threeNodes, unnamed), available.Message
	})
}

// placeOperators moves operator pods until the leader is on the given node. If both is true, the standby operator ends up on that node
// too. Otherwise it ends up on another node.
func (s *testCluster) placeOperators(t *testing.T, ctx context.Context, node string, both bool) {
	t.Helper()
	kubectl := func(args ...string) {
		t.Helper()
		_, err := s.Cluster.Kubectl(ctx, args...)
		must.Succeed(t, err)
	}
	others := slices.DeleteFunc(slices.Clone(threeNodes), func(name string) bool { return name == node })
	replace := func(pod corev1.Pod, avoided ...string) {
		t.Helper()
		kubectl(append([]string{"cordon"}, avoided...)...)
		kubectl("delete", "pod", "-n", demo.OperatorNamespace, pod.Name, "--timeout=60s")
		s.operatorsReady(t, ctx)
		kubectl(append([]string{"uncordon"}, avoided...)...)
	}
	for {
		pods := s.operatorsReady(t, ctx)
		leaderThere := pods[0].Spec.NodeName == node
		standbyThere := pods[1].Spec.NodeName == node
		switch {
		case leaderThere && standbyThere == both:
			return
		case leaderThere && standbyThere:
			replace(pods[1], node)
		case leaderThere:
			replace(pods[1], others...)
		case standbyThere && !both:
			replace(pods[0], node)
		default:
			replace(pods[0], others...)
		}
	}
}
