package failover_test

import (
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
)

// These tests check when routers bar a role from serving a service because it lacks permissions, and when the bar ends.

const (
	mayRegisterAAndB = mayRegisterA + ", {uri: svc.b, allow: [register]}"
	listsAAndB       = "{uri: svc.a}, {uri: svc.b}"
	listsFuture      = ", {uri: svc.future}"
)

// startOwner starts an instance with the role owner and a job, and waits for the election.
func (f *fenced) startOwner(replica int, name string) *job {
	owner := f.logIn(replica, "owner", name)
	owner.register("svc.a", "svc.b")
	job := owner.runJob("svc.a", 0)
	time.Sleep(2 * time.Second)
	return job
}

// declareRoles declares the permissions of the role owner and the service's spec.procedures, and waits until they take effect.
func (f *fenced) declareRoles(permissions, entries string, replicas ...int) {
	f.c.Declare(rolesRealm(permissions)+serviceWith("svc", entries, "hold: 1s"), replicas...)
	time.Sleep(7 * time.Second)
}

// registerBriefly registers a procedure for one second, from a session whose role may register everything.
func (f *fenced) registerBriefly(uri string) {
	visitor := f.start(2, "visitor", uri)
	time.Sleep(time.Second)
	visitor.Kill()
}

// reportsLimitation checks that each router reports a limitation that contains want, or no limitation if want is empty.
func (f *fenced) reportsLimitation(want string) {
	f.t.Helper()
	for replica := range 3 {
		got := strings.Join(f.state(replica).Limitations, " ")
		if !strings.Contains(got, want) || (want == "" && got != "") {
			f.t.Errorf("replica %d reports the limitations %q, want %q", replica, got, want)
		}
	}
}

func (f *fenced) isNotServed(uri string) {
	f.t.Helper()
	answer := f.startCall(uri, 0).await()
	if answer.err == nil {
		f.t.Errorf("a call of %s got %v, want an error", uri, answer)
	}
}

func TestActiveInstanceKeepsServingWhenItsRoleMayNotRegisterANewlyListedProcedure(t *testing.T) {
	t.Parallel()
	for name, entries := range map[string]string{"the service lists its procedures": listsAAndB, "the service has a prefix": belowSvc} {
		t.Run(name, func(t *testing.T) {
			withFenced(t, "first", "", func(_ *testing.T, f *fenced) {
				f.declareRoles(mayRegisterAAndB, entries)
				active := f.startOwner(0, "active")
				f.reportsLimitation("")
				f.declareRoles(mayRegisterAAndB, entries+listsFuture)
				active.runsIn(f.servedBy("active", "svc.a", "svc.b"))
				f.reportsLimitation(`Permit the role "owner" to register "svc.future".`)

				// A restarted router learns the active role, although no instance is connected to that router.
				<-f.c.Drain(1)
				f.c.Start(1)
				f.c.Settle()
				active.Kill()
				time.Sleep(6 * time.Second)
				next := f.startOwner(1, "next")
				next.runsIn(f.servedBy("next", "svc.a", "svc.b"))

				f.declareRoles(mayRegisterAll, entries+listsFuture)
				f.reportsLimitation("")
			})
		})
	}
}

// Removing the permission for one procedure does not stop the other procedures or the job. Until the edit reaches the second router,
// the standby keeps a registration that the active instance is no longer permitted to have.
func TestRemovingThePermissionForOneProcedureLeavesTheOthersServed(t *testing.T) {
	t.Parallel()
	for name, entries := range map[string]string{"the service lists its procedures": listsAAndB, "the service has a prefix": belowSvc} {
		t.Run(name, func(t *testing.T) {
			withFenced(t, "first", "", func(_ *testing.T, f *fenced) {
				f.declareRoles(mayRegisterAAndB, entries)
				first := f.startOwner(0, "first")
				second := f.startOwner(1, "second")
				f.declareRoles(mayRegisterA, entries, 0)
				f.declareRoles(mayRegisterA, entries)
				second.Kill()
				time.Sleep(time.Second)
				f.servedBy("first", "svc.a")
				first.runsIn(0)
			})
		})
	}
}

func TestRoleServesAgainWhenTheProcedureItMayNotRegisterIsUnlisted(t *testing.T) {
	withFenced(t, "first", "", func(_ *testing.T, f *fenced) {
		f.declareRoles(mayRegisterAAndB, belowSvc)
		job := f.startOwner(0, "owner-0")
		f.registerBriefly("svc.a")
		f.declareRoles(mayRegisterAAndB, belowSvc+listsFuture)
		f.isNotServed("svc.a")
		f.reportsLimitation(`"svc.future"`)

		f.declareRoles(mayRegisterAAndB, belowSvc)
		job.runsIn(f.servedBy("owner-0", "svc.a"))
	})
}

func TestExcludedRoleServesAgainOnceItMayRegisterTheWholePrefix(t *testing.T) {
	withFenced(t, "first", "", func(_ *testing.T, f *fenced) {
		f.declareRoles(mayRegisterAAndB, belowSvc)
		job := f.startOwner(0, "owner-0")
		f.registerBriefly("svc.debug")
		f.declareRoles(mayRegisterAAndB, belowSvc+listsFuture)
		f.declareRoles(mayRegisterAAndB, belowSvc)
		f.isNotServed("svc.a")
		f.reportsLimitation(`permit it to register the prefix "svc."`)

		f.declareRoles(mayRegisterAll, belowSvc)
		job.runsIn(f.servedBy("owner-0", "svc.a"))
		f.reportsLimitation("")
	})
}

func TestPoolReportsNoLimitationWhenEachRoleRegistersOnlySomeProcedures(t *testing.T) {
	withFenced(t, "roundrobin", routertest.Service("svc", "invoke: roundrobin"), func(_ *testing.T, f *fenced) {
		f.c.Declare(rolesRealm(mayRegisterA) + serviceWith("svc", "{uri: svc.a}, {uri: svc.hook}", "invoke: roundrobin"))
		f.logIn(0, "owner", "owner-0").register("svc.a")
		f.logIn(1, "plugin", "plugin-0").register("svc.hook")
		time.Sleep(time.Second)
		f.reportsLimitation("")
	})
}
