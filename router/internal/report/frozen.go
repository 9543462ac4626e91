package report

import (
	"cmp"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/router/internal/dealer"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// calleeProbe is a ping to a callee with open calls. The age of its calls does not show whether a callee is frozen or works on
// long calls, but only a frozen callee also leaves a ping unanswered.
type calleeProbe struct {
	realm string
	// since is when the callee was pinged, or when the router last had paused reading from it.
	since    time.Time
	answered atomic.Bool
	// calls holds the callee's open calls when it last had any. They may have timed out since.
	calls map[registry.ProcedureKey]int
}

// probeCallees pings the callees of this router that have open calls, unless an earlier ping is unanswered. Called with mu
// held.
func (f *ProblemFinder) probeCallees(now time.Time) {
	probes := map[wamp.ID]*calleeProbe{}
	f.reporter.realms.EachSession(func(realm string, s *session.Session, client *dealer.Client) {
		if probe := f.probes[s.ID]; probe != nil && !probe.answered.Load() {
			if !s.Liveness().Reading() { // the answer may be waiting to be read
				probe.since = now
			}
			probes[s.ID] = probe
			return
		}
		if _, invocations := client.OpenCalls(); invocations == 0 {
			return
		}
		// A callee that streams to a slow caller may have written its results and exited. Its kernel would answer a ping with a
		// reset, and discard the unsent results.
		if client.HasSlowStream() {
			return
		}
		probe := &calleeProbe{realm: realm, since: now, calls: client.Invocations()}
		if client.Probe(func() { probe.answered.Store(true) }) {
			probes[s.ID] = probe
		}
	})
	f.probes = probes
}

// frozenCallees returns a problem for each service or declared procedure with frozen callees at this router, and one for each
// realm in which they have calls of undeclared procedures. Called with mu held.
func (f *ProblemFinder) frozenCallees() (problems []view.Problem) {
	bySubject := map[view.Subject][]view.FrozenCallee{}
	for id, probe := range f.probes {
		if probe.answered.Load() || time.Since(probe.since) < view.FrozenAfter {
			continue
		}
		s, client, _, connected := f.reporter.realms.Session(id)
		if !connected {
			continue
		}
		if open := client.Invocations(); len(open) > 0 {
			probe.calls = open
		}
		calls := map[view.Subject]int{}
		for key, n := range probe.calls {
			key.Realm = probe.realm
			calls[f.reporter.subjectOrRealm(key)] += n
		}
		name := session.TruncateName(cmp.Or(s.Identity.Instance, s.Identity.AuthID))
		for subject, n := range calls {
			bySubject[subject] = append(bySubject[subject], view.FrozenCallee{Name: name, Calls: n, PingedAt: probe.since})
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
