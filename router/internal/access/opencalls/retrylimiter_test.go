package opencalls

import (
	"math/rand/v2"
	"strconv"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// generateCached returns a scenario with a burst of logins at a procedure that has a cache, and the time that its workers need for
// the burst.
func generateCached(seed uint64) (scenario, time.Duration) {
	random := rand.New(rand.NewPCG(seed, 2))
	each := pick(random, 5*ms, 20*ms, 200*ms, 500*ms, time.Second)
	spread := pick(random, 0, each/2)
	s := scenario{
		seed:        seed,
		workers:     pick(random, 1, 1, 4, 20),
		speed:       speed{from: each - spread, to: each + spread},
		inCache:     pick(random, 0, 0.1, 0.5),
		cachedEvery: pick(random, 0, 500*ms, 500*ms, 3*time.Second),
	}
	pace := time.Duration(float64(each)*(1-s.inCache)) / time.Duration(s.workers)
	s.burst = min(int(pick(random, 20*time.Second, 90*time.Second)/pace), 3000)
	work := time.Duration(s.burst) * pace
	s.lasts = 4*work + 4*callTimeout
	s.deadline = s.lasts + time.Minute
	return s, work
}

func checkCachedStorm(t *testing.T, s scenario, work time.Duration) {
	t.Helper()
	o := simulate(t, s)
	if o.admitted != o.healthy || o.lastAdmission() > work*5/2+2*callTimeout {
		t.Errorf("%d of %d clients were admitted after %v, want all within about 2.5 times the work of %v: %v",
			o.admitted, o.healthy, o.lastAdmission(), work, s)
	}
}

func TestStormBehindACacheEnds(t *testing.T) {
	for each, burst := range map[time.Duration]int{20 * ms: 1000, 500 * ms: 200} {
		work := each * time.Duration(burst) * 9 / 10
		checkCachedStorm(t, scenario{
			workers: 1, speed: speed{from: each, to: each}, burst: burst, inCache: 0.1, cachedEvery: 500 * ms,
			lasts: 4 * work, deadline: 5 * work,
		}, work)
	}
}

func TestStormBehindACacheEndsAtThreeRouters(t *testing.T) {
	checkCachedStorm(t, scenario{
		workers: 1, speed: speed{from: 20 * ms, to: 20 * ms}, burst: 2000, inCache: 0.5, cachedEvery: 500 * ms, otherRouters: 2,
		lasts: 80 * time.Second, deadline: 100 * time.Second,
	}, 20*time.Second)
}

func TestGeneratedStormsBehindACache(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	for seed := range uint64(40) {
		s, work := generateCached(seed)
		t.Run(strconv.FormatUint(seed, 10), func(t *testing.T) { checkCachedStorm(t, s, work) })
	}
}

// Late answers and timeouts of a procedure without a queue must not hold back the clients that try again.
func TestRetriesAtAParallelProcedureWithACache(t *testing.T) {
	for _, answers := range []speed{fast, {from: 3500 * ms, to: 3500 * ms}, {from: 500 * ms, to: 4500 * ms}, {from: 500 * ms, to: 6 * time.Second}} {
		for _, failing := range []int{0, 50} {
			s := scenario{
				speed: answers, burst: 10, burstAt: 20 * time.Second, losesFirst: true, every: 200 * ms, cachedEvery: 200 * ms,
				failing: failing, refusal: hangs, lasts: 40 * time.Second, deadline: 2 * time.Minute,
			}
			for _, a := range simulate(t, s).attempts {
				if a.arrived > s.burstAt && a.arrived < s.lasts && a.waited > time.Second {
					t.Errorf("a login ended as %+v, want a wait of at most 1s: %v", a, s)
					break
				}
			}
		}
	}
}

// By chance, increasingly slow answers followed by hanging calls can look like a queue at the procedure. The limiter must correct
// that mistake within callTimeout.
func TestMistakenQueueIsSoonDisproved(t *testing.T) {
	for seed := range uint64(20) {
		s := scenario{
			seed: seed, speed: speed{from: 500 * ms, to: 6 * time.Second}, every: time.Second, cachedEvery: 200 * ms,
			burst: 10, burstAt: 20 * time.Second, losesFirst: true, failing: 50, failingAt: 15 * time.Second, refusal: hangs,
			lasts: 40 * time.Second, deadline: 2 * time.Minute,
		}
		for _, a := range simulate(t, s).attempts {
			if a.arrived > s.burstAt && a.arrived < s.lasts && a.waited > callTimeout {
				t.Fatalf("a login ended as %+v, want a wait of at most callTimeout: %v", a, s)
			}
		}
	}
}

// A burst of logins completes at a slow procedure without a queue, although it resembles an overloaded one: a fifth of the calls
// time out, and the other answers arrive later and later.
func TestBurstAtASlowParallelProcedureWithACache(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	for seed := range uint64(6) {
		s := scenario{
			seed: seed, speed: speed{from: 500 * ms, to: 6 * time.Second}, burst: 1000, inCache: 0.1, cachedEvery: 500 * ms,
			failing: 300, refusal: hangs, lasts: 90 * time.Second, deadline: 3 * time.Minute,
		}
		if o := simulate(t, s); o.admitted != o.healthy || o.lastAdmission() > 75*time.Second {
			t.Errorf("%d of %d clients were admitted after %v, want all within 75s: %v", o.admitted, o.healthy, o.lastAdmission(), s)
		}
	}
}
