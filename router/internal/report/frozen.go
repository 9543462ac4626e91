package report

import (
	"cmp"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/router/internal/dealer"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// silentCallee is a callee with open calls that has left a ping unanswered. The age of its calls does not show whether a callee
// is frozen or works on long calls, but the ping does.
type silentCallee struct {
	realm    string
	pingedAt time.Time
	// calls holds the callee's open calls when it last had any. They may have timed out since.
	calls map[registry.ProcedureKey]int
}

// findSilentCallees records the callees of this router that have left a ping and calls unanswered. Called with mu held.
func (f *ProblemFinder) findSilentCallees() {
	found := map[wamp.ID]*silentCallee{}
	f.reporter.realms.EachSession(func(realm string, s *session.Session, client *dealer.Client) {
		pingedAt := s.Watch().PingedAt()
		if pingedAt.IsZero() {
			return
		}
		if calls := client.Invocations(); len(calls) > 0 {
			found[s.ID] = &silentCallee{realm: realm, pingedAt: pingedAt, calls: calls}
		} else if known := f.silent[s.ID]; known != nil && known.pingedAt.Equal(pingedAt) {
			found[s.ID] = known
		}
	})
	f.silent = found
}

// frozenCallees returns a problem for each service or declared procedure with frozen callees at this router, and one for each
// realm in which they have calls of undeclared procedures. Called with mu held.
func (f *ProblemFinder) frozenCallees() (problems []view.Problem) {
	bySubject := map[view.Subject][]view.FrozenCallee{}
	for id, callee := range f.silent {
		s, client, _, connected := f.reporter.realms.Session(id)
		if !connected {
			continue
		}
		pingedAt := s.Watch().PingedAt()
		if pingedAt.IsZero() || time.Since(pingedAt) < view.FrozenAfter {
			continue
		}
		if open := client.Invocations(); len(open) > 0 {
			callee.calls = open
		}
		calls := map[view.Subject]int{}
		for key, n := range callee.calls {
			key.Realm = callee.realm
			calls[f.reporter.subjectOrRealm(key)] += n
		}
		name := session.TruncateName(cmp.Or(s.Identity.Instance, s.Identity.AuthID))
		for subject, n := range calls {
			bySubject[subject] = append(bySubject[subject], view.FrozenCallee{Name: name, Calls: n, PingedAt: pingedAt})
		}
	}
	for subject, callees := range bySubject {
		problems = append(problems, view.FrozenCalleesProblem(subject, f.reporter.realms.Replica, callees))
	}
	return problems
}

// subjectOrRealm returns the service or declared procedure of key, or else its realm.
func (r *Reporter) subjectOrRealm(key registry.ProcedureKey) view.Subject {
	if subject, declared := r.subjectOf(key); declared {
		return subject
	}
	return view.Subject{Realm: key.Realm}
}
