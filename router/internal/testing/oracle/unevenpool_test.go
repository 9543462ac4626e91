package oracle

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"time"
)

const (
	quickCall = 10 * ms
	slowCall  = 100 * quickCall
)

// generateUnevenPool returns a plan with queue.share: Time, in which call durations differ a hundredfold. The queue
// tells the callers apart by session or by procedure. The modest callers make quick calls that use half of their share
// of the time. The others overload the pool, most of them with slow calls.
func generateUnevenPool(seed uint64, maxWorkers int) *poolPlan {
	g := &generator{rng: rand.New(rand.NewPCG(seed, 3))}
	p := &poolPlan{
		policy: pick(g, "roundrobin", "random", "random, selection: {by: LeastBusy}"), judged: true, uneven: true, sharesTime: true,
		procedures: 1, limit: pick(g, 1, 2, 3), modest: pick(g, 1, 1, 2), load: pick(g, 1.5, 3),
		mean: slowCall, longest: slowCall * 3 / 2, roundTrip: roundTripOf(seed),
	}
	for i := range min(maxWorkers, pick(g, 1, 1, 2, 4, 4, 4+maxWorkers/20)) {
		p.workers = append(p.workers, workerPlan{replica: i % 3, slowness: 1})
	}
	places := len(p.workers) * p.limit
	p.capacity = float64(places) / slowCall.Seconds()
	greedy := pick(g, 1, 2, 3, 6)
	spread := pick(g, []int{0, 1, 2}, []int{0, 1, 2}, []int{1, 2, 2, 2}, []int{0}, []int{1})
	for range p.modest + greedy {
		p.callers = append(p.callers, pick(g, spread...))
	}
	if g.oneIn(3) {
		p.procedures = len(p.callers)
	}
	// Make the queue timeout long enough for the pool to finish one slow call for each caller.
	p.wait = max(p.longest, p.reliableTimeFor(len(p.callers)))
	p.timeout = 4 * p.wait
	p.steady.from = 2 * p.wait
	p.steady.to = p.steady.from + max(5*p.wait, p.timeFor(20*len(p.callers)))

	for caller := range p.callers {
		switch {
		case caller < p.modest:
			p.offerTime(g, caller, quickCall, 0.5*float64(places)/float64(len(p.callers)))
		case caller == p.modest+1 && places <= 4 && g.oneIn(2):
			p.offerTime(g, caller, quickCall, 1.2*float64(places)/float64(greedy))
		default:
			p.offerTime(g, caller, slowCall, p.load*float64(places)/float64(greedy))
		}
	}
	slices.SortStableFunc(p.arrivals, func(a, b arrival) int { return cmp.Compare(a.at, b.at) })
	return p
}

// offerTime adds calls that each take about the duration work. Their rate keeps the given number of concurrency slots
// busy on average.
func (p *poolPlan) offerTime(g *generator, caller int, work time.Duration, places float64) {
	period := time.Duration(float64(work+p.overhead()) / places)
	for from := time.Duration(0); from < p.steady.to+p.wait; from += period {
		at := from + time.Duration(g.rng.Int64N(int64(period)))
		p.arrivals = append(p.arrivals, arrival{at, g.between(work/2, work*3/2), caller, caller % p.procedures})
	}
}

// checkShares checks the capacity and fairness targets for a plan from generateUnevenPool.
func (r *poolRun) checkShares() {
	r.atLeast(0.95, r.usedCapacity(anyCall), "capacity used by successful calls")
	for caller := range r.callers {
		if caller < r.modest {
			r.atLeast(0.95, r.successes(func(a arrival) bool { return a.caller == caller && r.steady.has(a.at) }), "successes of a modest caller")
			continue
		}
		used := r.usedCapacity(func(a arrival) bool { return a.caller == caller })
		r.atLeast(0.8, used*float64(len(r.callers)), "time used by a greedy caller, relative to an equal share")
	}
}
