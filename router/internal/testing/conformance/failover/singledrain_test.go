package failover_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/judge"
	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// singleService declares svc.a and svc.b as a service with the policy single, and drains the instances that match a pattern.
func singleService(drained string) string {
	return routertest.Service("svc", fmt.Sprintf("invoke: single, traffic: [{instances: %q, percent: 0}]", drained))
}

// With invoke single, a drained instance finishes its call and its job, and then gives way to an instance that keeps asking.
// It does not get the procedures back, although it asks more often.
func TestWithInvokeSingleADrainedInstanceGivesWay(t *testing.T) {
	withFenced(t, "single", singleService("nobody"), func(t *testing.T, f *fenced) {
		one := f.start(0, "one")
		one.keepRegistering(100*time.Millisecond, f.uris...)
		old := one.runJob("svc.a", time.Second)
		two := f.start(1, "two", "other.p")
		two.keepRegistering(time.Second, f.uris...)
		job := two.runJob("svc.a", 0)
		time.Sleep(3 * time.Second)

		slow := f.startCall("svc.b", 2*time.Second)
		time.Sleep(100 * time.Millisecond)
		f.declareInTurn(singleService("one"), 0, 1, 2)
		slow.expectAnswerFrom("one")
		time.Sleep(4 * time.Second)
		term := f.expectServedBy("two", "svc.a", "svc.b")
		old.expectLeaseNeverLost()
		time.Sleep(20 * time.Second)
		job.expectTerm(term)
	})
}

// The first REGISTER that displaces a drained callee succeeds, so a client need not retry.
func TestWithInvokeSingleADrainedCalleeGivesWayToTheFirstRegister(t *testing.T) {
	t.Parallel()
	const drain = "traffic: [{instances: one, percent: 0}]"
	resources := map[string]string{
		"WampService":                 singleService("one"),
		"WampProcedure":               routertest.Procedure("svc.a", "invoke: single, "+drain),
		"WampProcedure with failover": routertest.Procedure("svc.a", "invoke: single, failover: {}, "+drain),
	}
	for name, documents := range resources {
		for replica := range 2 {
			t.Run(fmt.Sprintf("%s, at replica %d", name, replica), func(t *testing.T) {
				withFenced(t, "single", documents, func(t *testing.T, f *fenced) {
					f.fence.Undeclared = func(*judge.Work) bool { return name == "WampProcedure" }
					f.start(0, "one")
					time.Sleep(2 * time.Second)
					f.start(replica, "two", "svc.a")
					answer := f.startCall("svc.a", 0).await()
					must.Succeed(t, answer.err)
					f.expectOnlyCalled("two")
				})
			})
		}
	}
}

// A drained instance keeps its registrations while no instance asks that could serve. So it serves again after an undrain,
// although it does not repeat its REGISTERs.
func TestWithInvokeSingleADrainedInstanceDoesNotGiveWayToAnotherDrainedOne(t *testing.T) {
	withFenced(t, "single", singleService("old-*"), func(t *testing.T, f *fenced) {
		f.start(0, "old-1")
		time.Sleep(2 * time.Second)
		err := f.start(1, "old-2", "other.p").tryRegister("svc.a")
		if wamptest.URI(err) != wamp.ErrProcedureAlreadyExists {
			t.Errorf("the REGISTER of a drained instance got %v, want %s", err, wamp.ErrProcedureAlreadyExists)
		}
		f.declareInTurn(singleService("nobody"), 0, 1, 2)
		f.expectServedBy("old-1", "svc.a", "svc.b")
	})
}
