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
	entriesAAndB     = "{uri: svc.a}, {uri: svc.b}"
	futureEntry      = ", {uri: svc.future}"
)

// startJobWithOwnerRole starts an instance with the role owner and a job, and waits for the election.
func (f *fenced) startJobWithOwnerRole(replica int, name string) *job {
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

// expectLimitation checks that each router reports a limitation that contains want, or no limitation if want is empty.
func (f *fenced) expectLimitation(want string) {
	f.t.Helper()
	for replica := range 3 {
		got := strings.Join(f.state(replica).Limitations, " ")
		if !strings.Contains(got, want) || (want == "" && got != "") {
			f.t.Errorf("replica %d reports the limitations %q, want %q", replica, got, want)
		}
	}
}

func (f *fenced) expectNotServed(uri string) {
	f.t.Helper()
	answer := f.startCall(uri, 0).await()
	if answer.err == nil {
		f.t.Errorf("a call of %s got %v, want an error", uri, answer)
	}
}

func TestActiveInstanceKeepsServingWhenItsRoleMayNotRegisterANewlyListedProcedure(t *testing.T) {
	t.Parallel()
	for name, entries := range map[string]string{"the service lists its procedures": entriesAAndB, "the service has a prefix": svcPrefixEntry} {
		t.Run(name, func(t *testing.T) {
			withFenced(t, "first", "", func(_ *testing.T, f *fenced) {
				f.declareRoles(mayRegisterAAndB, entries)
				active := f.startJobWithOwnerRole(0, "active")
				f.expectLimitation("")
				f.declareRoles(mayRegisterAAndB, entries+futureEntry)
				active.expectTerm(f.expectServedBy("active", "svc.a", "svc.b"))
				f.expectLimitation(`Permit the role "owner" to register "svc.future".`)

				// A restarted router learns the active role, although no instance is connected to that router.
				<-f.c.Drain(1)
				f.c.Start(1)
				f.c.Settle()
				active.Kill()
				time.Sleep(6 * time.Second)
				next := f.startJobWithOwnerRole(1, "next")
				next.expectTerm(f.expectServedBy("next", "svc.a", "svc.b"))

				f.declareRoles(mayRegisterAll, entries+futureEntry)
				f.expectLimitation("")
			})
		})
	}
}

// Removing the permission for one procedure does not stop the other procedures or the job. Until the edit reaches the second router,
// the standby keeps a registration that the active instance is no longer permitted to have.
func TestRevokingThePermissionToRegisterOneProcedureLeavesTheOtherProceduresCallable(t *testing.T) {
	t.Parallel()
	for name, entries := range map[string]string{"the service lists its procedures": entriesAAndB, "the service has a prefix": svcPrefixEntry} {
		t.Run(name, func(t *testing.T) {
			withFenced(t, "first", "", func(_ *testing.T, f *fenced) {
				f.declareRoles(mayRegisterAAndB, entries)
				first := f.startJobWithOwnerRole(0, "first")
				second := f.startJobWithOwnerRole(1, "second")
				f.declareRoles(mayRegisterA, entries, 0)
				f.declareRoles(mayRegisterA, entries)
				second.Kill()
				time.Sleep(time.Second)
				f.expectServedBy("first", "svc.a")
				first.expectTerm(0)
			})
		})
	}
}

func TestInstanceServesAgainWhenAProcedureItMayNotRegisterIsRemovedFromItsService(t *testing.T) {
	withFenced(t, "first", "", func(_ *testing.T, f *fenced) {
		f.declareRoles(mayRegisterAAndB, svcPrefixEntry)
		job := f.startJobWithOwnerRole(0, "owner-0")
		f.registerBriefly("svc.a")
		f.declareRoles(mayRegisterAAndB, svcPrefixEntry+futureEntry)
		f.expectNotServed("svc.a")
		f.expectLimitation(`"svc.future"`)

		f.declareRoles(mayRegisterAAndB, svcPrefixEntry)
		job.expectTerm(f.expectServedBy("owner-0", "svc.a"))
	})
}

func TestInstanceDeniedCallsForLackOfAPrefixPermissionGetsCallsOnceItsRoleIsGrantedIt(t *testing.T) {
	withFenced(t, "first", "", func(_ *testing.T, f *fenced) {
		f.declareRoles(mayRegisterAAndB, svcPrefixEntry)
		job := f.startJobWithOwnerRole(0, "owner-0")
		f.registerBriefly("svc.debug")
		f.declareRoles(mayRegisterAAndB, svcPrefixEntry+futureEntry)
		f.declareRoles(mayRegisterAAndB, svcPrefixEntry)
		f.expectNotServed("svc.a")
		f.expectLimitation(`permit it to register the prefix "svc."`)

		f.declareRoles(mayRegisterAll, svcPrefixEntry)
		job.expectTerm(f.expectServedBy("owner-0", "svc.a"))
		f.expectLimitation("")
	})
}

func TestPoolReportsNoPermissionProblemWhenEachRoleRegistersOnlySomeProcedures(t *testing.T) {
	withFenced(t, "roundrobin", routertest.Service("svc", "invoke: roundrobin"), func(_ *testing.T, f *fenced) {
		f.c.Declare(rolesRealm(mayRegisterA) + serviceWith("svc", "{uri: svc.a}, {uri: svc.hook}", "invoke: roundrobin"))
		f.logIn(0, "owner", "owner-0").register("svc.a")
		f.logIn(1, "plugin", "plugin-0").register("svc.hook")
		time.Sleep(time.Second)
		f.expectLimitation("")
	})
}
