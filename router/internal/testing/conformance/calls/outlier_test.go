package calls_test

import (
	"slices"
	"sync/atomic"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// faultyCallee is a callee whose behavior the test sets in answer: an error URI, the constant silence, or "" to return its name.
type faultyCallee struct {
	*wamptest.Client
	answer atomic.Value
	calls  atomic.Int64
}

const silence = "silence"

func newFaultyCallee(t *testing.T, dev *router.Dev, i int, invoke string) *faultyCallee {
	t.Helper()
	c := &faultyCallee{Client: suite.Join(t, dev, i)}
	c.answer.Store("")
	if _, err := c.Register(suite.URI, map[string]any{"invoke": invoke}, func(m *wamptest.Message) {
		c.calls.Add(1)
		switch how := c.answer.Load().(string); how {
		case "":
			c.Yield(m, suite.Name(i))
		case silence:
		default:
			c.Fail(m, how)
		}
	}); err != nil {
		t.Fatal(err)
	}
	return c
}

// ejected returns the sessions that a router shows as ejected.
func ejected(r *router.Router) map[uint64]bool {
	out := map[uint64]bool{}
	for _, c := range r.Procedure(view.ProcedureKey{Realm: "realm1", URI: suite.URI}).Callees {
		if c.EjectedUntil != 0 {
			out[c.Session] = true
		}
	}
	return out
}

func everywhereEjected(t *testing.T, dev *router.Dev, want ...*faultyCallee) {
	t.Helper()
	for _, r := range dev.Routers {
		suite.Eventually(t, "the ejected callees", func() bool {
			now := ejected(r)
			return len(now) == len(want) && !slices.ContainsFunc(want, func(c *faultyCallee) bool { return !now[uint64(c.ID)] })
		})
	}
}

// With every policy and selection, a callee that fails several calls in a row is ejected at all replicas. It gets no calls until the
// ejection ends. Errors of the application do not eject it.
func TestFailingCalleeIsEjected(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	for _, c := range []struct {
		invoke, selection string
		bad               int
		failure           string
	}{
		{"first", "", 0, silence},
		{"last", "", 2, wamp.ErrUnavailable},
		{"roundrobin", "", 1, silence},
		{"random", "", 1, wamp.ErrTimeout},
		{"random", "selection: {by: Key, key: {argument: 0}}", 1, silence},
		{"roundrobin", "selection: {by: LocalFirst}", 1, wamp.ErrUnavailable},
		{"roundrobin", "selection: {by: LeastBusy}", 1, wamp.ErrUnavailable},
	} {
		t.Run(c.invoke+c.selection, func(t *testing.T) {
			t.Parallel()
			spec := []string{"invoke: " + c.invoke, "outlierDetection: {consecutiveFailures: 3, baseEjectionTime: 3s}"}
			if c.failure == silence {
				spec = append(spec, "timeout: 500ms")
			}
			if c.selection != "" {
				spec = append(spec, c.selection)
			}
			suite.DeclaredVirtually(t, suite.Declaration(spec...), func(t *testing.T, dev *router.Dev, _ func(string)) {
				var callees []*faultyCallee
				for i := range 3 {
					callees = append(callees, newFaultyCallee(t, dev, i, c.invoke))
				}
				bad := callees[c.bad]
				var callers []*wamptest.Client
				for i := range dev.Routers {
					callers = append(callers, suite.Join(t, dev, i))
				}
				key := 0
				call := func() (failed bool) {
					key++
					caller := callers[key%len(callers)]
					_, answer := caller.StartOptions(suite.URI, nil, nil, key)
					_, err := caller.Await(answer)
					return err != nil
				}
				until := func(what string, condition func() bool) {
					t.Helper()
					suite.Eventually(t, what, func() bool { call(); return condition() })
				}

				bad.answer.Store("com.example.refused")
				until("errors of the application", func() bool { return bad.calls.Load() > 10 })
				if now := ejected(dev.Routers[0]); len(now) > 0 {
					t.Fatalf("errors of the application ejected the sessions %v, want none", now)
				}
				bad.answer.Store(c.failure)
				until("ejected", func() bool { return len(ejected(dev.Routers[0])) == 1 })
				everywhereEjected(t, dev, bad)
				before := bad.calls.Load()
				for range 30 {
					if call() {
						t.Error("a call failed although the failing callee is ejected")
					}
				}
				if now := bad.calls.Load(); now != before {
					t.Errorf("the ejected callee got %d calls, want 0", now-before)
				}

				bad.answer.Store("")
				until("calls again", func() bool { return bad.calls.Load() > before })
			})
		})
	}
}

// Ejections are ignored while they would leave a procedure without any callee, and apply again when a healthy callee registers.
func TestLastCalleeIsNotEjected(t *testing.T) {
	t.Parallel()
	suite.Declared(t, suite.Declaration("invoke: roundrobin", "outlierDetection: {consecutiveFailures: 1, baseEjectionTime: 1h}"),
		func(t *testing.T, dev *router.Dev, rewrite func(string)) {
			a, b := newFaultyCallee(t, dev, 0, "roundrobin"), newFaultyCallee(t, dev, 1, "roundrobin")
			caller := suite.Join(t, dev, 2)
			for _, c := range []*faultyCallee{a, b} {
				before := c.calls.Load()
				c.answer.Store(wamp.ErrUnavailable)
				suite.Eventually(t, "a failed call", func() bool { _, _ = caller.Call(suite.URI); return c.calls.Load() > before })
				c.answer.Store("")
				if c == a {
					everywhereEjected(t, dev, a)
				}
			}
			everywhereEjected(t, dev)
			for _, c := range []*faultyCallee{a, b} {
				before := c.calls.Load()
				suite.Eventually(t, "calls", func() bool { suite.Who(t, caller); return c.calls.Load() > before })
			}
			third := newFaultyCallee(t, dev, 2, "roundrobin")
			everywhereEjected(t, dev, a, b)
			for range 10 {
				if got := suite.Who(t, caller); got != suite.Name(2) {
					t.Errorf("a call went to %s, want %v", got, suite.Name(2))
				}
			}
			third.Kill()
			everywhereEjected(t, dev)
			suite.Who(t, caller)
			newFaultyCallee(t, dev, 2, "roundrobin")
			everywhereEjected(t, dev, a, b)
			rewrite(suite.Declaration("invoke: roundrobin"))
			everywhereEjected(t, dev)
		})
}
