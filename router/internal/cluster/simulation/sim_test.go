package simulation

import (
	"flag"
	"fmt"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

var (
	simTrace   = flag.Int("sim.trace", 150, "how many lines of the trace of a failed seed are shown")
	simRepeats = flag.Uint64("sim.repeats", 3, "how many seeds are run twice and compared")
	simCalm    = flag.Bool("sim.calm", false, "run the load without faults, so that almost no exception applies")
	simFocus   = flag.Bool("sim.focus", false, "put the whole load on a few procedures with few callees, so that rare races are frequent")
	simOnly    = flag.String("sim.only", "", "in TestSimulationOfRandomServiceEditsKeepsAllGuarantees, count only failures that contain this text")
	simGoOn    = flag.Bool("sim.goon", false, "go on after a seed failed")
)

// TestSimulationOfCallsKeepsAllGuaranteesUnderRandomFaults runs clusters of three, five and nine routers through crashes, restarts,
// pauses, splits and a steady load of calls and registrations, and checks the guarantees P1 to P7. The run of a seed is deterministic.
func TestSimulationOfCallsKeepsAllGuaranteesUnderRandomFaults(t *testing.T) {
	seeds := testrun.Seeds(t, 8, 30, 200)
	var total simStats
	failed := eachSeed(t, seeds, &total, func(seed uint64, options ...simOption) *simCluster {
		if *simCalm {
			options = append(options, withAllSidesPolicy(simFaults{}))
		}
		if *simFocus {
			options = append(options, withFocusedLoad)
		}
		return runCalls(t, seed, options...)
	})
	t.Logf("%v", &total)
	if !failed && len(seeds) >= 200 && !*simCalm && !*simFocus {
		total.expectAllKindsOccurred(t)
	}
}

// eachSeed runs consecutive seeds on all processors, and adds their statistics to total. It reports whether a seed has failed, and
// shows the trace of the lowest such seed.
func eachSeed(t *testing.T, seeds []uint64, total *simStats, run func(uint64, ...simOption) *simCluster) bool {
	var mu sync.Mutex
	var failed []uint64
	var next atomic.Uint64
	next.Store(seeds[0])
	end := seeds[0] + uint64(len(seeds))
	var workers sync.WaitGroup
	for range runtime.GOMAXPROCS(0) {
		workers.Go(func() {
			for seed := next.Add(1) - 1; seed < end; seed = next.Add(1) - 1 {
				w := run(seed)
				mu.Lock()
				if seed%100 == 0 && testing.Verbose() {
					t.Logf("finished seed %d", seed)
				}
				total.add(w.stats)
				if w.net.failed != nil {
					failed = append(failed, seed)
					t.Errorf("%s\n%s", w.describeFailure(), testrun.Replay(t, seed))
					if !*simGoOn {
						next.Store(end)
					}
				}
				mu.Unlock()
			}
		})
	}
	workers.Wait()
	if len(failed) > 0 && *simTrace > 0 {
		trace := run(slices.Min(failed), withTrace).net.trace
		t.Log(strings.Join(trace[max(0, len(trace)-*simTrace):], "\n"))
	}
	return len(failed) > 0
}

// withTrace is a simOption that records a trace of the run.
func withTrace(w *simCluster) { w.net.tracing = true }

// Two runs of one seed produce the same trace, so that a failure can be replayed.
func TestSimulationRepeatsItselfExactlyForTheSameSeed(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	for seed := uint64(1); seed <= *simRepeats; seed++ {
		expectSameRuns(t, seed, runCalls)
	}
}

// simRun runs one kind of simulation for a seed.
type simRun func(t *testing.T, seed uint64, options ...simOption) *simCluster

// expectSameRuns checks that two runs of a seed have the same trace and statistics.
func expectSameRuns(t *testing.T, seed uint64, run simRun) {
	a := run(t, seed, withTrace)
	b := run(t, seed, withTrace)
	for i, line := range a.net.trace {
		if i >= len(b.net.trace) || line != b.net.trace[i] {
			t.Fatalf("the traces of two runs of seed %d first differ at line %d, want identical traces: %s", seed, i, line)
		}
	}
	if len(a.net.trace) != len(b.net.trace) || a.stats != b.stats {
		t.Errorf("two runs of seed %d differ, want identical runs; the first has %v, the second %v", seed, &a.stats, &b.stats)
	}
}

// countEvents runs the seeds like eachSeed, and logs and returns the sums of their events.
func countEvents(t *testing.T, seeds []uint64, run simRun) map[string]int {
	var mu sync.Mutex
	total := map[string]int{}
	eachSeed(t, seeds, &simStats{}, func(seed uint64, options ...simOption) *simCluster {
		w := run(t, seed, options...)
		mu.Lock()
		defer mu.Unlock()
		for kind, count := range w.events {
			total[kind] += count
		}
		return w
	})
	t.Log(total)
	return total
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

// expectAllKindsOccurred fails the test if some kind of fault or outcome never occurred, or if more than a tenth of the calls were canceled.
func (s *simStats) expectAllKindsOccurred(t *testing.T) {
	v := reflect.ValueOf(*s)
	for i := range v.NumField() {
		if v.Field(i).Int() == 0 {
			t.Errorf("the counter %s is 0 after all seeds, want at least one such event", v.Type().Field(i).Name)
		}
	}
	if s.Canceled > s.Calls/10 {
		t.Errorf("%d of %d calls were canceled, want at most a tenth", s.Canceled, s.Calls)
	}
}
