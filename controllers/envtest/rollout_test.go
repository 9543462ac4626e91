package envtest

import (
	"fmt"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// pods returns the UID and the image of each router pod.
func (w *world) pods(cluster string, n int) (uids map[string]types.UID, images map[string]string) {
	uids, images = map[string]types.UID{}, map[string]string{}
	for i := range n {
		pod := &corev1.Pod{}
		name := fmt.Sprintf("%s-%d", cluster, i)
		if admin.Get(w.ctx, w.key(name), pod) == nil {
			uids[name], images[name] = pod.UID, pod.Spec.Containers[0].Image
		}
	}
	return uids, images
}

func (w *world) imagesOf(cluster string, n int) func() map[string]string {
	return func() map[string]string {
		_, images := w.pods(cluster, n)
		return images
	}
}

func all(n int, image string) map[string]string {
	out := map[string]string{}
	for i := range n {
		out[fmt.Sprintf("demo-%d", i)] = image
	}
	return out
}

// ready waits until a cluster is ready in its present generation.
func (w *world) ready(cluster *v1alpha1.WampCluster) {
	w.t.Helper()
	w.Eventually(func() metav1.Condition {
		c := w.condition(cluster, v1alpha1.ConditionReady)()
		if c.ObservedGeneration != cluster.Generation {
			return metav1.Condition{}
		}
		return c
	}).Should(be(metav1.ConditionTrue, "Ready"), w.statusOf(cluster))
}

// statusOf returns a failure description for Gomega that lists the conditions of a WampCluster.
func (w *world) statusOf(cluster *v1alpha1.WampCluster) func() string {
	return func() string {
		err := admin.Get(w.ctx, w.key(cluster.Name), cluster)
		return fmt.Sprintf("WampCluster %s (read error: %v) has the conditions %+v", cluster.Name, err, cluster.Status.Conditions)
	}
}

// The operator replaces pods one at a time, highest ordinal first, and waits while the routers disagree. A restarted operator continues the
// update. An image that cannot be pulled takes down only one pod, which is replaced at once when the image is corrected.
func TestRollout(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	const second, third = "example.com/wamp-router:2", "example.com/wamp-router:3"
	w := newWorld(t)
	k := w.startKubernetes("com.example.add")
	cluster := w.cluster("demo", 3)
	w.create(cluster, w.realm("realm1", "realm1", "demo"))
	w.ready(cluster)
	w.Expect(cluster.Status.UpdatedReplicas).To(BeEquivalentTo(3))

	w.patch(cluster, `{"spec":{"image":"`+second+`"}}`)
	w.Eventually(func() int32 {
		w.Expect(admin.Get(w.ctx, w.key("demo"), cluster)).To(Succeed())
		return cluster.Status.UpdatedReplicas
	}).Should(BeNumerically("<", 3))
	w.stop()
	w.startOperator()
	w.Eventually(w.imagesOf("demo", 3)).Should(Equal(all(3, second)))
	w.ready(cluster)
	w.Eventually(func() int32 {
		w.Expect(admin.Get(w.ctx, w.key("demo"), cluster)).To(Succeed())
		return cluster.Status.UpdatedReplicas
	}).Should(BeEquivalentTo(3))

	// An image that cannot be pulled takes down only one pod. The other pods keep running.
	before, _ := w.pods("demo", 3)
	w.patch(cluster, `{"spec":{"image":"`+brokenImage+`"}}`)
	w.Eventually(w.condition(cluster, v1alpha1.ConditionProgressing)).Should(And(be(metav1.ConditionTrue, "RouterBroken"),
		HaveField("Message", And(ContainSubstring("2 of 3 routers remain to be replaced. Pod demo-2 was replaced and is not ready: cannot pull the image "+brokenImage+" (ErrImagePull): not found."),
			ContainSubstring("The other routers are not replaced until it is: correct the spec")))))
	w.Eventually(w.condition(cluster, v1alpha1.ConditionStalled)).Should(And(be(metav1.ConditionTrue, "RouterBroken"),
		HaveField("Message", ContainSubstring("demo-2"))))
	w.Consistently(func() types.UID { uids, _ := w.pods("demo", 2); return uids["demo-1"] }).WithTimeout(time.Second).Should(Equal(before["demo-1"]))

	w.patch(cluster, `{"spec":{"image":"`+third+`"}}`)
	w.Eventually(func() string { return w.imagesOf("demo", 3)()["demo-2"] }).Should(Equal(third))
	w.Eventually(w.imagesOf("demo", 3)).Should(Equal(all(3, third)))
	w.ready(cluster)
	w.Expect(w.condition(cluster, v1alpha1.ConditionStalled)()).To(be(metav1.ConditionFalse, "NotStalled"))

	// No pod is replaced while the routers disagree.
	k.stop()
	before, _ = w.pods("demo", 3)
	w.routers.of("demo-1").report(func(s *v1alpha1.RouterReplicaState) { s.Members, s.Member = []string{"demo-1"}, "demo-1-again" })
	w.patch(cluster, `{"spec":{"image":"`+second+`"}}`)
	set := &appsv1.StatefulSet{}
	w.Eventually(func() string { return w.template("demo").Spec.Containers[0].Image }).Should(Equal(second))
	w.Expect(admin.Get(w.ctx, w.key("demo"), set)).To(Succeed())
	set.Status.ObservedGeneration, set.Status.UpdateRevision = set.Generation, "another"
	w.Expect(admin.Status().Update(w.ctx, set)).To(Succeed())
	w.Eventually(w.condition(cluster, v1alpha1.ConditionProgressing)).Should(And(be(metav1.ConditionTrue, "ListsDiffer"),
		HaveField("Message", ContainSubstring("3 of 3 routers remain to be replaced. The routers do not agree: demo-1 is not connected to demo-0"))))
	after, _ := w.pods("demo", 3)
	w.Expect(after).To(Equal(before))
	w.routers.of("demo-1").report(func(s *v1alpha1.RouterReplicaState) { s.Members = []string{"demo-0", "demo-1", "demo-2"} })
	w.Eventually(func() map[string]types.UID { uids, _ := w.pods("demo", 3); return uids }).Should(Not(HaveKey("demo-2")))
}

// The operator takes over a StatefulSet that has the RollingUpdate strategy without replacing a pod. Template fields that
// another writer added are kept.
func TestStatefulSetIsTakenOver(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	w := newWorld(t)
	w.startKubernetes()
	cluster := w.cluster("demo", 2)
	w.create(cluster, w.realm("realm1", "realm1", "demo"))
	w.ready(cluster)
	w.stop()
	set := &appsv1.StatefulSet{ObjectMeta: w.meta("demo")}
	w.patch(set, `{"spec":{"updateStrategy":{"type":"RollingUpdate","rollingUpdate":{"partition":0}},"template":{"metadata":{"annotations":{"kubectl.kubernetes.io/restartedAt":"then"}}}}}`)
	w.Eventually(func() bool {
		w.Expect(admin.Get(w.ctx, w.key("demo"), set)).To(Succeed())
		return set.Status.ObservedGeneration == set.Generation && set.Status.UpdatedReplicas == 2
	}).Should(BeTrue())
	before, _ := w.pods("demo", 2)
	revision := set.Status.UpdateRevision

	w.startOperator()
	w.Eventually(func() appsv1.StatefulSetUpdateStrategy {
		w.Expect(admin.Get(w.ctx, w.key("demo"), set)).To(Succeed())
		return set.Spec.UpdateStrategy
	}).Should(Equal(appsv1.StatefulSetUpdateStrategy{Type: appsv1.OnDeleteStatefulSetStrategyType}))
	w.ready(cluster)
	w.Consistently(func() map[string]types.UID { uids, _ := w.pods("demo", 2); return uids }).WithTimeout(time.Second).Should(Equal(before))
	w.Expect(admin.Get(w.ctx, w.key("demo"), set)).To(Succeed())
	w.Expect(set.Status.UpdateRevision).To(Equal(revision))
}

// An operator upgrade with the same default router image changes nothing. With a new default image, the routers of WampClusters
// without spec.image are replaced.
func TestUpgradeOfTheOperator(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	w := newWorld(t)
	w.startKubernetes()
	cluster, named := w.cluster("demo", 2), w.cluster("named", 1)
	named.Spec.Image = "example.com/mine:1"
	w.create(cluster, named)
	w.ready(cluster)
	w.ready(named)
	generation := func(name string) int64 {
		set := &appsv1.StatefulSet{}
		w.Expect(admin.Get(w.ctx, w.key(name), set)).To(Succeed())
		return set.Generation
	}
	demo, other := generation("demo"), generation("named")
	before, _ := w.pods("demo", 2)

	w.stop()
	w.userAgent = "wamp-operator/v9.9.9"
	w.startOperator()
	w.patch(cluster, `{"spec":{"service":{"port":80}}}`) // once this edit is applied, the new operator is running
	w.ready(cluster)
	w.Expect(generation("demo")).To(Equal(demo))
	after, _ := w.pods("demo", 2)
	w.Expect(after).To(Equal(before))

	w.stop()
	w.image = "example.com/wamp-router:9.9.9"
	w.startOperator()
	w.Eventually(w.imagesOf("demo", 2)).Should(Equal(all(2, w.image)))
	w.ready(cluster)
	w.Expect(generation("named")).To(Equal(other))
}
