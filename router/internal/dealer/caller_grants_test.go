package dealer

import (
	"testing"
	"testing/synctest"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func TestOnlyABegunCallHasAGrant(t *testing.T) {
	for name, test := range map[string]struct {
		options map[string]any
		mayFind auth.Action
		grants  int
	}{
		"invalid option":      {map[string]any{"timeout": "soon"}, auth.Call, 0},
		"invalid callee":      {map[string]any{wampext.CalleeOption: 0}, auth.Call, 0},
		"addressing refused":  {map[string]any{wampext.CalleeOption: 7}, 0, 0},
		"addressing accepted": {map[string]any{wampext.CalleeOption: 7}, auth.Call | auth.Disclose, 1},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				p := join(t, &realm{
					call:   func(*calls.Call) calls.Waiter { return nil },
					cancel: func(uint64, *calls.Interruption) {},
				})
				synctest.Wait()
				p.session.Access.Store(auth.Compile(&v1alpha1.WampRealm{Spec: v1alpha1.WampRealmSpec{
					Anonymous: &v1alpha1.AnonymousAccess{Role: "all"},
					Roles:     []v1alpha1.Role{{Name: "all", Authorizer: &v1alpha1.Authorizer{Procedure: "com.example.authorize"}}},
				}}))
				p.session.Authorize = func(_ *auth.Authorizer, _ auth.Action, _ wamp.Match, asked string, _ wamp.Dict) auth.Action {
					if asked == wampext.FindCalleesProcedure {
						return test.mayFind
					}
					return auth.Call
				}
				p.Call(&wamp.Message{Type: wamp.Call, Request: 1, URI: uri, Dict: wamp.MustDict(wamp.MessagePack, test.options)})
				grants := p.CallGrants()
				if len(grants) != test.grants {
					t.Fatalf("%d grants, want %d; sent %q", len(grants), test.grants, types(p.conn.Sent()))
				}
				for _, grant := range grants {
					if grant.Answer.Load().May != auth.Call {
						t.Errorf("the grant of %s has the answer about %s", grant.URI, wampext.FindCalleesProcedure)
					}
				}
			})
		})
	}
}
