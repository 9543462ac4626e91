package simulation

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/budget"
	"github.com/wamp-operator/wamp-operator/internal/testing/judge"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/core"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/waiting"
	"github.com/wamp-operator/wamp-operator/router/internal/dealer"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/flaw"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// simCluster is a simulated cluster with its load (simload_test.go), its faults (simfaults_test.go), and the checks of
// lists (simjudge_test.go) and calls (simcalls_test.go).
type simCluster struct {
	net      *simNet
	seed     uint64
	size     int
	faults   simFaults
	end      time.Time // end of the fault phase
	started  int
	session  wamp.ID
	callees  []*simCallee
	of       map[string][]*simCallee // the callees of each procedure, by URI
	turns    map[string][]*simTurn   // the round-robin choices of each procedure, by URI
	via      *simLink                // link and call of the last turn that was sent; observe reads them next
	carried  *simCall
	calls    []*simCall
	cuts     []*simCut
	versions map[*simNode]*simSeen
	acted    map[simSlotEpoch]*simNode
	outliers bool // some procedures have outlier detection; see withOutliers
	stats    simStats
	// events counts the events of a simulation of elections, by kind.
	events map[string]int

	judge    *judge.Judge
	records  map[*simProcedure]*judge.Procedure
	dealers  map[*simNode]*dealer.Dealer
	sessions map[*simNode][]*simSession // the open sessions
	byCaller map[calls.Caller]*simCall
	// policies and features are the procedures of simPolicies and simFeatures that get load.
	policies []*simProcedure
	features []*simProcedure
	// endEvery is the mean interval at which callees leave.
	endEvery time.Duration
	// tight reports that routers have memory for only a few waiting calls.
	tight bool
	// deliveredBytes is the memory that deliveries have reserved since the latest call began, which may have released waiting calls.
	deliveredBytes int64
	// backlog reports that simQueued is flooded once.
	backlog bool
	// fillOnceIn is after how many invocations, on average, the connection of a callee is full.
	fillOnceIn int
	// stallOnceIn is after how many invocations, on average, a callee's connection stays full until routers give up the order of calls.
	stallOnceIn int

	// equip sets up the dealer of a new router. draining and killed end the sessions of a router that drains or was killed.
	equip, draining, killed func(*simNode)
}

// simStats counts the operations, faults and outcomes of a run.
type simStats struct {
	Seeds, Members, Calls, Turns, Registrations, Refused, Unregistered, Ownerships   int
	Canceled, GivenUp, Interrupted, Declined, Limited, Minority, Revoked, Majorities int
	Again, Held, Ordered, KeptBack, Ejected, HeldRecords, Gathered                   int
	Waited, Returned, Busy, Blocked, Pieces, Results, TimedOut, CallersLeft          int
	Crashes, SilentCrashes, Restarts, Joins, Leaves, RollingRestarts                 int
	Severed, Pauses, Slow, LongSteps, OneWay, Splits, Flaps, Skewed                  int
	Virtual                                                                          time.Duration
}

// simOption changes the settings of a simulation before it runs.
type simOption func(*simCluster)

func newSimCluster(seed uint64, options ...simOption) *simCluster {
	w := &simCluster{
		net: newSimNet(seed), seed: seed, of: map[string][]*simCallee{}, turns: map[string][]*simTurn{},
		versions: map[*simNode]*simSeen{}, acted: map[simSlotEpoch]*simNode{},
		records: map[*simProcedure]*judge.Procedure{}, dealers: map[*simNode]*dealer.Dealer{},
		sessions: map[*simNode][]*simSession{}, byCaller: map[calls.Caller]*simCall{},
		tight: seed%4 == 1, backlog: seed%3 != 0, fillOnceIn: []int{10, 40, 200}[seed/3%3],
		policies: simPolicies, features: simFeatures, endEvery: 55 * time.Millisecond, stallOnceIn: 1500,
	}
	w.equip = w.equipForCalls
	w.draining = func(*simNode) {}
	w.killed = w.endSessions
	w.judge = w.newJudge()
	for _, p := range simProcedures {
		w.records[p] = &judge.Procedure{
			URI: p.uri, Invoke: p.invoke.String(), Hold: p.declared.Hold, Idempotent: p.declared.Idempotent,
			ByKey: p.declared.Selection == registry.ByKey, KeyWaits: p.declared.KeyWaits,
		}
	}
	s := w.net
	w.size = []int{3, 3, 5, 5, 9}[s.random.IntN(5)]
	if s.oneIn(3) {
		s.quorum = w.size
		w.stats.Majorities++
	}
	if s.oneIn(2) {
		s.skew = 3 * time.Second
		w.stats.Skewed++
	}
	s.tickEvery = s.randomDuration(core.TickInterval, 2*core.TickInterval)
	s.maxQueued = 50_000
	s.declare = simDeclarations()
	s.starting = w.assignToSplitSide
	w.faults = w.randomFaults()
	if seed%5 == 1 || seed%5 == 2 {
		withOutliers(w)
	}
	for _, o := range options {
		o(w)
	}
	return w
}

func (w *simCluster) start() *simNode {
	w.started++
	return w.addMember(w.net.start(fmt.Sprintf("r%d", w.started)))
}

// startAs restarts the replica of an ended member.
func (w *simCluster) startAs(n *simNode) *simNode {
	if flaw.Is(flaw.ReusedName) {
		return w.addMember(w.net.startAs(n.replica, n.id))
	}
	return w.addMember(w.net.start(n.replica))
}

// simCallMemoryLimit is a router's memory limit for calls if simCluster.tight is set. It is enough for about eight calls.
const simCallMemoryLimit = 10 << 10

func (w *simCluster) addMember(n *simNode) *simNode {
	w.stats.Members++
	w.equip(n)
	return n
}

func (w *simCluster) equipForCalls(n *simNode) {
	limit := int64(0)
	if w.tight {
		limit = simCallMemoryLimit
	}
	n.calls.Memory = budget.New(limit, nil)
	w.dealers[n] = dealer.New("realm1", &simRealm{orderedRealm: orderedRealm{n.realm, n}, w: w}, nil, dealer.Limits{Calls: n.calls.Memory})
	n.dealerPending = func(f func(calls.Callee, calls.Caller)) { w.pendingAt(n, f) }
	n.calls.Observe = func(p *registry.Procedure, t registry.Turn, passed []uint64, delivered bool) {
		w.recordTurn(n, p, t, passed, delivered)
	}
	notify := n.m.Table.OnCalleesChange
	n.m.Table.OnCalleesChange = func(p *registry.Procedure) {
		w.callDuringChange(n, p)
		notify(p)
	}
	n.calls.OnQueued = w.noteQueued
	n.calls.OnRequeued = w.recordReturnedCall
	n.calls.Eject = func(callee *registry.Record, until time.Time) { w.eject(n, callee, until) }
	n.revoked = func(k registry.RecordKey) { w.judgeRevocation(n, k) }
}

// runCalls runs the simulation of calls for a seed: a phase with faults, a quiet phase, and the final checks.
func runCalls(t *testing.T, seed uint64, options ...simOption) *simCluster {
	w := newSimCluster(seed, options...)
	w.run(t)
	return w
}

func (w *simCluster) run(t *testing.T) { w.inBubble(t, w.runInBubble) }

// inBubble calls run in a synctest bubble, whose virtual clock the dealers need.
func (w *simCluster) inBubble(t *testing.T, run func()) {
	s := w.net
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(s.now)) // align both clocks, since the election compares the dealer's timestamps with its own
		s.bubble = &simBubble{net: s, ctx: t.Context(), synced: s.now, shown: time.Now(), idle: make(chan func())}
		run()
	})
}

// advance runs the simulation for d.
func (w *simCluster) advance(d time.Duration) { w.net.run(w.net.now.Add(d)) }

func (w *simCluster) runInBubble() {
	s := w.net
	s.sent = w.recordSentTurn
	s.arriving = w.recordArrivedTurn
	s.note("size %d, quorum %d, faults %+v", w.size, s.quorum, w.faults)
	for range w.size {
		w.start()
	}
	s.run(s.now.Add(800 * time.Millisecond))
	w.end = s.now.Add(7 * time.Second)
	w.startLoad()
	w.repeatRandomly(60*time.Millisecond, w.recoveryDeadline(), w.sendRandomDigest)
	w.repeatRandomly(50*time.Millisecond, w.recoveryDeadline(), w.checkInvariants)
	w.scheduleFaults(w.faults, w.end)
	s.run(w.end)
	w.endFaults()
	quiet := w.recoveryDeadline()
	s.run(quiet)
	if s.quorum > 0 {
		for _, n := range s.runningMembers() { // wait longer for a member that has just started, since it cannot vote for owners yet
			quiet = maxTime(quiet, n.born.Add(control.LeaseExpiry+disagreementWindow))
		}
		s.run(quiet)
	}
	w.judgeLists()
	w.judgeEjections()
	w.repeatRandomly(10*time.Millisecond, quiet.Add(500*time.Millisecond), func() { w.callRandomProcedure(simProcedures) })
	s.tickEvery = 4 * core.TickInterval
	s.run(quiet.Add(waiting.RouteWait + 2*time.Second))
	w.awaitLateCalls()
	w.judgeCalls()
	w.judgeEnd()
	w.stats.Ownerships = s.ownership
	w.stats.HeldRecords = s.heldRecords
	w.stats.Gathered = s.gathered
	w.stats.Virtual = w.elapsed()
	w.stats.Seeds = 1
}

// recoveryDeadline returns when the routers must have recovered from all faults.
func (w *simCluster) recoveryDeadline() time.Time { return w.end.Add(recoveryTime + w.net.lateNotice) }

// awaitLateCalls continues the run while a router that was out of memory reads the backlog of calls from its clients.
func (w *simCluster) awaitLateCalls() {
	s := w.net
	late := func(c *simCall) bool {
		return c.record.Ended() == judge.Forever && (c.begun.IsZero() || s.now.Sub(c.begun) <= c.maxDuration())
	}
	limit := s.now.Add(2 * time.Minute)
	for s.failed == nil && s.now.Before(limit) && slices.ContainsFunc(w.calls, late) {
		s.run(s.now.Add(waiting.RouteWait))
		if !slices.ContainsFunc(w.calls, late) {
			s.run(s.now.Add(orphanCleanupTime)) // let the routers drop their state of the last call
		}
	}
}

func (w *simCluster) repeatRandomly(mean time.Duration, end time.Time, f func()) {
	w.net.after(w.net.randomDuration(0, 2*mean), func() {
		if w.net.now.Before(end) {
			f()
			w.repeatRandomly(mean, end, f)
		}
	})
}

// readyRouters returns the members that serve clients.
func (w *simCluster) readyRouters() []*simNode {
	var ready []*simNode
	for _, n := range w.net.nodes {
		if !n.dead && !n.paused && n.m.State == control.Ready {
			ready = append(ready, n)
		}
	}
	return ready
}

func (w *simCluster) randomReadyRouter() *simNode {
	ready := w.readyRouters()
	if len(ready) == 0 {
		return nil
	}
	return ready[w.net.random.IntN(len(ready))]
}

// randomIdleRouter is like randomReadyRouter, but returns nil if the member's state machine is busy.
func (w *simCluster) randomIdleRouter() *simNode {
	if n := w.randomReadyRouter(); n != nil && !n.isBusy() {
		return n
	}
	return nil
}

func (w *simCluster) sendRandomDigest() {
	if a, b := w.randomIdleRouter(), w.randomIdleRouter(); a != nil && b != nil && a != b {
		w.net.sendDigest(a, b)
	}
}

// elapsed returns the virtual time since the start of the simulation, which the judge uses for timestamps.
func (w *simCluster) elapsed() time.Duration { return w.net.now.Sub(simEpoch) }

// calleeOf returns the registration of a procedure by a session, or nil.
func (w *simCluster) calleeOf(uri string, session wamp.ID) *simCallee {
	for _, c := range w.of[uri] {
		if c.session == session {
			return c
		}
	}
	return nil
}
