package container

import (
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
)

const (
	// minHeapGrowth is how many bytes a small heap may grow by between two garbage collections. With Go's default, a process
	// with a few MiB of live memory spends a fifth of its time on them when it converts messages.
	minHeapGrowth = 16 << 20
	// limitDivisor keeps that growth below 1/limitDivisor of Go's memory limit.
	limitDivisor = 16

	defaultGCPercent = 100
	maxGCPercent     = 400
	// gcPercentStep keeps small changes of the heap from changing the GC percentage, which stops the world.
	gcPercentStep = 50
)

// KeepMinimumHeap raises the GC percentage whenever the live heap is small, for the rest of the process's life. It does nothing if
// the environment sets GOGC, and while other code has set another percentage.
func KeepMinimumHeap() {
	if _, chosen := os.LookupEnv("GOGC"); !chosen {
		adjustAfterGC(defaultGCPercent)
	}
}

// adjustAfterGC adjusts the GC percentage after each garbage collection. own is the percentage that it has set last.
func adjustAfterGC(own int) {
	runtime.AddCleanup(new(*byte), func(own int) {
		samples := []metrics.Sample{{Name: "/gc/gogc:percent"}, {Name: "/gc/heap/live:bytes"}}
		metrics.Read(samples)
		wanted := gcPercent(int64(samples[1].Value.Uint64()), debug.SetMemoryLimit(-1))
		if wanted != own && samples[0].Value.Uint64() == uint64(own) {
			debug.SetGCPercent(wanted)
			own = wanted
		}
		adjustAfterGC(own)
	}, own)
}

// gcPercent returns the GC percentage for a live heap and Go's memory limit, both in bytes.
func gcPercent(live, limit int64) int {
	percent := 100 * min(minHeapGrowth, limit/limitDivisor) / max(live, 1)
	return int(min(max(percent-percent%gcPercentStep, defaultGCPercent), maxGCPercent))
}
