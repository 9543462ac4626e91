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
	"github.com/wamp-operator/wamp-operator/controllers/cluster/lostrouters"
	"github.com/wamp-operator/wamp-operator/controllers/cluster/rollout"
	"github.com/wamp-operator/wamp-operator/controllers/conditions"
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
	// hidden is a further blocker that exists at the same time, or nil. It is timed too, so that a passing blocker does not
	// postpone Stalled for a lasting one.
	hidden *blocker
}

// findBlocker returns the cause that blocks the rollout or keeps a router pod from starting, or nil. outdated is the number
// of pods that remain to be replaced.
func findBlocker(s *scope, outdated int, lost *conditions.State) *blocker {
	d := s.decision
	updating := outdated > 0 && d.Action == rollout.ActionWait
	switch {
	case s.cluster.Spec.Paused:
		return nil
	case updating && d.NeedsUser && d.Reason == rollout.ReasonNoRoom:
		// Do not report Stalled until a second check has found no room for the replacement pod either, because a
		// ResourceQuota's usage lags behind the pods.
		return &blocker{reason: d.Reason, message: d.Message, timeout: capacityCheckInterval + time.Second}
	case updating && d.NeedsUser:
		return &blocker{reason: d.Reason, message: d.Message}
	case updating && lost != nil:
		message := "The update waits for a lost router. " + lost.Message
		return &blocker{reason: lost.Reason, message: message, timeout: stallTimeout, hidden: findBlocker(s, outdated, nil)}
	case updating && !d.IsRoutine() && d.Reason != rollout.ReasonImageTrial && d.Reason != conditions.ReasonReplacingKey, d.Reason == conditions.ReasonSnapshotRefused:
		return &blocker{reason: d.Reason, message: d.Message, timeout: stallTimeout, hidden: missingPod(s)}
	case s.memory.rejectedPod != nil:
		return &blocker{reason: rollout.ReasonRouterBroken, message: s.memory.rejectedPod.message(), timeout: stallTimeout}
	}
	for i := range s.pods {
		pod := &s.pods[i]
		switch {
		case pod.DeletionTimestamp != nil:
			if updating && s.now.After(pod.DeletionTimestamp.Time) {
				return &blocker{reason: rollout.ReasonRouterStopping, timeout: stallTimeout, message: fmt.Sprintf(
					"The update waits for pod %s, which has outlived its grace period: check its finalizers and its node.", pod.Name)}
			}
		case isUnschedulable(pod):
			text, _ := podProblem(pod)
			return &blocker{reason: rollout.ReasonRouterBroken, timeout: stallTimeout, message: fmt.Sprintf(
				"Pod %s %s Add a node, or correct spec.pod.", pod.Name, text)}
		case updating && d.Reason == rollout.ReasonRouterStarting && d.Pod == pod.Name:
			return &blocker{reason: rollout.ReasonRouterStarting, timeout: stallTimeout, message: fmt.Sprintf(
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
	if outdated > 0 && d.Action == rollout.ActionWait {
		// A drain has its own limit, the pod's grace period. Scaling takes as many steps as there are routers.
		if slices.Contains([]string{rollout.ReasonImageTrial, conditions.ReasonReplacingKey, rollout.ReasonRouterStopping, conditions.ReasonRollingOut}, d.Reason) {
			return nil
		}
		return &blocker{reason: d.Reason, message: d.Message, timeout: stallTimeout}
	}
	if missing := missingPod(s); missing != nil {
		return missing
	}
	if pod := unstartedPod(s, lost); pod != "" {
		return &blocker{reason: rollout.ReasonRouterStarting, pod: pod, timeout: stallTimeout, message: fmt.Sprintf(
			"The router of pod %s has not become ready: see kubectl describe pod and its log.", pod)}
	}
	return nil
}

// missingPod returns a blocker if the StatefulSet lacks a pod, and otherwise nil.
func missingPod(s *scope) *blocker {
	size := int(s.memory.scale.size)
	if len(s.pods) >= size {
		return nil
	}
	return &blocker{reason: rollout.ReasonPodMissing, message: rollout.PodsMissing(len(s.pods), size, s.name.Name, s.createError), timeout: stallTimeout}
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

// trackBlocker measures how long the blocker h and those that it hides have lasted, and sets their field stalled. It returns
// the first that is stalled, and otherwise h, which may be nil. A timer restarts when its blocker's ID changes.
func (s *scope) trackBlocker(h *blocker) *blocker {
	m := &s.memory.rollout
	// If the stored status is already Stalled for a reason, a restarted operator does not wait again.
	stored := meta.FindStatusCondition(s.cluster.Status.Conditions, v1alpha1.ConditionStalled)
	timers := map[blockerID]conditionTimer{}
	var firstStalled *blocker
	for cause := h; cause != nil; cause = cause.hidden {
		id := s.blockerID(cause)
		timer := m.blocked[id]
		known := stored != nil && stored.Reason == cause.reason && stored.ObservedGeneration == s.cluster.Generation
		cause.stalled = s.hasLasted(&timer, true, cause.timeout) || known
		timers[id] = timer
		if cause.stalled && firstStalled == nil {
			firstStalled = cause
		}
	}
	m.blocked = timers
	m.blockedBy = s.blockerID(h)
	return cmp.Or(firstStalled, h)
}

// blockerID returns the ID of h, or the zero value if h is nil.
func (s *scope) blockerID(h *blocker) blockerID {
	if h == nil {
		return blockerID{}
	}
	id := blockerID{reason: h.reason, pod: cmp.Or(h.pod, s.decision.Pod), timeout: h.timeout, generation: s.cluster.Generation}
	switch h.reason {
	case ReasonFailed:
		// A failing request hides the previous cause without ending it.
		id.reason = s.memory.rollout.blockedBy.reason
		id.pod = s.memory.rollout.blockedBy.pod
	case rollout.ReasonNoRoom, rollout.ReasonPodMissing:
		// The pod is only the next one to replace, which changes whenever a crashing router restarts.
		id.pod = ""
	}
	return id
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
