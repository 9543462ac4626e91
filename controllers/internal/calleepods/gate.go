package calleepods

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// ReadinessGate is the condition type that a pod lists in spec.readinessGates to opt in.
const ReadinessGate corev1.PodConditionType = "wamp-operator.io/registered"

// Reasons of the condition ReadinessGate.
const (
	ReasonRegistered        = "Registered"
	ReasonProceduresMissing = "ProceduresMissing"
)

func optedIn(object *corev1.Pod) bool {
	return slices.Contains(object.Spec.ReadinessGates, corev1.PodReadinessGate{ConditionType: ReadinessGate})
}

func gateStatus(object *corev1.Pod) corev1.ConditionStatus {
	for _, condition := range object.Status.Conditions {
		if condition.Type == ReadinessGate {
			return condition.Status
		}
	}
	return ""
}

// openGates sets the condition ReadinessGate of each pod where it is not True yet. It is False while the pod could
// not replace the active instance of its service: a rollout must not remove the only pod that has a procedure.
func (r *Reconciler) openGates(ctx context.Context, pods []*podRole) error {
	var errs []error
	for _, p := range pods {
		condition := corev1.PodCondition{
			Type:               ReadinessGate,
			Status:             corev1.ConditionTrue,
			Reason:             ReasonRegistered,
			Message:            "The callee has registered.",
			LastTransitionTime: metav1.NewTime(r.Now()),
		}
		if p.incomplete != "" {
			condition.Status = corev1.ConditionFalse
			condition.Reason = ReasonProceduresMissing
			condition.Message = fmt.Sprintf("The callee lacks procedures that the active instance of WampService %s has. "+
				"If this release removes them on purpose, make it active with kubectl wamp switchover --force.", p.incomplete)
		}
		if p.gate == corev1.ConditionTrue || p.gate == condition.Status {
			continue
		}
		err := r.writeCondition(ctx, p.pod, condition)
		if err != nil {
			errs = append(errs, fmt.Errorf("setting the condition %s of pod %s: %w", ReadinessGate, p.name, err))
			continue
		}
		p.gate = condition.Status
	}
	return errors.Join(errs...)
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
	object := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: p.name.Namespace, Name: p.name.Name}}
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
