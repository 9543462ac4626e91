package tenure

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// takeCorrectStep takes the next step that a correct election would take for a candidate.
func (w *testCluster) takeCorrectStep(c *candidate) {
	switch {
	case c.phase == registry.Standby:
		w.claim(c)
	case c.phase == registry.Claiming && c.won:
		w.publish(c, registry.Active, c.term)
	case c.phase == registry.Claiming:
		w.countVotes(c)
	case c.phase == registry.HandedOver, !c.node.KeepsMajority(c.id), c.node.impatient && c.node.Suspended(c.id):
		w.publish(c, registry.Standby, 0)
	case !c.node.IsValid(c.id, c.renewal):
		w.renew(c)
	default:
		w.confirmLease(c)
	}
	c.node.flush()
}

// takeArbitraryStep takes a random step for a candidate, regardless of its state.
func (w *testCluster) takeArbitraryStep(c *candidate, random *rand.Rand) {
	switch random.IntN(10) {
	case 0:
		w.claim(c)
	case 1:
		w.countVotes(c)
	case 2:
		w.publish(c, registry.Phase(random.IntN(int(registry.HandedOver)+1)), c.term)
	case 3:
		w.publish(c, registry.Phase(1+random.IntN(2)), w.candidates[random.IntN(len(w.candidates))].term)
	case 4:
		other := electionScopes[random.IntN(len(electionScopes))]
		if other.election == c.election {
			c.electionScope = other
			w.publish(c, c.phase, c.term)
		}
	case 5:
		w.renew(c)
	case 6:
		w.confirmLease(c)
	case 7:
		w.release(c)
	case 8:
		c.node.Forget(c.election)
	default:
		w.publish(c, registry.Standby, 0)
	}
}

// stepWeights holds the weight of each kind of step. Each run draws its own weights, so that some runs have few faults or none of a kind.
type stepWeights struct{ deliver, advance, misbehave, pass, cut, notice, connect, starve, outage, restart int }

func randomStepWeights(random *rand.Rand) stepWeights {
	oneOf := func(weights ...int) int { return weights[random.IntN(len(weights))] }
	return stepWeights{
		deliver: oneOf(100, 400), advance: oneOf(60, 200), misbehave: oneOf(0, 2, 20), pass: oneOf(5, 25),
		cut: oneOf(0, 3, 10), notice: oneOf(5, 50), connect: oneOf(1, 4), starve: oneOf(0, 0, 10), restart: oneOf(0, 0, 3),
		outage: oneOf(0, 0, 10),
	}
}

func (w *testCluster) step(m stepWeights, random *rand.Rand) {
	left := random.IntN(m.deliver + m.advance + m.misbehave + m.pass + m.cut + m.notice + m.connect + m.starve + m.outage + m.restart)
	drawn := func(weight int) bool {
		left -= weight
		return left < 0
	}
	a := w.nodes[random.IntN(len(w.nodes))]
	b := w.nodes[(a.index+1+random.IntN(max(len(w.nodes)-1, 1)))%len(w.nodes)]
	c := w.candidates[random.IntN(len(w.candidates))]
	switch {
	case drawn(m.deliver):
		for range 1 + random.IntN(3) {
			w.deliver(a, b)
			w.judge()
		}
	case drawn(m.advance):
		w.takeCorrectStep(c)
	case drawn(m.misbehave):
		w.takeArbitraryStep(c, random)
	case drawn(m.pass):
		w.advanceTime(time.Duration(1+random.IntN(7)) * 100 * time.Millisecond)
	case drawn(m.cut):
		w.cut(a, b)
	case drawn(m.notice):
		if len(w.removed) > 0 && random.IntN(2) == 0 {
			b = w.removed[random.IntN(len(w.removed))]
		}
		w.noticeBrokenLink(a, b)
	case drawn(m.connect):
		w.connect(a, b)
	case drawn(m.starve):
		a.slow = !a.slow && random.IntN(2) == 0
		w.addTraceLine("r%d is slow: %t", a.index, a.slow)
	case drawn(m.outage):
		w.toggleOutage(a, b)
	case w.now.Sub(w.crashedAt) > honoredLease: // restarts are a lease apart, since P8 covers the loss of only one router that knows a lease
		w.restart(a)
	}
	w.judge()
}

// replaceHolderUnnoticed cuts off the router of the first holder, which does not notice that. The next holder ends its tenure, so
// the other routers would vote for the first holder again. Random faults seldom lead to this worst case of a suspension.
func (w *testCluster) replaceHolderUnnoticed(random *rand.Rand, relinks bool) {
	const maxSteps = 500
	awaitHolder := func(except *node) *candidate {
		for range maxSteps {
			w.step(stepWeights{deliver: 400, advance: 100, pass: 20}, random)
			at := slices.IndexFunc(w.candidates, func(c *candidate) bool { return c.node != except && w.wouldGetCall(c) })
			if at >= 0 {
				return w.candidates[at]
			}
		}
		return nil
	}
	first := awaitHolder(nil)
	if first == nil {
		return
	}
	for _, other := range w.nodes {
		w.cut(first.node, other)
		w.noticeBrokenLink(other, first.node)
	}
	next := awaitHolder(first.node)
	if next == nil {
		return
	}
	w.publish(next, registry.Standby, 0)
	if relinks {
		w.connect(first.node, next.node)
	}
}

// randomLinkTimeout returns a router's timeout for a silent peer: the default, or a random value of up to 5 s.
func randomLinkTimeout(random *rand.Rand) time.Duration {
	if random.IntN(3) == 0 {
		return voteValidAfterHeartbeat
	}
	return time.Duration(8+random.IntN(43)) * 100 * time.Millisecond
}

// randomRun runs random steps from a seed, and returns the final state of the cluster. trace may be nil.
func randomRun(table *registry.Table, seed uint64, trace *[]string) *testCluster {
	const steps = 1500
	random := rand.New(rand.NewPCG(seed, 0))
	w := newTestCluster(table, []int{2, 3, 3, 3, 4, 5}[random.IntN(6)], random.IntN(2) == 0)
	w.trace = trace
	for _, n := range w.nodes {
		n.impatient = random.IntN(4) == 0
		n.wait = randomLinkTimeout(random)
	}
	shrinks := seed%8 < 2
	if shrinks { // let the router that will remain after the scale-down claim first
		w.claim(w.addCandidate(w.nodes[0], 9, electionScope{serviceOne, scopePrefix, 3}))
		for range 100 {
			w.step(stepWeights{deliver: 400, advance: 100}, random)
		}
	}
	for number := range 2 + random.IntN(2) {
		w.addCandidate(w.nodes[random.IntN(len(w.nodes))], number, electionScopes[random.IntN(len(electionScopes))])
	}
	if seed%4 == 0 {
		w.replaceHolderUnnoticed(random, !shrinks)
	}
	m := randomStepWeights(random)
	if shrinks {
		m.restart = 0   // the removal of routers already uses up the loss that P8 covers
		m.misbehave = 0 // a single router needs no votes, so nothing would stop a record that has not won
		w.shrink(m, random)
	}
	for i := 0; i < steps && w.failure == ""; i++ {
		w.step(m, random)
	}
	for _, n := range w.nodes {
		err := Check(n.Ledger)
		if err != nil {
			w.fail("r%d: %v", n.index, err)
		}
	}
	return w
}

// The ledger keeps P8 even if sessions claim any scope at any time and publish arbitrary records, while links pause or break, and
// routers slow down, restart or are removed.
func TestSearchWithRandomFaultsAndElectionsNeverFindsTwoActiveInstances(t *testing.T) {
	t.Parallel()
	table := registry.New()
	leases := 0
	resumed := 0
	seeds := testrun.Seeds(t, 500, 500, 5000)
	for _, seed := range seeds {
		w := randomRun(table, seed, nil)
		leases += w.leases
		resumed += w.resumed
		if w.failure != "" {
			var trace []string
			randomRun(table, seed, &trace)
			t.Fatalf("%s\n%s", testrun.Replay(t, seed), strings.Join(trace, "\n"))
		}
	}
	t.Logf("%d runs with %d leases, and %d terms that went on after a suspension", len(seeds), leases, resumed)
	if resumed < len(seeds)/100 {
		t.Error("too few terms continued after a suspension, want at least one per 100 seeds")
	}
	if leases < len(seeds) {
		t.Error("too few leases were granted, want at least one per seed")
	}
}

// race is two overlapping claims that begin at once, on three routers. Each takes one lease if it wins, and then ends its
// tenure. So the other one can win next, and must wait for the lease.
type race struct {
	*testCluster
	done [2]bool
	// inputs holds, for each router, a hash of the order in which its packets arrived. These orders determine the whole state.
	inputs [3]uint64
}

func newRace(table *registry.Table, linked bool) *race {
	r := &race{testCluster: newTestCluster(table, 3, true)}
	if !linked {
		r.cut(r.nodes[0], r.nodes[1])
		r.noticeBrokenLink(r.nodes[0], r.nodes[1])
		r.noticeBrokenLink(r.nodes[1], r.nodes[0])
	}
	for i, g := range []electionScope{{procedureA, "", 1}, {serviceTwo, scopePrefix, 3}} {
		r.claim(r.addCandidate(r.nodes[i], 0, g))
		r.runCandidate(i)
	}
	return r
}

// runCandidate takes all possible steps for a candidate. The second candidate gives up when its router knows the claim of the first.
func (r *race) runCandidate(i int) {
	c := r.candidates[i]
	for range 5 { // a candidate needs at most five steps: a new term, a count, the activation, a renewal and its answer
		leases := r.leases
		if r.done[i] {
			return
		}
		r.takeCorrectStep(c)
		r.judge()
		_, first := c.node.TenureOf(r.candidates[0].id, r.nodes[0].self)
		if r.leases > leases || (i == 1 && first != nil && c.phase == registry.Claiming) {
			r.done[i] = true
			r.publish(c, registry.Standby, 0)
		}
	}
}

// deliverOnLink delivers a packet on a link, given as 3*from+to.
func (r *race) deliverOnLink(link int) {
	from, to := link/3, link%3
	r.deliver(r.nodes[from], r.nodes[to])
	r.inputs[to] = r.inputs[to]*3 + uint64(from) + 1
	if to < len(r.candidates) {
		r.runCandidate(to)
	}
}

func TestSearchOfAllPacketOrdersNeverFindsTwoOverlappingLeases(t *testing.T) {
	t.Parallel()
	table := registry.New()
	networks := []bool{false}
	if testrun.AtLeast(testrun.Long) {
		networks = append(networks, true)
	}
	for _, linked := range networks {
		seen := map[[3]uint64]bool{}
		leases := 0
		var visit func(path []int)
		visit = func(path []int) {
			r := newRace(table, linked)
			for _, link := range path {
				r.deliverOnLink(link)
			}
			if r.failure != "" {
				t.Fatalf("linked %t, deliveries %v: %s", linked, path, r.failure)
			}
			leases += r.leases
			for link := range 9 {
				from, to := link/3, link%3
				next := r.inputs
				next[to] = next[to]*3 + uint64(from) + 1
				if len(r.nodes[from].links[to].queue) > 0 && !seen[next] {
					seen[next] = true
					visit(append(path, link))
				}
			}
		}
		visit(nil)
		t.Logf("linked %t: %d states", linked, len(seen))
		if leases == 0 {
			t.Errorf("linked %t: no lease was granted", linked)
		}
	}
}
