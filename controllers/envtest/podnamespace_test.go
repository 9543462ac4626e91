package envtest

import (
	"fmt"
	"slices"
	"testing"

	. "github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

func isPodNamespace(v corev1.EnvVar) bool { return v.Name == "POD_NAMESPACE" }

// podNamespaceVariables returns the variables named POD_NAMESPACE in the pod template of the WampCluster demo.
func (fx *fixture) podNamespaceVariables() []corev1.EnvVar {
	return slices.DeleteFunc(fx.template("demo").Spec.Containers[0].Env, func(v corev1.EnvVar) bool { return !isPodNamespace(v) })
}

// A stored StatefulSet without POD_NAMESPACE gains it only with another image. So an upgrade of the operator alone restarts no router.
func TestPodNamespaceComesWithANewImage(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	fx := newFixture(t)
	cluster := fx.cluster("demo", 3)
	fx.create(cluster)
	fx.Eventually(fx.set("demo")).ShouldNot(BeNil())
	fromPod := ConsistOf(HaveField("ValueFrom.FieldRef.FieldPath", "metadata.namespace"))
	fx.Expect(fx.podNamespaceVariables()).To(fromPod)
	edit := func(patch string) {
		fx.patch(cluster, patch)
		fx.Eventually(fx.condition(cluster, v1alpha1.ConditionProgressing)).Should(HaveField("ObservedGeneration", cluster.Generation))
	}

	fx.stop()
	set := &appsv1.StatefulSet{}
	fx.Expect(admin.Get(fx.ctx, fx.key("demo"), set)).To(Succeed())
	router := &set.Spec.Template.Spec.Containers[0]
	router.Env = slices.DeleteFunc(router.Env, isPodNamespace)
	set.Annotations["wamp-operator.io/applied"] = fmt.Sprintf(`{"image":%[1]q,"imageWithoutNamespace":%[1]q}`, routerImage)
	fx.Expect(admin.Update(fx.ctx, set)).To(Succeed())
	released := fx.template("demo")
	fx.startOperator()
	edit(`{"spec":{"replicas":4}}`)
	fx.Eventually(fx.set("demo")).Should(HaveField("Spec.Replicas", HaveValue(BeEquivalentTo(4))))
	fx.Expect(fx.template("demo")).To(Equal(released))

	edit(fmt.Sprintf(`{"spec":{"image":%q}}`, nextImage))
	fx.Eventually(fx.podNamespaceVariables).Should(fromPod)
}

func TestPodNamespaceOfTheSpecIsKept(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	fx := newFixture(t)
	cluster := fx.cluster("demo", 3)
	cluster.Spec.Pod.Env = []corev1.EnvVar{{Name: "POD_NAMESPACE", Value: fx.namespace}}
	fx.create(cluster)
	fx.Eventually(fx.set("demo")).ShouldNot(BeNil())
	fx.Expect(fx.podNamespaceVariables()).To(Equal(cluster.Spec.Pod.Env))
}
