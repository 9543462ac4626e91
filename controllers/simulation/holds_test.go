package simulation

import (
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

func TestUnusableSecretHoldsAnUpdate(t *testing.T) {
	for _, f := range secretFlaws {
		t.Run(f.name, func(t *testing.T) {
			simulate(t, 1, func(sim *simulator) {
				sim.writeCertificates()
				c := sim.startCluster(1, withCertificate("web"))
				repair := sim.editWithSecretFlaw(c, f)
				sim.wait(30 * time.Second)
				sim.expectStopped(c)
				repair()
				sim.awaitUpdate(c, 2*time.Minute)
			})
		})
	}
}

// An expired certificate does not hold an update if old and new pods mount the same Secret, because the update makes nothing worse.
func TestExpiryOfTheSameCertificateHoldsNoUpdate(t *testing.T) {
	simulate(t, 1, func(sim *simulator) {
		sim.writeCertificates()
		c := sim.startCluster(1, withCertificate("web"))
		sim.writeCertificate("web", -time.Hour)
		sim.edit(c, flaw{})
		sim.await("the router is updated", time.Minute, c.isUpdated)
	})
}

func TestDryRunThatFailsOnlyForTheNewTemplateHoldsAnUpdate(t *testing.T) {
	simulate(t, 1, func(sim *simulator) {
		c := sim.startCluster(1)
		sim.edit(c, flaw{name: "the patch of a webhook does not apply", refusal: &failure{err: errUnexplained}})
		sim.awaitReason(c, v1alpha1.ConditionProgressing, "NoRoom", 10*time.Second)

		sim.beginFault(fault{failure{err: errUnexplained}, "all dry runs", request.isDryRun})
		sim.edit(c, flaw{})
		sim.awaitUpdate(c, time.Minute)
	})
}

// An update goes on if its dry run times out. So the dry runs of many WampClusters must not all queue at a slow webhook.
func TestSlowWebhookHoldsTheUpdatesOfManyWampClusters(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	simulate(t, 1, func(sim *simulator) {
		var clusters []*cluster
		for i := range 10 {
			clusters = append(clusters, sim.addCluster(fmt.Sprint("demo", i), 1))
		}
		for _, c := range clusters {
			sim.awaitUpdate(c, time.Minute)
		}

		unsigned := flaw{name: "the image is not signed", refusal: &failure{err: errForbidden, delay: 2 * time.Second}, serial: true}
		for _, c := range clusters {
			sim.edit(c, unsigned)
		}
		for _, c := range clusters {
			sim.awaitReason(c, v1alpha1.ConditionStalled, "NoRoom", time.Minute)
		}

		for _, c := range clusters {
			sim.edit(c, flaw{})
		}
		for _, c := range clusters {
			sim.awaitUpdate(c, time.Minute)
		}
	})
}

// WampClusters that repeat their dry runs at a silent webhook do not delay an update that the webhook does not select.
func TestBlockedWampClustersLeaveTurnsAtTheDryRun(t *testing.T) {
	simulate(t, 1, func(sim *simulator) {
		free := sim.startCluster(1)
		var blocked []*cluster
		for i := range 12 {
			blocked = append(blocked, sim.addCluster(fmt.Sprint("blocked", i), 1))
		}
		for _, c := range blocked {
			sim.awaitUpdate(c, time.Minute)
		}
		for _, c := range blocked {
			sim.edit(c, flaw{name: "a webhook is silent", refusal: &failure{err: errWebhookDown, delay: 14 * time.Second}})
		}
		for _, c := range blocked {
			sim.awaitReason(c, v1alpha1.ConditionProgressing, "NoRoom", 2*time.Minute)
		}

		for stops := range 3 {
			sim.edit(free, flaw{})
			sim.await("the router is stopped", 3*time.Second, func() bool { return len(free.stopped) > stops })
			sim.awaitUpdate(free, time.Minute)
		}

		for _, c := range blocked {
			sim.expectStopped(c)
			delete(sim.flaws, c.spec.Pod.Labels[editLabel])
		}
		for _, c := range blocked {
			sim.awaitUpdate(c, time.Minute)
		}
	})
}

// A quick refusal is checked again every 15 s, although other WampClusters queue to repeat their dry runs at a silent webhook.
func TestRefusedUpdateResumesWhileOthersWaitAtAWebhook(t *testing.T) {
	simulate(t, 1, func(sim *simulator) {
		var clusters []*cluster
		for i := range 12 {
			clusters = append(clusters, sim.addCluster(fmt.Sprint("demo", i), 1))
		}
		for _, c := range clusters {
			sim.awaitUpdate(c, time.Minute)
		}
		refused, blocked := clusters[:4], clusters[4:]
		for _, c := range refused {
			sim.edit(c, flaw{name: "a policy refuses the pod", refusal: &failure{err: errForbidden}})
			sim.awaitReason(c, v1alpha1.ConditionProgressing, "NoRoom", time.Minute)
		}
		for _, c := range blocked {
			sim.edit(c, flaw{name: "a webhook is silent", refusal: &failure{err: errWebhookDown, delay: 14 * time.Second}})
		}
		for _, c := range blocked {
			sim.awaitReason(c, v1alpha1.ConditionProgressing, "NoRoom", 2*time.Minute)
		}
		sim.wait(30 * time.Second)

		for _, c := range refused {
			delete(sim.flaws, c.spec.Pod.Labels[editLabel])
		}
		sim.await("the refused updates go on", 20*time.Second, func() bool {
			return !slices.ContainsFunc(refused, func(c *cluster) bool { return len(c.stopped) == 0 })
		})

		for _, c := range blocked {
			sim.expectStopped(c)
			delete(sim.flaws, c.spec.Pod.Labels[editLabel])
		}
		for _, c := range clusters {
			sim.awaitUpdate(c, time.Minute)
		}
	})
}

func withIssuedCertificate(spec *v1alpha1.WampClusterSpec) {
	spec.Listener.TLS = &v1alpha1.ListenerTLS{Certificate: &v1alpha1.ListenerCertificate{IssuerRef: v1alpha1.IssuerReference{Name: "ca"}}}
}

// startClusterWithIssuedCertificate starts one router whose certificate comes from cert-manager.
func (sim *simulator) startClusterWithIssuedCertificate() *cluster {
	name := resource.CertificateName("demo")
	sim.writeCertificate(name, 24*time.Hour)
	c := sim.addCluster("demo", 1, withIssuedCertificate)
	sim.await("the Certificate exists", time.Minute, func() bool { return sim.objects[key{"certificates", name}] != nil })
	sim.replace(key{"certificates", name}, "status", object{"conditions": []object{{"type": "Ready", "status": "True"}}})
	sim.awaitUpdate(c, time.Minute)
	return c
}

func TestDeletedSecretOfAnIssuedCertificateHoldsAnUpdate(t *testing.T) {
	simulate(t, 1, func(sim *simulator) {
		c := sim.startClusterWithIssuedCertificate()
		sim.remove(key{"secrets", resource.CertificateName(c.name)})
		sim.wait(2 * time.Second)
		sim.edit(c, flaw{})
		sim.wait(30 * time.Second)
		sim.expectStopped(c)
	})
}

func TestSilentWebhookOfCertManagerHoldsNoScaling(t *testing.T) {
	simulate(t, 1, func(sim *simulator) {
		c := sim.startClusterWithIssuedCertificate()
		sim.beginFault(writeFault("certificates", failure{errWebhookDown, 30 * time.Second}))
		sim.restartOperator()
		scaled := c.spec
		scaled.Replicas = new(int32(2))
		sim.setSpec(c, scaled)
		sim.await("two routers are ready", time.Minute, func() bool { return c.readyPods() == 2 })
	})
}

// The API server waits 10 s for each silent webhook with failurePolicy Ignore, and then stores the object.
func TestCertificateIsWrittenBehindTwoSilentOptionalWebhooks(t *testing.T) {
	simulate(t, 1, func(sim *simulator) {
		running := sim.startCluster(1)
		sim.beginFault(writeFault("certificates", failure{delay: 20 * time.Second}))
		sim.edit(running, flaw{}, withIssuedCertificate)
		sim.addCluster("new", 1, withIssuedCertificate)
		sim.await("both Certificates exist", time.Minute, func() bool { return len(sim.list(key{resource: "certificates"})) == 2 })
	})
}

// refuseWrites makes the API server refuse each change of one object.
func (sim *simulator) refuseWrites(object key, f failure) {
	sim.beginFault(fault{f, fmt.Sprint("writes to ", object), func(r request) bool { return r.Method != http.MethodGet && r.key == object }})
}

func TestRefusedClientServiceHoldsOnlyAnotherListener(t *testing.T) {
	for name, test := range map[string]struct {
		change func(*v1alpha1.WampClusterSpec)
		held   bool
	}{
		"another port":        {func(spec *v1alpha1.WampClusterSpec) { spec.Listener.Port = 9000 }, true},
		"TLS is turned off":   {func(spec *v1alpha1.WampClusterSpec) { spec.Listener.TLS = nil }, true},
		"another certificate": {withCertificate("other"), true},
		"the PROXY protocol": {func(spec *v1alpha1.WampClusterSpec) {
			spec.Listener.ProxyProtocol = &v1alpha1.ProxyProtocolOptions{TrustedSources: []string{"192.0.2.0/28"}}
		}, true},
		"another image":         {func(spec *v1alpha1.WampClusterSpec) { spec.Image = "example.com/wamp-router:2" }, false},
		"another drain timeout": {func(spec *v1alpha1.WampClusterSpec) { spec.DrainTimeout = &metav1.Duration{Duration: time.Minute} }, false},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, 1, func(sim *simulator) {
				sim.writeCertificates()
				c := sim.startClusterWithIssuedCertificate()
				// needs returns the objects that an old router needs for a restart. They must not change while the update waits.
				needs := func() map[string]string {
					config := decode[corev1.ConfigMap](sim.objects[key{"configmaps", resource.ConfigName(c.name)}])
					return map[string]string{
						"configuration": config.Data[resource.ConfigFile],
						"NetworkPolicy": string(sim.objects[key{"networkpolicies", resource.NetworkPolicyName(c.name)}]),
						"Certificate":   string(sim.objects[key{"certificates", resource.CertificateName(c.name)}]),
					}
				}
				before := needs()
				sim.refuseWrites(key{"services", c.name}, failure{err: errInvalid})
				sim.edit(c, flaw{}, test.change, func(spec *v1alpha1.WampClusterSpec) {
					spec.Service.LoadBalancerClass = "example.com/other"
					spec.Replicas = new(int32(2))
				})
				sim.wait(10 * time.Second)
				sim.restartOperator()
				sim.await("two routers are ready", time.Minute, func() bool { return c.readyPods() == 2 })
				if !test.held {
					sim.await("the routers are updated", time.Minute, c.isUpdated)
					return
				}
				sim.wait(30 * time.Second)
				sim.expectStopped(c)
				if after := needs(); !maps.Equal(after, before) {
					t.Errorf("while the Service is refused, the old routers have\n%v\nwant\n%v", after, before)
				}
				sim.endFaults()
				sim.awaitUpdate(c, 2*time.Minute)
			})
		})
	}
}

func TestRefusedNetworkPolicyHoldsOnlyAnotherPort(t *testing.T) {
	simulate(t, 1, func(sim *simulator) {
		c := sim.startCluster(1)
		sim.beginFault(writeFault("networkpolicies", failure{err: errForbidden}))
		sim.edit(c, flaw{}, func(spec *v1alpha1.WampClusterSpec) {
			spec.CommonMetadata = &v1alpha1.CommonMetadata{Labels: map[string]string{"team": "shop"}}
		})
		sim.awaitUpdate(c, time.Minute)

		sim.edit(c, flaw{}, func(spec *v1alpha1.WampClusterSpec) { spec.Listener.Port = 9000 })
		sim.wait(30 * time.Second)
		sim.expectStopped(c, "demo-0")
		stalled := c.condition(v1alpha1.ConditionStalled)
		if stalled.Reason != "Refused" || !strings.Contains(stalled.Message, "NetworkPolicy") {
			t.Errorf("Stalled is %+v, want the reason Refused and a message about the NetworkPolicy", stalled)
		}
		sim.endFaults()
		sim.awaitUpdate(c, time.Minute)
	})
}

// A stored NetworkPolicy can name another port than the routers use. Its WampCluster gets updates although the policy is refused.
func TestRefusedNetworkPolicyWithAnEarlierPortHoldsNoUpdate(t *testing.T) {
	simulate(t, 1, func(sim *simulator) {
		c := sim.startCluster(1)
		policy := key{"networkpolicies", resource.NetworkPolicyName(c.name)}
		earlier := decode[object](sim.objects[policy])["spec"]
		sim.edit(c, flaw{}, func(spec *v1alpha1.WampClusterSpec) { spec.Listener.Port = 9000 })
		sim.awaitUpdate(c, time.Minute)

		sim.refuseWrites(policy, failure{err: errForbidden})
		sim.replace(policy, "spec", earlier)
		sim.restartOperator()
		sim.edit(c, flaw{})
		sim.awaitUpdate(c, time.Minute)
	})
}

func TestOptionalObjectMayBeDeniedWithStatus500(t *testing.T) {
	for _, optional := range []key{
		{"poddisruptionbudgets", resource.PodDisruptionBudgetName("demo")},
		{"networkpolicies", resource.NetworkPolicyName("demo")},
		{"services", resource.PeersServiceName("demo")},
	} {
		t.Run(optional.resource, func(t *testing.T) {
			simulate(t, 1, func(sim *simulator) {
				sim.refuseWrites(optional, failure{err: errDeniedWith500})
				sim.startCluster(1)
			})
		})
	}
}
