package simulation

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/judge"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/waiting"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// In the simulation of calls, callees come and go, which excuses most overtaking during a fault. Here they stay, and each caller
// calls steadily on all paths. So only the faults can disturb the order.

var (
	// simServed are the procedures of a WampService, and simPlain are undeclared ones.
	simServed = []*simProcedure{{uri: "billing.a", invoke: registry.First}, {uri: "billing.b", invoke: registry.First}}
	simPlain  = []*simProcedure{{uri: "plain.a", invoke: registry.First}, {uri: "plain.b", invoke: registry.First}}
	// simPools are the round-robin procedures of simPolicies. Their owners differ.
	simPools = simPolicies[:3]
)

// orderFaults are the faults of the seeds, in turn.
var orderFaults = []simFaults{
	{outage: 1500 * time.Millisecond},
	{oneWay: 1500 * time.Millisecond},
	{starve: time.Second},
	{crash: 1500 * time.Millisecond, silent: 3 * time.Second},
	{pause: 2 * time.Second, sever: time.Second},
	{outage: 3 * time.Second, oneWay: 3 * time.Second, starve: 3 * time.Second, crash: 3 * time.Second, split: 4 * time.Second},
}

func TestSimulationOfSteadyCallersKeepsTheirOrderUnderFaults(t *testing.T) {
	t.Parallel()
	eachSeed(t, testrun.Seeds(t, 6, 12, 300), &simStats{}, func(seed uint64, options ...simOption) *simCluster {
		return runSteadyCallers(t, seed, options...)
	})
}

// These seeds have rare coincidences, in which the queues of one caller notice a change at different times.
func TestWaitingCallsKeepTheirOrderWhenARouterIsLostOrReturns(t *testing.T) {
	t.Parallel()
	for name, seed := range map[string]uint64{
		"the doubt about a callee ends just before a credit for another procedure arrives": 9000142,
		"calls of two procedures wait for a busy callee, and move to its standby":          9100649,
	} {
		w := runSteadyCallers(t, seed)
		if w.net.failed != nil {
			t.Errorf("%s: %s", name, w.describeFailure())
		}
	}
}

func runSteadyCallers(t *testing.T, seed uint64, options ...simOption) *simCluster {
	w := newSimCluster(seed, slices.Concat([]simOption{withSteadyCallees}, options)...)
	w.inBubble(t, func() {
		s := w.net
		s.sent = w.recordSentTurn
		s.arriving = w.recordArrivedTurn
		for range w.size {
			w.start()
		}
		w.advance(3 * time.Second)
		w.startSteadyCallees()
		w.end = s.now.Add(5 * time.Second)
		for _, n := range w.readyRouters()[:3] {
			w.startSteadyCaller(n)
		}
		w.scheduleFaults(w.faults, w.end)
		s.run(w.end)
		w.endFaults()
		s.run(w.recoveryDeadline())
	})
	return w
}

// withSteadyCallees is a simOption that declares the service, and judges only the order of calls and the queues' invariants.
func withSteadyCallees(w *simCluster) {
	s := w.net
	w.size = []int{3, 3, 5}[s.random.IntN(3)]
	withMajorityPolicy(orderFaults[w.seed%uint64(len(orderFaults))])(w)
	w.tight = false
	w.outliers = false
	w.stallOnceIn = 1 << 30
	w.fillOnceIn = []int{200, 1 << 30}[s.random.IntN(2)]
	service := registry.Declaration{Invoke: registry.First, Service: "billing", Failover: &registry.Failover{Exclusive: true, FinishWithin: time.Second}}
	s.declare = map[registry.ProcedureKey]registry.Declaration{registry.ServiceKey("realm1", "billing"): service}
	service.Covers = new(service)
	s.declare[registry.ProcedureKey{Realm: "realm1", Match: wamp.Prefix, URI: "billing."}] = service
	for _, p := range slices.Concat(simServed, simPlain) {
		w.records[p] = &judge.Procedure{URI: p.uri, Invoke: p.invoke.String(), Failover: slices.Contains(simServed, p)}
	}
	w.judge.Waited = func(inv *judge.Invocation, later *judge.Call) bool {
		return !areReleasedTogether(callOf(inv.Call), callOf(later))
	}
	s.countsFailure = func(failure string) bool {
		return strings.HasPrefix(failure, "P7 (order):") || strings.HasPrefix(failure, "the waiting calls")
	}
}

// areReleasedTogether reports whether two calls have waited in queues for the same thing. The procedures of the service have not: when
// the votes for its instance lapse for a moment, one of them can find it paused, and the other only busy.
func areReleasedTogether(earlier, later *simCall) bool {
	arePlain := slices.Contains(simPlain, earlier.procedure) && slices.Contains(simPlain, later.procedure)
	return arePlain && earlier.waited && later.waited
}

// startSteadyCallees starts an instance, a standby for some seeds, and a worker of the pools, which may be that instance.
func (w *simCluster) startSteadyCallees() {
	start := func(s *simSession, procedures []*simProcedure) *simSession {
		for _, p := range procedures {
			s.register(p)
		}
		w.advance(500 * time.Millisecond)
		return s
	}
	worker := start(w.openSession(w.randomReadyRouter()), slices.Concat(simServed, simPlain))
	if w.net.oneIn(2) {
		start(w.openSession(w.randomReadyRouter()), slices.Concat(simServed, simPlain))
	}
	if !w.net.oneIn(3) {
		worker = w.openSession(w.randomReadyRouter())
	}
	start(worker, simPools)
}

// startSteadyCaller makes a session call until the faults end.
func (w *simCluster) startSteadyCaller(n *simNode) {
	s := w.openSession(n)
	procedures := slices.Concat(simServed, simPlain, simPools)
	w.repeatRandomly(12*time.Millisecond, w.end, func() {
		if !n.dead {
			s.newCall(oneOf(w.net, procedures)).send()
		}
	})
}

// wentOnlyTo reports whether the call needs no owner, and no other callee than the given one has returned it. Routers never give up
// the order of such calls.
func (c *simCall) wentOnlyTo(callee *simCallee) bool {
	isPool := c.procedure.invoke == registry.RoundRobin || c.procedure.invoke == registry.Random
	elsewhere := func(back simReturn) bool {
		return back.Callee != 0 && !slices.ContainsFunc(callee.client.callees, func(own *simCallee) bool {
			return own.procedure == c.procedure && own.stamp == back.Callee
		})
	}
	return !isPool && !slices.ContainsFunc(c.returns, elsewhere) && !c.wasStuckOnItsWayToAnOwner()
}

// wasStuckOnItsWayToAnOwner reports whether the call's router knew no callee, and an owner has forwarded the call only after
// later calls have stopped waiting for it.
func (c *simCall) wasStuckOnItsWayToAnOwner() bool {
	isLate := func(t *simTurn) bool {
		return t.call == c && t.by != c.node && t.dealt.Sub(c.begun) >= waiting.OrderWait
	}
	return len(c.returns) == 0 && slices.ContainsFunc(c.w.turns[c.procedure.uri], isLate)
}
