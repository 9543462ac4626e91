package lostrouters

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// kubeletPeriod is the number of seconds between two status updates of a kubelet.
const kubeletPeriod = 10

// podStore fakes the part of an API server that updatePods uses. The operators run one at a time, so no write conflicts.
type podStore struct {
	client.Client
	mu   sync.Mutex
	pods []*corev1.Pod
}

func (s *podStore) List(_ context.Context, list client.ObjectList, _ ...client.ListOption) error {
	into := list.(*corev1.PodList)
	for _, pod := range s.pods {
		into.Items = append(into.Items, *pod)
	}
	return nil
}

func (s *podStore) Patch(context.Context, client.Object, client.Patch, ...client.PatchOption) error {
	return nil
}

func (s *podStore) Status() client.SubResourceWriter { return statusWriter{store: s} }

type statusWriter struct {
	client.SubResourceWriter
	store *podStore
}

func (w statusWriter) Patch(_ context.Context, pod client.Object, _ client.Patch, _ ...client.SubResourcePatchOption) error {
	w.store.mu.Lock()
	defer w.store.mu.Unlock()
	at := slices.IndexFunc(w.store.pods, func(p *corev1.Pod) bool { return p.Name == pod.GetName() })
	w.store.pods[at] = pod.(*corev1.Pod)
	return nil
}

// testCluster simulates a WampCluster with its operators and kubelets. Each node is named by one digit.
type testCluster struct {
	podStore
	t      *testing.T
	random *rand.Rand
	// routers and operators have one digit for each router or operator, which names its node.
	routers, operators string
	majority           bool
	// ownNodeKnown is false if the operators do not know their nodes, as when WAMP_OPERATOR_NODE is not set.
	ownNodeKnown bool
	// cut is the node whose pod network has failed, and dead has the nodes without power.
	cut, dead string
	// phases has, for each node, the second within kubeletPeriod at which its kubelet updates the status of its pods.
	phases map[string]int
	second int
}

// forEachTopology calls run for two to five routers on two to four nodes, with every placement of one or two operators, and with both
// partition policies.
func forEachTopology(t *testing.T, run func(newCluster func() *testCluster, nodes []string)) {
	random := rand.New(rand.NewPCG(1, 2))
	for routers := range strings.FieldsSeq("12 112 123 1122 1123 1234 11123 11223") {
		nodes := slices.Compact(strings.Split(routers, ""))
		hosts := append(slices.Clone(nodes), "9") // a node without a router
		placements := slices.Clone(hosts)
		for i, host := range hosts {
			for _, other := range hosts[i:] {
				placements = append(placements, host+other)
			}
		}
		for _, operators := range placements {
			for variant := range 4 {
				run(func() *testCluster {
					s := &testCluster{t: t, random: random, routers: routers, operators: operators, majority: variant&1 != 0, ownNodeKnown: variant&2 != 0}
					s.start()
					return s
				}, nodes)
			}
		}
	}
}

func (s *testCluster) start() {
	s.phases = map[string]int{}
	for i, node := range strings.Split(s.routers, "") {
		pod := newPod(fmt.Sprint("router-", i), ready)
		pod.Spec.NodeName = node
		pod.Status.Phase = corev1.PodRunning
		pod.Status.PodIP = "192.0.2.1"
		s.pods = append(s.pods, pod)
		s.phases[node] = s.random.IntN(kubeletPeriod)
	}
}

func (s *testCluster) String() string {
	return fmt.Sprintf("routers on %s, operators on %s (own node known: %v), majority %v, cut %q, dead %q, second %d",
		s.routers, s.operators, s.ownNodeKnown, s.majority, s.cut, s.dead, s.second)
}

func (s *testCluster) isDead(node string) bool { return strings.Contains(s.dead, node) }

func (s *testCluster) connects(from, to string) bool {
	return !s.isDead(from) && !s.isDead(to) && (from == s.cut) == (to == s.cut)
}

// state returns what the routers of a node report.
func (s *testCluster) state(node string) *v1alpha1.RouterReplicaState {
	state := &v1alpha1.RouterReplicaState{}
	for _, pod := range s.pods {
		if s.connects(node, pod.Spec.NodeName) {
			state.Members = append(state.Members, pod.Name)
		}
	}
	state.Ready = len(state.Members) > 0 && (!s.majority || 2*len(state.Members) > len(s.pods))
	return state
}

// tick simulates one second: first the kubelets that are due, then the operators in random order. Each operator is a new
// process every time, so none can rely on its memory.
func (s *testCluster) tick() {
	s.second++
	for _, pod := range s.pods {
		node := pod.Spec.NodeName
		if !s.isDead(node) && s.second%kubeletPeriod == s.phases[node] {
			s.syncPodStatus(pod)
		}
	}
	for _, i := range s.random.Perm(len(s.operators)) {
		node := s.operators[i : i+1]
		if s.isDead(node) {
			continue
		}
		answers := map[types.UID]probeResult{}
		for _, pod := range s.pods {
			answers[pod.UID] = silent
			if s.connects(node, pod.Spec.NodeName) {
				answers[pod.UID] = probeResult{state: s.state(pod.Spec.NodeName)}
			}
		}
		operator := &Reconciler{Client: &s.podStore}
		if s.ownNodeKnown {
			operator.Node = node
		}
		err := operator.updatePods(s.t.Context(), types.NamespacedName{Name: "demo"}, answers)
		if err != nil {
			s.t.Fatal(err)
		}
	}
}

// syncPodStatus sets the conditions that a kubelet owns, and keeps the others.
func (s *testCluster) syncPodStatus(pod *corev1.Pod) {
	want := probeFails
	if s.state(pod.Spec.NodeName).Ready {
		want = ready
	}
	for _, owned := range newPod(pod.Name, want).Status.Conditions {
		*condition(pod, owned.Type) = owned
	}
}

// hasOperatorOnLargerSide reports whether a healthy operator reaches a ready router, and knows of a second healthy node.
func (s *testCluster) hasOperatorOnLargerSide() bool {
	healthy := slices.Compact(strings.Split(strings.ReplaceAll(s.routers, s.cut, ""), ""))
	return s.state(healthy[0]).Ready && slices.ContainsFunc(strings.Split(s.operators, ""), func(node string) bool {
		return node != s.cut && (len(healthy) > 1 || s.ownNodeKnown && node != healthy[0])
	})
}

// kill powers off the given nodes. Their routers must leave the Service in one tick, if an operator and a ready router survive.
func (s *testCluster) kill(nodes string) {
	s.dead += nodes
	s.tick()
	hasOperator := strings.Trim(s.operators, s.dead) != ""
	hasWitness := slices.ContainsFunc(s.pods, func(pod *corev1.Pod) bool { return s.state(pod.Spec.NodeName).Ready })
	for _, pod := range s.pods {
		if hasOperator && hasWitness && inService(pod) == s.isDead(pod.Spec.NodeName) {
			s.t.Fatalf("%v: %s is in the Service: %v, want %v", s, pod.Name, inService(pod), !inService(pod))
		}
	}
}

// heal ends all faults, and checks that every pod is in the Service again and no longer marked as lost.
func (s *testCluster) heal() {
	s.cut = ""
	s.dead = ""
	for _, pod := range s.pods {
		s.syncPodStatus(pod)
	}
	s.tick()
	for _, pod := range s.pods {
		if !inService(pod) || isReadyAfterMarkedLost(pod) {
			s.t.Fatalf("%v: %s has the conditions %+v, want it ready and not marked as lost", s, pod.Name, pod.Status.Conditions)
		}
	}
}

func TestHealthyRoutersStayWhenAPodNetworkFails(t *testing.T) {
	t.Parallel()
	forEachTopology(t, func(newCluster func() *testCluster, nodes []string) {
		for _, cut := range nodes {
			s := newCluster()
			s.cut = cut
			for range 2*kubeletPeriod + 1 {
				s.tick()
				if s.second <= kubeletPeriod {
					continue
				}
				for _, pod := range s.pods {
					node := pod.Spec.NodeName
					if node != cut && s.state(node).Ready && !inService(pod) {
						t.Fatalf("%v: the healthy %s is out of the Service", s, pod.Name)
					}
					if node == cut && s.hasOperatorOnLargerSide() && inService(pod) {
						t.Fatalf("%v: the cut-off %s is in the Service", s, pod.Name)
					}
				}
			}
			s.heal()
			s.kill(strings.ReplaceAll(s.routers, cut, ""))
		}
	})
}

// The routers of dead nodes leave the Service at once. Each subset of the nodes dies together, followed by the others one by
// one. After all have returned, the subset dies again.
func TestRoutersOfDeadNodesLeaveAtOnce(t *testing.T) {
	t.Parallel()
	forEachTopology(t, func(newCluster func() *testCluster, nodes []string) {
		for set := 1; set < 1<<len(nodes); set++ {
			dying := ""
			for i, node := range nodes {
				if set&(1<<i) != 0 {
					dying += node
				}
			}
			s := newCluster()
			s.kill(dying)
			for _, node := range nodes {
				s.kill(node)
			}
			s.heal()
			s.kill(dying)
		}
	})
}
