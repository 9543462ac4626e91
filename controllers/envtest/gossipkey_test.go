package envtest

import (
	"encoding/base64"
	"fmt"
	"testing"

	. "github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// gossipKeys returns the fingerprints of the keys in the gossip Secret, or nil if the Secret cannot be read.
func (fx *fixture) gossipKeys(cluster string) []string {
	secret := &corev1.Secret{}
	if admin.Get(fx.ctx, fx.key(resource.GossipSecretName(cluster)), secret) != nil {
		return nil
	}
	keys, err := v1alpha1.ParseKeys(secret.Data[resource.GossipKey])
	if err != nil {
		return nil
	}
	return v1alpha1.KeyFingerprints(keys)
}

// reportCurrentKeys makes the given routers report the gossip keys that are now in the Secret.
func (fx *fixture) reportCurrentKeys(cluster string, routers ...int) {
	fx.t.Helper()
	keys := fx.gossipKeys(cluster)
	for _, i := range routers {
		fx.routers.of(fmt.Sprintf("%s-%d", cluster, i)).report(func(s *v1alpha1.RouterReplicaState) { s.Keys = keys })
	}
}

func (fx *fixture) rotated(cluster *v1alpha1.WampCluster) func() string {
	return func() string {
		if err := admin.Get(fx.ctx, fx.key(cluster.Name), cluster); err != nil || cluster.Status.GossipKey == nil {
			return ""
		}
		return cluster.Status.GossipKey.Rotated
	}
}

func (fx *fixture) requestKey(cluster *v1alpha1.WampCluster, value string) {
	fx.t.Helper()
	fx.patch(cluster, `{"metadata":{"annotations":{"`+v1alpha1.AnnotationRotateGossipKey+`":"`+value+`"}}}`)
}

// The gossip key is rotated in steps, and each step waits until all routers have completed the previous one. The rotation
// survives an operator restart, a manual edit, a deleted pod and a second request. It restarts no pod.
func TestGossipKeyIsReplacedOnRequest(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	fx := newFixture(t)
	cluster := fx.cluster("demo", 3)
	fx.create(cluster)
	fx.startPods("demo", 3)
	fx.Eventually(func() []string { return fx.gossipKeys("demo") }).Should(HaveLen(1))
	old := fx.gossipKeys("demo")[0]
	fx.reportCurrentKeys("demo", 0, 1, 2)
	fx.deliverSnapshot("demo", 3)
	fx.Eventually(fx.served("demo", 3, cluster, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "Ready"))
	template := fx.template("demo")

	fx.requestKey(cluster, "first")
	keys := func() []string { return fx.gossipKeys("demo") }
	fx.Eventually(keys).Should(HaveLen(2))
	fresh := keys()[1]
	fx.Expect(keys()).To(Equal([]string{old, fresh}))
	fx.reportCurrentKeys("demo", 1)
	fx.Eventually(fx.condition(cluster, v1alpha1.ConditionProgressing)).Should(And(be(metav1.ConditionTrue, "ReplacingGossipKey"),
		HaveField("Message", "The gossip key is being replaced and waits for routers to accept the new key: demo-0, demo-2.")))
	fx.Expect(cluster.Status.GossipKey).To(BeNil())
	pod := &corev1.Pod{}
	fx.Eventually(func() map[string]string {
		fx.Expect(admin.Get(fx.ctx, fx.key("demo-0"), pod)).To(Succeed())
		return pod.Annotations
	}).Should(HaveKeyWithValue(resource.AnnotationKeys, HavePrefix(old+"-"+fresh)))

	fx.stop()
	fx.startOperator()
	fx.reportCurrentKeys("demo", 0)
	fx.Eventually(fx.condition(cluster, v1alpha1.ConditionProgressing)).Should(HaveField("Message", HaveSuffix("accept the new key: demo-2.")))
	fx.Expect(keys()).To(Equal([]string{old, fresh}), "a step was taken before all routers were ready for it")
	fx.reportCurrentKeys("demo", 2)
	fx.Eventually(keys).Should(Equal([]string{fresh, old}))

	fx.requestKey(cluster, "second")
	theirs := base64.StdEncoding.EncodeToString([]byte(base64.StdEncoding.EncodeToString([]byte("a key of others "))))
	secret := &corev1.Secret{ObjectMeta: fx.meta(resource.GossipSecretName("demo"))}
	fx.patch(secret, `{"data":{"key":"`+theirs+`"}}`)
	fx.Eventually(keys).Should(Equal([]string{fresh, old}), "the operator must revert the manual edit")
	fx.reportCurrentKeys("demo", 0, 1)
	fx.deletePod("demo-2")
	fx.Eventually(keys).Should(Equal([]string{fresh}))
	fx.Expect(fx.rotated(cluster)()).To(BeEmpty())
	fx.reportCurrentKeys("demo", 0, 1)
	fx.Eventually(fx.rotated(cluster)).Should(Equal("first"))

	fx.Eventually(func() string {
		fx.reportCurrentKeys("demo", 0, 1)
		return fx.rotated(cluster)()
	}).Should(Equal("second"))
	fx.Expect(keys()).To(HaveLen(1))
	fx.Expect(keys()).NotTo(ContainElements(old))
	fx.Expect(keys()).NotTo(ContainElements(fresh))
	fx.Expect(fx.template("demo")).To(Equal(template))
	fx.Eventually(fx.condition(cluster, v1alpha1.ConditionProgressing)).ShouldNot(HaveField("Reason", "ReplacingGossipKey"))
}

// A key rotation does not wait if there are no routers, or for a pod whose router is not running. A WampCluster that is created
// with a rotation request needs no rotation, because its key is new.
func TestGossipKeyWithoutRouters(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	fx := newFixture(t)
	cluster := fx.cluster("demo", 0)
	cluster.Annotations = map[string]string{v1alpha1.AnnotationRotateGossipKey: "at once"}
	fx.create(cluster)
	fx.Eventually(fx.rotated(cluster)).Should(Equal("at once"))
	before := fx.gossipKeys("demo")
	fx.Expect(before).To(HaveLen(1))
	fx.requestKey(cluster, "again")
	fx.Eventually(fx.rotated(cluster)).Should(Equal("again"))
	fx.Expect(fx.gossipKeys("demo")).To(HaveLen(1))
	fx.Expect(fx.gossipKeys("demo")).NotTo(Equal(before))

	fx.patch(cluster, `{"spec":{"replicas":1}}`)
	set := &appsv1.StatefulSet{}
	fx.Eventually(func() int32 {
		fx.Expect(admin.Get(fx.ctx, fx.key("demo"), set)).To(Succeed())
		return *set.Spec.Replicas
	}).Should(BeEquivalentTo(1))
	fx.startPods("demo", 1)
	pod := &corev1.Pod{}
	fx.Expect(admin.Get(fx.ctx, fx.key("demo-0"), pod)).To(Succeed())
	running := pod.DeepCopy()
	pod.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: resource.ContainerName, Image: "x", ImageID: "x",
		State: corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: "CrashLoopBackOff"}}}}
	pod.Status.Conditions = nil
	// Use a patch, because an update could conflict with the operator's annotation of the pod.
	fx.Expect(admin.Status().Patch(fx.ctx, pod, client.MergeFrom(running))).To(Succeed())
	fx.requestKey(cluster, "past a pod that does not start")
	fx.Eventually(fx.rotated(cluster)).Should(Equal("past a pod that does not start"))
}

// The Consistent condition names the routers whose gossip keys differ from those in the Secret, and gives the remedy.
func TestGossipKeyThatRoutersDoNotHave(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	cluster := fx.cluster("demo", 1)
	fx.create(cluster)
	fx.startPods("demo", 1)
	fx.routers.of("demo-0").report(func(s *v1alpha1.RouterReplicaState) { s.Keys = []string{"0123456789abcdef"} })
	fx.Eventually(fx.served("demo", 1, cluster, v1alpha1.ConditionConsistent)).Should(And(be(metav1.ConditionFalse, "OtherKeys"),
		HaveField("Message", HavePrefix("The gossip key of demo-0 differs from the one in Secret demo-gossip"))))
	fx.reportCurrentKeys("demo", 0)
	fx.Eventually(fx.served("demo", 1, cluster, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "Ready"))
}
