package auth

import (
	"crypto/ed25519"
	"strings"
	"testing"

	"github.com/go-jose/go-jose/v4"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

func TestTokenOfARequestNeedsNoName(t *testing.T) {
	r := withTokens(t)
	otherKey := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	for want, token := range map[string]string{
		"alice@example.com as user":  sign(t, issuerKey, nil),
		"the token expired":          sign(t, issuerKey, map[string]any{"exp": 1000}),
		"not by a key of its issuer": sign(t, jose.JSONWebKey{Key: otherKey, KeyID: "1"}, nil),
		"add it to spec.tokens":      sign(t, issuerKey, map[string]any{"iss": "https://other.example.com"}),
	} {
		for _, name := range []string{"", "alice"} {
			if got := describeAdmission(r.AdmitTicket(t.Context(), &Attempt{AuthID: name}, token)); !strings.Contains(got, want) {
				t.Errorf("with the name %q: got %q, want %q", name, got, want)
			}
		}
	}
}

func TestMissingAccountKeysClaimNoTokenWithoutAnIssuer(t *testing.T) {
	r := withTokens(t, func(r *v1alpha1.WampRealm) { r.Namespace = "without-keys" })
	if r.tokens.issuerFor(sign(t, issuerKey, map[string]any{"iss": nil})) != nil {
		t.Error("a token without an iss claim is assigned to an issuer, want it left to the authenticators")
	}
	pod := sign(t, issuerKey, map[string]any{"iss": kubernetes, "sub": serviceAccountPrefix + "shop:billing-pods"})
	if got := describeAdmission(r.AdmitTicket(t.Context(), &Attempt{}, pod)); !strings.Contains(got, "no keys") {
		t.Errorf("the token of a pod gets %q, want a refusal that says no keys", got)
	}
}

func TestAnonymousClientLearnsThatItSentNoCredentials(t *testing.T) {
	got := describeAdmission(withTokens(t).Admit(t.Context(), &Attempt{}))
	for _, want := range []string{"spec.anonymous of its WampRealm is not set", "no usable credentials"} {
		if !strings.Contains(got, want) {
			t.Errorf("the refusal %q lacks %q", got, want)
		}
	}
}
