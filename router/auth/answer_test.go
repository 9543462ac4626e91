package auth

import (
	"context"
	"errors"
	"math"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// fixedAuthenticator returns the same answer for every client.
type fixedAuthenticator map[string]any

func (a fixedAuthenticator) CallInternal(context.Context, string, string, []any, map[string]any) ([]any, map[string]any, error) {
	return []any{map[string]any(a)}, nil, nil
}

// An authenticator's answer with an invalid field does not reach the client. The login is refused, and the log names the
// authenticator, the field and the value.
func TestAnswersOfAuthenticatorsAreChecked(t *testing.T) {
	realm := Compile(&v1alpha1.WampRealm{Spec: v1alpha1.WampRealmSpec{
		Realm: "gates", Roles: []v1alpha1.Role{{Name: "user"}},
		Authenticators: []v1alpha1.Authenticator{{Methods: []v1alpha1.AuthMethod{WampCRA}, Procedure: "com.example.authenticate"}},
	}})
	for _, test := range []struct {
		field string
		value any
		says  string // the expected part of the logged cause; empty if the answer is valid
	}{
		{"iterations", int64(1), ""},
		{"iterations", 4096.0, ""},
		{"iterations", nil, ""},
		{"iterations", int64(10_000_000), ""},
		{"iterations", int64(10_000_001), "iterations 10000001: write a whole number from 1 to 10000000"},
		{"iterations", int64(-5), "iterations -5"},
		{"iterations", 0.5, "iterations 0.5"},
		{"iterations", math.NaN(), "iterations NaN"},
		{"iterations", math.Inf(1), "iterations +Inf"},
		{"iterations", uint64(math.MaxUint64), "iterations 18446744073709551615"},
		{"iterations", "1000", `iterations "1000"`},
		{"keylen", int64(0), "keylen 0: write a whole number from 1 to 1024"},
		{"keylen", int64(1 << 40), "keylen 1099511627776"},
		{"keylen", strings.Repeat("ü", 100), "…"},
		{"salt", int64(7), "salt that is 7"},
		{"extra", map[string]any{"floor": int64(3), "rooms": []any{1.5}}, ""},
		{"extra", map[string]any{"rooms": []any{1.5, math.Inf(-1)}}, "extra.rooms[1] -Inf"},
	} {
		answer := fixedAuthenticator{"role": "user", "secret": "secret", "salt": "saltsalt"}
		answer[test.field] = test.value
		asked := false
		_, err := realm.Admit(t.Context(), &Attempt{
			Methods: []string{WampCRA}, AuthID: "dave", Caller: answer,
			Challenge: func(string, map[string]any) (string, map[string]any, error) {
				asked = true
				return "wrong", nil, nil
			},
		})
		refused, ok := errors.AsType[*Refusal](err)
		switch {
		case !ok || asked != (test.says == ""):
			t.Errorf("%s %v: challenged = %v, error = %v, want a refusal, with a challenge only if the answer is valid", test.field, test.value, asked, err)
		case test.says == "" && refused.URI != wamp.ErrAuthenticationDenied:
			t.Errorf("%s %v: refusal = %v, want authentication_denied", test.field, test.value, refused)
		case test.says != "":
			said := refused.Cause.Error()
			if refused.URI != wamp.ErrAuthenticationFailed || !strings.Contains(said, test.says) || !strings.Contains(said, "com.example.authenticate") {
				t.Errorf("%s %v: refused with %s and the cause %q, want authentication_failed and a cause with the authenticator and %q",
					test.field, test.value, refused.URI, said, test.says)
			}
		}
	}
}
