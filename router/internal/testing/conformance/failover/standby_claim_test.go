package failover_test

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Two handovers in quick succession delay no call. The second callee hands over in the same step in which it becomes active, so the
// replica of the first callee never sees it as the holder.
func TestTwoHandoversInQuickSuccessionDelayNoCall(t *testing.T) {
	t.Parallel()
	for slow := range 3 { // Pause each replica in turn, because pausing the procedure's owner only delays the registrations.
		t.Run(fmt.Sprint(slow), func(t *testing.T) {
			withStandbys(t, "last", "failover: {}", "", func(t *testing.T, s *standbyService) {
				s.uris = s.uris[:1]
				s.start(slow+1, "a")
				next := map[string]*wamptest.Client{"b": s.join(slow+2, "b"), "c": s.join(slow+2, "c")}
				s.c.Pause(slow)
				for _, instance := range []string{"b", "c"} {
					go func() { _ = s.register(next[instance], instance) }()
					time.Sleep(100 * time.Millisecond)
				}
				s.c.Resume(slow)
				time.Sleep(100 * time.Millisecond)
				if took := s.expectAnswer(slow, "c"); took > 100*time.Millisecond {
					t.Errorf("the call took %v, want at most 100 ms", took)
				}
			})
		})
	}
}

func TestRouterThatIsStillStartingDoesNotDelayATakeOver(t *testing.T) {
	withStandbys(t, "first", "failover: {exclusive: true}", majorityOfThree, func(t *testing.T, s *standbyService) {
		active := s.start(0, "a")
		s.start(1, "b")
		<-s.c.Drain(2)
		time.Sleep(2 * time.Second)
		go s.c.Start(2)
		s.c.Eventually("the new replica is a member", func() bool { return len(s.c.Router(1).State().Members) == 3 })
		time.Sleep(100 * time.Millisecond)
		active.Kill()
		time.Sleep(10 * time.Millisecond)
		if took := s.expectAnswer(1, "b"); took > 100*time.Millisecond {
			t.Errorf("the take-over took %v, want at most 100 ms", took)
		}
		time.Sleep(2 * time.Second)
		s.c.Kill(0) // by now the new replica has voted for the holder
		time.Sleep(2 * time.Second)
		if s.expectAnswer(1, "b"); len(s.terms) != 1 {
			t.Errorf("the calls had the terms %v, want one term", s.terms)
		}
	})
}

// The term still grows after a majority of the routers was lost. The replica of the last callee has not seen the previous term, and
// the replica that votes for it has restarted.
func TestTermStillIncreasesAfterMostRoutersCrash(t *testing.T) {
	withStandbys(t, "first", "failover: {exclusive: true}", majorityOfThree, func(t *testing.T, s *standbyService) {
		active := s.start(1, "a")
		s.start(2, "b")
		s.c.Split(0)
		time.Sleep(5 * time.Second)
		s.callMeta(active, switchoverURI, nil)
		s.expectAnswer(1, "b")
		s.c.Kill(1)
		s.c.Kill(2)
		s.c.Heal()
		s.c.Start(1)
		time.Sleep(3 * time.Second)
		s.start(0, "c")
		if s.expectAnswer(1, "c"); len(s.terms) != 2 || !slices.IsSorted(s.terms) {
			t.Errorf("the calls had the terms %v, want two ascending terms", s.terms)
		}
	})
}

func TestSwitchoverFailsIfTheStandbysRouterStopsMeanwhile(t *testing.T) {
	withStandbys(t, "first", "failover: {}", "", func(t *testing.T, s *standbyService) {
		s.start(2, "c")
		admin := s.start(0, "a")
		s.start(1, "b")
		s.callMeta(admin, switchoverURI, map[string]any{"to": "a"})
		admin.StartCall("svc.a", 600)
		time.Sleep(100 * time.Millisecond)
		time.AfterFunc(100*time.Millisecond, func() { s.c.Drain(1) })
		if _, err := admin.CallWith(switchoverURI, []any{"svc.a"}, map[string]any{"to": "b"}); wamptest.URI(err) != wamp.ErrNoAvailableCallee {
			t.Errorf("switchover to a standby that is drained meanwhile: got error %v, want %v", err, wamp.ErrNoAvailableCallee)
		}
		time.Sleep(3 * time.Second)
		s.expectAnswer(2, "a")
		s.expectActiveChanges(2, "c Registered", "a Switchover")
	})
}

// A switchover fails with wamp.error.unavailable if a split hides its outcome. The standby becomes active, but the old callee's
// replica cannot know that.
func TestSwitchoverFailsAsUnavailableIfASplitCutsItsRouterOffFromTheStandby(t *testing.T) {
	withStandbys(t, "first", "failover: {}", "", func(t *testing.T, s *standbyService) {
		admin := s.start(0, "a")
		s.start(1, "b")
		admin.StartCall("svc.a", 200)
		time.AfterFunc(100*time.Millisecond, func() { s.c.Split(0) })
		if _, err := admin.Call(switchoverURI, "svc.a"); wamptest.URI(err) != wamp.ErrUnavailable {
			t.Errorf("switchover during a split: got error %v, want %v", err, wamp.ErrUnavailable)
		}
		s.expectAnswer(2, "b")
	})
}

func TestSwitchoverToAnAmbiguousInstanceNameIsRefused(t *testing.T) {
	withStandbys(t, "first", "failover: {}", tokenIssuerYAML(), func(t *testing.T, s *standbyService) {
		admin := s.start(0, "a")
		if err := errors.Join(s.register(s.join(1, "b"), "anonymous"), s.register(s.logIn(2, "b", time.Hour), "b")); err != nil {
			t.Fatal(err)
		}
		if _, err := admin.CallWith(switchoverURI, []any{"svc.a"}, map[string]any{"to": "b"}); wamptest.URI(err) != wamp.ErrInvalidArgument {
			t.Errorf("switchover to an ambiguous instance name: got error %v, want %v", err, wamp.ErrInvalidArgument)
		}
		s.callMeta(admin, switchoverURI, map[string]any{"to": "b@worker"})
		s.expectAnswer(2, "b")
		s.expectCalledInOrder("b")
	})
}
