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
func (fx *fixture) upgradeTo(image string) {
	fx.stop()
	fx.image = image
	fx.startOperator()
}

// startClusters starts WampClusters and waits until they are ready.
func (fx *fixture) startClusters(clusters ...*v1alpha1.WampCluster) {
	fx.t.Helper()
	for _, cluster := range clusters {
		fx.create(cluster)
	}
	for _, cluster := range clusters {
		fx.ready(cluster)
	}
}

// awaitImage waits until all routers of some WampClusters are ready with an image.
func (fx *fixture) awaitImage(image string, clusters ...*v1alpha1.WampCluster) {
	fx.t.Helper()
	for _, cluster := range clusters {
		replicas := int(*cluster.Spec.Replicas)
		fx.Eventually(fx.imagesOf(cluster.Name, replicas)).Should(And(HaveLen(replicas), HaveEach(image)), fx.statusOf(cluster))
		fx.ready(cluster)
	}
}

func (fx *fixture) routerUIDs(cluster *v1alpha1.WampCluster) map[string]types.UID {
	uids, _ := fx.pods(cluster.Name, int(*cluster.Spec.Replicas))
	return uids
}

func TestMissingDefaultImageCostsOneRouter(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	fx := newFixture(t)
	fx.startKubernetes()
	alone := fx.cluster("alone", 1)
	left := fx.cluster("left", 2)
	right := fx.cluster("right", 2)
	fx.startClusters(alone, left, right)
	before := map[*v1alpha1.WampCluster]map[string]types.UID{alone: fx.routerUIDs(alone), left: fx.routerUIDs(left), right: fx.routerUIDs(right)}

	fx.upgradeTo(brokenImage)
	held := And(be(metav1.ConditionTrue, "ImageTrialFailed"), HaveField("Message", ContainSubstring("cannot pull the image "+brokenImage)))
	fx.Eventually(fx.condition(alone, v1alpha1.ConditionStalled)).Should(held)
	tried, spared := left, right
	if fx.imagesOf("right", 2)()["right-1"] == brokenImage {
		tried, spared = right, left
	}
	fx.Eventually(fx.condition(spared, v1alpha1.ConditionStalled)).Should(And(held, HaveField("Message", ContainSubstring("/"+tried.Name))))

	// A restarted operator remembers the failed image trial. The applied Service edit proves that this operator is running.
	fx.upgradeTo(brokenImage)
	for _, cluster := range []*v1alpha1.WampCluster{alone, spared} {
		fx.patch(cluster, `{"spec":{"service":{"port":80}}}`)
		fx.Eventually(fx.condition(cluster, v1alpha1.ConditionStalled)).Should(And(held, HaveField("ObservedGeneration", cluster.Generation)))
		fx.Expect(fx.routerUIDs(cluster)).To(Equal(before[cluster]))
	}

	fx.upgradeTo(routerImage)
	fx.awaitImage(routerImage, alone, left, right)
	fx.Expect(fx.routerUIDs(alone)).To(Equal(before[alone]))
}

func TestFailedTrialOutlivesTheRescueOfItsCluster(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	fx := newFixture(t)
	fx.startKubernetes()
	spared := fx.cluster("spared", 1)
	tried := fx.cluster("tried", 2)
	fx.startClusters(spared, tried)
	before := fx.routerUIDs(spared)
	fx.upgradeTo(brokenImage)
	held := be(metav1.ConditionTrue, "ImageTrialFailed")
	fx.Eventually(fx.condition(spared, v1alpha1.ConditionStalled)).Should(held)

	fx.patch(tried, fmt.Sprintf(`{"spec":{"image":%q}}`, routerImage))
	fx.awaitImage(routerImage, tried)
	fx.upgradeTo(brokenImage) // the restarted operator knows of the trial only from the stored record
	fx.Eventually(fx.condition(spared, v1alpha1.ConditionStalled)).Should(And(held, HaveField("Message", ContainSubstring("its spec.image was set"))))
	fx.Expect(fx.routerUIDs(spared)).To(Equal(before))

	// The WampCluster that now sets spec.image neither tries the next default image nor delays it.
	fx.upgradeTo(nextImage)
	fx.awaitImage(nextImage, spared)
	fx.Expect(fx.imagesOf("tried", 2)()).To(HaveEach(routerImage))
}

// If PodDisruptionBudgets block the WampCluster that could spare a router, the WampCluster with a single router tries the new
// image instead.
func TestStuckClusterPassesTheTrialOn(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	fx := newFixture(t)
	fx.startKubernetes()
	alone := fx.cluster("alone", 1)
	stuck := fx.cluster("demo", 2)
	fx.startClusters(alone, stuck)
	fx.platformBudget()
	fx.upgradeTo(nextImage)
	fx.awaitImage(nextImage, alone)
	fx.Expect(fx.imagesOf("demo", 2)()).To(Equal(all(2, routerImage)))
	fx.Expect(admin.Delete(fx.ctx, &policyv1.PodDisruptionBudget{ObjectMeta: fx.meta("platform")})).To(Succeed())
	fx.awaitImage(nextImage, stuck)
}

func TestRollbackWaitsForNoTrial(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	fx := newFixture(t)
	fx.startKubernetes()
	alone := fx.cluster("alone", 1)
	other := fx.cluster("other", 2)
	fx.startClusters(alone, other)
	// Imitate a StatefulSet from an operator release that did not record its images.
	fx.stop()
	for _, name := range []string{"alone", "other"} {
		fx.patch(fx.set(name)(), `{"metadata":{"annotations":{"wamp-operator.io/images":null}}}`)
	}
	fx.upgradeTo(nextImage)
	fx.awaitImage(nextImage, alone, other)

	// The other WampCluster never replaces its first router, and its status does not show why.
	fx.stop()
	fx.routers.of("other-0").setFrozen(true)
	fx.routers.of("other-1").setFrozen(true)
	fx.upgradeTo(routerImage)
	fx.awaitImage(routerImage, alone)
	fx.Expect(fx.imagesOf("other", 2)()).To(HaveEach(nextImage))
	fx.Expect(fx.notes(alone, "ImageTrial")).NotTo(ContainElement(ContainSubstring(routerImage)))
}

// An update proceeds even if the operator cannot record the current image. Here a policy that was added later rejects every
// write to the StatefulSet until it has another image.
func TestRefusedRecordHoldsNoUpdate(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	fx := newFixture(t)
	fx.startKubernetes()
	cluster := fx.cluster("demo", 1)
	fx.startClusters(cluster)
	// Imitate a StatefulSet from an operator release that did not record its images.
	fx.stop()
	fx.patch(fx.set("demo")(), `{"metadata":{"annotations":{"wamp-operator.io/images":null}}}`)
	policy := parsed[admissionv1.ValidatingAdmissionPolicy](fx, fmt.Sprintf(`
metadata: {name: %[1]s}
spec:
  matchConstraints:
    namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: %[1]s}}
    resourceRules: [{apiGroups: [apps], apiVersions: [v1], operations: [UPDATE], resources: [statefulsets]}]
  validations: [{expression: "object.spec.template.spec.containers[0].image != '%[2]s'"}]`, fx.namespace, routerImage))
	enforced := parsed[admissionv1.ValidatingAdmissionPolicyBinding](fx, fmt.Sprintf(
		"{metadata: {name: %[1]s}, spec: {policyName: %[1]s, validationActions: [Deny]}}", fx.namespace))
	fx.create(&policy, &enforced)
	fx.Eventually(func() error {
		return admin.Update(fx.ctx, fx.set("demo")(), client.DryRunAll)
	}).Should(MatchError(ContainSubstring("ValidatingAdmissionPolicy")))

	fx.upgradeTo(nextImage)
	fx.awaitImage(nextImage, cluster)
}

func TestStatusShowsTheVersions(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	fx := newFixture(t)
	cluster := fx.cluster("demo", 2)
	fx.create(cluster)
	fx.startPods("demo", 2)
	version := func() (string, error) {
		err := admin.Get(fx.ctx, fx.key("demo"), cluster)
		return cluster.Status.Version, err
	}
	fx.Eventually(version).Should(Equal("test"))
	for _, step := range []struct{ router, want string }{{"demo-0", "test,v9"}, {"demo-1", "v9"}} {
		fx.routers.of(step.router).report(func(s *v1alpha1.RouterReplicaState) { s.Version = "v9" })
		fx.Eventually(version).Should(Equal(step.want))
	}
}

func TestDefaultPullSecrets(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	fx := newFixtureWithoutOperator(t)
	fx.pullSecrets = []string{"registry"}
	fx.startOperator()
	own := fx.cluster("own", 0)
	own.Spec.ImagePullSecrets = []corev1.LocalObjectReference{{Name: "mine"}}
	plain := fx.cluster("plain", 0)
	fx.create(own, plain)
	for cluster, want := range map[*v1alpha1.WampCluster]string{own: "mine", plain: "registry"} {
		fx.Eventually(fx.condition(cluster, v1alpha1.ConditionReady)).Should(be(metav1.ConditionTrue, "ScaledToZero"))
		fx.Expect(fx.template(cluster.Name).Spec.ImagePullSecrets).To(ConsistOf(HaveField("Name", want)))
	}
}
