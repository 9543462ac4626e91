package placement

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	authorizationv1 "k8s.io/api/authorization/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/controllers/kubeapi"
)

// +kubebuilder:rbac:groups="",resources=pods,verbs=create

// Obstacle says why the replacement for a router's pod could not be created or scheduled. The zero value means that it
// could.
type Obstacle struct {
	// Message is the text for the status, with the obstacle's cause and remedy.
	Message string
	// Transient is true if the obstacle may end without a user's action, for example when an autoscaler adds a node.
	Transient bool
	// Uncertain is true if the obstacle is only a prediction, so that the replacement pod might start anyway.
	Uncertain bool
}

// admission is the predicted result of creating the replacement for a router's pod: either the admitted pod or an obstacle.
type admission struct {
	// pod is the replacement pod after defaulting and mutating admission. It comes from a dry run or from an estimate.
	pod      *corev1.Pod
	obstacle Obstacle
}

// checkAdmission predicts whether the API server would admit the replacement for the pod router. If replacing is true, the
// quota that router uses is treated as free.
//
// A dry run exercises LimitRanges, Pod Security, webhooks and quotas. Quotas are checked last, and count both the old pod
// and its replacement. So an exceeded quota means that all other checks have passed, and the function then computes the
// quota usage itself. If the dry run is inconclusive, it computes the usage from an estimate of the pod.
func checkAdmission(ctx context.Context, api API, set *appsv1.StatefulSet, router *corev1.Pod, replacing bool) (admission, error) {
	submitted := successorOf(set, router)
	answer := api.Create(ctx, submitted, client.DryRunAll)
	if answer == nil {
		return admission{pod: submitted}, nil
	}
	kind := kubeapi.Classify(answer)
	if kind == kubeapi.WebhookDown {
		return admission{obstacle: Obstacle{Transient: true, Uncertain: true, Message: fmt.Sprintf(
			"Kubernetes cannot create the successor of %s while an admission webhook is down: %s. Restore the webhook.",
			router.Name, quote(answer, submitted.GenerateName, router))}}, nil
	}
	// An error that is not a clear refusal is held against the new template if the running one passes. Examples are a
	// webhook's denial with status 500, and a mutating webhook whose patch does not apply.
	_, answered := errors.AsType[*apierrors.StatusError](answer)
	if answered && !kind.IsRefusal() && admitsRunningTemplate(ctx, api, set, router) {
		return admission{obstacle: Obstacle{Transient: true, Uncertain: true, Message: fmt.Sprintf(
			"The dry run of the successor of %s fails, and that of its present template passes: %s. Correct the spec or the admission webhooks.",
			router.Name, quote(answer, submitted.GenerateName, router))}}, nil
	}
	exceeded, requested := parseExceeded(answer.Error())
	if exceeded == nil && kind.IsRefusal() && mayCreatePods(ctx, api, router.Namespace) {
		return admission{obstacle: refusalObstacle(answer, submitted.GenerateName, router)}, nil
	}
	pod, err := estimateSuccessor(ctx, api, set, router)
	if err != nil {
		return admission{}, err
	}
	var quotas corev1.ResourceQuotaList
	err = api.List(ctx, &quotas, client.InNamespace(router.Namespace))
	if kubeapi.Classify(err) == kubeapi.Forbidden && exceeded != nil {
		quotas.Items = []corev1.ResourceQuota{*exceeded}
	} else if err != nil {
		return admission{}, fmt.Errorf("listing ResourceQuotas: %w", err)
	}
	if exceeded == nil {
		if obstacle := estimatedRefusal(quotas.Items, pod, router); obstacle.Message != "" {
			return admission{obstacle: obstacle}, nil
		}
	}
	usage := quotaUsage(pod)
	maps.Copy(usage, requested)
	for i := range quotas.Items {
		quota := &quotas.Items[i]
		var freed corev1.ResourceList
		if replacing && inScope(quota, router) {
			freed = quotaUsage(router)
		}
		if name := exceededResource(quota, usage, freed); name != "" && inScope(quota, pod) {
			return admission{obstacle: Obstacle{Message: fmt.Sprintf(
				"ResourceQuota %s has no room for the successor of %s, which needs %s=%s: raise the quota, or let the namespace use less.",
				quota.Name, router.Name, name, new(usage[name]))}}, nil
		}
	}
	return admission{pod: pod}, nil
}

// admitsRunningTemplate reports whether webhooks admit, in a dry run, a pod with the template that router was created from.
// If they deny that pod too, they may be denying only the operator, and would admit pods from the StatefulSet controller.
func admitsRunningTemplate(ctx context.Context, api API, set *appsv1.StatefulSet, router *corev1.Pod) bool {
	template, err := templateOf(ctx, api, router)
	if err != nil || len(template.Spec.Containers) == 0 {
		return false
	}
	running := set.DeepCopy()
	running.Spec.Template = template
	running.Status.UpdateRevision = router.Labels[appsv1.StatefulSetRevisionLabel]
	answer := api.Create(ctx, successorOf(running, router), client.DryRunAll)
	return answer == nil || exceededQuota.MatchString(answer.Error()) // quotas are checked after webhooks
}

// mayCreatePods reports whether a SelfSubjectAccessReview confirms that the operator may create pods in namespace. Dry runs
// need that permission.
func mayCreatePods(ctx context.Context, api API, namespace string) bool {
	review := &authorizationv1.SelfSubjectAccessReview{}
	review.Spec.ResourceAttributes = &authorizationv1.ResourceAttributes{Namespace: namespace, Verb: "create", Resource: "pods"}
	err := api.Create(ctx, review)
	return err == nil && review.Status.Allowed
}

// maxQuoted is the most bytes of an API error that a condition's message quotes.
const maxQuoted = 512

// quote formats the error of a dry run for a status message. It replaces the generated pod name with the router's name, so
// that the status does not change with each attempt.
func quote(answer error, prefix string, router *corev1.Pod) string {
	generated := regexp.MustCompile(regexp.QuoteMeta(prefix) + `[a-z0-9]{5}\b`)
	text := strings.TrimRight(strings.TrimSpace(generated.ReplaceAllLiteralString(answer.Error(), router.Name)), ".")
	if len(text) > maxQuoted {
		text = strings.ToValidUTF8(text[:maxQuoted], "") + " …"
	}
	return text
}

// avoidDryRunsAdvice tells the user how to disable dry runs, in case a policy admits pods only from Kubernetes' own
// controllers.
const avoidDryRunsAdvice = "If a policy refuses only the operator, run helm upgrade with --reset-then-reuse-values --set rbac.updates=false."

// refusalObstacle converts the error of a refused dry run into an Obstacle.
func refusalObstacle(answer error, prefix string, router *corev1.Pod) Obstacle {
	text := quote(answer, prefix, router)
	message := fmt.Sprintf("Kubernetes refuses the successor of %s in a dry run: %s. Correct spec.pod, or the quota or policy.", router.Name, text)
	// A quota's refusal is certain to apply to the real pod too. A policy's is not, because a policy may treat the operator
	// differently from the StatefulSet controller.
	if strings.Contains(text, "failed quota: ") || kubeapi.Classify(answer) == kubeapi.QuotaRequired {
		return Obstacle{Message: message}
	}
	return Obstacle{Uncertain: true, Message: message + " " + avoidDryRunsAdvice}
}

// exceededQuota matches the refusal of Kubernetes' quota admission, which has no structured form.
var exceededQuota = regexp.MustCompile(`is forbidden: exceeded quota: (\S+), requested: (\S+), used: (\S+), limited: (\S+)$`)

// parseExceeded parses an "exceeded quota" error message. It returns the quota and the amounts that the pod requested, both
// limited to the exceeded resources. For any other message it returns nil.
func parseExceeded(message string) (*corev1.ResourceQuota, corev1.ResourceList) {
	match := exceededQuota.FindStringSubmatch(message)
	if match == nil {
		return nil, nil
	}
	quota := &corev1.ResourceQuota{}
	quota.Name = match[1]
	quota.Status.Used = parseAmounts(match[3])
	quota.Spec.Hard = parseAmounts(match[4])
	return quota, parseAmounts(match[2])
}

// parseAmounts parses a list such as "pods=1,requests.cpu=100m".
func parseAmounts(list string) corev1.ResourceList {
	amounts := corev1.ResourceList{}
	for entry := range strings.SplitSeq(list, ",") {
		name, value, _ := strings.Cut(entry, "=")
		amount, err := resource.ParseQuantity(value)
		if err == nil {
			amounts[corev1.ResourceName(name)] = amount
		}
	}
	return amounts
}

// allowDryRunsAdvice tells the user how to enable dry runs. It is appended to messages that rest on an estimate.
const allowDryRunsAdvice = "With the chart value rbac.updates, the operator asks Kubernetes instead of estimating."

// estimatedRefusal returns why the API server would refuse pod regardless of free quota: it omits a resource that a quota
// requires, or requests more than its limit. pod is the estimated replacement for router.
func estimatedRefusal(quotas []corev1.ResourceQuota, pod, router *corev1.Pod) Obstacle {
	for i := range quotas {
		if name := unspecifiedResource(&quotas[i], pod); name != "" && inScope(&quotas[i], pod) {
			return Obstacle{Uncertain: true, Message: fmt.Sprintf(
				"ResourceQuota %s requires %s, which the successor of %s lacks unless a LimitRange adds it: set it in spec.pod.resources. %s",
				quotas[i].Name, name, router.Name, allowDryRunsAdvice)}
		}
	}
	for _, c := range pod.Spec.Containers {
		for _, name := range slices.Sorted(maps.Keys(c.Resources.Limits)) {
			limit := c.Resources.Limits[name]
			if limit.Cmp(c.Resources.Requests[name]) < 0 {
				return Obstacle{Uncertain: true, Message: fmt.Sprintf(
					"The successor of %s requests more %s than its default limit of %s: set a limit in spec.pod.resources. %s",
					router.Name, name, &limit, allowDryRunsAdvice)}
			}
		}
	}
	return Obstacle{}
}
