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
func (fx *fixture) issue(certificate *unstructured.Unstructured) {
	fx.t.Helper()
	labels, _, err := unstructured.NestedStringMap(certificate.Object, "spec", "secretTemplate", "labels")
	fx.Expect(err).NotTo(HaveOccurred())
	secret := corev1ac.Secret(certificate.GetName(), certificate.GetNamespace()).
		WithLabels(labels).
		WithAnnotations(map[string]string{"cert-manager.io/certificate-name": certificate.GetName()}).
		WithType(corev1.SecretTypeTLS).
		WithData(fx.tlsSecret(certificate.GetName()).Data)
	fx.Expect(admin.Apply(fx.ctx, secret, client.FieldOwner("cert-manager-certificates-issuing"), client.ForceOwnership)).To(Succeed())
}

// From a missing cert-manager to an issued certificate, the conditions say at each step what the WampCluster waits for. No
// router is started or restarted before the certificate exists.
func TestCertificate(t *testing.T) {
	fx := newFixture(t)
	cluster := fx.cluster("demo", 1)
	cluster.Spec.Listener.TLS = &v1alpha1.ListenerTLS{Certificate: &v1alpha1.ListenerCertificate{
		IssuerRef: v1alpha1.IssuerReference{Name: "ours"}}}
	fx.create(cluster)
	ready := fx.condition(cluster, v1alpha1.ConditionReady)
	fx.Eventually(ready).Should(And(be(metav1.ConditionFalse, "CertManagerMissing"), HaveField("Message", And(
		ContainSubstring("kind Certificate of cert-manager.io/v1"), ContainSubstring("install cert-manager")))))
	fx.Expect(admin.Get(fx.ctx, fx.key("demo-headless"), &corev1.Service{})).To(Succeed(), "the other objects must exist without the certificate")

	install(fx, resource.CertificateKind)
	certificate := &unstructured.Unstructured{}
	there := fx.foreign(resource.CertificateKind, "demo-tls", certificate)
	fx.Eventually(there).Should(Succeed())
	names, _, _ := unstructured.NestedStringSlice(certificate.Object, "spec", "dnsNames")
	fx.Expect(names).To(Equal([]string{"demo", "demo." + fx.namespace, "demo." + fx.namespace + ".svc"}))
	fx.Eventually(ready).Should(And(be(metav1.ConditionFalse, "CertificateNotIssued"), HaveField("Message", ContainSubstring("has not processed Certificate"))))
	fx.Expect(fx.condition(cluster, v1alpha1.ConditionProgressing)()).To(be(metav1.ConditionTrue, "CertificateNotIssued"))

	certManager := func(status, message string) {
		fx.Expect(there()).To(Succeed())
		before := certificate.DeepCopy()
		fx.Expect(unstructured.SetNestedSlice(certificate.Object, []any{map[string]any{
			"type": "Ready", "status": status, "message": message, "observedGeneration": certificate.GetGeneration(),
		}}, "status", "conditions")).To(Succeed())
		fx.Expect(admin.Status().Patch(fx.ctx, certificate, client.MergeFrom(before))).To(Succeed())
	}
	certManager("False", `Issuer "ours" not found`)
	fx.Eventually(ready).Should(And(be(metav1.ConditionFalse, "CertificateNotIssued"), HaveField("Message", ContainSubstring(`Issuer "ours" not found.`))))
	certManager("True", "Certificate is up to date and has not expired")
	fx.Eventually(ready).Should(And(be(metav1.ConditionFalse, "CertificateNotIssued"), HaveField("Message", ContainSubstring("lacks tls.crt or tls.key"))))
	set := func() error { return admin.Get(fx.ctx, fx.key("demo"), &appsv1.StatefulSet{}) }
	fx.Expect(apierrors.IsNotFound(set())).To(BeTrue(), "no StatefulSet may exist before the certificate's Secret")

	fx.issue(certificate)
	fx.Eventually(set).Should(Succeed())
	secret := &corev1.Secret{}
	fx.Expect(admin.Get(fx.ctx, fx.key("demo-tls"), secret)).To(Succeed())
	// Argo CD would treat the Secret as its own if it had the instance label: see getManagedLiveObjs in controller/cache of
	// github.com/argoproj/argo-cd.
	fx.Expect(secret.Labels).To(And(HaveKeyWithValue("wamp-operator.io/cluster", "demo"), Not(HaveKey("app.kubernetes.io/instance"))))
	fx.Expect(secret.OwnerReferences).To(ConsistOf(And(HaveField("UID", cluster.UID), HaveField("Controller", HaveValue(BeFalse())))),
		"the Secret must be deleted with the WampCluster")
	volumes := fx.template("demo").Spec.Volumes
	fx.Expect(volumes).To(ContainElement(HaveField("VolumeSource.Secret", HaveValue(HaveField("SecretName", "demo-tls")))))
	fx.startPods("demo", 1)
	fx.Eventually(fx.served("demo", 1, cluster, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "Ready"))

	// A failed renewal is reported, and the routers keep serving with their current certificate.
	certManager("False", "The certificate request has failed")
	fx.Eventually(ready).Should(And(be(metav1.ConditionFalse, "CertificateNotIssued"), HaveField("Message", ContainSubstring("request has failed"))))
	fx.Expect(fx.condition(cluster, v1alpha1.ConditionAvailable)()).To(be(metav1.ConditionTrue, "RoutersReady"))
	certManager("True", "")
	fx.Eventually(ready).Should(be(metav1.ConditionTrue, "Ready"))

	// Switching to a user-provided Secret deletes the Certificate.
	fx.patch(cluster, `{"spec":{"listener":{"tls":{"secretName":"mine","certificate":null}}}}`)
	fx.Eventually(func() bool { return apierrors.IsNotFound(there()) }).Should(BeTrue())
}

// A running WampCluster keeps its current certificate until the newly requested one has been issued.
func TestCertificateDoesNotBreakWhatRuns(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	fx := newFixture(t)
	cluster := fx.cluster("demo", 1)
	cluster.Spec.Listener.TLS = &v1alpha1.ListenerTLS{SecretName: "mine"}
	fx.create(fx.tlsSecret("mine"), cluster)
	fx.startPods("demo", 1)
	fx.Eventually(fx.served("demo", 1, cluster, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "Ready"))
	before := fx.template("demo")
	fx.patch(cluster, `{"spec":{"listener":{"tls":{"secretName":null,"certificate":{"issuerRef":{"name":"ours"}}}}}}`)
	fx.Eventually(fx.condition(cluster, v1alpha1.ConditionReady)).Should(be(metav1.ConditionFalse, "CertManagerMissing"))
	fx.Expect(fx.template("demo")).To(Equal(before))
	fx.Expect(fx.condition(cluster, v1alpha1.ConditionAvailable)()).To(be(metav1.ConditionTrue, "RoutersReady"))
}

func TestUnwritableCertificateBlocksNeitherScalingNorUpdates(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	fx := newFixtureWithoutOperator(t)
	install(fx, resource.CertificateKind)
	f := newFaults(0)
	fx.transport = f.wrap
	fx.startOperator()
	fx.startKubernetes()
	cluster := fx.cluster("demo", 1)
	cluster.Spec.Listener.TLS = &v1alpha1.ListenerTLS{Certificate: &v1alpha1.ListenerCertificate{IssuerRef: v1alpha1.IssuerReference{Name: "ours"}}}
	fx.create(cluster)
	certificate := &unstructured.Unstructured{}
	fx.Eventually(fx.foreign(resource.CertificateKind, "demo-tls", certificate)).Should(Succeed())
	fx.issue(certificate)
	fx.Eventually(fx.imagesOf("demo", 2)).Should(HaveLen(1))

	for i, err := range writeErrors {
		fault := &lastingFault{err: err, matches: func(request *http.Request) bool {
			return request.Method == http.MethodPatch && resourceOf(request.URL.Path) == "certificates"
		}}
		f.lasting.Store(fault)
		replicas := 2 - i%2
		image := fmt.Sprint(nextImage, i)
		fx.patch(cluster, fmt.Sprintf(`{"spec":{"replicas":%d,"image":%q,"listener":{"tls":{"certificate":{"duration":"48h"}}}}}`, replicas, image))
		fx.Eventually(fx.imagesOf("demo", 2)).Should(Equal(all(replicas, image)), "the routers must be updated although writing the Certificate fails with %v", err)
		fx.Expect(fault.met.Load()).To(BeTrue())
	}
	fx.Eventually(fx.condition(cluster, v1alpha1.ConditionReady)).Should(HaveField("Message", ContainSubstring("failed calling webhook")))
}

// No router is replaced while the stored template mounts cert-manager's Secret and that Secret has lost its certificate.
func TestUpdateWaitsForAReissuedCertificate(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	fx := newFixture(t)
	fx.startKubernetes()
	secret := fx.tlsSecret("demo-tls")
	cluster := fx.cluster("demo", 1)
	cluster.Spec.Listener.TLS = &v1alpha1.ListenerTLS{SecretName: secret.Name}
	fx.create(secret)
	fx.startClusters(cluster)
	before := fx.routerUIDs(cluster)
	fx.patch(secret, `{"data":null}`)
	fx.patch(cluster, `{"spec":{"image":"`+nextImage+`"}}`)
	fx.Eventually(fx.condition(cluster, v1alpha1.ConditionProgressing)).Should(HaveField("Reason", "CertificateMissing"))
	fx.patch(cluster, `{"spec":{"listener":{"tls":{"secretName":null,"certificate":{"issuerRef":{"name":"ours"}}}}}}`)
	fx.awaitReconcile(cluster)
	fx.Expect(fx.routerUIDs(cluster)).To(Equal(before))
}
