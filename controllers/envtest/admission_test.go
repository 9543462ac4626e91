package envtest

import (
	"cmp"
	"encoding/json"
	"fmt"
	"testing"

	. "github.com/onsi/gomega"
	admissionv1 "k8s.io/api/admissionregistration/v1"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/wamp-operator/wamp-operator/controllers"
	"github.com/wamp-operator/wamp-operator/controllers/cluster/placement"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// parsed decodes YAML text into a value of type T.
func parsed[T any](fx *fixture, text string) (value T) {
	fx.t.Helper()
	fx.Expect(yaml.UnmarshalStrict([]byte(text), &value)).To(Succeed())
	return value
}

// quotaWith creates a quota with the status that Kubernetes' controller would give it.
func (fx *fixture) quotaWith(name, spec, used string) *corev1.ResourceQuota {
	fx.t.Helper()
	quota := &corev1.ResourceQuota{ObjectMeta: fx.meta(name), Spec: parsed[corev1.ResourceQuotaSpec](fx, spec)}
	fx.create(quota)
	quota.Status = corev1.ResourceQuotaStatus{Hard: quota.Spec.Hard, Used: parsed[corev1.ResourceList](fx, used)}
	fx.Expect(admin.Status().Update(fx.ctx, quota)).To(Succeed())
	return quota
}

// operatorClient returns a client that impersonates the fixture's operator. It waits until the operator's RBAC rules are in effect.
func (fx *fixture) operatorClient() client.Client {
	fx.t.Helper()
	as := rest.CopyConfig(config)
	as.Impersonate = rest.ImpersonationConfig{UserName: cmp.Or(fx.user, operatorUser), Groups: []string{"system:authenticated"}}
	c, err := client.New(as, client.Options{Scheme: controllers.NewScheme(), Mapper: admin.RESTMapper()})
	fx.Expect(err).NotTo(HaveOccurred())
	fx.Eventually(func() error { return c.List(fx.ctx, &corev1.ResourceQuotaList{}, client.InNamespace(fx.namespace)) }).Should(Succeed())
	return c
}

// routerAndSet creates a router pod and its ControllerRevision with the resources in before. It returns the pod, and a
// StatefulSet whose template has the resources in after.
func (fx *fixture) routerAndSet(before, after string) (*corev1.Pod, *appsv1.StatefulSet) {
	fx.t.Helper()
	with := func(resources string) *appsv1.StatefulSet {
		set := &appsv1.StatefulSet{Name: "demo", UID: "set"}
		set.Spec.Template.Spec.Containers = []corev1.Container{{Name: "router", Image: routerImage, Resources: parsed[corev1.ResourceRequirements](fx, resources)}}
		return set
	}
	data, err := json.Marshal(with(before))
	fx.Expect(err).NotTo(HaveOccurred())
	router := &corev1.Pod{ObjectMeta: fx.meta("demo-0"), Spec: with(before).Spec.Template.Spec}
	router.Labels = map[string]string{appsv1.StatefulSetRevisionLabel: "demo-before"}
	fx.create(router, &appsv1.ControllerRevision{ObjectMeta: fx.meta("demo-before"), Data: runtime.RawExtension{Raw: data}})
	return router, with(after)
}

// A dry run and the operator's own estimate agree on whether a replacement pod is admitted, wherever the estimate has enough information.
func TestAdmissionOfASuccessor(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	const (
		small   = "{requests: {memory: 64Mi}}"
		large   = "{requests: {memory: 1Gi}}"
		limited = "{requests: {memory: 64Mi}, limits: {memory: 128Mi}}"
		noRoom  = "ResourceQuota team has no room"
	)
	for name, test := range map[string]struct {
		before, after string
		limitRange    bool
		quota, used   string
		// refusal is the API server's error while the old router pod exists. want is a pattern for the obstacle's message.
		refusal, want string
	}{
		"the quota has room for both pods":             {small, small, false, "{hard: {requests.memory: 128Mi}}", "{requests.memory: 64Mi}", "", "^$"},
		"the quota has room once the old pod is gone":  {small, small, false, "{hard: {pods: 1, memory: 64Mi}}", "{pods: 1, memory: 64Mi}", "exceeded", "^$"},
		"the quota is already exceeded":                {small, small, false, "{hard: {requests.memory: 63Mi}}", "{requests.memory: 64Mi}", "exceeded", noRoom},
		"the new pod exceeds the quota":                {small, large, false, "{hard: {requests.memory: 512Mi}}", "{requests.memory: 64Mi}", "exceeded", noRoom + ".*requests.memory=1Gi"},
		"a smaller pod fits into the quota":            {large, small, false, "{hard: {requests.memory: 512Mi}}", "{requests.memory: 1Gi}", "exceeded", "^$"},
		"a smaller pod still exceeds the quota":        {large, small, false, "{hard: {requests.memory: 512Mi}}", "{requests.memory: 2Gi}", "exceeded", noRoom},
		"a required limit is missing":                  {small, small, false, "{hard: {limits.memory: 64Gi}}", "{limits.memory: 0}", "must specify", "team.*limits.memory"},
		"a required limit is removed":                  {limited, small, false, "{hard: {limits.memory: 64Gi}}", "{limits.memory: 128Mi}", "must specify", "team.*limits.memory"},
		"a required limit is added":                    {small, limited, false, "{hard: {limits.memory: 64Gi}}", "{limits.memory: 0}", "", "^$"},
		"the default limit fits into the quota":        {small, small, true, "{hard: {limits.memory: 256Mi}}", "{limits.memory: 256Mi}", "exceeded", "^$"},
		"the default limit exceeds the quota":          {small, small, true, "{hard: {limits.memory: 255Mi}}", "{limits.memory: 256Mi}", "exceeded", noRoom},
		"the request exceeds the default limit":        {small, large, true, "{hard: {pods: 9}}", "{pods: 1}", "less than or equal", "limit of 256Mi"},
		"the pod is in the quota's scope":              {small, small, false, "{hard: {pods: 0}, scopes: [NotTerminating, NotBestEffort]}", "{pods: 1}", "exceeded", noRoom},
		"the pod is outside the quota's scope":         {small, small, false, "{hard: {pods: 0}, scopes: [Terminating]}", "{pods: 1}", "", "^$"},
		"the new pod enters the scope of a full quota": {small, "{}", false, "{hard: {pods: 1}, scopes: [BestEffort]}", "{pods: 1}", "exceeded", noRoom},
		"the quota is for another priority class": {small, small, false,
			"{hard: {pods: 0}, scopeSelector: {matchExpressions: [{scopeName: PriorityClass, operator: In, values: [high]}]}}", "{pods: 1}", "", "^$"},
		"the quota is for all but one priority class": {small, small, false,
			"{hard: {pods: 0}, scopeSelector: {matchExpressions: [{scopeName: PriorityClass, operator: NotIn, values: [high]}]}}", "{pods: 1}", "exceeded", noRoom},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			fx := newFixtureWithoutOperator(t)
			if test.limitRange {
				fx.defaultMemoryLimit(defaultLimit)
			}
			router, set := fx.routerAndSet(test.before, test.after)
			fx.quotaWith("team", test.quota, test.used)
			fx.Eventually(func() string {
				return fmt.Sprint(admitted(t, fx.namespace, *set.Spec.Template.DeepCopy()))
			}).Should(ContainSubstring(cmp.Or(test.refusal, "<nil>")))

			asking := fx.operatorClient()
			fx.withoutUpdateRights()
			for way, api := range map[string]client.Client{"dry run": asking, "estimate": fx.operatorClient()} {
				obstacle, err := placement.UpdateObstacle(fx.ctx, api, set, router, nil)
				fx.Expect(err).NotTo(HaveOccurred(), way)
				fx.Expect(obstacle.Message).To(MatchRegexp(test.want), way)
				fx.Expect(obstacle.Message).NotTo(MatchRegexp("team.*rbac.updates=false"), way)
			}
		})
	}
}

// Every ResourceQuota is checked for the replacement pod. The API server names only the first exceeded quota, which may have
// room once the old router is gone.
func TestEveryQuotaMustAdmitTheSuccessor(t *testing.T) {
	t.Parallel()
	fx := newFixtureWithoutOperator(t)
	router, set := fx.routerAndSet("{requests: {memory: 64Mi}}", "{requests: {memory: 1Gi}}")
	fx.quotaWith("a", "{hard: {pods: 1}}", "{pods: 1}")
	fx.quotaWith("b", "{hard: {memory: 512Mi}}", "{memory: 64Mi}")
	fx.quotaWith("c", "{hard: {pods: 1}}", "{pods: 1}")
	api := fx.operatorClient()
	fx.Eventually(func() (placement.Obstacle, error) {
		return placement.UpdateObstacle(fx.ctx, api, set, router, nil)
	}).Should(HaveField("Message", HavePrefix("ResourceQuota b ")))
}

func TestPodSecurityRefusesTheSuccessor(t *testing.T) {
	t.Parallel()
	fx := newFixtureWithoutOperator(t)
	router, set := fx.routerAndSet("{}", "{}")
	fx.patch(&corev1.Namespace{Name: fx.namespace}, `{"metadata":{"labels":{"pod-security.kubernetes.io/enforce":"restricted"}}}`)
	api := fx.operatorClient()
	fx.Eventually(func() (placement.Obstacle, error) {
		return placement.UpdateObstacle(fx.ctx, api, set, router, nil)
	}).Should(HaveField("Message", ContainSubstring(`pods "demo-0" is forbidden: violates PodSecurity`)))
	var pods corev1.PodList
	fx.Expect(admin.List(fx.ctx, &pods, client.InNamespace(fx.namespace))).To(Succeed())
	fx.Expect(pods.Items).To(HaveLen(1))
}

// If an admission policy rejects the operator's dry run, the obstacle recommends rbac.updates=false, and that setting removes
// the obstacle.
func TestPolicyAgainstBarePods(t *testing.T) {
	t.Parallel()
	fx := newFixtureWithoutOperator(t)
	router, set := fx.routerAndSet("{}", "{}")
	policy := parsed[admissionv1.ValidatingAdmissionPolicy](fx, fmt.Sprintf(`
metadata: {name: %[1]s}
spec:
  matchConstraints:
    namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: %[1]s}}
    resourceRules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}]
  validations: [{expression: "request.userInfo.username.endsWith(':statefulset-controller')"}]`, fx.namespace))
	enforced := parsed[admissionv1.ValidatingAdmissionPolicyBinding](fx, fmt.Sprintf(
		"{metadata: {name: %[1]s}, spec: {policyName: %[1]s, validationActions: [Deny]}}", fx.namespace))
	fx.create(&policy, &enforced)
	api := fx.operatorClient()
	fx.Eventually(func() (placement.Obstacle, error) {
		return placement.UpdateObstacle(fx.ctx, api, set, router, nil)
	}).Should(HaveField("Message", ContainSubstring("--set rbac.updates=false")))

	fx.withoutUpdateRights()
	fx.Expect(placement.UpdateObstacle(fx.ctx, fx.operatorClient(), set, router, nil)).To(BeZero())
}
