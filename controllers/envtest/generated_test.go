package envtest

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	quantity "k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// slot is an extended resource. Each pod of these tests requests one.
const slot corev1.ResourceName = "example.com/slot"

func TestWithScheduler(t *testing.T) {
	seeds := testrun.Seeds(t, 0, 11, 11)
	startScheduler(t)
	var moved atomic.Int64
	t.Run("all", func(t *testing.T) {
		t.Run("defaults", testDefaultSpread)
		for _, seed := range seeds {
			t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) { moved.Add(int64(testGeneratedCluster(t, seed))) })
			t.Run(fmt.Sprint("quota ", seed), func(t *testing.T) { testGeneratedQuota(t, seed) })
		}
	})
	if moved.Load() == 0 && len(seeds) >= 10 {
		t.Error("no router was moved in any cluster")
	}
}

// nodeWith creates a node with capacity for the given number of pods. zone may be empty.
func (fx *fixture) nodeWith(name, zone string, slots int, taints ...corev1.Taint) {
	fx.t.Helper()
	node := &corev1.Node{Name: fx.namespace + "-" + name}
	node.Labels = map[string]string{"test": fx.namespace, corev1.LabelHostname: node.Name}
	if zone != "" {
		node.Labels[corev1.LabelTopologyZone] = zone
	}
	node.Status.Conditions = []corev1.NodeCondition{{Type: corev1.NodeReady, Status: corev1.ConditionTrue}}
	node.Status.Capacity = corev1.ResourceList{slot: *quantity.NewQuantity(int64(slots), quantity.DecimalSI), corev1.ResourcePods: quantity.MustParse("100")}
	node.Status.Capacity[corev1.ResourceMemory] = quantity.MustParse("1Ti")
	fx.create(node)
	node.Spec.Taints = taints // replaces the not-ready taint of a new node
	fx.Expect(admin.Update(fx.ctx, node)).To(Succeed())
}

// slotCluster returns a WampCluster with partitionPolicy Majority whose routers run on the nodes of the fixture.
func (fx *fixture) slotCluster(name string, replicas int) *v1alpha1.WampCluster {
	cluster := fx.cluster(name, int32(replicas))
	cluster.Spec.PartitionPolicy = v1alpha1.PartitionMajority
	cluster.Spec.Pod.NodeSelector = map[string]string{"test": fx.namespace}
	cluster.Spec.Pod.Resources = &corev1.ResourceRequirements{Limits: corev1.ResourceList{slot: quantity.MustParse("1")}}
	return cluster
}

// otherPod creates a pod of another workload. If node is empty, the pod is pending until a node has room.
func (fx *fixture) otherPod(name, node string) {
	pod := &corev1.Pod{ObjectMeta: fx.meta(name), Spec: corev1.PodSpec{
		NodeName:     node,
		NodeSelector: map[string]string{"test": fx.namespace},
		Containers: []corev1.Container{{
			Name: "other", Image: "example.com/other", Resources: corev1.ResourceRequirements{Limits: corev1.ResourceList{slot: quantity.MustParse("1")}},
		}},
	}}
	fx.create(pod)
}

// testDefaultSpread checks that by default each router has its own node, and that as many zones as possible are used.
func testDefaultSpread(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	for i, test := range []struct {
		// zones has one character for each node: the letter of its zone, or "-" if it has none.
		zones         string
		routers, used int
	}{{"aaabbbccc", 3, 3}, {"aaabbbccc", 3, 3}, {"-----", 5, 1}, {"abbbb", 5, 2}} {
		name := fmt.Sprint("spread", i)
		cluster := fx.slotCluster(name, test.routers)
		hosts := corev1.NodeSelectorRequirement{Key: corev1.LabelHostname, Operator: corev1.NodeSelectorOpIn}
		zoneOf := map[string]rune{}
		for number, zone := range test.zones {
			node := fmt.Sprint(name, "-", number)
			fx.nodeWith(node, strings.Trim(string(zone), "-"), 10)
			hosts.Values = append(hosts.Values, fx.namespace+"-"+node)
			zoneOf[fx.namespace+"-"+node] = zone
		}
		cluster.Spec.Pod.Affinity = &corev1.Affinity{NodeAffinity: &corev1.NodeAffinity{RequiredDuringSchedulingIgnoredDuringExecution: &corev1.NodeSelector{
			NodeSelectorTerms: []corev1.NodeSelectorTerm{{MatchExpressions: []corev1.NodeSelectorRequirement{hosts}}},
		}}}
		fx.create(cluster)
		placed := fx.nodesOf(resource.Selector(name))
		fx.Eventually(placed).Should(HaveLen(test.routers))
		nodes, zones := map[string]bool{}, map[rune]bool{}
		for _, node := range placed() {
			nodes[node] = true
			zones[zoneOf[node]] = true
		}
		if len(nodes) != test.routers || len(zones) != test.used {
			t.Errorf("%d routers on the nodes %s use %d nodes and %d zones, want %d and %d", test.routers, test.zones, len(nodes), len(zones), test.routers, test.used)
		}
	}
}

var countOfRouters = regexp.MustCompile(`(?m)^  replicas: (\d+)$`)

// routerTracker tracks the running routers of a generated cluster.
type routerTracker struct {
	mu      sync.Mutex
	running int
	// seen holds the UID of every router pod that has been running.
	seen map[types.UID]bool
	// checksMajority is set once the cluster has started. fault describes the first loss of the majority after that.
	checksMajority bool
	fault          string
}

// observe returns the callback for startKubelets. The callback compares the running pods with the snapshot's router count of
// the previous round, because the snapshot is read after the pods.
func (c *routerTracker) observe(fx *fixture) func([]corev1.Pod) {
	before := 0
	return func(routers []corev1.Pod) {
		count := 0
		for _, part := range fx.parts("demo") {
			match := countOfRouters.FindSubmatch(part)
			if match != nil {
				count, _ = strconv.Atoi(string(match[1]))
			}
		}
		c.mu.Lock()
		defer c.mu.Unlock()
		c.running = len(routers)
		for i := range routers {
			c.seen[routers[i].UID] = true
		}
		if c.checksMajority && c.fault == "" && 2*len(routers) <= min(count, before) {
			c.fault = fmt.Sprintf("%d routers run, and %d are counted", len(routers), count)
		}
		before = count
	}
}

func (c *routerTracker) count() (running, seen int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.running, len(c.seen)
}

// testGeneratedCluster starts routers on too few nodes, and then adds random nodes, pods and a quota. It lets the operator repair the
// placement, update and scale, and returns how many routers were moved.
func testGeneratedCluster(t *testing.T, seed uint64) (moved int) {
	testrun.ReplayOnFailure(t, seed)
	t.Parallel()
	rng := rand.New(rand.NewPCG(seed, 64))
	fx := newFixture(t)
	routers := &routerTracker{seen: map[types.UID]bool{}}
	running := func() int {
		n, _ := routers.count()
		return n
	}
	fx.startKubelets(routers.observe(fx))

	zones := [][]string{{""}, {""}, {"a", "b"}, {"a", "b", "c"}}[rng.IntN(4)]
	replicas := []int{3, 3, 3, 5}[rng.IntN(4)]
	fx.nodeWith("0", zones[0], replicas/2+1)
	fx.nodeWith("1", zones[1%len(zones)], replicas/2)
	cluster := fx.slotCluster("demo", replicas)
	cluster.Spec.PlacementRepair = v1alpha1.PlacementRepairNone
	fx.create(cluster)
	fx.ready(cluster)
	fx.Eventually(running).Should(Equal(replicas))
	room := fx.addRandomEnvironment(rng, zones, replicas)
	routers.mu.Lock()
	routers.checksMajority = true
	routers.mu.Unlock()

	fx.patch(cluster, `{"spec":{"placementRepair":"Auto"}}`)
	redundant := fx.condition(cluster, v1alpha1.ConditionRedundant)
	fx.Eventually(redundant).Should(And(
		HaveField("ObservedGeneration", cluster.Generation),
		HaveField("Status", Not(Equal(metav1.ConditionUnknown))),
		HaveField("Message", Not(MatchRegexp(`when all routers are ready|waits before|PodDisruptionBudget`)))))
	fx.Eventually(running).Should(Equal(replicas), "a repair has cost a router")
	_, seen := routers.count()
	moved = seen - replicas
	t.Logf("%d routers, zones %q, room for %d more, %d moved: %s", replicas, zones, room, moved, redundant().Message)
	fx.Expect(moved).To(BeNumerically("<=", min(1, room)), "a router was moved without room")
	fx.Expect(redundant().Message).NotTo(ContainSubstring("did not choose"))

	fx.patch(cluster, `{"spec":{"placementRepair":"None","image":"example.com/wamp-router:next"}}`)
	progressing := fx.condition(cluster, v1alpha1.ConditionProgressing)
	// Wait for the update to end. After scaling to one, an unfinished update would replace the only router.
	fx.Eventually(func() bool {
		_, total := routers.count()
		return total >= seen+replicas || progressing().Reason == "NoRoom"
	}).Should(BeTrue(), "the update neither ends nor waits for room")
	fx.Eventually(progressing).Should(And(HaveField("ObservedGeneration", cluster.Generation), HaveField("Reason", BeElementOf("Settled", "NoRoom"))))
	fx.Eventually(running).Should(Equal(replicas), "an update has cost a router")
	if progressing().Reason == "NoRoom" {
		t.Log(progressing().Message)
		fx.Expect(room).To(BeZero(), "an update waits although there is room")
		fx.patch(cluster, `{"spec":{"image":null}}`)
	}

	for range 2 {
		desired := 1 + rng.IntN(7)
		least := min(desired, running())
		fx.patch(cluster, fmt.Sprintf(`{"spec":{"replicas":%d}}`, desired))
		done := HaveField("Reason", "Settled")
		// Scaling stops if a new pod cannot be scheduled or exceeds a quota. The quota is reported only after some seconds.
		blocked := HaveField("Message", MatchRegexp(`cannot be scheduled|exceeded quota`))
		fx.Eventually(progressing).Should(And(HaveField("ObservedGeneration", cluster.Generation), Or(done, blocked)))
		fx.Eventually(running).Should(And(BeNumerically(">=", least), BeNumerically("<=", desired)), "scaling to %d", desired)
	}
	routers.mu.Lock()
	defer routers.mu.Unlock()
	fx.Expect(routers.fault).To(BeEmpty())
	return moved
}

// addRandomEnvironment adds random nodes, which may be full or tainted, pending pods, and a quota. It returns how many more routers could run.
func (fx *fixture) addRandomEnvironment(rng *rand.Rand, zones []string, pods int) (room int) {
	for number := 2; number < 3+rng.IntN(3); number++ {
		name := strconv.Itoa(number)
		zone := zones[number%len(zones)]
		slots := 1 + rng.IntN(2)
		switch rng.IntN(6) {
		case 0, 1:
			for i := range slots {
				fx.otherPod(fmt.Sprint("filler-", name, "-", i), fx.namespace+"-"+name)
			}
			pods += slots
			fx.nodeWith(name, zone, slots)
		case 2:
			fx.nodeWith(name, zone, slots, corev1.Taint{Key: "dedicated", Effect: corev1.TaintEffectNoSchedule})
		case 3:
			room += slots
			fx.nodeWith(name, zone, slots, corev1.Taint{Key: "DeletionCandidateOfClusterAutoscaler", Effect: corev1.TaintEffectPreferNoSchedule})
		default:
			room += slots
			fx.nodeWith(name, zone, slots)
		}
	}
	if room == 0 {
		fx.otherPod("waiting", "")
		pods++
	}
	if rng.IntN(3) > 0 {
		return room
	}
	// spare can be negative, as if an administrator had lowered the quota below the current usage.
	spare := rng.IntN(3) - 1
	quota := &corev1.ResourceQuota{ObjectMeta: fx.meta("pods")}
	quota.Spec.Hard = corev1.ResourceList{corev1.ResourcePods: *quantity.NewQuantity(int64(pods+spare), quantity.DecimalSI)}
	fx.create(quota)
	fx.Eventually(func() int64 {
		fx.Expect(admin.Get(fx.ctx, fx.key(quota.Name), quota)).To(Succeed())
		return quota.Status.Used.Pods().Value()
	}).Should(BeEquivalentTo(pods))
	return min(room, max(0, spare))
}
