package failover_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
)

// Routers count crashes for each entry of failover.prefer, and for each group of a pool's spec.traffic. In these tests the
// instances east-* are such a group, and the instance "spare" is outside it. An instance that is killed while it has the
// lease has crashed.

// favoredGroups are the two ways to favor the instances east-*.
var favoredGroups = map[string]struct{ invoke, fields string }{
	"preferred instances": {"first", "failover: {prefer: ['east-*'], leaseDuration: 1s, failbackAfter: 10s}"},
	"the non-canary workers of a pool": {
		"roundrobin", "invoke: roundrobin, traffic: [{instances: spare, percent: 10}], failover: {leaseDuration: 1s, failbackAfter: 10s}",
	},
}

// eastGroup holds the jobs of the running instances east-*, oldest first.
type eastGroup struct {
	f       *fenced
	jobs    []*job
	started int
}

// add starts an instance with a new name.
func (g *eastGroup) add() {
	g.started++
	g.addNamed(fmt.Sprint("east-", g.started))
}

func (g *eastGroup) addNamed(name string) {
	g.jobs = append(g.jobs, g.f.start(len(g.jobs)%2, name).runJob("svc.a", 0))
	time.Sleep(100 * time.Millisecond)
}

// kill ends an instance without GOODBYE, and returns its name.
func (g *eastGroup) kill(index int) string {
	killed := g.jobs[index]
	killed.Kill()
	g.jobs = slices.Delete(g.jobs, index, index+1)
	time.Sleep(100 * time.Millisecond)
	return killed.name
}

// indexOfRunningJob returns the index of the instance whose job runs, or -1.
func (g *eastGroup) indexOfRunningJob() int {
	return slices.IndexFunc(g.jobs, func(j *job) bool { return j.state().term != 0 })
}

// withEastGroup runs a test twice: with the instances east-* in failover.prefer, and as the stable instances of a pool.
// At the start, the oldest of them holds the lease and runs the job.
func withEastGroup(t *testing.T, size int, test func(t *testing.T, g *eastGroup, spare *job)) {
	t.Parallel()
	for name, favored := range favoredGroups {
		t.Run(name, func(t *testing.T) {
			withFenced(t, favored.invoke, routertest.Service("svc", favored.fields), func(t *testing.T, f *fenced) {
				g := &eastGroup{f: f}
				for range size {
					g.add()
				}
				spare := f.start(2, "spare").runJob("svc.a", 0)
				time.Sleep(2 * time.Second)
				test(t, g, spare)
			})
		})
	}
}

func TestJobMovesAwayFromCrashingPreferredInstancesAndReturnsWhenTheyRecover(t *testing.T) {
	withEastGroup(t, 2, func(t *testing.T, g *eastGroup, spare *job) {
		for crashes := 0; g.indexOfRunningJob() >= 0; crashes++ {
			if crashes == 6 {
				t.Fatalf("the group still has the job after %d crashes, want the healthy instance to have it", crashes)
			}
			g.kill(g.indexOfRunningJob())
			g.add()
			time.Sleep(2 * time.Second)
		}
		time.Sleep(10 * time.Second) // Wait longer, because the crashes have doubled failbackAfter.
		if state := spare.state(); state.term == 0 {
			t.Errorf("the job of the healthy instance is %+v, want it to run", state)
		}

		time.Sleep(10 * time.Second)
		if g.indexOfRunningJob() < 0 {
			t.Error("no instance of the group has the job after twice failbackAfter, want a failback")
		}
	})
}

// An instance that stops soon after its start says nothing about the health of its group, so it does not cancel the group's crashes.
func TestJobMovesAwayFromCrashingPreferredInstancesAlthoughOthersStopBetweenTheCrashes(t *testing.T) {
	withEastGroup(t, 2, func(t *testing.T, g *eastGroup, spare *job) {
		for ends := 0; g.indexOfRunningJob() >= 0; ends++ {
			if ends == 8 {
				t.Fatal("the group still has the job after 4 crashes, want the healthy instance to have it")
			}
			active := g.indexOfRunningJob()
			if ends%2 == 1 {
				g.jobs[active].sayGoodbye()
			}
			g.kill(active)
			g.add()
			time.Sleep(2 * time.Second)
		}
		if state := spare.state(); state.term == 0 {
			t.Errorf("the job of the healthy instance is %+v, want it to run", state)
		}
	})
}

// An instance that lacks a procedure is passed over, so its health does not show that its group has recovered.
func TestJobMovesAwayFromCrashingPreferredInstancesBesideAHealthyOneThatLacksAProcedure(t *testing.T) {
	withEastGroup(t, 2, func(t *testing.T, g *eastGroup, spare *job) {
		g.f.start(0, "east-old", "svc.a").runJob("svc.a", 0)
		time.Sleep(15 * time.Second)
		for crashes := 0; g.indexOfRunningJob() >= 0; crashes++ {
			if crashes == 6 {
				t.Fatalf("the group still has the job after %d crashes, want the spare instance to have it", crashes)
			}
			g.kill(g.indexOfRunningJob())
			g.add()
			time.Sleep(2 * time.Second)
		}
		if state := spare.state(); state.term == 0 {
			t.Errorf("the job of the spare instance is %+v, want it to run", state)
		}
	})
}

// A stop cancels the crashes of a group that has been healthy for its failback wait, so occasional crashes do not add up.
func TestJobStaysWithPreferredInstancesThatRecoverAndStopBetweenCrashes(t *testing.T) {
	withEastGroup(t, 1, func(t *testing.T, g *eastGroup, spare *job) {
		stopAndReplace := func() {
			g.add()
			g.jobs[0].sayGoodbye()
			g.kill(0)
			time.Sleep(2 * time.Second)
		}
		for crashes := 1; crashes <= 3; crashes++ {
			g.add()
			g.kill(0)
			time.Sleep(2 * time.Second)
			stopAndReplace()        // If the group is demoted, the spare instance takes over here.
			time.Sleep(time.Minute) // This is longer than the failback wait after three crashes.
			stopAndReplace()
			if state := spare.state(); state.starts > 0 {
				t.Fatalf("after %d crashes, the job of the spare instance is %+v, want no start", crashes, state)
			}
		}
	})
}

// A rolling release does not move the job out of the favored group. The old instances are busy and send no GOODBYE, so routers count
// the end of each active instance as a crash.
func TestJobStaysWithPreferredInstancesInARolloutThatEndsThemWithoutGoodbye(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	for name, replaceOldest := range map[string]func(*eastGroup){
		"each new instance starts before the old one ends": func(g *eastGroup) {
			g.add()
			g.kill(0)
		},
		"each old instance ends before its replacement starts": func(g *eastGroup) {
			g.kill(0)
			g.add()
		},
	} {
		t.Run(name, func(t *testing.T) {
			withEastGroup(t, 3, func(t *testing.T, g *eastGroup, spare *job) {
				for release := range 2 {
					for range 3 {
						replaceOldest(g)
						time.Sleep(2 * time.Second)
						if g.indexOfRunningJob() != 0 || spare.state().starts > 0 {
							t.Fatalf("in release %d, instance %d of the group has the job, and that of the spare instance is %+v, "+
								"want only the oldest instance to run it", release, g.indexOfRunningJob(), spare.state())
						}
					}
					time.Sleep(15 * time.Second)
				}
			})
		})
	}
}

// Rolling releases of a StatefulSet do not move the job to the canary. The instances keep their names, so routers count a crash of
// each name in each release.
func TestCanaryDoesNotGetTheJobInRollingReleasesThatReuseInstanceNames(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	pool := favoredGroups["the non-canary workers of a pool"]
	withFenced(t, pool.invoke, routertest.Service("svc", pool.fields), func(t *testing.T, f *fenced) {
		g := &eastGroup{f: f}
		g.add()
		g.add()
		canary := f.start(2, "spare").runJob("svc.a", 0)
		for range 2 {
			time.Sleep(15 * time.Second)
			for range 2 {
				g.addNamed(g.kill(0))
				time.Sleep(2 * time.Second)
			}
		}
		if state := canary.state(); state.starts > 0 {
			t.Errorf("the job of the canary is %+v, want no start", state)
		}
	})
}

// The canary gets a job that keeps failing in all stable instances. A client shows a failure of the job by releasing the lease and
// pausing before its next request.
func TestCanaryGetsAJobThatKeepsFailingInTheStableInstances(t *testing.T) {
	pool := favoredGroups["the non-canary workers of a pool"]
	withFenced(t, pool.invoke, routertest.Service("svc", pool.fields), func(t *testing.T, f *fenced) {
		stable := []*instance{f.start(0, "east-0"), f.start(1, "east-1")}
		pausedUntil := make([]time.Duration, len(stable))
		var canary *job
		for deadline := f.elapsed() + 15*time.Second; canary == nil || canary.state().starts == 0; time.Sleep(100 * time.Millisecond) {
			if f.elapsed() > deadline {
				t.Fatal("the job has failed in the stable instances for 15 s, want the canary to have started it")
			}
			for i, worker := range stable {
				if f.elapsed() < pausedUntil[i] {
					continue
				}
				lease, err := worker.Call("wamp.service.lease", "svc.a")
				must.Succeed(f.t, err)
				if lease.Args[0].(map[string]any)["held"] == true {
					_, err = worker.Call("wamp.service.release", "svc.a")
					must.Succeed(f.t, err)
					pausedUntil[i] = f.elapsed() + 2*time.Second
				}
			}
			if canary == nil {
				canary = f.start(2, "spare").runJob("svc.a", 0)
			}
		}
	})
}
