package report

import (
	"cmp"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/router/internal/calllog"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// refusals describes the callees whose registrations this router has refused. That is a problem if found or missing show that
// their service or procedure has too few callees. Otherwise it is a notice, since any client can be refused.
func (f *ProblemFinder) refusals(found []view.Problem, missing []view.MissingCallee) (problems, notices []view.Problem) {
	bySubject := map[view.Subject][]view.RefusedCallee{}
	for _, refusal := range f.reporter.realms.Calls.Refusals(f.reporter.refusalIsOver) {
		subject := f.reporter.subjectOrRealm(keyOfRefusal(&refusal))
		bySubject[subject] = append(bySubject[subject], view.RefusedCallee{Name: refusal.Instance, URI: refusal.Procedure.URI, Reason: refusal.Reason, At: refusal.At})
	}
	for subject, callees := range bySubject {
		lacksCallees := func(p view.Problem) bool { return p.Reason.MeansTooFewCallees() && problemKeyOf(&p).subject == subject }
		lacksOnlyCallee := func(m view.MissingCallee) bool { return m.Subject == subject }
		problem := view.RefusedCalleesProblem(subject, f.reporter.realms.Replica, callees)
		if slices.ContainsFunc(found, lacksCallees) || slices.ContainsFunc(missing, lacksOnlyCallee) {
			problems = append(problems, problem)
		} else {
			notices = append(notices, problem)
		}
	}
	return problems, notices
}

// refusalIsOver reports whether a refused callee has registered since, at any router, or has left. A callee that has left counts
// for view.ProblemShownFor, since many exit when they are refused, and are started again.
func (r *Reporter) refusalIsOver(refusal calllog.Refusal) bool {
	_, _, _, connected := r.realms.Session(wamp.ID(refusal.Session))
	if !connected && time.Since(refusal.At) > view.ProblemShownFor || r.realms.Access(refusal.Realm) == nil {
		return true
	}
	procedure, _ := r.realms.Node.Procedure(keyOfRefusal(&refusal))
	return slices.ContainsFunc(procedure.Callees, func(c registry.CalleeInfo) bool {
		if uint64(c.Session) == refusal.Session {
			return true
		}
		// Several callees can share an authid, so one that had registered earlier is another callee.
		name := r.realms.Node.CalleeName(&c)
		return cmp.Or(name.Instance, name.AuthID) == refusal.Instance && registry.StampTime(c.Stamp).After(refusal.At)
	})
}

func keyOfRefusal(refusal *calllog.Refusal) registry.ProcedureKey {
	return registry.ProcedureKey{Realm: refusal.Realm, Match: refusal.Procedure.Match, URI: refusal.Procedure.URI}
}
