package simulation

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
)

func withPolicy(policy v1alpha1.PartitionPolicy) func(*v1alpha1.WampClusterSpec) {
	return func(spec *v1alpha1.WampClusterSpec) { spec.PartitionPolicy = policy }
}

// editSpec edits the spec of a WampCluster, and leaves its pod template alone.
func (sim *simulator) editSpec(c *cluster, edit func(*v1alpha1.WampClusterSpec)) {
	spec := c.spec.DeepCopy()
	edit(spec)
	sim.setSpec(c, *spec)
}

// scale sets spec.replicas, and waits until the status says that scaling has ended.
func (sim *simulator) scale(c *cluster, replicas int32) {
	sim.t.Helper()
	sim.editSpec(c, func(spec *v1alpha1.WampClusterSpec) { spec.Replicas = &replicas })
	sim.wait(10 * time.Second)
	sim.awaitUpdate(c, 3*time.Minute)
}

// expectPolicy fails the test unless both the routers' snapshot and the status have the given policy.
func (sim *simulator) expectPolicy(c *cluster, want v1alpha1.PartitionPolicy) {
	sim.t.Helper()
	if c.needsMajority() != (want == v1alpha1.PartitionMajority) || c.status.PartitionPolicy != want {
		sim.t.Errorf("with %d routers, the snapshot has the policy %q and the status %q, want %s",
			len(c.pods), c.published.PartitionPolicy, c.status.PartitionPolicy, want)
	}
}

// startStoredCluster starts routers that serve on all sides, and then gives their WampCluster the policy Available. The
// operator finds them as it does after an upgrade. before runs while the routers still have their stated policy.
func (sim *simulator) startStoredCluster(replicas int32, before func(*cluster)) *cluster {
	sim.t.Helper()
	c := sim.startCluster(replicas, withPolicy(v1alpha1.PartitionAllSides))
	before(c)
	sim.editSpec(c, withPolicy(v1alpha1.PartitionAvailable))
	sim.restartOperator()
	sim.wait(30 * time.Second)
	return c
}

func TestNewClusterStartsWithMajority(t *testing.T) {
	for _, policy := range []v1alpha1.PartitionPolicy{"", v1alpha1.PartitionAvailable} {
		for _, replicas := range []int32{1, 3} {
			t.Run(fmt.Sprintf("%d routers with %q", replicas, policy), func(t *testing.T) {
				simulate(t, 1, func(sim *simulator) {
					c := sim.addCluster("demo", replicas, withPolicy(policy))
					sim.await("a pod exists", time.Minute, func() bool { return len(c.pods) > 0 })
					if !c.needsMajority() {
						sim.t.Error("the first pod starts without Majority")
					}
					sim.awaitUpdate(c, time.Minute)
					sim.expectPolicy(c, v1alpha1.PartitionMajority)
				})
			})
		}
	}
}

func TestStoredClusterIsSwitchedWithoutARestart(t *testing.T) {
	for _, replicas := range []int32{1, 3, 4} {
		t.Run(fmt.Sprint(replicas, " routers"), func(t *testing.T) {
			simulate(t, 1, func(sim *simulator) {
				c := sim.startStoredCluster(replicas, func(*cluster) {})
				sim.expectPolicy(c, v1alpha1.PartitionMajority)
				sim.awaitUpdate(c, time.Second)
				sim.expectStopped(c)
			})
		})
	}
}

// With Majority, the one router that runs would stop serving.
func TestSwitchWaitsUntilAllRoutersAreReady(t *testing.T) {
	simulate(t, 1, func(sim *simulator) {
		c := sim.startStoredCluster(1, func(c *cluster) {
			sim.edit(c, crashingRouter, func(spec *v1alpha1.WampClusterSpec) { spec.Replicas = new(int32(3)) })
			sim.wait(30 * time.Second)
		})
		sim.wait(2 * time.Minute)
		sim.expectPolicy(c, v1alpha1.PartitionAllSides)
		if message := c.condition(v1alpha1.ConditionRedundant).Message; c.readyPods() != 1 || !strings.Contains(message, "when all routers are ready") {
			sim.t.Errorf("%d routers are ready and Redundant says %q, want 1 and the reason for the wait", c.readyPods(), message)
		}
		sim.edit(c, flaw{})
		sim.awaitUpdate(c, 5*time.Minute)
		sim.wait(10 * time.Second)
		sim.expectPolicy(c, v1alpha1.PartitionMajority)
	})
}

func TestSwitchWaitsForTheEndOfAPause(t *testing.T) {
	for replicas, afterwards := range map[int32]v1alpha1.PartitionPolicy{2: v1alpha1.PartitionAllSides, 3: v1alpha1.PartitionMajority} {
		t.Run(fmt.Sprint(replicas, " routers"), func(t *testing.T) {
			simulate(t, 1, func(sim *simulator) {
				c := sim.startStoredCluster(replicas, func(c *cluster) {
					sim.editSpec(c, func(spec *v1alpha1.WampClusterSpec) { spec.Paused = true })
				})
				sim.expectPolicy(c, v1alpha1.PartitionAllSides)
				if !c.is(v1alpha1.ConditionProgrammed) {
					sim.t.Errorf("Programmed is %+v, want True, because the pause keeps no edit from the routers", c.condition(v1alpha1.ConditionProgrammed))
				}
				sim.editSpec(c, func(spec *v1alpha1.WampClusterSpec) { spec.Paused = false })
				sim.wait(10 * time.Second)
				sim.expectPolicy(c, afterwards)
			})
		})
	}
}

// An upgrade brings the new default and a new pod template at once.
func TestSwitchComesBeforeTheRollingUpdate(t *testing.T) {
	simulate(t, 1, func(sim *simulator) {
		c := sim.startCluster(3, withPolicy(v1alpha1.PartitionAllSides))
		sim.edit(c, flaw{}, withPolicy(v1alpha1.PartitionAvailable))
		sim.restartOperator()
		sim.await("a router is stopped", time.Minute, func() bool { return len(c.stopped) > 0 })
		if !c.needsMajority() || slices.ContainsFunc(c.pods, func(p *pod) bool { return p.state.Documents.Hash != c.snapshotHash }) {
			sim.t.Error("a router is stopped before all have loaded the snapshot with Majority")
		}
		sim.awaitUpdate(c, 3*time.Minute)
	})
}

// losses are what an operator may lose between two steps of scaling.
var losses = map[string]func(*simulator, *cluster){
	"nothing":    func(*simulator, *cluster) {},
	"its memory": func(sim *simulator, _ *cluster) { sim.restartOperator() },
	"the status": func(sim *simulator, c *cluster) {
		sim.replace(key{"wampclusters", c.name}, "status", object{})
		sim.restartOperator()
	},
}

func TestScalingNeverEndsMajority(t *testing.T) {
	lose := maps.Clone(losses)
	lose["the snapshot"] = func(sim *simulator, c *cluster) {
		sim.remove(key{"configmaps", resource.SnapshotName(c.name, 0)})
		sim.restartOperator()
	}
	for lost, happen := range lose {
		for _, sizes := range [][]int32{{3, 2}, {1, 2}, {3, 0, 2}} {
			t.Run(fmt.Sprint(sizes, " losing ", lost), func(t *testing.T) {
				simulate(t, 1, func(sim *simulator) {
					c := sim.startStoredCluster(sizes[0], func(*cluster) {})
					for _, replicas := range sizes[1:] {
						sim.scale(c, replicas)
						happen(sim, c)
						sim.wait(30 * time.Second)
						sim.expectPolicy(c, v1alpha1.PartitionMajority)
					}
				})
			})
		}
	}
}

func TestStoredPairServesOnAllSidesUntilItHasThreeRouters(t *testing.T) {
	for lost, happen := range losses {
		t.Run("losing "+lost, func(t *testing.T) {
			simulate(t, 1, func(sim *simulator) {
				c := sim.startStoredCluster(2, func(*cluster) {})
				for _, replicas := range []int32{2, 1, 2, 0, 1, 2} {
					sim.scale(c, replicas)
					happen(sim, c)
					sim.wait(30 * time.Second)
					sim.expectPolicy(c, v1alpha1.PartitionAllSides)
				}
				for _, replicas := range []int32{3, 2} {
					sim.scale(c, replicas)
					sim.wait(10 * time.Second)
					sim.expectPolicy(c, v1alpha1.PartitionMajority)
				}
			})
		})
	}
}

// A backup of the manifests has no snapshot, and no status is restored.
func TestRestoredPairServesOnAllSides(t *testing.T) {
	simulate(t, 1, func(sim *simulator) {
		c := sim.startCluster(2, withPolicy(v1alpha1.PartitionAvailable))
		sim.expectPolicy(c, v1alpha1.PartitionAllSides)
	})
}

// The snapshot records the policy. A stored status.partitionPolicy that contradicts it must not switch two routers to Majority.
func TestOutdatedStatusDoesNotSwitchToMajority(t *testing.T) {
	simulate(t, 1, func(sim *simulator) {
		c := sim.startStoredCluster(2, func(*cluster) {})
		sim.replace(key{"wampclusters", c.name}, "status", object{"partitionPolicy": string(v1alpha1.PartitionMajority)})
		sim.restartOperator()
		sim.wait(30 * time.Second)
		sim.expectPolicy(c, v1alpha1.PartitionAllSides)
	})
}

// The ConfigMap exists, but no longer records the policy.
func TestEmptiedSnapshotDoesNotEndMajority(t *testing.T) {
	simulate(t, 1, func(sim *simulator) {
		c := sim.startCluster(3, withPolicy(""))
		sim.scale(c, 2)
		sim.replace(key{"configmaps", resource.SnapshotName(c.name, 0)}, "data", object{})
		sim.restartOperator()
		sim.wait(30 * time.Second)
		sim.expectPolicy(c, v1alpha1.PartitionMajority)
	})
}
