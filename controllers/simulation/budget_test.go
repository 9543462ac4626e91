package simulation

import (
	"testing"
	"time"

	policyv1 "k8s.io/api/policy/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
)

// noRisk is the reason of Redundant if no risk is found. The simulated operator may not list nodes.
const noRisk = "NodesUnreadable"

// expectBudget fails the test unless the stored PodDisruptionBudget and the condition Redundant are as given.
func (sim *simulator) expectBudget(c *cluster, when string, maxUnavailable int, redundant string) {
	sim.t.Helper()
	spec := decode[policyv1.PodDisruptionBudget](sim.objects[key{"poddisruptionbudgets", resource.PodDisruptionBudgetName(c.name)}]).Spec
	if spec.MinAvailable != nil || spec.MaxUnavailable.IntValue() != maxUnavailable {
		sim.t.Errorf("%s, the budget has maxUnavailable %v and minAvailable %v, want only maxUnavailable %d", when, spec.MaxUnavailable, spec.MinAvailable, maxUnavailable)
	}
	if got := c.condition(v1alpha1.ConditionRedundant); got.Reason != redundant {
		sim.t.Errorf("%s, Redundant is %+v, want the reason %s", when, got, redundant)
	}
}

// scaleDownPastStuckPod removes the last router from the spec. Its pod goes on terminating until the test removes it.
func (sim *simulator) scaleDownPastStuckPod(c *cluster) *pod {
	sim.t.Helper()
	last := c.pods[len(c.pods)-1]
	sim.editSpec(c, func(spec *v1alpha1.WampClusterSpec) { spec.Replicas = new(*spec.Replicas - 1) })
	sim.await("the last pod terminates", time.Minute, func() bool { return !last.goneAt.IsZero() })
	last.goneAt = time.Now().Add(time.Hour)
	sim.wait(10 * time.Second)
	return last
}

func TestBudgetFollowsTheCountedSize(t *testing.T) {
	simulate(t, 1, func(sim *simulator) {
		c := sim.startCluster(4)
		sim.expectBudget(c, "with four routers", 1, noRisk)
		last := sim.scaleDownPastStuckPod(c)
		sim.expectBudget(c, "while the fourth pod terminates", 0, "ScalingDown")

		sim.cutOffRouters()
		sim.removePod(c, last)
		sim.await("the snapshot counts three routers", time.Minute, func() bool { return *c.published.Replicas == 3 })
		sim.wait(5 * time.Second)
		sim.expectBudget(c, "before the routers confirm the new size", 0, "ScalingDown")
		sim.restartOperator()
		sim.wait(10 * time.Second)
		sim.expectBudget(c, "after a restart of the operator", 0, "ScalingDown")

		sim.endFaults()
		sim.awaitUpdate(c, time.Minute)
		sim.wait(10 * time.Second)
		sim.expectBudget(c, "after the scale-down", 1, noRisk)
	})
}

// Three routers are a majority of five, so four can spare one.
func TestScaleDownWithASpareRouterAllowsADrain(t *testing.T) {
	simulate(t, 1, func(sim *simulator) {
		c := sim.startCluster(5)
		sim.scaleDownPastStuckPod(c)
		sim.expectBudget(c, "while the fifth pod terminates", 1, noRisk)
	})
}
