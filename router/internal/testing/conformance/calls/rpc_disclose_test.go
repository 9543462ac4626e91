package calls_test

import (
	"fmt"
	"testing"

	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
)

// In a shared registration, only the callees that asked for disclose_caller learn the caller's identity, on any replica. With
// disclose_me, every callee learns it.
func TestCallerIdentificationIsPerCallee(t *testing.T) {
	t.Parallel()
	suite.Everywhere(t, func(t *testing.T, dev *router.Dev) {
		for at := range dev.Routers {
			uri, caller, seen := suite.FreshURI(), suite.Join(t, dev, 0), suite.NewInbox()
			for i, options := range []map[string]any{
				{"invoke": "roundrobin", "disclose_caller": true}, {"invoke": "roundrobin"},
			} {
				callee := suite.Join(t, dev, at+i)
				if _, err := callee.Register(uri, options, func(m *wamptest.Message) {
					seen.Put(m)
					callee.Yield(m, i == 0)
				}); err != nil {
					t.Fatal(err)
				}
			}
			asked := map[bool]int{}
			for _, disclose := range []bool{false, true} {
				for range 6 {
					_, answer := caller.StartOptions(uri, map[string]any{"disclose_me": disclose}, nil)
					m, err := caller.Await(answer)
					if err != nil {
						t.Fatal(err)
					}
					curious := m.Args[0].(bool)
					asked[curious]++
					got := wamptest.Details(seen.Next(t))
					for _, key := range []string{"caller", "caller_authid", "caller_authrole"} {
						if _, told := got[key]; told != (curious || disclose) {
							t.Errorf("with disclose_caller = %v and disclose_me = %v, the presence of %s is %v, want true only if either is set", curious, disclose, key, told)
						}
					}
				}
			}
			if len(asked) != 2 {
				t.Errorf("the calls reached only the callees with disclose_caller in %s, want both kinds", fmt.Sprint(asked))
			}
		}
	})
}
