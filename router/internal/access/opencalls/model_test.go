package opencalls

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

const (
	callTimeout = 5 * time.Second
	// parallel, as the value of scenario.workers, means that the procedure handles all calls at once and has no queue.
	parallel = 0
	// hangs is the duration of a call that is never answered.
	hangs = time.Hour
)

// speed is the range of times that a procedure needs for the call of a healthy client.
type speed struct {
	name     string
	from, to time.Duration
	// cached is the probability that a call takes only a millisecond.
	cached float64
}

func (s speed) draw(random *rand.Rand) time.Duration {
	if random.Float64() < s.cached {
		return time.Millisecond
	}
	return s.from + time.Duration(random.Int64N(int64(s.to-s.from)+1))
}

// scenario describes an authenticator procedure and the clients that log in through it. Each client retries a second after a
// failure.
type scenario struct {
	// oneSubject gives all clients the same Call.Subject, so that they differ only in Call.Proof.
	oneSubject bool
	seed       uint64
	workers    int
	speed      speed
	// inCache is the probability that the procedure answers a client of the burst from its cache, without a worker. In addition, one
	// cached client arrives every cachedEvery.
	inCache     float64
	cachedEvery time.Duration
	// losesFirst leaves the first call for each client of the burst unanswered.
	losesFirst bool
	// The clients are divided among 1 + otherRouters routers.
	otherRouters int
	// burst is the number of healthy clients that come at burstAt.
	burst   int
	burstAt time.Duration
	// crowds are further healthy clients, which come to chosen routers.
	crowds []crowd
	// every is the interval at which further healthy clients arrive, one at a time. Zero means that none do.
	every time.Duration
	// failing is the number of clients that arrive at failingAt and are never admitted. refusal is how long the procedure takes to
	// refuse one of them.
	failing   int
	failingAt time.Duration
	refusal   time.Duration
	// At stallAt, the procedure stops starting calls for the duration of stall.
	stallAt, stall time.Duration
	// lasts is when new clients stop arriving and failing clients stop retrying. deadline is when healthy clients give up.
	lasts, deadline time.Duration
}

// crowd is a number of healthy clients that come to one router at once.
type crowd struct {
	router, size int
	at           time.Duration
}

func (s scenario) String() string {
	type fields scenario
	return fmt.Sprintf("%+v", fields(s))
}

// simulatedClient is a client that logs in during a scenario.
type simulatedClient struct {
	id                         string
	limits                     *Limits
	healthy, cached, losesNext bool
}

// attempt is one log-in of a healthy client. Its times count from the start of the scenario.
type attempt struct {
	arrived, ended time.Duration
	// waited is how long Limits.Begin delayed the attempt.
	waited                  time.Duration
	asked, admitted, cached bool
}

// outcome is what happened in a scenario.
type outcome struct {
	attempts []attempt
	// answers lists, in order, when the procedure answered a call before its timeout.
	answers []time.Duration
	// healthy is the number of healthy clients, and admitted is how many of them logged in.
	healthy, admitted int
	// requests counts the procedure's calls for healthy clients that are not cached.
	requests int
}

// simulation runs a scenario. As in a real procedure, a worker finishes a call even after the call has timed out.
type simulation struct {
	scenario
	start time.Time

	mu     sync.Mutex
	random *rand.Rand
	// free has the time at which each worker has finished its calls.
	free []time.Duration
	outcome
}

func simulate(t *testing.T, s scenario) outcome {
	t.Helper()
	sim := &simulation{scenario: s, random: rand.New(rand.NewPCG(s.seed, 0)), free: make([]time.Duration, s.workers)}
	synctest.Test(t, func(t *testing.T) {
		sim.start = time.Now()
		var clients sync.WaitGroup
		routers := make([]Limits, 1+s.otherRouters)
		for i := range routers {
			routers[i].Routers = func() int { return len(routers) }
		}
		come := func(at time.Duration, v simulatedClient) {
			v.limits = cmp.Or(v.limits, &routers[sim.healthy%len(routers)])
			v.id = strconv.Itoa(sim.healthy) + "/" + strconv.FormatUint(sim.random.Uint64(), 36)
			at += sim.jitter()
			if v.healthy {
				sim.healthy++
			}
			clients.Go(func() {
				time.Sleep(at)
				sim.client(t.Context(), &v)
			})
		}
		sim.mu.Lock()
		for range s.failing {
			come(s.failingAt, simulatedClient{})
		}
		for range s.burst {
			come(s.burstAt, simulatedClient{healthy: true, cached: s.inCache > 0 && sim.random.Float64() < s.inCache, losesNext: s.losesFirst})
		}
		for _, c := range s.crowds {
			for range c.size {
				come(c.at, simulatedClient{healthy: true, limits: &routers[c.router]})
			}
		}
		for at := s.every; s.every > 0 && at < s.lasts; at += s.every {
			come(at, simulatedClient{healthy: true})
		}
		for at := s.cachedEvery; s.cachedEvery > 0 && at < s.lasts; at += s.cachedEvery {
			come(at, simulatedClient{healthy: true, cached: true})
		}
		sim.mu.Unlock()
		clients.Wait()
	})
	return sim.outcome
}

func (sim *simulation) now() time.Duration { return time.Since(sim.start) }

// jitter returns a random delay, which orders clients that arrive together. mu must be held.
func (sim *simulation) jitter() time.Duration {
	return time.Duration(sim.random.Int64N(int64(100 * time.Millisecond)))
}

func (sim *simulation) client(ctx context.Context, v *simulatedClient) {
	until := sim.lasts
	if v.healthy {
		until = sim.deadline
	}
	ctx, cancel := context.WithDeadline(ctx, sim.start.Add(until))
	defer cancel()
	for ctx.Err() == nil {
		a := sim.logIn(ctx, v)
		sim.mu.Lock()
		if v.healthy {
			sim.attempts = append(sim.attempts, a)
		}
		pause := time.Second + sim.jitter()
		sim.mu.Unlock()
		if a.admitted {
			return
		}
		time.Sleep(pause)
	}
}

func (sim *simulation) logIn(ctx context.Context, v *simulatedClient) attempt {
	a := attempt{arrived: sim.now(), cached: v.cached}
	call := Call{Subject: v.id, SilenceTimeout: callTimeout}
	if sim.oneSubject {
		call = Call{Subject: "shared", Proof: v.id, SilenceTimeout: callTimeout}
	}
	end, err := v.limits.Begin(ctx, call)
	a.waited = sim.now() - a.arrived
	a.asked = err == nil
	if a.asked {
		took := sim.ask(v)
		time.Sleep(min(took, callTimeout))
		answered := took < callTimeout
		end(answered)
		a.admitted = answered && v.healthy
		sim.record(answered, a.admitted)
	}
	a.ended = sim.now()
	return a
}

// ask simulates a call of the procedure, and returns the time until its answer.
func (sim *simulation) ask(v *simulatedClient) time.Duration {
	if v.cached {
		return time.Millisecond
	}
	if v.losesNext {
		v.losesNext = false
		return hangs
	}
	sim.mu.Lock()
	defer sim.mu.Unlock()
	work := sim.refusal
	if v.healthy {
		sim.requests++
		work = sim.speed.draw(sim.random)
	}
	if sim.workers == parallel {
		return work
	}
	begins := max(sim.now(), slices.Min(sim.free))
	if begins >= sim.stallAt {
		begins = max(begins, sim.stallAt+sim.stall)
	}
	// A worker abandons a call that hangs after a timeout of its own.
	sim.free[slices.Index(sim.free, slices.Min(sim.free))] = begins + min(work, callTimeout)
	return begins + work - sim.now()
}

func (sim *simulation) record(answered, admitted bool) {
	sim.mu.Lock()
	defer sim.mu.Unlock()
	if answered {
		sim.answers = append(sim.answers, sim.now())
	}
	if admitted {
		sim.admitted++
	}
}

// lastAdmission returns when the last healthy, uncached client was admitted.
func (o *outcome) lastAdmission() time.Duration {
	var last time.Duration
	for _, a := range o.attempts {
		if a.admitted && !a.cached {
			last = max(last, a.ended)
		}
	}
	return last
}

// answeredBefore reports whether the procedure answered any call within callTimeout before the given time.
func (o *outcome) answeredBefore(at time.Duration) bool {
	next, _ := slices.BinarySearch(o.answers, at)
	return next > 0 && at-o.answers[next-1] < callTimeout
}
