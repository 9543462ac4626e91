package envtest

import (
	"fmt"
	"net/http"
	"testing"

	. "github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	corev1ac "k8s.io/client-go/applyconfigurations/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// issue writes the Secret of a Certificate as cert-manager does: by server-side apply, with the labels of the template, its own
// annotation and no owner (UpdateData in pkg/controller/certificates/issuing/internal/secret.go of cert-manager).
func (w *world) issue(certificate *unstructured.Unstructured) {
	w.t.Helper()
	labels, _, err := unstructured.NestedStringMap(certificate.Object, "spec", "secretTemplate", "labels")
	w.Expect(err).NotTo(HaveOccurred())
	secret := corev1ac.Secret(certificate.GetName(), certificate.GetNamespace()).
		WithLabels(labels).
		WithAnnotations(map[string]string{"cert-manager.io/certificate-name": certificate.GetName()}).
		WithType(corev1.SecretTypeTLS).
		WithData(w.tlsSecret(certificate.GetName()).Data)
	w.Expect(admin.Apply(w.ctx, secret, client.FieldOwner("cert-manager-certificates-issuing"), client.ForceOwnership)).To(Succeed())
}

// From a missing cert-manager to an issued certificate, the conditions say at each step what the WampCluster waits for. No
// router is started or restarted before the certificate exists.
func TestCertificate(t *testing.T) {
	w := newWorld(t)
	cluster := w.cluster("demo", 1)
	cluster.Spec.Listener.TLS = &v1alpha1.ListenerTLS{Certificate: &v1alpha1.ListenerCertificate{
		IssuerRef: v1alpha1.IssuerReference{Name: "ours"}}}
	w.create(cluster)
	ready := w.condition(cluster, v1alpha1.ConditionReady)
	w.Eventually(ready).Should(And(be(metav1.ConditionFalse, "CertManagerMissing"), HaveField("Message", And(
		ContainSubstring("kind Certificate of cert-manager.io/v1"), ContainSubstring("install cert-manager")))))
	w.Expect(admin.Get(w.ctx, w.key("demo-headless"), &corev1.Service{})).To(Succeed(), "the other objects must exist without the certificate")

	install(w, resource.CertificateKind)
	certificate := &unstructured.Unstructured{}
	there := w.foreign(resource.CertificateKind, "demo-tls", certificate)
	w.Eventually(there).Should(Succeed())
	names, _, _ := unstructured.NestedStringSlice(certificate.Object, "spec", "dnsNames")
	w.Expect(names).To(Equal([]string{"demo", "demo." + w.namespace, "demo." + w.namespace + ".svc"}))
	w.Eventually(ready).Should(And(be(metav1.ConditionFalse, "CertificateNotIssued"), HaveField("Message", ContainSubstring("has not processed Certificate"))))
	w.Expect(w.condition(cluster, v1alpha1.ConditionProgressing)()).To(be(metav1.ConditionTrue, "CertificateNotIssued"))

	certManager := func(status, message string) {
		w.Expect(there()).To(Succeed())
		before := certificate.DeepCopy()
		w.Expect(unstructured.SetNestedSlice(certificate.Object, []any{map[string]any{
			"type": "Ready", "status": status, "message": message, "observedGeneration": certificate.GetGeneration(),
		}}, "status", "conditions")).To(Succeed())
		w.Expect(admin.Status().Patch(w.ctx, certificate, client.MergeFrom(before))).To(Succeed())
	}
	certManager("False", `Issuer "ours" not found`)
	w.Eventually(ready).Should(And(be(metav1.ConditionFalse, "CertificateNotIssued"), HaveField("Message", ContainSubstring(`Issuer "ours" not found.`))))
	certManager("True", "Certificate is up to date and has not expired")
	w.Eventually(ready).Should(And(be(metav1.ConditionFalse, "CertificateNotIssued"), HaveField("Message", ContainSubstring("lacks tls.crt or tls.key"))))
	set := func() error { return admin.Get(w.ctx, w.key("demo"), &appsv1.StatefulSet{}) }
	w.Expect(apierrors.IsNotFound(set())).To(BeTrue(), "no StatefulSet may exist before the certificate's Secret")

	w.issue(certificate)
	w.Eventually(set).Should(Succeed())
	secret := &corev1.Secret{}
	w.Expect(admin.Get(w.ctx, w.key("demo-tls"), secret)).To(Succeed())
	// Argo CD would treat the Secret as its own if it had the instance label: see getManagedLiveObjs in controller/cache of
	// github.com/argoproj/argo-cd.
	w.Expect(secret.Labels).To(And(HaveKeyWithValue("wamp-operator.io/cluster", "demo"), Not(HaveKey("app.kubernetes.io/instance"))))
	w.Expect(secret.OwnerReferences).To(ConsistOf(And(HaveField("UID", cluster.UID), HaveField("Controller", HaveValue(BeFalse())))),
		"the Secret must be deleted with the WampCluster")
	volumes := w.template("demo").Spec.Volumes
	w.Expect(volumes).To(ContainElement(HaveField("VolumeSource.Secret", HaveValue(HaveField("SecretName", "demo-tls")))))
	w.startPods("demo", 1)
	w.Eventually(w.served("demo", 1, cluster, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "Ready"))

	// A failed renewal is reported, and the routers keep serving with their current certificate.
	certManager("False", "The certificate request has failed")
	w.Eventually(ready).Should(And(be(metav1.ConditionFalse, "CertificateNotIssued"), HaveField("Message", ContainSubstring("request has failed"))))
	w.Expect(w.condition(cluster, v1alpha1.ConditionAvailable)()).To(be(metav1.ConditionTrue, "RoutersReady"))
	certManager("True", "")
	w.Eventually(ready).Should(be(metav1.ConditionTrue, "Ready"))

	// Switching to a user-provided Secret deletes the Certificate.
	w.patch(cluster, `{"spec":{"listener":{"tls":{"secretName":"mine","certificate":null}}}}`)
	w.Eventually(func() bool { return apierrors.IsNotFound(there()) }).Should(BeTrue())
}

// A running WampCluster keeps its current certificate until the newly requested one has been issued.
func TestCertificateDoesNotBreakWhatRuns(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	w := newWorld(t)
	cluster := w.cluster("demo", 1)
	cluster.Spec.Listener.TLS = &v1alpha1.ListenerTLS{SecretName: "mine"}
	w.create(w.tlsSecret("mine"), cluster)
	w.startPods("demo", 1)
	w.Eventually(w.served("demo", 1, cluster, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "Ready"))
	before := w.template("demo")
	w.patch(cluster, `{"spec":{"listener":{"tls":{"secretName":null,"certificate":{"issuerRef":{"name":"ours"}}}}}}`)
	w.Eventually(w.condition(cluster, v1alpha1.ConditionReady)).Should(be(metav1.ConditionFalse, "CertManagerMissing"))
	w.Expect(w.template("demo")).To(Equal(before))
	w.Expect(w.condition(cluster, v1alpha1.ConditionAvailable)()).To(be(metav1.ConditionTrue, "RoutersReady"))
}

func TestUnwritableCertificateBlocksNeitherScalingNorUpdates(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	w := newQuietWorld(t)
	install(w, resource.CertificateKind)
	f := newFaults(0)
	w.transport = f.wrap
	w.startOperator()
	w.startKubernetes()
	cluster := w.cluster("demo", 1)
	cluster.Spec.Listener.TLS = &v1alpha1.ListenerTLS{Certificate: &v1alpha1.ListenerCertificate{IssuerRef: v1alpha1.IssuerReference{Name: "ours"}}}
	w.create(cluster)
	certificate := &unstructured.Unstructured{}
	w.Eventually(w.foreign(resource.CertificateKind, "demo-tls", certificate)).Should(Succeed())
	w.issue(certificate)
	w.Eventually(w.imagesOf("demo", 2)).Should(HaveLen(1))

	for i, err := range writeErrors {
		fault := &lastingFault{err: err, matches: func(request *http.Request) bool {
			return request.Method == http.MethodPatch && resourceOf(request.URL.Path) == "certificates"
		}}
		f.lasting.Store(fault)
		replicas := 2 - i%2
		image := fmt.Sprint(nextImage, i)
		w.patch(cluster, fmt.Sprintf(`{"spec":{"replicas":%d,"image":%q,"listener":{"tls":{"certificate":{"duration":"48h"}}}}}`, replicas, image))
		w.Eventually(w.imagesOf("demo", 2)).Should(Equal(all(replicas, image)), "the routers must be updated although writing the Certificate fails with %v", err)
		w.Expect(fault.met.Load()).To(BeTrue())
	}
	w.Eventually(w.condition(cluster, v1alpha1.ConditionReady)).Should(HaveField("Message", ContainSubstring("failed calling webhook")))
}

// No router is replaced while the stored template mounts cert-manager's Secret and that Secret has lost its certificate.
func TestUpdateWaitsForAReissuedCertificate(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	w := newWorld(t)
	w.startKubernetes()
	secret := w.tlsSecret("demo-tls")
	cluster := w.cluster("demo", 1)
	cluster.Spec.Listener.TLS = &v1alpha1.ListenerTLS{SecretName: secret.Name}
	w.create(secret)
	w.startClusters(cluster)
	before := w.routerUIDs(cluster)
	w.patch(secret, `{"data":null}`)
	w.patch(cluster, `{"spec":{"image":"`+nextImage+`"}}`)
	w.Eventually(w.condition(cluster, v1alpha1.ConditionProgressing)).Should(HaveField("Reason", "CertificateMissing"))
	w.patch(cluster, `{"spec":{"listener":{"tls":{"secretName":null,"certificate":{"issuerRef":{"name":"ours"}}}}}}`)
	w.awaitPass(cluster)
	w.Expect(w.routerUIDs(cluster)).To(Equal(before))
}
