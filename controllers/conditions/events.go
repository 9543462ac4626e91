package conditions

import (
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/tools/events"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

// Reasons for which a condition is briefly False during normal operation. Their events are not Warnings.
const (
	// ReasonPending has these uses:
	//   - WampCluster Programmed: some routers have not received the latest realms and procedures yet. Wait: this usually takes a
	//     second, and at most two minutes.
	//   - WampCluster Stalled: for five minutes, a failing request has kept the spec from the routers, or the update has waited
	//     for a router's report. Follow the message.
	//   - Resource Programmed: some routers have not confirmed the current version yet.
	ReasonPending = "Pending"
	// ReasonRollingOut has these uses:
	//   - WampCluster Progressing: pods are being added, removed or replaced, or the routers are being switched to `Majority`. See
	//     docs/upgrade.md#scale-the-routers. Any other reason with `True` means that the update is blocked.
	//   - WampCluster Stalled: Kubernetes has not processed the StatefulSet for five minutes. Check its events, and
	//     kube-controller-manager.
	ReasonRollingOut = "RollingOut"
)

// Event is the content of a Kubernetes event.
type Event struct {
	// Type is Warning if a condition has become unhealthy. It is Normal if the condition has recovered, or is only briefly
	// unmet after a user's change.
	Type string
	// Reason is the condition's reason. Action is the verb for the event's action field.
	Reason, Action string
	// Note is the message of the condition.
	Note string
}

// eventConditions lists the condition types whose transitions cause events, each with the event's action. Events are emitted
// in this order.
var eventConditions = []struct{ kind, action string }{
	{v1alpha1.ConditionReady, "Observe"},
	{v1alpha1.ConditionStalled, "Stall"},
	{v1alpha1.ConditionAccepted, "Accept"},
	{v1alpha1.ConditionResolvedRefs, "Resolve"},
	{v1alpha1.ConditionProgrammed, "Program"},
	{v1alpha1.ConditionAvailable, "Observe"},
	{v1alpha1.ConditionConsistent, "Compare"},
	{v1alpha1.ConditionResourcesSufficient, "Observe"},
}

// Events returns the Kubernetes events for an object whose conditions have changed from before to after. Only a change of a
// condition's status causes an event, not a new reason or message.
//
// Redundant events are omitted:
//
//   - Conditions that recover together with Ready get no event besides Ready's.
//   - Conditions that become unhealthy for the same reason share one event, even if they do so at different times.
//   - A new object gets events only for becoming ready, and for problems that need a user's action.
//   - A change to Unknown causes an event only for Ready.
func Events(before, after []metav1.Condition) (out []Event) {
	readyNow := false
	for _, t := range eventConditions {
		now := meta.FindStatusCondition(after, t.kind)
		if now == nil {
			continue
		}
		was, is := healthOf(before, t.kind), healthOf(after, t.kind)
		ready := t.kind == v1alpha1.ConditionReady
		event := Event{Reason: now.Reason, Action: t.action, Note: now.Message}
		switch {
		case was == is:
			continue
		case is == good:
			event.Type = corev1.EventTypeNormal
			if ready {
				readyNow = true
			} else if readyNow || was != bad {
				continue
			}
		case is == bad:
			event.Type = severity(now.Reason)
			if was == absent && !needsUserAction(t.kind) || alreadyReported(before, now.Reason) {
				continue
			}
		case !ready || was == absent:
			continue
		default:
			event.Type = severity(now.Reason)
		}
		if !slices.ContainsFunc(out, func(e Event) bool { return e.Reason == event.Reason && e.Note == event.Note }) {
			out = append(out, event)
		}
	}
	return out
}

// severity returns the event type, Normal or Warning, for a condition that has become unhealthy with reason.
func severity(reason string) string {
	if reason == ReasonPending || reason == ReasonRollingOut || reason == view.ScaledToZero {
		return corev1.EventTypeNormal
	}
	return corev1.EventTypeWarning
}

// alreadyReported reports whether one of the eventConditions was already unhealthy with the same reason in before.
func alreadyReported(before []metav1.Condition, reason string) bool {
	return slices.ContainsFunc(before, func(c metav1.Condition) bool {
		return c.Reason == reason && healthOf(before, c.Type) == bad &&
			slices.ContainsFunc(eventConditions, func(t struct{ kind, action string }) bool { return t.kind == c.Type })
	})
}

// needsUserAction reports whether an unhealthy condition of this type on a new object stays unhealthy until a user acts.
func needsUserAction(kind string) bool {
	return kind == v1alpha1.ConditionStalled || kind == v1alpha1.ConditionAccepted || kind == v1alpha1.ConditionResolvedRefs
}

type health int

const (
	absent health = iota
	unknown
	good
	bad
)

// healthOf classifies the condition of type kind in list. True is good and False is bad, except for Stalled, where it is the
// reverse.
func healthOf(list []metav1.Condition, kind string) health {
	c := meta.FindStatusCondition(list, kind)
	switch {
	case c == nil:
		return absent
	case c.Status == metav1.ConditionUnknown:
		return unknown
	case (c.Status == metav1.ConditionTrue) == (kind != v1alpha1.ConditionStalled):
		return good
	}
	return bad
}

// maxNote is the length in bytes to which an event's note is truncated, so that the API server accepts it.
const maxNote = 1023

// Emit records a Kubernetes event for object. related is a second object that the event concerns, or nil.
func Emit(recorder events.EventRecorder, object, related runtime.Object, e Event) {
	note := e.Note
	if len(note) > maxNote {
		const more = " …"
		note = strings.ToValidUTF8(note[:maxNote-len(more)], "") + more
	}
	recorder.Eventf(object, related, e.Type, e.Reason, e.Action, "%s", note)
}

// EmitChanges records the events for the conditions that differ between before and after. Call it after the status has been
// written.
func EmitChanges(recorder events.EventRecorder, object runtime.Object, before, after []metav1.Condition) {
	for _, e := range Events(before, after) {
		Emit(recorder, object, nil, e)
	}
}
