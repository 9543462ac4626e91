package failover_test

import (
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/judge"
	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// These tests check that the right instance serves after faults, and after edits that were undone.

func TestCrashingPreferredInstancesYieldToAHealthyStandby(t *testing.T) {
	t.Parallel()
	for _, fields := range []string{
		"invoke: first, failover: {prefer: ['east-*', west]}",
		"invoke: first, failover: {prefer: [east-0, east-1], failbackAfter: 1h}",
		"invoke: last, failover: {prefer: ['east-*']}",
	} {
		t.Run(fields, func(t *testing.T) {
			withFenced(t, "first", routertest.Service("svc", fields), func(_ *testing.T, f *fenced) {
				east := map[string]*instance{"east-0": f.start(0, "east-0"), "east-1": f.start(1, "east-1")}
				west := f.start(2, "west")
				time.Sleep(2 * time.Second)
				for range 4 {
					name := f.startCall("svc.a", 0).await().instance
					if east[name] == nil {
						break
					}
					f.stopDuringCall(east[name].Kill)
					time.Sleep(200 * time.Millisecond)
					east[name] = f.start(0, name)
					time.Sleep(2 * time.Second)
				}
				f.expectServedBy("west", "svc.a")

				west.Kill()
				time.Sleep(time.Second)
				must.Succeed(f.t, f.startCall("svc.a", 0).await().err)
			})
		})
	}
}

// startHung starts an instance that answers no call, and cannot be interrupted.
func (f *fenced) startHung(replica int, name string, uris ...string) {
	hello := wamptest.HelloWith(routertest.Realm, wamp.MessagePack, map[string]any{"roles": wamptest.Roles("callee.call_canceling")})
	session, err := wamptest.Enter(f.t, f.dial(replica, name), hello, nil)
	must.Succeed(f.t, err)
	for _, uri := range uris {
		_, err = session.Register(uri, map[string]any{"invoke": f.invoke}, func(*wamptest.Message) {})
		must.Succeed(f.t, err)
	}
	time.Sleep(2 * time.Second)
}

// expectAnswerWithin calls svc.a until the named instance answers, and fails the test if that takes longer than limit.
func (f *fenced) expectAnswerWithin(name string, limit time.Duration) {
	f.t.Helper()
	deadline := time.Now().Add(limit)
	for f.startCall("svc.a", 0).await().instance != name {
		if time.Now().After(deadline) {
			f.t.Fatalf("%s has not answered within %v", name, limit)
		}
		time.Sleep(100 * time.Millisecond)
	}
}

const shortEjections = "timeout: 500ms, failover: {finishWithin: 5s}, " +
	"outlierDetection: {consecutiveFailures: 2, baseEjectionTime: 2s, maxEjectionTime: 2s}"

func TestStandbyReplacesAHungInstanceEvenIfItsEjectionExpiresFirst(t *testing.T) {
	t.Parallel()
	service := serviceWith("svc", svcPrefixEntry, shortEjections)
	for name, c := range map[string]struct {
		standbyHas []string
		edited     string
		within     time.Duration
	}{
		"the standby has all procedures":                {nil, service, 7 * time.Second},
		"the standby lacks a procedure":                 {[]string{"svc.a"}, service, 7 * time.Second},
		"the hung instance is drained meanwhile":        {nil, serviceWith("svc", svcPrefixEntry, shortEjections+", "+zeroTrafficFor("hung")), 7 * time.Second},
		"a procedure is added to the service meanwhile": {nil, serviceWith("svc", svcPrefixEntry+", {uri: other.a}", shortEjections), 14 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			withFenced(t, "first", majorityOfThree+service, func(_ *testing.T, f *fenced) {
				f.startHung(0, "hung", "svc.a", "svc.b")
				f.start(1, "standby", c.standbyHas...)
				f.startCall("svc.a", 0).await()
				f.startCall("svc.a", 0).await()
				f.declareInTurn(majorityOfThree+c.edited, 0, 1, 2)
				f.expectAnswerWithin("standby", c.within)
			})
		})
	}
}

func TestHealthyStandbyTakesOverAfterTwoHungInstancesAreEjected(t *testing.T) {
	withFenced(t, "first", majorityOfThree+routertest.Service("svc", shortEjections), func(_ *testing.T, f *fenced) {
		f.startHung(0, "hung-0", "svc.a", "svc.b")
		f.startHung(1, "hung-1", "svc.a", "svc.b")
		f.start(2, "standby")
		f.expectAnswerWithin("standby", 4*7*time.Second)
	})
}

func TestStandbyWithTheMostProceduresTakesOver(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	all := []string{"svc.a", "svc.b", "svc.c", "svc.d"}
	for _, end := range []string{
		"the active instance crashes",
		"the active instance unregisters",
		"the active instance asks to hand over before shutdown",
		"the active instance is drained",
		"the active instance's router is killed",
	} {
		t.Run(end, func(t *testing.T) {
			eachPartitionPolicy(t, func(t *testing.T, cluster string) {
				withFenced(t, "first", cluster+routertest.Service("svc", ""), func(_ *testing.T, f *fenced) {
					active := f.start(0, "active", all...)
					time.Sleep(2 * time.Second)
					f.start(1, "older", all[:1]...)
					f.start(2, "younger", all[1:]...)
					time.Sleep(2 * time.Second)
					switch end {
					case "the active instance crashes":
						active.Kill()
					case "the active instance unregisters":
						active.unregister(all...)
					case "the active instance asks to hand over before shutdown":
						active.StartCall("wamp.service.leave")
					case "the active instance is drained":
						f.declareInTurn(cluster+routertest.Service("svc", zeroTrafficFor("active")), 0, 1, 2)
					default:
						f.c.Kill(0)
					}
					time.Sleep(3 * time.Second)
					f.expectServedBy("younger", all[1:]...)
				})
			})
		})
	}
}

// After a drain is undone, a procedure without failover is not exclusive. So its standby does not wait for the votes of a
// killed router to expire.
func TestUndoingAnInstanceDrainKeepsTheTakeOverFromAKilledRouterFast(t *testing.T) {
	plain := majorityOfThree + routertest.Procedure("svc.a", "invoke: first")
	drained := majorityOfThree + routertest.Procedure("svc.a", "invoke: first, "+zeroTrafficFor("a"))
	withFenced(t, "first", plain, func(_ *testing.T, f *fenced) {
		f.fence.Undeclared = func(*judge.Work) bool { return true }
		f.start(0, "a", "svc.a")
		f.start(2, "b", "svc.a")
		for _, documents := range []string{drained, plain} {
			f.declareInTurn(documents, 0, 1, 2)
			time.Sleep(3 * time.Second)
			f.expectServedBy("b", "svc.a")
		}
		f.caller = f.c.Join(1)
		f.c.Kill(2)
		time.Sleep(100 * time.Millisecond)
		began := time.Now()
		f.expectServedBy("a", "svc.a")
		expectWaitAtMost(f.t, time.Since(began), 100*time.Millisecond)
	})
}

func TestFailbackThatWaitsForALongCallDoesNotDelayTheHandoverOfAnotherService(t *testing.T) {
	t.Parallel()
	feed := routertest.Service("feed", "failover: {prefer: [east], failbackAfter: 1s, finishWithin: 1s}")
	for _, order := range []string{"switchover", "drain"} {
		t.Run(order, func(t *testing.T) {
			withFenced(t, "first", feed+routertest.Service("svc", ""), func(_ *testing.T, f *fenced) {
				f.start(0, "west", "svc.a", "feed.a")
				time.Sleep(2 * time.Second)
				long := f.startCall("feed.a", 15*time.Second)
				f.start(1, "east", "svc.a", "feed.a")
				time.Sleep(5 * time.Second)
				if order == "drain" {
					f.declareInTurn(feed+routertest.Service("svc", zeroTrafficFor("west")), 0, 1, 2)
				} else {
					f.caller.StartCall(switchoverURI, "svc.a")
				}
				f.expectAnswerWithin("east", time.Second)

				time.Sleep(12 * time.Second)
				long.expectAnswerFrom("west")
				f.expectServedBy("east", "feed.a")
			})
		})
	}
}

func TestFailbackDelayRestartsWhenThePreferredInstancesRouterReturns(t *testing.T) {
	t.Parallel()
	for fault, lasts := range map[string]time.Duration{
		"the router is frozen":           2 * time.Second,
		"the router is cut off briefly":  2 * time.Second,
		"the router is cut off for 30 s": 30 * time.Second,
	} {
		t.Run(fault, func(t *testing.T) {
			withFenced(t, "first", routertest.AllSides+routertest.Service("svc", "failover: {prefer: [east], failbackAfter: 10s}"), func(_ *testing.T, f *fenced) {
				f.start(0, "east")
				f.start(1, "west")
				time.Sleep(11 * time.Second)
				if fault == "the router is frozen" {
					f.c.Pause(0)
					time.Sleep(lasts)
					f.c.Resume(0)
				} else {
					f.c.Split(0)
					time.Sleep(lasts)
					f.c.Heal()
				}
				f.c.Settle()
				time.Sleep(5 * time.Second)
				f.expectServedBy("west", "svc.a")
				f.expectAnswerWithin("east", 7*time.Second)
			})
		})
	}
}

func TestFailbackHappensWhenOnlyOneRouterIsLeft(t *testing.T) {
	withFenced(t, "first", routertest.AllSides+routertest.Service("svc", "failover: {prefer: [east], failbackAfter: 2s}"), func(_ *testing.T, f *fenced) {
		f.start(2, "west")
		time.Sleep(time.Second)
		f.start(2, "east")
		f.c.Kill(0)
		f.c.Kill(1)
		f.expectAnswerWithin("east", 15*time.Second)
	})
}

func TestLossOfRoutersWithoutInstancesDelaysNoFailback(t *testing.T) {
	withFenced(t, "first", routertest.AllSides+routertest.Service("svc", "failover: {prefer: [east], failbackAfter: 30s}"), func(_ *testing.T, f *fenced) {
		f.start(2, "west")
		time.Sleep(time.Second)
		f.start(2, "east")
		time.Sleep(20 * time.Second)
		f.c.Kill(0)
		f.c.Kill(1)
		time.Sleep(8 * time.Second)
		f.expectServedBy("west", "svc.a")
		f.expectAnswerWithin("east", 4*time.Second)
	})
}

func TestReregisteredInstanceStaysActiveWhenANewInstanceJoins(t *testing.T) {
	withFenced(t, "first", routertest.Service("svc", ""), func(_ *testing.T, f *fenced) {
		only := f.start(0, "only", "svc.a")
		time.Sleep(2 * time.Second)
		open := f.startCall("svc.a", time.Second)
		time.Sleep(300 * time.Millisecond)
		only.unregister("svc.a")
		only.register("svc.a")
		open.expectAnswerFrom("only")
		f.start(1, "newcomer", "svc.a")
		time.Sleep(2 * time.Second)
		f.expectServedBy("only", "svc.a")
	})
}
