package router

import (
	"context"
	"os"
	"runtime/debug"
	"runtime/metrics"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/timegrid"
)

func TestCollectorRunsOftenWithManyProceduresExceptDuringABurst(t *testing.T) {
	t.Parallel()
	var pace gcPacer
	procedures := int64(0)
	for _, phase := range []struct {
		name    string
		samples int
		change  int64 // added to the number of procedures before each sample
		short   bool
		want    bool // whether each sample should ask for frequent collections
	}{
		{name: "few procedures, short of memory", samples: 19, change: 1000, short: true},
		{name: "a fleet connects", samples: 40, change: 2000},
		{name: "a pause in the burst", samples: samplesToEndBurst - 1},
		{name: "the burst is over", samples: 5, want: true},
		{name: "devices come slowly", samples: 10, change: 100, want: true},
		{name: "a router is lost", samples: 1, change: -33000},
		{name: "the devices of a lost router return", samples: 10, change: 3000},
		{name: "a burst, short of memory", samples: 10, change: 3000, short: true, want: true},
		{name: "most devices leave", samples: 1, change: -112000},
		{name: "a pause after most devices have left", samples: samplesToEndBurst - 1},
		{name: "the count stays above half of manyProcedures", samples: 5, want: true},
		{name: "the count falls below half of manyProcedures", samples: 1, change: -6000},
		{name: "few procedures", samples: 2 * samplesToEndBurst},
	} {
		for sample := range phase.samples {
			procedures += phase.change
			if got := pace.sample(procedures, phase.short); got != phase.want {
				t.Fatalf("%s, sample %d at %d procedures: frequent = %v, want %v", phase.name, sample, procedures, got, phase.want)
			}
		}
	}
}

func readMetric(name string) uint64 {
	samples := []metrics.Sample{{Name: name}}
	metrics.Read(samples)
	return samples[0].Value.Uint64()
}

// This test changes the process's GC settings, so it must not run in parallel.
func TestBurstKeepsFrequentCollectionsNearTheMemoryLimit(t *testing.T) {
	const usual = 150
	t.Setenv("GOGC", "") // makes the test restore GOGC when it ends
	_ = os.Unsetenv("GOGC")
	defer debug.SetGCPercent(debug.SetGCPercent(usual))
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(1 << 50))
	synctest.Test(t, func(t *testing.T) {
		want := func(when string, percent uint64) {
			t.Helper()
			time.Sleep(2 * gcSampleInterval)
			synctest.Wait()
			if got := readMetric("/gc/gogc:percent"); got != percent {
				t.Errorf("%s: GOGC is %d, want %d", when, got, percent)
			}
		}
		ctx, stop := context.WithCancel(t.Context())
		var routers sync.WaitGroup
		for range 2 {
			var procedures atomic.Int64
			routers.Go(func() { paceGC(ctx, timegrid.New(), func() int64 { return procedures.Add(manyProcedures) }) })
		}
		want("a burst far below the limit", usual)
		used := readMetric("/memory/classes/total:bytes") - readMetric("/memory/classes/heap/released:bytes")
		debug.SetMemoryLimit(int64(used) * 3 / 2)
		want("a burst near the limit", frequentGCPercent)
		stop()
		routers.Wait()
		want("after the routers of the process have stopped", usual)
	})
}

// endsWithFrequentGC is a context that is canceled as soon as the GC percentage is lowered.
type endsWithFrequentGC struct{ context.Context }

func (endsWithFrequentGC) Err() error {
	if readMetric("/gc/gogc:percent") == frequentGCPercent {
		return context.Canceled
	}
	return nil
}

func (c endsWithFrequentGC) Done() <-chan struct{} {
	done := make(chan struct{})
	if c.Err() != nil {
		close(done)
	}
	return done
}

// This test changes the process's GC settings, so it must not run in parallel.
func TestStopRightAfterASampleRestoresTheGCPercentage(t *testing.T) {
	const usual = 150
	t.Setenv("GOGC", "") // makes the test restore GOGC when it ends
	_ = os.Unsetenv("GOGC")
	defer debug.SetGCPercent(debug.SetGCPercent(usual))
	synctest.Test(t, func(t *testing.T) {
		paceGC(endsWithFrequentGC{t.Context()}, timegrid.New(), func() int64 { return manyProcedures })
		if got := readMetric("/gc/gogc:percent"); got != usual {
			t.Errorf("GOGC is %d, want %d", got, usual)
		}
	})
}
