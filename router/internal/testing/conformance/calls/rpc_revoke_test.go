package calls_test

import (
	"testing"

	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// When an administrator removes a callee, the callee gets no further calls but can still answer its open ones. It gets UNREGISTERED
// only if it has announced registration_revocation.
func TestRegistrationRevocation(t *testing.T) {
	t.Parallel()
	forEachCalleeReplica(t, func(t *testing.T, dev *router.Dev, calleeAt, callerAt int) {
		callee, caller := suite.Join(t, dev, calleeAt), suite.Join(t, dev, callerAt)
		revoked := suite.NewInbox()
		callee.On(wamp.Unregistered, revoked.Put)
		uri, invocations, _ := registerUnanswered(t, callee, map[string]any{"invoke": "first"})
		deaf := joinWithoutFeatures(t, dev, calleeAt, "callee.registration_revocation") // This client fails the test if it gets UNREGISTERED.
		if _, err := deaf.Register(uri, map[string]any{"invoke": "first"}, func(m *wamptest.Message) { deaf.Yield(m, "deaf") }); err != nil {
			t.Fatal(err)
		}
		answer := caller.StartCall(uri)
		invocation := invocations.Next(t)
		remove := func(c *wamptest.Client) {
			t.Helper()
			_, answer := caller.StartOptions("wamp.registration.remove_callee", nil, nil, invocation.ID, c.ID)
			if _, err := caller.Await(answer); err != nil {
				t.Fatal(err)
			}
		}
		remove(callee)
		if m := revoked.Next(t); m.Request != 0 || wamptest.Details(m)["registration"] != int64(invocation.ID) {
			t.Errorf("got UNREGISTERED with request %d and %v, want request 0 and registration %d", m.Request, wamptest.Details(m), invocation.ID)
		}
		suite.Eventually(t, "calls go to the other callee", func() bool {
			m, err := caller.Call(uri)
			return err == nil && len(m.Args) == 1 && m.Args[0] == "deaf"
		})
		callee.Yield(invocation, "late")
		if m, err := caller.Await(answer); err != nil || m.Args[0] != "late" {
			t.Errorf("the call that was open during the revocation returned %v, %v, want late", m, err)
		}
		remove(deaf)
		suite.Eventually(t, "no callee is left", func() bool {
			_, err := caller.Call(uri)
			return wamptest.URI(err) == wamp.ErrNoSuchProcedure
		})
	})
}
