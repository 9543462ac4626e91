package calls_test

import (
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A hung callee is ejected although every caller gives up before the declared timeout of 30 s. A callee that is only slow, or that
// shows progress, is not ejected.
func TestHungCalleeOfImpatientCallers(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	const second = time.Second
	never := func(*wamptest.Client, *wamptest.Message) {}
	for name, test := range map[string]struct {
		every, patience time.Duration
		// cancel is the mode of CANCEL, or empty if the calls have a timeout.
		cancel string
		handle func(*wamptest.Client, *wamptest.Message)
		// ejectedAfter is when the callee must be ejected, or 0 if it must not be.
		ejectedAfter time.Duration
	}{
		"timeouts": {every: second, patience: 10 * second, handle: never, ejectedAfter: 30 * second},
		"CANCEL":   {every: second, patience: 10 * second, cancel: "killnowait", handle: never, ejectedAfter: 30 * second},
		"ejected although it answers each INTERRUPT": {every: second, patience: 10 * second, cancel: "kill", handle: never, ejectedAfter: 30 * second},
		"ejected only after five failures":           {every: 10 * second, patience: 10 * second, handle: never, ejectedAfter: 50 * second},
		"not ejected if calls are rare":              {every: 15 * second, patience: 4 * second, handle: never},
		"not ejected if callers give up quickly":     {every: second, patience: 2 * second, handle: never},
		"not ejected while it sends progressive results": {every: 5 * second, patience: 20 * second, cancel: "killnowait", handle: func(c *wamptest.Client, m *wamptest.Message) {
			c.YieldOptions(m, map[string]any{"progress": true})
		}},
		"not ejected if it answers late": {every: second, patience: 5 * second, cancel: "skip", handle: func(c *wamptest.Client, m *wamptest.Message) {
			time.AfterFunc(8*second, func() { c.Yield(m) })
		}},
		"not ejected while it waits for another service": {every: second, patience: 10 * second, handle: func(c *wamptest.Client, _ *wamptest.Message) {
			callWithin(c, "absent", 11*second)
		}},
		"not ejected while it answers another procedure": {every: second, patience: 10 * second, handle: func(c *wamptest.Client, m *wamptest.Message) {
			if m.Request%7 == 1 {
				c.StartCall("other")
			}
		}},
		"not ejected if it answers one call in twenty": {every: second, patience: 10 * second, handle: func(c *wamptest.Client, m *wamptest.Message) {
			if m.Request%20 == 0 {
				c.Yield(m)
			}
		}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			documents := routertest.OpenRealm + routertest.Procedure(suite.URI, "invoke: first, timeout: 30s, outlierDetection: {}") +
				routertest.Procedure("other", "invoke: first, timeout: 30s, outlierDetection: {}") +
				routertest.Procedure("absent", "invoke: first, hold: 20s")
			routertest.Run(t, routertest.Config{Replicas: 2, Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
				callee := c.Join(0)
				callee.On(wamp.Interrupt, func(m *wamptest.Message) { callee.Fail(m, wamp.ErrCanceled) })
				mustRegister(t, callee, suite.URI, map[string]any{"invoke": "first"}, func(m *wamptest.Message) { test.handle(callee, m) })
				mustRegister(t, c.Join(1), suite.URI, map[string]any{"invoke": "first"}, func(*wamptest.Message) {}) // This callee is the standby.
				mustRegister(t, callee, "other", map[string]any{"invoke": "first"}, func(m *wamptest.Message) { callee.Yield(m) })
				caller := c.Join(1)
				var ejectedAfter time.Duration
				for elapsed := time.Duration(0); elapsed < 70*second && ejectedAfter == 0; elapsed += second {
					if elapsed%test.every == 0 {
						callAndGiveUp(caller, test.patience, test.cancel)
					}
					time.Sleep(second)
					if len(ejected(c.Router(0))) > 0 {
						ejectedAfter = elapsed + second
					}
				}
				if ejectedAfter < test.ejectedAfter || ejectedAfter > test.ejectedAfter+2*second {
					t.Errorf("ejected after %v, want %v", ejectedAfter, test.ejectedAfter)
				}
			})
		})
	}
}

func callAndGiveUp(caller *wamptest.Client, patience time.Duration, cancel string) {
	if cancel == "" {
		callWithin(caller, suite.URI, patience)
		return
	}
	request, _ := caller.StartOptions(suite.URI, map[string]any{"receive_progress": true}, func(*wamptest.Message) {})
	time.AfterFunc(patience, func() { caller.Cancel(request, map[string]any{"mode": cancel}) })
}
