package report

import (
	"maps"
	"math"
	"net/url"
	"runtime/metrics"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/internal/view/incidents"
	"github.com/wamp-operator/wamp-operator/router/internal/dealer"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// countedCalls holds the cumulative call counters of one declared procedure at the last sample.
type countedCalls struct {
	totals
	// ended counts all finished calls. Unlike the embedded totals, it includes calls of unknown URIs, and calls for which
	// the caller never had permission.
	ended                    view.Tally
	callDurations, waitTimes v1alpha1.RouterTimes
	// subject is the service or procedure under which the calls are recorded. declaredAt is the last time at which the
	// procedure was still declared.
	subject    view.Subject
	declaredAt time.Time
}

// routerTotals is a sample of the router's cumulative call counts and CPU time.
type routerTotals struct {
	at            time.Time
	ended         view.Tally
	processorTime time.Duration
}

// endedSince returns the numbers of calls that ended between the given earlier sample and t. It returns zero if the total
// has fallen, as it can when a realm is removed.
func (t *routerTotals) endedSince(before *routerTotals) view.Tally {
	if t.ended.Calls < before.ended.Calls {
		return view.Tally{}
	}
	return t.ended.Since(before.ended)
}

// tallyOf returns the numbers of a procedure's finished and failed calls.
func tallyOf(f *dealer.Figures) view.Tally {
	ended, _ := f.Ended()
	if ended == (dealer.FigureCounts{}).Outcomes {
		return view.Tally{}
	}
	return view.TallyOf(outcomes(&dealer.FigureCounts{Outcomes: ended}))
}

// intervalCalls counts the calls of one service or procedure that ended in one sampling interval.
type intervalCalls struct {
	ended view.Tally
	// The numbers of failed calls, by cause. They add up to effect.Failed. timeouts includes the calls that their callers
	// gave up on.
	runtimeErrors, timeouts, lost, refused, noCallee, denied uint64
	callDurations                                            v1alpha1.RouterTimes
	effect                                                   incidents.CallStats
}

// subjectSeries holds the time series of the calls of one service or procedure.
type subjectSeries struct {
	points []view.Point
	// unattributed holds the call counts for which the history shows no cause yet, such as a take-over, the oldest first.
	// They are kept for attributionWindowBefore, and failures for shortWindow.
	unattributed []callBatch
}

// sample ends a sampling interval. It adds a point to each time series, records problems, and attributes the interval's
// calls to history entries.
func (r *Recorder) sample(now time.Time) {
	end := now.Add(view.SeriesStep / 10).Truncate(view.SeriesStep).Unix() // a timer may fire early by the wall clock
	oldest := end - int64(view.SeriesLength.Seconds())
	expired := func(p view.Point) bool { return p.At <= oldest }
	steps := r.readCalls(now)
	before := r.totals
	r.totals = r.readTotals(now)
	memory := memoryInUse()
	found := r.findProblems()
	rejections := r.lastRejections()

	r.mu.Lock()
	defer r.mu.Unlock()
	r.routerSeries.Points = append(slices.DeleteFunc(r.routerSeries.Points, expired), r.totals.endedSince(&before).Point(end))
	r.routerSeries.First = r.routerSeries.Points[0].At
	r.routerSeries.Latest = end
	r.routerSeries.MemoryBytes = memory
	if r.totals.processorTime > 0 && now.After(before.at) {
		r.routerSeries.CPU = new((r.totals.processorTime - before.processorTime).Seconds() / now.Sub(before.at).Seconds())
	}
	for subject, step := range steps {
		series := r.series[subject]
		if series == nil {
			series = &subjectSeries{}
			r.series[subject] = series
		}
		point := step.ended.Point(end)
		point.P99 = float32(view.TimeQuantile(step.callDurations, 0.99))
		series.points = append(series.points, point)
		series.addBatches(subject, step, rejections[subject], now)
	}
	r.recordProblems(found, steps, now)
	r.recordDelays(now)
	for subject, series := range r.series {
		r.attributeCalls(subject, series, now)
		series.points = slices.DeleteFunc(series.points, expired)
	}
	maps.DeleteFunc(r.series, func(_ view.Subject, series *subjectSeries) bool { return len(series.points) == 0 })
}

// findProblems returns the current problems. It reuses the cached problems of callees unless they may have changed.
func (r *Recorder) findProblems() []view.Problem {
	reevaluate := r.calleesChanged || slices.ContainsFunc(r.calleeProblems, func(p view.Problem) bool {
		return p.Reason == view.CalleesFailing || p.Reason == view.NoUsableCallee // a callee's ejection expires without a notification
	})
	ofCallees, ofFailures, ok := r.finder.findNow(reevaluate)
	if ok && reevaluate {
		r.calleeProblems = ofCallees
		r.calleesChanged = false
	}
	return append(ofFailures, r.calleeProblems...)
}

// readCalls maps each service or procedure to its calls that have ended since the last sample.
func (r *Recorder) readCalls(now time.Time) map[view.Subject]*intervalCalls {
	r.trackCalledProcedures(now)
	steps := map[view.Subject]*intervalCalls{}
	for figures, last := range r.lastCallCounts {
		current := totalsOf(figures)
		ended := tallyOf(figures)
		if current == last.totals && ended == last.ended {
			continue
		}
		if steps[last.subject] == nil {
			steps[last.subject] = &intervalCalls{}
		}
		counts := figures.Counts()
		before := *last
		last.totals = current
		last.ended = ended
		last.callDurations = times(&counts.Answered)
		last.waitTimes = times(&counts.Waited)
		steps[last.subject].add(&before, last)
	}
	return steps
}

// trackCalledProcedures updates the set of sampled procedures to the declared procedures that have had calls. A procedure
// whose declaration was removed stays for shortWindow, because its open calls still update its counters when they end.
func (r *Recorder) trackCalledProcedures(now time.Time) {
	for realm := range r.reporter.realms.All {
		for figures := range realm.Dealer.Figures {
			if tallyOf(figures).Calls == 0 {
				continue
			}
			subject, declared := r.reporter.subjectOf(registry.ProcedureKey{Realm: realm.Name, Match: figures.Match, URI: figures.URI})
			if !declared {
				continue
			}
			if r.lastCallCounts[figures] == nil {
				r.lastCallCounts[figures] = &countedCalls{}
			}
			r.lastCallCounts[figures].subject = subject
			r.lastCallCounts[figures].declaredAt = now
		}
	}
	maps.DeleteFunc(r.lastCallCounts, func(_ *dealer.Figures, c *countedCalls) bool { return now.Sub(c.declaredAt) > shortWindow })
}

// add adds to c the calls that ended between the two given samples of a procedure's counters.
func (c *intervalCalls) add(before, now *countedCalls) {
	calls := now.since(&before.totals)
	ended := now.ended.Since(before.ended)
	c.ended.Calls += ended.Calls
	c.ended.Errors += ended.Errors
	c.denied += calls.denied
	c.noCallee += calls.noCallee
	c.lost += calls.lost
	c.runtimeErrors += calls.runtimeErrors
	c.timeouts += calls.timeouts + calls.givenUp
	c.refused += calls.refused
	c.callDurations = view.SumTimes(c.callDurations, view.TimesSince(now.callDurations, before.callDurations))
	effect := incidents.CallStats{Calls: calls.all, Failed: calls.failed(), TimedOut: calls.timeouts + calls.givenUp, Retried: calls.retried > 0}
	for bucket := range view.TimesSince(now.waitTimes, before.waitTimes).Buckets {
		effect.WaitedSeconds = max(effect.WaitedSeconds, math.Exp2(float64(bucket)/4)) // the bucket's upper bound
	}
	c.effect.Add(effect)
}

func (r *Recorder) readTotals(now time.Time) routerTotals {
	activity := r.reporter.Activity(nil)
	return routerTotals{at: now, ended: view.Tally{Calls: activity.Calls, Errors: activity.Errors}, processorTime: processorTime()}
}

// memoryInUse returns the memory that the Go runtime has mapped and not released.
func memoryInUse() uint64 {
	samples := []metrics.Sample{{Name: "/memory/classes/total:bytes"}, {Name: "/memory/classes/heap/released:bytes"}}
	metrics.Read(samples)
	return samples[0].Value.Uint64() - samples[1].Value.Uint64()
}

// Series answers GET /v1/series.
func (r *Recorder) Series(query url.Values) *view.Series {
	subject := view.Subject{
		Realm: query.Get("realm"), Service: query.Get("service"), URI: query.Get("uri"), Match: v1alpha1.MatchPolicy(query.Get("match")),
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if subject != (view.Subject{}) {
		out := &view.Series{First: r.routerSeries.First, Latest: r.routerSeries.Latest}
		if series := r.series[subject]; series != nil {
			out.Points = slices.Clone(series.points)
		}
		return out
	}
	out := r.routerSeries
	out.Points = slices.Clone(out.Points)
	after := out.Latest - view.RecentSteps*int64(view.SeriesStep.Seconds())
	for subject, series := range r.series {
		recent := view.RecentCalls{Subject: subject, At: out.Latest}
		for _, point := range slices.Backward(series.points) {
			if point.At <= after {
				break
			}
			recent.Add(point)
		}
		if recent.Calls > 0 {
			out.Recent = append(out.Recent, recent)
		}
	}
	return &out
}
