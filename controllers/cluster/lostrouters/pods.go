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

	"github.com/wamp-operator/wamp-operator/controllers/kubeapi"
)

// +kubebuilder:rbac:groups="",resources=pods/status,verbs=patch

const (
	// reasonRouterLost is the reason of the Ready condition of a pod that the operator took out of the Service.
	reasonRouterLost = "RouterLost"
	// annotationWitness is written to a router pod that stays in the Service, before unreachable pods are taken out of the
	// Service. Its only purpose is to change the pod's resourceVersion, so that another operator's concurrent attempt to
	// take that pod out fails with a conflict.
	annotationWitness = "wamp-operator.io/witness-of"
	// conditionWasUnreachable is added to a pod when the operator sets its Ready condition to False. It remains when the kubelet
	// sets Ready to True again.
	conditionWasUnreachable corev1.PodConditionType = "wamp-operator.io/was-unreachable"
	// kubeletRevertTime is the time within which a live kubelet reverts the operator's change of a Ready condition. A
	// kubelet syncs its pods' statuses every 10 s.
	kubeletRevertTime = 15 * time.Second
)

// IsMarkedLost reports whether the operator has set the pod's Ready condition to False because its router was unreachable.
func IsMarkedLost(pod *corev1.Pod) bool {
	ready := condition(pod, corev1.PodReady)
	return ready != nil && ready.Status == corev1.ConditionFalse && ready.Reason == reasonRouterLost
}

// Lost reports whether the operator or the node lifecycle controller has set the pod's Ready condition to False. The node
// lifecycle controller is recognized by an empty reason, because a kubelet always sets one.
func Lost(pod *corev1.Pod) bool {
	ready := condition(pod, corev1.PodReady)
	if ready != nil && ready.Status == corev1.ConditionFalse && ready.Reason == "" {
		return isTrue(pod, corev1.ContainersReady)
	}
	return IsMarkedLost(pod)
}

// TimeUntilConfirmed returns how much longer a live kubelet could take to revert the Ready=False that the operator has set
// on pod. After that time the node is presumed dead. It returns 0 if the operator has not set that condition.
func TimeUntilConfirmed(pod *corev1.Pod, now time.Time) time.Duration {
	if !IsMarkedLost(pod) {
		return 0
	}
	return max(0, kubeletRevertTime-now.Sub(condition(pod, corev1.PodReady).LastTransitionTime.Time))
}

// isReadyAfterMarkedLost reports whether a pod is Ready again after an operator set it to not Ready as unreachable, and no
// operator has since reached all routers in the Service. That suggests that the operator, rather than the router, may be cut
// off from the network.
func isReadyAfterMarkedLost(pod *corev1.Pod) bool {
	return inService(pod) && isTrue(pod, conditionWasUnreachable)
}

func inService(pod *corev1.Pod) bool { return isTrue(pod, corev1.PodReady) }

// readyUnlessMarkedLost reports whether the pod would be Ready if the operator had not marked it as lost: its containers are
// ready, and all its readiness gates are True.
func readyUnlessMarkedLost(pod *corev1.Pod) bool {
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

// markLost removes the pods p.lost from the Service by setting their Ready condition to False. It fails with a conflict if
// one of them, or p.podKeptInService, has changed since it was read.
func markLost(ctx context.Context, c client.Client, p plan) error {
	witness := p.podKeptInService.DeepCopy()
	metav1.SetMetaDataAnnotation(&witness.ObjectMeta, annotationWitness, p.lost[0].Name+"@"+p.lost[0].ResourceVersion)
	patch := client.MergeFromWithOptions(p.podKeptInService, client.MergeFromWithOptimisticLock{})
	// Patch the status subresource, which stores annotations too. It bypasses the admission webhooks for pods, which may run
	// on the lost node.
	err := c.Status().Patch(ctx, witness, patch, client.FieldOwner(kubeapi.FieldOwner))
	if err != nil {
		return fmt.Errorf("annotating pod %s: %w", witness.Name, err)
	}
	// Update the pods concurrently, because the EndpointSlice controller waits for a second if a pod changes just after it
	// has written the slice for another pod.
	errs := make([]error, len(p.lost))
	var marks sync.WaitGroup
	for i, pod := range p.lost {
		marks.Go(func() {
			errs[i] = setReady(ctx, c, pod, corev1.PodCondition{
				Status:  corev1.ConditionFalse,
				Reason:  reasonRouterLost,
				Message: "Neither wamp-operator nor the other routers can reach this router.",
			})
		})
	}
	marks.Wait()
	return errors.Join(errs...)
}

// markReady returns a pod that was marked as lost to the Service, by setting its Ready condition to True.
func markReady(ctx context.Context, c client.Client, pod *corev1.Pod) error {
	return setReady(ctx, c, pod, corev1.PodCondition{Status: corev1.ConditionTrue})
}

// removeWasUnreachable removes conditionWasUnreachable, the record that the router was once unreachable, from a pod's status.
func removeWasUnreachable(ctx context.Context, c client.Client, pod *corev1.Pod) error {
	changed := pod.DeepCopy()
	changed.Status.Conditions = slices.DeleteFunc(changed.Status.Conditions, func(c corev1.PodCondition) bool { return c.Type == conditionWasUnreachable })
	err := patchStatus(ctx, c, pod, changed)
	if err != nil {
		return fmt.Errorf("removing the condition %s of pod %s: %w", conditionWasUnreachable, pod.Name, err)
	}
	return nil
}

// setReady replaces a pod's existing Ready condition. If the new condition marks the pod as lost, it also adds
// conditionWasUnreachable.
func setReady(ctx context.Context, c client.Client, pod *corev1.Pod, ready corev1.PodCondition) error {
	ready.Type = corev1.PodReady
	ready.LastTransitionTime = metav1.Now()
	changed := pod.DeepCopy()
	*condition(changed, corev1.PodReady) = ready
	if IsMarkedLost(changed) && condition(changed, conditionWasUnreachable) == nil {
		changed.Status.Conditions = append(changed.Status.Conditions, corev1.PodCondition{
			Type:               conditionWasUnreachable,
			Status:             corev1.ConditionTrue,
			Reason:             reasonRouterLost,
			LastTransitionTime: ready.LastTransitionTime,
		})
	}
	err := patchStatus(ctx, c, pod, changed)
	if err != nil {
		return fmt.Errorf("setting Ready of pod %s to %s: %w", pod.Name, ready.Status, err)
	}
	return nil
}

// patchStatus patches the status of pod to that of changed. It fails with a conflict if pod has been modified since it was
// read.
func patchStatus(ctx context.Context, c client.Client, pod, changed *corev1.Pod) error {
	patch := client.StrategicMergeFrom(pod, client.MergeFromWithOptimisticLock{})
	return c.Status().Patch(ctx, changed, patch, client.FieldOwner(kubeapi.FieldOwner))
}
