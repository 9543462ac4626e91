package metrics

import (
	"maps"
	"slices"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/wamp-operator/wamp-operator/router/dealer"
	"github.com/wamp-operator/wamp-operator/router/internal/base/latency"
)

var ofEntry = []string{"realm", "wamp_service", "procedure", "match", "instances"}

var (
	descEntryCalls = describe("traffic_calls_total", "Calls for each entry of spec.traffic, counted at the callee's router. The outcome is ok, timeout, or error if "+
		"the callee answered with an error or was lost. The label instances is empty for callees that match no entry. "+
		"The labels procedure and match are empty for a WampService that declares more than 10 procedures and patterns.", slices.Concat(ofEntry, []string{"outcome"})...)
	descEntryTime = describe("traffic_call_duration_seconds", "Time that callees took to answer, for each entry of spec.traffic. A call that times out counts with the time until its timeout.", ofEntry...)
)

var descTraffic = []*prometheus.Desc{descEntryCalls, descEntryTime}

// collectTraffic reports each entry from the start, so that the first error of a canary is an increase.
func (r *Collector) collectTraffic(out *sink, declared []declaredProcedure) {
	reported := map[string]bool{} // services that are counted as a whole
	for _, p := range declared {
		d := r.Realms.Node.Declaration(p.key)
		if d == nil || d.Traffic == nil || reported[d.Service] {
			continue
		}
		uri := p.key.URI
		match := p.key.Match.String()
		if r.Realms.CountsTrafficAsAWhole(d.Service) {
			reported[d.Service] = true
			uri = ""
			match = ""
		}
		entries := maps.Collect(p.realm.Dealer.TrafficCounts(r.Realms.Node.ProcedureID(p.key)))
		for _, instances := range slices.Sorted(maps.Keys(entries)) {
			of := out.of(p.key.Realm, d.Service, uri, match, instances)
			counts := entries[instances]
			failed := counts.Failed.Load()
			timedOut := counts.TimedOut.Load()
			var took latency.Counts
			counts.Times.AddTo(&took) // last, so that it includes the failures
			of.counter(descEntryCalls, took.Count-failed-timedOut, dealer.OK.String())
			of.counter(descEntryCalls, failed, dealer.Failed.String())
			of.counter(descEntryCalls, timedOut, dealer.TimedOut.String())
			of.histogram(descEntryTime, p.figures, &took, answeredBounds)
		}
	}
}
