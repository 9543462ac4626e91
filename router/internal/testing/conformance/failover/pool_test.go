package failover_test

import (
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
)

// A pool is a service with roundrobin or random. All its instances serve calls, and one of them has the lease.

// withPool runs a test for roundrobin and random, with both partition policies. The test can call declare to change the service's
// other fields.
func withPool(t *testing.T, fields string, test func(t *testing.T, f *fenced, declare func(fields string))) {
	t.Parallel()
	eachPartitionPolicy(t, func(t *testing.T, cluster string) {
		for _, invoke := range []string{"roundrobin", "random"} {
			documents := func(fields string) string { return cluster + routertest.Service("svc", "invoke: "+invoke+", "+fields) }
			t.Run(invoke, func(t *testing.T) {
				withFenced(t, invoke, documents(fields), func(t *testing.T, f *fenced) {
					test(t, f, func(fields string) { f.declareInTurn(documents(fields), 0, 1, 2) })
				})
			})
		}
	})
}

// expectAnswersFrom makes 100 calls and checks that exactly the given instances answer them.
func (f *fenced) expectAnswersFrom(want ...string) {
	f.t.Helper()
	answered := map[string]bool{}
	for range 100 {
		answer := f.startCall("svc.a", 0).await()
		must.Succeed(f.t, answer.err)
		answered[answer.instance] = true
	}
	got := slices.Sorted(maps.Keys(answered))
	if !slices.Equal(got, want) {
		f.t.Errorf("calls were answered by %v, want %v", got, want)
	}
}

// runningJob returns the one instance whose job runs, and its term.
func runningJob(t *testing.T, jobs map[string]*job) (name string, term uint64) {
	t.Helper()
	var running []string
	for name, j := range jobs {
		if j.state().term != 0 {
			running = append(running, name)
		}
	}
	if len(running) != 1 {
		t.Fatalf("the job runs in %v, want one instance", running)
	}
	return running[0], jobs[running[0]].state().term
}

func TestOnlyOneInstanceOfAPoolRunsTheJob(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	withPool(t, "", func(t *testing.T, f *fenced, _ func(string)) {
		instances := map[string]*instance{}
		jobs := map[string]*job{}
		for replica, name := range []string{"a", "b", "c"} {
			instances[name] = f.start(replica, name)
			jobs[name] = instances[name].runJob("svc.a", 0)
		}
		time.Sleep(2 * time.Second)
		f.expectAnswersFrom("a", "b", "c")
		holder, term := runningJob(t, jobs)

		instances[holder].Kill()
		delete(jobs, holder)
		time.Sleep(100 * time.Millisecond)
		stop := f.startLoad()
		time.Sleep(7 * time.Second)
		if longest := stop(); longest > 250*time.Millisecond {
			t.Errorf("a call waited %v for the lease of the lost instance, want at most 250 ms", longest)
		}
		if _, next := runningJob(t, jobs); next <= term {
			t.Errorf("the term is %d after %d, want a larger term", next, term)
		}
	})
}

func TestDrainedInstanceOfAPoolHandsItsLeaseOver(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	withPool(t, "", func(t *testing.T, f *fenced, declare func(string)) {
		old := f.start(0, "a").runJob("svc.a", 2*time.Second)
		time.Sleep(2 * time.Second)
		jobs := map[string]*job{"a": old, "b": f.start(1, "b").runJob("svc.a", 0)}
		stop := f.startLoad()
		declare(zeroTrafficFor("a"))
		time.Sleep(4 * time.Second)
		if longest := stop(); longest > 250*time.Millisecond {
			t.Errorf("a call waited %v for the job, want at most 250 ms", longest)
		}
		if holder, _ := runningJob(t, jobs); holder != "b" || old.state().finished != 1 {
			t.Errorf("%s runs the job and the drained instance's job is %+v, want b and one finished run", holder, old.state())
		}
		f.expectAnswersFrom("b")
	})
}

// A canary gets the lease only when no stable instance is left. That holds although it registered before the stable standby, and
// gets as many calls as all stable instances together.
func TestCanaryGetsTheLeaseOnlyWhenNoStableInstanceIsLeft(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	withPool(t, "traffic: [{instances: canary, percent: 50}]", func(t *testing.T, f *fenced, _ func(string)) {
		first := f.start(0, "a")
		first.runJob("svc.a", 0)
		time.Sleep(2 * time.Second)
		canary := f.start(1, "canary").runJob("svc.a", 0)
		youngest := f.start(2, "b")
		jobs := map[string]*job{"canary": canary, "b": youngest.runJob("svc.a", 0)}
		time.Sleep(time.Second)
		f.expectAnswersFrom("a", "b", "canary")

		first.Kill()
		time.Sleep(7 * time.Second)
		if holder, _ := runningJob(t, jobs); holder != "b" || canary.state().starts > 0 {
			t.Errorf("%s runs the job and the canary's job is %+v, want b and no start", holder, canary.state())
		}
		youngest.Kill()
		time.Sleep(7 * time.Second)
		if holder, _ := runningJob(t, jobs); holder != "canary" {
			t.Errorf("%s runs the job, want %q", holder, "canary")
		}
	})
}

// With partitionPolicy: Majority, a pool runs only one job during a split. The fence fails the test if both sides run one.
func TestPoolRunsOnlyOneJobDuringANetworkSplit(t *testing.T) {
	withFenced(t, "roundrobin", majorityOfThree+routertest.Service("svc", "invoke: roundrobin"), func(t *testing.T, f *fenced) {
		jobs := map[string]*job{"a": f.start(0, "a").runJob("svc.a", 0)}
		time.Sleep(2 * time.Second)
		jobs["b"] = f.start(1, "b").runJob("svc.a", 0)
		f.c.Split(0)
		time.Sleep(10 * time.Second)
		if holder, _ := runningJob(t, jobs); holder != "b" {
			t.Errorf("%s runs the job, want %q", holder, "b")
		}
		f.c.Heal()
		f.c.Settle()
		time.Sleep(2 * time.Second)
		jobs["b"].expectLeaseNeverLost()
	})
}
