package envtest

import (
	"crypto/x509"
	"fmt"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	autoscalingv1 "k8s.io/api/autoscaling/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/testcert"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// tlsSecret returns a Secret with a new certificate for the given hosts, valid for a day, and its key.
func (fx *fixture) tlsSecret(name string, hosts ...string) *corev1.Secret {
	certificate := testcert.SelfSigned(&x509.Certificate{
		DNSNames: hosts, NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(24 * time.Hour),
	})
	return &corev1.Secret{ObjectMeta: fx.meta(name), Data: map[string][]byte{"tls.crt": certificate.PEM(), "tls.key": certificate.KeyPEM()}}
}

// An invalid certificate is reported at once, while the routers keep serving with their current one. No serving router is
// stopped for a certificate that is missing.
func TestUnusableCertificate(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	fx := newFixture(t)
	k := fx.startKubernetes("com.example.add")
	defer k.stop()
	secret := fx.tlsSecret("web")
	cluster := fx.cluster("demo", 2)
	cluster.Spec.Listener.TLS = &v1alpha1.ListenerTLS{SecretName: "web"}
	fx.create(secret, cluster, fx.realm("realm1", "realm1", "demo"))
	fx.ready(cluster)

	good := secret.DeepCopy()
	secret.Data["tls.crt"] = []byte("junk")
	fx.Expect(admin.Patch(fx.ctx, secret, client.MergeFrom(good))).To(Succeed())
	fx.Eventually(fx.condition(cluster, v1alpha1.ConditionReady)).Should(And(be(metav1.ConditionFalse, "CertificateInvalid"),
		HaveField("Message", ContainSubstring("The certificate in Secret "+fx.namespace+"/web is invalid"))))
	fx.Expect(fx.condition(cluster, v1alpha1.ConditionStalled)()).To(be(metav1.ConditionTrue, "CertificateInvalid"))
	fx.Expect(fx.condition(cluster, v1alpha1.ConditionAvailable)()).To(be(metav1.ConditionTrue, "RoutersReady"))
	junk := secret.DeepCopy()
	secret.Data = fx.tlsSecret("web").Data
	fx.Expect(admin.Patch(fx.ctx, secret, client.MergeFrom(junk))).To(Succeed())
	fx.ready(cluster)

	uids, _ := fx.pods("demo", 2)
	fx.patch(cluster, `{"spec":{"listener":{"tls":{"secretName":"other"}}}}`)
	fx.Eventually(fx.condition(cluster, v1alpha1.ConditionProgressing)).Should(And(be(metav1.ConditionTrue, "CertificateMissing"),
		HaveField("Message", ContainSubstring("Secret "+fx.namespace+"/other not found"))))
	fx.Expect(fx.condition(cluster, v1alpha1.ConditionStalled)()).To(be(metav1.ConditionFalse, "WaitingForReference"))
	fx.Consistently(func() any { now, _ := fx.pods("demo", 2); return now }, time.Second).Should(Equal(uids), "no pod is replaced")
	fx.create(fx.tlsSecret("other"))
	fx.ready(cluster)
	now, _ := fx.pods("demo", 2)
	for name, uid := range uids {
		fx.Expect(now[name]).NotTo(Equal(uid), "%s is replaced once the Secret is there", name)
	}
}

func TestScalingWhileANewCertificateIsMissing(t *testing.T) {
	t.Parallel()
	for policy, level := range map[v1alpha1.PartitionPolicy]testrun.Level{
		v1alpha1.PartitionAllSides: testrun.Gate,
		v1alpha1.PartitionMajority: testrun.Long,
	} {
		t.Run(string(policy), func(t *testing.T) {
			testrun.Need(t, level)
			t.Parallel()
			fx := newFixture(t)
			k := fx.startKubernetes()
			defer k.stop()
			cluster := fx.cluster("demo", 4)
			cluster.Spec.PartitionPolicy = policy
			fx.create(cluster)
			fx.ready(cluster)
			fx.patch(cluster, `{"spec":{"listener":{"tls":{"secretName":"later"}}}}`)
			fx.Eventually(fx.condition(cluster, v1alpha1.ConditionProgressing)).Should(HaveField("Reason", "CertificateMissing"))

			for _, size := range []int32{3, 4} {
				scale := client.RawPatch(types.MergePatchType, fmt.Appendf(nil, `{"spec":{"replicas":%d}}`, size))
				fx.Expect(admin.SubResource("scale").Patch(fx.ctx, cluster, scale, client.WithSubResourceBody(&autoscalingv1.Scale{}))).To(Succeed())
				fx.Eventually(func() int32 { return *fx.set("demo")().Spec.Replicas }).Should(Equal(size))
			}
			fx.Expect(fx.startError(fx.template("demo").Spec)).To(Succeed(), "an added pod must be able to start")

			fx.patch(cluster, `{"spec":{"replicas":3,"listener":{"tls":null}}}`)
			fx.ready(cluster)
		})
	}
}

// A client CA is also accepted in a ConfigMap's binaryData. kubectl stores a file there if it is not UTF-8, for example because
// of a comment in Latin-1.
func TestClientCAInBinaryData(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	fx := newFixture(t)
	secret := fx.tlsSecret("web")
	ca := &corev1.ConfigMap{ObjectMeta: fx.meta("clients"), BinaryData: map[string][]byte{"ca.crt": secret.Data["tls.crt"]}}
	cluster := fx.cluster("demo", 0)
	cluster.Spec.Listener.TLS = &v1alpha1.ListenerTLS{SecretName: "web", ClientCA: &v1alpha1.ClientCA{ConfigMapName: "clients"}}
	fx.create(secret, ca, cluster)
	fx.Eventually(fx.condition(cluster, v1alpha1.ConditionStalled)).Should(be(metav1.ConditionFalse, "NotStalled"))
}
