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

// Reasons of events.
const (
	ReasonActiveChanged = "ActiveCalleeChanged"
)

// sameChange is how far apart the times of one change can be in the reports of two routers.
const sameChange = 2 * time.Second

// unplanned are the causes that make a Warning.
var unplanned = []v1alpha1.ActiveCause{
	v1alpha1.CauseRouterLost, v1alpha1.CauseUnreachable, v1alpha1.CauseEjected, v1alpha1.CauseNotReturned,
}

// newChanges returns the changes of the active callee that came after the one in a status. The status is the
// only record of what was reported, so a new operator repeats no event.
func newChanges(status *v1alpha1.WampProcedureStatus, changes []v1alpha1.RouterActiveChange) []v1alpha1.RouterActiveChange {
	last := status.LastActiveChange
	if last == nil {
		return changes
	}
	known, nearest := -1, sameChange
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
	// A router that started later reports the callee that was active then as a change.
	first := slices.IndexFunc(changes, func(c v1alpha1.RouterActiveChange) bool {
		return c.At >= last.Time.UnixMicro() && (c.To != last.To || status.Callees == 0)
	})
	if first < 0 {
		return nil
	}
	return changes[first:]
}

// activeChange returns a change as a status has it, to the second.
func activeChange(c v1alpha1.RouterActiveChange) *v1alpha1.ActiveChange {
	return &v1alpha1.ActiveChange{Time: metav1.Unix(time.UnixMicro(c.At).Unix(), 0), From: c.From, To: c.To, Cause: c.Cause}
}

// activeEvents returns the events for the changes since a status. The very first callee has none: the
// procedure becomes Ready then.
func activeEvents(status *v1alpha1.WampProcedureStatus, changes []v1alpha1.RouterActiveChange) (events []conditions.Event) {
	for i, c := range newChanges(status, changes) {
		if i == 0 && c.From == "" && status.LastActiveChange == nil {
			continue
		}
		e := conditions.Event{
			Type: corev1.EventTypeNormal, Reason: ReasonActiveChanged, Action: "Activate",
			Note: fmt.Sprintf("The active callee changed from %s to %s (%s).", cmp.Or(c.From, "none"), cmp.Or(c.To, "none"), c.Cause),
		}
		if slices.Contains(unplanned, c.Cause) {
			e.Type = corev1.EventTypeWarning
		}
		events = append(events, e)
	}
	return events
}
