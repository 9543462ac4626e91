package failover_test

import (
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
)

// withEastActive runs a test in which east runs the job at replica 0, and west is its standby.
func withEastActive(t *testing.T, failover string, test func(t *testing.T, f *fenced, east, west *job)) {
	withFenced(t, "first", routertest.Service("svc", "failover: {"+failover+"}"), func(t *testing.T, f *fenced) {
		east := f.start(0, "east").runJob("svc.a", 0)
		time.Sleep(time.Second)
		west := f.start(1, "west").runJob("svc.a", 0)
		time.Sleep(2 * time.Second)
		f.expectServedBy("east", "svc.a")
		test(t, f, east, west)
	})
}

// crashAndRestart kills the instance of a job, and starts it again at replica 0.
func (j *job) crashAndRestart() *job {
	j.Kill()
	time.Sleep(100 * time.Millisecond)
	return j.f.start(0, j.name).runJob(j.uri, 0)
}

func TestCrashedPreferredInstanceTakesOverAgainOnlyAfterTheFailbackDelay(t *testing.T) {
	withEastActive(t, "prefer: [east], leaseDuration: 10s, failbackAfter: 15s", func(_ *testing.T, f *fenced, east, west *job) {
		east = east.crashAndRestart()
		time.Sleep(14 * time.Second)
		west.expectTerm(f.expectServedBy("west", "svc.a"))
		time.Sleep(4 * time.Second)
		east.expectTerm(f.expectServedBy("east", "svc.a"))
	})
}

// Each crash doubles failbackAfter. After the first crash, failbackAfter ends before the lease expires, so east takes over again.
// After the second crash, the lease expires first, so the standby takes over.
func TestStandbyTakesOverWhenAPreferredInstanceCrashesASecondTime(t *testing.T) {
	withEastActive(t, "prefer: [east], leaseDuration: 10s, failbackAfter: 7s", func(t *testing.T, f *fenced, east, west *job) {
		east = east.crashAndRestart()
		time.Sleep(13 * time.Second)
		east.expectTerm(f.expectServedBy("east", "svc.a"))
		if west.state().starts > 0 {
			t.Error("the standby has started its job although a failback was due")
		}
		east.crashAndRestart()
		time.Sleep(13 * time.Second)
		west.expectTerm(f.expectServedBy("west", "svc.a"))
	})
}

func TestLeaseOfACrashedInstanceDoesNotDelayItsRoutersStop(t *testing.T) {
	withEastActive(t, "prefer: [east], leaseDuration: 1m", func(t *testing.T, f *fenced, east, _ *job) {
		east.Kill()
		time.Sleep(6 * time.Second)
		began := time.Now()
		<-f.c.Drain(0)
		if took := time.Since(began); took > 2*time.Second {
			t.Errorf("the stop took %v, want at most 2 s", took)
		}
	})
}

func TestWithInvokeLastARestartedInstanceTakesOverWithoutFailbackDelay(t *testing.T) {
	documents := routertest.Service("svc", "invoke: last, failover: {prefer: ['east-*'], leaseDuration: 10s}")
	withFenced(t, "last", documents, func(t *testing.T, f *fenced) {
		older := f.start(1, "east-1")
		newer := f.start(0, "east-2").runJob("svc.a", 0)
		time.Sleep(3 * time.Second)
		standby := older.runJob("svc.a", 0)
		newer = newer.crashAndRestart()
		time.Sleep(13 * time.Second)
		newer.expectTerm(f.expectServedBy("east-2", "svc.a"))
		if standby.state().starts > 0 {
			t.Error("the older instance has started its job")
		}
	})
}

func TestPoolWorkerThatReleasedTheJobGetsItAgainOnlyAfterTheOthers(t *testing.T) {
	withFenced(t, "roundrobin", routertest.Service("svc", "invoke: roundrobin"), func(t *testing.T, f *fenced) {
		ask := func(i *instance, uri string) {
			_, err := i.Call(uri, "svc.a")
			must.Succeed(f.t, err)
			time.Sleep(100 * time.Millisecond)
		}
		failing := []*instance{f.start(0, "a"), f.start(1, "b")}
		time.Sleep(2 * time.Second)
		for _, i := range failing {
			ask(i, "wamp.service.lease")
		}
		healthy := f.start(2, "healthy").runJob("svc.a", 0)
		for _, i := range failing {
			if healthy.state().starts > 0 {
				t.Fatalf("the healthy worker started the job before %v had its turn", i)
			}
			ask(i, "wamp.service.lease")
			ask(i, "wamp.service.release")
			time.Sleep(2 * time.Second)
			ask(i, "wamp.service.lease")
		}
		if healthy.state().term == 0 {
			t.Error("the healthy worker has not got the job")
		}
	})
}

// An unrelated edit during a take-over does not change the successor. The standby has run since before the failure, so routers must
// not treat it as a restart of the failed instance.
func TestCreatingAnotherServiceDuringATakeOverDoesNotChangeWhichStandbyTakesOver(t *testing.T) {
	service := routertest.Service("svc", "")
	withFenced(t, "first", service, func(_ *testing.T, f *fenced) {
		f.start(0, "old", "svc.a")
		time.Sleep(time.Second)
		failing := f.start(1, "failing", "svc.a", "svc.b").runJob("svc.a", 0)
		time.Sleep(time.Second)
		f.start(2, "standby", "svc.a", "svc.b")
		time.Sleep(30 * time.Second)
		f.expectServedBy("failing", "svc.a")
		failing.Kill()
		time.Sleep(time.Second)
		f.c.Declare(routertest.OpenRealm + majorityOfThree + service + routertest.Service("mail", ""))
		time.Sleep(7 * time.Second)
		f.expectServedBy("standby", "svc.a")
	})
}
