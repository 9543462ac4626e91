package simulation

import (
	"slices"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// The tests of this file are about the rule that an update risks one router until the new template has proved itself.

func withMajority(spec *v1alpha1.WampClusterSpec) { spec.PartitionPolicy = v1alpha1.PartitionMajority }

// expectStopped fails the test unless the operator has stopped exactly these pods, in this order.
func (sim *simulator) expectStopped(c *cluster, want ...string) {
	sim.t.Helper()
	if !slices.Equal(c.stopped, want) {
		sim.t.Fatalf("the operator has stopped the pods %v, want %v", c.stopped, want)
	}
}

// crashForever makes the routers of the present template crash at each start.
func (sim *simulator) crashForever(c *cluster) {
	sim.disturb("all routers begin to crash")
	sim.flaws[c.spec.Pod.Labels[editLabel]] = crashingRouter
	sim.wait(5 * time.Second)
}

func TestRestartingRoutersSurviveAnUnprovenTemplate(t *testing.T) {
	for _, f := range []flaw{hangingPod, hangingRouter, {name: "the pod cannot be created", refusal: &failure{err: errForbidden}, admitsDryRuns: true}} {
		t.Run(f.name, func(t *testing.T) {
			simulate(t, 1, func(sim *simulator) {
				c := sim.startCluster(3)
				sim.edit(c, f)
				sim.wait(30 * time.Second)
				sim.crash(c.pod("demo-0"))
				sim.crash(c.pod("demo-1"))
				sim.restartOperator()
				sim.wait(time.Second)
				sim.await("both old routers are ready again", time.Minute, func() bool { return c.readyPods() == 2 })
				sim.expectStopped(c, "demo-2")
			})
		})
	}
}

// A corrected template replaces routers that all crash. With Majority, the first new router cannot become ready alone, so
// loading the snapshot counts as proof that the template works.
func TestCorrectedTemplateReplacesCrashingRouters(t *testing.T) {
	simulate(t, 1, func(sim *simulator) {
		c := sim.startCluster(3, withMajority)
		sim.crashForever(c)
		sim.edit(c, flaw{})
		sim.awaitUpdate(c, time.Minute)
	})
}

// A quota admits three of four pods. The missing pod counts as the one that the update may risk, so the first crashing pod
// is replaced only after a long outage. The other pods then follow its proof.
func TestProvenTemplateReplacesCrashingRoutersUnderAFullQuota(t *testing.T) {
	simulate(t, 1, func(sim *simulator) {
		sim.podQuota = 3
		c := sim.addCluster("demo", 4)
		sim.awaitReason(c, v1alpha1.ConditionStalled, "PodRefused", time.Minute)
		sim.crashForever(c)
		sim.edit(c, flaw{})
		sim.await("three routers are ready", stallTimeout+time.Minute, func() bool { return c.readyPods() == 3 })
	})
}

func TestLongOutageRisksOneMoreRouter(t *testing.T) {
	simulate(t, 1, func(sim *simulator) {
		c := sim.startCluster(5, withMajority)
		sim.crashForever(c)
		sim.cutOffRouters()
		sim.edit(c, flaw{})
		sim.wait(stallTimeout - time.Second)
		sim.expectStopped(c, "demo-4")
		sim.wait(time.Minute)
		sim.expectStopped(c, "demo-4", "demo-3")
		sim.await("three new routers are a majority, and the others follow", stallTimeout+time.Minute, c.isUpdated)
	})
}

func TestForcedUpdateNeedsNoProof(t *testing.T) {
	simulate(t, 1, func(sim *simulator) {
		c := sim.startCluster(3, withMajority)
		sim.crashForever(c)
		sim.cutOffRouters()
		sim.edit(c, flaw{})
		sim.wait(time.Minute)
		sim.expectStopped(c, "demo-2")
		sim.patch(key{"wampclusters", c.name}, object{"metadata": object{"annotations": object{v1alpha1.AnnotationForceUpdate: c.set.Status.UpdateRevision}}})
		sim.await("all routers are updated", time.Minute, c.isUpdated)
	})
}

// After a failed update has left demo-0 unready, a further edit replaces demo-0 again, although demo-2 is restarting at that time.
func TestFurtherEditReplacesTheLostPodFirst(t *testing.T) {
	for _, f := range []flaw{hangingPod, crashingRouter, hangingRouter} {
		t.Run(f.name, func(t *testing.T) {
			simulate(t, 1, func(sim *simulator) {
				c := sim.startCluster(3)
				c.pod("demo-0").exit(time.Minute)
				sim.wait(2 * time.Second)
				sim.edit(c, f)
				sim.wait(time.Minute)
				c.pod("demo-2").exit(time.Minute)
				sim.wait(2 * time.Second)
				sim.edit(c, hangingPod)
				sim.wait(2 * time.Minute)
				sim.expectStopped(c, "demo-0", "demo-0")
			})
		})
	}
}

// Reverting the spec replaces the pod that a failed update left unready. The operator must not wait for the other router,
// which is in a minority until that pod is replaced.
func TestRevertReplacesTheLostPod(t *testing.T) {
	for _, f := range []flaw{hangingPod, crashingRouter, hangingRouter} {
		t.Run(f.name, func(t *testing.T) {
			simulate(t, 1, func(sim *simulator) {
				c := sim.startCluster(2, withMajority)
				original := c.spec
				sim.edit(c, f)
				sim.wait(time.Minute)
				sim.cutOffRouters()
				sim.wait(10 * time.Second)
				sim.setSpec(c, original)
				sim.await("both routers are ready", time.Minute, func() bool { return c.readyPods() == 2 })
				sim.expectStopped(c, "demo-1", "demo-1")
			})
		})
	}
}

// After a long outage, a template whose first router has loaded the snapshot replaces all hanging routers. The old routers run without
// ever joining, so the first new router stays in a minority.
func TestProvenTemplateEndsALongOutageOfHangingRouters(t *testing.T) {
	simulate(t, 1, func(sim *simulator) {
		c := sim.startCluster(3, withMajority)
		sim.flaws[c.spec.Pod.Labels[editLabel]] = hangingRouter
		sim.wait(5 * time.Second)
		sim.edit(c, flaw{})
		sim.wait(stallTimeout - time.Second)
		sim.expectStopped(c, "demo-2")
		sim.awaitUpdate(c, 2*time.Minute)
	})
}
