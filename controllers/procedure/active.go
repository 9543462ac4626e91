package procedure

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/conditions"
)

// Reasons of the Kubernetes events for WampProcedures and WampServices.
const (
	// ReasonActiveChanged has these uses:
	//   - Event: the active callee of a WampProcedure or WampService changes.
	ReasonActiveChanged = "ActiveCalleeChanged"
)

// sameChangeTolerance is how far the timestamps may differ when two routers report the same change of the active callee.
const sameChangeTolerance = 2 * time.Second

// unplannedCauses lists the causes for which a change of the active callee is reported as a Warning event.
var unplannedCauses = []v1alpha1.ActiveCause{
	v1alpha1.CauseRouterLost, v1alpha1.CauseUnreachable, v1alpha1.CauseEjected, v1alpha1.CauseNotReturned,
	v1alpha1.CauseJobFailed, v1alpha1.CauseLoadFailed,
}

// newChanges returns the changes of the active callee that are later than status.LastActiveChange. The status is the only
// record of which changes have had an event, so a restarted operator repeats no event.
func newChanges(status *v1alpha1.WampProcedureStatus, changes []v1alpha1.RouterActiveChange) []v1alpha1.RouterActiveChange {
	last := status.LastActiveChange
	if last == nil {
		return changes
	}
	known, nearest := -1, sameChangeTolerance
	for i, c := range changes {
		if c.From != last.From || c.To != last.To {
			continue
		}
		if c.Term != 0 && int64(c.Term) == status.Term {
			return changes[i+1:]
		}
		if apart := activeChange(c).Time.Sub(last.Time.Time).Abs(); apart <= nearest {
			known, nearest = i, apart
		}
	}
	if known >= 0 {
		return changes[known+1:]
	}
	// A newly started router reports the callee that was already active as a change. Skip such entries.
	first := slices.IndexFunc(changes, func(c v1alpha1.RouterActiveChange) bool {
		return c.At >= last.Time.UnixMicro() && (c.To != last.To || status.Callees == 0)
	})
	if first < 0 {
		return nil
	}
	return changes[first:]
}

// activeChange converts a router's report of a new active callee to its form in the status. The time is truncated to
// seconds.
func activeChange(c v1alpha1.RouterActiveChange) *v1alpha1.ActiveChange {
	return &v1alpha1.ActiveChange{Time: metav1.Unix(time.UnixMicro(c.At).Unix(), 0), From: c.From, To: c.To, Cause: c.Cause}
}

// activeEvents returns an event for each change of the active callee since status was written. The very first callee gets
// none, because the Ready condition has its own event then.
func activeEvents(status *v1alpha1.WampProcedureStatus, changes []v1alpha1.RouterActiveChange) (events []conditions.Event) {
	for i, c := range newChanges(status, changes) {
		if i == 0 && c.From == "" && status.LastActiveChange == nil {
			continue
		}
		e := conditions.Event{
			Type: corev1.EventTypeNormal, Reason: ReasonActiveChanged, Action: "Activate",
			Note: fmt.Sprintf("The active callee changed from %s to %s (%s).", cmp.Or(c.From, "none"), cmp.Or(c.To, "none"), c.Cause),
		}
		if slices.Contains(unplannedCauses, c.Cause) {
			e.Type = corev1.EventTypeWarning
		}
		events = append(events, e)
	}
	return events
}
