package failover_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/judge"
	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// In these tests, an edit has reached only some routers when the next edit or a fault occurs.

// While its job finishes for a rename of the service, an instance keeps its term. That also holds if a router with an outdated
// declaration admitted the instance to the election. Here, the instance registers with the policy single while the other routers
// still declare a pool.
func TestServiceRenameKeepsTheTermOfAnInstanceThatRegisteredDuringAnInvocationPolicyEdit(t *testing.T) {
	t.Parallel()
	for replica := range 3 {
		t.Run(fmt.Sprint("instance at ", replica), func(t *testing.T) {
			withFenced(t, "single", serviceWith("svc", svcPrefixEntry, "invoke: roundrobin"), func(_ *testing.T, f *fenced) {
				single := serviceWith("svc", svcPrefixEntry, "invoke: single")
				f.declareInTurn(single, replica)
				a := f.start(replica, "a")
				f.declareInTurn(single, 0, 1, 2)
				job := a.runJob("svc.a", 2*time.Second)
				time.Sleep(2 * time.Second)
				term := f.expectServedBy("a", "svc.a", "svc.b")

				f.declareInTurn(serviceWith("renamed", svcPrefixEntry, "invoke: single"), 0, 1, 2)
				if during := f.expectServedBy("a", "svc.a", "svc.b"); during != term {
					f.t.Errorf("calls have term %d while the job of term %d finishes", during, term)
				}
				time.Sleep(3 * time.Second)
				job.expectTerm(f.expectServedBy("a", "svc.a", "svc.b"))
				job.expectLeaseNeverLost()
			})
		})
	}
}

// The job of a new service starts only when the routers of all its callees have the declaration. Until then, the callee of svc.b
// serves without a term.
func TestJobOfANewServiceStartsOnlyWhenEveryRouterWithOneOfItsCalleesHasTheWampService(t *testing.T) {
	withFenced(t, "first", "", func(_ *testing.T, f *fenced) {
		service := serviceOf("svc", "{uri: svc.a}, {uri: svc.b}")
		f.start(1, "b", "svc.b")
		job := f.start(0, "a", "svc.a").runJob("svc.a", 0)
		f.declareInTurn(service, 0, 2)
		time.Sleep(3 * time.Second)
		job.expectTerm(0)

		f.declareInTurn(service, 1)
		time.Sleep(3 * time.Second)
		job.expectTerm(f.expectServedBy("a", "svc.a"))
	})
}

// The active callee stays active when a new WampService first reaches the router of a release that has renamed a procedure.
func TestNewServiceDoesNotActivateAReleaseThatLacksAProcedure(t *testing.T) {
	t.Parallel()
	for _, replicas := range [][]int{{0, 1, 2}, {1, 0, 2}, {1, 2, 0}} {
		t.Run(fmt.Sprint("declared at ", replicas), func(t *testing.T) {
			withFenced(t, "first", "", func(_ *testing.T, f *fenced) {
				f.fence.Undeclared = func(work *judge.Work) bool { return work.Term == 0 }
				f.start(0, "older")
				f.start(1, "newer", "svc.a", "svc.x")
				f.declareInTurn(serviceOf("svc", svcPrefixEntry), replicas...)
				time.Sleep(12 * time.Second)
				f.expectServedBy("older", "svc.a", "svc.b")
				f.expectOnlyCalled("older")
			})
		})
	}
}

// A release with a further procedure does not become active for a new service while the router of the active callee lacks the
// declaration. It takes over afterwards, in a handover.
func TestReleaseWithAFurtherProcedureTakesOverANewServiceFromTheActiveCallee(t *testing.T) {
	withFenced(t, "first", "", func(_ *testing.T, f *fenced) {
		f.fence.Undeclared = func(work *judge.Work) bool { return work.Term == 0 }
		service := serviceOf("svc", svcPrefixEntry)
		f.start(0, "older")
		time.Sleep(time.Second)
		job := f.start(1, "newer", "svc.a", "svc.b", "svc.x").runJob("svc.a", 0)
		f.declareInTurn(service, 1, 2)
		time.Sleep(time.Second)
		job.expectTerm(0)

		f.declareInTurn(service, 0)
		time.Sleep(500 * time.Millisecond)
		f.expectServedBy("older", "svc.a", "svc.b")
		time.Sleep(10 * time.Second)
		job.expectTerm(f.expectServedBy("newer", "svc.a", "svc.b", "svc.x"))
	})
}

// A release is elected for a new service with a procedure of its own, while the router of the former active callee lacks the
// declaration. It then registers the other procedures. Once that router has the declaration, the former callee only finishes
// its open calls.
func TestCalleeWithoutATermGetsNoNewCallsBesideTheActiveInstanceOfANewService(t *testing.T) {
	withFenced(t, "first", "", func(_ *testing.T, f *fenced) {
		f.fence.Undeclared = func(work *judge.Work) bool { return work.Term == 0 }
		service := serviceOf("svc", svcPrefixEntry)
		f.start(0, "older")
		time.Sleep(time.Second)
		newer := f.start(1, "newer", "svc.x")
		f.declareInTurn(service, 1, 2)
		newer.register("svc.a", "svc.b")
		job := newer.runJob("svc.a", 0)
		time.Sleep(time.Second)

		slow := f.startCall("svc.b", 3*time.Second)
		time.Sleep(time.Second)
		f.declareInTurn(service, 0)
		time.Sleep(500 * time.Millisecond)
		job.expectTerm(f.expectServedBy("newer", "svc.a", "svc.b"))
		must.Succeed(f.t, slow.await().err)
	})
}

// The active callee of svc.a stays active when only the router of a standby declares svc.a as part of a service. The active instance
// of that service is another standby of svc.a.
func TestActiveCalleeStaysActiveWhileOnlyOneRouterKnowsThatItsProcedureJoinedAService(t *testing.T) {
	small := serviceOf("svc", "{uri: svc.b}")
	withFenced(t, "first", small, func(_ *testing.T, f *fenced) {
		f.fence.Undeclared = func(*judge.Work) bool { return true }
		f.start(0, "a", "svc.a")
		f.start(1, "b")
		time.Sleep(time.Second)
		f.start(2, "c")
		time.Sleep(2 * time.Second)

		slow := f.startCall("svc.a", time.Second)
		f.declareInTurn(serviceOf("svc", svcPrefixEntry), 2)
		f.declareInTurn(small+routertest.Procedure("svc.a", "invoke: first, failover: {}"), 0, 1)
		must.Succeed(f.t, slow.await().err)
		time.Sleep(time.Second)
		f.expectServedBy("a", "svc.a")
	})
}

// An election that is still running when two services are merged does not decide who is active in the merged service. Here, all
// instances of the service of svc.b are undrained, and the oldest is still collecting votes at the time of the merge.
func TestActiveInstanceStaysActiveWhenItsServiceIsMergedWithOneThatIsInAnElection(t *testing.T) {
	drained := serviceWith("two", "{uri: svc.b}", "traffic: [{instances: a, percent: 0}, {instances: older, percent: 0}]")
	withFenced(t, "first", serviceOf("one", "{uri: svc.a}")+drained, func(_ *testing.T, f *fenced) {
		f.start(1, "older")
		f.start(0, "a")
		time.Sleep(2 * time.Second)
		f.switchOver("svc.a")
		f.expectServedBy("a", "svc.a")

		f.c.Pause(2) // The pause delays this router's vote.
		f.c.Declare(routertest.OpenRealm + separateServices)
		time.Sleep(50 * time.Millisecond)
		f.c.Declare(routertest.OpenRealm + serviceOf("merged", svcPrefixEntry))
		time.Sleep(50 * time.Millisecond)
		f.c.Resume(2)
		time.Sleep(3 * time.Second)
		f.expectServedBy("a", "svc.a", "svc.b")
	})
}

// A procedure stays with its active instance while that instance finishes a job for a merge of services. The service of svc.a is
// renamed, and is merged into the service of svc.b during the resulting election. The instance cannot serve svc.a in the merged
// service until its job there has finished. The standby's router has received only the rename.
func TestActiveInstanceKeepsGettingCallsWhileAMergeOfTwoServicesWaitsForItsJob(t *testing.T) {
	withFenced(t, "first", separateServices, func(_ *testing.T, f *fenced) {
		job := f.start(0, "a").runJob("svc.b", 3*time.Second)
		f.start(1, "b")
		time.Sleep(2 * time.Second)

		merged := serviceOf("two", svcPrefixEntry)
		f.c.Pause(2) // The pause delays this router's vote.
		f.c.Declare(routertest.OpenRealm + serviceOf("renamed", "{uri: svc.a}") + serviceOf("two", "{uri: svc.b}"))
		time.Sleep(50 * time.Millisecond)
		f.c.Declare(routertest.OpenRealm+merged, 0)
		time.Sleep(50 * time.Millisecond)
		f.c.Resume(2)
		time.Sleep(time.Second)
		f.expectServedBy("a", "svc.a")

		f.declareInTurn(merged, 1, 2)
		time.Sleep(4 * time.Second)
		job.expectTerm(f.expectServedBy("a", "svc.a", "svc.b"))
		f.expectOnlyCalled("a")
	})
}

// A nested call does not stall when the service that it calls loses its active instance during a merge. The calling instance is
// active in two services. The first is renamed while its handler calls svc.c. The second has no calls, and is merged with the
// service of svc.c.
func TestNestedCallSucceedsWhenItsCalleeDiesDuringARenameAndAServiceMerge(t *testing.T) {
	t.Parallel()
	t.Run("the nested call is short", func(t *testing.T) { testMergeDuringNestedCall(t, 200*time.Millisecond) })
	t.Run("the nested call is long", func(t *testing.T) { testMergeDuringNestedCall(t, 1500*time.Millisecond) })
}

func testMergeDuringNestedCall(t *testing.T, takes time.Duration) {
	withStandbys(t, "first", "", separateServices+serviceOf("three", "{uri: svc.c}"), func(t *testing.T, s *standbyService) {
		stopping := s.join(1, "b")
		must.Succeed(s.t, s.register(stopping, "b", "svc.c"))
		must.Succeed(s.t, s.register(s.join(0, "a"), "a", "svc.a", "svc.b", "svc.c"))
		time.Sleep(2 * time.Second)

		caller := s.c.Join(2)
		began := time.Now()
		open := caller.StartCall("svc.a", takes.Milliseconds(), "svc.c")
		time.Sleep(takes / 4)
		s.c.Declare(routertest.OpenRealm + serviceOf("renamed", "{uri: svc.a}") + serviceOf("merged", "{uri: svc.b}, {uri: svc.c}"))
		time.Sleep(takes / 4)
		stopping.Kill()
		_, err := caller.Await(open)
		must.Succeed(s.t, err)
		if took := time.Since(began); took > takes+800*time.Millisecond {
			t.Errorf("a call of %v took %v, want at most 800 ms more", takes, took)
		}
	})
}

// A pool replaces a service with standbys. The former active instance unregisters while it has a call with a term, and waits
// for an answer of the pool. The job of the pool must not begin beside that call.
func TestJobOfANewPoolWaitsForTheOpenCallOfTheFormerActiveInstance(t *testing.T) {
	withFenced(t, "first", serviceOf("svc", svcPrefixEntry), func(t *testing.T, f *fenced) {
		f.fence.Undeclared = func(*judge.Work) bool { return true }
		a := f.start(0, "a")
		job := f.start(1, "b").runJob("svc.a", 0)
		time.Sleep(2 * time.Second)
		slow := f.startCall("svc.a", 6*time.Second)
		time.Sleep(100 * time.Millisecond)
		f.declareInTurn(serviceWith("pool", "{uri: svc.a}, {uri: svc.b}", "invoke: roundrobin"), 0, 1, 2)
		a.unregisterAll()
		nested := a.StartCall("svc.b", 3000)

		time.Sleep(2 * time.Second)
		job.expectTerm(0)
		_, err := a.Await(nested)
		must.Succeed(f.t, err)
		term := slow.expectAnswerFrom("a")
		time.Sleep(2 * time.Second)
		if state := job.state(); state.term <= term {
			t.Errorf("after term %d the job is %+v, want a larger term", term, state)
		}
	})
}

// unregisterAll ends the registrations of svc.a and svc.b, and keeps the session.
func (i *instance) unregisterAll() {
	i.f.t.Helper()
	for _, uri := range i.f.uris {
		found, err := i.Call("wamp.registration.lookup", uri)
		must.Succeed(i.f.t, err)
		must.Succeed(i.f.t, i.Unregister(wamp.ID(wholeNumber(found.Args[0]))))
	}
}
