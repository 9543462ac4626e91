package lostrouters

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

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
	err := c.Patch(ctx, witness, patch, client.FieldOwner(ssa.FieldOwner))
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

// setReady replaces the Ready condition that a pod has, unless the pod has changed since it was read.
func setReady(ctx context.Context, c client.Client, pod *corev1.Pod, ready corev1.PodCondition) error {
	ready.Type = corev1.PodReady
	ready.LastTransitionTime = metav1.Now()
	changed := pod.DeepCopy()
	*condition(changed, corev1.PodReady) = ready
	patch := client.StrategicMergeFrom(pod, client.MergeFromWithOptimisticLock{})
	err := c.Status().Patch(ctx, changed, patch, client.FieldOwner(ssa.FieldOwner))
	if err != nil {
		return fmt.Errorf("setting Ready of pod %s to %s: %w", pod.Name, ready.Status, err)
	}
	return nil
}
