package calleepods

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// ReadinessGate is the condition type that an application pod lists in spec.readinessGates, so that it becomes ready only
// after its callee has registered.
const ReadinessGate corev1.PodConditionType = "wamp-operator.io/registered"

// Reasons of the condition ReadinessGate.
const (
	// ReasonRegistered has these uses:
	//   - Pod gate: the pod has registered a declared procedure. The condition stays `True` for the life of the pod.
	ReasonRegistered = "Registered"
	// ReasonProceduresMissing has these uses:
	//   - Pod gate: the pod lacks expected procedures, which the message names. If your new version removes them on purpose, mark
	//     them `optional`. See docs/releasing.md#what-the-readiness-gate-requires.
	ReasonProceduresMissing = "ProceduresMissing"
)

func optedIn(object *corev1.Pod) bool {
	return slices.Contains(object.Spec.ReadinessGates, corev1.PodReadinessGate{ConditionType: ReadinessGate})
}

// gateOf returns the condition ReadinessGate of a pod. It is zero if the pod has none.
func gateOf(object *corev1.Pod) corev1.PodCondition {
	for _, condition := range object.Status.Conditions {
		if condition.Type == ReadinessGate {
			return condition
		}
	}
	return corev1.PodCondition{}
}

// openGates updates the ReadinessGate condition of each pod where it is not True yet. The condition stays False while the
// pod has not registered the procedures that are expected of it, so that a rollout does not remove the only pod that serves
// a procedure. openGates returns a requeue delay if a condition may become True just because time passes, and otherwise 0.
func (r *Reconciler) openGates(ctx context.Context, namespace string, state *namespaceState, pods []*gatedPod, declared declarations) (time.Duration, error) {
	closed := slices.DeleteFunc(slices.Clone(pods), func(p *gatedPod) bool { return p.gate == corev1.ConditionTrue })
	if len(closed) == 0 {
		return 0, nil
	}
	err := r.readReleases(ctx, namespace, state, pods)
	if err != nil {
		return 0, err
	}
	// Handle older releases first, and within a release the pods with the most procedures. The order matters: once a pod has
	// passed its readiness gate, its procedures are expected from the pods of the same and of later releases.
	slices.SortStableFunc(closed, func(a, b *gatedPod) int {
		return cmp.Or(a.release.created.Compare(b.release.created), cmp.Compare(b.procedures, a.procedures))
	})
	var retry time.Duration
	var errs []error
	for _, p := range closed {
		now := r.Now()
		if p.procedures > p.maxRegistrations {
			p.maxRegistrations = p.procedures
			p.maxRegistrationsAt = now
		}
		message, wait := gateObstacle(p, pods, declared, now)
		p.gateAboutToOpen = wait > 0
		retry = sooner(retry, wait)
		errs = append(errs, r.setGate(ctx, p.pod, message))
	}
	return retry, errors.Join(errs...)
}

// setGate sets the pod's ReadinessGate condition to True if obstacle is empty, and otherwise to False with obstacle as its
// message.
func (r *Reconciler) setGate(ctx context.Context, p *pod, obstacle string) error {
	condition := corev1.PodCondition{
		Type:               ReadinessGate,
		Status:             corev1.ConditionTrue,
		Reason:             ReasonRegistered,
		Message:            "The callee has registered.",
		LastTransitionTime: metav1.NewTime(r.Now()),
	}
	if obstacle != "" {
		condition.Status = corev1.ConditionFalse
		condition.Reason = ReasonProceduresMissing
		condition.Message = obstacle
	}
	if p.gate == condition.Status && p.gateMessage == condition.Message {
		return nil
	}
	err := r.writeCondition(ctx, p, condition)
	if err != nil {
		return fmt.Errorf("setting the condition %s of pod %s: %w", ReadinessGate, p.name, err)
	}
	p.gate = condition.Status
	p.gateMessage = condition.Message
	return nil
}

// sooner returns the shorter of two requeue delays. A delay of 0 means no requeue, and is ignored.
func sooner(a, b time.Duration) time.Duration {
	if a == 0 || b == 0 {
		return max(a, b)
	}
	return min(a, b)
}

// writeCondition sets one condition of a pod. It does nothing if the pod is gone.
func (r *Reconciler) writeCondition(ctx context.Context, p *pod, condition corev1.PodCondition) error {
	// A UID is immutable, so the patch fails for another pod with the same name.
	patch, err := json.Marshal(map[string]any{
		"metadata": map[string]any{"uid": p.uid},
		"status":   map[string]any{"conditions": []corev1.PodCondition{condition}},
	})
	if err != nil {
		return err
	}
	object := &corev1.Pod{Namespace: p.name.Namespace, Name: p.name.Name}
	err = r.Client.Status().Patch(ctx, object, client.RawPatch(types.StrategicMergePatchType, patch))
	if apierrors.IsNotFound(err) || isOtherUID(err) {
		return nil
	}
	return err
}

// isOtherUID reports whether a patch failed because it would have changed metadata.uid.
func isOtherUID(err error) bool {
	cause, found := apierrors.StatusCause(err, metav1.CauseTypeFieldValueInvalid)
	return found && cause.Field == "metadata.uid"
}
