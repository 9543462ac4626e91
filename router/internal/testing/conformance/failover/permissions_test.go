package failover_test

import (
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// These tests check how permissions affect the lease.

const mayRegisterA = "{uri: svc.a, allow: [register]}"

// startAndKillOwner starts an instance with the role owner and then kills it, so that the routers know that role.
func (f *fenced) startAndKillOwner() {
	owner := f.logIn(0, "owner", "owner-0")
	owner.register("svc.a")
	time.Sleep(time.Second)
	owner.Kill()
	time.Sleep(time.Second)
}

func TestRoleThatMayRegisterOnlyPartOfAServiceGetsNoLeaseWhileTheMainInstanceRestarts(t *testing.T) {
	t.Parallel()
	for _, invoke := range []string{"single", "first", "roundrobin"} {
		t.Run(invoke, func(t *testing.T) {
			withFenced(t, invoke, "", func(t *testing.T, f *fenced) {
				service := routertest.Service("svc", "hold: 1s, invoke: "+invoke)
				f.c.Declare(rolesRealm(mayRegisterAll) + service)
				f.startAndKillOwner()
				plugin := f.logIn(1, "plugin", "plugin-0")
				plugin.register("svc.hook")
				job := plugin.runJob("svc.hook", 0)
				time.Sleep(3 * time.Second)
				hook := f.startCall("svc.hook", 0).await()
				if hook.term != 0 || job.state().starts > 0 {
					t.Errorf("a call of the plugin got %v, and its job is %+v, want no term and no job start", hook, job.state())
				}

				f.c.Declare(rolesRealm("") + service)
				time.Sleep(3 * time.Second)
				if job.state().term == 0 {
					t.Error("the plugin has no lease, though the service belongs to no other role any more")
				}
			})
		})
	}
}

func TestInstanceBecomesActiveWithoutPermissionForTheServicesWholePrefix(t *testing.T) {
	t.Parallel()
	const exception = mayRegisterAll + ", {uri: svc.admin., match: prefix, allow: []}"
	for name, c := range map[string]struct{ own, other string }{
		"its role may register one URI, and another role any URI":                   {mayRegisterA, mayRegisterAnything},
		"its role may register one URI, and an unused role the whole prefix":        {mayRegisterA, mayRegisterAll},
		"its role may register one URI, and another role may call the whole prefix": {mayRegisterA, "{uri: svc., match: prefix, allow: [call]}"},
		"its role may register the prefix except for a part of it":                  {exception, mayRegisterAll},
	} {
		t.Run(name, func(t *testing.T) {
			withFenced(t, "first", "", func(_ *testing.T, f *fenced) {
				realm := strings.Replace(rolesRealm(c.own), "{uri: svc.hook, match: exact, allow: [register]}", c.other, 1)
				f.c.Declare(realm + routertest.Service("svc", ""))
				owner := f.logIn(0, "owner", "owner-0")
				owner.register("svc.a")
				job := owner.runJob("svc.a", 0)
				time.Sleep(3 * time.Second)
				job.expectTerm(f.expectServedBy("owner-0", "svc.a"))
			})
		})
	}
}

// expectNoRenewalAfter checks that the job has stopped, and that no lease request succeeded if it was sent after the revocation.
func (j *job) expectNoRenewalAfter(revoked time.Time) {
	j.f.t.Helper()
	state := j.state()
	if state.starts == 0 || state.term != 0 || state.renewed.After(revoked) {
		j.f.t.Errorf("the job of %s is %+v after a revocation at %v, want it started, stopped and not renewed since", j.name, state, revoked)
	}
}

// A callee that loses the permission for one procedure of its service gets no renewal of its lease. That holds although its job
// names a procedure that it keeps, and there is no standby.
func TestCalleeThatLosesOnePermissionCannotRenewItsLease(t *testing.T) {
	t.Parallel()
	for _, invoke := range []string{"first", "roundrobin"} {
		for _, remedy := range []string{"the job resumes when the permission returns", "the job resumes when the procedure becomes optional"} {
			t.Run(invoke+", "+remedy, func(t *testing.T) {
				withFenced(t, invoke, "", func(t *testing.T, f *fenced) {
					service := serviceWith("svc", svcPrefixEntry, "invoke: "+invoke)
					f.c.Declare(rolesRealm(mayRegisterAll) + service)
					owner := f.logIn(0, "owner", "owner-0")
					owner.register("svc.a", "svc.b")
					job := owner.runJob("svc.a", time.Hour)
					time.Sleep(3 * time.Second)

					f.c.Declare(rolesRealm(mayRegisterA) + service)
					revoked := time.Now()
					time.Sleep(8 * time.Second)
					job.expectNoRenewalAfter(revoked)
					must.Succeed(f.t, f.startCall("svc.a", 0).await().err)

					if remedy == "the job resumes when the procedure becomes optional" {
						f.c.Declare(rolesRealm(mayRegisterA) + serviceWith("svc", svcPrefixEntry+", {uri: svc.b, optional: true}", "invoke: "+invoke))
					} else {
						f.c.Declare(rolesRealm(mayRegisterAll) + service)
						owner.register("svc.b")
					}
					time.Sleep(2 * time.Second)
					if job.state().term == 0 {
						t.Errorf("the job is %+v, want it to run again", job.state())
					}
				})
			})
		}
	}
}

// authorizeOwner adds a dynamic authorizer to the role owner. The authorizer allows everything until revoke is called, and then
// denies the URIs with the given prefix.
func (f *fenced) authorizeOwner(service string) (revoke func(prefix string)) {
	f.t.Helper()
	f.c.Declare(strings.Replace(rolesRealm(""), "{name: owner, ", "{name: owner, authorizer: {procedure: auth.decide}, ", 1) + service)
	var refused atomic.Pointer[string]
	authorizer := f.c.Join(2)
	_, err := authorizer.Register("auth.decide", nil, func(m *wamptest.Message) {
		prefix := refused.Load()
		authorizer.Yield(m, prefix == nil || !strings.HasPrefix(m.Args[1].(string), *prefix))
	})
	must.Succeed(f.t, err)
	return func(prefix string) {
		refused.Store(&prefix)
		authorizer.Start(&wamp.Message{Type: wamp.Publish, URI: "auth.decide.clear"})
	}
}

func TestLeaseIsNotRenewedAfterTheAuthorizerRevokesAPermission(t *testing.T) {
	t.Parallel()
	const review = 300 * time.Millisecond
	for name, prefix := range map[string]string{"all procedures are revoked": "svc.", "a procedure other than the job's is revoked": "svc.b"} {
		t.Run(name, func(t *testing.T) {
			withFenced(t, "first", "", func(_ *testing.T, f *fenced) {
				revoke := f.authorizeOwner(routertest.Service("svc", ""))
				owner := f.logIn(0, "owner", "owner-0")
				owner.register("svc.a", "svc.b")
				old := owner.runJob("svc.a", time.Hour)
				next := f.start(1, "b").runJob("svc.a", 0)
				time.Sleep(3 * time.Second)
				term := f.expectServedBy("owner-0", "svc.a")

				revoke("other.")
				time.Sleep(2 * time.Second)
				old.expectTerm(term)

				revoke(prefix)
				revoked := time.Now()
				time.Sleep(7 * time.Second)
				old.expectNoRenewalAfter(revoked.Add(review))
				next.expectTerm(f.expectServedBy("b", "svc.a", "svc.b"))
			})
		})
	}
}

func TestStatusNamesTheRoleWhosePermissionsKeepAnInstanceFromServing(t *testing.T) {
	withFenced(t, "first", "", func(t *testing.T, f *fenced) {
		f.c.Declare(rolesRealm(mayRegisterAll) + routertest.Service("svc", ""))
		f.startAndKillOwner()
		f.logIn(1, "plugin", "plugin-0").register("svc.hook")
		time.Sleep(time.Second)
		state := f.state(2)
		found := view.EvaluateService(&v1alpha1.WampService{Spec: v1alpha1.WampServiceSpec{Invoke: v1alpha1.InvokeFirst}}, &state)
		if len(found) != 1 || found[0].Reason != view.NoUsableCallee || !strings.Contains(found[0].Text, `the role "plugin"`) {
			t.Errorf("the problems are %+v, want one NoUsableCallee that names the role plugin", found)
		}
	})
}
