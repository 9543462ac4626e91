package report

import (
	"cmp"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/router/config"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// authenticators returns the authenticators of all realms in docs, with their state at this router.
func (f *ProblemFinder) authenticators(docs *config.Documents) []view.Authenticator {
	var all []view.Authenticator
	for _, realm := range docs.Realms {
		for i := range realm.Spec.Authenticators {
			declared := &realm.Spec.Authenticators[i]
			all = append(all, f.authenticator(realm.Spec.Realm, cmp.Or(declared.Realm, realm.Spec.Realm), declared.Procedure))
		}
	}
	return all
}

func (f *ProblemFinder) authenticator(serves, realm, uri string) view.Authenticator {
	a := view.Authenticator{ClientRealm: serves, Realm: realm, URI: uri}
	in := f.reporter.realms.Get(realm)
	if in == nil || in.Access.Load() == nil {
		return a
	}
	procedure, registered := in.Cluster.Registration(in.Cluster.Serving(uri))
	answers := f.AuthenticatorAnswers(realm, uri)
	a.Registered = registered
	a.LastAnswer = answers.Last
	// Ignore unanswered log-ins if a callee has registered since the last of them: it may have replaced the unresponsive
	// callee.
	isNew := func(c registry.CalleeInfo) bool { return registry.StampTime(c.Stamp).After(answers.LastMissed) }
	if !slices.ContainsFunc(procedure.Callees, isNew) {
		a.Unanswered = answers.Missed
		a.FirstUnanswered = answers.FirstMissed
		a.LastUnanswered = answers.LastMissed
	}
	return a
}

// authenticates reports whether the given registration in realm serves as the authenticator of any realm.
func (f *ProblemFinder) authenticates(docs *config.Documents, realm string, registration wamp.ID) bool {
	in := f.reporter.realms.Get(realm)
	if in == nil || in.Access.Load() == nil {
		return false
	}
	for _, served := range docs.Realms {
		for i := range served.Spec.Authenticators {
			declared := &served.Spec.Authenticators[i]
			if cmp.Or(declared.Realm, served.Spec.Realm) == realm && in.Cluster.Serving(declared.Procedure) == registration {
				return true
			}
		}
	}
	return false
}

// authenticatorProblems returns a problem for each authenticator that is not registered or does not answer.
func (f *ProblemFinder) authenticatorProblems(docs *config.Documents) []view.Problem {
	var found []view.Problem
	for _, a := range f.authenticators(docs) {
		found = append(found, view.EvaluateAuthenticator(&a, time.Now())...)
	}
	return found
}

// Problems answers GET /v1/problems.
func (f *ProblemFinder) Problems() *view.Problems {
	out := view.NewProblems(f.Find())
	out.MissingCallees = view.MergeMissingCallees(f.MissingCallees())
	out.Overloads = view.MergeOverloads(f.Overloads())
	out.Links = f.reporter.unhealthyLinks()
	out.AbandonedCalls = f.reporter.abandonedCallCounts()
	out.LatestFailed = f.reporter.latestFailed()
	docs := f.documents()
	if docs == nil {
		out.Unevaluated = true
		return out
	}
	out.Notices = f.notices()
	out.Jobs = f.JobProgress()
	out.RetainedLosses = f.retainedLosses()
	for _, a := range f.authenticators(docs) {
		if a.IsAnswering(time.Now()) {
			out.ResponsiveAuthenticators = append(out.ResponsiveAuthenticators, a.Name())
		}
	}
	slices.Sort(out.ResponsiveAuthenticators)
	out.ResponsiveAuthenticators = slices.Compact(out.ResponsiveAuthenticators)
	return out
}
