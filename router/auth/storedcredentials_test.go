package auth

import (
	"bytes"
	"crypto/ed25519"
	"encoding/hex"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func TestClientsProveWhatTheAuthenticatorStores(t *testing.T) {
	t.Parallel()
	r := realmWithPrincipals(t, func(r *v1alpha1.WampRealm) {
		r.Spec.Authenticators = []v1alpha1.Authenticator{{
			Methods: []v1alpha1.AuthMethod{"ticket", "cryptosign", "anonymous"}, Procedure: "com.example.authenticate", Realm: "people",
		}}
	})
	own, other := public(aliceKey), public(ed25519.NewKeyFromSeed(bytes.Repeat([]byte{9}, keySize)))
	derived, err := DeriveCRA("hush", v1alpha1.CRASalt{Salt: "salt", Iterations: 1000, KeyLength: 32})
	if err != nil {
		t.Fatal(err)
	}
	prove := func(extra map[string]any) (string, map[string]any) {
		if text, ok := extra["challenge"].(string); ok {
			challenge, _ := hex.DecodeString(text)
			return hex.EncodeToString(ed25519.Sign(aliceKey, challenge)), nil
		}
		return "hush", nil
	}
	const in, denied, failed = "", wamp.ErrAuthenticationDenied, wamp.ErrAuthenticationFailed
	type fields = map[string]any
	for _, c := range []struct {
		method    string
		announced any
		answer    fields
		want      string
	}{
		{Cryptosign, own, fields{"pubkey": strings.ToUpper(own)}, in},
		{Cryptosign, own, fields{"pubkey": other}, denied},
		{Cryptosign, other, fields{"pubkey": other}, denied},
		{Cryptosign, nil, fields{"pubkey": own}, in},
		{Cryptosign, nil, fields{"pubkey": other}, denied},
		{Cryptosign, nil, fields{}, denied},
		{Cryptosign, own, fields{"pubkey": nil}, failed},
		{Cryptosign, own, fields{"pubkey": ""}, failed},
		{Cryptosign, own, fields{"authorized_keys": []any{other, own}}, in},
		{Cryptosign, own, fields{"authorized_keys": []any{}}, denied},
		{Cryptosign, own, fields{"secret": "hush"}, failed},
		{Ticket, nil, fields{"ticket": "hush", "secret": "for wampcra"}, in},
		{Ticket, nil, fields{"ticket": "other"}, denied},
		{Ticket, nil, fields{"ticket": ""}, failed},
		{Ticket, nil, fields{"secret": "hush"}, in},
		{Ticket, nil, fields{"secret": "other"}, denied},
		{Ticket, nil, fields{"secret": derived, "salt": "salt"}, in},
		{Ticket, nil, fields{"secret": derived, "salt": "pepper"}, denied},
		{Ticket, nil, fields{"pubkey": own}, failed},
		{Ticket, nil, fields{"pubkey": nil}, in},
		{Ticket, nil, fields{"authid": int64(7)}, failed},
		{Ticket, nil, fields{"allow": false}, denied},
		{Ticket, nil, fields{"allow": int64(0)}, failed},
		{Ticket, nil, fields{"allow": "false"}, failed},
		{Ticket, nil, fields{"allow": nil}, failed},
		{Ticket, nil, fields{"error": "wrong"}, denied},
		{Ticket, nil, fields{"allow": true, "error": nil}, in},
		{Ticket, nil, fields{"stored-key": "ab", "server-key": "ab"}, failed},
		{Anonymous, nil, fields{"secret": "hush"}, failed},
	} {
		c.answer["role"] = "user"
		attempt := new(scriptedClient).attempt("dave", prove, c.method)
		attempt.Extra = fields{"pubkey": c.announced}
		attempt.Caller = authenticatorFunc(func([]any) ([]any, error) { return []any{c.answer}, nil })
		if _, err := r.Admit(t.Context(), attempt); (err == nil) != (c.want == in) || err != nil && uriOf(err) != c.want {
			t.Errorf("%s with the key %v and the answer %v: %v, want %q", c.method, c.announced, c.answer, err, c.want)
		}
	}
}
