package report

import (
	"slices"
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
	// WholeService is true if an answer of any procedure of the same WampService counts.
	WholeService bool `json:"wholeService,omitempty"`
}

func subjectOfFigures(realm string, figures *dealer.Figures) view.Subject {
	return view.Subject{Realm: realm, URI: figures.URI, Match: v1alpha1.MatchPolicy(figures.Match.String())}
}

// minFailuresInARow is how many calls in a row must have failed for view.Problems.LatestFailed. Single failures are normal.
const minFailuresInARow = 2

// latestFailed returns the services and declared procedures whose latest calls at this router have all just failed, sorted.
func (r *Reporter) latestFailed() (subjects []view.Subject) {
	for realm := range r.realms.All {
		for figures := range realm.Dealer.Figures {
			if figures.FailuresInARow() < minFailuresInARow {
				continue
			}
			if subject, declared := r.subjectOf(keyOf(subjectOfFigures(realm.Name, figures))); declared {
				subjects = append(subjects, subject)
			}
		}
	}
	slices.SortFunc(subjects, orderSubjects)
	subjects = slices.Compact(subjects)
	return subjects[:min(len(subjects), view.MaxProblems)]
}

// isOver reports whether the calls behind a problem from view.EvaluateCalls have recovered. If not, it adds a query for the
// other routers to f.recoveryQueries. Called with mu held.
func (f *ProblemFinder) isOver(p *view.Problem, figures *dealer.Figures) bool {
	last, over := figures.Recovered(p.Reason, f.window(figures).answeredElsewhere)
	if over {
		return true
	}
	query := recoveryQuery{Subject: subjectOfFigures(p.Realm, figures), FailedAt: last, Ago: time.Since(last)}
	// The loss of an instance hits its slow procedures, which may be called rarely. Any other shows that the service is back.
	query.WholeService = p.Calls.OnlyLost() && (p.Reason == view.CallsFail || f.hasCalleesAgain(p))
	if query.WholeService && f.lastAnswerOfService(query.Subject).After(last) {
		_, over = figures.Recovered(p.Reason, last)
		return over
	}
	if len(f.recoveryQueries) < view.MaxProblems {
		f.recoveryQueries = append(f.recoveryQueries, query)
	}
	return false
}

// hasCalleesAgain reports whether p is about calls that found no callee, and each of its example URIs has a callee now.
func (f *ProblemFinder) hasCalleesAgain(p *view.Problem) bool {
	realm := f.reporter.realms.Get(p.Realm)
	if p.Reason != view.CallsUnserved || realm == nil || len(p.Calls.Missing) == 0 {
		return false
	}
	return !slices.ContainsFunc(p.Calls.Missing, func(uri string) bool { return realm.Cluster.Serving(uri) == 0 })
}

// lastAnswerOfService returns when the WampService that declares procedure last answered a caller of this router, or the zero time.
// Called with mu held.
func (f *ProblemFinder) lastAnswerOfService(procedure view.Subject) time.Time {
	realm := f.reporter.realms.Get(procedure.Realm)
	if f.index == nil || realm == nil || realm.Access.Load() == nil {
		return time.Time{}
	}
	service, _ := f.index.Lookup(procedure.Realm, procedure.Match, procedure.URI)
	if service == nil {
		return time.Time{}
	}
	var last time.Time
	for figures := range realm.Dealer.Figures {
		answered := figures.LastAnswer()
		if !answered.After(last) {
			continue
		}
		other := subjectOfFigures(procedure.Realm, figures)
		if owner, _ := f.index.Lookup(other.Realm, other.Match, other.URI); owner == service {
			last = answered
		}
	}
	return last
}

// lastAnswer returns when a caller of this router last got an answer that counts for query, or the zero time.
func (f *ProblemFinder) lastAnswer(query *recoveryQuery) time.Time {
	f.mu.Lock()
	defer f.mu.Unlock()
	var last time.Time
	if query.WholeService {
		last = f.lastAnswerOfService(query.Subject)
	}
	if figures := f.reporter.figuresOf(query.Subject); figures != nil && figures.LastAnswer().After(last) {
		return figures.LastAnswer()
	}
	return last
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
		if time.Since(r.finder.lastAnswer(&query)) < query.Ago {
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
