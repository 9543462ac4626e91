package simulation

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// withMemoryLimit sets the routers' memory limit. The limit "" removes it.
func withMemoryLimit(limit string) func(*v1alpha1.WampClusterSpec) {
	return func(spec *v1alpha1.WampClusterSpec) {
		spec.Pod.Resources = nil
		if limit != "" {
			spec.Pod.Resources = &corev1.ResourceRequirements{Limits: corev1.ResourceList{corev1.ResourceMemory: resource.MustParse(limit)}}
		}
	}
}

// memoryLimitOf returns the routers' memory limit in bytes, or math.MaxInt64 if they have none.
func memoryLimitOf(template *corev1.PodTemplateSpec) int64 {
	limit := template.Spec.Containers[0].Resources.Limits.Memory()
	if limit.IsZero() {
		return math.MaxInt64
	}
	return limit.Value()
}

// holdUpdateByOOMKill starts three routers with 512Mi, and gives them a template with limit whose routers are OOM-killed. It
// returns when the update has stopped at the last old router, with the spec from before the edit.
func (sim *simulator) holdUpdateByOOMKill(limit string, changes ...func(*v1alpha1.WampClusterSpec)) (*cluster, v1alpha1.WampClusterSpec) {
	sim.t.Helper()
	c := sim.startCluster(3, append(changes, withMemoryLimit("512Mi"))...)
	original := c.spec
	sim.edit(c, oomKilledRouter, withMemoryLimit(limit))
	sim.wait(90 * time.Second)
	sim.expectStopped(c, "demo-2", "demo-1")
	return c, original
}

func TestOOMKillOfANewRouterKeepsTheLastOldRouter(t *testing.T) {
	for name, limit := range map[string]string{"a lower limit": "16Mi", "a release that needs more memory": "512Mi"} {
		for _, policy := range []v1alpha1.PartitionPolicy{v1alpha1.PartitionAllSides, v1alpha1.PartitionMajority} {
			t.Run(fmt.Sprint(name, " with ", policy), func(t *testing.T) {
				simulate(t, 1, func(sim *simulator) {
					c, _ := sim.holdUpdateByOOMKill(limit, func(spec *v1alpha1.WampClusterSpec) { spec.PartitionPolicy = policy })
					stalled := c.condition(v1alpha1.ConditionStalled)
					for _, want := range []string{"OOM-killed with a memory limit of " + limit, "raise spec.pod.resources.limits.memory", c.set.Status.UpdateRevision} {
						if stalled.Reason != "RouterBroken" || !strings.Contains(stalled.Message, want) {
							t.Errorf("Stalled is %+v, want RouterBroken and a message with %q", stalled, want)
						}
					}
				})
			})
		}
	}
}

func TestWaitAfterAnOOMKillOutlastsTheShortageAndTheOperator(t *testing.T) {
	simulate(t, 1, func(sim *simulator) {
		c, _ := sim.holdUpdateByOOMKill("16Mi")
		sim.awaitReason(c, v1alpha1.ConditionResourcesSufficient, "NoShortage", 11*time.Minute)
		sim.restartOperator()
		sim.wait(30 * time.Second)
		sim.expectStopped(c, "demo-2", "demo-1")
		sim.awaitReason(c, v1alpha1.ConditionStalled, "RouterBroken", 0)
	})
}

func TestUserEndsTheWaitAfterAnOOMKill(t *testing.T) {
	for name, remedy := range map[string]func(*simulator, *cluster, v1alpha1.WampClusterSpec){
		"a higher limit": func(sim *simulator, c *cluster, _ v1alpha1.WampClusterSpec) {
			sim.edit(c, flaw{}, withMemoryLimit("64Mi"))
		},
		"another edit": func(sim *simulator, c *cluster, _ v1alpha1.WampClusterSpec) {
			sim.edit(c, flaw{})
		},
		"a revert": func(sim *simulator, c *cluster, original v1alpha1.WampClusterSpec) {
			sim.setSpec(c, original)
		},
		"the force annotation": func(sim *simulator, c *cluster, _ v1alpha1.WampClusterSpec) {
			delete(sim.flaws, c.spec.Pod.Labels[editLabel]) // the pod's status still shows the kill
			sim.patch(key{"wampclusters", c.name}, object{"metadata": object{"annotations": object{v1alpha1.AnnotationForceUpdate: c.set.Status.UpdateRevision}}})
		},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, 1, func(sim *simulator) {
				c, original := sim.holdUpdateByOOMKill("16Mi")
				remedy(sim, c, original)
				sim.awaitUpdate(c, 2*time.Minute)
			})
		})
	}
}

func TestRaisedMemoryLimitReachesAllRoutersDespiteOOMKills(t *testing.T) {
	for _, limit := range []string{"32Mi", ""} {
		t.Run("limit="+limit, func(t *testing.T) {
			simulate(t, 1, func(sim *simulator) {
				c := sim.startCluster(3, withMemoryLimit("16Mi"))
				sim.edit(c, oomKilledRouter, withMemoryLimit(limit))
				sim.await("all routers are updated", 2*time.Minute, c.isUpdated)
				if !slices.ContainsFunc(c.pods, (*pod).showsOOMKill) {
					t.Error("no new router was OOM-killed")
				}
			})
		})
	}
}

func TestMemoryLimitBelowOneMebibyteStopsNoRouter(t *testing.T) {
	for _, limit := range []string{"512m", "512"} {
		t.Run(limit, func(t *testing.T) {
			simulate(t, 1, func(sim *simulator) {
				c := sim.startCluster(1)
				sim.edit(c, hangingPod, withMemoryLimit(limit))
				sim.wait(30 * time.Second)
				sim.expectStopped(c)
				stalled := c.condition(v1alpha1.ConditionStalled)
				want := fmt.Sprintf("spec.pod.resources.limits.memory: %q", limit)
				if stalled.Reason != "Refused" || !strings.Contains(stalled.Message, want) {
					t.Errorf("Stalled is %+v, want Refused and a message with %s", stalled, want)
				}

				sim.edit(c, flaw{}, withMemoryLimit("512Mi"))
				sim.awaitUpdate(c, time.Minute)
			})
		})
	}
}
