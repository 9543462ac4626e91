package incidents

import (
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

const (
	// finishing is how long after its last UNREGISTER an instance may still cause a move or an outage.
	finishing = 2 * time.Minute
	// recordingLag is how long after a move the departure that caused it may have been recorded.
	recordingLag = 3 * time.Second
)

// withEndings removes the events of kind SessionEnded from a list, and sets Ending in those that the sessions caused.
func withEndings(events []*Event) []*Event {
	endings := map[string]Ending{} // by session
	for _, e := range ofKind(events, SessionEnded) {
		endings[e.ID] = e.Ending
	}
	events = slices.DeleteFunc(events, func(e *Event) bool { return e.Kind == SessionEnded })
	left := map[view.Subject][]*Event{}
	for _, e := range ofKind(events, InstanceLeft) {
		e.Ending = endings[e.ID]
		left[e.Subject] = append(left[e.Subject], e)
	}
	for _, e := range events {
		if e.Kind == OutageBegan || e.Cause == v1alpha1.CauseCalleeLeft {
			e.Ending = endingBefore(e, left[e.Subject])
		}
	}
	return events
}

// endingBefore returns the ending of the departure that is nearest to a move or an outage, and can have caused it.
func endingBefore(effect *Event, departures []*Event) Ending {
	var ending Ending
	nearest := finishing
	for _, departure := range departures {
		lead := effect.At.Sub(departure.At)
		if lead >= -recordingLag && lead.Abs() < nearest && (effect.From == "" || effect.From == departure.Instance) {
			ending = departure.Ending
			nearest = lead.Abs()
		}
	}
	return ending
}
