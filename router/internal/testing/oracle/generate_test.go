package oracle

import (
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// generator builds a random application from workloads that share a few client programs. Each workload sets only the
// procedure fields that it depends on, and leaves the rest random.
type generator struct {
	*plan
	rng      *rand.Rand
	services []*program
}

// light and heavy list the workloads. An application may combine several light workloads, but has at most one heavy
// workload.
var (
	light = []func(*generator){
		(*generator).mixed, (*generator).nested, (*generator).busyService, (*generator).longJob,
		(*generator).cancellations, (*generator).uploads, (*generator).visitors,
	}
	heavy = []func(*generator){
		(*generator).fanOut, (*generator).backlog, (*generator).largePayloads, (*generator).streams,
		(*generator).crowd, (*generator).overload,
	}
)

// newGenerator returns a generator whose plan has services and faults, but no workload yet.
func newGenerator(seed uint64) *generator {
	g := &generator{plan: &plan{seed: seed, allSides: seed%3 == 0}, rng: rand.New(rand.NewPCG(seed, 0))}
	for range 3 + g.rng.IntN(4) {
		g.services = append(g.services, g.program())
	}
	for range 1 + g.rng.IntN(2) {
		g.faults = append(g.faults, fault{
			kind: pick(g, drain, drain, drain, kill, kill, pause, split), replica: g.rng.IntN(3),
			after: g.between(100*ms, 1200*ms), lasts: g.between(100*ms, 2500*ms),
		})
	}
	return g
}

func generate(seed uint64) *plan {
	g := newGenerator(seed)
	if first := int(seed % uint64(len(light)+len(heavy))); first < len(light) {
		light[first](g)
	} else {
		heavy[first-len(light)](g)
	}
	for range g.rng.IntN(3) {
		pick(g, light...)(g)
	}
	if g.oneIn(2) {
		g.misbehave()
	}
	g.vary()
	return g.plan
}

func pick[T any](g *generator, from ...T) T { return from[g.rng.IntN(len(from))] }

func (g *generator) oneIn(n int) bool { return g.rng.IntN(n) == 0 }

func (g *generator) between(least, most time.Duration) time.Duration {
	return (least + time.Duration(g.rng.Int64N(int64(most-least)))).Truncate(ms)
}

func (g *generator) service() *program { return pick(g, g.services...) }

func (g *generator) program() *program {
	p := &program{
		number: len(g.programs), replica: g.rng.IntN(3), reconnect: g.between(ms, 500*ms),
		format: pick(g, wamp.MessagePack, wamp.MessagePack, wamp.CBOR, wamp.JSON),
	}
	g.programs = append(g.programs, p)
	return p
}

// procedure adds a procedure with random fields. If no callees are given, it picks some of the services.
func (g *generator) procedure(name string, callees ...*program) *procedure {
	if callees == nil {
		for _, i := range g.rng.Perm(len(g.services))[:1+g.rng.IntN(3)] {
			callees = append(callees, g.services[i])
		}
	}
	p := &procedure{
		uri: fmt.Sprintf("app.%s%d", name, len(g.procedures)), callees: callees,
		invoke:      pick(g, "roundrobin", "roundrobin", "roundrobin", "random", "first", "last"),
		concurrency: pick(g, 0, 0, 1, 2, 10), calleeLimits: g.oneIn(3),
		hold: pick(g, 0, 1000*ms, 5000*ms), timeout: pick(g, 0, 0, 0, 2000*ms),
		idempotent: g.oneIn(3), outliers: g.oneIn(4), localRotation: g.oneIn(5),
	}
	if len(callees) == 1 && g.oneIn(3) {
		p.invoke = "single"
	}
	if p.shared() {
		p.selection = pick(g, "", "", "", "LeastBusy", "LeastBusy", "Key", "Key", "LocalFirst")
		p.keyWaits = g.oneIn(2) && p.selection == "Key"
	}
	for _, callee := range callees {
		callee.offers = append(callee.offers, offer{procedure: p})
	}
	g.procedures = append(g.procedures, p)
	return p
}

func (g *generator) job(caller *program, p *procedure, at, work time.Duration) *job {
	j := &job{number: len(g.jobs), caller: caller, procedure: p, at: at, work: work}
	if p.selection == "Key" {
		j.key = pick(g, "", "alice", "bob", "carol")
	}
	g.jobs = append(g.jobs, j)
	return j
}

// vary randomizes the options that no workload depends on.
func (g *generator) vary() {
	declining := map[*procedure]bool{}
	for _, p := range g.procedures {
		p.uri += "x" // The suffix ensures that no URI is a prefix of another.
		p.prefix, p.discloses = g.oneIn(4), g.oneIn(3)
		p.failover = (p.invoke == "first" || p.invoke == "single") && g.oneIn(2)
		declining[p] = !p.outliers && g.oneIn(4)
	}
	for _, j := range g.jobs {
		if declining[j.procedure] && j.pieces == 0 && g.oneIn(8) {
			j.declines = pick(g, 1, 1, 2)
		}
	}
}

// misbehave makes services leave, stall, register late and unregister.
func (g *generator) misbehave() {
	for _, p := range g.services {
		at := g.between(100*ms, 2500*ms)
		switch g.rng.IntN(6) {
		case 0:
			p.leaves, p.crashes = at, g.oneIn(2)
		case 1:
			p.stalls = span{at, at + g.between(100*ms, 2000*ms)}
		}
		for i := range p.offers {
			switch at := g.between(100*ms, 2500*ms); g.rng.IntN(6) {
			case 0:
				p.offers[i].from = at
			case 1:
				p.offers[i].until = at
			}
		}
	}
}

// mixed adds short bursts of calls with all options.
func (g *generator) mixed() {
	p := g.procedure("mixed")
	for range 15 {
		caller, at := g.service(), g.between(0, 3000*ms)
		for range 1 + g.rng.IntN(6) {
			j := g.job(caller, p, at, pick(g, 0, 0, 5*ms, 40*ms, 300*ms))
			j.size, j.fails = pick(g, 0, 100, 5000), g.oneIn(15)
			switch g.rng.IntN(8) {
			case 0:
				j.timeout = pick(g, 20*ms, 700*ms)
			case 1:
				j.cancel, j.mode = pick(g, 1, 2*ms, 30*ms, 600*ms), pick(g, "skip", "kill", "killnowait")
			case 2:
				j.stream = 10
			}
		}
	}
}

// nested adds calls whose callees call further procedures, often procedures that they serve themselves.
func (g *generator) nested() {
	chain := []*procedure{g.procedure("outer")}
	if g.oneIn(2) {
		chain = append(chain, g.procedure("middle"))
	}
	chain = append(chain, g.procedure("inner", pick(g, nil, chain[0].callees)...))
	for at := time.Duration(0); at < 4000*ms; at += 80 * ms {
		j := g.job(g.service(), chain[0], at, pick(g, 0, 100*ms))
		for _, p := range chain[1:] {
			j.nested = g.job(nil, p, 0, pick(g, 0, 20*ms))
			j = j.nested
		}
	}
}

// busyService adds a procedure whose only callee always has an outgoing call open.
func (g *generator) busyService() {
	service, caller := g.service(), g.program()
	front, back := g.procedure("front", service), g.procedure("back")
	front.hold, back.concurrency = pick(g, 1000*ms, 2000*ms), 0
	g.faults[0].replica = service.replica
	for at, end := time.Duration(0), pick(g, 5000*ms, 5000*ms, 12000*ms); at < end; at += 150 * ms {
		g.job(service, back, at, 200*ms)
		g.job(caller, front, at, 10*ms)
	}
}

// longJob adds short calls that wait behind a long one.
func (g *generator) longJob() {
	p, caller := g.procedure("job"), g.service()
	p.concurrency = pick(g, 1, 1, 2)
	g.job(caller, p, 0, g.between(2000*ms, 7000*ms))
	for range 12 {
		g.job(caller, p, pick(g, 0, g.between(0, 5000*ms)), 100*ms)
	}
}

// cancellations adds calls that end only by cancellation or timeout. Their procedures have different owners.
func (g *generator) cancellations() {
	for range 3 {
		p := g.procedure("endless")
		for range 4 {
			j := g.job(g.service(), p, g.between(0, 500*ms), forever)
			if after := g.between(100*ms, 5000*ms); g.oneIn(4) {
				j.timeout = after
			} else {
				j.cancel, j.mode = after, pick(g, "kill", "killnowait")
			}
		}
	}
}

// uploads adds overlapping progressive calls.
func (g *generator) uploads() {
	p, caller := g.procedure("upload"), g.service()
	for range 8 {
		j := g.job(pick(g, caller, g.service()), p, g.between(0, 1500*ms), 50*ms)
		j.pieces, j.size = g.rng.IntN(12), pick(g, 10, 2000)
	}
}

// visitors adds short sessions that call right after WELCOME and publish right before GOODBYE.
func (g *generator) visitors() {
	p := g.procedure("visit")
	g.roster = true
	for range 8 {
		visitor := g.program()
		visitor.joins = g.between(ms, 2500*ms)
		visitor.leaves = visitor.joins + g.between(30*ms, 200*ms)
		g.job(visitor, p, visitor.joins, 0)
		g.job(visitor, p, visitor.leaves-1, 50*ms)
	}
}

// fanOut adds a burst of calls to a procedure that the caller serves itself.
func (g *generator) fanOut() {
	worker := g.service()
	p := g.procedure("part", worker)
	p.concurrency = 10
	for range 1100 + g.rng.IntN(200) {
		g.job(worker, p, 200*ms, 0)
	}
}

// backlog adds a burst of calls, the last of which wait more than ten seconds for their callee.
func (g *generator) backlog() {
	p, caller := g.procedure("backlog", g.service()), g.program()
	p.concurrency, p.timeout = 10, 0
	for i := range 1400 {
		if j := g.job(caller, p, 0, 0); i < 120 {
			j.work = 900 * ms
		}
	}
}

// largePayloads fills the connection of a callee that does not read for a while.
func (g *generator) largePayloads() {
	p, caller := g.procedure("large", pick(g, nil, g.services[:1])...), g.service()
	p.concurrency = pick(g, 0, 0, p.concurrency)
	every := pick(g, 0, ms, 25*ms)
	p.callees[0].stalls = span{100 * ms, g.between(500*ms, 1500*ms)}
	for i := range 60 {
		g.job(caller, p, 200*ms+time.Duration(i)*every, 0).size = 100_000
	}
}

// streams adds progressive results for a caller that may stall or be lost, and other calls to the same callee.
func (g *generator) streams() {
	feed, reader := g.service(), g.program()
	tail, echo := g.procedure("tail", feed), g.procedure("echo", feed)
	g.faults[0].replica = reader.replica
	if g.oneIn(2) {
		reader.stalls = span{100 * ms, 3500 * ms}
	}
	j := g.job(reader, tail, 0, forever)
	j.stream, j.cancel, j.mode = 50_000, 4000*ms, "killnowait"
	for at := time.Duration(0); at < 5000*ms; at += 200 * ms {
		g.job(g.service(), echo, at, 0)
	}
}

// crowd adds more waiting calls than fit into the memory of a router.
func (g *generator) crowd() {
	p, replica := g.procedure("crowd", g.service()), g.rng.IntN(3)
	p.concurrency, p.timeout, g.memory = 1, 0, 4<<20
	if g.oneIn(2) {
		p.invoke, p.selection, p.keyWaits = "random", "LeastBusy", false
	}
	g.job(g.program(), p, 0, 2500*ms)
	for range 8 {
		caller := g.program()
		caller.replica, caller.floods = replica, true
		for i := range 35 {
			g.job(caller, p, 50*ms+time.Duration(i)*10*ms, 0).size = 25_000
		}
	}
}

// overload adds more calls than healthy callees can answer within the timeout.
func (g *generator) overload() {
	p, caller := g.procedure("overload", g.services[:3]...), g.program()
	p.concurrency, p.timeout, p.outliers = 2, 1000*ms, true
	for at := time.Duration(0); at < 3000*ms; at += 20 * ms {
		g.job(caller, p, at, 300*ms)
	}
}
