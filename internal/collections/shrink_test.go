package collections

import (
	"runtime"
	"testing"
)

func liveHeap() int64 {
	runtime.GC()
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return int64(stats.HeapAlloc)
}

func TestDeleteFreesTheRoomOfABurst(t *testing.T) {
	const burst = 200_000
	for _, left := range []int{0, 1, 2000} {
		before := liveHeap()
		m := map[int]int{}
		for key := range burst {
			m[key] = key + 1
		}
		grown := liveHeap() - before
		var peak MapPeak
		for key := left; key < burst; key++ {
			DeleteAndShrink(&m, key, &peak)
		}
		kept := liveHeap() - before
		if kept > grown/4 {
			t.Errorf("%d entries keep %d of %d bytes, want at most a quarter", left, kept, grown)
		}
		if len(m) != left {
			t.Errorf("the map has %d entries, want %d", len(m), left)
		}
		for key := range left {
			if m[key] != key+1 {
				t.Fatalf("key %d has the value %d, want %d", key, m[key], key+1)
			}
		}
	}
}

func TestChurnAfterABurstAllocatesNothing(t *testing.T) {
	m := map[int]int{}
	var peak MapPeak
	churn := func(size int) {
		for key := range size {
			m[key] = key
		}
		for key := range size {
			DeleteAndShrink(&m, key, &peak)
		}
	}
	churn(10 * smallMap)
	allocations := testing.AllocsPerRun(100, func() { churn(smallMap) })
	if allocations != 0 {
		t.Errorf("filling and emptying a small map takes %v allocations, want 0", allocations)
	}
}
