package simulation

import (
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/fxamacker/cbor/v2"

	"github.com/wamp-operator/wamp-operator/internal/namehash"
	"github.com/wamp-operator/wamp-operator/internal/testing/judge"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/internal/failover/election"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/flaw"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/idle"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// simFailover is a simCluster whose callees are hot standbys. Instead of making calls, it asks every replica
// every few milliseconds whether it would deliver one. That includes paused replicas, as they may read a call before their next step.
type simFailover struct {
	*simCluster
	services    []*simService
	terms       simTerms
	leases      int
	switchovers map[*simNode]int // number of unanswered switchover requests
}

type simActivation = judge.Activation[*simService]

// simService is a session that registers all procedures.
type simService struct {
	idle.Callee
	node      *simNode
	session   wamp.ID
	instance  string
	closed    bool
	busyUntil time.Time
	// leasedUntil is when the session's lease expires and its background job stops.
	leasedUntil time.Time
	// answersPings is true for a client that answers pings, as real ones do while they wait for a renewal.
	answersPings bool
}

// Probe implements control.Callee.
func (c *simService) Probe(answered func()) bool {
	if c.answersPings {
		c.node.later(time.Millisecond, answered)
	}
	return c.answersPings
}

func (c *simService) String() string { return fmt.Sprint("session ", c.session) }

func (c *simService) UnfinishedOf(func(wamp.Match, string) bool, time.Time) election.Work {
	if c.closed || !c.node.net.now.Before(c.busyUntil) {
		return election.Work{}
	}
	return election.Work{Oldest: 1, Newest: 1}
}

var simStandbys = []struct {
	uri       string
	invoke    registry.Policy
	exclusive bool
	prefer    []string
}{
	{"first", registry.First, true, nil}, {"last", registry.Last, true, nil}, {"single", registry.Single, true, nil},
	{"prefer", registry.First, true, []string{"i0", "i1"}}, {"lax", registry.First, false, []string{"i2"}}, {"lax.single", registry.Single, false, nil},
}

// newSimFailover returns a cluster without routers that declares simServices. lease is the leaseDuration of billing.
func newSimFailover(seed uint64, lease time.Duration, options ...simOption) *simFailover {
	w := &simFailover{simCluster: newSimCluster(seed, options...), switchovers: map[*simNode]int{}, terms: newSimTerms()}
	w.net.declare = serviceDeclarations()
	w.net.declare[registry.ServiceKey("realm1", "billing")].Failover.LeaseDuration = lease
	return w
}

// newNumberedCluster is like newSimFailover, for routers that are numbered like the pods of a StatefulSet.
func newNumberedCluster(seed uint64, lease time.Duration, options []simOption) *simFailover {
	w := newSimFailover(seed, lease, options...)
	w.equip = func(n *simNode) { n.step(func(m *control.Machine) { m.SetNamePrefix("r") }) }
	w.net.checksElection = true
	return w
}

// watchElections checks the election's invariants after each step, and records the terms that each router lists.
func (w *simCluster) watchElections(terms *simTerms) {
	w.net.checksElection = true
	w.net.starting = func(n *simNode) {
		w.assignToSplitSide(n)
		terms.watch(n)
		if w.net.tracing {
			traceLists(n)
		}
	}
}

func runFailover(seed uint64, options ...simOption) *simFailover {
	w := newSimFailover(seed, simLeaseDuration)
	s := w.net
	w.size, s.quorum = min(w.size, 5), 0
	if seed%4 != 0 {
		s.quorum, w.faults.join, w.faults.storm = w.size, 0, 0
	}
	for _, o := range options {
		o(w.simCluster)
	}
	for _, p := range simStandbys {
		s.declare[registry.ProcedureKey{Realm: "realm1", URI: p.uri}] = registry.Declaration{Invoke: p.invoke, Failover: &registry.Failover{
			Exclusive: p.exclusive, Prefer: p.prefer, ReturnWithin: 500 * time.Millisecond, FailbackAfter: 300 * time.Millisecond, FinishWithin: time.Second,
		}}
	}
	w.watchElections(&w.terms)
	for range w.size {
		w.start()
	}
	s.run(s.now.Add(1500 * time.Millisecond))
	w.end = s.now.Add(8 * time.Second)
	quiet := w.recoveryDeadline().Add(recoveryTime)
	for i := range 4 {
		w.connect(fmt.Sprint("i", i))
	}
	w.repeatRandomly(300*time.Millisecond, w.end, w.makeRandomChange)
	w.repeatRandomly(3*time.Millisecond, w.recoveryDeadline(), w.judgeExclusive)
	w.repeatRandomly(3*time.Millisecond, w.recoveryDeadline(), w.judgeServices)
	w.repeatRandomly(3*time.Millisecond, w.recoveryDeadline(), w.judgeJoinedProcedures)
	w.scheduleFaults(w.faults, w.end)
	s.run(w.end)
	if s.failed != nil || !flaw.Is(flaw.None) { // a planted flaw shows during the faults, so skip the quiet phase
		return w
	}
	w.endFaults()
	s.run(quiet)
	w.judgeAfterFaults()
	return w
}

// traceLists adds each change of a callee list at a router to the trace.
func traceLists(n *simNode) {
	notify := n.m.Table.OnCalleesChange
	n.m.Table.OnCalleesChange = func(p *registry.Procedure) {
		var list strings.Builder
		for _, e := range p.Callees().Entries {
			s := e.Standing()
			fmt.Fprintf(&list, " [session %d, phase %d, term %d, service %q, exclusive %t, left %t]", e.Session, s.Phase, s.Term, s.Service, s.Exclusive, s.Left)
		}
		n.net.note("%s lists for %s:%s", n.id, p.Key.URI, &list)
		notify(p)
	}
}

func (w *simFailover) connect(instance string) {
	n := w.randomIdleRouter()
	if n == nil {
		return
	}
	w.session++
	c := &simService{node: n, session: w.session, instance: instance}
	w.services = append(w.services, c)
	w.net.note("%s connects to %s as session %d", instance, n.id, c.session)
	n.revoked = func(k registry.RecordKey) { n.step(func(m *control.Machine) { m.Unregister(k, func() {}) }) }
	detail, _ := cbor.Marshal(&control.SessionDetail{Details: wamp.MustDict(wamp.CBOR, map[string]any{"instance": instance}).Raw})
	n.step(func(m *control.Machine) {
		m.InsertOwn(registry.Record{Key: registry.RecordKey{Kind: registry.SessionRecord, Realm: "realm1", Session: c.session}, Detail: cbor.ByteString(detail)}, nil)
		for _, p := range simStandbys {
			m.Register(registry.RecordKey{Realm: "realm1", URI: p.uri, Session: c.session}, p.invoke, 0, c, func(wamp.ID, error) {})
		}
		for _, uri := range w.serviceURIs() {
			m.Register(registry.RecordKey{Realm: "realm1", URI: uri, Session: c.session}, registry.First, 0, c, func(wamp.ID, error) {})
		}
		m.EndStep()
	})
	if c.session%2 == 0 {
		w.keepLease(c)
	}
}

func (c *simService) stepUntilDone(f func(*control.Machine, wamp.ID) bool) {
	for more := true; more; {
		c.node.step(func(m *control.Machine) { more = f(m, c.session) })
	}
}

func (w *simFailover) makeRandomChange() {
	s := w.net
	open := slices.DeleteFunc(slices.Clone(w.services), func(c *simService) bool { return c.closed || c.node.dead || c.node.paused || c.node.isBusy() })
	if len(open) < 3 {
		w.connect(fmt.Sprint("i", s.random.IntN(5)))
		return
	}
	c := open[s.random.IntN(len(open))]
	n, change := c.node, s.random.IntN(5)
	s.note("change %d of session %d", change, c.session)
	c.busyUntil = s.now.Add(s.randomDuration(0, 100*time.Millisecond))
	switch change {
	case 0:
		c.stepUntilDone((*control.Machine).SendAway)
		fallthrough
	case 1:
		c.closed = true
		c.stepUntilDone((*control.Machine).CloseSession)
		s.after(s.randomDuration(0, 700*time.Millisecond), func() { w.connect(c.instance) })
	case 2:
		n.step(func(m *control.Machine) { m.Failover.SetUnreachable(c.session, true) })
		n.later(s.randomDuration(0, time.Second), func() { n.step(func(m *control.Machine) { m.Failover.SetUnreachable(c.session, false) }) })
	default:
		w.switchovers[n]++
		id := namehash.RegistrationID("realm1", wamp.Exact, simStandbys[s.random.IntN(len(simStandbys))].uri)
		n.step(func(m *control.Machine) {
			m.Failover.StartSwitchover(control.Switchover{Registration: id}, func(election.SwitchoverResult) { w.switchovers[n]-- })
		})
	}
}

// activeCallees returns the callees that would get a call of a procedure now.
func (w *simFailover) activeCallees(uri string) (all []simActivation) {
	id := simID(uri)
	for _, n := range w.net.nodes {
		if n.dead {
			continue
		}
		p, ok := n.m.Table.Procedures.Get(id)
		if !ok {
			continue
		}
		for _, e := range p.Callees().Entries {
			if e.Handle == nil {
				continue
			}
			if term, ok := n.m.Table.Admits(p, e.Stamp, n.Now); ok {
				all = append(all, simActivation{Callee: e.Handle.(*simService), Term: term})
			}
		}
	}
	return all
}

func (w *simFailover) judgeExclusive() {
	for _, p := range simStandbys {
		if !p.exclusive || w.net.quorum == 0 {
			continue
		}
		w.report(w.terms.observe(p.uri, w.activeCallees(p.uri)))
	}
}

// report fails the simulation if violation is not nil.
func (w *simFailover) report(violation error) {
	if violation != nil {
		w.net.fail("%v", violation)
	}
}

// judgeAfterFaults checks that each procedure has one active callee after the faults, and that nothing is left over.
func (w *simFailover) judgeAfterFaults() {
	for _, n := range w.readyRouters() {
		if open := w.switchovers[n]; open != 0 {
			w.net.fail("%d switchovers at %s have no answer", open, n.id)
		}
		w.judgeServicesAfterFaults(n)
		for _, p := range simStandbys {
			v, all := n.calleeList(p.uri), w.activeCallees(p.uri)
			if len(v.Entries) == 0 {
				continue
			}
			if e := v.Holder(); len(all) != 1 || e == nil || e.Session != all[0].Callee.session || v.Find((*registry.Entry).Left) != nil || len(v.Rivals()) > 0 {
				for _, e := range v.Entries {
					w.net.note("session %d at %s: %+v", e.Session, e.Member.ID, e.Standing())
				}
				w.net.fail("after the quiet phase, %d callees get calls of %s, want exactly the holder, and no rival or departed callee in the list at %s", len(all), p.uri, n.id)
			}
		}
	}
}

// TestSimulationOfFailoverKeepsOneActiveCalleeUnderRandomFaults checks P8, and that every procedure has exactly one active callee after
// the faults.
func TestSimulationOfFailoverKeepsOneActiveCalleeUnderRandomFaults(t *testing.T) {
	t.Parallel()
	seeds := testrun.Seeds(t, 0, 12, 200)
	var activations, leases atomic.Int64
	eachSeed(t, seeds, &simStats{}, func(seed uint64, options ...simOption) *simCluster {
		w := runFailover(seed, options...)
		activations.Add(int64(w.terms.count))
		leases.Add(int64(w.leases))
		return w.simCluster
	})
	t.Logf("%d activations of exclusive procedures and services, %d renewals of leases", activations.Load(), leases.Load())
	if len(seeds) > 1 && min(activations.Load(), leases.Load()) < int64(len(seeds)) {
		t.Error("too few activations or leases, want at least one of each per seed")
	}
}
