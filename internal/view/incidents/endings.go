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
// is copied to the other events that the end of the session caused: the instance leaving, failovers and outages. It also
// marks the failovers from instances that did not reconnect after their router's stop.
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
	ofRouters := slices.DeleteFunc(slices.Clone(events), func(e *Event) bool { return !e.isAboutRouter() })
	for _, e := range events {
		switch {
		case e.Kind == OutageBegan || e.Cause == v1alpha1.CauseCalleeLeft:
			if departure := causingDeparture(e, left[e.Subject]); departure != nil {
				e.ExitKind = departure.ExitKind
				e.lastInstance = departure.Instance
			}
		case e.Cause == v1alpha1.CauseNotReturned:
			departure := causingDeparture(e, left[e.Subject])
			e.afterRouterStop = departure != nil && leftStoppingRouter(departure, ofRouters)
		}
	}
	return events
}

// causingDeparture returns the InstanceLeft event that caused a failover or an outage (effect). Of the events in departures that
// can be the cause, it returns the closest in time, or nil if there is none.
func causingDeparture(effect *Event, departures []*Event) *Event {
	var cause *Event
	nearest := maxEffectDelay
	for _, departure := range departures {
		lead := effect.At.Sub(departure.At)
		if lead >= -recordingLag && lead.Abs() < nearest && (effect.From == "" || effect.From == departure.Instance) {
			cause = departure
			nearest = lead.Abs()
		}
	}
	return cause
}

// leftStoppingRouter reports whether an instance's router was stopping at its departure. ofRouters holds the events about routers,
// the oldest first.
func leftStoppingRouter(departure *Event, ofRouters []*Event) bool {
	for _, e := range slices.Backward(ofRouters) {
		switch {
		case e.Router != departure.Router:
		case e.Kind == RouterStopped && e.At.Sub(departure.At) <= recordingLag:
			return true
		case e.At.Before(departure.At):
			return false
		}
	}
	return false
}
