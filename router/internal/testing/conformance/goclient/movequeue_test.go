package goclient_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
)

// busyPool describes a pool with a declared queue. Its caller always has calls waiting when router 0 stops.
type busyPool struct {
	queue string
	takes time.Duration
	// workers has the router of each worker.
	workers []int
	// stays disables session moves.
	stays bool
}

const (
	placesOfWorker = 4
	// busyTime outlasts the drainTimeout of a router that begins to stop at stopsAfter.
	busyTime   = 36 * time.Second
	stopsAfter = 10 * time.Second
)

// run calls test with the caller, and with a recorder of the calls that have reached a worker.
func (p busyPool) run(t *testing.T, test func(t *testing.T, caller *client.Client, arrived *recorder)) {
	documents := routertest.OpenRealm
	if p.stays {
		documents += "  sessionMoves: Disabled\n"
	}
	documents += routertest.Service("jobs", fmt.Sprintf("invoke: roundrobin, concurrency: %d, queue: {%s}", placesOfWorker, p.queue))
	t.Run(fmt.Sprintf("%+v", p), func(t *testing.T) {
		t.Parallel()
		routertest.Run(t, routertest.Config{Replicas: 3, Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
			var arrived recorder
			for _, router := range p.workers {
				register(t, dial(t, virtual(c, router, 1)), "jobs.work", func(_ context.Context, call *client.Invocation) (any, error) {
					arrived.add(&call.Message)
					time.Sleep(p.takes)
					return nil, nil
				})
			}
			var stopping sync.WaitGroup
			defer stopping.Wait()
			stopping.Go(func() {
				time.Sleep(stopsAfter)
				<-c.Drain(0)
			})
			test(t, dial(t, virtual(c, 0, 1)), &arrived)
		})
	})
}

// interval returns the time between two answers of the pool.
func (p busyPool) interval() time.Duration {
	return p.takes / time.Duration(placesOfWorker*len(p.workers))
}

func TestStoppingRouterCutsNoCallOfAnOverloadedPool(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	for _, p := range []busyPool{
		{queue: "timeout: 5s", takes: 3200 * time.Millisecond, workers: []int{2}},
		{queue: "timeout: 5s", takes: 3200 * time.Millisecond, workers: []int{0}},
		{queue: "timeout: 5s", takes: 3200 * time.Millisecond, workers: []int{0, 2}},
		{queue: "timeout: 500ms", takes: 3200 * time.Millisecond, workers: []int{0, 2}},
		{queue: "timeout: 8s, fairness: {by: Session}", takes: 6 * time.Second, workers: []int{1, 2}},
		{queue: "timeout: 5s", takes: 2400 * time.Millisecond, workers: []int{2}},
		{queue: "timeout: 5s", takes: 2400 * time.Millisecond, workers: []int{2}, stays: true},
		{queue: "timeout: 5s", takes: 2400 * time.Millisecond, workers: []int{0, 2}, stays: true},
		{queue: "timeout: 25s", takes: 2400 * time.Millisecond, workers: []int{2}},
	} {
		p.run(t, func(t *testing.T, caller *client.Client, _ *recorder) {
			var open sync.WaitGroup
			var answered atomic.Int64
			for began := time.Now(); time.Since(began) < busyTime; time.Sleep(p.interval() / 5) {
				open.Go(func() {
					_, err := caller.Call(t.Context(), "jobs.work", client.CallOptions{Timeout: time.Minute, Retry: true})
					if err == nil {
						answered.Add(1)
					} else if !errors.Is(err, client.ErrNotExecuted) || !errors.Is(err, client.ErrTimeout) {
						t.Error(err)
					}
				})
			}
			open.Wait()
			if possible := int64(busyTime / p.interval()); answered.Load() < possible*8/10 {
				t.Errorf("%d of %d possible calls were answered, want at least 80 %%", answered.Load(), possible)
			}
		})
	}
}

// Queued calls keep their order when their caller moves. The caller does not use Retry, and each call waits about twice as long
// as it runs.
func TestQueuedCallsKeepTheirOrderInAMove(t *testing.T) {
	t.Parallel()
	for _, p := range []busyPool{
		{queue: "timeout: 10s", takes: 400 * time.Millisecond, workers: []int{1}},
		{queue: "timeout: 10s", takes: 3 * time.Second, workers: []int{1}},
		{queue: "timeout: 10s, fairness: {by: Session}", takes: 3 * time.Second, workers: []int{1}},
		{queue: "timeout: 10s, fairness: {by: Session}", takes: 3 * time.Second, workers: []int{2}},
	} {
		p.run(t, func(t *testing.T, caller *client.Client, arrived *recorder) {
			var open sync.WaitGroup
			window := make(chan struct{}, 3*placesOfWorker)
			for n := range int(busyTime / p.interval()) {
				window <- struct{}{}
				open.Add(1)
				caller.Go(t.Context(), func(_ *client.Result, err error) {
					defer open.Done()
					<-window
					if err != nil {
						t.Errorf("call %d: unexpected error: %v", n, err)
					}
				}, "jobs.work", n)
				time.Sleep(20 * time.Millisecond) // Stagger the calls, because handlers that start together record in any order.
			}
			open.Wait()
			if got := arrived.all(); !slices.IsSorted(got) {
				t.Errorf("the calls arrived in the order %v, want ascending order", got)
			}
		})
	}
}

func TestNoQueuedCallFollowsTheOnLeaveOfAMovedCaller(t *testing.T) {
	t.Parallel()
	documents := routertest.OpenRealm + routertest.Service("jobs", "invoke: roundrobin, concurrency: 1, queue: {timeout: 10s}")
	routertest.Run(t, routertest.Config{Replicas: 3, Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
		left := c.Join(2).Listen("wamp.session.on_leave", nil)
		caller := dial(t, virtual(c, 0, 1))
		first := fmt.Sprint(caller.Session().ID)
		register(t, dial(t, virtual(c, 2)), "jobs.work", func(_ context.Context, call *client.Invocation) (any, error) {
			if len(left) > 0 && fmt.Sprint(call.Details()["caller"]) == first {
				t.Error("a call arrived after its caller's on_leave")
			}
			time.Sleep(3 * time.Second)
			return nil, nil
		}, client.Options{"disclose_caller": true})
		var open sync.WaitGroup
		for range 3 {
			open.Add(1)
			caller.Go(t.Context(), func(_ *client.Result, err error) {
				defer open.Done()
				if err != nil {
					t.Error(err)
				}
			}, "jobs.work")
		}
		time.Sleep(100 * time.Millisecond)
		<-c.Drain(0)
		open.Wait()
		wamptest.Receive(t, left)
	})
}

// A move fails no queued call of a caller without Retry, such as the wamp command. The pool has room long before queue.timeout.
func TestMoveFailsNoQueuedCallWithoutRetry(t *testing.T) {
	t.Parallel()
	p := busyPool{queue: "timeout: 10s", takes: 3 * time.Second, workers: []int{1}}
	p.run(t, func(t *testing.T, caller *client.Client, arrived *recorder) {
		const calls = 2 * placesOfWorker
		time.Sleep(stopsAfter - 100*time.Millisecond)
		var open sync.WaitGroup
		for n := range calls {
			args := []any{n}
			if n%2 == 0 {
				args = append(args, client.CallOptions{Timeout: time.Minute})
			}
			open.Go(func() {
				_, err := caller.Call(t.Context(), "jobs.work", args...)
				if err != nil {
					t.Errorf("call %d: unexpected error: %v", n, err)
				}
			})
			time.Sleep(time.Millisecond)
		}
		open.Wait()
		if got := arrived.all(); len(got) != calls {
			t.Errorf("the calls %v arrived, want each of %d once", got, calls)
		}
	})
}
