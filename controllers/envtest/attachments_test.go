package envtest

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// Of two WampProcedures for the same procedure, the older one is accepted. The younger one names the older one in its Conflict
// condition, and is accepted once the older one is deleted.
func TestRivals(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	fx.create(fx.cluster("demo", 0), fx.realm("realm1", "realm1", "demo"))
	older := fx.procedure("zzz-older", "com.example.add", "demo", v1alpha1.InvokeFirst)
	fx.create(older)
	fx.Eventually(fx.condition(older, v1alpha1.ConditionAccepted)).Should(be(metav1.ConditionTrue, "Accepted"))
	nextSecond(older) // creation timestamps have a resolution of one second
	younger := fx.procedure("aaa-younger", "com.example.add", "demo", v1alpha1.InvokeLast)
	fx.create(younger)
	fx.Eventually(fx.condition(younger, v1alpha1.ConditionAccepted)).Should(And(
		be(metav1.ConditionFalse, "Conflict"), HaveField("Message", ContainSubstring(fx.namespace+"/zzz-older"))))
	fx.Expect(fx.condition(older, v1alpha1.ConditionAccepted)()).To(be(metav1.ConditionTrue, "Accepted"))
	fx.Expect(fx.condition(younger, v1alpha1.ConditionReady)()).To(be(metav1.ConditionFalse, "Conflict"))

	fx.Expect(admin.Delete(fx.ctx, older)).To(Succeed())
	fx.Eventually(fx.condition(younger, v1alpha1.ConditionAccepted)).Should(be(metav1.ConditionTrue, "Accepted"))
}

// nextSecond waits until the second in which the object was created has passed.
func nextSecond(o client.Object) {
	<-time.After(time.Until(o.GetCreationTimestamp().Add(time.Second)))
}

// A WampCluster's allowedNamespaces decides whether an object in another namespace is accepted. The operator decides again when
// the WampCluster or the namespace's labels change.
func TestNamespaces(t *testing.T) {
	t.Parallel()
	other := newNamespace(t, nil)
	fx := newFixture(t, other)
	cluster := fx.cluster("demo", 0)
	realm := fx.realm("realm1", "realm1", "demo")
	realm.Spec.ProcedureNamespaces = []string{other}
	fx.create(cluster, realm)
	stranger := fx.procedure("stranger", "com.example.add", "demo", v1alpha1.InvokeFirst)
	stranger.Namespace = other
	stranger.Spec.ClusterRef.Namespace = fx.namespace
	fx.create(stranger)
	fx.Eventually(fx.condition(stranger, v1alpha1.ConditionAccepted)).Should(And(
		be(metav1.ConditionFalse, "NamespaceNotAllowed"), HaveField("Message", ContainSubstring("from: All"))))

	allow := func(allowed v1alpha1.AllowedNamespaces) {
		fx.Expect(admin.Get(fx.ctx, fx.key("demo"), cluster)).To(Succeed())
		before := cluster.DeepCopy()
		cluster.Spec.AllowedNamespaces = allowed
		fx.Expect(admin.Patch(fx.ctx, cluster, client.MergeFrom(before))).To(Succeed())
	}
	allow(v1alpha1.AllowedNamespaces{From: v1alpha1.NamespacesFromAll})
	fx.Eventually(fx.condition(stranger, v1alpha1.ConditionAccepted)).Should(be(metav1.ConditionTrue, "Accepted"))

	allow(v1alpha1.AllowedNamespaces{From: v1alpha1.NamespacesFromSelector,
		Selector: &metav1.LabelSelector{MatchLabels: map[string]string{"team": "a"}}})
	fx.Eventually(fx.condition(stranger, v1alpha1.ConditionAccepted)).Should(And(
		be(metav1.ConditionFalse, "NamespaceNotAllowed"), HaveField("Message", ContainSubstring(`"team=a"`))))

	namespace := &corev1.Namespace{Name: other}
	fx.Expect(admin.Patch(fx.ctx, namespace, client.RawPatch("application/merge-patch+json", []byte(`{"metadata":{"labels":{"team":"a"}}}`)))).To(Succeed())
	fx.Eventually(fx.condition(stranger, v1alpha1.ConditionAccepted)).Should(be(metav1.ConditionTrue, "Accepted"))
}

// A reference to a WampCluster in a namespace that the operator does not watch is reported as ClusterNotFound.
func TestUnwatchedNamespace(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	p := fx.procedure("p", "com.example.add", "demo", v1alpha1.InvokeFirst)
	p.Spec.ClusterRef.Namespace = "kube-system"
	fx.create(p)
	fx.Eventually(fx.condition(p, v1alpha1.ConditionAccepted)).Should(And(
		be(metav1.ConditionFalse, "ClusterNotFound"), HaveField("Message", ContainSubstring("kube-system/demo"))))
}

// Objects have no finalizers and can be deleted in any order. The conditions of the remaining objects name the missing reference.
func TestDeletionInAnyOrder(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	fx := newFixture(t)
	cluster := fx.cluster("demo", 0)
	realm := fx.realm("realm1", "realm1", "demo")
	p := fx.procedure("p", "com.example.add", "demo", v1alpha1.InvokeFirst)
	fx.create(cluster, realm, p)
	fx.Eventually(fx.condition(p, v1alpha1.ConditionAccepted)).Should(be(metav1.ConditionTrue, "Accepted"))

	gone := func(o client.Object) {
		fx.Expect(o.GetFinalizers()).To(BeEmpty())
		fx.Expect(admin.Delete(fx.ctx, o)).To(Succeed())
		fx.Expect(admin.Get(fx.ctx, client.ObjectKeyFromObject(o), o)).NotTo(Succeed(), "%s is still there", o.GetName())
	}
	gone(realm)
	fx.Eventually(fx.condition(p, v1alpha1.ConditionAccepted)).Should(be(metav1.ConditionFalse, "RealmNotDeclared"))
	gone(cluster)
	fx.Eventually(fx.condition(p, v1alpha1.ConditionAccepted)).Should(be(metav1.ConditionFalse, "ClusterNotFound"))

	fx.create(fx.realm("realm1", "realm1", "demo"), fx.cluster("again", 0))
	// Without a garbage collector, the objects of the deleted WampCluster remain. A new WampCluster of the same name reports
	// that it waits for their deletion, and becomes ready once they are gone.
	second := fx.cluster("demo", 0)
	fx.create(second)
	fx.Eventually(fx.condition(p, v1alpha1.ConditionAccepted)).Should(be(metav1.ConditionTrue, "Accepted"))
	fx.Eventually(fx.condition(second, v1alpha1.ConditionReady)).Should(And(
		be(metav1.ConditionFalse, "NameTaken"), HaveField("Message", ContainSubstring("garbage collector"))))
	for _, o := range owned(fx, "demo") {
		fx.Expect(client.IgnoreNotFound(admin.Delete(fx.ctx, o))).To(Succeed())
	}
	fx.Eventually(fx.condition(second, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "ScaledToZero"))
	gone(p)
}

// Many WampProcedures that are created in quick succession cause only a few snapshots, and each gets a status soon afterward.
func TestManyProcedures(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	n := testrun.ByLevel(20, 20, 400)
	fx := newFixture(t)
	fx.create(fx.cluster("demo", 2), fx.realm("realm1", "realm1", "demo"))
	fx.startPods("demo", 2)
	fx.Eventually(func() string { return fx.snapshot("demo") }).ShouldNot(BeEmpty())

	var published atomic.Int64
	watcher, err := client.NewWithWatch(config, client.Options{Scheme: admin.Scheme()})
	fx.Expect(err).NotTo(HaveOccurred())
	events, err := watcher.Watch(fx.ctx, &corev1.ConfigMapList{}, client.InNamespace(fx.namespace))
	fx.Expect(err).NotTo(HaveOccurred())
	t.Cleanup(events.Stop)
	go func() {
		for e := range events.ResultChan() {
			if cm, ok := e.Object.(*corev1.ConfigMap); ok && strings.HasSuffix(cm.Name, "-snapshot") {
				published.Add(1)
			}
		}
	}()
	begin := time.Now()
	for i := range n {
		fx.create(fx.procedure(fmt.Sprintf("p%d", i), fmt.Sprintf("com.example.p%d", i), "demo", v1alpha1.InvokeRoundRobin))
	}
	created := time.Since(begin)
	cluster := fx.cluster("demo", 0)
	fx.Eventually(func() int32 {
		fx.Expect(admin.Get(fx.ctx, fx.key("demo"), cluster)).To(Succeed())
		return cluster.Status.Procedures
	}).Should(BeEquivalentTo(n))
	fx.Eventually(func() (programmed int) {
		fx.deliverSnapshot("demo", 2) // snapshots are rate-limited, so the last one may still be pending
		var list v1alpha1.WampProcedureList
		fx.Expect(admin.List(fx.ctx, &list, client.InNamespace(fx.namespace))).To(Succeed())
		for _, p := range list.Items {
			for _, c := range p.Status.Conditions {
				if c.Type == v1alpha1.ConditionProgrammed && c.Status == metav1.ConditionTrue {
					programmed++
				}
			}
		}
		return programmed
	}).WithTimeout(2 * eventuallyTimeout).WithPolling(200 * time.Millisecond).Should(Equal(n))
	t.Logf("%d procedures created in %s, programmed after %s, with %d snapshots", n, created, time.Since(begin), published.Load())
	if limit := int64(8 + time.Since(begin).Seconds()); published.Load() > limit {
		t.Errorf("%d snapshots were written, want at most %d", published.Load(), limit)
	}

	// One more WampProcedure causes one snapshot, and no write to the other WampProcedures.
	versions, before := fx.versions(), fx.snapshot("demo")
	fx.create(fx.procedure("one-more", "com.example.more", "demo", v1alpha1.InvokeRoundRobin))
	one := fx.procedure("one-more", "", "demo", "")
	fx.Eventually(fx.condition(one, v1alpha1.ConditionProgrammed)).Should(be(metav1.ConditionFalse, "Pending"))
	fx.Eventually(func() string { return fx.snapshot("demo") }).ShouldNot(Equal(before))
	hash := fx.snapshot("demo")
	fx.Eventually(func() string {
		fx.Expect(admin.Get(fx.ctx, fx.key("demo"), cluster)).To(Succeed())
		return cluster.Status.SnapshotHash
	}).Should(Equal(hash))
	fx.deliverSnapshot("demo", 2)
	fx.Eventually(fx.condition(one, v1alpha1.ConditionProgrammed)).Should(be(metav1.ConditionTrue, "Programmed"))
	for name, version := range fx.versions() {
		if before, known := versions[name]; known && before != version {
			t.Fatalf("the status of %s was rewritten, want no write for an unchanged procedure", name)
		}
	}
}

// versions returns the resource versions of all procedures.
func (fx *fixture) versions() map[string]string {
	var list v1alpha1.WampProcedureList
	fx.Expect(admin.List(fx.ctx, &list, client.InNamespace(fx.namespace))).To(Succeed())
	out := map[string]string{}
	for _, p := range list.Items {
		out[p.Name] = p.ResourceVersion
	}
	return out
}

// owned returns the objects that have the label of the named WampCluster.
func owned(fx *fixture, cluster string) []client.Object {
	var out []client.Object
	for _, list := range ownedLists() {
		fx.Expect(admin.List(fx.ctx, list, client.InNamespace(fx.namespace), client.MatchingLabels{resource.LabelCluster: cluster})).To(Succeed())
		out = append(out, items(list)...)
	}
	return out
}

// The snapshot follows an edit of a realm's attributes annotation, although annotations do not change the generation. If the
// operator missed the edit, its next restart would change the snapshot.
func TestSnapshotFollowsTheAttributesAnnotation(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	fx := newFixture(t)
	realm := fx.realm("shop", "realm1", "demo")
	fx.create(fx.cluster("demo", 0), realm)
	parts := func() [][]byte { return fx.parts("demo") }
	fx.Eventually(parts).Should(ContainElement(ContainSubstring("realm1")))
	before := parts()

	fx.patch(realm, `{"metadata":{"annotations":{"wamp-operator.io/attributes":"tenant"}}}`)
	fx.Eventually(parts).Should(ContainElement(ContainSubstring("wamp-operator.io/attributes: tenant")))
	fx.patch(realm, `{"metadata":{"annotations":null}}`)
	fx.Eventually(parts).Should(Equal(before))
}
