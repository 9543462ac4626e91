package router

import (
	"math"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"time"
)

// The size of a connection depends on its transport and on its client, so a router measures its memory instead of counting
// connections. The live heap is known only as of the last garbage collection. That suffices, because the runtime collects before
// the heap exceeds Go's memory limit.

const (
	// fullPercent is how much of the memory that Go's limit leaves for heap and stacks may be live before a router refuses
	// connections. The rest is for garbage and fragmentation. With less of it, the collector would use up the router's CPU time.
	fullPercent = 84
	// A router accepts connections while the live memory that limits.memory does not cover is below 1/unchargedDivisor of Go's
	// limit. So full buffers alone keep no client out.
	unchargedDivisor = 3

	// minRemeasureInterval is the least time between two garbage collections that a full router starts.
	minRemeasureInterval = 2 * time.Second
	// remeasureCostDivisor limits those collections to 1/remeasureCostDivisor of the time.
	remeasureCostDivisor = 20
)

// spareMemory returns how many more bytes the router's connections may take.
func (r *Router) spareMemory() int64 {
	limit := debug.SetMemoryLimit(-1)
	if limit == math.MaxInt64 {
		return math.MaxInt64
	}
	return readMemoryUse().spare(limit, r.memory.Used())
}

// overMemoryLimit reports whether the process exceeds Go's memory limit. The runtime allows that when the collector would
// otherwise take more than half of the CPU time, as in a storm of TLS handshakes at a full router.
func overMemoryLimit() bool {
	limit := debug.SetMemoryLimit(-1)
	return limit < math.MaxInt64 && mappedMemory() > limit
}

// memoryUse is the memory of the Go runtime that a garbage collection would not make available, in bytes.
type memoryUse struct {
	live     int64 // the live heap and the stacks
	overhead int64 // the runtime's own structures
}

// spare returns how many more bytes connections may take, given Go's memory limit and the bytes that are charged to
// limits.memory.
func (u memoryUse) spare(limit, charged int64) int64 {
	untilFull := (limit-u.overhead)/100*fullPercent - u.live
	uncharged := u.live + u.overhead - charged
	return max(untilFull, limit/unchargedDivisor-uncharged)
}

func readMemoryUse() memoryUse {
	samples := []metrics.Sample{
		{Name: "/gc/heap/live:bytes"},
		{Name: "/memory/classes/heap/stacks:bytes"},
		{Name: "/memory/classes/metadata/mspan/inuse:bytes"},
		{Name: "/memory/classes/metadata/mspan/free:bytes"},
		{Name: "/memory/classes/metadata/other:bytes"},
		{Name: "/memory/classes/profiling/buckets:bytes"},
		{Name: "/memory/classes/other:bytes"},
	}
	metrics.Read(samples)
	use := memoryUse{live: int64(samples[0].Value.Uint64() + samples[1].Value.Uint64())}
	for _, sample := range samples[2:] {
		use.overhead += int64(sample.Value.Uint64())
	}
	return use
}

// remeasureWhileFull collects garbage while the router refuses connections for lack of memory. An idle router would otherwise
// notice only after minutes that clients have left.
func (r *Router) remeasureWhileFull() {
	next := r.node.Grid().Next(minRemeasureInterval)
	for {
		select {
		case <-r.ctx.Done():
			return
		case <-next:
		}
		began := time.Now()
		if r.spareMemory() > 0 {
			next = r.node.Grid().Next(minRemeasureInterval)
			continue
		}
		runtime.GC()
		next = time.After(max(minRemeasureInterval, remeasureCostDivisor*time.Since(began)))
	}
}
