package lostrouters

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/controllers/ssa"
)

// +kubebuilder:rbac:groups="",resources=pods/status,verbs=patch

const (
	// markReason is the reason of the Ready condition of a pod that the operator took out of the Service.
	markReason = "RouterLost"
	// annotationWitness is written to the pod that stays in the Service. Only the change of the pod's resource version
	// matters; see the package comment.
	annotationWitness = "wamp-operator.io/witness-of"
	// conditionMarked is written together with a mark. A kubelet that undoes the mark keeps this condition.
	conditionMarked corev1.PodConditionType = "wamp-operator.io/was-unreachable"
	// undoneWithin is how long a mark can last on a node that is alive. A kubelet corrects its pods every 10 s.
	undoneWithin = 15 * time.Second
)

// Marked reports whether the operator has taken the pod out of the Service.
func Marked(pod *corev1.Pod) bool {
	ready := condition(pod, corev1.PodReady)
	return ready != nil && ready.Status == corev1.ConditionFalse && ready.Reason == markReason
}

// Lost reports whether the operator or the node lifecycle controller has taken the pod out of the Service. The latter
// changes only the status of Ready, whereas a kubelet always gives a reason.
func Lost(pod *corev1.Pod) bool {
	ready := condition(pod, corev1.PodReady)
	if ready != nil && ready.Status == corev1.ConditionFalse && ready.Reason == "" {
		return isTrue(pod, corev1.ContainersReady)
	}
	return Marked(pod)
}

// Unconfirmed returns for how much longer the kubelet of a marked pod may prove to be alive. It is 0 for other pods.
func Unconfirmed(pod *corev1.Pod, now time.Time) time.Duration {
	if !Marked(pod) {
		return 0
	}
	return max(0, undoneWithin-now.Sub(condition(pod, corev1.PodReady).LastTransitionTime.Time))
}

// isDisputed reports whether a pod is back in the Service after a mark, and no operator has reached all routers in the
// Service since.
func isDisputed(pod *corev1.Pod) bool { return inService(pod) && isTrue(pod, conditionMarked) }

func inService(pod *corev1.Pod) bool { return isTrue(pod, corev1.PodReady) }

// readyButForMark reports whether the kubelet would call the pod ready, by what it reported last.
func readyButForMark(pod *corev1.Pod) bool {
	closed := func(gate corev1.PodReadinessGate) bool { return !isTrue(pod, gate.ConditionType) }
	return isTrue(pod, corev1.ContainersReady) && !slices.ContainsFunc(pod.Spec.ReadinessGates, closed)
}

func isTrue(pod *corev1.Pod, kind corev1.PodConditionType) bool {
	found := condition(pod, kind)
	return found != nil && found.Status == corev1.ConditionTrue
}

func condition(pod *corev1.Pod, kind corev1.PodConditionType) *corev1.PodCondition {
	for i := range pod.Status.Conditions {
		if pod.Status.Conditions[i].Type == kind {
			return &pod.Status.Conditions[i]
		}
	}
	return nil
}

// takeOut takes the lost pods of a plan out of the Service. It fails with a conflict if the witness or a lost pod has
// changed since it was read.
func takeOut(ctx context.Context, c client.Client, p plan) error {
	witness := p.witness.DeepCopy()
	metav1.SetMetaDataAnnotation(&witness.ObjectMeta, annotationWitness, p.lost[0].Name+"@"+p.lost[0].ResourceVersion)
	patch := client.MergeFromWithOptions(p.witness, client.MergeFromWithOptimisticLock{})
	// The status subresource stores annotations too, and does not depend on webhooks for pods, which may be on the lost node.
	err := c.Status().Patch(ctx, witness, patch, client.FieldOwner(ssa.FieldOwner))
	if err != nil {
		return fmt.Errorf("annotating pod %s: %w", witness.Name, err)
	}
	// The pods are marked concurrently: the EndpointSlice controller waits for a second if a pod changes just after it
	// has written the slice for another one.
	errs := make([]error, len(p.lost))
	var marks sync.WaitGroup
	for i, pod := range p.lost {
		marks.Go(func() {
			errs[i] = setReady(ctx, c, pod, corev1.PodCondition{
				Status:  corev1.ConditionFalse,
				Reason:  markReason,
				Message: "Neither wamp-operator nor the other routers can reach this router.",
			})
		})
	}
	marks.Wait()
	return errors.Join(errs...)
}

// putBack puts a marked pod back into the Service.
func putBack(ctx context.Context, c client.Client, pod *corev1.Pod) error {
	return setReady(ctx, c, pod, corev1.PodCondition{Status: corev1.ConditionTrue})
}

// settle removes conditionMarked from a pod.
func settle(ctx context.Context, c client.Client, pod *corev1.Pod) error {
	changed := pod.DeepCopy()
	changed.Status.Conditions = slices.DeleteFunc(changed.Status.Conditions, func(c corev1.PodCondition) bool { return c.Type == conditionMarked })
	err := patchStatus(ctx, c, pod, changed)
	if err != nil {
		return fmt.Errorf("removing the condition %s of pod %s: %w", conditionMarked, pod.Name, err)
	}
	return nil
}

// setReady replaces the Ready condition that a pod has. With a mark it also adds conditionMarked.
func setReady(ctx context.Context, c client.Client, pod *corev1.Pod, ready corev1.PodCondition) error {
	ready.Type = corev1.PodReady
	ready.LastTransitionTime = metav1.Now()
	changed := pod.DeepCopy()
	*condition(changed, corev1.PodReady) = ready
	if Marked(changed) && condition(changed, conditionMarked) == nil {
		changed.Status.Conditions = append(changed.Status.Conditions, corev1.PodCondition{
			Type:               conditionMarked,
			Status:             corev1.ConditionTrue,
			Reason:             markReason,
			LastTransitionTime: ready.LastTransitionTime,
		})
	}
	err := patchStatus(ctx, c, pod, changed)
	if err != nil {
		return fmt.Errorf("setting Ready of pod %s to %s: %w", pod.Name, ready.Status, err)
	}
	return nil
}

// patchStatus writes the status of changed, unless the pod has changed since it was read.
func patchStatus(ctx context.Context, c client.Client, pod, changed *corev1.Pod) error {
	patch := client.StrategicMergeFrom(pod, client.MergeFromWithOptimisticLock{})
	return c.Status().Patch(ctx, changed, patch, client.FieldOwner(ssa.FieldOwner))
}
