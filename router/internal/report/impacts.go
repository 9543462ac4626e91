package report

import (
	"cmp"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/internal/view/incidents"
	"github.com/wamp-operator/wamp-operator/router/internal/calllog"
)

// Calls are attributed to a change, such as a take-over, if they end at most attributionWindowBefore before it or attributionWindowAfter after it.
// Calls to an unresponsive instance time out before it is replaced, and a queued call ends some time after the take-over.
const (
	attributionWindowBefore = 10 * time.Second
	attributionWindowAfter  = 15 * time.Second
)

// callBatch counts calls of one service or procedure that ended in one sampling interval.
type callBatch struct {
	incidents.Impact
	// rejected is true if each call failed because the callee raised an exception, or because a router refused or denied it.
	// At is then the time of the last call. A later take-over does not explain such calls, so they are attributed only to a
	// recorded problem.
	rejected bool
	// lost is true if a router has ended at least one of the calls, or has lost its callee.
	lost bool
	// recordedAsUnexplained is true if the incident history lists the calls as failures without a known cause.
	recordedAsUnexplained bool
}

// addBatches stores the call counts of one sampling interval until they can be attributed to a cause in the incident
// history, such as a take-over. Calls that raised an exception, or were refused or denied, are counted separately.
// lastRejection is the time of the last such call, and may be zero.
func (s *subjectSeries) addBatches(subject view.Subject, step *intervalCalls, lastRejection, now time.Time) {
	rest := step.effect
	if n := step.runtimeErrors + step.refused + step.denied; n > 0 {
		rest.Calls -= n
		rest.Failed -= n
		rejected := incidents.Impact{At: cmp.Or(lastRejection, now), Subject: subject, Calls: n, Failed: n}
		s.unattributed = append(s.unattributed, callBatch{Impact: rejected, rejected: true})
	}
	s.unattributed = append(s.unattributed, callBatch{At: now, Subject: subject, CallStats: rest, lost: step.lost > 0})
}

// lastRejections maps services and procedures to the time of their last call that raised an exception, or was refused or
// denied. It covers the last two sampling intervals.
func (r *Recorder) lastRejections() map[view.Subject]time.Time {
	last := map[view.Subject]time.Time{}
	for _, cause := range []calllog.Cause{calllog.RuntimeError, calllog.Refused, calllog.PermissionRemoved} {
		for _, group := range r.reporter.realms.Calls.Groups(cause) {
			if group.Declaration == nil || time.Since(group.Last) > 2*view.SeriesStep {
				continue
			}
			subject, declared := r.reporter.subjectOf(keyOf(*group.Declaration))
			if declared && group.Last.After(last[subject]) {
				last[subject] = group.Last
			}
		}
	}
	return last
}

// firstFailure returns the time of the earliest failed calls that are not yet attributed to an incident. If there are none
// before the time last, it returns last.
func (s *subjectSeries) firstFailure(last time.Time) time.Time {
	for _, b := range s.unattributed {
		if b.Failed > 0 && b.At.Before(last) {
			return b.At
		}
	}
	return last
}

// attributeCalls adds the latest call counts of a service or procedure to the incident that probably affected the calls: its
// last change of instances, its ongoing problem, or the last departure of a router. Failures without such an incident are
// recorded as unexplained, so that they can still be matched with an incident that another router has recorded.
func (r *Recorder) attributeCalls(subject view.Subject, series *subjectSeries, now time.Time) {
	problem := incidents.Impact{At: r.failingSince(subject, now), Subject: subject}
	change := problem
	state := r.subjects[subject]
	switch {
	case state != nil && !state.lastDisruption.IsZero() && (state.inOutage || state.leaseWait != nil || now.Sub(state.lastDisruption) <= attributionWindowAfter):
		change = incidents.Impact{At: state.entryAt, Subject: state.entry}
	case problem.At.IsZero() && now.Sub(r.routerLeaving) <= attributionWindowAfter:
		change = incidents.Impact{At: r.routerLeft}
	case problem.At.IsZero():
		change.At = r.recordLoss(series, now)
	}
	var kept []callBatch
	for _, b := range series.unattributed {
		age := now.Sub(b.At)
		into := &change
		if b.rejected || age >= attributionWindowBefore+view.SeriesStep {
			into = &problem
		}
		switch {
		case !into.At.IsZero():
			into.Add(b.CallStats)
			if b.recordedAsUnexplained {
				r.log.RemoveUnexplained(b.Impact)
			}
		case b.Failed > 0 && !b.recordedAsUnexplained:
			r.log.AddUnexplained(b.Impact)
			b.recordedAsUnexplained = true
			kept = append(kept, b)
		case age < attributionWindowBefore || b.Failed > 0 && age < shortWindow:
			kept = append(kept, b)
		}
	}
	series.unattributed = kept
	for _, impact := range []incidents.Impact{change, problem} {
		if impact.Calls > 0 {
			r.log.AddImpact(impact)
		}
	}
}

// recordLoss records an incident for open calls that routers ended or lost in an earlier sampling interval, although no
// instance changed. It returns the time of those calls, or the zero time if there are none. This happens because a handover
// ends a stream long after the change. Clients cannot provoke it, so a single call is enough for an incident.
func (r *Recorder) recordLoss(series *subjectSeries, now time.Time) time.Time {
	for _, b := range series.unattributed {
		if b.lost && b.At.Before(now) && r.newProblems < maxNewProblems {
			r.newProblems++
			r.add(incidents.Change{At: b.At, Kind: incidents.ProblemFound, Subject: b.Subject, ID: string(view.CauseLost), Detail: "routers ended open calls"})
			return b.At
		}
	}
	return time.Time{}
}
