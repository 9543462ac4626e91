package failover_test

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A call of a procedure with a hold waits until a callee registers on any replica. Other calls of the same session proceed
// meanwhile. Held calls arrive in order, except with roundrobin, where the replica that owns the rotation may learn of the callee
// later than the caller's replica.
func TestCallIsHeldUntilThereIsACallee(t *testing.T) {
	t.Parallel()
	for _, policy := range []string{"single", "roundrobin", "random"} {
		t.Run(policy, func(t *testing.T) {
			suite.Declared(t, suite.Declaration("invoke: "+policy, "hold: 1m"), func(t *testing.T, dev *router.Dev, _ func(string)) {
				for at := range dev.Routers {
					caller := suite.Join(t, dev, 0)
					var answers []<-chan *wamptest.Message
					for i := range 20 {
						answers = append(answers, caller.StartCall(suite.URI, i))
					}
					if _, err := caller.Call("com.example.nobody"); wamptest.URI(err) != wamp.ErrNoSuchProcedure {
						t.Errorf("a call that is not held: got error %v, want %v", err, wamp.ErrNoSuchProcedure)
					}
					callee, box, _ := suite.Taker(t, dev, at, policy)
					for i := range answers {
						m := box.Next(t)
						if m.Args[0] != int64(i) && policy != "roundrobin" {
							t.Errorf("call %v arrived at position %d, want the calls in order", m.Args[0], i)
						}
						callee.Yield(m, m.Args[0])
					}
					for i, answer := range answers {
						if m, err := caller.Await(answer); err != nil || m.Args[0] != int64(i) {
							t.Errorf("call %d returned %v, %v, want its own number", i, m, err)
						}
					}
					callee.Kill()
					for _, r := range dev.Routers {
						suite.Eventually(t, "the list empty", func() bool { return len(suite.Listed(r)) == 0 })
					}
				}
			})
		})
	}
}

// A held call fails when the hold expires, with an error that names the hold. A call with a shorter timeout fails earlier, and a
// canceled call fails at once.
func TestHeldCallFailsWhenItsHoldOrTimeoutExpiresOrItIsCanceled(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	const hold = 5 * time.Second
	suite.Declared(t, suite.Declaration("invoke: single", "hold: 5s"), func(t *testing.T, dev *router.Dev, _ func(string)) {
		var callers []*wamptest.Client
		for at := range dev.Routers {
			callers = append(callers, suite.Join(t, dev, at))
		}
		began := time.Now()
		var held []<-chan *wamptest.Message
		for _, caller := range callers {
			held = append(held, caller.StartCall(suite.URI))
		}
		for i, caller := range callers {
			_, late := caller.StartOptions(suite.URI, map[string]any{"timeout": 100}, nil)
			for _, mode := range []string{"kill", "killnowait", "skip"} {
				request, canceled := caller.StartOptions(suite.URI, nil, nil)
				caller.Cancel(request, map[string]any{"mode": mode})
				suite.Fails(t, caller, canceled, wamp.ErrCanceled)
			}
			suite.Fails(t, caller, late, wamp.ErrTimeout)
			if len(held[i]) > 0 {
				t.Error("the held call ended before its hold expired")
			}
		}
		for i, caller := range callers {
			_, err := caller.Await(held[i])
			if said := fmt.Sprint(err); wamptest.URI(err) != wamp.ErrNoSuchProcedure || !strings.Contains(said, "within 5s, the hold") {
				t.Errorf("the call ended with %s, want no_such_procedure that names the hold of 5s", said)
			}
			if took := time.Since(began); took < hold {
				t.Errorf("the call was held for %v, want at least %v", took, hold)
			}
		}
	})
}

// A held call is dropped when its caller's session ends, so a callee that registers later does not get it.
func TestHeldCallIsDroppedWhenItsCallerDisconnects(t *testing.T) {
	t.Parallel()
	suite.Declared(t, suite.Declaration("invoke: single", "hold: 1m"), func(t *testing.T, dev *router.Dev, _ func(string)) {
		gone, stays := suite.Join(t, dev, 0), suite.Join(t, dev, 0)
		gone.StartCall(suite.URI, "gone")
		suite.Metric(t, dev.Routers[0], `wamp_router_calls_held{realm="realm1"} 1`)
		gone.Kill()
		suite.Metric(t, dev.Routers[0], `wamp_router_calls_held{realm="realm1"} 0`)
		answer := stays.StartCall(suite.URI, "stays")
		callee, box, _ := suite.Taker(t, dev, 1, "single")
		m := box.Next(t)
		if m.Args[0] != "stays" {
			t.Errorf("the callee got %v, want only the call of the remaining session", m.Args)
		}
		callee.Yield(m)
		if _, err := stays.Await(answer); err != nil {
			t.Error(err)
		}
	})
}

// The hold of a pattern applies to every URI that the pattern matches. A held call keeps its options and arguments.
func TestHoldDeclaredForAURIPatternAppliesToCallsOfMatchingURIs(t *testing.T) {
	t.Parallel()
	content := strings.Replace(suite.Declaration("invoke: single", "match: prefix", "hold: 1m"), suite.URI, "com.example.", 1)
	suite.Declared(t, content, func(t *testing.T, dev *router.Dev, _ func(string)) {
		caller, parts := suite.Join(t, dev, 0), suite.NewInbox()
		_, answer := caller.StartOptions(suite.URI, map[string]any{"receive_progress": true}, parts.Put, "this")
		callee, box := suite.Join(t, dev, 1), suite.NewInbox()
		if _, err := callee.Register("com.example", map[string]any{"match": "prefix"}, box.Put); err != nil {
			t.Fatal(err)
		}
		m := box.Next(t)
		if d := wamptest.Details(m); d["procedure"] != suite.URI || d["receive_progress"] != true || m.Args[0] != "this" {
			t.Errorf("the callee got %v %v, want the call's original URI, options and arguments", d, m.Args)
		}
		callee.YieldOptions(m, map[string]any{"progress": true}, 1)
		parts.Next(t)
		callee.Yield(m, 2)
		if m, err := caller.Await(answer); err != nil || m.Args[0] != int64(2) {
			t.Errorf("the call ended with %v, %v, want the result 2", m, err)
		}
	})
}

// Calls that are queued behind a callee's concurrency limit go to the next callee when the first one unregisters. They are held if
// there is no next callee yet.
func TestQueuedCallsAreHeldWhenTheirCalleeLeaves(t *testing.T) {
	t.Parallel()
	suite.Declared(t, suite.Declaration("invoke: single", "hold: 1m"), func(t *testing.T, dev *router.Dev, _ func(string)) {
		for at := range dev.Routers {
			first, box := suite.Join(t, dev, at), suite.NewInbox()
			id, err := first.Register(suite.URI, map[string]any{"concurrency": 1}, box.Put)
			if err != nil {
				t.Fatal(err)
			}
			caller := suite.Join(t, dev, 0)
			served, queued := caller.StartCall(suite.URI, 1), caller.StartCall(suite.URI, 2)
			m := box.Next(t)
			suite.Metric(t, dev.Routers[0], `wamp_router_calls_queued{realm="realm1"} 1`)
			if err := first.Unregister(id); err != nil {
				t.Fatal(err)
			}
			first.Yield(m, "first")
			if m, err := caller.Await(served); err != nil || m.Args[0] != "first" {
				t.Errorf("the call in flight returned %v, %v, want a result from the first callee", m, err)
			}
			second, next, _ := suite.Taker(t, dev, at+1, "single")
			second.Yield(next.Next(t), "second")
			if m, err := caller.Await(queued); err != nil || m.Args[0] != "second" {
				t.Errorf("the queued call returned %v, %v, want a result from the second callee", m, err)
			}
			second.Kill()
			for _, r := range dev.Routers {
				suite.Eventually(t, "the list empty", func() bool { return len(suite.Listed(r)) == 0 })
			}
		}
	})
}

// With a hold, no call fails while all replicas restart one after another and all callees reconnect.
func TestRollingRestartFailsNoHeldCall(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	for policy, callees := range map[string]int{"single": 1, "roundrobin": 2} {
		t.Run(policy, func(t *testing.T) {
			replicas := suite.Processes(t, 3, suite.Declaration("invoke: "+policy, "hold: 1m"))
			serving, stopServing := context.WithCancel(t.Context())
			calling, stopCalling := context.WithCancel(t.Context())
			var servers, callers sync.WaitGroup
			var calls atomic.Int64
			for i := range callees {
				servers.Go(func() { suite.NewVisitor(t, serving, replicas, i).Serve(policy) })
			}
			for i := range 6 {
				callers.Go(func() { suite.NewVisitor(t, calling, replicas, i).Call(&calls) })
			}
			suite.Eventually(t, "calls under way", func() bool { return calls.Load() > 100 })
			for i := range replicas {
				before := calls.Load()
				replicas[i].Restart(t, len(replicas))
				suite.Eventually(t, "calls going on", func() bool { return calls.Load() > before+100 })
			}
			stopCalling()
			callers.Wait() // callers stop first, because stopping the callees would fail calls
			stopServing()
			servers.Wait()
			t.Logf("%d calls", calls.Load())
		})
	}
}
