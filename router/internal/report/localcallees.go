package report

import (
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/router/config"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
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

// hangingCallProblems returns a problem if calls of a procedure are still open at unreachable callees of this router.
func (f *ProblemFinder) hangingCallProblems(spec *v1alpha1.WampProcedureSpec, state *v1alpha1.RouterProcedureState) []view.Problem {
	in := f.reporter.realms
	var instances []string
	open := 0
	for i := range state.Callees {
		callee := &state.Callees[i]
		if !callee.Unreachable {
			continue
		}
		_, client, _, here := in.Session(wamp.ID(callee.Session))
		if !here {
			continue
		}
		running, _ := client.Calls(in.Node.ProcedureID(clusterKey(view.ProcedureKey{Realm: spec.Realm, Match: spec.Match, URI: spec.URI})))
		if running > 0 {
			instances = append(instances, callee.Name())
			open += running
		}
	}
	return view.EvaluateHangingCalls(spec, instances, open)
}
