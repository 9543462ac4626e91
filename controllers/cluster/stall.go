package cluster

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/conditions"
	"github.com/wamp-operator/wamp-operator/controllers/internal/lostrouters"
)

// stallTimeout is how long a possibly transient cause may block the routers before the WampCluster becomes Stalled. A node
// autoscaler needs minutes to add a node, and Flux fails a release as soon as it sees Stalled=True. The value equals the
// default timeout of Flux and Helm.
const stallTimeout = 5 * time.Minute

// blocker is a cause that blocks a rollout or keeps a router pod from starting, and may need a user's action.
type blocker struct {
	reason, message string
	// pod is the pod that does not start, if the blocker is not the wait of a rollout.
	pod string
	// timeout is how long the blocker may last before the WampCluster becomes Stalled.
	timeout time.Duration
	// stalled is true once the blocker has lasted for timeout.
	stalled bool
}

// findBlocker returns the cause that blocks the rollout or keeps a router pod from starting, or nil. outdated is the number
// of pods that remain to be replaced.
func findBlocker(s *scope, outdated int, lost *conditions.State) *blocker {
	d := s.decision
	updating := outdated > 0 && d.action == actionWait
	switch {
	case s.cluster.Spec.Paused:
		return nil
	case updating && d.needsUser && d.reason == reasonNoRoom:
		// Do not report Stalled until a second check has found no room for the replacement pod either, because a
		// ResourceQuota's usage lags behind the pods.
		return &blocker{reason: d.reason, message: d.message, timeout: capacityCheckInterval + time.Second}
	case updating && d.needsUser:
		return &blocker{reason: d.reason, message: d.message}
	case updating && lost != nil:
		return &blocker{reason: lost.Reason, message: "The update waits for a lost router. " + lost.Message, timeout: stallTimeout}
	case updating && !d.isRoutine() && d.reason != reasonImageTrial && d.reason != ReasonReplacingKey, d.reason == ReasonSnapshotRefused:
		return &blocker{reason: d.reason, message: d.message, timeout: stallTimeout}
	case s.memory.rejectedPod != nil:
		return &blocker{reason: ReasonRouterBroken, message: s.memory.rejectedPod.message(), timeout: stallTimeout}
	}
	for i := range s.pods {
		pod := &s.pods[i]
		switch {
		case pod.DeletionTimestamp != nil:
			if updating && s.now.After(pod.DeletionTimestamp.Time) {
				return &blocker{reason: ReasonRouterStopping, timeout: stallTimeout, message: fmt.Sprintf(
					"The update waits for pod %s, which has outlived its grace period: check its finalizers and its node.", pod.Name)}
			}
		case isUnschedulable(pod):
			text, _ := podProblem(pod)
			return &blocker{reason: ReasonRouterBroken, timeout: stallTimeout, message: fmt.Sprintf(
				"Pod %s %s Add a node, or correct spec.pod.", pod.Name, text)}
		case updating && d.reason == ReasonRouterStarting && d.pod == pod.Name:
			return &blocker{reason: ReasonRouterStarting, timeout: stallTimeout, message: fmt.Sprintf(
				"The update waits for pod %s, which is not ready: see kubectl describe pod and its log.", pod.Name)}
		}
	}
	return findSilentBlocker(s, outdated, lost)
}

// findSilentBlocker returns a blocker for an update or a pod that makes no progress, although nothing shows a cause that
// needs a user. It returns nil if nothing is awaited, and for the waits that never stall.
func findSilentBlocker(s *scope, outdated int, lost *conditions.State) *blocker {
	d := s.decision
	if s.problem != nil && (outdated > 0 || !s.templateApplied) {
		return &blocker{reason: s.problem.Reason, message: s.problem.Message, timeout: stallTimeout}
	}
	if s.lacksIssuedCertificate {
		return nil
	}
	if outdated > 0 && d.action == actionWait {
		// A drain has its own limit, the pod's grace period. Scaling takes as many steps as there are routers.
		if slices.Contains([]string{reasonImageTrial, ReasonReplacingKey, ReasonRouterStopping, ReasonRollingOut}, d.reason) {
			return nil
		}
		return &blocker{reason: d.reason, message: d.message, timeout: stallTimeout}
	}
	if size := int(s.memory.scale.size); len(s.pods) < size {
		return &blocker{reason: ReasonPodMissing, message: podsMissing(len(s.pods), size, s.name.Name, s.createError), timeout: stallTimeout}
	}
	if pod := unstartedPod(s, lost); pod != "" {
		return &blocker{reason: ReasonRouterStarting, pod: pod, timeout: stallTimeout, message: fmt.Sprintf(
			"The router of pod %s has not become ready: see kubectl describe pod and its log.", pod)}
	}
	return nil
}

// unstartedPod returns the name of a pod whose router has not been ready since its latest start, or "". A router in a
// minority waits for the others, so it is named only if no other pod and no lost node explains that.
func unstartedPod(s *scope, lost *conditions.State) string {
	inMinority := ""
	for i := range s.pods {
		pod := &s.pods[i]
		switch {
		case isReady(pod), pod.DeletionTimestamp != nil, hasBecomeUnready(pod), lostrouters.Lost(pod):
		case !isInMinority(s.view.Replicas[pod.Name]):
			return pod.Name
		case lost == nil:
			inMinority = pod.Name
		}
	}
	return inMinority
}

func isUnschedulable(pod *corev1.Pod) bool {
	for _, c := range pod.Status.Conditions {
		if c.Type == corev1.PodScheduled && c.Reason == corev1.PodReasonUnschedulable {
			return true
		}
	}
	return false
}

// blockerID identifies a blocker across reconciles.
type blockerID struct {
	reason, pod string
	timeout     time.Duration
	generation  int64
}

// trackBlocker measures how long the blocker h has lasted, sets h.stalled, and returns h, which may be nil. The timer
// restarts when the blocker's ID changes.
func (s *scope) trackBlocker(h *blocker) *blocker {
	m := &s.memory.rollout
	if h == nil {
		m.blockedBy = blockerID{}
		m.blocked.reset()
		return nil
	}
	subject := blockerID{reason: h.reason, pod: cmp.Or(h.pod, s.decision.pod), timeout: h.timeout, generation: s.cluster.Generation}
	switch h.reason {
	case ReasonFailed:
		// A failing request hides the previous cause without ending it.
		subject.reason = m.blockedBy.reason
		subject.pod = m.blockedBy.pod
	case reasonNoRoom:
		// The pod is only the next one to replace, which changes whenever a crashing router restarts.
		subject.pod = ""
	}
	if subject != m.blockedBy {
		m.blockedBy = subject
		m.blocked.reset()
	}
	// If the stored status is already Stalled for this reason, a restarted operator does not wait again.
	stored := meta.FindStatusCondition(s.cluster.Status.Conditions, v1alpha1.ConditionStalled)
	known := stored != nil && stored.Reason == h.reason && stored.ObservedGeneration == s.cluster.Generation
	h.stalled = s.hasLasted(&m.blocked, true, h.timeout) || known
	return h
}

// isForced reports whether the WampCluster's force-update annotation names the StatefulSet's current update revision.
func isForced(s *scope, set *appsv1.StatefulSet) bool {
	revision := s.cluster.Annotations[v1alpha1.AnnotationForceUpdate]
	return revision != "" && revision == set.Status.UpdateRevision
}

// forceAdvice returns a sentence for the status, with the kubectl command that forces the current rollout to continue.
func forceAdvice(s *scope, set *appsv1.StatefulSet) string {
	return "To go on anyway, at the risk of one router: " + forceCommand(s, set)
}

// forceCommand returns the kubectl command that forces the current rollout to continue.
func forceCommand(s *scope, set *appsv1.StatefulSet) string {
	return fmt.Sprintf("kubectl annotate --overwrite --namespace %s wampcluster %s %s=%s",
		s.name.Namespace, s.name.Name, v1alpha1.AnnotationForceUpdate, set.Status.UpdateRevision)
}
