package cluster

import (
	"context"
	"fmt"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/controllers/cluster/rollout"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
)

const (
	// evictionTimeout limits one eviction request. Without it, client-go would keep retrying for a long time after a
	// response with Retry-After.
	evictionTimeout = 5 * time.Second
	// evictionRetryDelay is the pause before an eviction that the PodDisruptionBudget refused is tried again.
	evictionRetryDelay = 2 * time.Second
)

// evict evicts a pod. If PodDisruptionBudgets prevent that, it returns the decision to wait.
func (r *Reconciler) evict(ctx context.Context, s *scope, pod *corev1.Pod) (*rollout.Decision, error) {
	bounded, cancel := context.WithTimeout(ctx, evictionTimeout)
	defer cancel()
	err := r.Client.SubResource("eviction").Create(bounded, pod.DeepCopy(), &policyv1.Eviction{
		DeleteOptions: &metav1.DeleteOptions{Preconditions: &metav1.Preconditions{UID: &pod.UID}},
	})
	if apierrors.IsInternalError(err) {
		// The API server returns status 500 for a pod with several PodDisruptionBudgets, without naming them.
		if budgets := r.budgetsOf(ctx, pod); len(budgets) > 1 {
			return &rollout.Decision{Action: rollout.ActionWait, Pod: pod.Name, Reason: rollout.ReasonDisruptionBudget, NeedsUser: true, Message: fmt.Sprintf(
				"Kubernetes does not evict %s, because it has several PodDisruptionBudgets (%s): keep only one. "+
					"spec.podDisruptionBudget.mode: None switches off the operator's.", pod.Name, strings.Join(budgets, ", "))}, nil
		}
	}
	timedOut := err != nil && bounded.Err() != nil && ctx.Err() == nil
	if !apierrors.IsTooManyRequests(err) && !timedOut {
		return nil, err
	}
	refused := &s.memory.rollout.evictionRefusedSince
	if refused.IsZero() {
		*refused = s.now
	}
	reason := rollout.ReasonRoutersSettling
	if s.now.Sub(*refused) >= gracePeriod {
		reason = rollout.ReasonDisruptionBudget
	}
	budget := resource.PodDisruptionBudgetName(s.name.Name)
	if budgets := r.budgetsOf(ctx, pod); len(budgets) > 0 {
		budget = budgets[0]
	}
	return &rollout.Decision{Action: rollout.ActionWait, Pod: pod.Name, Reason: reason, Message: fmt.Sprintf(
		"The PodDisruptionBudget %s does not allow the eviction of %s yet: if this persists, check which pods it counts as unhealthy.",
		budget, pod.Name)}, nil
}

// budgetsOf returns the names of the PodDisruptionBudgets that select a pod, or none if they cannot be read.
func (r *Reconciler) budgetsOf(ctx context.Context, pod *corev1.Pod) (names []string) {
	var budgets policyv1.PodDisruptionBudgetList
	err := r.Live.List(ctx, &budgets, client.InNamespace(pod.Namespace))
	if err != nil {
		ctrl.LoggerFrom(ctx).Error(err, "listing PodDisruptionBudgets")
	}
	for i := range budgets.Items {
		selector, err := metav1.LabelSelectorAsSelector(budgets.Items[i].Spec.Selector)
		if err == nil && selector.Matches(labels.Set(pod.Labels)) {
			names = append(names, budgets.Items[i].Name)
		}
	}
	return names
}
