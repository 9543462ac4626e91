package metrics

import (
	"iter"
	"maps"
	"slices"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/wamp-operator/wamp-operator/router/internal/calllog"
	"github.com/wamp-operator/wamp-operator/router/internal/dealer"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

var trafficLabels = []string{"realm", "wamp_service", "procedure", "match", "instances"}

var (
	descTrafficCalls = describe("traffic_calls_total", "Calls for each entry of spec.traffic, counted at the callee's router. The outcome is ok, timeout, or error if "+
		"the callee answered with an error or was lost. The label instances is empty for callees that match no entry. "+
		"In a WampService that declares more than 10 procedures and patterns, a procedure gets series with its first call. Calls "+
		"beyond the limit of series have empty labels procedure and match.", slices.Concat(trafficLabels, []string{"outcome"})...)
	descTrafficDuration = describe("traffic_call_duration_seconds", "Time that callees took to answer, for each entry of spec.traffic. A call that times out counts with the time until its timeout.", trafficLabels...)
)

var descTraffic = []*prometheus.Desc{descTrafficCalls, descTrafficDuration}

// seriesPerEntry is the number of series of one entry of spec.traffic: three outcomes and a histogram.
var seriesPerEntry = 3 + histogramSeries(callDurationBounds)

// entryTotals sums the calls of one entry of spec.traffic, over one or more procedures.
type entryTotals struct {
	succeeded, failed, timedOut uint64
	latencies                   calllog.Durations
}

// trafficTotals maps each entry of spec.traffic, identified by its "instances" value, to the totals of its calls.
type trafficTotals map[string]*entryTotals

func totalsOf(entries iter.Seq2[string, *dealer.ServedCounts]) trafficTotals {
	totals := trafficTotals{}
	totals.add(entries)
	return totals
}

func (t trafficTotals) add(entries iter.Seq2[string, *dealer.ServedCounts]) {
	for instances, counts := range entries {
		if t[instances] == nil {
			t[instances] = &entryTotals{}
		}
		t[instances].succeeded += counts.Succeeded.Load()
		t[instances].failed += counts.Failed.Load()
		t[instances].timedOut += counts.TimedOut.Load()
		counts.Times.AddTo(&t[instances].latencies)
	}
}

// report emits the call counters and the histogram of each entry of spec.traffic. out must already have the labels that
// precede "instances".
func (t trafficTotals) report(out realmSink, figures *dealer.Figures) {
	for _, instances := range slices.Sorted(maps.Keys(t)) {
		of := out.with(instances)
		sum := t[instances]
		of.counter(descTrafficCalls, sum.succeeded, dealer.OK.String())
		of.counter(descTrafficCalls, sum.failed, dealer.Failed.String())
		of.counter(descTrafficCalls, sum.timedOut, dealer.TimedOut.String())
		of.histogram(descTrafficDuration, figures, &sum.latencies, callDurationBounds)
	}
}

// largeService is a WampService with so many procedures that each gets its own spec.traffic series only if the scrape's
// limit allows. remainder sums the calls of the other procedures, so that sums by service are always right.
type largeService struct {
	id        string
	remainder trafficTotals
	// out has series reserved for the summed calls of the procedures that get no series of their own. figures holds the call
	// statistics of the service's first procedure, and supplies the histograms' start time.
	out     realmSink
	figures *dealer.Figures
}

// calledProcedure is a procedure that has had calls, in a service with too many procedures to report each one's spec.traffic
// series from the start.
type calledProcedure struct {
	key     registry.ProcedureKey
	figures *dealer.Figures
	counts  iter.Seq2[string, *dealer.ServedCounts]
	service *largeService
}

// collectTraffic emits series for each entry of spec.traffic even before its first call, so that Prometheus sees a canary's
// first error as an increase. The returned function emits the series of services with many procedures. Call it after the
// other series of procedures.
func (col *Collector) collectTraffic(out *sink, declared []declaredProcedure) (finish func()) {
	services := map[string]*largeService{} // a value is nil if not even the service's summed series fit in the scrape
	var called []calledProcedure
	for _, p := range declared {
		d := col.Realms.Node.Declaration(p.key)
		if d == nil || d.Traffic == nil {
			continue
		}
		id := col.Realms.Node.ProcedureID(p.key)
		counts := p.realm.Dealer.TrafficCounts(id)
		if !col.Realms.IsLargeService(d.Service) {
			totalsOf(counts).report(out.forRealm(p.key.Realm, d.Service, p.key.URI, p.key.Match.String()), p.stats)
			continue
		}
		service, known := services[d.Service]
		if !known {
			remainder := totalsOf(p.realm.Dealer.TrafficRemainder(id))
			reserved, ok := out.forRealm(p.key.Realm, d.Service, "", "").reserve(len(remainder) * seriesPerEntry)
			if ok {
				service = &largeService{id: d.Service, remainder: remainder, out: reserved, figures: p.stats}
			} else {
				out.omitted += len(remainder) * seriesPerEntry
			}
			services[d.Service] = service
		}
		if service != nil && p.realm.Dealer.HasTrafficCalls(id) {
			called = append(called, calledProcedure{key: p.key, figures: p.stats, counts: counts, service: service})
		}
	}
	return func() {
		col.collectCalledProcedures(out, called)
		for _, service := range services {
			if service != nil {
				service.remainder.report(service.out, service.figures)
			}
		}
	}
}

// collectCalledProcedures emits spec.traffic series for as many of the given procedures as the scrape's limit allows. The
// calls of the others are added to one sum for each service. Procedures that had their own series in the last scrape come
// first, because moving their calls into the sum would look like new calls. Procedures in the sum stay there, or its
// counters would fall.
func (col *Collector) collectCalledProcedures(out *sink, called []calledProcedure) {
	var before map[registry.ProcedureKey]bool
	if last := col.hasOwnTrafficSeries.Load(); last != nil {
		before = *last
	}
	now := map[registry.ProcedureKey]bool{}
	for _, hadSeries := range []bool{true, false} {
		for _, p := range called {
			own, known := before[p.key]
			if own != hadSeries {
				continue
			}
			now[p.key] = false
			if known && !own {
				p.service.remainder.add(p.counts)
				continue
			}
			series := len(p.service.remainder) * seriesPerEntry
			reserved, ok := out.forRealm(p.key.Realm, p.service.id, p.key.URI, p.key.Match.String()).reserve(series)
			if !ok {
				p.service.remainder.add(p.counts)
				continue
			}
			now[p.key] = true
			totalsOf(p.counts).report(reserved, p.figures)
		}
	}
	col.hasOwnTrafficSeries.Store(&now)
}
