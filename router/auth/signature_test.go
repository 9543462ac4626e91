package auth

import (
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// The signature of a webhook does not cover its URI, so a secret that is not bound to one URI must not sign it.
func TestWampCRASecretSignsNoWebhook(t *testing.T) {
	t.Parallel()
	r := realmWithPrincipals(t)
	const advice = "give the principal a secret for this URI in http.signatures"
	for _, c := range []struct {
		scheme v1alpha1.SignatureScheme
		valid  bool
		want   string
	}{
		{v1alpha1.SchemeCrossbar, true, "alice as user"},
		{v1alpha1.SchemeGitHub, true, advice},
		{v1alpha1.SchemeGitLab, true, advice},
		{v1alpha1.SchemeStripe, true, advice},
		{v1alpha1.SchemeStandardWebhooks, true, advice},
		{v1alpha1.SchemeGitHub, false, "these credentials are not accepted"},
	} {
		request := SignedRequest{AuthID: "alice", Scheme: c.scheme, Action: Call, URI: "com.example.push", Proves: func([]byte) bool { return c.valid }}
		if got := describeAdmission(r.AdmitSigned(request)); !strings.HasSuffix(got, c.want) {
			t.Errorf("%s, valid signature %t: AdmitSigned() = %s, want %s", c.scheme, c.valid, got, c.want)
		}
	}
}
