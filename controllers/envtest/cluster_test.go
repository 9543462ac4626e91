package envtest

import (
	"maps"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	policyv1 "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

func ownedLists() []client.ObjectList {
	return []client.ObjectList{
		&appsv1.StatefulSetList{}, &corev1.ServiceList{}, &corev1.ConfigMapList{}, &corev1.SecretList{},
		&corev1.ServiceAccountList{}, &policyv1.PodDisruptionBudgetList{}, &networkingv1.NetworkPolicyList{},
	}
}

func items(list client.ObjectList) (out []client.Object) {
	_ = meta.EachListItem(list, func(o runtime.Object) error {
		out = append(out, o.(client.Object))
		return nil
	})
	return out
}

// template returns the pod template of a WampCluster's StatefulSet.
func (fx *fixture) template(cluster string) corev1.PodTemplateSpec {
	set := &appsv1.StatefulSet{}
	fx.Expect(admin.Get(fx.ctx, fx.key(cluster), set)).To(Succeed())
	return set.Spec.Template
}

// Scaling, new realms and procedures, and an operator restart leave the pod template unchanged, so no router restarts. A new
// image does change the template.
func TestNothingRestartsRoutersWithoutNeed(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	fx := newFixture(t)
	cluster := fx.cluster("demo", 3)
	cluster.Spec.PartitionPolicy = v1alpha1.PartitionAllSides // scales at once, whereas Majority waits for each router
	fx.create(cluster)
	set := &appsv1.StatefulSet{}
	fx.Eventually(func() error { return admin.Get(fx.ctx, fx.key("demo"), set) }).Should(Succeed())
	before := fx.template("demo")
	fx.Expect(before.Spec.Containers[0].Image).To(Equal(routerImage))

	fx.create(fx.realm("realm1", "realm1", "demo"), fx.procedure("p", "com.example.add", "demo", v1alpha1.InvokeFirst))
	fx.patch(cluster, `{"spec":{"replicas":5,"service":{"type":"NodePort","port":80},"allowedNamespaces":{"from":"All"}}}`)
	fx.Eventually(func() int32 {
		fx.Expect(admin.Get(fx.ctx, fx.key("demo"), set)).To(Succeed())
		return *set.Spec.Replicas
	}).Should(BeEquivalentTo(5))
	service := &corev1.Service{}
	fx.Eventually(func() int32 {
		fx.Expect(admin.Get(fx.ctx, fx.key("demo"), service)).To(Succeed())
		return service.Spec.Ports[0].Port
	}).Should(BeEquivalentTo(80))
	fx.Eventually(fx.condition(cluster, v1alpha1.ConditionAvailable)).Should(HaveField("ObservedGeneration", cluster.Generation))
	fx.Expect(fx.template("demo")).To(Equal(before))

	snapshot := &corev1.ConfigMap{}
	fx.Eventually(func() string {
		fx.Expect(admin.Get(fx.ctx, fx.key("demo-snapshot"), snapshot)).To(Succeed())
		return snapshot.Data[resource.SnapshotFile]
	}).Should(ContainSubstring("com.example.add"))
	versions := fx.ownedVersions("demo")
	fx.stop()
	fx.startOperator()
	fx.patch(cluster, `{"spec":{"replicas":4}}`)
	fx.Eventually(func() int32 {
		fx.Expect(admin.Get(fx.ctx, fx.key("demo"), set)).To(Succeed())
		return *set.Spec.Replicas
	}).Should(BeEquivalentTo(4))
	fx.Expect(fx.template("demo")).To(Equal(before))
	after := fx.ownedVersions("demo")
	delete(versions, "StatefulSet demo")
	delete(after, "StatefulSet demo")
	for _, sizes := range []map[string]string{versions, after} {
		delete(sizes, "ConfigMap demo-config") // ignore this ConfigMap, because scaling changes its number of routers
	}
	fx.Expect(after).To(Equal(versions), "a restarted operator must not rewrite unchanged objects")

	fx.patch(cluster, `{"spec":{"image":"example.com/wamp-router:2"}}`)
	fx.Eventually(func() string { return fx.template("demo").Spec.Containers[0].Image }).Should(Equal("example.com/wamp-router:2"))
}

// ownedVersions returns the resource versions of a WampCluster's objects, by kind and name.
func (fx *fixture) ownedVersions(cluster string) map[string]string {
	out := map[string]string{}
	for _, list := range ownedLists() {
		fx.Expect(admin.List(fx.ctx, list, client.InNamespace(fx.namespace), client.MatchingLabels{resource.LabelCluster: cluster})).To(Succeed())
		gvk, err := admin.GroupVersionKindFor(list)
		fx.Expect(err).NotTo(HaveOccurred())
		for _, o := range items(list) {
			out[gvk.Kind[:len(gvk.Kind)-len("List")]+" "+o.GetName()] = o.GetResourceVersion()
		}
	}
	return out
}

func (fx *fixture) patch(o client.Object, merge string) {
	fx.t.Helper()
	fx.Expect(admin.Patch(fx.ctx, o, client.RawPatch("application/merge-patch+json", []byte(merge)))).To(Succeed())
}

// The operator restores owned objects that were edited or deleted. The gossip Secret is restored with the key that the routers use.
func TestDriftIsUndone(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	fx.create(fx.cluster("demo", 0))
	secret := &corev1.Secret{}
	fx.Eventually(func() error { return admin.Get(fx.ctx, fx.key("demo-gossip"), secret) }).Should(Succeed())
	fx.Eventually(func() error { return admin.Get(fx.ctx, fx.key("demo"), &appsv1.StatefulSet{}) }).Should(Succeed())
	key := maps.Clone(secret.Data)

	service := &corev1.Service{ObjectMeta: fx.meta("demo-headless")}
	fx.patch(service, `{"spec":{"publishNotReadyAddresses":false}}`)
	fx.Eventually(func() bool {
		fx.Expect(admin.Get(fx.ctx, fx.key("demo-headless"), service)).To(Succeed())
		return service.Spec.PublishNotReadyAddresses
	}).Should(BeTrue())

	for _, o := range []client.Object{
		&corev1.ConfigMap{ObjectMeta: fx.meta("demo-snapshot")}, &corev1.Secret{ObjectMeta: fx.meta("demo-gossip")},
		&policyv1.PodDisruptionBudget{ObjectMeta: fx.meta("demo")},
	} {
		uid := func() any {
			if admin.Get(fx.ctx, client.ObjectKeyFromObject(o), o) != nil {
				return nil
			}
			return o.GetUID()
		}
		fx.Eventually(uid).ShouldNot(BeNil())
		before := uid()
		fx.Expect(admin.Delete(fx.ctx, o)).To(Succeed())
		fx.Eventually(uid).Should(And(Not(BeNil()), Not(Equal(before))), "%T", o)
	}
	fx.Expect(admin.Get(fx.ctx, fx.key("demo-gossip"), secret)).To(Succeed())
	fx.Expect(secret.Data).To(Equal(key))
}

// The operator also reverts a manual edit that contradicts the applied fields. Server-side apply alone would merge both, and
// the API server would reject the result every time.
func TestContradictionIsUndone(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	fx := newFixture(t)
	cluster := fx.cluster("demo", 0)
	fx.create(cluster)
	fx.Eventually(fx.condition(cluster, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "ScaledToZero"))

	service := &corev1.Service{ObjectMeta: fx.meta("demo")}
	fx.patch(service, `{"spec":{"ports":[{"name":"wamp","port":1}],"selector":{"a":"b"}}}`)
	fx.Eventually(func() corev1.ServiceSpec {
		fx.Expect(admin.Get(fx.ctx, fx.key("demo"), service)).To(Succeed())
		return service.Spec
	}).Should(And(
		HaveField("Ports", ConsistOf(HaveField("Port", int32(8080)))),
		HaveField("Selector", resource.Selector("demo"))))

	pdb := &policyv1.PodDisruptionBudget{ObjectMeta: fx.meta("demo")}
	fx.patch(pdb, `{"spec":{"minAvailable":2,"maxUnavailable":null}}`)
	fx.Eventually(func() policyv1.PodDisruptionBudgetSpec {
		fx.Expect(admin.Get(fx.ctx, fx.key("demo"), pdb)).To(Succeed())
		return pdb.Spec
	}).Should(And(HaveField("MinAvailable", BeNil()), HaveField("MaxUnavailable", Not(BeNil()))))

	// Extra keys are removed, because routers read every file in the snapshot's directory.
	snapshot := &corev1.ConfigMap{ObjectMeta: fx.meta("demo-snapshot")}
	fx.patch(snapshot, `{"data":{"other.yaml":"kind: WampRealm"},"binaryData":{"more.yaml":"AAAA"}}`)
	fx.Eventually(func() *corev1.ConfigMap {
		fx.Expect(admin.Get(fx.ctx, fx.key("demo-snapshot"), snapshot)).To(Succeed())
		return snapshot
	}).Should(And(HaveField("Data", And(HaveLen(1), HaveKey(resource.SnapshotFile))), HaveField("BinaryData", BeEmpty())))
	fx.Eventually(fx.condition(cluster, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "ScaledToZero"))
}

// If the CRD admits a spec but Kubernetes rejects an object built from it, a condition quotes the error. The operator still
// reads the state of the running routers, even after a restart.
func TestRefusedByKubernetes(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	fx := newFixture(t)
	cluster, realm := fx.cluster("demo", 1), fx.realm("realm1", "realm1", "demo")
	fx.create(cluster, realm)
	fx.startPods("demo", 1)
	fx.Eventually(fx.served("demo", 1, cluster, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "Ready"))

	fx.patch(cluster, `{"spec":{"pod":{"labels":{"not a label":"x"}}}}`)
	fx.Eventually(fx.condition(cluster, v1alpha1.ConditionReady)).Should(And(
		be(metav1.ConditionFalse, "Refused"), HaveField("Message", And(
			ContainSubstring(`The API server rejected an object of this WampCluster: StatefulSet.apps "demo" is invalid`),
			ContainSubstring("not a label"), ContainSubstring("Correct its spec.")))))

	fx.stop()
	fx.startOperator()
	before := fx.snapshot("demo")
	p := fx.procedure("p", "com.example.add", "demo", v1alpha1.InvokeFirst)
	fx.create(p)
	fx.Eventually(fx.condition(p, v1alpha1.ConditionAccepted)).Should(be(metav1.ConditionTrue, "Accepted"))
	fx.Eventually(func() string { return fx.snapshot("demo") }).ShouldNot(Equal(before))
	fx.Eventually(func() map[string]string {
		pod := &corev1.Pod{}
		fx.Expect(admin.Get(fx.ctx, fx.key("demo-0"), pod)).To(Succeed())
		return pod.Annotations
	}).Should(HaveKeyWithValue(resource.AnnotationSnapshot, HavePrefix(fx.snapshot("demo"))))
	fx.deliverSnapshot("demo", 1)
	fx.routers.of("demo-0").register(callees("com.example.add", v1alpha1.InvokeFirst, "demo-0"))
	fx.Eventually(fx.condition(p, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "Ready"))

	fx.patch(cluster, `{"spec":{"pod":{"labels":null}}}`)
	fx.Eventually(fx.condition(cluster, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "Ready"))
}

// The Ready condition names a missing certificate, because nothing else explains why no router starts.
func TestMissingCertificate(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	fx := newFixture(t)
	cluster := fx.cluster("demo", 1)
	cluster.Spec.Listener.TLS = &v1alpha1.ListenerTLS{SecretName: "clients"}
	fx.create(cluster)
	pod := &corev1.Pod{
		Name: "demo-0", Namespace: fx.namespace, Labels: resource.Labels("demo"),
		Spec: corev1.PodSpec{Containers: []corev1.Container{{Name: resource.ContainerName, Image: routerImage}}},
	}
	fx.create(pod)
	fx.Eventually(fx.condition(cluster, v1alpha1.ConditionReady)).Should(HaveField("Message",
		ContainSubstring("Secret "+fx.namespace+"/clients not found: create it with tls.crt and tls.key")))
	fx.create(&corev1.Secret{ObjectMeta: fx.meta("clients"), Data: map[string][]byte{"tls.crt": []byte("x")}})
	fx.Eventually(fx.condition(cluster, v1alpha1.ConditionReady)).Should(HaveField("Message",
		ContainSubstring("lacks tls.crt or tls.key: add both")))

	other := fx.cluster("other", 1)
	other.Spec.Listener.TLS = &v1alpha1.ListenerTLS{SecretName: "server", ClientCA: &v1alpha1.ClientCA{ConfigMapName: "authorities"}}
	pod = pod.DeepCopy()
	pod.ObjectMeta = metav1.ObjectMeta{Name: "other-0", Namespace: fx.namespace, Labels: resource.Labels("other")}
	fx.create(fx.tlsSecret("server"), other, pod)
	fx.Eventually(fx.condition(other, v1alpha1.ConditionReady)).Should(HaveField("Message",
		ContainSubstring("ConfigMap "+fx.namespace+"/authorities not found: create it with the CA certificates in ca.crt")))
}

// The operator neither adopts nor overwrites a foreign object that has the name of one of its own. It reports NameTaken, and
// the WampCluster becomes ready once that object is deleted.
func TestNameTaken(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	fx := newFixture(t)
	foreign := &corev1.Service{ObjectMeta: fx.meta("demo"), Spec: corev1.ServiceSpec{
		Selector: map[string]string{"app": "mine"}, Ports: []corev1.ServicePort{{Port: 1234}},
	}}
	fx.create(foreign)
	cluster := fx.cluster("demo", 0)
	fx.create(cluster)
	fx.Eventually(fx.condition(cluster, v1alpha1.ConditionReady)).Should(And(
		be(metav1.ConditionFalse, "NameTaken"),
		HaveField("Message", ContainSubstring("Service "+fx.namespace+"/demo already exists and was not created by the operator: delete it"))))
	fx.Expect(admin.Get(fx.ctx, fx.key("demo"), foreign)).To(Succeed())
	fx.Expect(foreign.Spec.Selector).To(Equal(map[string]string{"app": "mine"}))
	fx.Expect(foreign.OwnerReferences).To(BeEmpty())
	fx.Expect(admin.Delete(fx.ctx, foreign)).To(Succeed())
	fx.Eventually(fx.condition(cluster, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "ScaledToZero"))
}

// If no router reports its state, conditions become Unknown, not False, after a grace period. A restarted operator writes no
// status before it has received the routers' state.
func TestRoutersThatAreNotHeard(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	fx := newFixture(t)
	cluster, realm := fx.cluster("demo", 2), fx.realm("realm1", "realm1", "demo")
	p := fx.procedure("p", "com.example.add", "demo", v1alpha1.InvokeFirst)
	fx.create(cluster, realm, p)
	fx.Eventually(fx.condition(p, v1alpha1.ConditionAccepted)).Should(be(metav1.ConditionTrue, "Accepted"))
	fx.startPods("demo", 2)
	for _, name := range []string{"demo-0", "demo-1"} {
		fx.routers.of(name).register(callees("com.example.add", v1alpha1.InvokeFirst, "demo-0", "demo-1"))
	}
	fx.Eventually(fx.served("demo", 2, p, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "Ready"))
	fx.Eventually(fx.condition(p, v1alpha1.ConditionRedundant)).Should(be(metav1.ConditionTrue, "StandbysThere"))

	before := fx.versions()
	fx.stop()
	fx.startOperator()
	hello := fx.procedure("hello", "com.example.hello", "demo", v1alpha1.InvokeFirst)
	fx.create(hello)
	fx.Eventually(fx.condition(hello, v1alpha1.ConditionProgrammed)).Should(be(metav1.ConditionFalse, "Pending"))
	fx.Expect(fx.versions()["p"]).To(Equal(before["p"]), "a restarted operator wrote a status that had not changed")

	for _, name := range []string{"demo-0", "demo-1"} {
		fx.routers.of(name).setSilent(true)
	}
	fx.Eventually(fx.condition(p, v1alpha1.ConditionReady)).Should(be(metav1.ConditionUnknown, "RoutersSilent"))
	fx.Eventually(fx.condition(realm, v1alpha1.ConditionReady)).Should(be(metav1.ConditionUnknown, "RoutersSilent"))
	fx.Eventually(fx.condition(cluster, v1alpha1.ConditionProgrammed)).Should(And(
		be(metav1.ConditionUnknown, "RouterUnreachable"), HaveField("Message", ContainSubstring("port 9090"))))
	for _, name := range []string{"demo-0", "demo-1"} {
		fx.routers.of(name).setSilent(false)
	}
	fx.Eventually(fx.condition(p, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "Ready"))
}

// An operator restart does not show in a WampCluster's status, which stays unchanged until every router has reported again.
func TestRestartOfTheOperatorIsNotSeen(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	cluster := fx.cluster("demo", 2)
	fx.create(cluster, fx.realm("realm1", "realm1", "demo"))
	fx.startPods("demo", 2)
	fx.Eventually(func() int32 {
		fx.deliverSnapshot("demo", 2)
		fx.Expect(admin.Get(fx.ctx, fx.key("demo"), cluster)).To(Succeed())
		return cluster.Status.ProgrammedReplicas * cluster.Status.Realms
	}).Should(BeEquivalentTo(2))
	fx.Eventually(fx.condition(cluster, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "Ready"))

	before := cluster.ResourceVersion
	connected := func(name string) func() int {
		f := fx.routers.of(name)
		return func() int { f.mu.Lock(); defer f.mu.Unlock(); return f.connects }
	}
	first, second := connected("demo-0"), connected("demo-1")
	n, m := first(), second()
	fx.stop()
	fx.startOperator()
	fx.Eventually(first).Should(BeNumerically(">", n))
	fx.Eventually(second).Should(BeNumerically(">", m))
	fx.Consistently(func() string {
		fx.Expect(admin.Get(fx.ctx, fx.key("demo"), cluster)).To(Succeed())
		return cluster.ResourceVersion
	}).WithTimeout(time.Second).Should(Equal(before), "a restarted operator must keep the status until the routers have reported")
}

// If routers disagree about their members for a while, the Consistent condition names the missing connection.
func TestDisagreement(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	fx := newFixture(t)
	cluster := fx.cluster("demo", 2)
	fx.create(cluster)
	fx.startPods("demo", 2)
	fx.Eventually(fx.served("demo", 2, cluster, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "Ready"))
	fx.routers.of("demo-1").report(func(s *v1alpha1.RouterReplicaState) { s.Members = []string{"demo-1"} })
	fx.Eventually(fx.condition(cluster, v1alpha1.ConditionConsistent)).WithTimeout(eventuallyTimeout + 5*time.Second).Should(And(
		be(metav1.ConditionFalse, "Disagreement"), HaveField("Message", ContainSubstring("demo-1 is not connected to demo-0"))))
	fx.Expect(fx.condition(cluster, v1alpha1.ConditionReady)()).To(be(metav1.ConditionFalse, "Disagreement"))
	fx.routers.of("demo-1").report(func(s *v1alpha1.RouterReplicaState) { s.Members = []string{"demo-0", "demo-1"} })
	fx.Eventually(fx.condition(cluster, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "Ready"))
}
