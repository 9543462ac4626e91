package envtest

import (
	"bytes"
	"os"
	"testing"

	. "github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// clusterObjects returns the objects that have the label of a WampCluster, without pods.
func (w *world) clusterObjects(cluster string) []client.Object {
	var objects []client.Object
	for _, list := range ownedLists() {
		w.Expect(admin.List(w.ctx, list, client.InNamespace(w.namespace), client.MatchingLabels{resource.LabelCluster: cluster})).To(Succeed())
		objects = append(objects, items(list)...)
	}
	return objects
}

// restore deletes an object and creates it again as a backup tool does: without UID, owner and field managers.
func (w *world) restore(object client.Object) {
	w.t.Helper()
	w.Expect(admin.Delete(w.ctx, object)).To(Succeed())
	object.SetUID("")
	object.SetResourceVersion("")
	object.SetOwnerReferences(nil)
	object.SetManagedFields(nil)
	labels := map[string]string{"velero.io/restore-name": "test"}
	for key, value := range object.GetLabels() {
		labels[key] = value
	}
	object.SetLabels(labels)
	w.Expect(admin.Create(w.ctx, object, client.FieldOwner("velero"))).To(Succeed())
}

// grantAdoption gives the operator the rules that the chart adds with rbac.ownerReferencesEnforced.
func (w *world) grantAdoption() {
	data, err := os.ReadFile("../../charts/wamp-operator/files/adoption-rules.yaml")
	w.Expect(err).NotTo(HaveOccurred())
	role := &rbacv1.Role{ObjectMeta: w.meta("adoption")}
	w.Expect(yaml.UnmarshalStrict(data, &role.Rules)).To(Succeed())
	w.create(role, &rbacv1.RoleBinding{
		ObjectMeta: w.meta("adoption"),
		RoleRef:    rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "Role", Name: role.Name},
		Subjects:   []rbacv1.Subject{{APIGroup: rbacv1.GroupName, Kind: rbacv1.UserKind, Name: operatorUser}},
	})
}

// After a restore from a backup, the operator adopts its objects and keeps their keys. Later changes of the spec are applied,
// including the removal of a field that the backup tool wrote.
func TestRestoredObjectsAreAdopted(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	w := newWorld(t)
	cluster := w.cluster("demo", 1)
	cluster.Spec.Pod.NodeSelector = map[string]string{"disk": "ssd"}
	realm := w.realm("realm1", "realm1", "demo")
	realm.Spec.Roles = []v1alpha1.Role{{Name: "guest"}}
	realm.Spec.Anonymous = &v1alpha1.AnonymousAccess{Role: "guest"}
	w.create(realm, cluster)
	set := &appsv1.StatefulSet{}
	snapshot := func() string { return string(bytes.Join(w.parts("demo"), nil)) }
	w.Eventually(snapshot).Should(ContainSubstring("anonymous"))
	w.Eventually(func() error { return admin.Get(w.ctx, w.key("demo"), set) }).Should(Succeed())
	template := set.Spec.Template
	keys := w.gossipKeys("demo")
	hash := w.snapshot("demo")
	w.stop()

	objects := w.clusterObjects("demo")
	w.Expect(admin.Get(w.ctx, w.key("demo"), cluster)).To(Succeed())
	for _, object := range append(objects, cluster) {
		w.restore(object)
	}
	w.startPod("demo", "demo-0")
	w.startOperator()
	// This API server enforces permissions on owner references, as OpenShift does.
	w.Eventually(w.condition(cluster, v1alpha1.ConditionStalled)).Should(And(be(metav1.ConditionTrue, "NameTaken"),
		HaveField("Message", ContainSubstring("rbac.ownerReferencesEnforced"))))
	w.Expect(w.condition(cluster, v1alpha1.ConditionAvailable)()).To(be(metav1.ConditionTrue, "RoutersReady"))
	w.grantAdoption()
	controlled := Satisfy(func(o client.Object) bool { return metav1.IsControlledBy(o, cluster) })
	all := func() []client.Object { return w.clusterObjects("demo") }
	w.Eventually(all).Should(And(HaveLen(len(objects)), HaveEach(controlled)))
	w.Eventually(w.condition(cluster, v1alpha1.ConditionStalled)).Should(be(metav1.ConditionFalse, "NotStalled"))
	w.Expect(w.gossipKeys("demo")).To(Equal(keys))
	w.Expect(w.snapshot("demo")).To(Equal(hash))
	w.Expect(admin.Get(w.ctx, w.key("demo"), set)).To(Succeed())
	w.Expect(set.Spec.Template).To(Equal(template), "adoption must not restart routers")

	w.patch(realm, `{"spec":{"anonymous":null}}`)
	w.Eventually(snapshot).Should(And(ContainSubstring("realm1"), Not(ContainSubstring("anonymous"))))
	w.patch(cluster, `{"spec":{"pod":null}}`)
	w.Eventually(func() map[string]string {
		current := &appsv1.StatefulSet{}
		w.Expect(admin.Get(w.ctx, w.key("demo"), current)).To(Succeed())
		return current.Spec.Template.Spec.NodeSelector
	}).Should(BeEmpty())
	w.Expect(all()).To(HaveEach(HaveField("ObjectMeta.Labels", HaveKey("velero.io/restore-name"))))

	// The operator also adopts an object that loses its owner reference while the operator runs.
	w.patch(&corev1.Service{ObjectMeta: w.meta("demo")}, `{"metadata":{"ownerReferences":null}}`)
	w.Eventually(all).Should(HaveEach(controlled))
}

func TestObjectsOfOthersAreNotAdopted(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	w := newWorld(t)
	keeper := &corev1.ConfigMap{ObjectMeta: w.meta("keeper")}
	w.create(keeper)
	for name, change := range map[string]func(*corev1.Secret){
		"helm":    func(s *corev1.Secret) { s.Labels[resource.LabelManagedBy] = "Helm" },
		"renamed": func(s *corev1.Secret) { s.Labels = resource.Labels("another") },
		"owned": func(s *corev1.Secret) {
			s.OwnerReferences = []metav1.OwnerReference{{APIVersion: "v1", Kind: "ConfigMap", Name: keeper.Name, UID: keeper.UID}}
		},
	} {
		secret := &corev1.Secret{ObjectMeta: w.meta(resource.GossipSecretName(name))}
		secret.Labels = resource.Labels(name)
		change(secret)
		cluster := w.cluster(name, 1)
		w.create(secret, cluster)
		version := secret.ResourceVersion
		w.Eventually(w.condition(cluster, v1alpha1.ConditionStalled)).Should(be(metav1.ConditionTrue, "NameTaken"), name)
		w.Expect(admin.Get(w.ctx, client.ObjectKeyFromObject(secret), secret)).To(Succeed())
		w.Expect(secret.ResourceVersion).To(Equal(version), name)
	}
}
