package access_test

import (
	"errors"
	"slices"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/client"
)

func TestAuthorizerDecidesOnAddressedCalls(t *testing.T) {
	t.Parallel()
	authorizedEverywhere(t, func(t *testing.T, join func(i int, realm string) *client.Client) {
		const uri = "com.shop.work"
		r := &recordingAuthorizer{answer: func(string, string) any { return true }}
		if _, err := join(0, "back").Register(t.Context(), "com.back.authorize", r.authorize); err != nil {
			t.Fatal(err)
		}
		if _, err := join(1, "shop").Register(t.Context(), uri, answers, client.Options{"invoke": "random"}); err != nil {
			t.Fatal(err)
		}
		caller := join(2, "shop")
		outcomes, err := caller.CallAll(t.Context(), uri)
		if err != nil || outcomes[0].Err != nil {
			t.Fatalf("CallAll = %v, %v, want a successful outcome", outcomes, err)
		}
		for _, denied := range []string{uri, wampext.FindCalleesProcedure} {
			r.set(func(asked, _ string) any { return asked != denied })
			r.takeRequests()
			_, ofList := caller.Call(t.Context(), wampext.FindCalleesProcedure, uri)
			if asked := r.takeRequests(); !slices.Contains(asked, "shop user call "+denied+" <nil>") {
				t.Errorf("the authorizer was asked %q, want a request to call %s", asked, denied)
			}
			_, ofCall := caller.Call(t.Context(), uri, client.Options{wampext.CalleeOption: outcomes[0].Session})
			if !errors.Is(ofList, client.ErrNotAuthorized) || !errors.Is(ofCall, client.ErrNotAuthorized) {
				t.Errorf("without permission for %s, listing the callees returned %v and calling one returned %v, want not_authorized for both", denied, ofList, ofCall)
			}
		}
	})
}
