package calls_test

import (
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// expectTimeout calls a callee that does not answer. It checks that the call times out no sooner than atLeast, and that the callee gets INTERRUPT.
func expectTimeout(t *testing.T, caller *wamptest.Client, uri string, options map[string]any, interrupts suite.Inbox, atLeast time.Duration) {
	t.Helper()
	began := time.Now()
	_, answer := caller.StartOptions(uri, options, nil)
	_, err := caller.Await(answer)
	if wamptest.URI(err) != wamp.ErrTimeout {
		t.Fatalf("call of %s with %v: got error %v, want %v", uri, options, err, wamp.ErrTimeout)
	}
	if took := time.Since(began); took < atLeast {
		t.Errorf("the call of %s with %v ended after %v, want at least %v", uri, options, took, atLeast)
	}
	if atLeast == 100*time.Millisecond && !strings.Contains(err.Error(), "100ms, the declared timeout") {
		t.Errorf("the error is %v, want it to name the declared timeout of 100ms", err)
	}
	if m := interrupts.Next(t); wamptest.Details(m)["reason"] != wamp.ErrTimeout {
		t.Errorf("INTERRUPT options = %v, want reason timeout", wamptest.Details(m))
	}
}

// A declared timeout ends the calls of a procedure, with callers and callees on any replica. A caller can ask for a shorter timeout,
// but not for a longer one. A change of the timeout applies only to new calls.
func TestDeclaredTimeout(t *testing.T) {
	t.Parallel()
	suite.DeclaredVirtually(t, suite.Declaration("timeout: 100ms"), func(t *testing.T, dev *router.Dev, rewrite func(string)) {
		callee := suite.Join(t, dev, 0)
		other, _, interrupts := registerUnanswered(t, callee, nil)
		invocations := suite.NewInbox()
		if _, err := callee.Register(suite.URI, nil, invocations.Put); err != nil {
			t.Fatal(err)
		}
		for i := range dev.Routers {
			caller := suite.Join(t, dev, i)
			expectTimeout(t, caller, suite.URI, nil, interrupts, 100*time.Millisecond)
			expectTimeout(t, caller, suite.URI, map[string]any{"timeout": 60_000}, interrupts, 100*time.Millisecond)
			expectTimeout(t, caller, suite.URI, map[string]any{"timeout": 20}, interrupts, 20*time.Millisecond)
		}
		for len(invocations) > 0 {
			callee.Yield(invocations.Next(t)) // Simulate answers that cross their INTERRUPTs.
		}
		caller := suite.Join(t, dev, 1)
		unbound := caller.StartCall(other)

		before := caller.StartCall(suite.URI)
		invocations.Next(t)
		rewrite(suite.Declaration("timeout: 24h"))
		suite.Fails(t, caller, before, wamp.ErrTimeout)
		interrupts.Next(t)
		long := caller.StartCall(suite.URI)
		invocation := invocations.Next(t)
		rewrite(suite.Declaration("timeout: 100ms"))
		expectTimeout(t, caller, suite.URI, nil, interrupts, 100*time.Millisecond)
		wamptest.Nothing(t, long, callee, caller)
		callee.Yield(invocation)
		if _, err := caller.Await(long); err != nil {
			t.Errorf("a call that began under a longer timeout: unexpected error: %v", err)
		}
		wamptest.Nothing(t, unbound, callee, caller)
	})
}

// Each progressive result restarts the declared timeout of its call.
func TestDeclaredTimeoutBetweenProgressiveResults(t *testing.T) {
	t.Parallel()
	suite.DeclaredVirtually(t, suite.Declaration("timeout: 1s"), func(t *testing.T, dev *router.Dev, _ func(string)) {
		callee, caller := suite.Join(t, dev, 1), suite.Join(t, dev, 0)
		invocations, interrupts, progress := suite.NewInbox(), suite.NewInbox(), suite.NewInbox()
		callee.On(wamp.Interrupt, interrupts.Put)
		if _, err := callee.Register(suite.URI, nil, invocations.Put); err != nil {
			t.Fatal(err)
		}
		began := time.Now()
		_, answer := caller.StartOptions(suite.URI, map[string]any{"receive_progress": true}, progress.Put)
		invocation := invocations.Next(t)
		for range 3 {
			time.Sleep(400 * time.Millisecond) // Simulate the callee's work.
			callee.YieldOptions(invocation, map[string]any{"progress": true})
			progress.Next(t)
		}
		suite.Fails(t, caller, answer, wamp.ErrTimeout)
		if took := time.Since(began); took < 2200*time.Millisecond {
			t.Errorf("the call timed out after %v, want at least 2.2 s", took)
		}
		interrupts.Next(t)
	})
}

// The declared timeout of a pattern applies to the calls that its registration serves, and to calls that wait for a callee. It does
// not apply to a matching URI with its own exact registration.
func TestDeclaredTimeoutOfAPattern(t *testing.T) {
	t.Parallel()
	pattern := strings.NewReplacer("com.example.whoami", "com.example.", "match: exact", "match: prefix")
	suite.DeclaredVirtually(t, pattern.Replace(suite.Declaration("match: exact", "timeout: 100ms", "hold: 1m")), func(t *testing.T, dev *router.Dev, _ func(string)) {
		callee, caller := suite.Join(t, dev, 1), suite.Join(t, dev, 2)
		began := time.Now()
		suite.Fails(t, caller, caller.StartCall("com.example.held"), wamp.ErrTimeout)
		if took := time.Since(began); took < 100*time.Millisecond {
			t.Errorf("a call without a callee ended after %v, want at least 100 ms", took)
		}
		invocations, interrupts, own := suite.NewInbox(), suite.NewInbox(), suite.NewInbox()
		callee.On(wamp.Interrupt, interrupts.Put)
		if _, err := callee.Register("com.example.", map[string]any{"match": "prefix"}, invocations.Put); err != nil {
			t.Fatal(err)
		}
		expectTimeout(t, caller, "com.example.x", nil, interrupts, 100*time.Millisecond)
		if _, err := callee.Register("com.example.own", nil, own.Put); err != nil {
			t.Fatal(err)
		}
		unbound := caller.StartCall("com.example.own")
		invocation := own.Next(t)
		expectTimeout(t, caller, "com.example.x", nil, interrupts, 100*time.Millisecond)
		callee.Yield(invocation)
		if _, err := caller.Await(unbound); err != nil {
			t.Errorf("a call that does not go to the pattern: unexpected error: %v", err)
		}
	})
}
