package failover_test

import (
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// rollout is a drain of replica 0 under load. The first argument of a call is the duration of its work.
type rollout struct {
	*routertest.Cluster
	t      *testing.T
	caller *wamptest.Client
	over   atomic.Bool
	calls  sync.WaitGroup
	// longest is the longest time that a call took beyond the duration of its work.
	longest           atomic.Int64
	executed, results atomic.Int64
}

// startService starts a callee of the procedures. A callee on replica 0 reconnects to replica 1 when the drain ends its session. Each
// procedure calls the procedure that it is mapped to, if any.
func (r *rollout) startService(replica int, procedures map[string]string) *wamptest.Client {
	s := r.Join(replica)
	for uri, next := range procedures {
		suite.Provide(r.t, s, uri, func(m *wamptest.Message) any {
			r.executed.Add(1)
			work, _ := time.ParseDuration(m.Args[0].(string))
			if time.Sleep(work); next != "" {
				r.call(s, next, 20*time.Millisecond, false)
			}
			return true
		})
	}
	if replica == 0 {
		r.calls.Go(func() {
			if end := s.End(); end == nil || end.URI != wamp.CloseSystemShutdown {
				r.t.Errorf("the session ended with %v, want system_shutdown", end)
			}
			time.Sleep(500 * time.Millisecond)
			r.startService(1, procedures)
		})
	}
	return s
}

func (r *rollout) call(from *wamptest.Client, uri string, work time.Duration, mayBeDropped bool) {
	began := time.Now()
	_, err := from.Call(uri, work.String())
	if _, answered := err.(*wamptest.Err); err == nil {
		r.results.Add(1)
	} else if !mayBeDropped || answered && wamptest.URI(err) != wamp.ErrUnavailable || !answered && time.Since(began) > 20*time.Millisecond {
		r.t.Errorf("the call of %s failed: %v", uri, err)
	}
	for waited, most := int64(time.Since(began)-work), r.longest.Load(); waited > most && !r.longest.CompareAndSwap(most, waited); {
		most = r.longest.Load()
	}
}

func (r *rollout) callOnce(from *wamptest.Client, uri string, work time.Duration) {
	r.calls.Go(func() { r.call(from, uri, work, false) })
	time.Sleep(10 * time.Millisecond)
}

func (r *rollout) callSteadily(from *wamptest.Client, uri string, work time.Duration) {
	r.calls.Go(func() {
		for ; !r.over.Load(); time.Sleep(70 * time.Millisecond) {
			r.calls.Go(func() { r.call(from, uri, work, from != r.caller) })
		}
	})
}

func TestStoppingRouterDisconnectsBusyServicesWithoutAFailedCall(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	const short, long = 200 * time.Millisecond, 8 * time.Second
	documents := routertest.OpenRealm + routertest.Procedure("a.job", "hold: 1s, concurrency: 1")
	for _, uri := range []string{"a.front", "a.middle", "a.back", "a.other"} {
		documents += routertest.Procedure(uri, "hold: 1s")
	}
	for name, test := range map[string]struct {
		drain, wait int // drain and wait are upper bounds, in seconds, for the drain and for the wait of a call.
		load        func(r *rollout)
	}{
		"service that always has an open invocation": {3, 1, func(r *rollout) {
			r.startService(0, map[string]string{"a.front": ""})
			r.callSteadily(r.caller, "a.front", short)
		}},
		"service that always has an open outgoing call": {7, 2, func(r *rollout) {
			r.startService(1, map[string]string{"a.back": ""})
			r.callSteadily(r.startService(0, map[string]string{"a.front": ""}), "a.back", short)
			r.callSteadily(r.caller, "a.front", short)
		}},
		"service that always calls itself": {12, 1, func(r *rollout) {
			r.callSteadily(r.startService(0, map[string]string{"a.front": ""}), "a.front", short)
		}},
		"services that call each other": {17, 3, func(r *rollout) {
			one, other := r.startService(0, map[string]string{"a.front": ""}), r.startService(0, map[string]string{"a.back": ""})
			r.callSteadily(one, "a.back", short)
			r.callSteadily(other, "a.front", short)
		}},
		"nested calls within one service": {3, 1, func(r *rollout) {
			r.startService(0, map[string]string{"a.front": "a.back", "a.back": ""})
			r.callSteadily(r.caller, "a.front", short)
		}},
		"service whose outgoing calls call back into it": {4, 2, func(r *rollout) {
			r.startService(0, map[string]string{"a.front": "a.middle", "a.back": ""})
			r.startService(1, map[string]string{"a.middle": "a.back"})
			r.callSteadily(r.caller, "a.front", short)
			r.callSteadily(r.caller, "a.back", short)
		}},
		"nested calls between two services": {6, 3, func(r *rollout) {
			r.startService(0, map[string]string{"a.front": "a.back", "a.other": ""})
			r.startService(0, map[string]string{"a.middle": "a.other", "a.back": ""})
			r.callSteadily(r.caller, "a.front", short)
			r.callSteadily(r.caller, "a.middle", short)
		}},
		"short calls during a long call of another procedure": {10, 1, func(r *rollout) {
			r.startService(0, map[string]string{"a.front": "", "a.other": ""})
			r.callOnce(r.caller, "a.other", long)
			r.callSteadily(r.caller, "a.front", short)
		}},
		"short calls during a long call of the same procedure": {10, 2, func(r *rollout) {
			r.startService(0, map[string]string{"a.front": ""})
			r.callOnce(r.caller, "a.front", long)
			r.callSteadily(r.caller, "a.front", short)
		}},
		"slow calls during a long call of the same procedure": {11, 2, func(r *rollout) {
			r.startService(0, map[string]string{"a.front": ""})
			r.callOnce(r.caller, "a.front", long)
			r.callSteadily(r.caller, "a.front", 700*time.Millisecond)
		}},
		"a long call is open and new calls would not finish before the router stops": {19, 12, func(r *rollout) {
			r.startService(0, map[string]string{"a.front": "", "a.other": ""})
			r.callOnce(r.caller, "a.other", 17*time.Second)
			r.callSteadily(r.caller, "a.front", 7*time.Second)
		}},
		"service that waits for a long outgoing call": {13, 3, func(r *rollout) {
			r.startService(1, map[string]string{"a.back": ""})
			r.callOnce(r.startService(0, map[string]string{"a.front": ""}), "a.back", long)
			r.callSteadily(r.caller, "a.front", short)
		}},
		"service that gets only slow calls": {9, 5, func(r *rollout) {
			r.startService(0, map[string]string{"a.front": ""})
			r.callSteadily(r.caller, "a.front", 4*time.Second)
		}},
		"a queued call would not finish before the router stops": {13, 13, func(r *rollout) {
			r.startService(0, map[string]string{"a.job": ""})
			r.callOnce(r.caller, "a.job", 12*time.Second)
			r.callOnce(r.caller, "a.job", 12*time.Second)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			routertest.Run(t, routertest.Config{Replicas: 2, Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
				r := &rollout{Cluster: c, t: t, caller: c.Join(1)}
				test.load(r)
				began := time.Now()
				<-c.Drain(0)
				took := time.Since(began)
				r.over.Store(true)
				r.calls.Wait()
				if waited := time.Duration(r.longest.Load()); took.Seconds() > float64(test.drain) || waited.Seconds() > float64(test.wait) {
					t.Errorf("the drain took %v and a call waited %v, want at most %d s and %d s", took, waited, test.drain, test.wait)
				}
				if executed, results := r.executed.Load(), r.results.Load(); executed != results || results == 0 {
					t.Errorf("%d calls were executed, and %d got a result, want the same nonzero count", executed, results)
				}
			})
		})
	}
}
