package oracle

import (
	"cmp"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
)

// defect is the way in which a broken worker fails each call.
type defect string

const (
	hangs    defect = "hangs"
	raises   defect = "raises"
	declines defect = "declines"

	brokenURI = "pool.error.broken"
	// workerCrash is a kind of fault that only the pool tests inject.
	workerCrash faultKind = "crash of a worker"
	// settlingTime is how long after a fault the pool is not expected to meet its targets.
	settlingTime = 3 * time.Second
)

// poolPlan describes a pool of workers with spec.queue, and an open-loop load of calls. It meets the preconditions of
// the capacity and fairness targets: a call takes at most a quarter of its timeout, and within the allowed wait the
// pool can finish ten calls, and five calls of each caller.
type poolPlan struct {
	// policy holds the fields invoke and selection. judged is true if the capacity and fairness targets apply to that policy.
	policy string
	judged bool
	// procedures is the number of procedures, and limit the number of concurrent calls of a worker. With several
	// procedures, the limit is declared as instanceConcurrency.
	procedures, limit int
	workers           []workerPlan
	defect            defect

	// mean is the duration of a call at a normal worker, and longest that of the longest call at the slowest one.
	mean, longest time.Duration
	mixed         bool
	wait, timeout time.Duration
	// load is the call rate as a multiple of capacity. capacity is the calls per second that the healthy workers can answer.
	load, capacity float64
	burst          bool

	// callers holds the router of each caller. The first modest of these callers use only half of their fair share.
	// Without fairness, modest is 0.
	callers []int
	modest  int
	// sharesTime is true for queue.share: Time. uneven is true for a plan from generateUnevenPool.
	sharesTime, uneven bool
	// roundTrip is the network's round-trip time, without jitter.
	roundTrip time.Duration

	fault fault
	// steady is the measured interval. It begins when the full load has filled the queues.
	steady   span
	arrivals []arrival
}

type workerPlan struct {
	replica int
	// slowness multiplies the duration of each call.
	slowness       time.Duration
	broken, leaves bool
}

func (w workerPlan) healthy() bool { return !w.broken && !w.leaves }

type arrival struct {
	at, work          time.Duration
	caller, procedure int
}

// generatePool returns the plan of a seed, with at most the given number of workers.
func generatePool(seed uint64, maxWorkers int) *poolPlan {
	g := &generator{rng: rand.New(rand.NewPCG(seed, 1))}
	p := &poolPlan{
		policy: pick(g, "roundrobin", "random"), judged: true, procedures: pick(g, 1, 1, 1, 3),
		mean: pick(g, 100*ms, 300*ms, 1000*ms), mixed: g.oneIn(2),
		load: pick(g, 0.5, 1.2, 1.2, 1.5, 2, 5, 10), burst: g.oneIn(4),
	}
	switch g.rng.IntN(6) {
	case 0:
		p.policy += pick(g, ", rotation: Replica", ", selection: {by: LeastBusy}", ", selection: {by: LocalFirst}")
	case 1:
		p.policy = pick(g, "single", "first", "last", "random, selection: {by: Key}", "roundrobin, selection: {by: Key, whenBusy: Wait}")
		p.judged = false
	}
	p.addWorkers(g, min(maxWorkers, pick(g, 1, 2, 4, 4, 10, 10, 40, 150, 500)))
	if p.procedures == 1 && g.oneIn(2) {
		p.modest = 1 + g.rng.IntN(3)
	}
	spread := pick(g, []int{0, 1, 2}, []int{0, 0, 0, 0, 1, 2}, []int{1, 2, 2, 2}, []int{1})
	for range p.modest + pick(g, 1, 3, 9) {
		p.callers = append(p.callers, pick(g, spread...))
	}
	p.setTimes(g)
	p.addArrivals(g)
	p.sharesTime = g.oneIn(2)
	p.roundTrip = roundTripOf(seed)
	return p
}

func roundTripOf(seed uint64) time.Duration {
	if seed%2 == 0 {
		return 2 * ms
	}
	return 200 * time.Microsecond
}

// overhead returns the longest time for which a call occupies a worker's concurrency slot without running: one round
// trip for its credit, and one to reach the worker.
func (p *poolPlan) overhead() time.Duration { return 2 * p.roundTrip }

func (p *poolPlan) addWorkers(g *generator, workers int) {
	if p.policy == "single" {
		workers = 1
	}
	p.limit = 1
	if workers <= 40 {
		p.limit = pick(g, 1, 1, 2, 8)
	}
	if workers >= 4 && p.judged {
		p.defect = pick(g, "", "", "", hangs, raises, declines)
	}
	// The fault never hits router 0, so that the first worker, which is connected there, stays healthy.
	p.fault = fault{kind: pick(g, "", "", "", workerCrash, drain, kill), replica: 1 + g.rng.IntN(2)}
	slowness := pick[time.Duration](g, 1, 1, 2)
	p.longest = slowness * p.mean * 11 / 10
	if p.mixed {
		p.longest *= 3
	}
	for i := range workers {
		w := workerPlan{replica: i % 3, slowness: 1, broken: p.defect != "" && i%20 == 3}
		if i%4 == 2 {
			w.slowness = slowness
		}
		w.leaves = p.fault.kind == workerCrash && i == 1 || p.losesRouter(w.replica)
		if w.healthy() {
			p.capacity += float64(p.limit) / (w.slowness * p.mean).Seconds()
		}
		p.workers = append(p.workers, w)
	}
}

func (p *poolPlan) losesRouter(replica int) bool {
	return (p.fault.kind == drain || p.fault.kind == kill) && p.fault.replica == replica
}

// timeFor returns how long the pool needs for a number of calls.
func (p *poolPlan) timeFor(calls int) time.Duration {
	return time.Duration(float64(calls)/p.capacity*float64(time.Second)).Truncate(ms) + ms
}

// reliableTimeFor returns a time in which the pool nearly always finishes a number of calls; timeFor is only the mean.
// Calls end independently of each other, so in a large pool the number that end in a short time has a Poisson
// distribution. The margin is three standard deviations, and less for a small pool, which is more regular.
func (p *poolPlan) reliableTimeFor(calls int) time.Duration {
	variance := min(calls, len(p.workers)*p.limit-1)
	return p.timeFor(calls + int(math.Ceil(3*math.Sqrt(float64(variance)))))
}

func (p *poolPlan) setTimes(g *generator) {
	p.wait = p.timeFor(10)
	measured := p.timeFor(300)
	if p.modest > 0 {
		p.wait = max(p.wait, p.reliableTimeFor(5*len(p.callers)))
		measured = p.timeFor(300 * 2 * len(p.callers) / p.modest)
	}
	p.timeout = max(4*p.longest, 2*p.wait)
	if g.oneIn(2) {
		p.wait = p.timeout / 2
	}
	filled := 2 * p.longest
	if p.load > 1 {
		filled += time.Duration(float64(p.wait) / (p.load - 1))
	}
	p.steady.from = filled
	if p.fault.kind != "" {
		p.fault.after = filled
		p.steady.from += p.longest + settlingTime
	}
	p.steady.to = p.steady.from + max(measured, p.timeout)
}

func (p *poolPlan) addArrivals(g *generator) {
	anyOther := func() int { return p.modest + g.rng.IntN(len(p.callers)-p.modest) }
	modestLoad := 0.5 / float64(len(p.callers))
	for caller := range p.modest {
		p.offer(g, span{0, p.steady.to}, modestLoad, func() int { return caller })
	}
	// The load starts at no more than the capacity. Workers that began at the same moment would also finish together,
	// and no waiting call could start in between.
	p.offer(g, span{0, p.mean}, min(p.load, 1)-float64(p.modest)*modestLoad, anyOther)
	p.offer(g, span{p.mean, p.steady.to}, p.load-float64(p.modest)*modestLoad, anyOther)
	if p.burst {
		p.offer(g, span{p.steady.to, p.recovered() + p.timeFor(100)}, 0.3, anyOther)
	}
	slices.SortStableFunc(p.arrivals, func(a, b arrival) int { return cmp.Compare(a.at, b.at) })
}

// recovered returns the time from which calls must succeed again after a burst.
func (p *poolPlan) recovered() time.Duration { return p.steady.to + p.wait + p.longest }

// offer adds calls at random times. Each group of five has exactly the planned rate and mean duration, so that even a short run
// has the load of its plan.
func (p *poolPlan) offer(g *generator, during span, load float64, caller func() int) {
	works := slices.Repeat([]time.Duration{p.mean}, 5)
	if p.mixed {
		works = append(slices.Repeat([]time.Duration{p.mean / 2}, 4), 3*p.mean)
	}
	period := time.Duration(float64(len(works)) / (load * p.capacity) * float64(time.Second))
	for from := during.from; from < during.to; from += period {
		for _, work := range works {
			at := from + time.Duration(g.rng.Int64N(int64(period)))
			if at < during.to {
				p.arrivals = append(p.arrivals, arrival{at, g.between(work*9/10, work*11/10), caller(), g.rng.IntN(p.procedures)})
			}
		}
	}
}

func (p *poolPlan) fields() string {
	queue := ""
	if p.wait < p.timeout/2 {
		queue = fmt.Sprintf("timeout: %v, ", p.wait)
	}
	if p.sharesTime {
		queue += "share: Time, "
	}
	if p.modest > 0 && p.procedures == 1 {
		queue += "fairness: {by: Session}"
	}
	limit := "concurrency"
	if p.procedures > 1 {
		limit = "instanceConcurrency"
	}
	remedy := map[defect]string{raises: ", outlierDetection: {errors: [" + brokenURI + "]}", declines: ", reroute: true"}[p.defect]
	if p.defect == declines && len(p.workers) > 40 {
		// Eject the declining workers. Otherwise each waiting call tries each of them, and a run takes minutes.
		remedy += ", outlierDetection: {}"
	}
	return fmt.Sprintf("invoke: %s, %s: %d, timeout: %v, queue: {%s}%s", p.policy, limit, p.limit, p.timeout, queue, remedy)
}

func (p *poolPlan) documents() string {
	return routertest.OpenRealm + routertest.Service("pool", p.fields())
}

func (p *poolPlan) String() string {
	return fmt.Sprintf("%s; %d workers, defect %q, fault %q; %d calls of %v (mixed: %v) at load %v (burst: %v); callers at %v, %d modest; round trip %v",
		p.fields(), len(p.workers), p.defect, p.fault.kind, len(p.arrivals), p.mean, p.mixed, p.load, p.burst, p.callers, p.modest, p.roundTrip)
}
