package auth

import (
	"context"
	"crypto/ed25519"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// authenticatorFunc is an authenticator procedure implemented by a function.
type authenticatorFunc func(args []any) ([]any, error)

func (f authenticatorFunc) CallInternal(_ context.Context, realm, procedure string, args []any, _ map[string]any) ([]any, map[string]any, error) {
	if realm != "people" || procedure != "com.example.authenticate" {
		return nil, nil, fmt.Errorf("%w: %s in %s", ErrUnreachable, procedure, realm)
	}
	answer, err := f(args)
	return answer, nil, err
}

func TestAuthenticators(t *testing.T) {
	r := realmWithPrincipals(t, func(r *v1alpha1.WampRealm) {
		r.Spec.Authenticators = []v1alpha1.Authenticator{{
			Methods:   []v1alpha1.AuthMethod{"ticket", "wampcra", "cryptosign", "anonymous"},
			Procedure: "com.example.authenticate", Realm: "people",
		}}
	})
	secretOf := map[string]any{"role": "user", "secret": "hush", "authid": "Dave", "extra": map[string]any{"floor": int64(3)}}
	yes := func(answer any) authenticatorFunc { return func([]any) ([]any, error) { return []any{answer}, nil } }
	no := authenticatorFunc(func([]any) ([]any, error) { return nil, errors.New("com.example.no") })
	cra := func(secret string) func(map[string]any) (string, map[string]any) {
		return func(extra map[string]any) (string, map[string]any) {
			return base64.StdEncoding.EncodeToString(mac([]byte(secret), extra["challenge"].(string))), nil
		}
	}
	sign := func(extra map[string]any) (string, map[string]any) {
		challenge, _ := hex.DecodeString(extra["challenge"].(string))
		return hex.EncodeToString(ed25519.Sign(aliceKey, challenge)), nil
	}
	const in, denied, failed = "", wamp.ErrAuthenticationDenied, wamp.ErrAuthenticationFailed
	for _, c := range []struct {
		name   string
		method string
		authID string
		answer func(map[string]any) (string, map[string]any)
		caller Caller
		uri    string
		is     string
	}{
		{"ticket", Ticket, "dave", respondWith("hush"), authenticatorFunc(func(args []any) ([]any, error) {
			details := args[2].(map[string]any)
			if args[0] != "realm1" || args[1] != "dave" || details["ticket"] != "hush" || details["authmethod"] != Ticket {
				return nil, errors.New("com.example.no")
			}
			return []any{"user"}, nil
		}), in, "dave"},
		{"ticket refused", Ticket, "dave", respondWith("hush"), no, denied, ""},
		{"authenticator returns an unknown role", Ticket, "dave", respondWith("hush"), yes("king"), failed, ""},
		{"authenticator returns an invalid answer", Ticket, "dave", respondWith("hush"), yes(int64(1)), failed, ""},
		{"attempt has no Caller", Ticket, "dave", respondWith("hush"), nil, failed, ""},
		{"authenticator is unreachable", Ticket, "dave", respondWith("hush"), authenticatorFunc(func([]any) ([]any, error) { return nil, ErrUnreachable }), failed, ""},
		{"wampcra", WampCRA, "dave", cra("hush"), yes(secretOf), in, "Dave"},
		{"wampcra with a wrong secret", WampCRA, "dave", cra("hash"), yes(secretOf), denied, ""},
		{"wampcra refused", WampCRA, "dave", cra("hush"), no, denied, ""},
		{"wampcra without a secret", WampCRA, "dave", cra(""), yes("user"), failed, ""},
		{"cryptosign", Cryptosign, "", sign, yes("user"), in, public(aliceKey)},
		{"cryptosign with a wrong signature", Cryptosign, "dave", respondWith("00"), yes("user"), denied, ""},
		{"cryptosign refused", Cryptosign, "dave", sign, no, denied, ""},
		{"anonymous", Anonymous, "", nil, yes(map[string]any{"role": "guest"}), in, "guest-1"},
		{"anonymous refused", Anonymous, "", nil, no, denied, ""},
		{"declared principal is admitted without the authenticator", Ticket, "bob", respondWith(aliceSecret), no, in, "bob"},
		{"authenticator cannot admit a declared principal with a wrong ticket", Ticket, "bob", respondWith("hush"), yes("user"), denied, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			var a scriptedClient
			attempt := a.attempt(c.authID, c.answer, c.method)
			attempt.Caller = c.caller
			if c.name == "cryptosign" { // no principal may have the key, or the authenticator would not be called
				r.byKey = nil
			}
			id, err := r.Admit(t.Context(), attempt)
			if err != nil && uriOf(err) != c.uri || err == nil && (c.uri != in || id.AuthID != c.is) {
				t.Errorf("Admit() = %+v, %v, want the authid %q and the error %q", id, err, c.is, c.uri)
			}
			if err == nil && id.Provider == dynamic && !r.StillAdmits(id) {
				t.Error("StillAdmits() = false for the new session, want true")
			}
			if c.method != Anonymous && a.asked == nil && c.uri == denied {
				t.Error("the client was denied without a challenge, which reveals that its authid is unknown")
			}
		})
	}
}

// Unknown authids get challenges that look like those of known authids, on every replica and from the first attempt. The authid that
// the authenticator assigns is revealed only after the client's proof.
func TestDecoysLookLikeWhatTheAuthenticatorDeclares(t *testing.T) {
	for _, declared := range []*v1alpha1.AuthenticatorCRA{nil, {Iterations: 2000, KeyLength: 20}} {
		replica := func() *Realm {
			return realmWithPrincipals(t, func(r *v1alpha1.WampRealm) {
				r.Spec.Authenticators = []v1alpha1.Authenticator{{
					Methods: []v1alpha1.AuthMethod{"wampcra"}, Procedure: "com.example.authenticate", Realm: "people", WampCRA: declared,
				}}
			})
		}
		challenge := func(r *Realm, authID string) (map[string]any, map[string]any) {
			var a scriptedClient
			attempt := a.attempt(authID, respondWith(""), WampCRA)
			attempt.Caller = authenticatorFunc(func(args []any) ([]any, error) {
				if args[1] != "dave" {
					return nil, errors.New("com.example.no")
				}
				answer := map[string]any{"role": "user", "authid": "employee-7", "secret": "aHVzaA=="}
				if declared != nil {
					answer["salt"], answer["iterations"], answer["keylen"] = "c2FsdCBvZiAxNiBieXRlcw==", int64(2000), int64(20)
				}
				return []any{answer}, nil
			})
			if _, err := r.Admit(t.Context(), attempt); uriOf(err) != wamp.ErrAuthenticationDenied {
				t.Errorf("%s: Admit() = %v, want authentication_denied", authID, err)
			}
			var asked map[string]any
			if err := json.Unmarshal([]byte(a.asked["challenge"].(string)), &asked); err != nil {
				t.Fatal(err)
			}
			return a.asked, asked
		}
		one, other := replica(), replica()
		unknown, text := challenge(one, "mallory")
		again, _ := challenge(other, "mallory")
		known, signed := challenge(one, "dave")
		salt, _ := unknown["salt"].(string)
		like, _ := known["salt"].(string)
		if unknown["iterations"] != known["iterations"] || unknown["keylen"] != known["keylen"] || len(salt) != len(like) ||
			unknown["salt"] != again["salt"] || declared != nil && salt == like {
			t.Errorf("dave's challenge is %v, and mallory's are %v and %v, want the same parameters and a stable decoy salt", known, unknown, again)
		}
		if signed["authid"] != "dave" || text["authid"] != "mallory" {
			t.Errorf("the challenges name %v and %v, want dave and mallory", signed["authid"], text["authid"])
		}
		if _, later := challenge(one, "dave"); later["authrole"] != signed["authrole"] {
			t.Errorf("the role of a challenge changes: %v and %v", signed["authrole"], later["authrole"])
		}
	}
}

// silentAuthenticator blocks until the context of the call ends.
type silentAuthenticator struct{}

func (silentAuthenticator) CallInternal(ctx context.Context, _, _ string, _ []any, _ map[string]any) ([]any, map[string]any, error) {
	<-ctx.Done()
	return nil, nil, ctx.Err()
}

func TestAuthenticatorHasItsTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := realmWithPrincipals(t, func(r *v1alpha1.WampRealm) {
			r.Spec.Authenticators = []v1alpha1.Authenticator{{Methods: []v1alpha1.AuthMethod{"ticket"}, Procedure: "com.example.authenticate"}}
		})
		var a scriptedClient
		attempt := a.attempt("dave", respondWith("hush"), Ticket)
		attempt.Caller = silentAuthenticator{}
		began := time.Now()
		_, err := r.Admit(t.Context(), attempt)
		if took := time.Since(began); uriOf(err) != wamp.ErrAuthenticationFailed || took != authenticatorTimeout {
			t.Errorf("Admit() = %v after %v, want authentication_failed after authenticatorTimeout", err, took)
		}
	})
}
