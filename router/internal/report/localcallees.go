package report

import (
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/router/config"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// rejectionProblems returns a problem for each callee of this router that keeps answering most calls with errors. The
// callers' routers are not used for this check, because they keep one combined count for all procedures that match a
// service's pattern. Authenticators are skipped, because their errors are refused log-ins, which any client can cause.
func (f *ProblemFinder) rejectionProblems(docs *config.Documents) []view.Problem {
	var found []view.Problem
	for _, run := range f.reporter.realms.Calls.Runs() {
		key := registry.ProcedureKey{Realm: run.Realm, Match: run.Procedure.Match, URI: run.Procedure.URI}
		procedure, _ := f.reporter.realms.Node.Procedure(key)
		isCallee := func(c registry.CalleeInfo) bool { return uint64(c.Session) == run.Session }
		declaredAs, declared := f.reporter.subjectOf(key)
		if !declared || !slices.ContainsFunc(procedure.Callees, isCallee) || f.authenticates(docs, run.Realm, procedure.Registration) {
			continue
		}
		subject := view.Subject{Realm: key.Realm, Service: declaredAs.Service, URI: key.URI, Match: v1alpha1.MatchPolicy(key.Match.String())}
		found = append(found, view.EvaluateRejections(subject, run.Instance, &run.RejectionStreak, run.Ended, time.Now())...)
	}
	return found
}
