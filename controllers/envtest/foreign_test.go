package envtest

import (
	"context"
	"fmt"
	"strings"
	"testing"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// foreignCRD is a minimal CRD for another project's kind, with only its names and a status.
const foreignCRD = `
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: %[1]s.%[2]s}
spec:
  group: %[2]s
  scope: Namespaced
  names: {kind: %[3]s, plural: %[1]s}
  versions:
  - name: v1
    served: true
    storage: true
    subresources: {status: {}}
    schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}
`

// install creates the CRD of another project's kind until the test ends. The operators of all tests see the CRD, so the test
// must not be parallel.
func install(fx *fixture, kind schema.GroupVersionKind) {
	fx.t.Helper()
	crd := &unstructured.Unstructured{}
	manifest := fmt.Sprintf(foreignCRD, strings.ToLower(kind.Kind)+"s", kind.Group, kind.Kind)
	fx.Expect(yaml.Unmarshal([]byte(manifest), &crd.Object)).To(Succeed())
	fx.create(crd)
	fx.t.Cleanup(func() { fx.uninstall(kind) })
}

// uninstall deletes the kind's CRD and waits until it is gone.
func (fx *fixture) uninstall(kind schema.GroupVersionKind) {
	crd := &unstructured.Unstructured{}
	crd.SetAPIVersion("apiextensions.k8s.io/v1")
	crd.SetKind("CustomResourceDefinition")
	crd.SetName(strings.ToLower(kind.Kind) + "s." + kind.Group)
	ctx := context.WithoutCancel(fx.ctx) // uninstall also runs after the test's context has ended
	fx.Expect(client.IgnoreNotFound(admin.Delete(ctx, crd))).To(Succeed())
	fx.Eventually(func() bool {
		return apierrors.IsNotFound(admin.Get(ctx, client.ObjectKeyFromObject(crd), crd))
	}).Should(BeTrue())
}

// foreign polls an object of another project's kind.
func (fx *fixture) foreign(kind schema.GroupVersionKind, name string, into *unstructured.Unstructured) func() error {
	into.SetGroupVersionKind(kind)
	return func() error { return admin.Get(fx.ctx, fx.key(name), into) }
}

// A WampCluster is ready without the Prometheus Operator. If that is installed later, the PodMonitor is created soon, and
// manual edits to the PodMonitor are reverted.
func TestPodMonitor(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	fx := newFixture(t)
	cluster := fx.cluster("demo", 0)
	fx.create(cluster)
	fx.Eventually(fx.condition(cluster, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "ScaledToZero"))

	install(fx, resource.PodMonitorKind)
	monitor := &unstructured.Unstructured{}
	there := fx.foreign(resource.PodMonitorKind, "demo-router", monitor)
	fx.Eventually(there).Should(Succeed())
	fx.Expect(metav1.IsControlledBy(monitor, cluster)).To(BeTrue())

	fx.patch(cluster, `{"spec":{"monitoring":{"labels":{"release":"prometheus"},"interval":"15s"}}}`)
	fx.Eventually(func() map[string]string {
		fx.Expect(there()).To(Succeed())
		return monitor.GetLabels()
	}).Should(HaveKeyWithValue("release", "prometheus"))
	endpoints := func() any {
		fx.Expect(there()).To(Succeed())
		list, _, _ := unstructured.NestedSlice(monitor.Object, "spec", "podMetricsEndpoints")
		return list
	}
	fx.Expect(endpoints()).To(ConsistOf(HaveKeyWithValue("interval", "15s")))
	fx.patch(monitor, `{"spec":{"podMetricsEndpoints":[]}}`)
	fx.Eventually(endpoints).Should(HaveLen(1))
	version := monitor.GetResourceVersion()
	fx.Expect(admin.Delete(fx.ctx, monitor)).To(Succeed())
	fx.Eventually(there).Should(Succeed())
	fx.Expect(monitor.GetResourceVersion()).NotTo(Equal(version))

	fx.patch(cluster, `{"spec":{"monitoring":{"podMonitor":"None"}}}`)
	fx.Eventually(func() bool { return apierrors.IsNotFound(there()) }).Should(BeTrue())
	fx.patch(cluster, `{"spec":{"monitoring":{"podMonitor":"Auto"}}}`)
	fx.Eventually(there).Should(Succeed())

	// The CRD is removed and installed again while the operator runs.
	fx.uninstall(resource.PodMonitorKind)
	fx.patch(cluster, `{"spec":{"service":{"port":81}}}`)
	fx.Eventually(fx.condition(cluster, v1alpha1.ConditionReady)).Should(And(
		be(metav1.ConditionTrue, "ScaledToZero"), HaveField("ObservedGeneration", cluster.Generation)))
	install(fx, resource.PodMonitorKind)
	fx.Eventually(there).Should(Succeed())
}

// A foreign PodMonitor of the same name is left unchanged and reported as NameTaken. The other objects are still created.
func TestPodMonitorOfSomebodyElse(t *testing.T) {
	fx := newFixture(t)
	install(fx, resource.PodMonitorKind)
	mine := &unstructured.Unstructured{}
	there := fx.foreign(resource.PodMonitorKind, "demo-router", mine)
	mine.SetNamespace(fx.namespace)
	mine.SetName("demo-router")
	fx.Eventually(func() error { return admin.Create(fx.ctx, mine.DeepCopy()) }).Should(Succeed())
	cluster := fx.cluster("demo", 0)
	fx.create(cluster)
	fx.Eventually(fx.condition(cluster, v1alpha1.ConditionReady)).Should(And(
		be(metav1.ConditionFalse, "NameTaken"), HaveField("Message", ContainSubstring("PodMonitor "+fx.namespace+"/demo-router"))))
	fx.Eventually(func() error { return admin.Get(fx.ctx, fx.key("demo"), &corev1.Service{}) }).Should(Succeed())
	fx.patch(cluster, `{"spec":{"monitoring":{"podMonitor":"None"}}}`)
	fx.Eventually(fx.condition(cluster, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "ScaledToZero"))
	fx.Expect(there()).To(Succeed())
	fx.Expect(mine.GetOwnerReferences()).To(BeEmpty())
}
