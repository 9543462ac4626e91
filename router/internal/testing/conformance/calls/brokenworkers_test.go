package calls_test

import (
	"fmt"
	"maps"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// raisingPool registers four workers that announce no features. The parameter raising is the number of workers that fail every
// call with the error uri.
func raisingPool(t *testing.T, c *routertest.Cluster, procedure string, raising int, uri string, kwargs map[string]any) {
	t.Helper()
	for i := range 4 {
		worker := c.JoinWith(i, map[string]any{"roles": map[string]any{"callee": map[string]any{}}})
		payload := worker.Payload("no space left")
		if kwargs != nil {
			payload.Kwargs = wamp.MustDict(payload.Format, kwargs).Raw
		}
		serveInPool(t, worker, procedure, func(m *wamptest.Message) {
			if i >= raising {
				worker.Yield(m)
				return
			}
			_ = worker.Send(&wamp.Message{Type: wamp.Error, Of: wamp.Invocation, Request: m.Request, URI: uri, Payload: payload})
		})
	}
}

// errorsOf makes 24 calls through all routers, and counts their errors by URI.
func errorsOf(c *routertest.Cluster, procedure string) map[string]int {
	failed := map[string]int{}
	for router := range 3 {
		caller := c.Join(router)
		for range 8 {
			if _, err := caller.Call(procedure); err != nil {
				failed[wamptest.URI(err)]++
			}
			time.Sleep(10 * time.Millisecond)
		}
	}
	return failed
}

func TestListedErrorsEjectAWorker(t *testing.T) {
	t.Parallel()
	const (
		diskFull = "com.example.disk_full"
		listed   = "errors: [wamp.error.runtime_error, " + diskFull + "]"
	)
	tests := []struct {
		name, fields string
		raising      int
		uri          string
		kwargs       map[string]any
		wantFailed   int
	}{
		{"a listed error ejects", listed, 1, diskFull, nil, 0},
		{"an unlisted error does not eject", listed, 1, "com.example.no_such_item", nil, 6},
		{"a runtime error does not eject without a list", "", 1, wamp.ErrRuntime, nil, 6},
		{"an error caused by a nested call does not eject", listed, 1, wamp.ErrRuntime, map[string]any{"cause": wamp.ErrTimeout}, 6},
		{"an error with an application's cause ejects", listed, 1, wamp.ErrRuntime, map[string]any{"cause": "the disk"}, 0},
		{"a timeout ejects without a list", "", 1, wamp.ErrTimeout, nil, 0},
		{"a forwarded refusal of another queue does not eject", "", 1, wamp.ErrTimeout, map[string]any{"refused_by_router": true}, 6},
		{"a listed error ejects half of the workers", listed, 2, diskFull, nil, 0},
		{"a listed error in most workers is ignored", listed, 3, diskFull, nil, 18},
		{"unavailable ejects most workers despite a list", listed, 3, wamp.ErrUnavailable, nil, 0},
		{"a timeout ejects most workers without a list", "", 3, wamp.ErrTimeout, nil, 0},
	}
	documents := routertest.OpenRealm
	for i, test := range tests {
		documents += routertest.Service(fmt.Sprint("pool", i), "invoke: roundrobin, outlierDetection: {"+test.fields+"}")
	}
	routertest.Run(t, routertest.Config{Replicas: 3, Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
		for i, test := range tests {
			procedure := fmt.Sprintf("pool%d.work", i)
			raisingPool(t, c, procedure, test.raising, test.uri, test.kwargs)
			if failed := errorsOf(c, procedure); failed[test.uri] < 5*test.raising {
				t.Errorf("%s: the first calls got %v, want five errors of each broken worker", test.name, failed)
			}
			if failed := errorsOf(c, procedure); failed[test.uri] != test.wantFailed {
				t.Errorf("%s: later calls got %v, want %d errors", test.name, failed, test.wantFailed)
			}
		}
	})
}

func TestNestedRefusalEjectsNoWorker(t *testing.T) {
	t.Parallel()
	documents := routertest.OpenRealm + routertest.Service("pool", "invoke: roundrobin, outlierDetection: {}")
	for _, uri := range []string{wamp.ErrUnavailable, wamp.ErrNoAvailableCallee, wamp.ErrNoSuchProcedure} {
		routertest.Run(t, routertest.Config{Replicas: 3, Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
			raisingPool(t, c, "pool.work", 1, uri, map[string]any{"refused_by_router": true})
			errorsOf(c, "pool.work")
			if failed := errorsOf(c, "pool.work"); failed[wamp.ErrRuntime] != 6 {
				t.Errorf("%s: later calls got %v, want the worker's share of 6 errors", uri, failed)
			}
		})
	}
}

func TestUnavailableWorkerIsAvoidedWhileListedErrorsAreIgnored(t *testing.T) {
	t.Parallel()
	documents := routertest.OpenRealm + routertest.Service("pool", "invoke: roundrobin, outlierDetection: {errors: [wamp.error.runtime_error]}")
	routertest.Run(t, routertest.Config{Replicas: 3, Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
		raisingPool(t, c, "pool.work", 3, wamp.ErrRuntime, nil)
		breaksAt := time.Now().Add(10 * time.Second)
		worker := c.JoinWith(1, map[string]any{"roles": map[string]any{"callee": map[string]any{}}})
		serveInPool(t, worker, "pool.work", func(m *wamptest.Message) {
			if time.Now().Before(breaksAt) {
				worker.Fail(m, wamp.ErrRuntime)
			} else {
				worker.Fail(m, wamp.ErrUnavailable)
			}
		})
		for range 2 { // Two rounds give each worker more than five calls before and after breaksAt.
			errorsOf(c, "pool.work")
			errorsOf(c, "pool.work")
			time.Sleep(time.Until(breaksAt))
		}
		want := map[string]int{wamp.ErrRuntime: 18}
		if got := errorsOf(c, "pool.work"); !maps.Equal(got, want) {
			t.Errorf("the calls got %v, want %v", got, want)
		}
	})
}

func TestRerouteLetsAnyWorkerDecline(t *testing.T) {
	t.Parallel()
	declare := func(reroute bool) string {
		fields := fmt.Sprintf("invoke: roundrobin, reroute: %t", reroute)
		return routertest.OpenRealm + routertest.Service("pool", fields) + routertest.Procedure("alone.loading", fields)
	}
	routertest.Run(t, routertest.Config{Replicas: 3, Documents: declare(false)}, func(t *testing.T, c *routertest.Cluster) {
		expect := func(procedure string, want map[string]int) {
			t.Helper()
			if got := errorsOf(c, procedure); !maps.Equal(got, want) {
				t.Errorf("the calls of %s got %v, want %v", procedure, got, want)
			}
		}
		raisingPool(t, c, "pool.loading", 3, wamp.ErrUnavailable, nil)
		raisingPool(t, c, "alone.loading", 3, wamp.ErrUnavailable, nil)
		expect("pool.loading", map[string]int{wamp.ErrUnavailable: 18})

		c.Declare(declare(true))
		expect("pool.loading", nil)
		expect("alone.loading", nil)
		raisingPool(t, c, "pool.down", 4, wamp.ErrUnavailable, nil)
		expect("pool.down", map[string]int{wamp.ErrNoAvailableCallee: 24})
		// A handler whose nested call was refused has already begun its work, so its call must not be rerouted.
		raisingPool(t, c, "pool.nested", 1, wamp.ErrUnavailable, map[string]any{"refused_by_router": true})
		expect("pool.nested", map[string]int{wamp.ErrRuntime: 6})

		c.Declare(declare(false))
		expect("pool.loading", map[string]int{wamp.ErrUnavailable: 18})
	})
}

// A standby replaces an instance whose hung calls of two procedures together fill instanceConcurrency. The instance gets no further
// call that could count as a failure, and neither procedure reaches the limit alone.
func TestStandbyReplacesAnInstanceThatHangsInTwoProcedures(t *testing.T) {
	for name, test := range map[string]struct {
		fields  string
		cancels bool
	}{
		"a callee that gets no INTERRUPT":                      {},
		"interrupted calls that still count against the limit": {", queue: {}", true},
	} {
		t.Run(name, func(t *testing.T) {
			fields := "invoke: first, timeout: 1s, instanceConcurrency: 2, outlierDetection: {}" + test.fields
			withJobs(t, "", fields, func(t *testing.T, c *routertest.Cluster) {
				callee := map[string]any{"features": map[string]any{"call_canceling": test.cancels}}
				hung := c.JoinWith(0, map[string]any{"roles": map[string]any{"callee": callee}})
				hung.On(wamp.Interrupt, func(*wamptest.Message) {})
				standby := c.Join(1)
				for _, uri := range []string{"jobs.a", "jobs.b"} {
					mustRegister(t, hung, uri, nil, func(*wamptest.Message) {})
					mustRegister(t, standby, uri, nil, func(m *wamptest.Message) { standby.Yield(m) })
				}
				time.Sleep(2 * time.Second)
				caller := c.Join(1)
				caller.StartCall("jobs.a")
				if _, err := caller.Call("jobs.b"); wamptest.URI(err) != wamp.ErrTimeout {
					t.Fatalf("a call of the hung instance got %v, want %v", err, wamp.ErrTimeout)
				}
				time.Sleep(20 * time.Second)
				if _, err := caller.Call("jobs.a"); err != nil {
					t.Errorf("the standby has not taken over: %v", err)
				}
			})
		})
	}
}

// A hung callee is ejected before it gets another call. With these timeouts, an interrupted call stops counting against the
// concurrency limit at the same moment at which it counts as a further failure.
func TestKeptPlaceDoesNotDelayAnEjection(t *testing.T) {
	for _, timeout := range []time.Duration{15 * time.Second, 30 * time.Second, 31 * time.Second} {
		t.Run(timeout.String(), func(t *testing.T) {
			kept := max(30*time.Second, timeout)
			failures := 1 + int(kept/timeout)
			fields := fmt.Sprintf("invoke: first, timeout: %v, concurrency: 1, queue: {}, "+
				"outlierDetection: {consecutiveFailures: %d}", timeout, failures)
			withJobs(t, "", fields, func(t *testing.T, c *routertest.Cluster) {
				hung, invocations := manualWorker(t, c, 0, queuedURI)
				hung.On(wamp.Interrupt, func(*wamptest.Message) {})
				standby := c.Join(1)
				mustRegister(t, standby, queuedURI, nil, func(m *wamptest.Message) { standby.Yield(m) })
				time.Sleep(2 * time.Second)
				caller := c.Join(1)
				caller.StartCall(queuedURI)
				time.Sleep(timeout + kept + 5*time.Second)
				wantPending(t, invocations, 1, "calls of the hung instance")
				if _, err := caller.Call(queuedURI); err != nil {
					t.Errorf("the standby has not taken over: %v", err)
				}
			})
		})
	}
}
