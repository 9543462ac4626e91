package failover_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/judge"
	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
)

// When a pool changes to invoke first, the instance that runs the job becomes active. Here that is the younger instance, and its
// router is the last to get the edit.
func TestChangingAPoolToInvokeFirstActivatesTheInstanceThatRunsTheJob(t *testing.T) {
	t.Parallel()
	// One URI sorts before the key of the service's own callee list and one after it, which covers both orders of processing.
	const procedures = "{uri: svc.a}, {uri: x.b}"
	for name, starts := range map[string]int{"svc": 1, "renamed": 2} {
		t.Run(name, func(t *testing.T) {
			withFenced(t, "roundrobin", serviceWith("svc", procedures, "invoke: roundrobin"), func(t *testing.T, f *fenced) {
				f.start(0, "a", "svc.a", "x.b")
				job := f.start(1, "b", "svc.a", "x.b").runJob("x.b", time.Second)
				time.Sleep(2 * time.Second)
				f.declareInTurn(serviceWith(name, procedures, "invoke: first"), 0, 2, 1)
				time.Sleep(3 * time.Second)
				job.expectTerm(f.expectServedBy("b", "svc.a", "x.b"))
				job.expectLeaseNeverLost()
				if state := job.state(); state.starts != starts {
					t.Errorf("the job is %+v, want %d starts", state, starts)
				}
			})
		})
	}
}

// When an edit creates a pool, the job gets a new term only after the calls of the old term have ended. Other calls do not wait.
func TestJobOfAServiceChangedToAPoolWaitsOnlyForCallsThatBeganBeforeTheChange(t *testing.T) {
	t.Parallel()
	sources := map[string]string{
		"WampService":   serviceOf("svc", "{uri: svc.a}"),
		"WampProcedure": routertest.Procedure("svc.a", "invoke: first, failover: {}"),
	}
	for kind, source := range sources {
		t.Run(kind, func(t *testing.T) {
			withFenced(t, "first", source, func(t *testing.T, f *fenced) {
				f.fence.Undeclared = func(*judge.Work) bool { return true }
				job := f.start(0, "a").runJob("svc.a", time.Second)
				time.Sleep(2 * time.Second)
				slow := f.startCall("svc.a", 3*time.Second)
				stop := f.startLoad()
				f.declareInTurn(serviceWith("svc", svcPrefixEntry, "invoke: roundrobin"), 1, 0, 2)
				slower := f.startCall("svc.a", 6*time.Second)
				term := slow.expectAnswerFrom("a")
				time.Sleep(time.Second)
				longest := stop()
				if state := job.state(); state.term <= term || state.cutOff > 0 || longest > 250*time.Millisecond {
					t.Errorf("after term %d the job is %+v, and a call waited %v, want a larger term, no lost lease and at most 250 ms", term, state, longest)
				}
				must.Succeed(f.t, slower.await().err)
			})
		})
	}
}

// With enforcement: Require, callees keep their policy after an edit. The service must still run exactly one job, and a drain must
// move that job.
func TestServiceRunsOneJobWhileItsCalleesKeepAnOutdatedInvocationPolicy(t *testing.T) {
	t.Parallel()
	for from, to := range map[string]string{"roundrobin": "first", "first": "roundrobin"} {
		t.Run(from, func(t *testing.T) {
			const required = "enforcement: Require, invoke: "
			withFenced(t, from, serviceWith("svc", svcPrefixEntry, required+from), func(t *testing.T, f *fenced) {
				jobs := map[string]*job{"a": f.start(0, "a").runJob("svc.a", 0)}
				time.Sleep(2 * time.Second)
				jobs["b"] = f.start(1, "b").runJob("svc.b", 0)
				stop := f.startLoad()
				for _, edit := range [][2]string{{"a", ""}, {"b", ", traffic: [{instances: a, percent: 0}]"}} {
					f.declareInTurn(serviceWith("svc", svcPrefixEntry, required+to+edit[1]), 1, 0, 2)
					time.Sleep(3 * time.Second)
					if holder, _ := runningJob(t, jobs); holder != edit[0] {
						t.Errorf("%s runs the job, want %s", holder, edit[0])
					}
				}
				stop()
				jobs["a"].expectLeaseNeverLost()
			})
		})
	}
}

// Callees without a policy follow an edit under enforcement: Require, once no callee with a policy is left. The service runs one
// job all the time.
func TestServiceRunsOneJobWhileItsCalleesFollowAnEdit(t *testing.T) {
	t.Parallel()
	const required = "enforcement: Require, invoke: "
	for from, to := range map[string]string{"roundrobin": "first", "first": "roundrobin"} {
		for _, delayed := range []bool{false, true} {
			t.Run(fmt.Sprint(from, " delayed=", delayed), func(t *testing.T) {
				withFenced(t, from, serviceWith("svc", svcPrefixEntry, required+from), func(t *testing.T, f *fenced) {
					f.fence.Undeclared = func(*judge.Work) bool { return true }
					f.namesNoPolicy = true
					jobs := map[string]*job{"a": f.start(0, "a").runJob("svc.a", 0)}
					time.Sleep(2 * time.Second)
					jobs["b"] = f.start(1, "b").runJob("svc.b", 0)
					f.namesNoPolicy = !delayed
					third := f.start(2, "c")
					expectJobIn := func(want string) {
						t.Helper()
						time.Sleep(3 * time.Second)
						if holder, _ := runningJob(t, jobs); holder != want {
							t.Errorf("%s runs the job, want %s", holder, want)
						}
					}

					f.declareInTurn(serviceWith("svc", svcPrefixEntry, required+to), 1, 0, 2)
					expectJobIn("a")
					third.Kill()
					expectJobIn("a")
					answered := map[string]bool{}
					for range 4 {
						answer := f.startCall("svc.a", 0).await()
						must.Succeed(t, answer.err)
						answered[answer.instance] = true
					}
					if !answered["a"] || answered["b"] != (to == "roundrobin") {
						t.Errorf("with invoke %s, the calls were answered by %v", to, answered)
					}

					f.declareInTurn(serviceWith("svc", svcPrefixEntry, required+to+", traffic: [{instances: a, percent: 0}]"), 1, 0, 2)
					expectJobIn("b")
					jobs["a"].expectLeaseNeverLost()
				})
			})
		}
	}
}
