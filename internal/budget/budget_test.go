package budget

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

func TestTakeCountsForAllAbove(t *testing.T) {
	router := New(100, nil)
	a, b := New(60, router), New(60, router)
	if a.Take(60) != nil || a.Take(1) == nil || b.Take(40) != nil {
		t.Fatal("want Take to succeed within a budget's limit and to fail beyond it")
	}
	if room := b.Take(10); room == nil || room.budget != router {
		t.Errorf("Take() beyond the router's limit = %+v, want a wait for the router's budget", room)
	}
	if a.Used() != 60 || b.Used() != 40 || router.Used() != 100 {
		t.Errorf("Used() = %d, %d, %d, want 60, 40, 100", a.Used(), b.Used(), router.Used())
	}
	a.Give(60)
	b.Give(40)
	if b.Take(1000) != nil {
		t.Error("an unused budget refused an oversized request, want it accepted")
	}
	if b.Take(1) == nil {
		t.Error("a second request was accepted beside the oversized request")
	}
	var none *Budget
	if none.Take(1<<40) != nil || none.Used() != 0 || none.Limit() != 0 {
		t.Error("want a nil budget to accept any request and to report zero usage and limit")
	}
	none.Give(1 << 40)
}

func TestWaitersGoOnInOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := New(100, nil)
		b.Take(100)
		var order []int
		var mu sync.Mutex
		for i, n := range []int{80, 10, 10} {
			go func() {
				if err := b.Acquire(t.Context(), n); err != nil {
					t.Error(err)
				}
				mu.Lock()
				order = append(order, i)
				mu.Unlock()
			}()
			synctest.Wait()
		}
		b.Give(50)
		synctest.Wait()
		if len(order) != 0 {
			t.Errorf("the waiters %v proceeded before the first waiter had room", order)
		}
		b.Give(50)
		synctest.Wait()
		if len(order) != 3 || b.Used() != 100 {
			t.Errorf("the waiters %v proceeded and %d bytes are used, want all 3 and 100", order, b.Used())
		}
	})
}

func TestSmallAmountsHaveAReserve(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := NewWithReserve(1<<20, nil)
		b.Take(1 << 20)
		go func() { _ = b.Acquire(t.Context(), 1<<19) }()
		synctest.Wait()
		taken := 0
		for b.Take(MaxSmallRequest) == nil {
			taken += MaxSmallRequest
		}
		if taken != 1<<18 {
			t.Errorf("%d bytes of the reserve were taken, want %d", taken, 1<<18)
		}
		passed := false
		go func() { passed = b.Acquire(t.Context(), MaxSmallRequest) == nil }()
		synctest.Wait()
		if passed {
			t.Error("more than the reserve was taken")
		}
		b.Give(MaxSmallRequest)
		synctest.Wait()
		if !passed {
			t.Error("a small amount waits behind a large one")
		}
		b.Give(1 << 20) // unblock the large request, so that its goroutine ends
		synctest.Wait()
	})
}

func TestWaiterThatGivesUpHoldsUpNobody(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := New(100, nil)
		b.Take(50)
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		go func() {
			if err := b.Acquire(ctx, 80); !errors.Is(err, context.DeadlineExceeded) {
				t.Errorf("Acquire() = %v, want DeadlineExceeded", err)
			}
		}()
		synctest.Wait()
		// This request fits at once, and must not queue behind the waiting one.
		if b.Take(50) != nil {
			t.Error("Take(50) failed although 50 bytes were free")
		}
		b.Give(50)
		time.Sleep(2 * time.Second)
		if b.waiting.Load() != 0 || len(b.queues[0]) != 0 {
			t.Errorf("%d requests still wait after the timeout, want 0", b.waiting.Load())
		}
	})
}

// Under concurrent use, every Acquire eventually succeeds and no bytes leak.
func TestNobodyWaitsForEver(t *testing.T) {
	router := New(1000, nil)
	var all sync.WaitGroup
	for seed := range uint64(16) {
		all.Go(func() {
			random := rand.New(rand.NewPCG(seed, 1))
			own := New(400, router)
			for range 2000 {
				n := 1 + random.IntN(600)
				if err := own.Acquire(t.Context(), n); err != nil {
					t.Error(err)
					return
				}
				own.Give(n)
			}
		})
	}
	all.Wait()
	if router.Used() != 0 || len(router.queues[0]) != 0 {
		t.Errorf("%d bytes are still taken and %d requests wait, want 0 for both", router.Used(), len(router.queues[0]))
	}
}
