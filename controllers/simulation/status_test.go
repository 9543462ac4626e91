package simulation

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
)

// The status follows the routers while a webhook does not answer. A restarted operator writes all objects again, and each write
// to a Service waits for that webhook's timeout.
func TestStatusFollowsTheRoutersBehindASilentWebhook(t *testing.T) {
	for _, test := range []struct {
		clusters int
		timeout  time.Duration
	}{{1, 10 * time.Second}, {1, 30 * time.Second}, {12, 30 * time.Second}} {
		t.Run(fmt.Sprint(test.clusters, " WampClusters, ", test.timeout), func(t *testing.T) {
			simulate(t, 1, func(sim *simulator) {
				for i := range test.clusters {
					sim.addCluster(fmt.Sprint("demo", i), 1)
				}
				for _, c := range sim.clusters {
					sim.awaitUpdate(c, time.Minute)
				}
				sim.beginFault(writeFault("services", failure{errWebhookDown, test.timeout}))
				sim.restartOperator()
				sim.wait(time.Second)
				for _, c := range sim.clusters {
					c.pods[0].exit(time.Hour)
				}
				available := func(c *cluster) bool { return c.is(v1alpha1.ConditionAvailable) }
				sim.await("no WampCluster is Available", 30*time.Second, func() bool { return !slices.ContainsFunc(sim.clusters, available) })
			})
		})
	}
}

// A single request that fails slowly, as during a leader election in etcd, does not make a healthy WampCluster unready.
func TestOneSlowFailureLeavesTheStatusUnchanged(t *testing.T) {
	simulate(t, 1, func(sim *simulator) {
		c := sim.startCluster(1)
		sim.wait(10 * time.Second)
		before := c.condition(v1alpha1.ConditionReady)
		sim.refuseWrites(key{"services", c.name}, failure{errUnavailable, 7 * time.Second})
		sim.restartOperator()
		sim.wait(5 * time.Second)
		sim.endFaults()
		sim.wait(10 * time.Second)
		if after := c.condition(v1alpha1.ConditionReady); !after.LastTransitionTime.Equal(&before.LastTransitionTime) {
			t.Errorf("Ready is %+v, want no transition since %+v", after, before)
		}
	})
}

// A slow reconciliation still writes the status, although the WampCluster changes meanwhile and the reconciler's copy is stale.
func TestSlowReconcileWritesTheStatusOfAChangedWampCluster(t *testing.T) {
	simulate(t, 1, func(sim *simulator) {
		c := sim.startCluster(1)
		sim.beginFault(writeFault("services", failure{errWebhookDown, 30 * time.Second}))
		sim.restartOperator()
		c.pods[0].exit(time.Hour)
		sim.await("the WampCluster is not Available", statusDelay, func() bool {
			if now := time.Now(); now.Second()%10 == 0 {
				sim.patch(key{"wampclusters", c.name}, object{"metadata": object{"annotations": object{"synced": timestamp(now)}}})
			}
			return !c.is(v1alpha1.ConditionAvailable)
		})
	})
}

// Only one WampCluster at a time may begin the trial of a new default image. A reconcile that waits for its turn must still
// write the status in time. Here a silent webhook delays the Certificate of "demo", and the dry run of "canary".
func TestStatusFollowsTheRoutersWhileAnotherWampClusterBeginsATrial(t *testing.T) {
	simulate(t, 1, func(sim *simulator) {
		c := sim.startClusterWithIssuedCertificate()
		canary := sim.addCluster("canary", 2)
		sim.awaitUpdate(canary, time.Minute)
		spec := canary.spec
		spec.Paused = true
		sim.setSpec(canary, spec)
		sim.beginFault(fault{failure{errWebhookDown, 30 * time.Second}, "a Certificate and all dry runs", func(r request) bool {
			return r.resource == "certificates" && r.name == resource.CertificateName(c.name) || r.isDryRun()
		}})
		sim.defaultImage = "example.com/wamp-router:2"
		sim.restartOperator()
		sim.await("the StatefulSet has the new image", time.Minute, func() bool {
			return c.set.Spec.Template.Spec.Containers[0].Image == sim.defaultImage
		})

		// The next reconcile of "demo" has just begun, and has seen a ready router.
		sim.wait(time.Second)
		c.pods[0].exit(time.Hour)
		sim.wait(15 * time.Second)
		spec.Paused = false
		sim.setSpec(canary, spec)
		sim.await("the WampCluster is not Available", 15*time.Second, func() bool { return !c.is(v1alpha1.ConditionAvailable) })
	})
}

func TestLastPodOfAnUpdateStalls(t *testing.T) {
	for reason, flaws := range map[string][]flaw{
		"RouterStarting":  {hangingPod, hangingRouter},
		"SnapshotRefused": {olderRouter},
		"PodMissing":      {{name: "the pod is not created", refusal: &failure{err: errForbidden}, admitsDryRuns: true, withoutEvent: true}},
	} {
		for _, f := range flaws {
			t.Run(f.name, func(t *testing.T) {
				simulate(t, 1, func(sim *simulator) {
					c := sim.startCluster(1)
					sim.edit(c, f)
					sim.wait(stallTimeout - time.Second)
					if c.is(v1alpha1.ConditionStalled) {
						t.Errorf("Stalled before five minutes have passed: %+v", c.condition(v1alpha1.ConditionStalled))
					}
					sim.awaitReason(c, v1alpha1.ConditionStalled, reason, 30*time.Second)

					paused := c.spec
					paused.Paused = true
					sim.setSpec(c, paused)
					sim.wait(stallTimeout + statusDelay)
					sim.awaitReason(c, v1alpha1.ConditionStalled, "NotStalled", 0)
				})
			})
		}
	}
}

func TestUpdateThatKeepsFailingStalls(t *testing.T) {
	simulate(t, 1, func(sim *simulator) {
		c := sim.startCluster(1)
		sim.beginFault(writeFault("statefulsets", failure{err: errWebhookDown}))
		sim.edit(c, flaw{})
		sim.wait(stallTimeout - time.Second)
		sim.awaitReason(c, v1alpha1.ConditionStalled, "NotStalled", 0)
		sim.awaitReason(c, v1alpha1.ConditionStalled, "Failed", 30*time.Second)
	})
}

func TestTemplateThatKubernetesNeverProcessesStalls(t *testing.T) {
	simulate(t, 1, func(sim *simulator) {
		c := sim.startCluster(1)
		sim.controllerDown = true
		sim.edit(c, flaw{})
		sim.wait(stallTimeout - time.Second)
		sim.awaitReason(c, v1alpha1.ConditionStalled, "NotStalled", 0)
		sim.awaitReason(c, v1alpha1.ConditionStalled, "RollingOut", 30*time.Second)
		sim.controllerDown = false
		sim.awaitUpdate(c, time.Minute)
		sim.awaitReason(c, v1alpha1.ConditionStalled, "NotStalled", 0)
	})
}

func TestNewRouterThatRefusesTheSnapshotIsNamed(t *testing.T) {
	for _, replicas := range []int32{1, 2} {
		t.Run(fmt.Sprint(replicas, " routers"), func(t *testing.T) {
			simulate(t, 1, func(sim *simulator) {
				c := sim.startCluster(replicas)
				sim.edit(c, olderRouter)
				sim.awaitReason(c, v1alpha1.ConditionProgressing, "SnapshotRefused", 30*time.Second)
			})
		})
	}
}

// When the only router crashes and the API server rejects the pod of the corrected spec, Stalled reports that rejection instead
// of the old pod's crash.
func TestStalledDoesNotBlameTheSpecForAnOldPod(t *testing.T) {
	simulate(t, 1, func(sim *simulator) {
		c := sim.startCluster(1)
		sim.crashForever(c)
		sim.awaitReason(c, v1alpha1.ConditionStalled, "RouterBroken", 2*time.Minute)
		quota := statusError(500, "", "insufficient quota to match these scopes: [made up]")
		sim.edit(c, flaw{name: "a quota refuses the pod", refusal: &failure{err: quota}})
		sim.awaitReason(c, v1alpha1.ConditionStalled, "NoRoom", time.Minute)
	})
}

func TestPausedWampClusterFollowsANewAdminToken(t *testing.T) {
	simulate(t, 1, func(sim *simulator) {
		c := sim.startCluster(1)
		paused := c.spec
		paused.Paused = true
		sim.setSpec(c, paused)
		sim.wait(5 * time.Second)
		sim.replace(key{"secrets", resource.AdminSecretName(c.name)}, "data", map[string][]byte{resource.AdminToken: []byte("another")})
		c.pods[0].exit(time.Second)
		sim.wait(15 * time.Second) // wait until the router's report from before its restart has expired
		sim.awaitUpdate(c, 5*time.Second)
	})
}

func TestDeletedCertificateIsNoticedAtOnce(t *testing.T) {
	simulate(t, 1, func(sim *simulator) {
		sim.writeCertificates()
		c := sim.startCluster(1, withCertificate("web"))
		sim.remove(key{"secrets", "web"})
		sim.awaitReason(c, v1alpha1.ConditionReady, "CertificateMissing", 3*time.Second)
	})
}

// A new operator does not report routers as unreachable before they had time to answer. Here a node is lost with a router and
// the leading operator, and the next operator writes a status before the other routers answer.
func TestNewOperatorDoesNotCallRoutersUnreachableBeforeTheyAnswer(t *testing.T) {
	simulate(t, 1, func(sim *simulator) {
		c := sim.startCluster(3)
		sim.stopOperator()
		marked := c.pod("demo-2").status.DeepCopy()
		marked.Conditions[1] = corev1.PodCondition{Type: corev1.PodReady, Status: corev1.ConditionFalse, Reason: "RouterLost"}
		marked.Conditions[1].LastTransitionTime.Time = time.Now()
		sim.replace(key{"pods", "demo-2"}, "status", marked)
		sim.beginFault(writeFault("pods", failure{err: errUnavailable})) // keeps the operator from removing the RouterLost mark
		sim.routerDelay = 500 * time.Millisecond
		sim.startOperator()
		sim.awaitReason(c, v1alpha1.ConditionReady, "RouterLost", 5*time.Second)
		sim.wait(5 * time.Second)
		for _, entry := range sim.history {
			if strings.Contains(entry, "may be cut off") {
				t.Errorf("the operator doubts its own network, although two routers answer: %s", entry)
			}
		}
	})
}

// client-go writes the final count of a repeated event twelve minutes after the operator's start, and holds a mutex meanwhile.
func TestStatusFollowsARouterWhileRepeatedEventsAreRefused(t *testing.T) {
	simulate(t, 1, func(sim *simulator) {
		c := sim.startCluster(1)
		crashAndRecover := func() {
			c.pods[0].exit(10 * time.Second)
			sim.await("the WampCluster is not ready", statusDelay, func() bool { return !c.is(v1alpha1.ConditionReady) })
			sim.awaitUpdate(c, statusDelay)
		}
		crashAndRecover()
		sim.beginFault(writeFault("events", failure{errWebhookDown, time.Minute}))
		sim.wait(12*time.Minute - time.Since(sim.operatorSince))
		crashAndRecover()
	})
}
