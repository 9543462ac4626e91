package opencalls

import (
	"context"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/goleak"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

const ms = time.Millisecond

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

var (
	fast   = speed{name: "fast", from: 2 * ms, to: 20 * ms}
	speeds = []speed{
		fast,
		{name: "steady", from: 400 * ms, to: 400 * ms},
		{name: "slow", from: 1500 * ms, to: 3000 * ms},
		{name: "mixed", from: 1500 * ms, to: 3000 * ms, cached: 0.5},
	}
)

func pick[T any](random *rand.Rand, choices ...T) T { return choices[random.IntN(len(choices))] }

// generate returns a scenario whose healthy clients need at most a minute of the procedure's time.
func generate(seed uint64) scenario {
	random := rand.New(rand.NewPCG(seed, 1))
	s := scenario{
		seed:      seed,
		workers:   pick(random, 1, 4, 50, parallel, parallel, parallel),
		speed:     pick(random, speeds...),
		burst:     pick(random, 10, 100, 1000),
		burstAt:   pick(random, 0, 8*time.Second),
		every:     pick(random, 750*ms, 3*time.Second),
		failing:   pick(random, 0, 10, 50, 300),
		failingAt: pick(random, 0, 4*time.Second),
		refusal:   pick(random, 3*time.Second, 4500*ms, hangs),
		lasts:     45 * time.Second,
		deadline:  20 * time.Minute,
	}
	if s.workers != parallel {
		s.burst = min(s.burst, int(time.Minute/s.speed.to)*s.workers)
		s.failing = min(s.failing, s.workers/2)
		s.every = max(s.every, 2*s.speed.to/time.Duration(s.workers))
	}
	return s
}

// capacityFoundAt returns the time by which the limit on open calls must have grown enough for a procedure without a queue. Starting
// at the first answer after the load last rose, the limit doubles from initialLimit with each round of answers. Two extra rounds are
// tolerated.
func capacityFoundAt(s scenario, o *outcome) time.Duration {
	risen := s.burstAt
	round := s.speed.to
	if s.failing > 0 {
		risen = max(risen, s.failingAt)
		round = max(round, s.every)
		if s.refusal != hangs {
			round = max(round, s.refusal)
		}
	}
	first, _ := slices.BinarySearch(o.answers, risen+100*ms)
	doublings := math.Ceil(math.Log2(max(1, float64(s.burst+s.failing)/initialLimit)))
	return o.answers[min(first, len(o.answers)-1)] + time.Duration(doublings+2)*round
}

func check(t *testing.T, s scenario) outcome {
	t.Helper()
	o := simulate(t, s)
	if o.admitted != o.healthy {
		t.Fatalf("%d of %d healthy clients were admitted: %v", o.admitted, o.healthy, s)
	}
	found := capacityFoundAt(s, &o)
	for _, a := range o.attempts {
		if !a.asked && o.answeredBefore(a.ended) {
			t.Fatalf("a client was refused at %v, although the procedure answers others: %v", a.ended, s)
		}
		if s.workers == parallel && a.arrived+a.waited > max(a.arrived, found)+time.Second {
			t.Fatalf("a client that arrived at %v waited %v, want no waiting after %v: %v", a.arrived, a.waited, found, s)
		}
	}
	return o
}

func TestHealthyClientsInGeneratedScenarios(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	for seed := range uint64(120) {
		t.Run(strconv.FormatUint(seed, 10), func(t *testing.T) { check(t, generate(seed)) })
	}
}

func TestClientsThatShareASubject(t *testing.T) {
	for seed := range uint64(40) {
		s := generate(seed)
		s.oneSubject = true
		t.Run(strconv.FormatUint(seed, 10), func(t *testing.T) { check(t, s) })
	}
	s := scenario{oneSubject: true, speed: fast, failing: 50, refusal: hangs, every: 7 * time.Second, lasts: 30 * time.Second, deadline: time.Minute}
	for _, a := range simulate(t, s).attempts {
		if !a.admitted || a.waited > time.Second {
			t.Fatalf("a login ended as %+v, want it admitted after a wait of at most 1s: %v", a, s)
		}
	}
}

func TestLargeFleetAtAParallelProcedure(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	check(t, scenario{speed: speeds[2], burst: 10_000, deadline: time.Minute})
	check(t, scenario{speed: fast, burst: 5000, failing: 5000, refusal: hangs, every: time.Second, lasts: 15 * time.Second, deadline: time.Minute})
}

// An occasional healthy client is admitted quickly, although the procedure has long been silent because all other clients' calls
// hang.
func TestRareHealthyClientAmongHangingOnes(t *testing.T) {
	for _, failing := range []int{20, 50, 1000} {
		for _, every := range []time.Duration{2 * time.Second, 13 * time.Second} {
			s := scenario{speed: fast, failing: failing, refusal: hangs, every: every, lasts: 30 * time.Second, deadline: time.Minute}
			for _, a := range simulate(t, s).attempts {
				if !a.admitted || a.waited > time.Second {
					t.Fatalf("a login ended as %+v, want it admitted after a wait of at most 1s: %v", a, s)
				}
			}
		}
	}
}

func TestStormEndsWithAboutOneRequestForEachClient(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	for _, c := range []struct {
		workers, clients int
		// A call takes the time each, give or take spread.
		each, spread, stall time.Duration
	}{
		{workers: 1, clients: 10, each: 400 * ms},
		{workers: 1, clients: 300, each: 500 * ms},
		{workers: 1, clients: 1500, each: 10 * ms},
		{workers: 1, clients: 10_000, each: 2 * ms},
		{workers: 1, clients: 1000, each: 20 * ms, stall: 12 * time.Second},
		// Calls of exactly one second would put answers, probes and timeouts on the same instant, in the scheduler's order.
		{workers: 4, clients: 300, each: time.Second, spread: time.Microsecond},
		{workers: 50, clients: 1000, each: 2 * time.Second},
	} {
		work := c.each * time.Duration(c.clients) / time.Duration(c.workers)
		s := scenario{
			workers: c.workers, speed: speed{from: c.each - c.spread, to: c.each + c.spread}, burst: c.clients,
			stallAt: time.Second, stall: c.stall, deadline: 10 * time.Minute,
		}
		o := check(t, s)
		if o.requests > c.clients*6/5 || o.lastAdmission() > c.stall+work*6/5+2*callTimeout {
			t.Errorf("the storm took %d requests and %v, want both within about 20%% of the minimum: %v", o.requests, o.lastAdmission(), s)
		}
	}
}

func TestGroupIsNotLockedOutByTheHangingCallsOfAnother(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var limits Limits
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		hang := func(from int) {
			for i := range 100 {
				go func() {
					_, _ = limits.Begin(ctx, Call{Group: "troubled", Subject: strconv.Itoa(from + i), SilenceTimeout: time.Hour})
				}()
			}
			synctest.Wait()
		}
		hang(0)
		time.AfterFunc(ms, func() { hang(100) })
		began := time.Now()
		_, err := limits.Begin(ctx, Call{Group: "healthy", Subject: "healthy", SilenceTimeout: callTimeout})
		if err != nil || time.Since(began) > time.Second {
			t.Errorf("the call began after %v with the error %v, want at most 1s and no error", time.Since(began), err)
		}
	})
}
