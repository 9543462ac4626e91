package envtest

import (
	"fmt"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	admissionv1 "k8s.io/api/admissionregistration/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/cluster/placement"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// silentWebhook installs a webhook for the fixture's new pods that never answers.
func (fx *fixture) silentWebhook(policy admissionv1.FailurePolicyType, timeoutSeconds int) *admissionv1.ValidatingWebhookConfiguration {
	fx.t.Helper()
	listener, err := new(net.ListenConfig).Listen(fx.ctx, "tcp", "127.0.0.1:0")
	fx.Expect(err).NotTo(HaveOccurred())
	fx.t.Cleanup(func() { _ = listener.Close() })
	webhook := parsed[admissionv1.ValidatingWebhookConfiguration](fx, fmt.Sprintf(`
metadata: {name: %[1]s}
webhooks:
- name: policy.example.com
  clientConfig: {url: "https://%[2]s"}
  failurePolicy: %[3]s
  timeoutSeconds: %[4]d
  sideEffects: None
  admissionReviewVersions: [v1]
  namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: %[1]s}}
  rules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}]`, fx.namespace, listener.Addr(), policy, timeoutSeconds))
	fx.create(&webhook)
	return &webhook
}

func TestOnlyARequiredWebhookIsAnObstacle(t *testing.T) {
	t.Parallel()
	fx := newFixtureWithoutOperator(t)
	router, set := fx.routerAndSet("{}", "{}")
	webhook := fx.silentWebhook(admissionv1.Fail, 1)
	api := fx.operatorClient()
	obstacle := func() (placement.Obstacle, error) { return placement.UpdateObstacle(fx.ctx, api, set, router, nil) }
	fx.Eventually(obstacle).Should(And(HaveField("Transient", true), HaveField("Uncertain", true),
		HaveField("Message", And(ContainSubstring("policy.example.com"), Not(ContainSubstring("rbac.updates"))))))

	webhook.Webhooks[0].FailurePolicy = new(admissionv1.Ignore)
	fx.Expect(admin.Update(fx.ctx, webhook)).To(Succeed())
	fx.Eventually(obstacle).Should(BeZero())
}

// An update waits while an admission webhook for pods does not answer. The webhook has Kubernetes' default timeout, so the dry
// run takes 10 s.
func TestUpdateWaitsForASilentWebhook(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	fx := newFixture(t)
	fx.startKubernetes()
	cluster := fx.cluster("demo", 1)
	fx.startClusters(cluster)
	before := fx.routerUIDs(cluster)
	webhook := fx.silentWebhook(admissionv1.Fail, 10)
	fx.upgradeTo(nextImage)
	fx.Eventually(fx.condition(cluster, v1alpha1.ConditionProgressing)).WithTimeout(time.Minute).
		Should(And(be(metav1.ConditionTrue, "NoRoom"), HaveField("Message", ContainSubstring("admission webhook is down"))))
	fx.Expect(fx.condition(cluster, v1alpha1.ConditionStalled)()).To(HaveField("Status", metav1.ConditionFalse))
	fx.Expect(fx.routerUIDs(cluster)).To(Equal(before))

	fx.Expect(admin.Delete(fx.ctx, webhook)).To(Succeed())
	fx.upgradeTo(nextImage) // restart the operator, so that it retries without its backoff
	fx.awaitImage(nextImage, cluster)
}

// A webhook denial with code 409 or 500 holds an update only if it is specific to the new template. A webhook that also denies
// the running template may be denying only the operator.
func TestDenialWithAnUnusualCodeCountsOnlyForTheNewTemplate(t *testing.T) {
	t.Parallel()
	fx := newFixtureWithoutOperator(t)
	router, set := fx.routerAndSet("{}", "{}")
	set.Spec.Template.Labels = map[string]string{"edit": "new-label"}
	for _, code := range []int32{http.StatusConflict, http.StatusInternalServerError} {
		for denied, holds := range map[string]bool{"new-label": true, routerImage: false} {
			fx.refuse(statusError(code, "", webhookDenial), func(request *http.Request) bool { return strings.Contains(bodyOf(request), denied) })
			denying := *config
			denying.Wrap(fx.transport)
			api, err := client.New(&denying, client.Options{Scheme: admin.Scheme(), Mapper: admin.RESTMapper()})
			fx.Expect(err).NotTo(HaveOccurred())
			obstacle, err := placement.UpdateObstacle(fx.ctx, api, set, router, nil)
			fx.Expect(err).NotTo(HaveOccurred())
			fx.Expect(obstacle.Message != "").To(Equal(holds), "code %d for pods with %s", code, denied)
		}
	}
}
