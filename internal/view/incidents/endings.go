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

// applyExitKinds removes the SessionEnded events from the list. Each says whether an instance stopped or crashed. That fact
// is copied to the other events that the end of the session caused: the instance leaving, failovers and outages.
func applyExitKinds(events []*Event) []*Event {
	endings := map[string]ExitKind{} // by session ID
	for _, e := range ofKind(events, SessionEnded) {
		endings[e.ID] = e.ExitKind
	}
	events = slices.DeleteFunc(events, func(e *Event) bool { return e.Kind == SessionEnded })
	left := map[view.Subject][]*Event{}
	for _, e := range ofKind(events, InstanceLeft) {
		e.ExitKind = endings[e.ID]
		left[e.Subject] = append(left[e.Subject], e)
	}
	for _, e := range events {
		if e.Kind == OutageBegan || e.Cause == v1alpha1.CauseCalleeLeft {
			e.ExitKind = exitKindOfCause(e, left[e.Subject])
		}
	}
	return events
}

// exitKindOfCause returns whether the instance that caused a failover or an outage (effect) stopped or crashed. Of the
// InstanceLeft events in departures that can be the cause, it uses the closest in time. It returns "" if there is none.
func exitKindOfCause(effect *Event, departures []*Event) ExitKind {
	var ending ExitKind
	nearest := maxEffectDelay
	for _, departure := range departures {
		lead := effect.At.Sub(departure.At)
		if lead >= -recordingLag && lead.Abs() < nearest && (effect.From == "" || effect.From == departure.Instance) {
			ending = departure.ExitKind
			nearest = lead.Abs()
		}
	}
	return ending
}
