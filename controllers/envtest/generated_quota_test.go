package envtest

import (
	"fmt"
	"math/rand/v2"
	"testing"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	quantity "k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// These are the memory sizes of the generated test cases, in MiB.
const (
	requestedMemory = 64
	defaultLimit    = 256
	// plenty is the spare room of a quota that every generated update fits in.
	plenty = 10240
)

// memoryPolicy describes a generated namespace with a memory quota, and an edit to the three routers in that namespace.
type memoryPolicy struct {
	// dryRuns reports whether the operator may create pods.
	dryRuns bool
	// limitRange reports whether a LimitRange sets defaultLimit as each container's default limit.
	limitRange bool
	counted    corev1.ResourceName
	scope      corev1.ResourceQuotaScope
	// spare is the quota's limit less what the routers use, in MiB.
	spare int
	// edited is a router's memory request and limit after the edit, in MiB. If it is 0, the edit changes only the image.
	edited int
}

func generatePolicy(seed uint64) memoryPolicy {
	rng := rand.New(rand.NewPCG(seed, 78))
	return memoryPolicy{
		dryRuns:    seed%2 == 0,
		limitRange: rng.IntN(2) == 0,
		counted:    []corev1.ResourceName{corev1.ResourceRequestsMemory, corev1.ResourceLimitsMemory}[rng.IntN(2)],
		scope: []corev1.ResourceQuotaScope{
			"", corev1.ResourceQuotaScopeNotTerminating, corev1.ResourceQuotaScopeNotBestEffort, corev1.ResourceQuotaScopeTerminating,
		}[rng.IntN(4)],
		spare:  []int{-16, 0, plenty}[rng.IntN(3)],
		edited: []int{0, 0, 32, 1024}[rng.IntN(4)],
	}
}

func (p memoryPolicy) applies() bool { return p.scope != corev1.ResourceQuotaScopeTerminating }

// charge returns the memory that the quota charges for one router before the edit. It is 0 if the router does not set the
// counted resource.
func (p memoryPolicy) charge() int {
	switch {
	case !p.applies():
		return 0
	case p.counted == corev1.ResourceRequestsMemory:
		return requestedMemory
	case p.limitRange:
		return defaultLimit
	}
	return 0
}

func (p memoryPolicy) hard() int { return max(0, 3*p.charge()+p.spare) }

// admitsRepair reports whether the quota has room for a fourth router.
func (p memoryPolicy) admitsRepair() bool {
	return !p.applies() || p.charge() > 0 && p.spare >= p.charge()
}

// admitsUpdate reports whether the quota admits the successor of each router in turn.
func (p memoryPolicy) admitsUpdate() bool {
	next := p.edited
	if next == 0 {
		next = p.charge()
	}
	afterFirst := 2*p.charge() + next
	return !p.applies() || next > 0 && max(afterFirst, 3*next) <= p.hard()
}

func mebibytes(n int) quantity.Quantity { return quantity.MustParse(fmt.Sprint(n, "Mi")) }

// testGeneratedQuota lets the operator repair and update routers under a generated quota. The operator must not lose a router,
// and must not hold back a step that the quota admits.
func testGeneratedQuota(t *testing.T, seed uint64) {
	t.Parallel()
	policy := generatePolicy(seed)
	t.Logf("generated policy: %+v", policy)
	fx := newFixtureWithoutOperator(t)
	if !policy.dryRuns {
		fx.withoutUpdateRights()
	}
	fx.startOperator()
	routers := &routerTracker{seen: map[types.UID]bool{}}
	fx.startKubelets(routers.observe(fx))
	if policy.limitRange {
		fx.defaultMemoryLimit(defaultLimit)
	}
	fx.nodeWith("0", "", 2)
	fx.nodeWith("1", "", 1)
	cluster := fx.slotCluster("demo", 3)
	cluster.Spec.PlacementRepair = v1alpha1.PlacementRepairNone
	cluster.Spec.Pod.Resources.Requests = corev1.ResourceList{corev1.ResourceMemory: mebibytes(requestedMemory)}
	fx.create(cluster)
	fx.ready(cluster)

	quota := &corev1.ResourceQuota{ObjectMeta: fx.meta("memory")}
	quota.Spec.Hard = corev1.ResourceList{policy.counted: mebibytes(policy.hard())}
	if policy.scope != "" {
		quota.Spec.Scopes = []corev1.ResourceQuotaScope{policy.scope}
	}
	fx.create(quota)
	fx.Eventually(func() corev1.ResourceList {
		fx.Expect(admin.Get(fx.ctx, fx.key(quota.Name), quota)).To(Succeed())
		return quota.Status.Used
	}).Should(HaveKey(policy.counted))
	fx.nodeWith("2", "", 1)

	stalled := fx.condition(cluster, v1alpha1.ConditionStalled)
	// await polls a condition of the WampCluster, and fails at once if Kubernetes refuses to create a pod.
	await := func(kind string) AsyncAssertion {
		return fx.Eventually(func() (metav1.Condition, error) {
			if c := stalled(); c.Reason == "PodRefused" {
				return c, StopTrying("a router is lost: " + c.Message)
			}
			c := fx.condition(cluster, kind)()
			if c.ObservedGeneration != cluster.Generation {
				return metav1.Condition{}, nil
			}
			return c, nil
		})
	}
	fx.patch(cluster, `{"spec":{"placementRepair":"Auto"}}`)
	if policy.admitsRepair() {
		await(v1alpha1.ConditionRedundant).Should(be(metav1.ConditionTrue, "Spread"))
	} else {
		await(v1alpha1.ConditionRedundant).Should(HaveField("Message", MatchRegexp(`(?i)quota.*memory`)))
	}
	fx.ready(cluster)

	edit := ""
	if policy.edited > 0 {
		edit = fmt.Sprintf(`,"pod":{"resources":{"requests":{"memory":"%[1]dMi"},"limits":{"memory":"%[1]dMi"}}}`, policy.edited)
	}
	fx.patch(cluster, `{"spec":{"placementRepair":"None","image":"example.com/wamp-router:next"`+edit+`}}`)
	if policy.admitsUpdate() {
		await(v1alpha1.ConditionProgressing).Should(HaveField("Reason", "Settled"))
		fx.Eventually(fx.imagesOf("demo", 3)).Should(Equal(all(3, "example.com/wamp-router:next")))
	} else {
		await(v1alpha1.ConditionProgressing).Should(HaveField("Reason", "NoRoom"))
	}
	fx.Eventually(func() int {
		running, _ := routers.count()
		return running
	}).Should(Equal(3))
}
