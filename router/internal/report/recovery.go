package report

import (
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/router/internal/dealer"
)

// Failed calls stop being a problem once calls are answered again; see view.FailureRhythm. The callers whose calls failed may
// have left or moved, so a router with such a problem also asks the other routers whether their callers get answers.

// recoveryQuery asks whether a call of a declared procedure was answered since a failure. A router to which that applies sends
// the query back unchanged.
type recoveryQuery struct {
	// Subject does not have the field Service.
	view.Subject
	// FailedAt is the time of the failure by the asking router's clock. Ago is its age when the query was made, so that the
	// routers' clocks need not agree.
	FailedAt time.Time     `json:"failedAt"`
	Ago      time.Duration `json:"ago"`
}

func subjectOfFigures(realm string, figures *dealer.Figures) view.Subject {
	return view.Subject{Realm: realm, URI: figures.URI, Match: v1alpha1.MatchPolicy(figures.Match.String())}
}

// isOver reports whether the calls behind a problem from view.EvaluateCalls have recovered. If not, it adds a query for the
// other routers to f.recoveryQueries. Called with mu held.
func (f *ProblemFinder) isOver(p *view.Problem, figures *dealer.Figures) bool {
	last, over := figures.Recovered(p.Reason, f.window(figures).answeredElsewhere)
	if !over && len(f.recoveryQueries) < view.MaxProblems {
		f.recoveryQueries = append(f.recoveryQueries, recoveryQuery{Subject: subjectOfFigures(p.Realm, figures), FailedAt: last, Ago: time.Since(last)})
	}
	return over
}

// askAboutRecoveries sends the queries for the problems that the last sample has found.
func (r *Recorder) askAboutRecoveries() {
	r.finder.mu.Lock()
	queries := r.finder.recoveryQueries
	r.finder.recoveryQueries = nil
	r.finder.mu.Unlock()
	if len(queries) > 0 {
		r.broadcast(&peerMessage{RecoveryQueries: queries})
	}
}

// confirmRecoveries sends back the queries about procedures that have answered a caller of this router since their failure.
func (r *Recorder) confirmRecoveries(queries []recoveryQuery, to *memberState) {
	var confirmed []recoveryQuery
	for _, query := range queries {
		figures := r.reporter.figuresOf(query.Subject)
		if figures != nil && time.Since(figures.LastAnswer()) < query.Ago {
			confirmed = append(confirmed, query)
		}
	}
	if len(confirmed) > 0 {
		r.send(&peerMessage{Recoveries: confirmed}, to)
	}
}

// noteRecoveries records the queries that another router has confirmed.
func (f *ProblemFinder) noteRecoveries(confirmed []recoveryQuery) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, query := range confirmed {
		figures := f.reporter.figuresOf(query.Subject)
		if figures == nil || !query.FailedAt.After(f.window(figures).answeredElsewhere) {
			continue
		}
		f.windows[figures] = f.window(figures)
		f.windows[figures].answeredElsewhere = query.FailedAt
	}
}

// figuresOf returns the call statistics of a declared procedure or pattern, or nil.
func (r *Reporter) figuresOf(procedure view.Subject) *dealer.Figures {
	realm := r.realms.Get(procedure.Realm)
	if realm == nil || realm.Access.Load() == nil {
		return nil
	}
	return realm.Dealer.FiguresOf(r.realms.Node.ProcedureID(keyOf(procedure)))
}
