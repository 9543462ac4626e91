package envtest

import (
	"testing"

	. "github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// The WampCluster's status quotes Kubernetes' reason for not creating a pod, so that users need not find the StatefulSet's
// events. The operator's installed role allows it to read those events.
func TestRefusedPod(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	fx := newFixture(t)
	cluster := fx.cluster("demo", 2)
	fx.create(cluster, fx.realm("realm1", "realm1", "demo"))
	fx.startPods("demo", 1)
	set := &appsv1.StatefulSet{}
	fx.Expect(admin.Get(fx.ctx, fx.key("demo"), set)).To(Succeed())
	fx.Eventually(fx.condition(cluster, v1alpha1.ConditionReady)).Should(HaveField("Message", ContainSubstring("see kubectl describe statefulset demo.")))
	fx.create(&corev1.Event{
		ObjectMeta:     fx.meta("demo.1"),
		InvolvedObject: corev1.ObjectReference{APIVersion: "apps/v1", Kind: "StatefulSet", Namespace: fx.namespace, Name: "demo", UID: set.UID},
		Type:           corev1.EventTypeWarning, Reason: "FailedCreate", LastTimestamp: metav1.Now(),
		Message: `create Pod demo-1 in StatefulSet demo failed error: pods "demo-1" is forbidden: no PriorityClass with name nonesuch was found`,
	})
	const says = "1 of 2 pods exist, and Kubernetes cannot create another: create Pod demo-1 in StatefulSet demo failed error: "
	fx.Eventually(fx.condition(cluster, v1alpha1.ConditionStalled)).Should(And(
		be(metav1.ConditionTrue, "PodRefused"), HaveField("Message", HavePrefix(says))))
	fx.Expect(fx.condition(cluster, v1alpha1.ConditionReady)()).To(HaveField("Message", ContainSubstring("no PriorityClass with name nonesuch was found.")))
	fx.startPod("demo", "demo-1")
	fx.Eventually(fx.condition(cluster, v1alpha1.ConditionStalled)).Should(HaveField("Status", metav1.ConditionFalse))
}
