package report

import (
	"cmp"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/incidents"
	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/router/internal/shared/calllog"
)

// Calls count for a change if they end between prelude before it and aftermath after it. Calls of a silent instance
// time out before it is replaced, and a call that has waited ends some time after the take-over.
const (
	prelude   = 10 * time.Second
	aftermath = 15 * time.Second
)

// batch is calls of one subject that ended in one step.
type batch struct {
	incidents.Impact
	// rejected reports that a handler has raised an exception for each call, or a router has refused or denied it. At is
	// then the time of the last call. A later take-over does not explain such calls, so a router counts them only for a problem.
	rejected bool
	// lost reports that a router has ended one of the calls, or has lost its callee.
	lost bool
	// listed reports that the history has the calls as unexplained.
	listed bool
}

// addBatches adds the calls of a step. lastRejection may be zero.
func (s *subjectSeries) addBatches(subject view.Subject, step *stepCalls, lastRejection, now time.Time) {
	rest := step.effect
	if n := step.raised + step.refused + step.denied; n > 0 {
		rest.Calls -= n
		rest.Failed -= n
		rejected := incidents.Impact{At: cmp.Or(lastRejection, now), Subject: subject, Effect: incidents.Effect{Calls: n, Failed: n}}
		s.unattributed = append(s.unattributed, batch{Impact: rejected, rejected: true})
	}
	s.unattributed = append(s.unattributed, batch{Impact: incidents.Impact{At: now, Subject: subject, Effect: rest}, lost: step.lost > 0})
}

// lastRejections returns when a call of each subject was last rejected; see batch.
func (r *Recorder) lastRejections() map[view.Subject]time.Time {
	last := map[view.Subject]time.Time{}
	for _, cause := range []calllog.Cause{calllog.RuntimeError, calllog.Refused, calllog.PermissionRemoved} {
		for _, group := range r.reporter.realms.Calls.Groups(cause) {
			if group.Declared == nil || time.Since(group.Last) > 2*view.SeriesStep {
				continue
			}
			subject, declared := r.reporter.subjectOf(keyOf(*group.Declared))
			if declared && group.Last.After(last[subject]) {
				last[subject] = group.Last
			}
		}
	}
	return last
}

// firstFailure returns the time of the first unattributed failures, but no time after the last failure.
func (s *subjectSeries) firstFailure(last time.Time) time.Time {
	for _, b := range s.unattributed {
		if b.Failed > 0 && b.At.Before(last) {
			return b.At
		}
	}
	return last
}

// attribute counts the latest calls of a subject for its last change, for its problem, or for the last router that left.
// Other failures are recorded as unexplained, because they may belong to what another router has found.
func (r *Recorder) attribute(subject view.Subject, series *subjectSeries, now time.Time) {
	problem := incidents.Impact{At: r.failingSince(subject, now), Subject: subject}
	change := problem
	state := r.subjects[subject]
	switch {
	case state != nil && !state.disturbed.IsZero() && (state.inOutage || now.Sub(state.disturbed) <= aftermath):
		change = incidents.Impact{At: state.entryAt, Subject: state.entry}
	case problem.At.IsZero() && now.Sub(r.routerLeaving) <= aftermath:
		change = incidents.Impact{At: r.routerLeft}
	case problem.At.IsZero():
		change.At = r.recordLoss(series, now)
	}
	var kept []batch
	for _, b := range series.unattributed {
		age := now.Sub(b.At)
		into := &change
		if b.rejected || age >= prelude+view.SeriesStep {
			into = &problem
		}
		switch {
		case !into.At.IsZero():
			into.Add(b.Effect)
			if b.listed {
				r.log.RemoveUnexplained(b.Impact)
			}
		case b.Failed > 0 && !b.listed:
			r.log.AddUnexplained(b.Impact)
			b.listed = true
			kept = append(kept, b)
		case age < prelude || b.Failed > 0 && age < shortWindow:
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

// recordLoss records calls that were lost a step ago without any change, and returns their time or zero. A handover ends
// long streams also if the same instance stays active. No client can cause that, so one call is enough for an entry.
func (r *Recorder) recordLoss(series *subjectSeries, now time.Time) time.Time {
	for _, b := range series.unattributed {
		if b.lost && b.At.Before(now) && r.newEpisodes < maxNewEpisodes {
			r.newEpisodes++
			r.add(incidents.Change{At: b.At, Kind: incidents.ProblemFound, Subject: b.Subject, ID: string(view.CauseLost), Detail: "routers ended open calls"})
			return b.At
		}
	}
	return time.Time{}
}
