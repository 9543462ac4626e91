package envtest

import (
	"testing"
	"time"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// After a certificate renewal, the operator annotates all router pods so that their kubelets refresh the volume at once. The
// pod template is unchanged.
func TestRenewedCertificateReachesRouters(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	fx := newFixture(t)
	cluster := fx.cluster("demo", 2)
	cluster.Spec.Listener.TLS = &v1alpha1.ListenerTLS{SecretName: "certificate"}
	secret := &corev1.Secret{ObjectMeta: fx.meta("certificate"), Type: corev1.SecretTypeTLS,
		StringData: map[string]string{"tls.crt": "first", "tls.key": "key"}}
	fx.create(secret, cluster)
	fx.startPods("demo", 2)
	annotation := func(pod string) func() string {
		return func() string {
			p := &corev1.Pod{}
			if err := admin.Get(fx.ctx, fx.key(pod), p); err != nil {
				return err.Error()
			}
			return p.Annotations[resource.AnnotationListener]
		}
	}
	fx.Eventually(fx.condition(cluster, v1alpha1.ConditionAvailable)).Should(HaveField("Status", Not(BeEmpty())))
	fx.Consistently(annotation("demo-0"), time.Second).Should(BeEmpty(), "nothing has changed yet")
	<-time.After(time.Until(secret.CreationTimestamp.Add(2 * time.Second))) // creation timestamps have a resolution of one second

	before := secret.DeepCopy()
	secret.Data = map[string][]byte{"tls.crt": []byte("second"), "tls.key": []byte("key")}
	secret.StringData = nil
	fx.Expect(admin.Patch(fx.ctx, secret, client.MergeFrom(before))).To(Succeed())
	for _, pod := range []string{"demo-0", "demo-1"} {
		fx.Eventually(annotation(pod)).Should(HavePrefix("certificate-" + secret.ResourceVersion))
	}
}
