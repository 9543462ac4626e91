package metrics

import "github.com/prometheus/client_golang/prometheus"

var (
	descEvents        = describe("events_total", "Events that this router has sent to its subscribers.", "realm")
	descEventsDropped = describe("events_dropped_total", "Events that were dropped. The reasons are too_large (for a subscriber), unrepresentable (in a subscriber's "+
		"serialization), lost (a subscriber's connection ended), too_deep (the arguments are nested too deeply) and "+
		"forgotten (there was no room to keep a stored event).", "realm", "reason")
	descRetained      = describe("retained_events", "Retained events, by realm.", "realm")
	descRetainedBytes = describe("retained_bytes", "Bytes of the retained events, by realm.", "realm")
	descHistory       = describe("history_events", "Events in the event history, by realm.", "realm")
	descHistoryBytes  = describe("history_bytes", "Bytes of the event history, by realm.", "realm")
)

var descPubSub = []*prometheus.Desc{descEvents, descEventsDropped, descRetained, descRetainedBytes, descHistory, descHistoryBytes}

// collectPubSub emits each realm's metrics of delivered, dropped and stored events.
func (col *Collector) collectPubSub(out *sink) {
	for _, found := range out.realms {
		of := out.forRealm(found.Name)
		s := found.Broker.Stats()
		of.counter(descEvents, s.Delivered)
		for reason, n := range s.Dropped {
			of.counter(descEventsDropped, n, reason)
		}
		of.gauge(descRetained, float64(s.Retained))
		of.gauge(descRetainedBytes, float64(s.RetainedBytes))
		of.gauge(descHistory, float64(s.History))
		of.gauge(descHistoryBytes, float64(s.HistoryBytes))
	}
}
