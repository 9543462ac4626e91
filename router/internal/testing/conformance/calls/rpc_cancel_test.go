package calls_test

import (
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// joinWithoutFeatures joins a client that announces all features but those in without, which are written like "callee.call_reroute".
func joinWithoutFeatures(t testing.TB, dev *router.Dev, i int, without ...string) *wamptest.Client {
	t.Helper()
	url := suite.RawSocket(dev.Routers[i%len(dev.Routers)])
	hello := wamptest.HelloWith("realm1", wamp.MessagePack, map[string]any{"roles": wamptest.Roles(without...)})
	c, err := wamptest.Enter(t, wamptest.Dial(t, url, wamp.MessagePack), hello, nil)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// registerUnanswered registers a new procedure that never answers. It returns the URI and the inboxes of the invocations and interrupts.
func registerUnanswered(t testing.TB, c *wamptest.Client, options map[string]any) (uri string, invocations, interrupts suite.Inbox) {
	t.Helper()
	uri = suite.FreshURI()
	invocations, interrupts = suite.NewInbox(), suite.NewInbox()
	c.On(wamp.Interrupt, interrupts.Put)
	if _, err := c.Register(uri, options, invocations.Put); err != nil {
		t.Fatal(err)
	}
	return uri, invocations, interrupts
}

// forEachCalleeReplica runs a test with the callee on the caller's replica and on another one.
func forEachCalleeReplica(t *testing.T, test func(t *testing.T, dev *router.Dev, callee, caller int)) {
	suite.Everywhere(t, func(t *testing.T, dev *router.Dev) {
		for _, callee := range []int{0, 1, 2}[:len(dev.Routers)] {
			test(t, dev, callee, 0)
		}
	})
}

// With the mode killnowait, which is the default, a canceled call ends at once and its callee gets INTERRUPT.
func TestCancelKillNoWait(t *testing.T) {
	t.Parallel()
	forEachCalleeReplica(t, func(t *testing.T, dev *router.Dev, calleeAt, callerAt int) {
		for _, policy := range []string{"single", "roundrobin"} {
			callee, caller := suite.Join(t, dev, calleeAt), suite.Join(t, dev, callerAt)
			uri, invocations, interrupts := registerUnanswered(t, callee, map[string]any{"invoke": policy})
			for _, options := range []map[string]any{nil, {"mode": "killnowait"}} {
				id, answer := caller.StartOptions(uri, nil, nil)
				invocation := invocations.Next(t)
				caller.Cancel(id, options)
				suite.Fails(t, caller, answer, wamp.ErrCanceled)
				interrupt := interrupts.Next(t)
				details := wamptest.Details(interrupt)
				if interrupt.Request != invocation.Request || details["mode"] != "killnowait" || details["reason"] != wamp.ErrCanceled {
					t.Errorf("got INTERRUPT for invocation %d with %v, want invocation %d with mode killnowait and reason canceled", interrupt.Request, details, invocation.Request)
				}
				callee.Yield(invocation) // Simulate a YIELD that crosses the INTERRUPT.
			}
			callee.Kill()
		}
	})
}

// With the mode kill, a canceled call stays open until the callee answers the INTERRUPT, and the caller gets that answer.
func TestCancelKill(t *testing.T) {
	t.Parallel()
	forEachCalleeReplica(t, func(t *testing.T, dev *router.Dev, calleeAt, callerAt int) {
		callee, caller := suite.Join(t, dev, calleeAt), suite.Join(t, dev, callerAt)
		uri, invocations, interrupts := registerUnanswered(t, callee, nil)
		id, answer := caller.StartOptions(uri, nil, nil)
		invocations.Next(t)
		caller.Cancel(id, map[string]any{"mode": "kill"})
		if m := interrupts.Next(t); wamptest.Details(m)["mode"] != "kill" {
			t.Errorf("INTERRUPT options = %v, want mode kill", wamptest.Details(m))
		}
		select {
		case m := <-answer:
			t.Errorf("the call ended before the callee answered: %v %s", m.Type, m.URI)
		default:
		}
		callee.Fail(&wamptest.Message{Request: 1}, "com.example.stopped")
		suite.Fails(t, caller, answer, "com.example.stopped")
		callee.Kill()
	})
}

// With the mode skip, the callee gets no INTERRUPT, and its later answer is dropped.
func TestCancelSkip(t *testing.T) {
	t.Parallel()
	forEachCalleeReplica(t, func(t *testing.T, dev *router.Dev, calleeAt, callerAt int) {
		callee, caller := suite.Join(t, dev, calleeAt), suite.Join(t, dev, callerAt)
		uri, invocations, interrupts := registerUnanswered(t, callee, nil)
		id, answer := caller.StartOptions(uri, nil, nil)
		invocation := invocations.Next(t)
		caller.Cancel(id, map[string]any{"mode": "skip"})
		suite.Fails(t, caller, answer, wamp.ErrCanceled)
		callee.Yield(invocation)
		again := caller.StartCall(uri)
		callee.Yield(invocations.Next(t))
		if _, err := caller.Await(again); err != nil {
			t.Error(err)
		}
		if len(interrupts) > 0 {
			t.Error("the callee got INTERRUPT although the mode was skip")
		}
		callee.Kill()
	})
}

// A callee that has not announced call_canceling gets no INTERRUPT. The canceled call still ends at once in every mode.
func TestCancelAtACalleeThatCannot(t *testing.T) {
	t.Parallel()
	forEachCalleeReplica(t, func(t *testing.T, dev *router.Dev, calleeAt, callerAt int) {
		callee, caller := joinWithoutFeatures(t, dev, calleeAt, "callee.call_canceling"), suite.Join(t, dev, callerAt)
		uri, invocations, interrupts := registerUnanswered(t, callee, nil)
		for _, mode := range []string{"kill", "killnowait", "skip"} {
			id, answer := caller.StartOptions(uri, nil, nil)
			invocation := invocations.Next(t)
			caller.Cancel(id, map[string]any{"mode": mode})
			suite.Fails(t, caller, answer, wamp.ErrCanceled)
			callee.Yield(invocation)
		}
		again := caller.StartCall(uri)
		callee.Yield(invocations.Next(t))
		if _, err := caller.Await(again); err != nil || len(interrupts) > 0 {
			t.Errorf("the next call returned error %v and the callee got %d INTERRUPTs, want no error and 0", err, len(interrupts))
		}
		callee.Kill()
	})
}

// When a caller disconnects, its callee gets INTERRUPT for each open call.
func TestCallerLeavesDuringACall(t *testing.T) {
	t.Parallel()
	forEachCalleeReplica(t, func(t *testing.T, dev *router.Dev, calleeAt, callerAt int) {
		for _, policy := range []string{"single", "roundrobin"} {
			callee, caller := suite.Join(t, dev, calleeAt), suite.Join(t, dev, callerAt)
			uri, invocations, interrupts := registerUnanswered(t, callee, map[string]any{"invoke": policy})
			for range 3 {
				caller.StartCall(uri)
			}
			open := map[wamp.ID]bool{}
			for range 3 {
				open[invocations.Next(t).Request] = true
			}
			caller.Kill()
			for range 3 {
				m := interrupts.Next(t)
				if !open[m.Request] || wamptest.Details(m)["mode"] != "killnowait" {
					t.Errorf("got INTERRUPT for invocation %d with %v, want an open invocation and mode killnowait", m.Request, wamptest.Details(m))
				}
				delete(open, m.Request)
			}
			callee.Kill()
		}
	})
}

// A CANCEL with an unknown mode is refused and leaves the call open. A CANCEL for a call that is not open is ignored.
func TestCancelOfNothing(t *testing.T) {
	t.Parallel()
	dev := suite.Start(t, 1)
	callee, caller := suite.Join(t, dev, 0), wamptest.Dial(t, suite.RawSocket(dev.Routers[0]), wamp.JSON)
	uri, invocations, _ := registerUnanswered(t, callee, nil)
	say := func(m *wamp.Message) {
		t.Helper()
		if err := caller.Send(m); err != nil {
			t.Fatal(err)
		}
	}
	say(wamptest.Hello("realm1", wamp.JSON))
	wamptest.Read(t, caller)
	say(&wamp.Message{Type: wamp.Cancel, Request: 7})
	say(&wamp.Message{Type: wamp.Call, Request: 1, URI: uri})
	invocation := invocations.Next(t)
	say(&wamp.Message{Type: wamp.Cancel, Request: 1, Dict: wamp.MustDict(wamp.JSON, map[string]any{"mode": "gently"})})
	if m := wamptest.Read(t, caller); m.Type != wamp.Error || m.Of != wamp.Cancel || m.URI != wamp.ErrInvalidArgument {
		t.Errorf("CANCEL with an unknown mode got %v for %v with %s, want ERROR for CANCEL with invalid_argument", m.Type, m.Of, m.URI)
	}
	callee.Yield(invocation)
	if m := wamptest.Read(t, caller); m.Type != wamp.Result {
		t.Errorf("the call ended with %v, want RESULT", m.Type)
	}
	say(&wamp.Message{Type: wamp.Cancel, Request: 1})
}

// A call fails when its timeout expires, and its callee gets INTERRUPT.
func TestCallTimeout(t *testing.T) {
	t.Parallel()
	suite.ApartVirtually(t, func(t *testing.T, dev *router.Dev, calleeAt, callerAt int) {
		callee, caller := suite.Join(t, dev, calleeAt), suite.Join(t, dev, callerAt)
		uri, invocations, interrupts := registerUnanswered(t, callee, nil)
		began := time.Now()
		_, answer := caller.StartOptions(uri, map[string]any{"timeout": 50}, nil)
		invocation := invocations.Next(t)
		if _, told := wamptest.Details(invocation)["timeout"]; told {
			t.Error("INVOCATION has a timeout although the callee did not set forward_timeout")
		}
		suite.Fails(t, caller, answer, wamp.ErrTimeout)
		if took := time.Since(began); took < 50*time.Millisecond {
			t.Errorf("the call timed out after %v, want at least 50 ms", took)
		}
		if m := interrupts.Next(t); m.Request != invocation.Request || wamptest.Details(m)["reason"] != wamp.ErrTimeout {
			t.Errorf("got INTERRUPT for invocation %d with %v, want invocation %d with reason timeout", m.Request, wamptest.Details(m), invocation.Request)
		}
		callee.Yield(invocation)
		_, quick := caller.StartOptions(uri, map[string]any{"timeout": 60_000}, nil)
		callee.Yield(invocations.Next(t))
		if _, err := caller.Await(quick); err != nil {
			t.Error(err)
		}
		_, wrong := caller.StartOptions(uri, map[string]any{"timeout": "soon"}, nil)
		suite.Fails(t, caller, wrong, wamp.ErrInvalidArgument)
		callee.Kill()
	})
}

// A callee that registers with forward_timeout gets the timeout in the INVOCATION. If the callee does not enforce it, the router
// ends the call a little later.
func TestForwardedTimeout(t *testing.T) {
	t.Parallel()
	suite.ApartVirtually(t, func(t *testing.T, dev *router.Dev, calleeAt, callerAt int) {
		callee, caller := suite.Join(t, dev, calleeAt), suite.Join(t, dev, callerAt)
		uri, invocations, interrupts := registerUnanswered(t, callee, map[string]any{"forward_timeout": true})
		began := time.Now()
		_, answer := caller.StartOptions(uri, map[string]any{"timeout": 50}, nil)
		invocation := invocations.Next(t)
		if got := wamptest.Details(invocation)["timeout"]; got != int64(50) {
			t.Errorf("timeout in INVOCATION = %v, want 50", got)
		}
		suite.Fails(t, caller, answer, wamp.ErrTimeout)
		if took := time.Since(began); took < time.Second {
			t.Errorf("the router ended the call after %v, want at least 1 s", took)
		}
		interrupts.Next(t)
		callee.Kill()
	})
}
