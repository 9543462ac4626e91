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
	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
)

// batchFixture has three routers, and a worker at the last one that runs one call at a time.
type batchFixture struct {
	*routertest.Cluster
	t       *testing.T
	arrived recorder
	open    sync.WaitGroup
}

func withBatchFixture(t *testing.T, fields string, takes time.Duration, test func(*batchFixture)) {
	documents := routertest.OpenRealm + "  http: {}\n" + routertest.Service("jobs", "invoke: roundrobin, concurrency: 1, "+fields)
	routertest.Run(t, routertest.Config{Replicas: 3, Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
		s := &batchFixture{Cluster: c, t: t}
		register(t, dial(t, virtual(c, 2, 0)), "jobs.work", func(_ context.Context, call *client.Invocation) (any, error) {
			s.arrived.add(&call.Message)
			time.Sleep(takes)
			return nil, nil
		})
		test(s)
		s.open.Wait()
	})
}

// begin makes a call that must succeed.
func (s *batchFixture) begin(caller *client.Client, args ...any) {
	s.open.Add(1)
	caller.Go(context.Background(), func(_ *client.Result, err error) {
		defer s.open.Done()
		if err != nil {
			s.t.Error(err)
		}
	}, "jobs.work", args...)
}

// expect waits for the answers, and checks that the numbers below n have arrived in order.
func (s *batchFixture) expect(n int) {
	s.t.Helper()
	s.open.Wait()
	got := s.arrived.all()
	if len(got) != n || !slices.IsSorted(got) || len(slices.Compact(slices.Clone(got))) != n {
		s.t.Errorf("the calls arrived in the order %v, want each of %d once and in order", got, n)
	}
}

// A batch of calls survives a rollout of all routers, although it outlasts drainTimeout and the time for which Retry repeats a call.
func TestBatchSurvivesARolloutOfAllRouters(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	for name, test := range map[string]struct {
		queue   string
		calls   int
		options []any
	}{
		"a thousand calls": {calls: 1000},
		"long calls":       {queue: "queue: {timeout: 2m}", calls: 12},
		"Retry":            {queue: "queue: {timeout: 2m}", calls: 60, options: []any{client.CallOptions{Retry: true}}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			withBatchFixture(t, test.queue, time.Minute/time.Duration(test.calls), func(s *batchFixture) {
				caller := dial(s.t, virtual(s.Cluster, 0, 1, 2))
				args := append([]any{0}, test.options...)
				for n := range test.calls {
					args[0] = n // The client must copy the arguments, because a program may reuse the slice.
					s.begin(caller, args...)
					time.Sleep(time.Millisecond)
				}
				time.Sleep(11 * time.Second)
				for router := range s.Size() {
					s.Restart(router)
				}
				s.expect(test.calls)
			})
		})
	}
}

// The calls of four callers are interleaved in one backlog. They keep their order across two moves, so none times out.
func TestRepeatedCallsKeepTheirPositionAmongOthers(t *testing.T) {
	t.Parallel()
	for _, queue := range []string{"", "queue: {timeout: 15s}"} {
		withBatchFixture(t, queue, 400*time.Millisecond, func(s *batchFixture) {
			var callers []*client.Client
			for _, routers := range [][]int{{0, 1, 2}, {1, 2}, {0, 1, 2}, {2}} {
				callers = append(callers, dial(s.t, virtual(s.Cluster, routers...)))
			}
			const calls = 32
			for n := range calls {
				s.begin(callers[n%len(callers)], n)
				time.Sleep(70 * time.Millisecond)
			}
			s.Restart(0)
			<-s.Drain(1)
			s.expect(calls)
		})
	}
}

func TestRepeatedCallDoesNotProlongTheHoldOfOthers(t *testing.T) {
	t.Parallel()
	withBatchFixture(t, "hold: 6s", 0, func(s *batchFixture) {
		for router := range 2 {
			caller := dial(s.t, virtual(s.Cluster, router, 1))
			s.open.Go(func() {
				began := time.Now()
				_, err := caller.Call(s.t.Context(), "jobs.absent")
				if took := time.Since(began); !errors.Is(err, client.ErrNoSuchProcedure) || took.Truncate(time.Second) != 6*time.Second {
					s.t.Errorf("the caller at router %d got %v after %v, want ErrNoSuchProcedure after 6 s", router, err, took)
				}
			})
			time.Sleep(100 * time.Millisecond)
		}
		time.Sleep(2 * time.Second)
		<-s.Drain(0)
	})
}

// Without a backlog the client does not move. It repeats, in order, the calls that the router held before its GOODBYE.
func TestHeldCallsKeepTheirOrderWithoutAMove(t *testing.T) {
	t.Parallel()
	withBatchFixture(t, "", 100*time.Millisecond, func(s *batchFixture) {
		caller := dial(s.t, virtual(s.Cluster, 0, 1))
		stopped := s.Drain(0)
		time.Sleep(980 * time.Millisecond) // Call just before the stopping router disconnects its clients, after one second.
		s.begin(caller, 0)
		time.Sleep(40 * time.Millisecond)
		const calls = 50
		for n := 1; n < calls; n++ {
			s.begin(caller, n)
			time.Sleep(2 * time.Millisecond)
		}
		<-stopped
		s.expect(calls)
	})
}

// Canceled calls do not block the calls that are repeated after a move. Some call is canceled in each phase of the move.
func TestCanceledCallsHoldUpNoRepeat(t *testing.T) {
	t.Parallel()
	withBatchFixture(t, "", 3*time.Second, func(s *batchFixture) {
		s.Net.SetDelay(5*time.Millisecond, 0)
		caller := dial(s.t, virtual(s.Cluster, 0, 1))
		s.begin(caller, 0)
		for n := range 200 {
			ctx, cancel := context.WithTimeout(s.t.Context(), time.Second+time.Duration(n)*3*time.Millisecond)
			s.open.Add(1)
			caller.Go(ctx, func(_ *client.Result, err error) {
				defer s.open.Done()
				defer cancel()
				if !errors.Is(err, context.DeadlineExceeded) {
					s.t.Errorf("call %d: %v, want the error of its context", n, err)
				}
			}, "jobs.work", -1)
		}
		s.begin(caller, 1)
		<-s.Drain(0)
		s.begin(caller, 2)
		s.expect(3)
	})
}

// The router hands waiting calls back only to a client that announces support for that. Other clients
// would repeat the calls in any order.
func TestCallerWithoutTheFeatureKeepsItsWaitingCalls(t *testing.T) {
	t.Parallel()
	withBatchFixture(t, "", time.Second, func(s *batchFixture) {
		caller := s.JoinWith(0, map[string]any{"authextra": map[string]any{wampext.SupportsMovesKey: true}})
		caller.Expect(wampext.StopSubscription, func(*wamptest.Message) {})
		const calls = 8
		var answers []<-chan *wamptest.Message
		for n := range calls {
			answers = append(answers, caller.StartCall("jobs.work", n))
		}
		stopped := s.Drain(0)
		time.Sleep(1500 * time.Millisecond)
		for _, step := range []string{wampext.PrepareMoveProcedure, wampext.MoveProcedure} {
			if _, err := caller.Call(step); err != nil {
				s.t.Errorf("calling %s: %v", step, err)
			}
		}
		for n, answer := range answers {
			if _, err := caller.Await(answer); err != nil {
				s.t.Errorf("call %d: unexpected error: %v", n, err)
			}
		}
		<-stopped
		s.expect(calls)
	})
}

// Retry pauses stay short when all workers decline a call. Busy workers may decline below their declared limit, and long pauses
// would leave them idle and fail a batch.
func TestPausesStayShortWhenAllWorkersDecline(t *testing.T) {
	t.Parallel()
	for _, limit := range []string{"", ", concurrency: 2", ", instanceConcurrency: 2"} {
		documents := routertest.OpenRealm + routertest.Service("jobs", "invoke: roundrobin, reroute: true"+limit)
		routertest.Run(t, routertest.Config{Replicas: 2, Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
			var attempts atomic.Int32
			register(t, dial(t, virtual(c, 0)), "jobs.work", func(context.Context, *client.Invocation) (any, error) {
				attempts.Add(1)
				return nil, client.ErrUnavailable
			})
			for router := range c.Size() {
				_, err := dial(t, virtual(c, router)).Call(t.Context(), "jobs.work", client.CallOptions{Retry: true})
				if n := attempts.Swap(0); !errors.Is(err, client.ErrNoAvailableCallee) || n < 22 || n > 45 {
					t.Errorf("%q: got %v after %d attempts, want no_available_callee after 22 to 45", limit, err, n)
				}
				caller := c.Join(router)
				if refusal := wamptest.Receive(t, caller.StartCall("jobs.work")); !refusal.Dict.Empty() {
					t.Errorf("%q: the refusal has details, on which released clients may pause longer", limit)
				}
				attempts.Store(0)
			}
		})
	}
}

// Retry pauses leave a declined call enough time to run before its timeout. After a pause of a second, it would begin too late.
func TestPausesLeaveADeclinedCallTimeToRun(t *testing.T) {
	t.Parallel()
	documents := routertest.OpenRealm + routertest.Service("jobs", "invoke: roundrobin, reroute: true, concurrency: 2")
	routertest.Run(t, routertest.Config{Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
		caller := dial(t, virtual(c, 0))
		worker := dial(t, virtual(c, 0))
		free := time.Now().Add(600 * time.Millisecond)
		register(t, worker, "jobs.work", func(context.Context, *client.Invocation) (any, error) {
			if time.Now().Before(free) {
				return nil, client.ErrUnavailable
			}
			time.Sleep(350 * time.Millisecond)
			return nil, nil
		})
		if _, err := caller.Call(t.Context(), "jobs.work", client.CallOptions{Retry: true, Timeout: 1500 * time.Millisecond}); err != nil {
			t.Error(err)
		}
	})
}

// Workers that decline calls above their own limit, as docs/calling.md describes, lose no stream. Each router that stops has
// all the workers.
func TestWorkersThatLimitThemselvesLoseNoStream(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	documents := routertest.OpenRealm + routertest.Service("pool", overlappingPool+", reroute: true")
	routertest.Run(t, routertest.Config{Replicas: 3, Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
		var declined atomic.Int64
		for _, limit := range []int{3, 12} {
			places := make(chan struct{}, limit)
			register(t, dial(t, virtual(c, 0, 1, 2)), "pool.answer", func(ctx context.Context, call *client.Invocation) (any, error) {
				select {
				case places <- struct{}{}:
					defer func() { <-places }()
					return streamTokens(ctx, call)
				default:
					declined.Add(1)
					return nil, client.ErrUnavailable
				}
			})
		}
		caller := dial(t, virtual(c, 2, 0))
		var open sync.WaitGroup
		open.Go(func() {
			for n := range 150 {
				open.Go(func() {
					if err := readTokens(t.Context(), caller, n%7 == 0); err != nil {
						t.Errorf("stream %d: unexpected error: %v", n, err)
					}
				})
				time.Sleep(250 * time.Millisecond)
			}
		})
		time.Sleep(6 * time.Second)
		for router := range c.Size() {
			c.Restart(router)
		}
		open.Wait()
		if declined.Load() == 0 {
			t.Error("no worker has reached its limit")
		}
	})
}

func streamTokens(ctx context.Context, call *client.Invocation) (any, error) {
	var tokens int
	err := call.Decode(&tokens)
	for token := 0; token < tokens && err == nil; token++ {
		time.Sleep(300 * time.Millisecond)
		err = call.Progress(ctx, token)
	}
	return nil, err
}

// readTokens reads a stream of 0.3 s, or a long one of 12 s.
func readTokens(ctx context.Context, caller *client.Client, long bool) error {
	want := 1
	if long {
		want = 40
	}
	got := 0
	_, err := caller.Call(ctx, "pool.answer", want, client.Progress(func(*client.Result) { got++ }), client.CallOptions{Retry: true})
	if err == nil && got != want {
		return fmt.Errorf("got %d of %d tokens", got, want)
	}
	return err
}
