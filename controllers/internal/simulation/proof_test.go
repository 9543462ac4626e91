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
func (w *world) expectStopped(c *cluster, want ...string) {
	w.t.Helper()
	if !slices.Equal(c.stopped, want) {
		w.t.Fatalf("the operator has stopped the pods %v, want %v", c.stopped, want)
	}
}

// crashForever makes the routers of the present template crash at each start.
func (w *world) crashForever(c *cluster) {
	w.disturb("all routers begin to crash")
	w.flaws[c.spec.Pod.Labels[editLabel]] = crashingRouter
	w.wait(5 * time.Second)
}

func TestRestartingRoutersSurviveAnUnprovenTemplate(t *testing.T) {
	for _, f := range []flaw{hangingPod, hangingRouter, {name: "the pod cannot be created", refusal: &failure{err: errForbidden}, admitsDryRuns: true}} {
		t.Run(f.name, func(t *testing.T) {
			simulate(t, 1, func(w *world) {
				c := w.startCluster(3)
				w.edit(c, f)
				w.wait(30 * time.Second)
				w.crash(c.pod("demo-0"))
				w.crash(c.pod("demo-1"))
				w.restartOperator()
				w.wait(time.Second)
				w.await("both old routers are ready again", time.Minute, func() bool { return c.readyPods() == 2 })
				w.expectStopped(c, "demo-2")
			})
		})
	}
}

// A corrected template replaces routers that all crash. With Majority, the first new router cannot become ready alone, so
// loading the snapshot counts as proof that the template works.
func TestCorrectedTemplateReplacesCrashingRouters(t *testing.T) {
	simulate(t, 1, func(w *world) {
		c := w.startCluster(3, withMajority)
		w.crashForever(c)
		w.edit(c, flaw{})
		w.awaitUpdate(c, time.Minute)
	})
}

func TestLongOutageRisksOneMoreRouter(t *testing.T) {
	simulate(t, 1, func(w *world) {
		c := w.startCluster(5, withMajority)
		w.crashForever(c)
		w.cutOffRouters()
		w.edit(c, flaw{})
		w.wait(patience - time.Second)
		w.expectStopped(c, "demo-4")
		w.wait(time.Minute)
		w.expectStopped(c, "demo-4", "demo-3")
		w.await("three new routers are a majority, and the others follow", patience+time.Minute, c.isUpdated)
	})
}

func TestForcedUpdateNeedsNoProof(t *testing.T) {
	simulate(t, 1, func(w *world) {
		c := w.startCluster(3, withMajority)
		w.crashForever(c)
		w.cutOffRouters()
		w.edit(c, flaw{})
		w.wait(time.Minute)
		w.expectStopped(c, "demo-2")
		w.patch(key{"wampclusters", c.name}, object{"metadata": object{"annotations": object{v1alpha1.AnnotationForceUpdate: c.set.Status.UpdateRevision}}})
		w.await("all routers are updated", time.Minute, c.isUpdated)
	})
}

// After a failed update has left demo-0 unready, a further edit replaces demo-0 again, although demo-2 is restarting at that time.
func TestFurtherEditReplacesTheLostPodFirst(t *testing.T) {
	for _, f := range []flaw{hangingPod, crashingRouter, hangingRouter} {
		t.Run(f.name, func(t *testing.T) {
			simulate(t, 1, func(w *world) {
				c := w.startCluster(3)
				c.pod("demo-0").exit(time.Minute)
				w.wait(2 * time.Second)
				w.edit(c, f)
				w.wait(time.Minute)
				c.pod("demo-2").exit(time.Minute)
				w.wait(2 * time.Second)
				w.edit(c, hangingPod)
				w.wait(2 * time.Minute)
				w.expectStopped(c, "demo-0", "demo-0")
			})
		})
	}
}

// Reverting the spec replaces the pod that a failed update left unready. The operator must not wait for the other router,
// which is in a minority until that pod is replaced.
func TestRevertReplacesTheLostPod(t *testing.T) {
	for _, f := range []flaw{hangingPod, crashingRouter, hangingRouter} {
		t.Run(f.name, func(t *testing.T) {
			simulate(t, 1, func(w *world) {
				c := w.startCluster(2, withMajority)
				original := c.spec
				w.edit(c, f)
				w.wait(time.Minute)
				w.cutOffRouters()
				w.wait(10 * time.Second)
				w.setSpec(c, original)
				w.await("both routers are ready", time.Minute, func() bool { return c.readyPods() == 2 })
				w.expectStopped(c, "demo-1", "demo-1")
			})
		})
	}
}

// After a long outage, a template whose first router has loaded the snapshot replaces all hanging routers. The old routers run without
// ever joining, so the first new router stays in a minority.
func TestProvenTemplateEndsALongOutageOfHangingRouters(t *testing.T) {
	simulate(t, 1, func(w *world) {
		c := w.startCluster(3, withMajority)
		w.flaws[c.spec.Pod.Labels[editLabel]] = hangingRouter
		w.wait(5 * time.Second)
		w.edit(c, flaw{})
		w.wait(patience - time.Second)
		w.expectStopped(c, "demo-2")
		w.awaitUpdate(c, 2*time.Minute)
	})
}
