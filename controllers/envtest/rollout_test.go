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
func (fx *fixture) pods(cluster string, n int) (uids map[string]types.UID, images map[string]string) {
	uids, images = map[string]types.UID{}, map[string]string{}
	for i := range n {
		pod := &corev1.Pod{}
		name := fmt.Sprintf("%s-%d", cluster, i)
		if admin.Get(fx.ctx, fx.key(name), pod) == nil {
			uids[name], images[name] = pod.UID, pod.Spec.Containers[0].Image
		}
	}
	return uids, images
}

func (fx *fixture) imagesOf(cluster string, n int) func() map[string]string {
	return func() map[string]string {
		_, images := fx.pods(cluster, n)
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
func (fx *fixture) ready(cluster *v1alpha1.WampCluster) {
	fx.t.Helper()
	fx.Eventually(func() metav1.Condition {
		c := fx.condition(cluster, v1alpha1.ConditionReady)()
		if c.ObservedGeneration != cluster.Generation {
			return metav1.Condition{}
		}
		return c
	}).Should(be(metav1.ConditionTrue, "Ready"), fx.statusOf(cluster))
}

// statusOf returns a failure description for Gomega that lists the conditions of a WampCluster.
func (fx *fixture) statusOf(cluster *v1alpha1.WampCluster) func() string {
	return func() string {
		err := admin.Get(fx.ctx, fx.key(cluster.Name), cluster)
		return fmt.Sprintf("WampCluster %s (read error: %v) has the conditions %+v", cluster.Name, err, cluster.Status.Conditions)
	}
}

// The operator replaces pods one at a time, highest ordinal first, and waits while the routers disagree. A restarted operator continues the
// update. An image that cannot be pulled takes down only one pod, which is replaced at once when the image is corrected.
func TestRollout(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	const second, third = "example.com/wamp-router:2", "example.com/wamp-router:3"
	fx := newFixture(t)
	k := fx.startKubernetes("com.example.add")
	cluster := fx.cluster("demo", 3)
	fx.create(cluster, fx.realm("realm1", "realm1", "demo"))
	fx.ready(cluster)
	fx.Expect(cluster.Status.UpdatedReplicas).To(BeEquivalentTo(3))

	fx.patch(cluster, `{"spec":{"image":"`+second+`"}}`)
	fx.Eventually(func() int32 {
		fx.Expect(admin.Get(fx.ctx, fx.key("demo"), cluster)).To(Succeed())
		return cluster.Status.UpdatedReplicas
	}).Should(BeNumerically("<", 3))
	fx.stop()
	fx.startOperator()
	fx.Eventually(fx.imagesOf("demo", 3)).Should(Equal(all(3, second)))
	fx.ready(cluster)
	fx.Eventually(func() int32 {
		fx.Expect(admin.Get(fx.ctx, fx.key("demo"), cluster)).To(Succeed())
		return cluster.Status.UpdatedReplicas
	}).Should(BeEquivalentTo(3))

	// An image that cannot be pulled takes down only one pod. The other pods keep running.
	before, _ := fx.pods("demo", 3)
	fx.patch(cluster, `{"spec":{"image":"`+brokenImage+`"}}`)
	fx.Eventually(fx.condition(cluster, v1alpha1.ConditionProgressing)).Should(And(be(metav1.ConditionTrue, "RouterBroken"),
		HaveField("Message", And(ContainSubstring("2 of 3 routers remain to be replaced. Pod demo-2 was replaced and is not ready: cannot pull the image "+brokenImage+" (ErrImagePull): not found."),
			ContainSubstring("The other routers are not replaced until it is: correct the spec")))))
	fx.Eventually(fx.condition(cluster, v1alpha1.ConditionStalled)).Should(And(be(metav1.ConditionTrue, "RouterBroken"),
		HaveField("Message", ContainSubstring("demo-2"))))
	fx.Consistently(func() types.UID { uids, _ := fx.pods("demo", 2); return uids["demo-1"] }).WithTimeout(time.Second).Should(Equal(before["demo-1"]))

	fx.patch(cluster, `{"spec":{"image":"`+third+`"}}`)
	fx.Eventually(func() string { return fx.imagesOf("demo", 3)()["demo-2"] }).Should(Equal(third))
	fx.Eventually(fx.imagesOf("demo", 3)).Should(Equal(all(3, third)))
	fx.ready(cluster)
	fx.Expect(fx.condition(cluster, v1alpha1.ConditionStalled)()).To(be(metav1.ConditionFalse, "NotStalled"))

	// No pod is replaced while the routers disagree.
	k.stop()
	before, _ = fx.pods("demo", 3)
	fx.routers.of("demo-1").report(func(s *v1alpha1.RouterReplicaState) { s.Members, s.Member = []string{"demo-1"}, "demo-1-again" })
	fx.patch(cluster, `{"spec":{"image":"`+second+`"}}`)
	set := &appsv1.StatefulSet{}
	fx.Eventually(func() string { return fx.template("demo").Spec.Containers[0].Image }).Should(Equal(second))
	fx.Expect(admin.Get(fx.ctx, fx.key("demo"), set)).To(Succeed())
	set.Status.ObservedGeneration, set.Status.UpdateRevision = set.Generation, "another"
	fx.Expect(admin.Status().Update(fx.ctx, set)).To(Succeed())
	fx.Eventually(fx.condition(cluster, v1alpha1.ConditionProgressing)).Should(And(be(metav1.ConditionTrue, "ListsDiffer"),
		HaveField("Message", ContainSubstring("3 of 3 routers remain to be replaced. The routers do not agree: demo-1 is not connected to demo-0"))))
	after, _ := fx.pods("demo", 3)
	fx.Expect(after).To(Equal(before))
	fx.routers.of("demo-1").report(func(s *v1alpha1.RouterReplicaState) { s.Members = []string{"demo-0", "demo-1", "demo-2"} })
	fx.Eventually(func() map[string]types.UID { uids, _ := fx.pods("demo", 3); return uids }).Should(Not(HaveKey("demo-2")))
}

// The operator takes over a StatefulSet that has the RollingUpdate strategy without replacing a pod. Template fields that
// another writer added are kept.
func TestStatefulSetIsTakenOver(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	fx := newFixture(t)
	fx.startKubernetes()
	cluster := fx.cluster("demo", 2)
	fx.create(cluster, fx.realm("realm1", "realm1", "demo"))
	fx.ready(cluster)
	fx.stop()
	set := &appsv1.StatefulSet{ObjectMeta: fx.meta("demo")}
	fx.patch(set, `{"spec":{"updateStrategy":{"type":"RollingUpdate","rollingUpdate":{"partition":0}},"template":{"metadata":{"annotations":{"kubectl.kubernetes.io/restartedAt":"then"}}}}}`)
	fx.Eventually(func() bool {
		fx.Expect(admin.Get(fx.ctx, fx.key("demo"), set)).To(Succeed())
		return set.Status.ObservedGeneration == set.Generation && set.Status.UpdatedReplicas == 2
	}).Should(BeTrue())
	before, _ := fx.pods("demo", 2)
	revision := set.Status.UpdateRevision

	fx.startOperator()
	fx.Eventually(func() appsv1.StatefulSetUpdateStrategy {
		fx.Expect(admin.Get(fx.ctx, fx.key("demo"), set)).To(Succeed())
		return set.Spec.UpdateStrategy
	}).Should(Equal(appsv1.StatefulSetUpdateStrategy{Type: appsv1.OnDeleteStatefulSetStrategyType}))
	fx.ready(cluster)
	fx.Consistently(func() map[string]types.UID { uids, _ := fx.pods("demo", 2); return uids }).WithTimeout(time.Second).Should(Equal(before))
	fx.Expect(admin.Get(fx.ctx, fx.key("demo"), set)).To(Succeed())
	fx.Expect(set.Status.UpdateRevision).To(Equal(revision))
}

// An operator upgrade with the same default router image changes nothing. With a new default image, the routers of WampClusters
// without spec.image are replaced.
func TestUpgradeOfTheOperator(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	fx := newFixture(t)
	fx.startKubernetes()
	cluster, named := fx.cluster("demo", 2), fx.cluster("named", 1)
	named.Spec.Image = "example.com/mine:1"
	fx.create(cluster, named)
	fx.ready(cluster)
	fx.ready(named)
	generation := func(name string) int64 {
		set := &appsv1.StatefulSet{}
		fx.Expect(admin.Get(fx.ctx, fx.key(name), set)).To(Succeed())
		return set.Generation
	}
	demo, other := generation("demo"), generation("named")
	before, _ := fx.pods("demo", 2)

	fx.stop()
	fx.userAgent = "wamp-operator/v9.9.9"
	fx.startOperator()
	fx.patch(cluster, `{"spec":{"service":{"port":80}}}`) // once this edit is applied, the new operator is running
	fx.ready(cluster)
	fx.Expect(generation("demo")).To(Equal(demo))
	after, _ := fx.pods("demo", 2)
	fx.Expect(after).To(Equal(before))

	fx.stop()
	fx.image = "example.com/wamp-router:9.9.9"
	fx.startOperator()
	fx.Eventually(fx.imagesOf("demo", 2)).Should(Equal(all(2, fx.image)))
	fx.ready(cluster)
	fx.Expect(generation("named")).To(Equal(other))
}
