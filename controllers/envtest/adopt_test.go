package envtest

import (
	"bytes"
	"maps"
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
func (fx *fixture) clusterObjects(cluster string) []client.Object {
	var objects []client.Object
	for _, list := range ownedLists() {
		fx.Expect(admin.List(fx.ctx, list, client.InNamespace(fx.namespace), client.MatchingLabels{resource.LabelCluster: cluster})).To(Succeed())
		objects = append(objects, items(list)...)
	}
	return objects
}

// restore deletes an object and creates it again as a backup tool does: without UID, owner and field managers.
func (fx *fixture) restore(object client.Object) {
	fx.t.Helper()
	fx.Expect(admin.Delete(fx.ctx, object)).To(Succeed())
	object.SetUID("")
	object.SetResourceVersion("")
	object.SetOwnerReferences(nil)
	object.SetManagedFields(nil)
	labels := map[string]string{"velero.io/restore-name": "test"}
	maps.Copy(labels, object.GetLabels())
	object.SetLabels(labels)
	fx.Expect(admin.Create(fx.ctx, object, client.FieldOwner("velero"))).To(Succeed())
}

// grantAdoption gives the operator the rules that the chart adds with rbac.ownerReferencesEnforced.
func (fx *fixture) grantAdoption() {
	data, err := os.ReadFile("../../charts/wamp-operator/files/adoption-rules.yaml")
	fx.Expect(err).NotTo(HaveOccurred())
	role := &rbacv1.Role{ObjectMeta: fx.meta("adoption")}
	fx.Expect(yaml.UnmarshalStrict(data, &role.Rules)).To(Succeed())
	fx.create(role, &rbacv1.RoleBinding{
		ObjectMeta: fx.meta("adoption"),
		RoleRef:    rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "Role", Name: role.Name},
		Subjects:   []rbacv1.Subject{{APIGroup: rbacv1.GroupName, Kind: rbacv1.UserKind, Name: operatorUser}},
	})
}

// After a restore from a backup, the operator adopts its objects and keeps their keys. Later changes of the spec are applied,
// including the removal of a field that the backup tool wrote.
func TestRestoredObjectsAreAdopted(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	fx := newFixture(t)
	cluster := fx.cluster("demo", 1)
	cluster.Spec.Pod.NodeSelector = map[string]string{"disk": "ssd"}
	realm := fx.realm("realm1", "realm1", "demo")
	realm.Spec.Roles = []v1alpha1.Role{{Name: "guest"}}
	realm.Spec.Anonymous = &v1alpha1.AnonymousAccess{Role: "guest"}
	fx.create(realm, cluster)
	set := &appsv1.StatefulSet{}
	snapshot := func() string { return string(bytes.Join(fx.parts("demo"), nil)) }
	fx.Eventually(snapshot).Should(ContainSubstring("anonymous"))
	fx.Eventually(func() error { return admin.Get(fx.ctx, fx.key("demo"), set) }).Should(Succeed())
	template := set.Spec.Template
	keys := fx.gossipKeys("demo")
	hash := fx.snapshot("demo")
	fx.stop()

	objects := fx.clusterObjects("demo")
	fx.Expect(admin.Get(fx.ctx, fx.key("demo"), cluster)).To(Succeed())
	for _, object := range append(objects, cluster) {
		fx.restore(object)
	}
	fx.startPod("demo", "demo-0")
	fx.startOperator()
	// This API server enforces permissions on owner references, as OpenShift does.
	fx.Eventually(fx.condition(cluster, v1alpha1.ConditionStalled)).Should(And(be(metav1.ConditionTrue, "NameTaken"),
		HaveField("Message", ContainSubstring("rbac.ownerReferencesEnforced"))))
	fx.Expect(fx.condition(cluster, v1alpha1.ConditionAvailable)()).To(be(metav1.ConditionTrue, "RoutersReady"))
	fx.grantAdoption()
	controlled := Satisfy(func(o client.Object) bool { return metav1.IsControlledBy(o, cluster) })
	all := func() []client.Object { return fx.clusterObjects("demo") }
	fx.Eventually(all).Should(And(HaveLen(len(objects)), HaveEach(controlled)))
	fx.Eventually(fx.condition(cluster, v1alpha1.ConditionStalled)).Should(be(metav1.ConditionFalse, "NotStalled"))
	fx.Expect(fx.gossipKeys("demo")).To(Equal(keys))
	fx.Expect(fx.snapshot("demo")).To(Equal(hash))
	fx.Expect(admin.Get(fx.ctx, fx.key("demo"), set)).To(Succeed())
	fx.Expect(set.Spec.Template).To(Equal(template), "adoption must not restart routers")

	fx.patch(realm, `{"spec":{"anonymous":null}}`)
	fx.Eventually(snapshot).Should(And(ContainSubstring("realm1"), Not(ContainSubstring("anonymous"))))
	fx.patch(cluster, `{"spec":{"pod":null}}`)
	fx.Eventually(func() map[string]string {
		current := &appsv1.StatefulSet{}
		fx.Expect(admin.Get(fx.ctx, fx.key("demo"), current)).To(Succeed())
		return current.Spec.Template.Spec.NodeSelector
	}).Should(BeEmpty())
	fx.Expect(all()).To(HaveEach(HaveField("ObjectMeta.Labels", HaveKey("velero.io/restore-name"))))

	// The operator also adopts an object that loses its owner reference while the operator runs.
	fx.patch(&corev1.Service{ObjectMeta: fx.meta("demo")}, `{"metadata":{"ownerReferences":null}}`)
	fx.Eventually(all).Should(HaveEach(controlled))
}

func TestObjectsOfOthersAreNotAdopted(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	fx := newFixture(t)
	keeper := &corev1.ConfigMap{ObjectMeta: fx.meta("keeper")}
	fx.create(keeper)
	for name, change := range map[string]func(*corev1.Secret){
		"helm":    func(s *corev1.Secret) { s.Labels[resource.LabelManagedBy] = "Helm" },
		"renamed": func(s *corev1.Secret) { s.Labels = resource.Labels("another") },
		"owned": func(s *corev1.Secret) {
			s.OwnerReferences = []metav1.OwnerReference{{APIVersion: "v1", Kind: "ConfigMap", Name: keeper.Name, UID: keeper.UID}}
		},
	} {
		secret := &corev1.Secret{ObjectMeta: fx.meta(resource.GossipSecretName(name))}
		secret.Labels = resource.Labels(name)
		change(secret)
		cluster := fx.cluster(name, 1)
		fx.create(secret, cluster)
		version := secret.ResourceVersion
		fx.Eventually(fx.condition(cluster, v1alpha1.ConditionStalled)).Should(be(metav1.ConditionTrue, "NameTaken"), name)
		fx.Expect(admin.Get(fx.ctx, client.ObjectKeyFromObject(secret), secret)).To(Succeed())
		fx.Expect(secret.ResourceVersion).To(Equal(version), name)
	}
}
