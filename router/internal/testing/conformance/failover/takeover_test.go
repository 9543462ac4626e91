package failover_test

import (
	"path/filepath"
	"slices"
	"sync"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func forceReregisterOptions(invoke string) map[string]any {
	return map[string]any{"invoke": invoke, "force_reregister": true}
}

// callees returns the session IDs of the callees of a procedure.
func callees(t *testing.T, c *wamptest.Client, uri string) []any {
	t.Helper()
	id := suite.Call(t, c, "wamp.registration.lookup", []any{uri}, nil)
	if id == nil {
		return nil
	}
	return suite.Call(t, c, "wamp.registration.list_callees", []any{id}, nil).([]any)
}

// With force_reregister, a callee takes over a procedure from a session on any replica, as a service must when it reconnects before
// its old connection is known to be lost. The previous callee gets UNREGISTERED.
func TestForceReregisterTakesAProcedureFromItsPreviousCallee(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	for _, invoke := range []string{"single", "roundrobin", "first"} {
		t.Run(invoke, func(t *testing.T) {
			suite.Everywhere(t, func(t *testing.T, dev *router.Dev) {
				caller := suite.Join(t, dev, 0)
				for at := range dev.Routers {
					uri := suite.FreshURI()
					_, before, revoked := suite.Answering(t, dev, at)
					if err := before(uri, map[string]any{"invoke": invoke}); err != nil {
						t.Fatal(err)
					}
					next, after, _ := suite.Answering(t, dev, at+1)
					if err := after(uri, forceReregisterOptions(invoke)); err != nil {
						t.Fatal(err)
					}
					if d := wamptest.Details(revoked.Next(t)); d["reason"] != wamp.ErrProcedureAlreadyExists {
						t.Errorf("UNREGISTERED details = %v, want reason procedure_already_exists", d)
					}
					for range 3 {
						if got := suite.Call(t, caller, uri, nil, nil); got != int64(next.ID) {
							t.Errorf("the call went to %v, want the new callee %d", got, next.ID)
						}
					}
					if err := after(uri, forceReregisterOptions(invoke)); err != nil { // The callee replaces its own registration.
						t.Error(err)
					}
					if got := callees(t, caller, uri); !slices.Equal(got, suite.IDs(next.ID)) {
						t.Errorf("callees = %v, want [%d]", got, next.ID)
					}
				}
			})
		})
	}
}

// force_reregister may change the invocation policy of an undeclared procedure. If a declaration requires another policy, the
// request fails and the existing callees stay registered.
func TestForceReregisterChangesThePolicyOnlyOfAnUndeclaredProcedure(t *testing.T) {
	t.Parallel()
	documents := filepath.Join(t.TempDir(), "docs.yaml")
	(&suite.Served{T: t, Path: documents}).Write(suite.RealmYAML("realm1", suite.Everything) + suite.ProcedureYAML("roundrobin", "Require"))
	dev := suite.Start(t, 3, func(c *router.DevConfig) { c.Documents = []string{filepath.Dir(documents)} })
	const declared, free = "com.example.whoami", "com.example.free"
	old, before, _ := suite.Answering(t, dev, 0)
	next, after, _ := suite.Answering(t, dev, 1)
	for _, uri := range []string{declared, free} {
		if err := before(uri, map[string]any{"invoke": "roundrobin"}); err != nil {
			t.Fatal(err)
		}
	}
	if err := after(free, forceReregisterOptions("single")); err != nil {
		t.Error(err)
	}
	if err := after(declared, forceReregisterOptions("single")); wamptest.URI(err) != wamp.ErrInvocationPolicyMismatch {
		t.Errorf("REGISTER with another policy than the declared one: got error %v, want %v", err, wamp.ErrInvocationPolicyMismatch)
	}
	if got := callees(t, next, free); !slices.Equal(got, suite.IDs(next.ID)) {
		t.Errorf("callees of the undeclared procedure = %v, want [%d]", got, next.ID)
	}
	if got := callees(t, next, declared); !slices.Equal(got, suite.IDs(old.ID)) {
		t.Errorf("callees of the declared procedure = %v, want [%d]", got, old.ID)
	}
}

// force_reregister needs the permission to remove callees, and its value must be a boolean.
func TestForceReregisterOptionIsRefusedWithoutPermissionOrIfItIsNotABoolean(t *testing.T) {
	t.Parallel()
	dev := &router.Dev{Routers: []*router.Router{suite.Serve(t, `apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: realm1}
spec:
  clusterRef: {name: dev}
  realm: realm1
  anonymous: {role: guest}
  roles: [{name: guest, permissions: [{uri: com., match: prefix, allow: [call, register]}]}]
`).Router}}
	_, register, _ := suite.Answering(t, dev, 0)
	uri := suite.FreshURI()
	if err := register(uri, forceReregisterOptions("single")); wamptest.URI(err) != wamp.ErrNotAuthorized {
		t.Errorf("force_reregister of a role that may not remove callees: got error %v, want %v", err, wamp.ErrNotAuthorized)
	}
	if err := register(uri, map[string]any{"force_reregister": "yes"}); wamptest.URI(err) != wamp.ErrInvalidArgument {
		t.Errorf("force_reregister of the wrong type: got error %v, want %v", err, wamp.ErrInvalidArgument)
	}
	if err := register(uri, map[string]any{"force_reregister": false}); err != nil {
		t.Error(err)
	}
}

// When several callees use force_reregister at the same time, all requests succeed and one callee remains. Each of the others gets
// UNREGISTERED.
func TestConcurrentForceReregistersLeaveOneCallee(t *testing.T) {
	t.Parallel()
	for _, invoke := range []string{"single", "roundrobin"} {
		t.Run(invoke, func(t *testing.T) {
			suite.Everywhere(t, func(t *testing.T, dev *router.Dev) {
				caller, uri := suite.Join(t, dev, 0), suite.FreshURI()
				var all sync.WaitGroup
				var lost []suite.Inbox
				for i := range 4 {
					_, register, revoked := suite.Answering(t, dev, i)
					lost = append(lost, revoked)
					all.Go(func() {
						if err := register(uri, forceReregisterOptions(invoke)); err != nil {
							t.Errorf("force_reregister of client %d failed: %v", i, err)
						}
					})
				}
				all.Wait()
				suite.Eventually(t, "one callee is left", func() bool { return len(callees(t, caller, uri)) == 1 })
				if _, err := caller.Call(uri); err != nil {
					t.Error(err)
				}
				suite.Eventually(t, "all callees but one get UNREGISTERED", func() bool {
					told := 0
					for _, revoked := range lost {
						told += len(revoked)
					}
					return told == len(lost)-1
				})
			})
		})
	}
}
