package calls_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// If a callee answers with wamp.error.unavailable, the call goes to the next callee in the order of the policy. The caller sees only
// the final result.
func TestReroute(t *testing.T) {
	t.Parallel()
	suite.Everywhere(t, func(t *testing.T, dev *router.Dev) {
		for policy, want := range map[string][]any{
			"first": {"callee-0", "callee-1", "callee-2"},
			"last":  {"callee-2", "callee-1", "callee-0"},
		} {
			uri, asked := suite.FreshURI(), make(chan string, 10)
			for i := range 3 {
				c := suite.Join(t, dev, i)
				if _, err := c.Register(uri, map[string]any{"invoke": policy}, func(m *wamptest.Message) {
					asked <- suite.Name(i)
					if suite.Name(i) != want[2] {
						c.Fail(m, wamp.ErrUnavailable)
						return
					}
					c.Yield(m, suite.Name(i), m.Args[0])
				}); err != nil {
					t.Fatal(err)
				}
			}
			caller := suite.Join(t, dev, 1)
			for range 3 {
				m, err := caller.Call(uri, "argument")
				if err != nil || m.Args[0] != want[2] || m.Args[1] != "argument" {
					t.Errorf("policy %s: the call returned %v, %v, want [%v argument]", policy, m, err, want[2])
				}
				for _, callee := range want {
					if got := <-asked; got != callee {
						t.Errorf("%s: %s was asked, want %s", policy, got, callee)
					}
				}
			}
		}
	})
}

// With roundrobin and random, a call that callees decline is rerouted until it reaches the available callee.
func TestRerouteOfARotation(t *testing.T) {
	t.Parallel()
	suite.Everywhere(t, func(t *testing.T, dev *router.Dev) {
		for _, policy := range []string{"roundrobin", "random"} {
			uri := suite.FreshURI()
			for i := range 3 {
				c := suite.Join(t, dev, i)
				if _, err := c.Register(uri, map[string]any{"invoke": policy}, func(m *wamptest.Message) {
					if i != 2 {
						c.Fail(m, wamp.ErrUnavailable)
						return
					}
					c.Yield(m, suite.Name(i))
				}); err != nil {
					t.Fatal(err)
				}
			}
			for i := range 6 {
				if m, err := suite.Join(t, dev, i).Call(uri); err != nil || m.Args[0] != suite.Name(2) {
					t.Errorf("policy %s: the call returned %v, %v, want a result from callee 2", policy, m, err)
				}
			}
		}
	})
}

// If all callees answer with wamp.error.unavailable, the caller gets wamp.error.no_available_callee.
func TestNoCalleeIsAvailable(t *testing.T) {
	t.Parallel()
	suite.Everywhere(t, func(t *testing.T, dev *router.Dev) {
		for _, policy := range []string{"single", "roundrobin", "random", "first", "last"} {
			uri := suite.FreshURI()
			for i := range 3 {
				c := suite.Join(t, dev, i)
				_, err := c.Register(uri, map[string]any{"invoke": policy}, func(m *wamptest.Message) { c.Fail(m, wamp.ErrUnavailable) })
				if err != nil {
					t.Fatal(err)
				}
				if policy == "single" {
					break
				}
			}
			for i := range dev.Routers {
				if _, err := suite.Join(t, dev, i).Call(uri); wamptest.URI(err) != wamp.ErrNoAvailableCallee {
					t.Errorf("call with policy %s: got error %v, want %v", policy, err, wamp.ErrNoAvailableCallee)
				}
			}
		}
	})
}

// If a callee has not announced call_reroute, its wamp.error.unavailable goes to the caller as an ordinary error.
func TestUnavailableWithoutReroute(t *testing.T) {
	t.Parallel()
	suite.Everywhere(t, func(t *testing.T, dev *router.Dev) {
		for i := range 2 {
			c := joinWithoutFeatures(t, dev, i, "callee.call_reroute")
			_, err := c.Register(suite.URI, map[string]any{"invoke": "first"}, func(m *wamptest.Message) { c.Fail(m, wamp.ErrUnavailable, suite.Name(i)) })
			if err != nil {
				t.Fatal(err)
			}
		}
		if _, err := suite.Join(t, dev, 1).Call(suite.URI); wamptest.URI(err) != wamp.ErrUnavailable {
			t.Error(err)
		}
	})
}

// No callee has more open invocations than the concurrency that it registered with. Further calls wait, and go to a callee that has room.
func TestConcurrency(t *testing.T) {
	t.Parallel()
	suite.Everywhere(t, func(t *testing.T, dev *router.Dev) {
		for _, policy := range []string{"single", "roundrobin", "random", "first", "last"} {
			uri, all := suite.FreshURI(), suite.NewInbox()
			var callees []*wamptest.Client
			for i := range 2 {
				c := suite.Join(t, dev, i)
				callees = append(callees, c)
				if _, err := c.Register(uri, map[string]any{"invoke": policy, "concurrency": 2}, func(m *wamptest.Message) {
					m.Publication = wamp.ID(i) // The unused field records which callee got the invocation.
					all.Put(m)
				}); err != nil {
					t.Fatal(err)
				}
				if policy == "single" {
					break
				}
			}
			caller := suite.Join(t, dev, 2)
			const calls = 20
			var answers []<-chan *wamptest.Message
			for i := range calls {
				answers = append(answers, caller.StartCall(uri, i))
			}
			open := make([]int, 2)
			var queue []*wamptest.Message
			var order []int64
			for done := 0; done < calls; {
				if len(all) > 0 || len(queue) == 0 {
					m := all.Next(t)
					queue = append(queue, m)
					if open[m.Publication]++; open[m.Publication] > 2 {
						t.Errorf("policy %s: a callee has %d open invocations, want at most 2", policy, open[m.Publication])
					}
					continue
				}
				m := queue[0]
				queue = queue[1:]
				open[m.Publication]--
				order = append(order, m.Args[0].(int64))
				callees[m.Publication].Yield(m, m.Args...)
				done++
			}
			for i, a := range answers {
				if m, err := caller.Await(a); err != nil || m.Args[0] != int64(i) {
					t.Errorf("policy %s: call %d returned %v, %v, want its own number", policy, i, m, err)
				}
			}
			if policy == "single" && !slices.IsSorted(order) {
				t.Errorf("the calls of one caller to one callee changed their order: %v", order)
			}
			for _, c := range callees {
				c.Kill()
			}
		}
	})
}

// Queued calls go to another callee when their callee leaves. A call that is canceled while it is queued is not delivered.
func TestQueuedCallsOfACalleeThatLeaves(t *testing.T) {
	t.Parallel()
	forEachCalleeReplica(t, func(t *testing.T, dev *router.Dev, calleeAt, callerAt int) {
		callee, caller := suite.Join(t, dev, calleeAt), suite.Join(t, dev, callerAt)
		uri, invocations, _ := registerUnanswered(t, callee, map[string]any{"invoke": "last", "concurrency": 1})
		var answers []<-chan *wamptest.Message
		var ids []wamp.ID
		for i := range 4 {
			id, answer := caller.StartOptions(uri, nil, nil, i)
			ids, answers = append(ids, id), append(answers, answer)
		}
		first := invocations.Next(t)
		suite.Metric(t, dev.Routers[callerAt], `wamp_router_calls_queued{realm="realm1"} 3`) // Wait until the calls are queued, or one could outrun its CANCEL.
		for i, mode := range []string{"killnowait", "kill"} {
			caller.Cancel(ids[i+1], map[string]any{"mode": mode})
			suite.Fails(t, caller, answers[i+1], wamp.ErrCanceled)
		}
		callee.Yield(first)
		if m := invocations.Next(t); m.Args[0] != int64(3) {
			t.Errorf("call %v was delivered, want call 3, which was not canceled", m.Args)
		}
		if _, err := caller.Await(answers[0]); err != nil {
			t.Error(err)
		}
		fifth := caller.StartCall(uri, 4)
		other := suite.Join(t, dev, calleeAt+1)
		if _, err := other.Register(uri, map[string]any{"invoke": "last"}, func(m *wamptest.Message) { other.Yield(m, "other") }); err != nil {
			t.Fatal(err)
		}
		if _, err := caller.Call(uri); err != nil { // Once this call returns, the fifth call is queued at the first callee.
			t.Error(err)
		}
		callee.Kill()
		suite.Fails(t, caller, answers[3], wamp.ErrCanceled)
		if m, err := caller.Await(fifth); err != nil || m.Args[0] != "other" {
			t.Errorf("the queued call returned %v, %v, want a result from the other callee", m, err)
		}
	})
}

// A call that was canceled with the mode kill is not rerouted, even if the cancellation and the declined call cross on the link
// between two routers.
func TestKilledCallIsNotRerouted(t *testing.T) {
	withProcedures(t, "invoke: first", []string{trafficURI}, func(t *testing.T, c *routertest.Cluster) {
		first := c.Join(1)
		offered := make(chan *wamptest.Message, 1)
		if _, err := first.Register(trafficURI, nil, func(m *wamptest.Message) { offered <- m }); err != nil {
			t.Fatal(err)
		}
		rerouted := trafficInstance(t, c, 2, "second")
		caller := c.Join(0)
		c.Net.SetDelay(10*time.Millisecond, 0)

		answer := caller.StartCall(trafficURI)
		first.Fail(<-offered, wamp.ErrUnavailable)
		allEndIn(t, "", answer)

		request, answer := caller.StartOptions(trafficURI, nil, nil)
		first.Fail(<-offered, wamp.ErrUnavailable)
		caller.Cancel(request, map[string]any{"mode": "kill"})
		allEndIn(t, wamp.ErrCanceled, answer)
		time.Sleep(time.Second)
		if rerouted.Load() != 1 {
			t.Errorf("the second callee got %d calls, want only the one that was not canceled", rerouted.Load())
		}
	})
}

func TestKilledCallThatWasLostIsNotSaidToBeUndelivered(t *testing.T) {
	withProcedures(t, "invoke: first, idempotent: true", []string{suite.URI}, func(t *testing.T, c *routertest.Cluster) {
		callee := c.Join(0)
		invocations := suite.NewInbox()
		if _, err := callee.Register(suite.URI, nil, invocations.Put); err != nil {
			t.Fatal(err)
		}
		caller := c.Join(0)
		request, answer := caller.StartOptions(suite.URI, nil, nil)
		invocations.Next(t)
		callee.Kill()
		time.Sleep(time.Second)
		caller.Cancel(request, map[string]any{"mode": "kill"})
		if _, err := caller.Await(answer); wamptest.URI(err) != wamp.ErrCanceled || strings.Contains(err.Error(), "before") {
			t.Errorf("a call that has run ended with %v, want canceled without a claim that it was undelivered", err)
		}
	})
}
