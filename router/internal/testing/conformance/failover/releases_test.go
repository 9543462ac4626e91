package failover_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// These tests check which instance is active while the instances belong to releases with different procedures.

// withServiceUnderEachPartitionPolicy runs a test for the service svc with some fields, under each partition policy.
func withServiceUnderEachPartitionPolicy(t *testing.T, procedures, fields string, test func(*testing.T, *fenced)) {
	t.Parallel()
	eachPartitionPolicy(t, func(t *testing.T, cluster string) {
		withFenced(t, "first", cluster+serviceWith("svc", procedures, fields), test)
	})
}

func TestNewReleaseThatDropsAProcedureStaysAStandby(t *testing.T) {
	for name, procedures := range map[string]string{
		"the WampService does not list the dropped procedure": svcPrefixEntry,
		"the WampService lists the dropped procedure":         svcPrefixEntry + ", {uri: svc.old}",
	} {
		t.Run(name, func(t *testing.T) {
			withServiceUnderEachPartitionPolicy(t, procedures, "", func(_ *testing.T, f *fenced) {
				job := f.start(0, "old", "svc.a", "svc.old").runJob("svc.a", 0)
				time.Sleep(2 * time.Second)
				term := f.expectServedBy("old", "svc.a", "svc.old")
				f.start(1, "new", "svc.a", "svc.x", "svc.y")
				time.Sleep(20 * time.Second)
				f.expectServedBy("old", "svc.a", "svc.old")
				job.expectTerm(term)
			})
		})
	}
}

func TestReleaseThatAddsADeclaredProcedureTakesOverOnlyIfItKeepsTheOldProcedures(t *testing.T) {
	withFenced(t, "first", serviceOf("svc", svcPrefixEntry), func(_ *testing.T, f *fenced) {
		f.start(0, "old", "svc.a", "svc.old")
		time.Sleep(2 * time.Second)
		f.declareInTurn(serviceOf("svc", svcPrefixEntry+", {uri: svc.x}"), 0, 1, 2)
		f.start(1, "renamed", "svc.a", "svc.x")
		time.Sleep(10 * time.Second)
		f.expectServedBy("old", "svc.a", "svc.old")

		f.start(2, "extended", "svc.a", "svc.old", "svc.x")
		time.Sleep(2 * time.Second)
		f.expectServedBy("extended", "svc.a", "svc.old", "svc.x")
	})
}

func TestStandbyWithTheSameProceduresReplacesALostActiveInstance(t *testing.T) {
	for _, end := range []string{
		"the active instance crashes",
		"the active instance unregisters",
		"the active instance's router is killed",
	} {
		t.Run(end, func(t *testing.T) {
			withServiceUnderEachPartitionPolicy(t, svcPrefixEntry, "", func(_ *testing.T, f *fenced) {
				active := f.start(0, "old-0", "svc.a", "svc.old")
				time.Sleep(2 * time.Second)
				f.start(1, "new", "svc.a", "svc.x", "svc.y")
				f.start(2, "old-1", "svc.a", "svc.old")
				time.Sleep(2 * time.Second)
				switch end {
				case "the active instance crashes":
					active.Kill()
				case "the active instance unregisters":
					active.unregister("svc.old", "svc.a")
				default:
					f.c.Kill(0)
					time.Sleep(100 * time.Millisecond) // Wait until the loss is detected, because a call on its way to the killed router would be lost.
				}
				f.expectServedBy("old-1", "svc.a", "svc.old")
				f.expectOnlyCalled("old-1")
			})
		})
	}
}

func (i *instance) unregister(uris ...string) {
	i.f.t.Helper()
	for _, uri := range uris {
		found, err := i.Call("wamp.registration.lookup", uri)
		must.Succeed(i.f.t, err)
		must.Succeed(i.f.t, i.Unregister(wamp.ID(wholeNumber(found.Args[0]))))
	}
}

// A substitute that lacks a procedure yields to an instance that restores it. That instance then stays active, although it lacks a
// procedure that the substitute served.
func TestActiveInstanceThatLacksAProcedureHandsOverToAnInstanceThatHasIt(t *testing.T) {
	withServiceUnderEachPartitionPolicy(t, svcPrefixEntry, "", func(_ *testing.T, f *fenced) {
		old := f.start(0, "old-0", "svc.a", "svc.old")
		time.Sleep(2 * time.Second)
		f.start(1, "new", "svc.a", "svc.x")
		f.start(2, "stray", "svc.old")
		time.Sleep(time.Second)
		old.Kill()
		time.Sleep(10 * time.Second)
		f.expectServedBy("new", "svc.a", "svc.x")

		f.start(0, "old-1", "svc.a", "svc.old")
		time.Sleep(2 * time.Second)
		term := f.expectServedBy("old-1", "svc.a", "svc.old")
		time.Sleep(20 * time.Second)
		f.start(2, "old-2", "svc.a", "svc.old").runJob("svc.a", 0).expectTerm(0)
		if f.expectServedBy("old-1", "svc.a") != term {
			f.t.Error("the active instance has changed in between")
		}
	})
}

func TestStandbyThatAddsAProcedureTakesOverBeforeAHeldCallToThatProcedureFails(t *testing.T) {
	for _, invoke := range []string{"first", "single"} {
		t.Run(invoke, func(t *testing.T) {
			withFenced(t, invoke, serviceWith("svc", svcPrefixEntry, "invoke: "+invoke), func(_ *testing.T, f *fenced) {
				f.start(0, "old", "svc.a")
				time.Sleep(2 * time.Second)
				next := f.start(1, "new", "svc.x")
				go func() {
					for i := 0; i < 24 && next.tryRegister("svc.a") != nil; i++ {
						time.Sleep(500 * time.Millisecond)
					}
				}()
				added := f.startCall("svc.x", 0)
				time.Sleep(3 * time.Second)
				f.expectServedBy("old", "svc.a")
				time.Sleep(4 * time.Second)
				added.expectAnswerFrom("new")
				time.Sleep(6 * time.Second)
				f.expectServedBy("new", "svc.a", "svc.x")
			})
		})
	}
}

func TestStandbyTakesOverIfTheActiveInstanceUnregistersAProcedureForMoreThanAMoment(t *testing.T) {
	withServiceUnderEachPartitionPolicy(t, svcPrefixEntry, "", func(_ *testing.T, f *fenced) {
		active := f.start(0, "a")
		f.start(1, "b")
		time.Sleep(2 * time.Second)
		active.unregister("svc.b")
		time.Sleep(3 * time.Second)
		active.register("svc.b")
		time.Sleep(10 * time.Second)
		f.expectServedBy("a", "svc.a", "svc.b")

		active.unregister("svc.b")
		time.Sleep(6 * time.Second)
		f.expectServedBy("b", "svc.a", "svc.b")
	})
}

// A release that keeps crashing takes over the service at most once. Each restart has a new instance name, and happens before the
// lease of the previous instance has expired.
func TestCrashLoopingReleaseBecomesActiveAtMostOnce(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	for life, want := range map[time.Duration]int{2 * time.Second: 0, 9 * time.Second: 1} {
		t.Run(life.String(), func(t *testing.T) {
			withServiceUnderEachPartitionPolicy(t, svcPrefixEntry, "", func(t *testing.T, f *fenced) {
				f.start(0, "old").runJob("svc.a", 0)
				time.Sleep(2 * time.Second)
				taken := 0
				for start := range 4 {
					crashing := f.start(1+start%2, fmt.Sprint("new-", start), "svc.a", "svc.b", "svc.x")
					job := crashing.runJob("svc.a", 0)
					time.Sleep(life)
					taken += min(job.state().starts, 1)
					crashing.Kill()
					time.Sleep(time.Second)
				}
				if taken != want {
					t.Errorf("%d starts took the service, want %d", taken, want)
				}

				f.start(1, "mended", "svc.a", "svc.b", "svc.x")
				time.Sleep(22 * time.Second)
				f.expectServedBy("mended", "svc.a", "svc.x")
			})
		})
	}
}

func TestEjectedInstanceIsReplacedByAStandbyThatLacksAProcedure(t *testing.T) {
	withServiceUnderEachPartitionPolicy(t, svcPrefixEntry, "timeout: 1s, outlierDetection: {consecutiveFailures: 2}", func(t *testing.T, f *fenced) {
		hung := f.join(0, "hung")
		for _, uri := range []string{"svc.a", "svc.b", "svc.x"} {
			_, err := hung.Register(uri, map[string]any{"invoke": "first"}, func(*wamptest.Message) {})
			must.Succeed(f.t, err)
		}
		f.start(1, "stray", "svc.b")
		time.Sleep(2 * time.Second)
		for range 3 {
			if f.startCall("svc.a", 0).await().err == nil {
				t.Fatal("the hung instance has answered")
			}
		}
		f.startCall("svc.b", 0).await()
		f.expectOnlyCalled() // No standby may get calls, because one without the failing procedure would not help.

		f.start(2, "old")
		time.Sleep(2 * time.Second)
		f.expectServedBy("old", "svc.a", "svc.b")
	})
}

func TestCanaryWithMoreProceduresDoesNotGetTheJob(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	for _, percent := range []int{95, 50} {
		t.Run(fmt.Sprint(percent), func(t *testing.T) {
			withPool(t, fmt.Sprintf("traffic: [{instances: stable-*, percent: %d}]", percent), func(t *testing.T, f *fenced, _ func(string)) {
				first := f.start(0, "stable-0")
				job := first.runJob("svc.a", 0)
				time.Sleep(2 * time.Second)
				canary := f.start(1, "canary", "svc.a", "svc.b", "svc.x").runJob("svc.a", 0)
				second := f.start(2, "stable-1").runJob("svc.a", 0)
				time.Sleep(7 * time.Second)
				ran := job.state().term
				first.Kill()
				time.Sleep(7 * time.Second)
				if ran == 0 || canary.state().starts > 0 || second.state().term == 0 {
					t.Errorf("the first job is %+v, the canary's %+v and the second %+v, want the job to move from the first to the second", job.state(), canary.state(), second.state())
				}
			})
		})
	}
}

func TestPoolJobMovesWhenItsWorkerStopsRequestingTheLease(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	withPool(t, "", func(t *testing.T, f *fenced, _ func(string)) {
		broken := f.start(0, "broken")
		runOnce := func() (held bool) {
			answer, err := broken.CallWith("wamp.service.lease", []any{"svc.a"}, map[string]any{"wait": true})
			must.Succeed(f.t, err)
			_, err = broken.Call("wamp.service.release", "svc.a")
			must.Succeed(f.t, err)
			return answer.Args[0].(map[string]any)["held"] == true
		}
		time.Sleep(2 * time.Second)
		runs := []bool{runOnce()}
		healthy := f.start(1, "healthy").runJob("svc.a", 0)
		for _, pause := range []time.Duration{time.Second, time.Second, 2 * time.Second, 4 * time.Second} {
			time.Sleep(pause)
			runs = append(runs, runOnce())
		}
		if !slices.Equal(runs, []bool{true, true, true, false, false}) || healthy.state().term == 0 {
			t.Errorf("the first instance got the lease %v, and the job of the second is %+v, want three grants, two refusals and a running job", runs, healthy.state())
		}
		f.expectAnswersFrom("broken", "healthy")
	})
}

func TestInstanceWithFewPermissionsIsActiveUntilOneThatMayRegisterTheWholeServiceJoins(t *testing.T) {
	withFenced(t, "first", "", func(_ *testing.T, f *fenced) {
		f.c.Declare(rolesRealm(mayRegisterAll) + routertest.Service("svc", ""))
		plugin := f.logIn(1, "plugin", "plugin-0")
		plugin.register("svc.hook")
		job := plugin.runJob("svc.hook", time.Hour)
		time.Sleep(2 * time.Second)
		job.expectTerm(f.expectServedBy("plugin-0", "svc.hook"))

		f.logIn(2, "owner", "owner-0").register("svc.a")
		time.Sleep(6 * time.Second) // Wait for the lease to expire.
		f.expectServedBy("owner-0", "svc.a")
	})
}

func TestDroppedProcedureIsRestoredAfterTheServiceIsRenamed(t *testing.T) {
	withFenced(t, "first", serviceOf("svc", svcPrefixEntry), func(_ *testing.T, f *fenced) {
		old := f.start(0, "old", "svc.a", "svc.old")
		time.Sleep(2 * time.Second)
		f.start(1, "new", "svc.a", "svc.x")
		time.Sleep(2 * time.Second)
		old.Kill()
		time.Sleep(2 * time.Second)
		f.declareInTurn(serviceOf("renamed", svcPrefixEntry), 0, 1, 2)
		time.Sleep(2 * time.Second)
		f.expectServedBy("new", "svc.a")

		f.start(0, "old", "svc.a", "svc.old")
		time.Sleep(3 * time.Second)
		f.expectServedBy("old", "svc.a", "svc.old")
	})
}

func TestSwitchoverRefusesAnIncompleteStandbyWhileTheActiveInstanceReconnects(t *testing.T) {
	service := serviceWith("svc", svcPrefixEntry, "invoke: first, failover: {returnWithin: 10s}")
	withFenced(t, "first", service, func(_ *testing.T, f *fenced) {
		f.start(0, "complete", "svc.a", "svc.b")
		time.Sleep(2 * time.Second)
		f.start(1, "incomplete", "svc.b")
		time.Sleep(2 * time.Second)
		drained := f.c.Drain(0)
		time.Sleep(3 * time.Second)
		_, err := f.caller.Call(switchoverURI, "svc.b")
		if wamptest.URI(err) != wamp.ErrNoAvailableCallee {
			f.t.Errorf("the switchover ended with %v, want %s", err, wamp.ErrNoAvailableCallee)
		}

		f.start(2, "complete", "svc.a", "svc.b")
		<-drained
		f.expectServedBy("complete", "svc.a", "svc.b")
	})
}
