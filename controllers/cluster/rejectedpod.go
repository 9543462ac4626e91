package cluster

import (
	"context"
	"fmt"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/wamp-operator/wamp-operator/controllers/conditions"
)

// rejectedPod is a pod of the latest template that a kubelet has rejected. It has to be remembered, because the
// StatefulSet replaces such a pod at once, and the cause disappears with it.
type rejectedPod struct {
	name, revision string
	ordinal        int
	// problem contains the kubelet's reason and message for the rejection.
	problem string
}

func (p *rejectedPod) message() string { return "Pod " + p.name + ": " + p.problem }

// checkRejectedPods records in s.memory.rejectedPod whether a kubelet has refused to admit a pod of the latest template.
func (r *Reconciler) checkRejectedPods(ctx context.Context, s *scope) error {
	set, err := r.statefulSet(ctx, s)
	if err != nil {
		return err
	}
	s.memory.rejectedPod = rejectedPodOf(s, set)
	return nil
}

// rejectedPodOf returns a pod that a kubelet has rejected and whose rejection still applies, or nil. set may be nil. It
// prefers the pod that is already recorded, so that the timer for the Stalled condition does not restart when several pods
// are rejected one after another.
func rejectedPodOf(s *scope, set *appsv1.StatefulSet) *rejectedPod {
	if set == nil {
		return nil
	}
	if last := s.memory.rejectedPod; last != nil && !last.isObsolete(set, s.pods) {
		return last
	}
	for i := range s.pods {
		pod := &s.pods[i]
		if isRejected(pod) && !isOutdated(set, pod) && !isBeyondReplicas(s, pod, sizeOf(set)) {
			number, _ := ordinal(s, pod)
			return &rejectedPod{name: pod.Name, revision: set.Status.UpdateRevision, ordinal: number,
				problem: fmt.Sprintf("the kubelet rejects it (%s): %s", pod.Status.Reason, conditions.Sentence(pod.Status.Message))}
		}
	}
	return nil
}

// isRejected reports whether a kubelet has refused to admit a pod. Only the message distinguishes that from an eviction.
func isRejected(pod *corev1.Pod) bool {
	return pod.Status.Phase == corev1.PodFailed && strings.HasPrefix(pod.Status.Message, "Pod was rejected")
}

// isObsolete reports whether the rejection no longer applies: the StatefulSet has a new template or fewer replicas, or the
// replacement pod is running or has a different problem.
func (p *rejectedPod) isObsolete(set *appsv1.StatefulSet, pods []corev1.Pod) bool {
	if p.revision != set.Status.UpdateRevision || p.ordinal >= int(sizeOf(set)) {
		return true
	}
	return slices.ContainsFunc(pods, func(pod corev1.Pod) bool {
		text, _ := podProblem(&pod)
		return pod.Name == p.name && (pod.Status.Phase == corev1.PodRunning || text != "")
	})
}
