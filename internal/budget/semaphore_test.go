package budget

import (
	"math"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
)

func TestPlaces(t *testing.T) {
	for _, c := range []struct {
		processors int
		memory     int64
		want       int
	}{
		{16, math.MaxInt64, 16}, {16, 230 << 20, 1}, {2, 1 << 30, 2}, {16, 1 << 30, 8}, {4, 64 << 20, 1},
	} {
		if got := permitCount(c.processors, c.memory); got != c.want {
			t.Errorf("%d processors and %d bytes: %d at once, want %d", c.processors, c.memory, got, c.want)
		}
	}
}

func TestTake(t *testing.T) {
	var turns Semaphore
	var now, most atomic.Int64
	var all sync.WaitGroup
	for range 50 {
		all.Go(func() {
			defer turns.Take(LargeMessageSize)()
			n := now.Add(1)
			for seen := most.Load(); n > seen && !most.CompareAndSwap(seen, n); seen = most.Load() {
			}
			runtime.Gosched()
			turns.Take(LargeMessageSize - 1)() // a small message needs no permit, so this must not block
			now.Add(-1)
		})
	}
	all.Wait()
	if limit := int64(runtime.GOMAXPROCS(0)); most.Load() > limit || most.Load() == 0 {
		t.Errorf("%d permits were held at once, want 1 to %d", most.Load(), limit)
	}
}
