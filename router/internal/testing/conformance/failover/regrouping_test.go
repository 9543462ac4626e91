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

// These tests cover edits that move procedures to another election, such as a merge, split or rename of services. Routers treat such
// an edit as a planned handover to the same instance.

var separateServices = serviceOf("one", "{uri: svc.a}") + serviceOf("two", "{uri: svc.b}")

// A waiting lease request follows its procedure to another service. The standby waits for the lease of svc.a, and must not get that
// lease when it takes over the rest of the old service.
func TestPendingLeaseRequestMovesWithItsProcedureToAnotherService(t *testing.T) {
	withFenced(t, "first", majorityOfThree+serviceOf("svc", svcPrefixEntry), func(t *testing.T, f *fenced) {
		a := f.start(0, "a")
		b := f.start(1, "b")
		a.runJob("svc.a", 0)
		time.Sleep(2 * time.Second)
		standby := b.runJob("svc.a", 0)
		time.Sleep(10 * time.Millisecond)

		f.declareInTurn(majorityOfThree+declarationChanges["a procedure moves to another service"][0], 0, 1, 2)
		f.switchOver("svc.b")
		time.Sleep(3 * time.Second)
		f.expectServedBy("a", "svc.a")
		f.expectServedBy("b", "svc.b")
		if standby.state().starts > 0 {
			t.Error("the standby of svc.a got its lease")
		}
	})
}

// A lease has the term of the service that its procedure belongs to now. The service is split while a request of the standby waits,
// and then the active instance is lost.
func TestLeaseHasTheTermOfItsNewServiceAfterAServiceIsDivided(t *testing.T) {
	const long = "failover: {leaseDuration: 30s}"
	withFenced(t, "first", majorityOfThree+routertest.Service("svc", long), func(_ *testing.T, f *fenced) {
		a := f.start(0, "a")
		standby := f.start(1, "b").runJob("svc.b", 0)
		time.Sleep(2 * time.Second)
		f.declareInTurn(majorityOfThree+serviceWith("svc", "{uri: svc.a}", long)+serviceWith("two", "{uri: svc.b}", long), 0, 1, 2)
		a.Kill()
		time.Sleep(15 * time.Second)
		standby.expectTerm(f.expectServedBy("b", "svc.b"))
	})
}

func TestMovingProceduresBetweenServicesWaitsForOpenCalls(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	together := serviceOf("svc", svcPrefixEntry)
	procedures := routertest.Procedure("svc.a", "invoke: first, failover: {}") + routertest.Procedure("svc.b", "invoke: first, failover: {}")
	edits := map[string][2]string{
		"two services merge into the first":    {separateServices, serviceOf("one", svcPrefixEntry)},
		"two services merge into the second":   {separateServices, serviceOf("two", svcPrefixEntry)},
		"a service is divided into two":        {together, separateServices},
		"a service is renamed":                 {together, serviceOf("renamed", svcPrefixEntry)},
		"a procedure moves to another service": {together, serviceOf("svc", "{uri: svc.b}") + serviceOf("two", "{uri: svc.a}")},
		"WampProcedures replace a service":     {together, procedures},
		"a service replaces WampProcedures":    {procedures, together},
	}
	eachPartitionPolicy(t, func(t *testing.T, cluster string) {
		for name, edit := range edits {
			t.Run(name, func(t *testing.T) {
				withFenced(t, "first", cluster+edit[0], func(_ *testing.T, f *fenced) {
					a := f.start(0, "a", "svc.a")
					time.Sleep(time.Second) // Registering later gives svc.b the larger term.
					a.register("svc.b")
					f.start(1, "b").runJob("svc.a", 0)
					job := a.runJob("svc.a", time.Second)
					time.Sleep(2 * time.Second)

					slow := f.startCall("svc.a", 7*time.Second)
					stop := f.startLoad()
					f.declareInTurn(cluster+edit[1], 1, 0, 2)
					slow.expectAnswerFrom("a")
					time.Sleep(3 * time.Second)
					stop()
					f.expectOnlyCalled("a")
					job.expectTerm(f.expectServedBy("a", "svc.a"))
					job.expectLeaseNeverLost()
				})
			})
		}
	})
}

// An instance has a job in each of two services. After the merge they share a lease, which lasts until both have finished.
func TestSharedLeaseOfMergedServicesLastsUntilBothJobsFinish(t *testing.T) {
	withFenced(t, "first", majorityOfThree+separateServices, func(_ *testing.T, f *fenced) {
		a := f.start(0, "a")
		quick := a.runJob("svc.a", 0)
		slow := a.runJob("svc.b", 3*time.Second)
		next := f.start(1, "b").runJob("svc.b", 0)
		time.Sleep(2 * time.Second)
		f.declareInTurn(majorityOfThree+serviceOf("one", svcPrefixEntry), 0, 1, 2)
		time.Sleep(4 * time.Second)
		term := f.expectServedBy("a", "svc.a", "svc.b")
		quick.expectTerm(term)
		slow.expectTerm(term)

		f.switchOver("svc.a")
		time.Sleep(time.Second)
		next.expectTerm(f.expectServedBy("b", "svc.a", "svc.b"))
		quick.expectLeaseNeverLost()
		slow.expectLeaseNeverLost()
	})
}

// A merge of two services does not stall a nested call from svc.a to svc.b. The service of svc.b has no work to finish.
func TestNestedCallBetweenTwoServicesSucceedsWhileTheyAreMerged(t *testing.T) {
	t.Parallel()
	for _, other := range []string{"a", "b"} {
		t.Run("the second service is active in instance "+other, func(t *testing.T) {
			withStandbys(t, "first", "", majorityOfThree+separateServices, func(t *testing.T, s *standbyService) {
				sessions := map[string]*wamptest.Client{"a": s.join(0, "a"), "b": s.join(1, "b")}
				must.Succeed(s.t, s.register(sessions["a"], "a", "svc.a"))
				must.Succeed(s.t, s.register(sessions[other], other, "svc.b"))
				keepLease(sessions["a"], 500*time.Millisecond)
				time.Sleep(2 * time.Second)

				caller := s.c.Join(2)
				began := time.Now()
				open := caller.StartCall("svc.a", 1500, "svc.b")
				time.Sleep(100 * time.Millisecond)
				s.declareInTurn([]string{serviceOf("merged", svcPrefixEntry)}, 1, 0, 2)
				_, err := caller.Await(open)
				must.Succeed(s.t, err)
				if took := time.Since(began); took > 2*time.Second {
					t.Errorf("a call of 1.5 s took %v, want at most 2 s", took)
				}
			})
		})
	}
}

// A nested call from svc.a to svc.b does not stall when the active instance of svc.b is lost during the merge of the two services.
func TestNestedCallSucceedsWhenItsCalleeDiesDuringAServiceMerge(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	eachPartitionPolicy(t, func(t *testing.T, cluster string) {
		for _, name := range []string{"one", "two", "merged"} {
			t.Run("the merged service is named "+name, func(t *testing.T) {
				withStandbys(t, "first", "", cluster+separateServices, func(t *testing.T, s *standbyService) {
					stopping := s.join(1, "b")
					must.Succeed(s.t, s.register(stopping, "b", "svc.b"))
					must.Succeed(s.t, s.register(s.join(0, "a"), "a", "svc.a", "svc.b"))
					must.Succeed(s.t, s.register(s.join(2, "c"), "c", "svc.a", "svc.b"))
					time.Sleep(2 * time.Second)

					caller := s.c.Join(2)
					began := time.Now()
					open := caller.StartCall("svc.a", 1500, "svc.b")
					time.Sleep(100 * time.Millisecond)
					s.c.Declare(routertest.OpenRealm + cluster + serviceOf(name, svcPrefixEntry))
					time.Sleep(500 * time.Millisecond)
					stopping.Kill()
					_, err := caller.Await(open)
					must.Succeed(s.t, err)
					s.expectAnswer(2, "a")
					if took := time.Since(began); took > 2*time.Second {
						t.Errorf("callers waited %v for a call of 1.5 s, want at most 2 s", took)
					}
				})
			})
		}
	})
}

// During a merge, a held nested call of svc.b proceeds as soon as the calling instance registers svc.b. The active instance of the
// other service lacks svc.b, and must not block the call.
func TestHeldNestedCallProceedsDuringAServiceMergeOnceItsProcedureIsRegistered(t *testing.T) {
	services := serviceOf("one", "{uri: svc.a}") + serviceOf("two", "{uri: svc.b}, {uri: svc.c}")
	withStandbys(t, "first", "", majorityOfThree+services, func(t *testing.T, s *standbyService) {
		must.Succeed(s.t, s.register(s.join(1, "incomplete"), "incomplete", "svc.c"))
		active := s.join(0, "a")
		must.Succeed(s.t, s.register(active, "a", "svc.a"))
		keepLease(active, 500*time.Millisecond)
		time.Sleep(2 * time.Second)

		caller := s.c.Join(2)
		open := caller.StartCall("svc.a", 100, "svc.b")
		time.Sleep(time.Second)
		s.c.Declare(routertest.OpenRealm + majorityOfThree + serviceOf("merged", svcPrefixEntry))
		time.Sleep(100 * time.Millisecond)
		began := time.Now()
		must.Succeed(s.t, s.register(active, "a", "svc.b", "svc.c"))
		_, err := caller.Await(open)
		must.Succeed(s.t, err)
		if took := time.Since(began); took > 2*time.Second {
			t.Errorf("the call waited %v after svc.b was registered, want at most 2 s", took)
		}
	})
}

// A merged service goes to the instance that has the procedures of both services. The active instance of svc.b's service lacks
// svc.a, and so loses, although it has a procedure that the other instance lacks.
func TestInstanceWithTheProceduresOfBothServicesBecomesActiveWhenTheyAreMerged(t *testing.T) {
	withFenced(t, "first", majorityOfThree+separateServices, func(_ *testing.T, f *fenced) {
		f.start(0, "renamed", "svc.b", "svc.x")
		time.Sleep(time.Second)
		f.start(1, "complete", "svc.a", "svc.b")
		time.Sleep(2 * time.Second)
		f.expectServedBy("complete", "svc.a")
		f.declareInTurn(majorityOfThree+serviceOf("two", svcPrefixEntry), 0, 1, 2)
		time.Sleep(3 * time.Second)
		f.expectServedBy("complete", "svc.a", "svc.b")
	})
}

// A service that replaces WampProcedures ends up at their active callee. The older standby is of a release that has renamed svc.a.
// It serves the undeclared svc.x, and so also enters the service's election as an active callee.
func TestServiceThatReplacesWampProceduresServesThemAllBesideARenamedRelease(t *testing.T) {
	t.Parallel()
	const fields = "invoke: first, failover: {}"
	procedures := routertest.Procedure("svc.a", fields) + routertest.Procedure("svc.b", fields)
	for _, order := range [][]int{{0, 1, 2}, {1, 0, 2}} {
		t.Run(fmt.Sprint("order ", order), func(t *testing.T) {
			eachPartitionPolicy(t, func(t *testing.T, cluster string) {
				withFenced(t, "first", cluster+procedures, func(_ *testing.T, f *fenced) {
					f.start(0, "renamed", "svc.b", "svc.x")
					time.Sleep(time.Second)
					f.start(1, "serving", "svc.a", "svc.b")
					time.Sleep(2 * time.Second)
					f.switchOver("svc.b")
					f.expectServedBy("serving", "svc.b")

					f.startCall("svc.b", 800*time.Millisecond) // The call keeps the election open until all routers have the edit.
					f.declareInTurn(cluster+serviceOf("svc", svcPrefixEntry), order...)
					time.Sleep(500 * time.Millisecond)
					began := time.Now()
					f.startCall("svc.a", 0).expectAnswerFrom("serving")
					expectWaitAtMost(f.t, time.Since(began), 1500*time.Millisecond)
					time.Sleep(10 * time.Second) // Outlast the probation period of 5 s.
					f.expectServedBy("serving", "svc.a", "svc.b")
				})
			})
		})
	}
}

// A drained standby does not take over when a new service reaches its router first. The active callee, which has a call from before
// the service, keeps serving without a term.
func TestDrainedStandbyDoesNotTakeOverWhenItsRouterLearnsOfTheServiceFirst(t *testing.T) {
	withFenced(t, "first", majorityOfThree, func(t *testing.T, f *fenced) {
		f.fence.Undeclared = func(*judge.Work) bool { return true }
		f.start(0, "a")
		f.start(1, "b")
		time.Sleep(2 * time.Second)
		f.startCall("svc.a", 3*time.Second)
		f.declareInTurn(majorityOfThree+serviceWith("svc", svcPrefixEntry, "traffic: [{instances: b, percent: 0}]"), 1)
		answer := f.startCall("svc.a", 0).await()
		if answer != (fencedAnswer{instance: "a"}) {
			t.Errorf("the call got %v, want an answer of a without a term", answer)
		}
	})
}

// A switchover during a rename fails with wamp.error.unavailable, and succeeds later. During the rename, the standbys have moved to
// the new service while the active instance is still finishing its job.
func TestSwitchoverFailsAsUnavailableDuringAServiceRenameAndSucceedsLater(t *testing.T) {
	withFenced(t, "first", serviceOf("svc", svcPrefixEntry), func(t *testing.T, f *fenced) {
		f.start(0, "a").runJob("svc.a", 5*time.Second)
		f.start(1, "b")
		time.Sleep(2 * time.Second)
		f.declareInTurn(serviceOf("renamed", svcPrefixEntry), 0, 1, 2)
		_, err := f.caller.Call(switchoverURI, "svc.a")
		if wamptest.URI(err) != wamp.ErrUnavailable {
			t.Errorf("the switchover ended with %v, want %s", err, wamp.ErrUnavailable)
		}
		time.Sleep(6 * time.Second)
		f.switchOver("svc.a")
		f.expectServedBy("b", "svc.a", "svc.b")
	})
}

func TestRenamingAPoolLetsItsJobFinish(t *testing.T) {
	withFenced(t, "roundrobin", serviceWith("svc", svcPrefixEntry, "invoke: roundrobin"), func(t *testing.T, f *fenced) {
		jobs := map[string]*job{"a": f.start(0, "a").runJob("svc.a", time.Second)}
		time.Sleep(2 * time.Second)
		jobs["b"] = f.start(1, "b").runJob("svc.a", 0)
		stop := f.startLoad()
		f.declareInTurn(serviceWith("renamed", svcPrefixEntry, "invoke: roundrobin"), 1, 0, 2)
		time.Sleep(3 * time.Second)
		longest := stop()
		holder, _ := runningJob(t, jobs)
		if state := jobs["a"].state(); holder != "a" || state.finished != 1 || state.cutOff > 0 || longest > 250*time.Millisecond {
			t.Errorf("%s runs the job, the job of a is %+v and a call waited %v, want a with one finished run, no lost lease and at most 250 ms", holder, state, longest)
		}
	})
}

func TestEditingTimeoutsOrPreferencesDoesNotRestartTheJob(t *testing.T) {
	t.Parallel()
	edits := []string{
		"failover: {leaseDuration: 30s}", "failover: {leaseDuration: 1s}", "failover: {finishWithin: 1m, returnWithin: 1s}",
		"timeout: 10s, hold: 2s, idempotent: true", "traffic: [{instances: b, percent: 0}]", "failover: {prefer: [a]}",
	}
	eachPartitionPolicy(t, func(t *testing.T, cluster string) {
		withFenced(t, "first", cluster+routertest.Service("svc", ""), func(t *testing.T, f *fenced) {
			job := f.start(0, "a").runJob("svc.a", 0)
			f.start(1, "b").runJob("svc.a", 0)
			time.Sleep(2 * time.Second)
			term := f.expectServedBy("a", "svc.a", "svc.b")
			for i, fields := range edits {
				f.declareInTurn(cluster+routertest.Service("svc", fields), i, i+1, i+2)
				time.Sleep(8 * time.Second)
				state := job.state()
				if state.starts != 1 || state.term != term {
					t.Fatalf("after %q the job is %+v, want one start in term %d", fields, state, term)
				}
			}
			job.expectTerm(f.expectServedBy("a", "svc.a", "svc.b"))
		})
	})
}

// manyServices declares services of five procedures. Their names begin with a prefix, and their URIs do not depend on it.
func manyServices(prefix string, count int) (documents string, uris []string) {
	for i := range count {
		documents += serviceOf(fmt.Sprint(prefix, i), fmt.Sprintf("{uri: many.s%d., match: prefix}", i))
		for p := range 5 {
			uris = append(uris, fmt.Sprintf("many.s%d.p%d", i, p))
		}
	}
	return documents, uris
}

// Creating and renaming many services does not disturb the calls or the job of another service. Computation takes no virtual time,
// so this test covers only waits in the protocol. The tests in package growth bound the processor work.
func TestCreatingAndRenamingManyServicesDoesNotDisturbAnotherService(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	untouched := majorityOfThree + routertest.Service("svc", "")
	withFenced(t, "first", untouched, func(t *testing.T, f *fenced) {
		created, uris := manyServices("old", 20)
		renamed, _ := manyServices("new", 20)
		job := f.start(0, "a", "svc.a", "svc.b").runJob("svc.a", 0)
		f.start(0, "first", uris...)
		second := f.start(1, "second", uris...)
		time.Sleep(2 * time.Second)
		stop := f.startLoad()
		for _, documents := range []string{created, renamed} {
			f.declareInTurn(untouched+documents, 0, 1, 2)
			time.Sleep(2 * time.Second)
			f.expectServedBy("first", uris[len(uris)-5:]...)
		}

		exited := f.c.Drain(1)
		second.End()
		f.start(0, "second", uris...)
		<-exited
		f.c.Start(1)
		f.c.Settle()

		longest := stop()
		state := job.state()
		if state.starts != 1 || state.term == 0 || longest > 250*time.Millisecond {
			t.Errorf("the untouched service has the job %+v, and a call waited %v, want one uninterrupted run and at most 250 ms", state, longest)
		}
	})
}
