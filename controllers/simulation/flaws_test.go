package simulation

import (
	"crypto/x509"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
	"github.com/wamp-operator/wamp-operator/internal/testing/testcert"
)

// flaw describes why the pods of a template do not work, and the symptom. The zero value means that they work.
type flaw struct {
	name string
	// refusal is the API server's error for creating such a pod. If admitsDryRuns is set, only the StatefulSet controller gets
	// the error. If withoutEvent is set, that controller's event is lost.
	refusal                     *failure
	admitsDryRuns, withoutEvent bool
	// serial is true if the refusing webhook handles one dry run at a time, so that concurrent ones add up their delays.
	serial bool
	// status, if set, is the permanent status of a pod whose router never runs. Otherwise router is the router's behavior.
	status *corev1.PodStatus
	router behavior
	// shownBySecrets is true if the cause is a Secret or ConfigMap that the pod mounts.
	shownBySecrets bool
}

// flawOf returns the flaw of the pod or template that has these labels.
func (sim *simulator) flawOf(labels map[string]string) flaw { return sim.flaws[labels[editLabel]] }

var (
	hangingPod     = flaw{name: "the pod stays in ContainerCreating", status: waiting("ContainerCreating")}
	crashingRouter = flaw{name: "the router keeps crashing", router: exits}
	hangingRouter  = flaw{name: "the router hangs", router: hangs}
	olderRouter    = flaw{name: "the router refuses the snapshot", router: refusesSnapshot}
	// oomKilledRouter is the only flaw with which a router becomes ready.
	oomKilledRouter = flaw{name: "the router is OOM-killed once it has clients", router: runsOutOfMemory}
)

// drawPodFlaw returns a random flaw that becomes visible only in a new pod, with or without a symptom in its status.
func (sim *simulator) drawPodFlaw() flaw {
	reason := pick(sim, "PodInitializing", "ErrImagePull", "SignatureValidationFailed", "CreateContainerConfigError", "CreateContainerError", "AReasonOfTomorrow")
	unschedulable := corev1.PodCondition{Type: corev1.PodScheduled, Status: corev1.ConditionFalse, Reason: corev1.PodReasonUnschedulable}
	return pick(sim, hangingPod, crashingRouter, hangingRouter, olderRouter,
		flaw{name: "the router waits with " + reason, status: waiting(reason)},
		flaw{name: "the pod gets no status", status: &corev1.PodStatus{Phase: corev1.PodPending}},
		flaw{name: "the pod gets no node", status: &corev1.PodStatus{Phase: corev1.PodPending, Conditions: []corev1.PodCondition{unschedulable}}},
		flaw{name: "the kubelet rejects the pod", status: &corev1.PodStatus{Phase: corev1.PodFailed, Reason: "SysctlForbidden", Message: "Pod was rejected: made up"}},
	)
}

// drawRefusal returns a random flaw that makes the API server reject the pod.
func (sim *simulator) drawRefusal() flaw {
	f := flaw{
		refusal:       &failure{err: pick(sim, admissionErrors...), delay: sim.drawDelay()},
		admitsDryRuns: sim.IntN(3) == 0,
		withoutEvent:  sim.IntN(3) == 0,
	}
	f.name = fmt.Sprintf("pods get %d after %s (dry runs pass: %t, no event: %t): %v",
		f.refusal.err.ErrStatus.Code, f.refusal.delay, f.admitsDryRuns, f.withoutEvent, f.refusal.err)
	return f
}

// drawDelay returns a random delay for an error. Webhooks have a timeout of 10 s by default and 30 s at most, and the API
// server has one of a minute.
func (sim *simulator) drawDelay() time.Duration {
	return pick(sim, 0, 0, 0, 3*time.Second, 10*time.Second, 10*time.Second, 30*time.Second, time.Minute)
}

// secretFlaw is a flaw in a Secret or ConfigMap that new pods mount.
type secretFlaw struct {
	name string
	// damage causes the flaw, and change is the part of the edit that refers to the damaged object.
	damage func(*simulator, *cluster)
	change func(*v1alpha1.WampClusterSpec)
}

var (
	deletedCertificate = secretFlaw{
		name:   "the certificate is deleted",
		damage: func(sim *simulator, _ *cluster) { sim.remove(key{"secrets", "web"}) },
		change: withCertificate("web"),
	}
	expiredOtherCertificate = secretFlaw{
		name:   "another certificate has expired",
		damage: func(sim *simulator, _ *cluster) { sim.writeCertificate("other", -time.Hour) },
		change: withCertificate("other"),
	}
	missingCABehindExpiry = secretFlaw{
		name: "the client CA is missing, and the certificate has expired",
		damage: func(sim *simulator, _ *cluster) {
			sim.writeCertificate("web", -time.Hour)
			sim.remove(key{"secrets", "ca"})
		},
		change: func(spec *v1alpha1.WampClusterSpec) {
			spec.Listener.TLS = &v1alpha1.ListenerTLS{SecretName: "web", ClientCA: &v1alpha1.ClientCA{SecretName: "ca", Key: corev1.TLSCertKey}}
		},
	}
	unusableGossipKey = secretFlaw{
		name: "the gossip key is unusable, and has no copy",
		damage: func(sim *simulator, c *cluster) {
			sim.stopOperator()
			sim.patch(key{"secrets", resource.GossipSecretName(c.name)}, object{"data": map[string][]byte{resource.GossipKey: []byte("junk")}})
			sim.remove(key{"secrets", resource.KeysCopyName(c.name)})
			sim.startOperator()
		},
		change: withCertificate("web"),
	}
	secretFlaws = []secretFlaw{deletedCertificate, expiredOtherCertificate, missingCABehindExpiry, unusableGossipKey, {
		name: "the certificate is not PEM",
		damage: func(sim *simulator, _ *cluster) {
			sim.patch(key{"secrets", "web"}, object{"data": map[string][]byte{corev1.TLSCertKey: []byte("junk")}})
		},
		change: withCertificate("web"),
	}, {
		name:   "another certificate is missing",
		damage: func(sim *simulator, _ *cluster) { sim.remove(key{"secrets", "other"}) },
		change: withCertificate("other"),
	}}
)

// editWithSecretFlaw damages a Secret, and edits the WampCluster two seconds later. It returns the function that repairs
// the Secret, after which the edit's pods can start.
func (sim *simulator) editWithSecretFlaw(c *cluster, f secretFlaw) (repair func()) {
	gossip := resource.GossipSecretName(c.name)
	keys := sim.secret(gossip)
	sim.disturb("%s", f.name)
	f.damage(sim, c)
	sim.wait(2 * time.Second)
	sim.edit(c, flaw{name: f.name, status: hangingPod.status, shownBySecrets: true}, f.change)
	number := c.spec.Pod.Labels[editLabel]
	return func() {
		sim.disturb("the Secrets are repaired")
		sim.writeCertificates()
		sim.replace(key{"secrets", gossip}, "data", keys)
		delete(sim.flaws, number)
	}
}

func withCertificate(secret string) func(*v1alpha1.WampClusterSpec) {
	return func(spec *v1alpha1.WampClusterSpec) { spec.Listener.TLS = &v1alpha1.ListenerTLS{SecretName: secret} }
}

// writeCertificates gives all Secrets that an edit may refer to a valid certificate.
func (sim *simulator) writeCertificates() {
	for _, name := range []string{"web", "other", "ca"} {
		sim.writeCertificate(name, 24*time.Hour)
	}
}

// writeCertificate writes a Secret with a certificate that expires after validity.
func (sim *simulator) writeCertificate(name string, validity time.Duration) {
	certificate := testcert.SelfSigned(&x509.Certificate{NotBefore: time.Now().Add(-24 * time.Hour), NotAfter: time.Now().Add(validity)})
	sim.replace(key{"secrets", name}, "data", map[string][]byte{
		corev1.TLSCertKey:       certificate.PEM(),
		corev1.TLSPrivateKeyKey: certificate.KeyPEM(),
	})
}
