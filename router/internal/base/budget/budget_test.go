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
		t.Fatal("budgets with room refused, or one without room did not")
	}
	if room := b.Take(10); room == nil || room.budget != router {
		t.Errorf("the router's budget should be what is missing, got %+v", room)
	}
	if a.Used() != 60 || b.Used() != 40 || router.Used() != 100 {
		t.Errorf("used %d, %d, %d", a.Used(), b.Used(), router.Used())
	}
	a.Give(60)
	b.Give(40)
	if b.Take(1000) != nil {
		t.Error("an unused budget must take one thing of any size")
	}
	if b.Take(1) == nil {
		t.Error("and nothing beside it")
	}
	var none *Budget
	if none.Take(1<<40) != nil || none.Used() != 0 || none.Limit() != 0 {
		t.Error("a nil budget has no limit")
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
			t.Errorf("%v went on before the first had room", order)
		}
		b.Give(50)
		synctest.Wait()
		if len(order) != 3 || b.Used() != 100 {
			t.Errorf("%v went on, %d bytes are used", order, b.Used())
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
		b.Give(1 << 20) // for the one that still waits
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
				t.Errorf("got %v", err)
			}
		}()
		synctest.Wait()
		// This request fits at once, and must not queue behind the waiting one.
		if b.Take(50) != nil {
			t.Error("there was room")
		}
		b.Give(50)
		time.Sleep(2 * time.Second)
		if b.waiting.Load() != 0 || len(b.queues[0]) != 0 {
			t.Errorf("%d still wait", b.waiting.Load())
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
		t.Errorf("%d bytes are still taken, %d still wait", router.Used(), len(router.queues[0]))
	}
}
