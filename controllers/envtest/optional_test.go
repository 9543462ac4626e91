package envtest

import (
	"net/http"
	"strings"
	"testing"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// forbid creates a quota that allows no object of these resources.
func (fx *fixture) forbid(resources ...corev1.ResourceName) *corev1.ResourceQuota {
	none := corev1.ResourceList{}
	for _, name := range resources {
		none[name] = resource.MustParse("0")
	}
	quota := &corev1.ResourceQuota{ObjectMeta: fx.meta("forbidden"), Spec: corev1.ResourceQuotaSpec{Hard: none}}
	fx.create(quota)
	quota.Status = corev1.ResourceQuotaStatus{Hard: none, Used: none}
	fx.Expect(admin.Status().Update(fx.ctx, quota)).To(Succeed())
	return quota
}

// refuse makes matching requests fail with err. It applies to the next operator that the test starts.
func (fx *fixture) refuse(err *apierrors.StatusError, matches func(*http.Request) bool) {
	fx.transport = func(next http.RoundTripper) http.RoundTripper {
		return roundTrip(func(request *http.Request) (*http.Response, error) {
			if !matches(request) {
				return next.RoundTrip(request)
			}
			closeBody(request)
			return answer(request, err), nil
		})
	}
}

func TestRefusedOptionalObjectIsAWarning(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	fx := newFixtureWithoutOperator(t)
	quota := fx.forbid("count/poddisruptionbudgets.policy", "count/networkpolicies.networking.k8s.io")
	fx.startOperator()
	cluster := fx.cluster("demo", 1)
	fx.create(cluster)
	fx.startPods("demo", 1)
	ready := fx.served("demo", 1, cluster, v1alpha1.ConditionReady)
	fx.Eventually(ready).Should(And(be(metav1.ConditionTrue, "Ready"), HaveField("Message", And(
		ContainSubstring("refuses PodDisruptionBudget demo"), ContainSubstring("refuses NetworkPolicy demo"), ContainSubstring("exceeded quota")))))
	fx.Eventually(func() []string { return fx.notes(cluster, "ObjectRefused") }).Should(HaveLen(2))

	// Once the spec restricts clients, the NetworkPolicy is no longer optional, so its rejection stalls the WampCluster.
	fx.patch(cluster, `{"spec":{"networkPolicy":{"clients":[{"podSelector":{}}]}}}`)
	fx.Eventually(fx.condition(cluster, v1alpha1.ConditionStalled)).Should(And(be(metav1.ConditionTrue, "Refused"),
		HaveField("Message", ContainSubstring("NetworkPolicy"))))

	fx.Expect(admin.Delete(fx.ctx, quota)).To(Succeed())
	fx.Eventually(ready).Should(And(be(metav1.ConditionTrue, "Ready"), HaveField("Message", Not(ContainSubstring("refuses")))))
	fx.Expect(admin.Get(fx.ctx, fx.key("demo"), &policyv1.PodDisruptionBudget{})).To(Succeed())
}

// A webhook that rejects the peers Service, or the dry run that finds the default IP family, does not block a WampCluster.
// Routers need neither.
func TestWebhookThatRefusesOptionalServicesBlocksNothing(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	fx := newFixtureWithoutOperator(t)
	fx.refuse(apierrors.NewBadRequest("admission webhook denied the request"), func(request *http.Request) bool {
		peers := request.Method == http.MethodPatch && strings.HasSuffix(request.URL.Path, "/demo-peers")
		return peers || request.URL.Query().Has("dryRun")
	})
	fx.startOperator()
	cluster := fx.cluster("demo", 0)
	cluster.Spec.Service.IPFamilies = []corev1.IPFamily{corev1.IPv4Protocol}
	fx.create(cluster)
	ready := fx.condition(cluster, v1alpha1.ConditionReady)
	fx.Eventually(ready).Should(be(metav1.ConditionTrue, "ScaledToZero"))
	fx.patch(cluster, `{"spec":{"service":{"ipFamilies":null}}}`)
	fx.Eventually(ready).Should(And(be(metav1.ConditionTrue, "ScaledToZero"), HaveField("ObservedGeneration", cluster.Generation)))
}
