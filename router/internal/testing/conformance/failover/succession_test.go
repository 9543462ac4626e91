package failover_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// These tests check which instance becomes active.

func zeroTrafficFor(instances string) string {
	return fmt.Sprintf("traffic: [{instances: %s, percent: 0}]", instances)
}

func TestStandbyTakesOverIfTheActiveInstanceReconnectsWithFewerProcedures(t *testing.T) {
	t.Parallel()
	eachPartitionPolicy(t, func(t *testing.T, cluster string) {
		withFenced(t, "first", cluster+routertest.Service("svc", "hold: 2s"), func(_ *testing.T, f *fenced) {
			var uris []string
			for i := range 20 {
				uris = append(uris, fmt.Sprint("svc.p", i))
			}
			a := f.start(0, "a", uris...)
			standby := f.start(1, "b", uris...).runJob(uris[0], 0)
			time.Sleep(2 * time.Second)
			f.expectServedBy("a", uris[0])

			f.c.Drain(0)
			a.End()
			f.start(2, "a", uris[:3]...).runJob(uris[0], 0)
			time.Sleep(8 * time.Second) // Wait for returnWithin to expire and for the handover.
			standby.expectTerm(f.expectServedBy("b", uris...))
		})
	})
}

func TestInstanceWithTheProceduresThatTheServiceListsReplacesOneWithoutThem(t *testing.T) {
	t.Parallel()
	for _, invoke := range []string{"single", "first", "last"} {
		t.Run(invoke, func(t *testing.T) {
			withFenced(t, invoke, majorityOfThree+serviceWith("svc", svcPrefixEntry+", {uri: svc.a}", "invoke: "+invoke), func(_ *testing.T, f *fenced) {
				stray := f.start(0, "stray", "svc.hook").runJob("svc.hook", 0)
				time.Sleep(2 * time.Second)
				job := f.start(1, "complete").runJob("svc.a", 0)
				time.Sleep(8 * time.Second)
				job.expectTerm(f.expectServedBy("complete", "svc.a", "svc.b"))
				stray.expectTerm(0)
			})
		})
	}
}

func TestWithInvokeLastANewerInstanceWithFewerProceduresDoesNotTakeOver(t *testing.T) {
	withFenced(t, "last", majorityOfThree+routertest.Service("svc", "invoke: last"), func(_ *testing.T, f *fenced) {
		job := f.start(0, "complete").runJob("svc.a", 0)
		time.Sleep(2 * time.Second)
		term := f.expectServedBy("complete", "svc.a", "svc.b")
		f.start(1, "stray", "svc.a").runJob("svc.a", 0)
		time.Sleep(8 * time.Second)
		job.expectTerm(term)
		f.expectServedBy("complete", "svc.a", "svc.b")
	})
}

// rolesRealm has the principal plugin, which may register only svc.hook, and the principal owner with the given
// permissions. Anonymous clients may do everything.
func rolesRealm(ownerPermissions string) string {
	return routertest.OpenRealm + `    - {name: plugin, permissions: [{uri: svc.hook, match: exact, allow: [register]}]}
    - {name: owner, permissions: [` + ownerPermissions + `]}
  principals:
    - {authid: plugin, role: plugin, ticket: {secretRef: {name: tickets, key: all}}}
    - {authid: owner, role: owner, ticket: {secretRef: {name: tickets, key: all}}}
---
{apiVersion: v1, kind: Secret, metadata: {name: tickets}, stringData: {all: ticket}}
`
}

const (
	mayRegisterAll      = "{uri: svc., match: prefix, allow: [register]}"
	mayRegisterAnything = `{uri: "", match: prefix, allow: [register]}`
)

// logIn connects an instance as one of the principals of rolesRealm. It registers no procedures.
func (f *fenced) logIn(replica int, principal, name string) *instance {
	f.t.Helper()
	session, err := wamptest.LogIn(f.t, f.dial(replica, name), routertest.Realm, wamptest.WithTicket(principal, "ticket"))
	must.Succeed(f.t, err)
	session.On(wamp.Unregistered, func(*wamptest.Message) {})
	return &instance{Client: session, f: f, name: name}
}

// A role that may register only part of a service gets neither the lease nor a term. Routers know the other procedures of the
// service from its manifest, or from an instance that has registered them.
func TestRoleThatMayRegisterOnlyPartOfAServiceGetsNeitherLeaseNorTerm(t *testing.T) {
	t.Parallel()
	const listed = svcPrefixEntry + ", {uri: svc.a}"
	for name, c := range map[string]struct{ invoke, procedures string }{
		"invoke first, and another role has registered the other procedures": {"first", svcPrefixEntry},
		"invoke first, and the service lists the other procedures":           {"first", listed},
		"invoke single, and the service lists the other procedures":          {"single", listed},
	} {
		t.Run(name, func(t *testing.T) {
			withFenced(t, c.invoke, "", func(t *testing.T, f *fenced) {
				f.c.Declare(rolesRealm(mayRegisterAll) + serviceWith("svc", c.procedures, "hold: 1s, invoke: "+c.invoke))
				plugin := f.logIn(1, "plugin", "plugin-0")
				if c.procedures == listed {
					plugin.register("svc.hook")
				} else {
					old := f.logIn(0, "owner", "owner-0")
					old.register("svc.a")
					plugin.register("svc.hook")
					time.Sleep(time.Second)
					old.Kill()
				}
				intruder := plugin.runJob("svc.hook", 0)
				time.Sleep(2 * time.Second)
				hook := f.startCall("svc.hook", 0).await()
				if hook.term != 0 {
					t.Errorf("the plugin got a call in term %d, want no term", hook.term)
				}

				successor := f.logIn(2, "owner", "owner-1")
				successor.register("svc.a")
				job := successor.runJob("svc.a", 0)
				time.Sleep(2 * time.Second)
				job.expectTerm(f.expectServedBy("owner-1", "svc.a"))
				if intruder.state().starts > 0 {
					t.Error("the plugin got the lease")
				}
			})
		})
	}
}

// A role that may register only part of a service yields as soon as the owner of the service registers. Until then, routers cannot
// know that the service has more procedures than the plugin's.
func TestRoleThatMayRegisterOnlyPartOfAServiceYieldsToAFullyPermittedRole(t *testing.T) {
	t.Parallel()
	for _, invoke := range []string{"single", "first"} {
		t.Run(invoke, func(t *testing.T) {
			withFenced(t, invoke, "", func(_ *testing.T, f *fenced) {
				f.c.Declare(rolesRealm(mayRegisterAnything) + routertest.Service("svc", "invoke: "+invoke))
				plugin := f.logIn(1, "plugin", "plugin-0")
				plugin.register("svc.hook")
				intruder := plugin.runJob("svc.hook", time.Hour)
				time.Sleep(2 * time.Second)

				owner := f.logIn(2, "owner", "owner-0")
				owner.register("svc.a")
				job := owner.runJob("svc.a", 0)
				time.Sleep(7 * time.Second) // Wait for the plugin's lease to expire. It is not renewed to let the job finish.
				job.expectTerm(f.expectServedBy("owner-0", "svc.a"))
				intruder.expectTerm(0)
			})
		})
	}
}

func TestWithInvokeLastAReconnectingStandbyDoesNotTakeOver(t *testing.T) {
	t.Parallel()
	eachPartitionPolicy(t, func(t *testing.T, cluster string) {
		withFenced(t, "last", cluster+routertest.Service("svc", "invoke: last"), func(_ *testing.T, f *fenced) {
			old := f.start(0, "v1")
			job := f.start(1, "v2").runJob("svc.a", 0)
			time.Sleep(2 * time.Second)
			term := f.expectServedBy("v2", "svc.a", "svc.b")

			exited := f.c.Drain(0)
			old.End()
			f.start(2, "v1")
			<-exited
			f.c.Start(0)
			f.c.Settle()
			time.Sleep(2 * time.Second)
			job.expectTerm(term)

			f.c.Kill(2)
			time.Sleep(1500 * time.Millisecond)
			f.start(0, "v1")
			f.caller = f.c.Join(1)
			time.Sleep(8 * time.Second)
			job.expectTerm(term)
			f.expectServedBy("v2", "svc.a", "svc.b")

			f.start(0, "v3")
			time.Sleep(2 * time.Second)
			f.expectServedBy("v3", "svc.a", "svc.b")
		})
	})
}

func TestDrainedInstanceHandsOverEvenIfTheStandbyLacksAProcedure(t *testing.T) {
	withFenced(t, "first", majorityOfThree+routertest.Service("svc", zeroTrafficFor("green")), func(t *testing.T, f *fenced) {
		old := f.start(0, "blue", "svc.a", "svc.b", "svc.obsolete", "svc.older").runJob("svc.a", time.Second)
		next := f.start(1, "green", "svc.a", "svc.b", "svc.new").runJob("svc.a", 0)
		time.Sleep(2 * time.Second)
		f.expectServedBy("blue", "svc.a", "svc.obsolete")

		stop := f.startLoad()
		f.declareInTurn(majorityOfThree+routertest.Service("svc", zeroTrafficFor("blue")), 0, 1, 2)
		time.Sleep(3 * time.Second)
		stop()
		next.expectTerm(f.expectServedBy("green", "svc.a", "svc.b", "svc.new"))
		old.expectLeaseNeverLost()
		for replica := range 3 {
			missing := f.state(replica).Missing
			if !slices.Equal(missing, []string{"svc.obsolete", "svc.older"}) {
				t.Errorf("replica %d reports %v as missing, want [svc.obsolete svc.older]", replica, missing)
			}
		}
	})
}

func TestAdminAPIShowsThatTheOnlyInstanceIsDrained(t *testing.T) {
	withFenced(t, "first", majorityOfThree+routertest.Service("svc", "hold: 1s"), func(t *testing.T, f *fenced) {
		job := f.start(0, "a").runJob("svc.a", 0)
		time.Sleep(2 * time.Second)
		f.declareInTurn(majorityOfThree+routertest.Service("svc", "hold: 1s, "+zeroTrafficFor("a")), 0, 1, 2)
		time.Sleep(25 * time.Second)

		// The instance may keep serving or stop, but the reported state must agree with the outcome of calls.
		answer := f.startCall("svc.a", 0).await()
		state := f.state(2)
		serves := answer.err == nil
		if serves != (state.Active != 0) || serves != (job.state().term != 0) || !state.Instances[0].Drained {
			t.Errorf("a call got %+v, the job is %+v, and the state is %+v, want all three to agree and the instance to be drained", answer, job.state(), state)
		}
		if !serves && !strings.Contains(answer.err.Error(), "drained") {
			t.Errorf("the error does not name the drain: %v", answer.err)
		}
	})
}

// Calls are served while routers disagree on which instance is drained. One edit switches from blue to green, and it reaches one
// router much earlier than the others.
func TestCallsAreServedWhileRoutersDisagreeOnWhichInstanceIsDrained(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	eachPartitionPolicy(t, func(t *testing.T, cluster string) {
		for first, name := range []string{
			"the old instance's router gets the edit first",
			"the new instance's router gets the edit first",
			"the caller's router gets the edit first",
		} {
			t.Run(name, func(t *testing.T) {
				withFenced(t, "first", cluster+routertest.Service("svc", zeroTrafficFor("green")), func(t *testing.T, f *fenced) {
					f.start(0, "blue").runJob("svc.a", 0)
					job := f.start(1, "green").runJob("svc.a", 0)
					time.Sleep(2 * time.Second)
					stop := f.startLoad()
					switched := cluster + routertest.Service("svc", zeroTrafficFor("blue"))
					f.declareInTurn(switched, first)
					time.Sleep(14 * time.Second)
					f.declareInTurn(switched, first+1, first+2)
					time.Sleep(3 * time.Second)
					longest := stop()
					if longest > time.Second {
						t.Errorf("a call waited %v, want at most 1 s", longest)
					}
					job.expectTerm(f.expectServedBy("green", "svc.a", "svc.b"))
				})
			})
		}
	})
}

// An instance that lacks a procedure can take over once that procedure is marked optional. Here a release removes svc.obsolete, so
// its instance has fewer procedures than the active one.
func TestStandbyThatLacksAProcedureTakesOverOnceThatProcedureIsMarkedOptional(t *testing.T) {
	t.Parallel()
	const (
		required = svcPrefixEntry + ", {uri: svc.obsolete}"
		optional = svcPrefixEntry + ", {uri: svc.obsolete, optional: true}"
	)
	for name, fields := range map[string]string{
		"the standby takes over in a switchover":                         "invoke: first",
		"the standby takes over in a failback":                           "invoke: first, failover: {prefer: [new], failbackAfter: 1s}",
		"the standby takes over as the newest instance with invoke last": "invoke: last",
	} {
		t.Run(name, func(t *testing.T) {
			withFenced(t, "first", majorityOfThree+serviceWith("svc", required, fields), func(t *testing.T, f *fenced) {
				f.start(0, "old", "svc.a", "svc.b", "svc.obsolete").runJob("svc.a", 0)
				time.Sleep(2 * time.Second)
				job := f.start(1, "new").runJob("svc.a", 0)
				time.Sleep(5 * time.Second)
				_, err := f.caller.Call(switchoverURI, "svc.a")
				if wamptest.URI(err) != wamp.ErrNoAvailableCallee {
					t.Errorf("a switchover to an instance that lacks a required procedure: got error %v, want %v", err, wamp.ErrNoAvailableCallee)
				}
				f.expectServedBy("old", "svc.a", "svc.obsolete")

				f.declareInTurn(majorityOfThree+serviceWith("svc", optional, fields), 0, 1, 2)
				if name == "the standby takes over in a switchover" {
					f.switchOver("svc.a")
				}
				time.Sleep(10 * time.Second) // the old instance has more procedures, and must not take over again
				job.expectTerm(f.expectServedBy("new", "svc.a", "svc.b"))
			})
		})
	}
}

// A more complete instance registers while a switchover waits for an open call. The user did not choose against that instance.
func TestInstanceChosenBySwitchoverIsReplacedByOneThatRegisteredAfterTheOrder(t *testing.T) {
	withFenced(t, "first", majorityOfThree+serviceOf("svc", "{uri: svc.a}, {uri: svc.b}"), func(_ *testing.T, f *fenced) {
		f.start(0, "active", "svc.a")
		f.start(1, "partial", "svc.a")
		time.Sleep(2 * time.Second)
		f.startCall("svc.a", 2*time.Second)
		time.Sleep(100 * time.Millisecond)
		switched := f.caller.StartCall(switchoverURI, "svc.a")
		time.Sleep(100 * time.Millisecond)
		f.start(2, "complete")
		_, err := f.caller.Await(switched)
		must.Succeed(f.t, err)
		time.Sleep(6 * time.Second)
		f.expectServedBy("complete", "svc.a", "svc.b")
	})
}

// An instance that a switchover made active is replaced when a later edit adds procedures that it lacks. The switchover overrides
// only the comparison of procedures at the time of the order.
func TestInstanceChosenBySwitchoverIsReplacedWhenAnEditAddsProceduresItLacks(t *testing.T) {
	withFenced(t, "first", majorityOfThree+serviceOf("svc", "{uri: svc.a}"), func(_ *testing.T, f *fenced) {
		f.start(0, "complete")
		f.start(1, "partial", "svc.a")
		time.Sleep(2 * time.Second)
		f.switchOver("svc.a")
		f.expectServedBy("partial", "svc.a")
		f.declareInTurn(majorityOfThree+serviceOf("svc", svcPrefixEntry), 0, 1, 2)
		time.Sleep(6 * time.Second)
		f.expectServedBy("complete", "svc.a", "svc.b")

		_, err := f.caller.CallWith(switchoverURI, []any{"svc.a"}, map[string]any{"force": true})
		must.Succeed(f.t, err)
		time.Sleep(10 * time.Second)
		f.expectServedBy("partial", "svc.a")
	})
}
