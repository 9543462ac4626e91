package metrics

import (
	"slices"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/wamp-operator/wamp-operator/router/cluster"
	"github.com/wamp-operator/wamp-operator/router/dealer"
	"github.com/wamp-operator/wamp-operator/router/internal/base/latency"
)

var ofEntry = []string{"realm", "wamp_service", "procedure", "match", "instances"}

var (
	descEntryCalls = describe("traffic_calls_total", "Calls for each entry of spec.traffic, counted at the callee's router. The outcome is ok, timeout, or error if "+
		"the callee answered with an error or was lost. The label instances is empty for callees that match no entry.", slices.Concat(ofEntry, []string{"outcome"})...)
	descEntryTime = describe("traffic_call_duration_seconds", "Time that callees took to answer, for each entry of spec.traffic. A call that times out counts with the time until its timeout.", ofEntry...)
)

var descTraffic = []*prometheus.Desc{descEntryCalls, descEntryTime}

// collectTraffic reports each entry from the start, so that the first error of a canary is an increase.
func (r *Collector) collectTraffic(out sink) {
	for realm := range r.Realms.All {
		for f := range realm.Dealer.Figures {
			key := cluster.ProcedureKey{Realm: realm.Name, Match: f.Match, URI: f.URI}
			for instances, counts := range realm.Dealer.TrafficCounts(r.Realms.Node.ProcedureID(key)) {
				service := ""
				if declared := r.Realms.Node.Declaration(key); declared != nil {
					service = declared.Service
				}
				labels := []string{realm.Name, service, f.URI, f.Match.String(), instances}
				failed := counts.Failed.Load()
				timedOut := counts.TimedOut.Load()
				var took latency.Counts
				counts.Times.AddTo(&took) // last, so that it includes the failures
				out.counter(descEntryCalls, took.Count-failed-timedOut, append(labels, dealer.OK.String())...)
				out.counter(descEntryCalls, failed, append(labels, dealer.Failed.String())...)
				out.counter(descEntryCalls, timedOut, append(labels, dealer.TimedOut.String())...)
				out <- newHistogram(descEntryTime, f, &took, answeredBounds, labels)
			}
		}
	}
}
