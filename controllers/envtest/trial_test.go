package envtest

import (
	"fmt"
	"testing"

	. "github.com/onsi/gomega"
	admissionv1 "k8s.io/api/admissionregistration/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// upgradeTo restarts the operator with another default image.
func (w *world) upgradeTo(image string) {
	w.stop()
	w.image = image
	w.startOperator()
}

// startClusters starts WampClusters and waits until they are ready.
func (w *world) startClusters(clusters ...*v1alpha1.WampCluster) {
	w.t.Helper()
	for _, cluster := range clusters {
		w.create(cluster)
	}
	for _, cluster := range clusters {
		w.ready(cluster)
	}
}

// awaitImage waits until all routers of some WampClusters are ready with an image.
func (w *world) awaitImage(image string, clusters ...*v1alpha1.WampCluster) {
	w.t.Helper()
	for _, cluster := range clusters {
		replicas := int(*cluster.Spec.Replicas)
		w.Eventually(w.imagesOf(cluster.Name, replicas)).Should(And(HaveLen(replicas), HaveEach(image)), w.statusOf(cluster))
		w.ready(cluster)
	}
}

func (w *world) routerUIDs(cluster *v1alpha1.WampCluster) map[string]types.UID {
	uids, _ := w.pods(cluster.Name, int(*cluster.Spec.Replicas))
	return uids
}

func TestMissingDefaultImageCostsOneRouter(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	w := newWorld(t)
	w.startKubernetes()
	alone := w.cluster("alone", 1)
	left := w.cluster("left", 2)
	right := w.cluster("right", 2)
	w.startClusters(alone, left, right)
	before := map[*v1alpha1.WampCluster]map[string]types.UID{alone: w.routerUIDs(alone), left: w.routerUIDs(left), right: w.routerUIDs(right)}

	w.upgradeTo(brokenImage)
	held := And(be(metav1.ConditionTrue, "ImageTrialFailed"), HaveField("Message", ContainSubstring("cannot pull the image "+brokenImage)))
	w.Eventually(w.condition(alone, v1alpha1.ConditionStalled)).Should(held)
	tried, spared := left, right
	if w.imagesOf("right", 2)()["right-1"] == brokenImage {
		tried, spared = right, left
	}
	w.Eventually(w.condition(spared, v1alpha1.ConditionStalled)).Should(And(held, HaveField("Message", ContainSubstring("/"+tried.Name))))

	// A restarted operator remembers the failed image trial. The applied Service edit proves that this operator is running.
	w.upgradeTo(brokenImage)
	for _, cluster := range []*v1alpha1.WampCluster{alone, spared} {
		w.patch(cluster, `{"spec":{"service":{"port":80}}}`)
		w.Eventually(w.condition(cluster, v1alpha1.ConditionStalled)).Should(And(held, HaveField("ObservedGeneration", cluster.Generation)))
		w.Expect(w.routerUIDs(cluster)).To(Equal(before[cluster]))
	}

	w.upgradeTo(routerImage)
	w.awaitImage(routerImage, alone, left, right)
	w.Expect(w.routerUIDs(alone)).To(Equal(before[alone]))
}

func TestFailedTrialOutlivesTheRescueOfItsCluster(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	w := newWorld(t)
	w.startKubernetes()
	spared := w.cluster("spared", 1)
	tried := w.cluster("tried", 2)
	w.startClusters(spared, tried)
	before := w.routerUIDs(spared)
	w.upgradeTo(brokenImage)
	held := be(metav1.ConditionTrue, "ImageTrialFailed")
	w.Eventually(w.condition(spared, v1alpha1.ConditionStalled)).Should(held)

	w.patch(tried, fmt.Sprintf(`{"spec":{"image":%q}}`, routerImage))
	w.awaitImage(routerImage, tried)
	w.upgradeTo(brokenImage) // the restarted operator knows of the trial only from the stored record
	w.Eventually(w.condition(spared, v1alpha1.ConditionStalled)).Should(And(held, HaveField("Message", ContainSubstring("its spec.image was set"))))
	w.Expect(w.routerUIDs(spared)).To(Equal(before))

	// The WampCluster that now sets spec.image neither tries the next default image nor delays it.
	w.upgradeTo(nextImage)
	w.awaitImage(nextImage, spared)
	w.Expect(w.imagesOf("tried", 2)()).To(HaveEach(routerImage))
}

// If PodDisruptionBudgets block the WampCluster that could spare a router, the WampCluster with a single router tries the new
// image instead.
func TestStuckClusterPassesTheTrialOn(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	w := newWorld(t)
	w.startKubernetes()
	alone := w.cluster("alone", 1)
	stuck := w.cluster("demo", 2)
	w.startClusters(alone, stuck)
	w.platformBudget()
	w.upgradeTo(nextImage)
	w.awaitImage(nextImage, alone)
	w.Expect(w.imagesOf("demo", 2)()).To(Equal(all(2, routerImage)))
	w.Expect(admin.Delete(w.ctx, &policyv1.PodDisruptionBudget{ObjectMeta: w.meta("platform")})).To(Succeed())
	w.awaitImage(nextImage, stuck)
}

func TestRollbackWaitsForNoTrial(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	w := newWorld(t)
	w.startKubernetes()
	alone := w.cluster("alone", 1)
	other := w.cluster("other", 2)
	w.startClusters(alone, other)
	// Imitate a StatefulSet from an operator release that did not record its images.
	w.stop()
	for _, name := range []string{"alone", "other"} {
		w.patch(w.set(name)(), `{"metadata":{"annotations":{"wamp-operator.io/images":null}}}`)
	}
	w.upgradeTo(nextImage)
	w.awaitImage(nextImage, alone, other)

	// The other WampCluster never replaces its first router, and its status does not show why.
	w.stop()
	w.routers.of("other-0").setFrozen(true)
	w.routers.of("other-1").setFrozen(true)
	w.upgradeTo(routerImage)
	w.awaitImage(routerImage, alone)
	w.Expect(w.imagesOf("other", 2)()).To(HaveEach(nextImage))
	w.Expect(w.notes(alone, "ImageTrial")).NotTo(ContainElement(ContainSubstring(routerImage)))
}

// An update proceeds even if the operator cannot record the current image. Here a policy that was added later rejects every
// write to the StatefulSet until it has another image.
func TestRefusedRecordHoldsNoUpdate(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	w := newWorld(t)
	w.startKubernetes()
	cluster := w.cluster("demo", 1)
	w.startClusters(cluster)
	// Imitate a StatefulSet from an operator release that did not record its images.
	w.stop()
	w.patch(w.set("demo")(), `{"metadata":{"annotations":{"wamp-operator.io/images":null}}}`)
	policy := parsed[admissionv1.ValidatingAdmissionPolicy](w, fmt.Sprintf(`
metadata: {name: %[1]s}
spec:
  matchConstraints:
    namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: %[1]s}}
    resourceRules: [{apiGroups: [apps], apiVersions: [v1], operations: [UPDATE], resources: [statefulsets]}]
  validations: [{expression: "object.spec.template.spec.containers[0].image != '%[2]s'"}]`, w.namespace, routerImage))
	enforced := parsed[admissionv1.ValidatingAdmissionPolicyBinding](w, fmt.Sprintf(
		"{metadata: {name: %[1]s}, spec: {policyName: %[1]s, validationActions: [Deny]}}", w.namespace))
	w.create(&policy, &enforced)
	w.Eventually(func() error {
		return admin.Update(w.ctx, w.set("demo")(), client.DryRunAll)
	}).Should(MatchError(ContainSubstring("ValidatingAdmissionPolicy")))

	w.upgradeTo(nextImage)
	w.awaitImage(nextImage, cluster)
}

func TestStatusShowsTheVersions(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	w := newWorld(t)
	cluster := w.cluster("demo", 2)
	w.create(cluster)
	w.startPods("demo", 2)
	version := func() (string, error) {
		err := admin.Get(w.ctx, w.key("demo"), cluster)
		return cluster.Status.Version, err
	}
	w.Eventually(version).Should(Equal("test"))
	for _, step := range []struct{ router, want string }{{"demo-0", "test,v9"}, {"demo-1", "v9"}} {
		w.routers.of(step.router).report(func(s *v1alpha1.RouterReplicaState) { s.Version = "v9" })
		w.Eventually(version).Should(Equal(step.want))
	}
}

func TestDefaultPullSecrets(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	w := newQuietWorld(t)
	w.pullSecrets = []string{"registry"}
	w.startOperator()
	own := w.cluster("own", 0)
	own.Spec.ImagePullSecrets = []corev1.LocalObjectReference{{Name: "mine"}}
	plain := w.cluster("plain", 0)
	w.create(own, plain)
	for cluster, want := range map[*v1alpha1.WampCluster]string{own: "mine", plain: "registry"} {
		w.Eventually(w.condition(cluster, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "ScaledToZero"))
		w.Expect(w.template(cluster.Name).Spec.ImagePullSecrets).To(ConsistOf(HaveField("Name", want)))
	}
}
