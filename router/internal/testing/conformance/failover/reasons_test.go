package failover_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/judge"
	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// These tests check the table of handovers in docs/failover.md, mostly where two reasons are due at once.

func TestNewReleaseTakesOverWhileAStreamBlocksFailback(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		invoke string
		uris   []string
	}{
		"the new release adds a procedure":                 {"first", []string{"svc.a", "svc.added"}},
		"the new release registers later with invoke last": {"last", []string{"svc.a"}},
	} {
		t.Run(name, func(t *testing.T) {
			service := routertest.Service("svc", "invoke: "+test.invoke+", failover: {prefer: [east], failbackAfter: 1s, finishWithin: 1s}")
			withFenced(t, test.invoke, service, func(_ *testing.T, f *fenced) {
				f.start(0, "west", "svc.a").offerStream("svc.watch")
				time.Sleep(time.Second)
				f.openStream(2, "svc.watch")
				time.Sleep(time.Second)
				f.start(1, "east", "svc.a").offerStream("svc.watch")
				time.Sleep(5 * time.Second)
				old := f.expectServedBy("west", "svc.a")

				f.start(1, "west-v2", test.uris...).offerStream("svc.watch")
				time.Sleep(7 * time.Second)
				// With invoke last, the failback follows at once, since the successor has no stream.
				answer := f.startCall(test.uris[len(test.uris)-1], 0).await()
				if answer.instance == "west" || answer.term <= old {
					f.t.Errorf("a call got %v, want an answer of a successor of west in a term above %d", answer, old)
				}
			})
		})
	}
}

func TestInvocationsCarryATermOnceFailoverIsDeclaredEvenIfALongCallBlocksFailback(t *testing.T) {
	withFenced(t, "first", routertest.Procedure("svc.a", "invoke: first"), func(_ *testing.T, f *fenced) {
		f.fence.Undeclared = func(*judge.Work) bool { return true }
		f.start(0, "west", "svc.a")
		f.start(1, "east", "svc.a")
		f.startCall("svc.a", time.Minute)
		time.Sleep(time.Second)

		failover := "invoke: first, failover: {prefer: [east], failbackAfter: 0s, finishWithin: 2s}"
		f.declareInTurn(routertest.Procedure("svc.a", failover), 0, 1, 2)
		time.Sleep(4 * time.Second)
		answer := f.startCall("svc.a", 0).await()
		if answer.term == 0 {
			f.t.Errorf("a call got %v, want an answer in a term", answer)
		}
	})
}

const ejectsFor20s = "timeout: 500ms, outlierDetection: {consecutiveFailures: 2, baseEjectionTime: 20s}"

// withEjectedRelease runs a test in which the active instance v2 has just been ejected, because its added procedure hangs.
// The standby v1 lacks that procedure.
func withEjectedRelease(t *testing.T, test func(f *fenced, v2 *instance)) {
	withFenced(t, "first", routertest.Service("svc", ejectsFor20s), func(_ *testing.T, f *fenced) {
		v2 := f.start(0, "v2", "svc.a")
		v2.On(wamp.Interrupt, func(*wamptest.Message) {})
		_, err := v2.Register("svc.added", map[string]any{"invoke": "first"}, func(*wamptest.Message) {})
		must.Succeed(f.t, err)
		f.start(1, "v1", "svc.a")
		time.Sleep(2 * time.Second)
		for range 3 {
			f.startCall("svc.added", 0).await()
		}
		f.expectServedBy("v2", "svc.a")
		test(f, v2)
	})
}

func TestOldReleaseTakesOverAtOnceWhenAnEjectedNewReleaseIsRolledBack(t *testing.T) {
	t.Parallel()
	for name, rollBack := range map[string]func(*fenced, *instance){
		"the new release is drained": func(f *fenced, _ *instance) {
			f.declareInTurn(routertest.Service("svc", ejectsFor20s+", "+zeroTrafficFor("v2")), 0, 1, 2)
		},
		"the new release asks to hand over before shutdown": func(_ *fenced, v2 *instance) { v2.StartCall(leaveURI) },
	} {
		t.Run(name, func(t *testing.T) {
			withEjectedRelease(t, func(f *fenced, v2 *instance) {
				rollBack(f, v2)
				f.expectAnswerWithin("v1", time.Second)
			})
		})
	}
}

// forceSwitchover orders a switchover of svc.a to the best standby, and waits for its result.
func (f *fenced) forceSwitchover() {
	f.t.Helper()
	payload := wamp.MustPayload(wamp.MessagePack, []any{"svc.a"}, map[string]any{"force": true, "timeout": 1000})
	_, err := f.caller.Await(f.caller.Start(&wamp.Message{Type: wamp.Call, URI: switchoverURI, Payload: payload}))
	must.Succeed(f.t, err)
}

func TestForcedSwitchoverIsNotUndoneWhenTheOldInstancesEjectionEnds(t *testing.T) {
	withEjectedRelease(t, func(f *fenced, _ *instance) {
		f.forceSwitchover()
		f.expectServedBy("v1", "svc.a")
		time.Sleep(30 * time.Second) // Outlast the ejection of 20 s and the probation period of 5 s.
		f.expectServedBy("v1", "svc.a")
	})
}

func TestSwitchoverWithoutATargetChoosesTheStandbyWithTheMostProcedures(t *testing.T) {
	withFenced(t, "first", routertest.Service("svc", ""), func(_ *testing.T, f *fenced) {
		f.start(0, "active", "svc.a", "svc.b", "svc.c")
		f.start(1, "older", "svc.a")
		f.start(2, "younger", "svc.a", "svc.b")
		time.Sleep(2 * time.Second)
		f.forceSwitchover()
		f.expectServedBy("younger", "svc.a", "svc.b")
	})
}

// An edit that has reached only some routers does not move the job. Each edit here changes the numbers by which routers rank the
// instances, but not the order of the instances.
func TestJobStaysOnItsInstanceWhileAServiceEditHasReachedOnlySomeRouters(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	for name, test := range map[string]struct{ invoke, before, after string }{
		"the canary gets a larger share":                     {"roundrobin", "traffic: [{instances: canary, percent: 10}]", "traffic: [{instances: canary, percent: 20}]"},
		"the list of preferred instances is removed":         {"first", "failover: {prefer: [east, west]}", "failover: {}"},
		"the list of preferred instances gets another entry": {"last", "failover: {prefer: [east, west]}", "failover: {prefer: [east, west, north]}"},
	} {
		for _, order := range [][]int{{0, 1, 2}, {1, 0, 2}} {
			t.Run(fmt.Sprintf("%s/order %v", name, order), func(t *testing.T) {
				service := func(fields string) string { return routertest.Service("svc", "invoke: "+test.invoke+", "+fields) }
				withFenced(t, test.invoke, service(test.before), func(t *testing.T, f *fenced) {
					east := f.start(0, "east").runJob("svc.a", 0)
					time.Sleep(time.Second)
					west := f.start(1, "west")
					if test.invoke == "roundrobin" {
						west.runJob("svc.a", 0)
					}
					time.Sleep(31 * time.Second) // Outlast the default failbackAfter of 30 s.
					term := east.state().term

					for _, replica := range order {
						f.declareInTurn(service(test.after), replica)
						time.Sleep(time.Second)
					}
					if state := east.state(); term == 0 || state.term != term || state.starts != 1 {
						t.Errorf("the job of east is %+v, want it to run on in term %d", state, term)
					}
				})
			})
		}
	}
}

func TestNewReleaseTakesOverWhileTheOldOneKeepsAddingOptionalProcedures(t *testing.T) {
	withFenced(t, "first", serviceOf("svc", svcPrefixEntry+", {uri: svc.tmp., match: prefix, optional: true}"), func(_ *testing.T, f *fenced) {
		v1 := f.start(0, "v1", "svc.a")
		time.Sleep(2 * time.Second)
		f.start(1, "v2", "svc.a", "svc.added")
		for i := range 12 { // The loop outlasts the 5 s probation period of v2.
			v1.register(fmt.Sprint("svc.tmp.", i))
			time.Sleep(500 * time.Millisecond)
		}
		f.expectServedBy("v2", "svc.a", "svc.added")
	})
}

// A temporary traffic or failover setting makes instance b active. After the setting is removed, b stays active, although the
// invocation policy would choose instance a. When b unregisters, a takes over without waiting for b's open call.
func TestTakeOverDoesNotWaitForOpenCallsOnceFailoverSettingsAreRemoved(t *testing.T) {
	t.Parallel()
	plain := routertest.Procedure("svc.a", "invoke: first")
	for name, fields := range map[string]string{
		"an instance is drained and then undrained":    zeroTrafficFor("a"),
		"a preferred instance is set and then removed": "failover: {prefer: [b], failbackAfter: 1s, exclusive: false}",
	} {
		t.Run(name, func(t *testing.T) {
			withFenced(t, "first", plain, func(t *testing.T, f *fenced) {
				f.fence.Undeclared = func(*judge.Work) bool { return true }
				f.start(0, "a", "svc.a")
				b := f.start(1, "b", "svc.a")
				for _, documents := range []string{routertest.Procedure("svc.a", "invoke: first, "+fields), plain} {
					f.declareInTurn(documents, 0, 1, 2)
					time.Sleep(3 * time.Second)
					f.expectServedBy("b", "svc.a")
				}
				long := f.startCall("svc.a", 8*time.Second)
				time.Sleep(2 * time.Second)

				b.unregister("svc.a")
				began := time.Now()
				answer := f.startCall("svc.a", 0).await()
				if answer.instance != "a" {
					t.Errorf("the next call got %v, want an answer of a", answer)
				}
				expectWaitAtMost(t, time.Since(began), 250*time.Millisecond)
				long.expectAnswerFrom("b")
			})
		})
	}
}

// The probation of a standby with an added procedure goes on when the active instance changes. Otherwise a release could never
// replace preferred instances that keep ending within that time.
func TestProbationOfANewReleaseDoesNotRestartWhenTheActiveInstanceChanges(t *testing.T) {
	withFenced(t, "first", routertest.Service("svc", "failover: {prefer: [east-*]}"), func(_ *testing.T, f *fenced) {
		active := f.start(0, "east-0", "svc.a")
		time.Sleep(2 * time.Second)
		f.start(1, "v2", "svc.a", "svc.added")
		for i := range 3 {
			next := f.start(i, fmt.Sprint("east-", i+1), "svc.a")
			time.Sleep(2 * time.Second)
			active.sayGoodbye()
			active = next
		}
		time.Sleep(time.Second)
		f.expectServedBy("v2", "svc.a")
	})
}

// The longer probation of a failed release counts from its last failure, also for instances that were already waiting then.
// Otherwise each instance of a release that crashes at its first call would take the service on a schedule of its own.
func TestCrashOfOneInstanceRestartsTheProbationOfAllInstancesOfItsRelease(t *testing.T) {
	withFenced(t, "first", routertest.Service("svc", ""), func(_ *testing.T, f *fenced) {
		f.start(0, "v1", "svc.a")
		time.Sleep(2 * time.Second)
		crashing := f.start(1, "v2-0", "svc.a", "svc.added")
		f.start(2, "v2-1", "svc.a", "svc.added")
		time.Sleep(4 * time.Second)
		for f.startCall("svc.a", 0).await().instance == "v1" {
			time.Sleep(10 * time.Millisecond)
		}
		f.startCall("svc.a", time.Second)
		time.Sleep(10 * time.Millisecond)
		crashing.Kill()
		time.Sleep(18 * time.Second)
		f.expectServedBy("v1", "svc.a")
		time.Sleep(4 * time.Second)
		f.expectServedBy("v2-1", "svc.a")
	})
}
