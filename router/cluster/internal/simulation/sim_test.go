package simulation

import (
	"flag"
	"fmt"
	"reflect"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

var (
	simSeeds = flag.Int("sim.seeds", simDefaultSeeds, "how many seeds the simulation runs")
	simFirst = flag.Uint64("sim.first", 1, "the first seed")
	simTrace = flag.Int("sim.trace", 150, "how many lines of the trace of a failed seed are shown")
	simGoOn  = flag.Bool("sim.goon", false, "go on after a seed failed")
)

// TestSimulation runs clusters of three, five and nine members through crashes, restarts, pauses,
// splits and a steady load of calls and registrations, and checks the promises: one list (P1), one
// rotation (P2), one answer (P3), fast failover (P4), no lost call (P5), splits are healed (P6).
// Seeds run on all processors; each runs alone in one goroutine and goes the same way every time.
func TestSimulation(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(400)) // a world is small, and gone soon
	var total simStats
	var mu sync.Mutex
	failed := map[uint64]string{}
	var next atomic.Uint64
	next.Store(*simFirst)
	end := *simFirst + uint64(*simSeeds)
	var wg sync.WaitGroup
	for range runtime.GOMAXPROCS(0) {
		wg.Go(func() {
			for seed := next.Add(1) - 1; seed < end; seed = next.Add(1) - 1 {
				w := newSimWorld(seed)
				w.play()
				mu.Lock()
				total.add(w.stats)
				if w.net.failed != nil {
					failed[seed] = w.failure()
					if !*simGoOn {
						next.Store(end)
					}
				}
				mu.Unlock()
			}
		})
	}
	wg.Wait()
	t.Logf("%v", &total)
	for i, seed := range slices.Sorted(func(yield func(uint64) bool) {
		for seed := range failed {
			if !yield(seed) {
				return
			}
		}
	}) {
		t.Errorf("%s\nreplay it: make sim SEEDS=1 FIRST=%d", failed[seed], seed)
		if i == 0 {
			t.Log(replay(seed))
		}
	}
	if len(failed) == 0 && *simSeeds >= 200 {
		total.check(t)
	}
}

// Seeds that showed a fault of the protocol which is mended do not fail again. They show it only as long as the
// rest of the simulation is as it was.
func TestSimulationSeedsThatFailed(t *testing.T) {
	t.Parallel()
	for seed, fault := range map[uint64]string{
		21:     "the wait for memory did not count for the hold of a call",
		306385: "an owner gave a place before a healed split had met as a whole",
		309499: "a member was forgotten on an old word of gossip, in the step in which its links broke",
		459358: "a member that had just been met was a witness that another one is gone",
		600464: "a single was confirmed in the moment when an older callee turned up",
		304268: "a turn dealt before a split healed was refused by the claim of who had dealt it",
		475928: "callers went on slowly for a callee elsewhere that was full, after theirs was one of their own replica",
	} {
		w := newSimWorld(seed)
		w.play()
		if w.net.failed != nil {
			t.Errorf("%s\nit was: %s\nreplay it: make sim SEEDS=1 FIRST=%d", w.failure(), fault, seed)
		}
	}
}

// replay runs a failed seed again, with a trace.
func replay(seed uint64) string {
	w := newSimWorld(seed)
	w.net.tracing = true
	w.play()
	again := "it fails again: "
	if w.net.failed == nil {
		again = "IT DOES NOT FAIL AGAIN"
	}
	return fmt.Sprintf("%s%v\n%s", again, w.net.failed, strings.Join(w.net.trace[max(0, len(w.net.trace)-*simTrace):], "\n"))
}

// A seed that fails is of use only if it fails again.
func TestSimulationRepeatsItself(t *testing.T) {
	t.Parallel()
	for seed := uint64(1); seed <= 5; seed++ {
		a, b := newSimWorld(seed), newSimWorld(seed)
		a.net.tracing, b.net.tracing = true, true
		a.play()
		b.play()
		if !slices.Equal(a.net.trace, b.net.trace) || a.stats != b.stats {
			t.Errorf("seed %d went %v, then %v", seed, &a.stats, &b.stats)
			for i := range a.net.trace {
				if i >= len(b.net.trace) || a.net.trace[i] != b.net.trace[i] {
					t.Errorf("they part at line %d: %s", i, a.net.trace[i])
					break
				}
			}
		}
	}
}

func (s *simStats) add(o simStats) {
	sum, more := reflect.ValueOf(s).Elem(), reflect.ValueOf(o)
	for i := range sum.NumField() {
		sum.Field(i).SetInt(sum.Field(i).Int() + more.Field(i).Int())
	}
}

func (s *simStats) String() string {
	var b strings.Builder
	v := reflect.ValueOf(*s)
	for i := range v.NumField() {
		if name := v.Type().Field(i).Name; name == "Virtual" {
			fmt.Fprintf(&b, ", %.1f virtual hours", time.Duration(v.Field(i).Int()).Hours())
		} else {
			fmt.Fprintf(&b, ", %s %d", strings.ToLower(name), v.Field(i).Int())
		}
	}
	return b.String()[2:]
}

// check fails when a fault, or what is to come of it, did not happen.
func (s *simStats) check(t *testing.T) {
	v := reflect.ValueOf(*s)
	for i := range v.NumField() {
		if v.Field(i).Int() == 0 {
			t.Errorf("the simulation does not do what it should: %s is 0", v.Type().Field(i).Name)
		}
	}
	if s.Canceled > s.Calls/10 {
		t.Errorf("%d of %d calls were canceled", s.Canceled, s.Calls)
	}
}
