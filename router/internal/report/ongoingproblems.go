package report

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/internal/view/incidents"
)

const (
	// problemQuietPeriod is the time without a failed call after which a further failure begins a new entry of the history.
	problemQuietPeriod = 15 * time.Second
	// maxNewProblems is the most problems that are added to the history in one sampling interval. One fault can give
	// thousands of procedures a problem.
	maxNewProblems = 20
)

// problemKey identifies a problem in the history. All procedures of a service share the key of the service.
type problemKey struct {
	subject view.Subject
	reason  view.Reason
}

// ongoingProblem tracks how one ongoing problem has been recorded in the history.
type ongoingProblem struct {
	// change is the problem's latest entry in the history. Its Kind is empty until the problem is recorded.
	change incidents.Change
	// needsNoEntry applies to a problem that is a continuous condition, such as missing procedures, whose start is recorded
	// once in the history. It is true if that has been done, or if the problem already existed when this router began
	// recording.
	needsNoEntry bool
	// recovered is true if, since the last failure, a sampling interval has had calls but no failure.
	recovered bool
	// entryIDs holds the IDs of the problem's entries in the history. Each further kind of failure adds an entry.
	entryIDs []string
}

func problemKeyOf(p *view.Problem) problemKey {
	if p.Service != "" {
		return problemKey{view.Subject{Realm: p.Realm, Service: p.Service}, p.Reason}
	}
	return problemKey{p.Subject, p.Reason}
}

// concernsCalls reports whether the problem consists of failed, unserved or denied calls.
func (k problemKey) concernsCalls() bool {
	return k.reason == view.CallsFail || k.reason == view.CallsUnserved || k.reason == view.CallsDenied
}

// recordProblems adds the problems found at the end of a sampling interval to the history. steps holds the calls of that
// interval. Called with mu held.
func (r *Recorder) recordProblems(found []view.Problem, steps map[view.Subject]*intervalCalls, now time.Time) {
	latest := map[problemKey]*view.Problem{}
	for i := range found {
		key := problemKeyOf(&found[i])
		if latest[key] == nil || found[i].Last.After(latest[key].Last) {
			latest[key] = &found[i]
		}
	}
	maps.DeleteFunc(r.ongoingProblems, func(key problemKey, _ *ongoingProblem) bool { return latest[key] == nil })
	maps.DeleteFunc(r.problemsAtStart, func(key problemKey, _ bool) bool { return latest[key] == nil })
	r.newProblems = 0
	for key, p := range latest {
		e := r.ongoingProblems[key]
		first := e == nil
		if first {
			e = &ongoingProblem{}
			r.ongoingProblems[key] = e
		}
		switch p.Reason {
		case view.NoCallee, view.StandbyMissing, view.PolicyDiffers, view.GuaranteeLimited: // not recorded: other history entries show the cause
		case view.AuthenticatorSilent: // not recorded: the authenticator may be answering other routers
		case view.NoUsableCallee, view.CalleesFailing, view.ProceduresMissing, view.CallsSlow, view.JobNotRunning, view.AuthenticatorMissing,
			view.JobBehindHistory:
			r.recordLastingProblem(key, e, p, first, now)
		default:
			r.recordFailures(key, e, p, steps[key.subject], now)
		}
	}
}

// recordLastingProblem records a problem that is a lasting condition, not a series of failures. It adds one history entry when the
// problem has lasted for a sampling interval. It skips a problem that already existed when the router started.
func (r *Recorder) recordLastingProblem(key problemKey, e *ongoingProblem, p *view.Problem, first bool, now time.Time) {
	switch {
	case first:
		e.needsNoEntry = r.problemsAtStart[key]
		delete(r.problemsAtStart, key)
		e.change.At = now
	case !e.needsNoEntry:
		e.needsNoEntry = true
		r.addProblemEntry(key, e, p, e.change.At, time.Time{})
	}
}

// recordFailures adds or extends the history entry of a problem that consists of failures. step holds the calls of the last
// sampling interval, and may be nil.
func (r *Recorder) recordFailures(key problemKey, e *ongoingProblem, p *view.Problem, step *intervalCalls, now time.Time) {
	last := cmp.Or(p.Last, now)
	began := cmp.Or(p.Since, last)
	if series := r.series[key.subject]; key.concernsCalls() && series != nil && !isRejectionProblem(p) {
		if step == nil || !r.hasUnexplainedFailures(key, step) {
			e.recovered = e.recovered || step != nil
			return
		}
		began = series.firstFailure(last)
		p = r.restrictToInterval(key, p, step)
	}
	if e.recovered && last.Sub(e.change.Until) > problemQuietPeriod {
		e.entryIDs = nil
	}
	e.recovered = false
	switch {
	case !slices.Contains(e.entryIDs, idOf(p)):
		e.entryIDs = append(e.entryIDs, idOf(p))
		r.addProblemEntry(key, e, p, began, last)
	case last.After(e.change.Until):
		e.change.Until = last
		r.log.UpdateProblem(e.change)
	}
}

// hasUnexplainedFailures reports whether a sampling interval (step) had failed calls of the kind in key, although no recent
// outage or change of instances accounts for them.
func (r *Recorder) hasUnexplainedFailures(key problemKey, step *intervalCalls) bool {
	state := cmp.Or(r.subjects[key.subject], &subjectState{})
	switch key.reason {
	case view.CallsDenied:
		return step.denied > 0
	case view.CallsUnserved:
		return step.noCallee > 0 && !state.inOutage && time.Since(state.outageEnded) > view.SeriesStep
	}
	others := step.effect.Failed - step.denied - step.noCallee
	return others > step.lost || step.lost > 0 && time.Since(state.lastDisruption) > attributionWindowAfter
}

// restrictToInterval returns a copy of a CallsFail problem with only the counts of step, the last sampling interval, because the
// failures of the last minute may mostly have an earlier cause. It omits lost calls that a recent change of instances
// explains. It returns other problems unchanged.
func (r *Recorder) restrictToInterval(key problemKey, p *view.Problem, step *intervalCalls) *view.Problem {
	if p.Reason != view.CallsFail {
		return p
	}
	current := *p
	current.Calls = &view.CallCounts{Errors: step.runtimeErrors, Timeouts: step.timeouts, Refused: step.refused, Failing: p.Calls.Failing}
	if state := r.subjects[key.subject]; state == nil || time.Since(state.lastDisruption) > attributionWindowAfter {
		current.Calls.Lost = step.lost
	}
	return &current
}

// isRejectionProblem reports whether p is about a callee that answers calls with a standard WAMP error, such as
// wamp.error.invalid_argument. The sampled call counts do not treat such calls as failed.
func isRejectionProblem(p *view.Problem) bool { return p.Reason == view.CallsFail && p.Calls == nil }

// idOf returns the ID of a problem's entry in the history.
func idOf(p *view.Problem) string {
	switch {
	case p.Router != "":
		return string(p.Reason) + " " + p.Router
	case isRejectionProblem(p):
		return incidents.CallsRejected
	case p.Reason == view.CallsFail:
		return string(p.Reason) + " " + p.Calls.MainFailure()
	}
	return string(p.Reason)
}

func (r *Recorder) addProblemEntry(key problemKey, e *ongoingProblem, p *view.Problem, at, until time.Time) {
	r.newProblems++
	e.change = incidents.Change{At: at, Until: until, Kind: incidents.ProblemFound, Subject: key.subject, Router: p.Router, ID: idOf(p), Detail: p.SummaryWithCause()}
	if r.newProblems <= maxNewProblems {
		r.add(e.change)
	}
}

// failingSince returns the time of the history entry that reports the ongoing call failures of a service or procedure, or
// the zero time if there is none.
func (r *Recorder) failingSince(subject view.Subject, now time.Time) time.Time {
	for _, reason := range []view.Reason{view.CallsDenied, view.CallsFail, view.CallsUnserved} {
		e := r.ongoingProblems[problemKey{subject, reason}]
		if e != nil && e.change.Kind != "" && now.Sub(e.change.Until) <= 2*view.SeriesStep {
			return e.change.At
		}
	}
	return time.Time{}
}
