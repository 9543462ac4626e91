package failover_test

import (
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// When a callee is lost, its open call of an idempotent procedure goes with the same arguments to the next callee that the policy
// selects. That works for callers and callees on any replica.
func TestIdempotentCallGoesToTheNextCalleeWhenItsCalleeIsLost(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	for _, policy := range []string{"first", "roundrobin", "random"} {
		t.Run(policy, func(t *testing.T) {
			suite.Declared(t, suite.Declaration("invoke: "+policy, "idempotent: true"), func(t *testing.T, dev *router.Dev, _ func(string)) {
				for at := range dev.Routers {
					clients, boxes := map[int]*wamptest.Client{}, map[int]suite.Inbox{}
					for i := range 3 {
						clients[i], boxes[i], _ = suite.Taker(t, dev, at+i, policy)
					}
					caller := suite.Join(t, dev, 0)
					answer := caller.StartCall(suite.URI, "this", 1)
					for len(clients) > 1 {
						i, _ := awaitInvocation(t, boxes)
						clients[i].Kill()
						delete(clients, i)
						delete(boxes, i)
					}
					i, m := awaitInvocation(t, boxes)
					if len(m.Args) != 2 || m.Args[0] != "this" {
						t.Errorf("the last callee got %v, want the original arguments", m.Args)
					}
					clients[i].Yield(m, "done")
					if m, err := caller.Await(answer); err != nil || m.Args[0] != "done" {
						t.Errorf("the call ended with %v, %v, want done", m, err)
					}
					clients[i].Kill()
					for _, r := range dev.Routers {
						suite.Eventually(t, "no callee on the list", func() bool { return len(suite.Listed(r)) == 0 })
					}
				}
			})
		})
	}
}

// awaitInvocation waits for an invocation at any of the callees.
func awaitInvocation(t *testing.T, boxes map[int]suite.Inbox) (who int, m *wamptest.Message) {
	t.Helper()
	suite.Eventually(t, "an invocation", func() bool {
		for i, box := range boxes {
			select {
			case m = <-box:
				who = i
				return true
			default:
			}
		}
		return false
	})
	return who, m
}

// If the only callee of an idempotent procedure is lost, its open call goes to a callee that registers later.
func TestIdempotentCallWaitsForANewCalleeWhenTheOnlyOneDies(t *testing.T) {
	t.Parallel()
	suite.Declared(t, suite.Declaration("invoke: single", "idempotent: true"), func(t *testing.T, dev *router.Dev, _ func(string)) {
		for _, at := range []int{0, 1} {
			first, box, _ := suite.Taker(t, dev, at, "single")
			caller := suite.Join(t, dev, 0)
			answer := caller.StartCall(suite.URI)
			box.Next(t)
			first.Kill()
			suite.Eventually(t, "the list empty", func() bool { return len(suite.Listed(dev.Routers[0])) == 0 })
			time.Sleep(50 * time.Millisecond) // Simulate the time that a callee needs to restart.
			second, box, _ := suite.Taker(t, dev, at+1, "single")
			second.Yield(box.Next(t), "done")
			if m, err := caller.Await(answer); err != nil || m.Args[0] != "done" {
				t.Errorf("the call ended with %v, %v, want done", m, err)
			}
			second.Kill()
			suite.Eventually(t, "the list empty", func() bool { return len(suite.Listed(dev.Routers[0])) == 0 })
		}
	})
}

// After a call was sent to another callee, a late answer of the killed callee is ignored. The caller gets only the answer of the
// second callee.
func TestLateAnswerOfALostCalleeIsIgnoredAfterTheCallWasResent(t *testing.T) {
	t.Parallel()
	suite.Declared(t, suite.Declaration("invoke: first", "idempotent: true"), func(t *testing.T, dev *router.Dev, _ func(string)) {
		for _, at := range []int{0, 1} {
			first, box, _ := suite.Taker(t, dev, at, "first")
			second, next, _ := suite.Taker(t, dev, at+1, "first")
			caller := suite.Join(t, dev, 0)
			answer := caller.StartCall(suite.URI)
			late := box.Next(t)
			if _, err := caller.Call("wamp.session.kill", first.ID); err != nil {
				t.Fatal(err)
			}
			m := next.Next(t)
			first.Yield(late, "late")
			second.Yield(m, "done")
			if m, err := caller.Await(answer); err != nil || m.Args[0] != "done" {
				t.Errorf("the call ended with %v, %v, want the second callee's result", m, err)
			}
			second.Kill()
			suite.Eventually(t, "the list empty", func() bool { return len(suite.Listed(dev.Routers[0])) == 0 })
		}
	})
}

// After a call was sent again, a CANCEL, a timeout or the loss of the caller interrupts the call at its new callee.
func TestResentCallIsInterruptedByCancelTimeoutOrCallerLoss(t *testing.T) {
	t.Parallel()
	suite.DeclaredVirtually(t, suite.Declaration("invoke: first", "idempotent: true"), func(t *testing.T, dev *router.Dev, _ func(string)) {
		for at := range 3 {
			for _, end := range []struct {
				options map[string]any
				end     func(caller *wamptest.Client, request wamp.ID)
				reason  string
			}{
				{nil, func(c *wamptest.Client, request wamp.ID) { c.Cancel(request, map[string]any{"mode": "killnowait"}) }, wamp.ErrCanceled},
				{nil, func(c *wamptest.Client, request wamp.ID) { c.Cancel(request, map[string]any{"mode": "kill"}) }, wamp.ErrCanceled},
				{map[string]any{"timeout": 500}, func(*wamptest.Client, wamp.ID) {}, wamp.ErrTimeout},
				{nil, func(c *wamptest.Client, _ wamp.ID) { c.Kill() }, ""},
			} {
				first, box, _ := suite.Taker(t, dev, at, "first")
				second, next, interrupts := suite.Taker(t, dev, at+1, "first")
				caller := suite.Join(t, dev, 0)
				request, answer := caller.StartOptions(suite.URI, end.options, nil)
				box.Next(t)
				first.Kill()
				m := next.Next(t)
				end.end(caller, request)
				if got := interrupts.Next(t); got.Request != m.Request {
					t.Errorf("INTERRUPT of %d, want %d", got.Request, m.Request)
				}
				second.Fail(m, wamp.ErrCanceled)
				if end.reason != "" {
					suite.Fails(t, caller, answer, end.reason)
				}
				second.Kill()
				suite.Eventually(t, "the list empty", func() bool { return len(suite.Listed(dev.Routers[0])) == 0 })
			}
		}
	})
}

// A call is not sent again once its caller has received a progressive result, because another callee would start from the beginning.
func TestCallIsNotResentAfterAProgressiveResult(t *testing.T) {
	t.Parallel()
	suite.Declared(t, suite.Declaration("invoke: first", "idempotent: true"), func(t *testing.T, dev *router.Dev, _ func(string)) {
		for at := range 2 {
			first, box, _ := suite.Taker(t, dev, at, "first")
			second, next, _ := suite.Taker(t, dev, at+1, "first")
			caller, parts := suite.Join(t, dev, 0), suite.NewInbox()
			_, answer := caller.StartOptions(suite.URI, map[string]any{"receive_progress": true}, parts.Put)
			first.YieldOptions(box.Next(t), map[string]any{"progress": true}, "a part")
			parts.Next(t)
			first.Kill()
			suite.Fails(t, caller, answer, wamp.ErrCanceled)
			_, answer = caller.StartOptions(suite.URI, map[string]any{"receive_progress": true}, parts.Put)
			second.Yield(next.Next(t))
			if _, err := caller.Await(answer); err != nil {
				t.Error(err)
			}
			second.Kill()
			suite.Eventually(t, "the list empty", func() bool { return len(suite.Listed(dev.Routers[0])) == 0 })
		}
	})
}

// No call of an idempotent procedure fails when a replica is killed while its callees have calls in flight.
func TestNoIdempotentCallFailsWhenAReplicaIsKilled(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	for _, policy := range []string{"first", "roundrobin"} {
		t.Run(policy, func(t *testing.T) {
			replicas := suite.Processes(t, 3, suite.Declaration("invoke: "+policy, "idempotent: true"))
			for i := range 3 {
				c := wamptest.Join(t, replicas[i].Address, "realm1", wamp.MessagePack)
				if _, err := c.Register(suite.URI, map[string]any{"invoke": policy}, func(m *wamptest.Message) {
					time.AfterFunc(time.Millisecond, func() { c.Yield(m, suite.Name(i)) }) // The delay keeps some calls in flight.
				}); err != nil {
					t.Fatal(err)
				}
			}
			ended := make(chan int)
			for i := range 8 {
				caller := wamptest.Join(t, replicas[1+i%2].Address, "realm1", wamp.MessagePack)
				go func() {
					n := 0
					for end := time.Now().Add(2 * time.Second); time.Now().Before(end); n++ {
						if _, err := caller.Call(suite.URI); err != nil {
							t.Errorf("a call ended with %v, want a result", err)
						}
					}
					ended <- n
				}()
			}
			time.Sleep(500 * time.Millisecond) // Wait until calls are in flight.
			if err := replicas[0].Kill(); err != nil {
				t.Fatal(err)
			}
			calls := 0
			for range 8 {
				calls += <-ended
			}
			t.Logf("%d calls", calls)
		})
	}
}
