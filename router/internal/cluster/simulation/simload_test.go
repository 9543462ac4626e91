package simulation

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/namehash"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// simProcedure is a procedure that the simulated clients register and call.
type simProcedure struct {
	uri    string
	match  wamp.Match
	invoke registry.Policy
	// mixed is true if some callees register with the policy last instead of invoke.
	mixed bool
	// concurrency is the largest concurrency that a callee requests, or 0.
	concurrency int
	// declared is the zero value unless the procedure has a WampProcedure. Its Invoke is that of the procedure.
	declared registry.Declaration
}

// simHold is how long calls wait for a callee if their procedure has a hold.
const simHold = 2 * time.Second

var (
	// simPolicies cover every invocation policy. Their callees have no concurrency limit.
	simPolicies = []*simProcedure{
		{uri: "sim.rotate.a", invoke: registry.RoundRobin},
		{uri: "sim.rotate.b", invoke: registry.RoundRobin},
		{uri: "sim.rotate.c", invoke: registry.RoundRobin},
		{uri: "sim.first", invoke: registry.First},
		{uri: "sim.last", invoke: registry.Last},
		{uri: "sim.random", invoke: registry.Random},
		{uri: "sim.single.a", invoke: registry.Single},
		{uri: "sim.single.b", invoke: registry.Single},
		{uri: "sim.mixed", invoke: registry.First, mixed: true},
		{uri: "sim.local", invoke: registry.RoundRobin, declared: registry.Declaration{LocalRotation: true}},
		{uri: "sim.again", invoke: registry.RoundRobin, declared: registry.Declaration{Idempotent: true}},
		{uri: "sim.hold", invoke: registry.First, declared: registry.Declaration{Hold: simHold}},
	}
	// simQueued is the procedure that some seeds flood with calls, to build up a backlog.
	simQueued = &simProcedure{uri: "sim.queue", invoke: registry.First, concurrency: 1, declared: registry.Declaration{Hold: simHold}}
	// simFeatures cover concurrency limits, selections and patterns.
	simFeatures = []*simProcedure{
		simQueued,
		{uri: "sim.pool", invoke: registry.RoundRobin, concurrency: 2, declared: registry.Declaration{Idempotent: true}},
		{uri: "sim.key", invoke: registry.RoundRobin, concurrency: 2, declared: registry.Declaration{Selection: registry.ByKey}},
		{uri: "sim.keywaits", invoke: registry.Random, concurrency: 2, declared: registry.Declaration{Selection: registry.ByKey, KeyWaits: true}},
		{uri: "sim.leastbusy", invoke: registry.RoundRobin, concurrency: 3, declared: registry.Declaration{Selection: registry.LeastBusy}},
		{uri: "sim.near", invoke: registry.Random, concurrency: 2, declared: registry.Declaration{Selection: registry.LocalFirst}},
		{uri: "sim.files.", match: wamp.Prefix, invoke: registry.First, declared: registry.Declaration{Hold: simHold}},
		{uri: "sim.users..get", match: wamp.Wildcard, invoke: registry.RoundRobin},
	}
	simProcedures = slices.Concat(simPolicies, simFeatures)
)

func (p *simProcedure) key() registry.ProcedureKey {
	return registry.ProcedureKey{Realm: "realm1", Match: p.match, URI: p.uri}
}

// randomURI returns a URI that calls the procedure.
func (p *simProcedure) randomURI(s *simNet) string {
	switch p.match {
	case wamp.Prefix:
		return fmt.Sprint(p.uri, "n", s.random.IntN(3))
	case wamp.Wildcard:
		return strings.Replace(p.uri, "..", fmt.Sprint(".n", s.random.IntN(3), "."), 1)
	}
	return p.uri
}

// simIDs has the local ids of the procedures of the load, by URI.
var simIDs = func() map[string]wamp.ID {
	ids := map[string]wamp.ID{}
	for _, p := range simProcedures {
		ids[p.uri] = namehash.RegistrationID("realm1", p.match, p.uri)
	}
	return ids
}()

// simID returns the local id of a procedure of the load, or else of an exact URI.
func simID(uri string) wamp.ID {
	if id, ok := simIDs[uri]; ok {
		return id
	}
	return namehash.RegistrationID("realm1", wamp.Exact, uri)
}

func simDeclarations() map[registry.ProcedureKey]registry.Declaration {
	all := map[registry.ProcedureKey]registry.Declaration{}
	for _, p := range simProcedures {
		if p.declared != (registry.Declaration{}) {
			d := p.declared
			d.Invoke = p.invoke
			all[p.key()] = d
		}
	}
	return all
}

func oneOf[T any](s *simNet, from []T) T { return from[s.random.IntN(len(from))] }

// withFocusedLoad is a simOption that puts the load on four procedures, whose callees leave about as fast as they come.
func withFocusedLoad(w *simCluster) {
	s := w.net
	w.policies = []*simProcedure{oneOf(s, simPolicies), oneOf(s, simPolicies)}
	w.features = []*simProcedure{oneOf(s, simFeatures), oneOf(s, simFeatures)}
	w.endEvery = s.randomDuration(20*time.Millisecond, 45*time.Millisecond)
	w.backlog = w.backlog && slices.Contains(w.features, simQueued)
	w.stallOnceIn = 300
	switch s.random.IntN(4) {
	case 0:
		w.faults = simFaults{} // without faults, the judge allows almost no exception
	case 1, 2:
		w.faults.slow = 700 * time.Millisecond // a slow router makes each race last a hundred times as long
	}
}

// startLoad makes clients register, call and leave until the end of the fault phase.
func (w *simCluster) startLoad() {
	w.repeatRandomly(8*time.Millisecond, w.end, func() { w.callRandomProcedure(w.policies) })
	w.repeatRandomly(60*time.Millisecond, w.end, w.sendRandomBurst)
	w.repeatRandomly(40*time.Millisecond, w.end, func() { w.registerRandomProcedure(w.policies) })
	w.repeatRandomly(80*time.Millisecond, w.end, func() { w.registerRandomProcedure(w.features) })
	w.repeatRandomly(w.endEvery, w.end, w.endRandomCallee)
	w.repeatRandomly(500*time.Millisecond, w.end, w.closeRandomCaller)
	if w.backlog {
		w.net.after(w.net.randomDuration(time.Second, 5*time.Second), w.flood)
	}
}

// sessionsAt returns the sessions at a router that are not leaving, and for which keep returns true.
func (w *simCluster) sessionsAt(n *simNode, keep func(*simSession) bool) []*simSession {
	var found []*simSession
	for _, s := range w.sessions[n] {
		if !s.leaving && keep(s) {
			found = append(found, s)
		}
	}
	return found
}

// registerRandomProcedure registers a random procedure, in a new session or in a session that already has registrations.
func (w *simCluster) registerRandomProcedure(procedures []*simProcedure) {
	n := w.randomIdleRouter()
	if n == nil {
		return
	}
	p := oneOf(w.net, procedures)
	others := w.sessionsAt(n, func(s *simSession) bool {
		hasIt := slices.ContainsFunc(s.callees, func(c *simCallee) bool { return c.procedure == p })
		return !s.caller && !hasIt && slices.ContainsFunc(s.callees, (*simCallee).isRegistered)
	})
	if len(others) > 0 && w.net.oneIn(2) {
		oneOf(w.net, others).register(p)
		return
	}
	s := w.openSession(n)
	c := s.register(p)
	// If memory is tight, a callee makes no calls: a session that is blocked on memory could not answer its invocations.
	if !w.tight && w.net.oneIn(8) {
		call := s.newCall(p) // the session calls its own procedure without waiting for REGISTERED
		call.follows = c
		call.send()
	}
}

// endRandomCallee closes the session of a random callee, or unregisters the callee.
func (w *simCluster) endRandomCallee() {
	var live []*simCallee
	for _, c := range w.callees {
		runs := !c.node.dead && !c.node.paused && !c.node.isBusy()
		if runs && c.ended.IsZero() && !c.leaving && !c.client.leaving && (c.given != 0 || w.net.oneIn(4)) {
			live = append(live, c)
		}
	}
	if len(live) == 0 {
		return
	}
	c := oneOf(w.net, live)
	// Avoid two cases in which the session would block the simulation: closing with a call in its inbox, and UNREGISTER with open calls.
	if c.client.caller && (c.client.inbox.Waiting() > 0 || len(c.client.conn.unread) > 0) {
		return
	}
	if c.given == 0 || c.client.caller || w.net.oneIn(2) {
		c.client.close()
		return
	}
	c.unregister()
}

// maxCallers limits the callers at a router. The limit is reached when callers are blocked on memory.
const maxCallers = 8

// randomCaller returns one of about three callers at a router whose reader is not blocked, or nil.
func (w *simCluster) randomCaller(n *simNode) *simSession {
	callers := w.sessionsAt(n, func(s *simSession) bool { return len(s.callees) == 0 })
	mayOpen := len(callers) < maxCallers
	free := slices.DeleteFunc(callers, func(s *simSession) bool { return s.conn.reading })
	if len(free) < 3 && mayOpen {
		free = append(free, w.openSession(n))
	}
	if len(free) == 0 {
		return nil
	}
	return oneOf(w.net, free)
}

// callRandomProcedure calls a procedure up to three times.
func (w *simCluster) callRandomProcedure(procedures []*simProcedure) {
	n := w.randomReadyRouter()
	if n == nil {
		return
	}
	p := oneOf(w.net, procedures)
	for range 1 + w.net.random.IntN(3) {
		s := w.randomCaller(n)
		if s != nil {
			s.call(p)
		}
	}
}

// sendRandomBurst makes one caller call quickly: one procedure, or all procedures of one callee.
func (w *simCluster) sendRandomBurst() {
	n := w.randomReadyRouter()
	if n == nil {
		return
	}
	targets := []*simProcedure{oneOf(w.net, w.features)}
	if len(w.callees) > 0 && w.net.oneIn(2) {
		targets = nil
		for _, c := range oneOf(w.net, w.callees).client.callees {
			targets = append(targets, c.procedure)
		}
	}
	s := w.randomCaller(n)
	if s == nil {
		return
	}
	var at time.Duration
	for range 3 + w.net.random.IntN(10) {
		at += w.net.randomDuration(0, 2*time.Millisecond)
		w.net.after(at, func() {
			if !s.leaving && !n.dead {
				s.call(oneOf(w.net, targets))
			}
		})
	}
}

// flood calls a procedure from all routers faster than its callee answers.
func (w *simCluster) flood() {
	w.repeatRandomly(5*time.Millisecond, w.net.now.Add(600*time.Millisecond), func() {
		n := w.randomReadyRouter()
		if n == nil {
			return
		}
		s := w.randomCaller(n)
		if s != nil {
			s.newCall(simQueued).send()
		}
	})
}

func (w *simCluster) closeRandomCaller() {
	n := w.randomIdleRouter()
	if n == nil {
		return
	}
	callers := w.sessionsAt(n, func(s *simSession) bool { return len(s.callees) == 0 })
	if len(callers) > 0 {
		w.stats.CallersLeft++
		oneOf(w.net, callers).close()
	}
}

// callDuringChange makes a call at a moment between two simulation events: a pattern has got its first callee, but the queues of its
// URIs have not been notified yet. In a real router, the reader of any connection can run at that moment.
func (w *simCluster) callDuringChange(n *simNode, changed *registry.Procedure) {
	list := changed.Callees()
	// Skip local callees, whose lock may be held, and runs with tight memory, in which the call could block this goroutine.
	if changed.Key.Match == wamp.Exact || !list.Created() || list.Entries[0].Handle != nil || w.tight {
		return
	}
	for _, waiting := range slices.Backward(w.calls) {
		s := waiting.client
		idle := len(s.callees) == 0 && !s.leaving && !s.conn.reading && len(s.conn.unread) == 0
		if waiting.node == n && waiting.procedure.uri == changed.Key.URI && waiting.waited && !waiting.isOverForCaller() && idle {
			s.newCall(waiting.procedure).send()
			s.conn.readNow()
			return
		}
	}
}
