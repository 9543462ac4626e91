package metrics

import (
	"slices"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/internal/calllog"
	"github.com/wamp-operator/wamp-operator/router/internal/dealer"
	"github.com/wamp-operator/wamp-operator/router/internal/realms"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

var procedureLabels = []string{"realm", "procedure", "match"}

var (
	descFinishedCalls = describe("procedure_calls_total", "Finished calls of a declared procedure, counted at the caller's router. The outcome is ok, error (from the "+
		"callee), timeout, canceled (by the caller), lost (the callee or its router failed), no_callee, unavailable (no"+
		" callee accepted the call) or refused (the call was denied, or the router could not pass it or its result on).", append(procedureLabels, "outcome")...)
	descRunning = describe("procedure_calls_in_flight", "Calls of a declared procedure that a callee is working on. Counted at the callee's router.", procedureLabels...)
	descWaiting = describe("procedure_calls_waiting", "Calls of a declared procedure that are waiting, because there is no callee or all callees have reached their "+
		"concurrency limit. Counted at the caller's router.", procedureLabels...)
	descLateCalls     = describe("procedure_calls_late_total", "Calls that took longer than the procedure's latencyTarget. The metric exists only for procedures that set latencyTarget.", procedureLabels...)
	descLatencyTarget = describe("procedure_latency_target_seconds", "The procedure's latencyTarget, if it is set.", procedureLabels...)
	descCallDuration  = describe("procedure_call_duration_seconds", "Time from the arrival of a call until it was answered, canceled or timed out.", procedureLabels...)
	descCallWaitTime  = describe("procedure_call_wait_seconds", "Time from CALL until the callee got the call, including the wait for a free callee. Calls that the callee never answered are not counted.", procedureLabels...)

	descBacklogAge    = describe("procedure_backlog_age_seconds", "How long the oldest call has waited for callees at their concurrency limit. Absent while no call waits for them.", procedureLabels...)
	descQueueRefusals = describe("procedure_queue_refusals_total", "Calls that the procedure's queue has refused. They also count with the outcome timeout.", procedureLabels...)
	descUnmetDemand   = describe("procedure_calls_unmet", "Estimate of how many more calls would be running if the queue had refused none. Absent while it is 0.", procedureLabels...)
)

var descProcedures = []*prometheus.Desc{
	descFinishedCalls, descRunning, descWaiting, descLateCalls, descLatencyTarget, descCallDuration, descCallWaitTime, descActiveChanges,
	descBacklogAge, descQueueRefusals, descUnmetDemand,
}

// Upper bounds of the classic histogram buckets: x means 2^x seconds. Each bucket costs one series per procedure, so the
// bounds are dense only where latency targets usually are: from 62 ms to 2 s.
var (
	callDurationBounds = []float64{-10, -8, -7, -6, -5, -4, -3.5, -3, -2.5, -2, -1.5, -1, -0.5, 0, 0.5, 1, 2, 3, 4, 6}
	waitTimeBounds     = []float64{-10, -6, -4, -3, -2, -1, 0, 1, 2, 4, 6}
)

// collectProcedures emits the call metrics of declared procedures. A procedure that was never called on this router gets no
// histograms and no outcome counters. It returns the outcomes that got no series because no call has had them; see
// collectZeroCounters.
func (col *Collector) collectProcedures(out *sink) (unseen []unseenOutcomes) {
	var declared []declaredProcedure
	for _, realm := range out.realms {
		for f := range realm.Dealer.Figures {
			declared = append(declared, declaredProcedure{realm: realm, key: registry.ProcedureKey{Realm: realm.Name, Match: f.Match, URI: f.URI}, stats: f})
		}
	}
	slices.SortFunc(declared, func(a, b declaredProcedure) int { return a.key.Compare(b.key) })

	for _, p := range col.State.Load().Procedures { // emitted first, so that autoscalers get them even if series are omitted
		of := out.forRealm(p.Realm, p.URI, string(p.Match))
		of.gauge(descRunning, float64(p.Running))
		of.gauge(descWaiting, float64(p.Waiting))
		if p.Unmet > 0 {
			of.gauge(descUnmetDemand, float64(p.Unmet))
		}
	}
	for _, o := range col.Overloads() {
		if o.Backlog > 0 {
			out.forRealm(o.Realm, o.URI, string(o.Match)).gauge(descBacklogAge, float64(o.BacklogMillis)/1000)
		}
	}
	for _, p := range declared {
		of := p.sink(out)
		if outcomes := collectCalls(of, p.stats); len(outcomes) > 0 {
			unseen = append(unseen, unseenOutcomes{of, outcomes})
		}
		if d := col.Realms.Node.Declaration(p.key); d != nil && d.Pool.Queue != nil {
			of.counter(descQueueRefusals, p.stats.QueueRefusals().Total)
		}
	}
	collectLargeServices := col.collectTraffic(out, declared)
	col.collectActiveChanges(out, declared)
	collectLargeServices()
	return unseen
}

// unseenOutcomes lists the outcomes, such as timeout, with which no call of one procedure has ended yet.
type unseenOutcomes struct {
	sink     realmSink
	outcomes []dealer.Outcome
}

// collectZeroCounters emits a counter of 0 for each outcome that no call has had, so that Prometheus sees the first such
// call as an increase. It runs last, and emits only as many series as the limit on series per scrape still allows. The
// metric series_omitted does not count the rest, because omitting a zero loses no data.
func collectZeroCounters(all []unseenOutcomes) {
	for _, unseen := range all {
		for _, how := range unseen.outcomes {
			if reserved, ok := unseen.sink.reserve(1); ok {
				reserved.counter(descFinishedCalls, 0, how.String())
			}
		}
	}
}

type declaredProcedure struct {
	realm *realms.Realm
	key   registry.ProcedureKey
	stats *dealer.Figures
}

func (p *declaredProcedure) sink(out *sink) realmSink {
	return out.forRealm(p.key.Realm, p.key.URI, p.key.Match.String())
}

// collectCalls emits the call counters and histograms of one procedure. If the procedure has had calls, it returns the
// outcomes that got no series.
func collectCalls(of realmSink, f *dealer.Figures) (unseen []dealer.Outcome) {
	if target := f.Target(); target > 0 {
		of.gauge(descLatencyTarget, target.Seconds())
	}
	c := f.Counts()
	if c.Answered.Count == 0 {
		return nil
	}
	for how, n := range c.Outcomes {
		// Emit ok and error even at 0, so that Prometheus sees the first error as an increase.
		if how := dealer.Outcome(how); n > 0 || how <= dealer.Failed {
			of.counter(descFinishedCalls, n, how.String())
		} else {
			unseen = append(unseen, how)
		}
	}
	if f.Target() > 0 {
		of.counter(descLateCalls, c.Late)
	}
	of.histogram(descCallDuration, f, &c.Answered, callDurationBounds)
	of.histogram(descCallWaitTime, f, &c.Waited, waitTimeBounds)
	return unseen
}

// histogram emits a histogram, if the series of its classic buckets fit in the scrape's limit.
func (s realmSink) histogram(d *prometheus.Desc, f *dealer.Figures, c *calllog.Durations, bounds []float64) {
	if s.admit(histogramSeries(bounds)) {
		s.parent.out <- newHistogram(d, f, c, bounds, s.labels)
	}
}

// histogramSeries returns the number of series of a histogram with classic buckets.
func histogramSeries(bounds []float64) int {
	const infSumAndCount = 3
	return len(bounds) + infSumAndCount
}

// histogram is a native histogram that has classic buckets as well. Prometheus reads the native one
// if it is configured to, and the classic buckets otherwise.
type histogram struct {
	prometheus.Metric
	classic []*dto.Bucket
}

func newHistogram(d *prometheus.Desc, f *dealer.Figures, c *calllog.Durations, bounds []float64, labels []string) prometheus.Metric {
	h := histogram{Metric: prometheus.MustNewConstNativeHistogram(
		d, c.Count, c.Seconds, c.Buckets, nil, c.Zero, calllog.HistogramSchema, calllog.ZeroThreshold, f.Since, labels...)}
	for _, exponent := range bounds {
		count, bound := c.UpTo(exponent), calllog.BucketBound(exponent)
		h.classic = append(h.classic, &dto.Bucket{CumulativeCount: &count, UpperBound: &bound})
	}
	return &h
}

// Write implements prometheus.Metric.
func (h *histogram) Write(m *dto.Metric) error {
	if err := h.Metric.Write(m); err != nil {
		return err
	}
	m.Histogram.Bucket = h.classic
	return nil
}

var descActiveChanges = describe("procedure_active_changes_total", "Changes of the active callee of a declared procedure, by cause. Every router counts each change.", append(procedureLabels, "cause")...)

var activeCauses = []v1alpha1.ActiveCause{
	v1alpha1.CauseRegistered, v1alpha1.CauseCalleeLeft, v1alpha1.CauseRouterLost, v1alpha1.CauseUnreachable, v1alpha1.CauseEjected,
	v1alpha1.CauseRecovered, v1alpha1.CauseDrain, v1alpha1.CauseNotReturned, v1alpha1.CauseSwitchover, v1alpha1.CauseFailback,
	v1alpha1.CauseInstanceDrained, v1alpha1.CauseJobFailed, v1alpha1.CauseLoadFailed,
}

// collectActiveChanges emits how often each procedure's active callee has changed, by cause. For a procedure with
// spec.failover it also emits counters that are 0, so that Prometheus sees the first change as an increase.
func (col *Collector) collectActiveChanges(out *sink, declared []declaredProcedure) {
	keys := make([]registry.ProcedureKey, len(declared))
	for i, p := range declared {
		keys[i] = p.key
	}
	for i, counts := range col.Realms.Node.ActiveChangeCounts(keys) {
		of := declared[i].sink(out)
		all := col.Realms.Node.HasFailover(keys[i])
		for _, cause := range activeCauses {
			if n := counts[string(cause)]; n > 0 || all {
				of.counter(descActiveChanges, n, string(cause))
			}
		}
	}
}
