package simulation

import (
	"sync"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/servicetest"
)

// TestSimulationOfCrashLoops checks that a healthy instance gets the work, however the others fail.
func TestSimulationOfCrashLoops(t *testing.T) {
	t.Parallel()
	var mu sync.Mutex
	var total servicetest.CrashLoopStats
	var played simStats
	seeds := testrun.Seeds(t, 40, 200, 2000)
	failed := eachSeed(t, seeds, &played, func(seed uint64, options ...simOption) *simWorld {
		w, stats := playCrashLoop(t, seed, options...)
		mu.Lock()
		defer mu.Unlock()
		total.Add(stats)
		return w
	})
	t.Logf("%+v in %.1f virtual hours", total, played.Virtual.Hours())
	if !failed && len(seeds) >= 200 && 8*min(total.Crashes, total.JobFailures, total.TakeOvers, total.Failbacks) < len(seeds) {
		t.Error("too few crashes, failed jobs, take-overs or failbacks")
	}
}

func playCrashLoop(t *testing.T, seed uint64, options ...simOption) (*simWorld, servicetest.CrashLoopStats) {
	loop := servicetest.GenerateCrashLoop(seed)
	w := newSimEdits(seed, loop.Scenario, options...)
	s := w.net
	w.trouble = simTrouble{}
	w.size = 1 + s.random.IntN(3)
	s.skew = 0 // over a lease of minutes, the drift of the clocks would exceed the margin that P8 allows
	var world *servicetest.CrashLoopWorld
	w.inBubble(t, func() {
		w.startRouters(loop.Documents(w.size))
		world = loop.Start(w, w.size)
		for s.failed == nil && !world.Done() {
			s.run(s.now.Add(time.Second))
			if w.elapsed() > 20*time.Second { // idle ticks are most of the cost of long timers
				s.tickEvery = 100 * time.Millisecond
				s.checksElection = false
			}
			if w.elapsed() > 3*time.Hour {
				s.fail("the scenario does not end: %v", loop)
			}
		}
	})
	w.stats.Virtual = w.elapsed()
	return w.simWorld, world.Stats
}
