package failover_test

import (
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A preferred instance that keeps failing comes last among equal standbys. These tests check the limits of that rule.

// stopDuringCall runs stop while the active instance works on a call of svc.a.
func (f *fenced) stopDuringCall(stop func()) {
	f.startCall("svc.a", 100*time.Millisecond)
	time.Sleep(50 * time.Millisecond)
	stop()
	time.Sleep(100 * time.Millisecond)
}

func (i *instance) sayGoodbye() {
	must.Succeed(i.f.t, i.Send(&wamp.Message{Type: wamp.Goodbye, URI: "wamp.close.normal"}))
	i.End()
}

func TestPreferredInstanceLosesItsPreferenceOnlyIfItCrashesDuringACallOrJob(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	const failover = "failover: {prefer: ['east-*'], leaseDuration: 1s}"
	declarations := map[string]string{
		"declared as a WampService":   majorityOfThree + routertest.Service("svc", failover),
		"declared as a WampProcedure": routertest.Procedure("svc.a", "invoke: first, "+failover),
	}
	endings := []struct {
		name    string
		end     func(*instance)
		demotes bool
	}{
		{name: "asking to hand over before shutdown keeps the preference", end: func(i *instance) {
			_, err := i.Call(leaveURI)
			must.Succeed(i.f.t, err)
		}},
		{name: "GOODBYE while idle keeps the preference", end: (*instance).sayGoodbye},
		{name: "GOODBYE during a call keeps the preference", end: func(i *instance) { i.f.stopDuringCall(i.sayGoodbye) }},
		{name: "UNREGISTER during a call keeps the preference", end: func(i *instance) { i.f.stopDuringCall(i.unregisterAll) }},
		{name: "a crash between calls keeps the preference", end: (*instance).Kill},
		{name: "a crash during a call forfeits the preference", demotes: true, end: func(i *instance) { i.f.stopDuringCall(i.Kill) }},
		{name: "a crash while holding the lease forfeits the preference", demotes: true, end: func(i *instance) {
			_, err := i.Call("wamp.service.lease", "svc.a")
			must.Succeed(i.f.t, err)
		}},
	}
	for kind, documents := range declarations {
		for _, ending := range endings {
			t.Run(kind+"/"+ending.name, func(t *testing.T) {
				withFenced(t, "first", documents, func(_ *testing.T, f *fenced) {
					// If wamp.session.on_leave has a subscriber, a router removes a session in two steps.
					f.caller.Listen("wamp.session.on_leave", nil)
					east := []*instance{f.start(0, "east-0"), f.start(1, "east-1")}
					f.start(2, "west")
					for step := range 6 {
						time.Sleep(2 * time.Second)
						i := step % 2
						ending.end(east[i])
						east[i].Kill()
						time.Sleep(2 * time.Second)
						if ending.demotes && step == 3 { // By this step, each preferred instance has crashed twice.
							f.expectServedBy("west", "svc.a")
							return
						}
						f.expectServedBy(east[1-i].name, "svc.a")
						east[i] = f.start(step%3, east[i].name)
					}
				})
			})
		}
	}
}

func TestTwiceCrashedInstanceTakesOverAgainIfTheStandbyLacksAProcedure(t *testing.T) {
	service := routertest.Service("svc", "failover: {prefer: [east], failbackAfter: 1h}")
	withFenced(t, "first", service, func(_ *testing.T, f *fenced) {
		east := f.start(0, "east", "svc.a", "svc.b")
		f.start(1, "west", "svc.a")
		for range 2 {
			time.Sleep(2 * time.Second)
			f.stopDuringCall(east.Kill)
			time.Sleep(time.Second)
			f.expectServedBy("west", "svc.a")
			east = f.start(0, "east", "svc.a", "svc.b")
			f.expectAnswerWithin("east", 30*time.Second)
			f.expectServedBy("east", "svc.b")
		}
	})
}

func TestOtherPrincipalGetsNoFailbackByUsingTheNameOfAPreferredInstanceThatCrashedTwice(t *testing.T) {
	withStandbys(t, "first", "failover: {prefer: [a], failbackAfter: 4s}", tokenIssuerYAML(), func(t *testing.T, s *standbyService) {
		register := func(c *wamptest.Client, answer string) *wamptest.Client {
			if err := s.register(c, answer); err != nil {
				t.Fatal(err)
			}
			time.Sleep(time.Second)
			return c
		}
		a := register(s.logIn(0, "a", time.Hour), "a")
		register(s.logIn(1, "b", time.Hour), "b")
		for range 2 {
			time.Sleep(5 * time.Second)
			s.expectAnswer(2, "a")
			a.StartCall("svc.a", 100)
			time.Sleep(50 * time.Millisecond)
			a.Kill()
			time.Sleep(time.Second)
			a = register(s.logIn(0, "a", time.Hour), "a")
		}
		register(s.join(2, "a"), "anonymous")
		time.Sleep(4 * time.Second)
		s.expectAnswer(2, "b")
	})
}

func TestStandbyThatRecoveredFromCrashesStaysPreferredAfterACleanRestart(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	const failover = "failover: {prefer: ['east-*'], failbackAfter: 10s}"
	declarations := map[string]string{
		"declared as a WampService":            routertest.Service("svc", failover),
		"declared as an exclusive WampService": majorityOfThree + routertest.Service("svc", failover),
		"declared as a WampProcedure":          routertest.Procedure("svc.a", "invoke: first, "+failover),
	}
	for kind, documents := range declarations {
		t.Run(kind, func(t *testing.T) {
			withFenced(t, "first", documents, func(_ *testing.T, f *fenced) {
				east := []*instance{f.start(0, "east-0"), f.start(1, "east-1")}
				f.start(2, "west")
				time.Sleep(2 * time.Second)
				restart := func(i int) {
					time.Sleep(time.Second)
					east[i] = f.start(2, east[i].name)
					time.Sleep(2 * time.Second)
				}
				for step := range 4 {
					f.stopDuringCall(east[step%2].Kill)
					restart(step % 2)
				}
				f.expectServedBy("west", "svc.a")
				time.Sleep(30 * time.Second)
				f.expectServedBy("east-0", "svc.a")

				east[1].sayGoodbye()
				restart(1)
				east[0].sayGoodbye()
				restart(0)
				f.expectServedBy("east-1", "svc.a")

				// One more crash demotes the recovered instance again.
				f.stopDuringCall(east[1].Kill)
				restart(1)
				east[0].sayGoodbye()
				restart(0)
				f.expectServedBy("west", "svc.a")
			})
		})
	}
}
