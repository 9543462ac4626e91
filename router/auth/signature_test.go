package auth

import (
	"testing"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

func TestWebhookWithTheSecretOfWampCRA(t *testing.T) {
	t.Parallel()
	r, warnings := realmWithPrincipals(t), 0
	r.warn = func(string) { warnings++ }
	for _, c := range []struct {
		scheme   v1alpha1.SignatureScheme
		uri      string
		admitted bool
		warnings int
	}{
		{v1alpha1.SchemeCrossbar, "wamp.session.kill_all", true, 0},
		{v1alpha1.SchemeGitHub, "wamp.session.kill_all", false, 0},
		{v1alpha1.SchemeGitHub, "com.example.push", true, 1},
		{v1alpha1.SchemeStripe, "com.example.paid", true, 1},
	} {
		_, err := r.AdmitSigned(SignedRequest{AuthID: "alice", Scheme: c.scheme, Action: Call, URI: c.uri, Proves: func([]byte) bool { return true }})
		if (err == nil) != c.admitted || warnings != c.warnings {
			t.Errorf("case %+v: got %d warnings and the error %v", c, warnings, err)
		}
	}
}
