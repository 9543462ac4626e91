package incidents

import (
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

const (
	// maxEffectDelay is how long after an instance's last UNREGISTER a change of the active instance, or an outage, can
	// still be attributed to it.
	maxEffectDelay = 2 * time.Minute
	// recordingLag is how much later an instance's departure may be recorded than the failover or outage that it caused.
	recordingLag = 3 * time.Second
)

// withEndings removes the SessionEnded events from events. It copies their Ending (stopped or crashed) to the departures,
// failovers and outages that those sessions caused.
func withEndings(events []*Event) []*Event {
	endings := map[string]Ending{} // by session ID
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

// endingBefore returns whether the instance that caused effect, a failover or an outage, stopped or crashed. It picks the
// departure closest in time among those that can be the cause, and returns "" if there is none.
func endingBefore(effect *Event, departures []*Event) Ending {
	var ending Ending
	nearest := maxEffectDelay
	for _, departure := range departures {
		lead := effect.At.Sub(departure.At)
		if lead >= -recordingLag && lead.Abs() < nearest && (effect.From == "" || effect.From == departure.Instance) {
			ending = departure.Ending
			nearest = lead.Abs()
		}
	}
	return ending
}
