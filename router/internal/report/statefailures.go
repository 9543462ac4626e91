package report

import (
	"maps"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/router/internal/meta"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// stateFailureKinds maps the events that report a failed load or save to their kinds.
var stateFailureKinds = map[meta.JobEventKind]view.StateFailure{
	meta.LoadFailed: view.LoadFailure, meta.SaveFailed: view.SaveFailure, meta.SaveOverdue: view.OverdueSave,
	meta.EventsMissed: view.MissedEvents,
}

// stateFailureKey identifies a series of failed loads or saves. It names no session, since an instance often stops right after
// its save.
type stateFailureKey struct {
	procedure registry.ProcedureKey
	kind      view.StateFailure
}

func (j *Jobs) noteStateFailure(key stateFailureKey, instance string, now time.Time) {
	j.mu.Lock()
	defer j.mu.Unlock()
	series := j.stateFailures[key]
	series.Add(instance, now, view.ProblemShownFor)
	j.stateFailures[key] = series
}

// stateProblems returns the problems of instances that have recently failed to load or to save their state.
func (j *Jobs) stateProblems(r *Reporter, now time.Time) (found []view.Problem) {
	j.mu.Lock()
	maps.DeleteFunc(j.stateFailures, func(_ stateFailureKey, series view.FailureSeries) bool {
		return now.Sub(series.Last) > view.ProblemShownFor
	})
	recent := maps.Clone(j.stateFailures)
	j.mu.Unlock()
	for key, series := range recent {
		subject, declared := r.subjectOf(key.procedure)
		if declared {
			found = append(found, view.StateProblem(subject, key.kind, &series))
		}
	}
	return found
}
