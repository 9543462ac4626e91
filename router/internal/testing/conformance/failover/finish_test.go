package failover_test

import (
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// registerRelay registers uri with a handler that makes a nested call before it answers. The parameter calls is the URI of the nested
// call.
func (s *standbyService) registerRelay(replica int, uri, calls string, args ...any) {
	s.t.Helper()
	callee := s.c.Join(replica)
	if _, err := callee.Register(uri, nil, func(m *wamptest.Message) {
		go func() {
			if _, err := callee.Call(calls, args...); err != nil {
				s.t.Errorf("the handler of %s failed to call %s: %v", uri, calls, err)
			}
			callee.Yield(m)
		}()
	}); err != nil {
		s.t.Fatal(err)
	}
}

// callRepeatedly starts one call per interval until total has elapsed. The returned function waits for all calls and returns the longest
// duration.
func (s *standbyService) callRepeatedly(every, total time.Duration, uri string, args ...any) (wait func() time.Duration) {
	var calls sync.WaitGroup
	var longest time.Duration
	caller := s.c.Join(2)
	for at := time.Duration(0); at < total; at += every {
		calls.Go(func() {
			time.Sleep(at)
			began := time.Now()
			if _, err := caller.Call(uri, args...); err != nil {
				s.t.Errorf("the call of %s at %v failed: %v", uri, at, err)
			}
			s.mu.Lock()
			defer s.mu.Unlock()
			longest = max(longest, time.Since(began))
		})
	}
	s.t.Cleanup(calls.Wait)
	return func() time.Duration { calls.Wait(); return longest }
}

func TestHandoverCompletesWhileOpenCallsCallBackIntoTheService(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		fields, more, entry, back string
		replica                   int
		drain                     bool
	}{
		"a service at the same router calls back":                             {entry: "svc.a", back: "svc.b"},
		"another service calls back into the procedure that called it":        {entry: "svc.a", back: "svc.a", replica: 1},
		"the call back passes through a third service":                        {entry: "svc.a", back: "third", replica: 1},
		"the open call came through a gateway service":                        {entry: "gateway", back: "svc.b", replica: 1},
		"another service calls back into an exclusive procedure":              {entry: "svc.a", back: "svc.b", replica: 1, fields: "failover: {exclusive: true}", more: majorityOfThree},
		"another service calls back while the active instance's router stops": {entry: "svc.a", back: "svc.b", replica: 1, fields: "failover: {}", drain: true},
	} {
		t.Run(name, func(t *testing.T) {
			withStandbys(t, "first", tc.fields, tc.more, func(_ *testing.T, s *standbyService) {
				s.start(0, "a")
				standby := s.start(1, "b")
				s.registerRelay(tc.replica, "second", tc.back, 10)
				s.registerRelay(2, "third", "svc.b", 10)
				s.registerRelay(2, "gateway", "svc.a", 150, "second")
				wait := s.callRepeatedly(70*time.Millisecond, 4*time.Second, tc.entry, 150, "second")
				time.Sleep(500 * time.Millisecond)
				if tc.drain {
					<-s.c.Drain(0)
				} else {
					s.callMeta(standby, switchoverURI, nil)
				}
				wait()
				s.expectCalledInOrder("a", "b")
			})
		})
	}
}

// Calls through a gateway do not prolong a handover indefinitely, although routers cannot tell them from callbacks while the callee
// waits for a slow service.
func TestSwitchoverCompletesDespiteSteadyCallsThroughAGateway(t *testing.T) {
	withStandbys(t, "first", "", "", func(t *testing.T, s *standbyService) {
		s.start(0, "a")
		standby, slow := s.start(1, "b"), s.c.Join(1)
		if _, err := slow.Register("slow", nil, func(m *wamptest.Message) { time.AfterFunc(time.Second, func() { slow.Yield(m) }) }); err != nil {
			t.Fatal(err)
		}
		for _, uri := range s.uris {
			s.registerRelay(2, "gateway."+uri, uri, 0, "slow")
			s.callRepeatedly(300*time.Millisecond, 5*time.Second, "gateway."+uri)
			time.Sleep(750 * time.Millisecond)
		}
		s.callMeta(standby, switchoverURI, map[string]any{"timeout": 2200})
		s.expectAnswer(2, "b")
		s.expectCalledInOrder("a", "b")
	})
}

func TestReregisteringDuringAnOpenCallNeverMakesTwoInstancesWorkAtOnce(t *testing.T) {
	t.Parallel()
	for invoke, want := range map[string][]string{"first": {"a", "b"}, "last": {"a"}, "single": {"a", "b"}} {
		t.Run(invoke, func(t *testing.T) {
			withStandbys(t, invoke, "failover: {exclusive: true}", majorityOfThree, func(t *testing.T, s *standbyService) {
				s.uris = s.uris[:1]
				standbyFor := func(policy string) {
					if policy == invoke {
						s.start(1, "b")
					}
				}
				standbyFor("last")
				a := s.start(0, "a")
				standbyFor("first")
				time.Sleep(100 * time.Millisecond)
				wait := s.callRepeatedly(100*time.Millisecond, 2*time.Second, "svc.a", 1000)
				time.Sleep(250 * time.Millisecond)
				if err := a.Unregister(s.registrationID(a)); err != nil {
					t.Fatal(err)
				}
				standbyFor("single")
				if err := s.register(a, "a"); (err != nil) != (invoke == "single") {
					t.Errorf("the second REGISTER returned error %v, want an error only with policy single", err)
				}
				wait()
				s.expectCalledInOrder(want...)
				if invoke == "first" {
					s.callMeta(a, switchoverURI, nil)
					s.expectAnswer(2, "a")
				}
			})
		})
	}
}

func TestUnansweredCallDelaysOnlyTheFirstSwitchover(t *testing.T) {
	withStandbys(t, "first", "timeout: 1s, failover: {finishWithin: 2s}", "", func(t *testing.T, s *standbyService) {
		a := s.c.JoinWith(0, map[string]any{"roles": map[string]any{"callee": map[string]any{}}}) // Without call_canceling, this callee gets no INTERRUPT.
		if _, err := a.Register("svc.a", map[string]any{"invoke": "first"}, func(*wamptest.Message) {}); err != nil {
			t.Fatal(err)
		}
		b := s.start(1, "b")
		s.expectAnswer(2, wamp.ErrTimeout)
		time.Sleep(time.Second)
		for i, want := range []time.Duration{time.Second, 0, 0} {
			began := time.Now()
			if s.callMeta(b, switchoverURI, nil); time.Since(began).Round(time.Second) != want {
				t.Errorf("switchover %d took %v, want %v", i, time.Since(began), want)
			}
		}
	})
}

func TestShortCallsWaitOnlyBrieflyWhileFailbackWaitsForLongCalls(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct{ every, total, takes, delay time.Duration }{
		{time.Second, time.Second, 5 * time.Second, 200 * time.Millisecond},                 // There is only one call.
		{3 * time.Second, 4 * time.Second, 5 * time.Second, 1200 * time.Millisecond},        // The overlapping calls outlast finishWithin.
		{500 * time.Millisecond, 9 * time.Second, 2 * time.Second, 2200 * time.Millisecond}, // The callee is never idle.
	} {
		t.Run(fmt.Sprint(tc.takes, " every ", tc.every), func(t *testing.T) {
			withStandbys(t, "first", "failover: {prefer: [a], failbackAfter: 1s, finishWithin: 3s}", "", func(t *testing.T, s *standbyService) {
				s.start(1, "b")
				defer s.callRepeatedly(tc.every, tc.total, "svc.b", tc.takes.Milliseconds())()
				wait := s.callRepeatedly(100*time.Millisecond, 9*time.Second, "svc.a", 10)
				s.start(0, "a")
				if longest := wait(); longest > tc.delay {
					t.Errorf("a short call took %v, want at most %v", longest, tc.delay)
				}
				s.expectCalledInOrder("b", "a")
			})
		})
	}
}
