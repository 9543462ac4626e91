package router

import (
	"context"
	"math"
	"os"
	"runtime/debug"
	"runtime/metrics"
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/timegrid"
)

const (
	// manyProcedures is the number of procedures at which the GC begins to run more often. So many procedures make the live
	// heap large, and the default GC setting would let the router's memory grow to twice that size.
	manyProcedures    = 20000
	frequentGCPercent = 30
	// gcSampleInterval is how often the GC frequency is chosen. It is short, because a burst of registrations takes only
	// seconds.
	gcSampleInterval = 200 * time.Millisecond
	// burstDivisor defines a burst: the number of procedures changes by more than 1/burstDivisor between two samples.
	burstDivisor = 100
	// samplesToEndBurst is the number of consecutive samples without a large change in the number of procedures that end a burst.
	samplesToEndBurst = 10
)

// gcPacer decides whether the GC runs more often than usual. It should while there are many procedures, except during a
// burst of registrations: the heap then grows with live data, and frequent collections free little.
type gcPacer struct {
	procedures        int64 // the number of procedures at the last sample
	hasManyProcedures bool
	burstSamplesLeft  int // samples until a burst of registrations counts as ended
}

// sample records a sample of the number of procedures, and reports whether the GC should run more often. If memoryShort is
// true, frequent collections continue during a burst of registrations.
func (p *gcPacer) sample(procedures int64, memoryShort bool) bool {
	change := max(procedures-p.procedures, p.procedures-procedures)
	p.procedures = procedures
	p.burstSamplesLeft = max(0, p.burstSamplesLeft-1)
	if change > procedures/burstDivisor {
		p.burstSamplesLeft = samplesToEndBurst
	}
	p.hasManyProcedures = procedures >= manyProcedures || p.hasManyProcedures && procedures >= manyProcedures/2
	return p.hasManyProcedures && (p.burstSamplesLeft == 0 || memoryShort)
}

// memoryShort reports whether the process uses more than half of its memory limit or, without a limit, of the machine's
// memory. Half is the threshold because the default GC setting lets the heap double.
func memoryShort() bool {
	limit := debug.SetMemoryLimit(-1)
	if limit == math.MaxInt64 {
		limit = machineMemory()
	}
	return limit > 0 && mappedMemory() > limit/2
}

// mappedMemory returns the bytes that the Go runtime compares with its memory limit.
func mappedMemory() int64 {
	samples := []metrics.Sample{{Name: "/memory/classes/total:bytes"}, {Name: "/memory/classes/heap/released:bytes"}}
	metrics.Read(samples)
	return int64(samples[0].Value.Uint64() - samples[1].Value.Uint64())
}

// gcSetting tracks the GC percentage, which all routers of a process share. The percentage is lowered while at least one
// router requests frequent collections.
var gcSetting struct {
	mu       sync.Mutex
	requests int
	usual    int // the GC percentage before the first request
}

// requestFrequentGC adds one router's request for frequent garbage collections, or withdraws it if frequent is false.
func requestFrequentGC(frequent bool) {
	gcSetting.mu.Lock()
	defer gcSetting.mu.Unlock()
	if frequent {
		gcSetting.requests++
		if gcSetting.requests == 1 {
			gcSetting.usual = debug.SetGCPercent(frequentGCPercent)
		}
		return
	}
	gcSetting.requests--
	if gcSetting.requests == 0 {
		debug.SetGCPercent(gcSetting.usual)
	}
}

// paceGC adapts the GC frequency to the number of procedures until ctx ends. It does nothing if the environment sets GOGC.
func paceGC(ctx context.Context, grid timegrid.Grid, procedures func() int64) {
	if _, chosen := os.LookupEnv("GOGC"); chosen {
		return
	}
	var pace gcPacer
	requested := false
	for {
		select {
		case <-ctx.Done():
			if requested {
				requestFrequentGC(false)
			}
			return
		case <-grid.Next(gcSampleInterval):
		}
		n := procedures()
		short := n >= manyProcedures/2 && memoryShort() // with few procedures, skip reading the memory metrics
		frequent := pace.sample(n, short)
		if frequent != requested {
			requestFrequentGC(frequent)
			requested = frequent
		}
	}
}
