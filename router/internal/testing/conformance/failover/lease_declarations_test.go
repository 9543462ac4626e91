package failover_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/judge"
	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
)

// serviceOf returns a WampService with the given entries of spec.procedures.
func serviceOf(name, procedures string) string { return serviceWith(name, procedures, "") }

// serviceWith is serviceOf with further fields of the spec.
func serviceWith(name, procedures, fields string) string {
	return fmt.Sprintf(`
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampService
metadata: {name: %s}
spec: {clusterRef: {name: test}, realm: realm1, procedures: [%s], %s}
`, name, procedures, fields)
}

const (
	svcPrefixEntry     = "{uri: svc., match: prefix}"
	exclusiveProcedure = "invoke: first, failover: {exclusive: true}"
)

// declarationChanges are sequences of declarations that replace the WampService svc.
var declarationChanges = map[string][]string{
	"the service is renamed":                                {serviceOf("renamed", svcPrefixEntry)},
	"the service is renamed and renamed back":               {serviceOf("renamed", svcPrefixEntry), serviceOf("svc", svcPrefixEntry)},
	"the service is deleted":                                {""},
	"the service is deleted and created under another name": {"", serviceOf("other", "{uri: svc.a}, {uri: svc.b}")},
	"the service is divided into two":                       {serviceOf("one", "{uri: svc.a}") + serviceOf("two", "{uri: svc.b}")},
	"a procedure moves to another service":                  {serviceOf("svc", "{uri: svc.b}") + serviceOf("two", "{uri: svc.a}")},
	"WampProcedures replace the service":                    {routertest.Procedure("svc.a", exclusiveProcedure) + routertest.Procedure("svc.b", exclusiveProcedure)},
	"a procedure is added to the service":                   {serviceOf("svc", "{uri: svc.a}"), serviceOf("svc", svcPrefixEntry)},
	"the preferred instance changes":                        {routertest.Service("svc", "failover: {prefer: [b], leaseDuration: 2s}")},
}

// declareInTurn applies each declaration to the routers in the given order, with a pause after each router.
func (s *standbyService) declareInTurn(declarations []string, order ...int) {
	for _, documents := range declarations {
		for _, replica := range order {
			s.c.Declare(routertest.OpenRealm+majorityOfThree+documents, replica)
			time.Sleep(150 * time.Millisecond)
		}
	}
}

// expectNeverHeld checks that the callee has never held the lease.
func (h *leaseHolder) expectNeverHeld(t *testing.T) {
	t.Helper()
	h.mu.Lock()
	defer h.mu.Unlock()
	if !h.first.IsZero() {
		t.Errorf("a standby got the lease at %v", h.first)
	}
}

// A change of the declaration keeps the active instance and never cuts off its job. The job may be asked to finish. It then starts
// again in a new term, if its procedure still has an election.
func TestEditingAServiceKeepsTheActiveInstanceAndLetsItsJobFinish(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	for name, declarations := range declarationChanges {
		for _, order := range [][]int{{0, 1, 2}, {1, 2, 0}} {
			t.Run(fmt.Sprint(name, order), func(t *testing.T) {
				withService(t, "first", "", func(t *testing.T, s *standbyService) {
					holder := keepLease(s.start(0, "a"), 0)
					standby := keepLease(s.start(1, "b"), 0)
					time.Sleep(2 * time.Second)
					stop := s.startLoad(0, 2)
					s.declareInTurn(declarations, order...)
					newcomer := keepLease(s.start(2, "c"), 0)
					stop()
					time.Sleep(6 * time.Second)
					s.expectAnswer(2, "a")
					s.expectCalledInOrder("a")
					standby.expectNeverHeld(t)
					newcomer.expectNeverHeld(t)
					holder.mu.Lock()
					defer holder.mu.Unlock()
					last := s.terms[len(s.terms)-1]
					if holder.losses > 0 || holder.term != last || (last == 0) != (name == "the service is deleted") {
						t.Errorf("the lease was lost %d times and has term %d, and the calls had the terms %v, want no loss and the last call's term, which is 0 only after a deletion", holder.losses, holder.term, s.terms)
					}
				})
			})
		}
	}
}

func TestSuccessorWaitsForALostInstancesLeaseEvenIfTheServiceIsEdited(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	for name, declarations := range declarationChanges {
		for _, successor := range []string{"standby", "newcomer"} {
			t.Run(name+"/"+successor, func(t *testing.T) {
				withService(t, "first", "", func(t *testing.T, s *standbyService) {
					old := keepLease(s.start(0, "a"), 0)
					if successor == "standby" {
						keepLease(s.start(1, "b"), 0)
					}
					time.Sleep(2 * time.Second)
					s.c.Kill(0)
					time.Sleep(1200 * time.Millisecond)
					s.declareInTurn(declarations, 1, 2)
					if successor == "newcomer" {
						keepLease(s.start(1, "b"), 0)
					}
					for _, uri := range s.uris {
						s.c.Join(2).StartCall(uri, 0)
					}
					old.mu.Lock()
					remaining := time.Until(old.until)
					old.mu.Unlock()
					time.Sleep(remaining)
					s.expectCalledInOrder()
					time.Sleep(2 * time.Second)
					s.expectAnswer(2, "b")
				})
			})
		}
	}
}

// A standby in a minority gets no calls while the majority grants the lease to another instance. The deletion of the service reaches
// only the router of the standby, which is cut off and misses the renewals of the lease.
func TestCutOffStandbyGetsNoCallsWhenOnlyItsRouterSeesTheServiceDeleted(t *testing.T) {
	withFenced(t, "first", majorityOfThree+serviceOf("svc", svcPrefixEntry), func(t *testing.T, f *fenced) {
		active := f.start(0, "a")
		f.start(2, "b")
		time.Sleep(2 * time.Second)
		f.c.Split(2)
		job := active.runJob("svc.a", 0)
		time.Sleep(time.Second)
		f.declareInTurn(majorityOfThree, 2)
		time.Sleep(time.Second)
		if job.state().starts == 0 {
			t.Fatal("the majority has granted no lease")
		}
		answer := f.startCall("svc.a", 0).await()
		if answer.err == nil {
			t.Errorf("while instance a ran the job, a call in the minority got %v, want an error", answer)
		}
	})
}

// An election that another router begins waits for the open calls of the active callee. That router returns from a pause with a
// declaration that the others have deleted, while the callee still has a call from its last term.
func TestElectionStartedByARouterWithOutdatedSettingsWaitsForOpenCalls(t *testing.T) {
	procedure := routertest.Procedure("svc.a", "invoke: first, failover: {exclusive: true}")
	withFenced(t, "first", majorityOfThree+procedure, func(_ *testing.T, f *fenced) {
		f.fence.Undeclared = func(*judge.Work) bool { return true }
		f.start(0, "a", "svc.a")
		f.start(1, "b", "svc.a")
		time.Sleep(2 * time.Second)
		slow := f.startCall("svc.a", 8*time.Second)
		f.c.Pause(1)
		f.declareInTurn(majorityOfThree, 0, 2)
		f.c.Eventually("the election has ended", func() bool { return f.startCall("svc.a", 0).await().term == 0 })
		f.c.Resume(1)
		stop := time.Now().Add(2 * time.Second)
		for time.Now().Before(stop) {
			must.Succeed(f.t, f.startCall("svc.a", 0).await().err)
			time.Sleep(10 * time.Millisecond)
		}
		slow.expectAnswerFrom("a")
	})
}

// Two services with different active instances and leases are merged. The instance that loses the merged service finishes its job
// first, and no procedure gets a smaller term than it had.
func TestMergingTwoServicesLeavesOneLeaseAndAbortsNoJob(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"one", "two", "merged"} {
		t.Run(name, func(t *testing.T) {
			documents := majorityOfThree + serviceOf("one", "{uri: svc.a}") + serviceOf("two", "{uri: svc.b}")
			withStandbys(t, "first", "", documents, func(t *testing.T, s *standbyService) {
				a := s.join(0, "a")
				b := s.join(1, "b")
				must.Succeed(s.t, s.register(a, "a", "svc.a"))
				time.Sleep(2 * time.Second)
				must.Succeed(s.t, s.register(b, "b"))
				must.Succeed(s.t, s.register(a, "a", "svc.b"))
				holders := []*leaseHolder{keepLeaseOf(a, "svc.a", time.Second), keepLeaseOf(b, "svc.b", time.Second)}
				time.Sleep(time.Second)
				caller := s.c.Join(2)
				callAll := func() (answered string) {
					for _, uri := range s.uris {
						result, err := caller.Call(uri, 0)
						must.Succeed(s.t, err)
						answered += result.Args[0].(string)
					}
					return answered
				}
				if answered := callAll(); answered != "ab" {
					t.Fatalf("the procedures were answered by %s, want %q", answered, "ab")
				}
				s.declareInTurn([]string{serviceOf(name, svcPrefixEntry)}, 0, 1, 2)
				time.Sleep(8 * time.Second)
				if answered := callAll(); answered != "aa" && answered != "bb" || !slices.IsSorted(s.terms) {
					t.Errorf("the procedures were answered by %s, in the terms %v, want one instance and no decreasing term", answered, s.terms)
				}
				held := 0
				for _, h := range holders {
					h.mu.Lock()
					if h.term != 0 {
						held++
					}
					if h.losses > 0 {
						t.Errorf("a lease was lost %d times, want 0", h.losses)
					}
					h.mu.Unlock()
				}
				if held != 1 {
					t.Errorf("%d leases are held, want 1", held)
				}
			})
		})
	}
}
