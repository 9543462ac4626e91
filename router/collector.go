package router

import (
	"context"
	"math"
	"os"
	"runtime/debug"
	"runtime/metrics"
	"sync"
	"time"
)

const (
	// manyProcedures is the number of procedures from which on the garbage collector runs more
	// often. Their data is large, and as much garbage would double the memory of a replica.
	manyProcedures = 20000
	manyPercent    = 30
	// paceEvery is how often the pace of the collector is chosen. A burst takes only seconds.
	paceEvery = 200 * time.Millisecond
	// burstShare is the reciprocal of the share of procedures that a burst adds or removes between two looks.
	burstShare = 100
	// calmLooks is the number of looks without such a change that end a burst.
	calmLooks = 10
)

// collectorPace decides whether the garbage collector runs more often than usual. It does while there are many
// procedures, except during a burst: the heap then grows with live data, and frequent collections free little.
type collectorPace struct {
	procedures int64 // at the last look
	many       bool
	burstLeft  int // looks until the burst is over
}

// frequent takes a look, and reports whether the collector should run more often. If memory is short, a burst is no
// reason to collect less.
func (p *collectorPace) frequent(procedures int64, memoryShort bool) bool {
	change := max(procedures-p.procedures, p.procedures-procedures)
	p.procedures = procedures
	p.burstLeft = max(0, p.burstLeft-1)
	if change > procedures/burstShare {
		p.burstLeft = calmLooks
	}
	p.many = procedures >= manyProcedures || p.many && procedures >= manyProcedures/2
	return p.many && (p.burstLeft == 0 || memoryShort)
}

// memoryShort reports whether the process uses more than half of its memory limit, or else of the machine's memory.
// At the usual pace of the collector, the heap can double.
func memoryShort() bool {
	limit := debug.SetMemoryLimit(-1)
	if limit == math.MaxInt64 {
		limit = machineMemory()
	}
	samples := []metrics.Sample{{Name: "/memory/classes/total:bytes"}, {Name: "/memory/classes/heap/released:bytes"}}
	metrics.Read(samples)
	used := samples[0].Value.Uint64() - samples[1].Value.Uint64()
	return limit > 0 && used > uint64(limit)/2
}

// collector is the garbage collector, which the routers of a process share. It runs more often while any of them wants that.
var collector struct {
	mu     sync.Mutex
	wishes int
	usual  int // the percentage before the first wish
}

// wishFrequentCollections adds the wish of a router, or withdraws it.
func wishFrequentCollections(wish bool) {
	collector.mu.Lock()
	defer collector.mu.Unlock()
	if wish {
		collector.wishes++
		if collector.wishes == 1 {
			collector.usual = debug.SetGCPercent(manyPercent)
		}
		return
	}
	collector.wishes--
	if collector.wishes == 0 {
		debug.SetGCPercent(collector.usual)
	}
}

// paceCollector sets the pace of the garbage collector until ctx ends, unless the environment has GOGC.
func paceCollector(ctx context.Context, procedures func() int64) {
	if _, chosen := os.LookupEnv("GOGC"); chosen {
		return
	}
	look := time.NewTicker(paceEvery)
	defer look.Stop()
	var pace collectorPace
	wished := false
	for ctx.Err() == nil {
		select {
		case <-ctx.Done():
		case <-look.C:
		}
		n := procedures()
		short := n >= manyProcedures/2 && memoryShort() // a small router saves the reading
		wish := pace.frequent(n, short) && ctx.Err() == nil
		if wish != wished {
			wishFrequentCollections(wish)
			wished = wish
		}
	}
}
