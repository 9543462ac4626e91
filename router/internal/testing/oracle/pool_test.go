package oracle

import (
	"fmt"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// refusedByQueue is the outcome of a call that has waited as long as spec.queue allows.
const refusedByQueue = "refused"

func TestPoolUnderOverload(t *testing.T) {
	mostWorkers := testrun.ByLevel(10, 10, 500)
	for _, seed := range testrun.Seeds(t, 0, 6, 20) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) { testPool(t, seed, generatePool(seed, mostWorkers)) })
		t.Run(fmt.Sprint("uneven-", seed), func(t *testing.T) { testPool(t, seed, generateUnevenPool(seed, mostWorkers)) })
	}
}

func testPool(t *testing.T, seed uint64, p *poolPlan) {
	t.Parallel()
	t.Logf("%s\n%v", testrun.Replay(t, seed), p)
	routertest.Run(t, routertest.Config{Replicas: 3, Seed: seed, Documents: p.documents()}, func(t *testing.T, c *routertest.Cluster) {
		c.Net.SetDelay(p.roundTrip/2, 100*time.Microsecond)
		r := &poolRun{poolPlan: p, t: t, cluster: c, calls: make([]poolCall, len(p.arrivals))}
		r.runScenario()
		r.mu.Lock()
		defer r.mu.Unlock()
		r.checkCalls()
		r.checkOrder()
		switch {
		case p.uneven:
			r.checkShares()
		case p.judged:
			r.checkTargets()
		}
	})
}

// poolRun runs a poolPlan on three routers.
type poolRun struct {
	*poolPlan
	t       *testing.T
	cluster *routertest.Cluster

	mu    sync.Mutex
	start time.Time
	// calls records what happened to each planned call. It has the same indexes as arrivals.
	calls []poolCall
}

type poolCall struct {
	// worker is the worker that ran the call, or nil. ran is the time of that run.
	worker   *workerPlan
	ran      span
	declined bool
	// outcome is how the call ended, or empty if it has no answer yet.
	outcome  string
	answered time.Duration
}

func (r *poolRun) now() time.Duration { return time.Since(r.start) }

func poolURI(procedure int) string { return fmt.Sprint("pool.work", procedure) }

func (r *poolRun) runScenario() {
	var workers, before, after []*wamptest.Client
	for i := range r.workers {
		workers = append(workers, r.startWorker(&r.workers[i]))
	}
	for _, replica := range r.callers {
		caller := r.cluster.Join(replica)
		before = append(before, caller)
		if r.losesRouter(replica) {
			caller = r.cluster.Join(0)
		}
		after = append(after, caller)
	}
	time.Sleep(2 * time.Second) // Give the routers time to elect the active instance, if the policy needs one.
	r.mu.Lock()
	r.start = time.Now()
	r.mu.Unlock()
	time.AfterFunc(r.fault.after, func() {
		switch {
		case r.fault.kind == drain:
			r.cluster.Drain(r.fault.replica)
		case r.fault.kind == kill:
			r.cluster.Kill(r.fault.replica)
		case r.fault.kind == workerCrash && len(workers) > 1:
			workers[1].Kill()
		}
	})
	for number, a := range r.arrivals {
		time.Sleep(a.at - r.now())
		if a.at < r.fault.after {
			r.call(before[a.caller], number)
		} else {
			r.call(after[a.caller], number)
		}
	}
	time.Sleep(r.timeout + slack)
}

func (r *poolRun) call(caller *wamptest.Client, number int) {
	options := map[string]any{"rkey": strconv.Itoa(number % 50)}
	_, answer := caller.StartOptions(poolURI(r.arrivals[number].procedure), options, nil, strconv.Itoa(number))
	go func() {
		select {
		case m := <-answer:
			r.noteAnswer(&r.calls[number], m)
		case <-r.t.Context().Done():
		}
	}()
}

func (r *poolRun) noteAnswer(c *poolCall, m *wamptest.Message) {
	r.mu.Lock()
	defer r.mu.Unlock()
	c.answered = r.now()
	switch {
	case m == nil:
	case m.Type == wamp.Result:
		c.outcome = succeeded
	case m.URI == wamp.ErrTimeout && m.Kwargs[wampext.NotExecutedKey] == true:
		c.outcome = refusedByQueue
	default:
		c.outcome = m.URI
	}
}

// startWorker connects a worker. The worker ignores INTERRUPT, like a callee that runs each call in a thread.
func (r *poolRun) startWorker(w *workerPlan) *wamptest.Client {
	client := r.cluster.Join(w.replica)
	running := 0
	handle := func(m *wamptest.Message) {
		r.mu.Lock()
		defer r.mu.Unlock()
		number, _ := strconv.Atoi(m.Args[0].(string))
		c := &r.calls[number]
		if w.broken && r.defect == declines {
			c.declined = true
			client.Fail(m, wamp.ErrUnavailable)
			return
		}
		if c.worker != nil {
			r.t.Errorf("call %d runs twice", number)
		}
		work := w.slowness * r.arrivals[number].work
		c.worker = w
		c.ran = span{r.now(), r.now() + work}
		if w.broken {
			if r.defect == raises {
				client.Fail(m, brokenURI)
			}
			return
		}
		running++
		if running > r.limit {
			r.t.Errorf("a worker runs %d calls at %v, want at most %d", running, r.now(), r.limit)
		}
		time.AfterFunc(work, func() {
			r.mu.Lock()
			running--
			r.mu.Unlock()
			client.Yield(m)
		})
	}
	for procedure := range r.procedures {
		if _, err := client.Register(poolURI(procedure), nil, handle); err != nil {
			r.t.Fatal(err)
		}
	}
	return client
}

// checkCalls checks the properties of each call's answer that hold for every policy.
func (r *poolRun) checkCalls() {
	for number, c := range r.calls {
		a := r.arrivals[number]
		took := c.answered - a.at
		endedBeforeFault := c.outcome != "" && c.answered < r.fault.after
		disturbed := r.fault.kind != "" && !endedBeforeFault && (a.at < r.steady.from || !r.judged) || c.worker != nil && !c.worker.healthy()
		switch {
		case c.outcome == "" && (a.at >= r.fault.after || !r.losesRouter(r.callers[a.caller])):
			r.t.Fatalf("call %d at %v has no answer", number, a.at)
		case c.outcome == refusedByQueue && c.worker != nil:
			r.t.Fatalf("call %d at %v was refused and has run", number, a.at)
		case c.outcome == refusedByQueue && (took < r.wait-10*ms || took > r.wait+100*ms && !disturbed):
			r.t.Fatalf("call %d at %v was refused after %v, want %v", number, a.at, took, r.wait)
		case c.outcome != refusedByQueue && c.outcome != succeeded && !disturbed:
			r.t.Fatalf("call %d at %v ended in %s after %v, want success or a refusal; it began to run at %v", number, a.at, c.outcome, took, c.ran.from)
		}
	}
}

// checkOrder checks the order guarantee P7. It exempts declined calls, and calls that overtake a returned call in transit.
func (r *poolRun) checkOrder() {
	type path struct {
		caller, procedure int
		moved             bool
		worker            *workerPlan
	}
	latest := map[path]int{}
	for number, c := range r.calls {
		a := r.arrivals[number]
		if c.worker == nil || c.declined {
			continue
		}
		way := path{a.caller, a.procedure, a.at >= r.fault.after, c.worker}
		earlier, ok := latest[way]
		if ok && r.calls[earlier].ran.from > c.ran.from && a.at-r.arrivals[earlier].at > transit {
			r.t.Fatalf("call %d at %v has overtaken call %d", number, a.at, earlier)
		}
		latest[way] = number
	}
}

func (r *poolRun) checkTargets() {
	if r.load > 1 {
		r.atLeast(0.95, r.usedCapacity(anyCall), "capacity used by successful calls")
	} else {
		r.atLeast(0.99, r.successes(func(a arrival) bool { return r.steady.has(a.at) }), "successes below the capacity")
	}
	if r.burst {
		r.atLeast(1, r.successes(func(a arrival) bool { return a.at >= r.recovered() }), "successes after the burst")
	}
	for caller := range r.modest {
		r.atLeast(0.99, r.successes(func(a arrival) bool { return a.caller == caller && r.steady.has(a.at) }), "successes of a modest caller")
	}
}

func (r *poolRun) atLeast(want, got float64, what string) {
	if got >= want {
		r.t.Logf("%s: %.1f %%", what, 100*got)
	} else {
		r.t.Errorf("%s: %.1f %%, want at least %.0f %%", what, 100*got, 100*want)
	}
}

func anyCall(arrival) bool { return true }

// usedCapacity returns the fraction of the healthy workers' time that went to the selected calls that succeeded, while the load
// was steady.
func (r *poolRun) usedCapacity(selects func(arrival) bool) float64 {
	var used, available time.Duration
	for number, c := range r.calls {
		if c.outcome == succeeded && c.worker.healthy() && selects(r.arrivals[number]) {
			freed := c.ran.to + r.excusedTransit(number)
			used += max(0, min(freed, r.steady.to)-max(c.ran.from, r.steady.from))
		}
	}
	for _, w := range r.workers {
		if w.healthy() {
			available += time.Duration(r.limit) * (r.steady.to - r.steady.from)
		}
	}
	return float64(used) / float64(available)
}

// excusedTransit returns the network delay of a call that counts as used capacity, because a worker cannot avoid it. It
// is 0 for long calls on a fast network.
func (r *poolRun) excusedTransit(number int) time.Duration {
	switch {
	case !r.uneven && r.roundTrip < ms:
		return 0
	case r.callers[r.arrivals[number].caller] == r.calls[number].worker.replica:
		return r.overhead() - r.roundTrip // Caller and worker share a router, so the credit needs no round trip.
	}
	return r.overhead()
}

// successes returns the fraction of the selected calls that succeeded. Calls that a broken worker got do not count.
func (r *poolRun) successes(selects func(arrival) bool) float64 {
	var all, good float64
	for number, c := range r.calls {
		if selects(r.arrivals[number]) && (c.worker == nil || !c.worker.broken) {
			all++
			if c.outcome == succeeded {
				good++
			}
		}
	}
	return good / all
}
