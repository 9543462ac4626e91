package auth

import (
	"cmp"
	"crypto/ed25519"
	"errors"
	"maps"
	"strings"
	"testing"

	"github.com/go-jose/go-jose/v4"
	"sigs.k8s.io/yaml"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

func TestTokensOfProviders(t *testing.T) {
	t.Parallel()
	const (
		roles   = `roleClaim: realm_access.roles`
		cognito = `audienceClaim: client_id, roleClaim: "cognito:groups"`
		google  = `issuer: "https://accounts.google.com", roleClaim: hd, role: ""`
		email   = `authidClaim: email`
	)
	for name, c := range map[string]struct{ entry, claims, asked, want string }{
		"Keycloak, roles":                         {roles, `aud: [wamp, account], realm_access: {roles: [user, admin]}`, "", "as admin"},
		"Keycloak, admin role listed first":       {roles, `realm_access: {roles: [admin, user]}`, "", "as admin"},
		"Keycloak, requested role":                {roles, `realm_access: {roles: [admin, user]}`, "user", "as user"},
		"Keycloak, requested role not granted":    {roles, `realm_access: {roles: [user]}`, "admin", "as user"},
		"Keycloak, dotted client":                 {`roleClaim: resource_access.shop.test.roles`, `resource_access: {shop: {}, shop.test: {roles: [admin]}}`, "", "as admin"},
		"Cognito, ID token":                       {cognito, `"cognito:groups": [user]`, "", "as user"},
		"Cognito, access token":                   {cognito, `aud: null, client_id: wamp, "cognito:groups": [user]`, "", "as user"},
		"Cognito, other client":                   {cognito, `aud: null, client_id: other`, "", `has the audience "other"`},
		"Cognito, other API":                      {cognito, `aud: other, client_id: wamp`, "", `has the audience "other"`},
		"client_id is no audience by default":     {roles, `aud: null, client_id: wamp`, "", `has the audience ""`},
		"Google, no scheme":                       {google, `iss: accounts.google.com, hd: example.com`, "", "as example.com"},
		"Google, private account":                 {google, `iss: "https://accounts.google.com"`, "", "no role of the realm"},
		"Auth0, URL as claim":                     {`issuer: "https://a.test/", roleClaim: "https://shop.test/roles"`, `iss: "https://a.test/", "https://shop.test/roles": [admin]`, "", "as admin"},
		"Auth0, object in a URL":                  {`roleClaim: "https://shop.test/app.roles"`, `"https://shop.test/app": {roles: [admin]}`, "", "as admin"},
		"Entra ID, app roles":                     {`roleClaim: roles, authidClaim: oid`, `oid: o1, roles: [user]`, "", "o1 as user"},
		"Entra ID, scopes":                        {`roleClaim: scp`, `scp: Files.Read user`, "", "as user"},
		"B2C":                                     {`discoveryURL: "https://a.test/flow", roleClaim: scp`, `scp: user, tfp: B2C_1_signin`, "", "as user"},
		"group with a space":                      {`roleClaim: groups`, `groups: former admin`, "", "as guest"},
		"verified email":                          {email, `email_verified: true`, "", "alice@example.com as guest"},
		"email_verified is the number 1":          {email, `email_verified: 1`, "", "alice@example.com as guest"},
		"email_verified is the number 0":          {email, `email_verified: 0`, "", "not verified"},
		"unverified email":                        {email, `email_verified: false`, "", "not verified (email_verified)"},
		"email_verified is the string false":      {email, `email_verified: "false"`, "", "not verified"},
		"email_verified is a list":                {email, `email_verified: [false]`, "", "not verified"},
		"unverified by Entra ID":                  {email, `xms_edov: false`, "", "not verified (xms_edov)"},
		"unverified phone":                        {`authidClaim: phone_number`, `phone_number: "+1", phone_number_verified: false`, "", "not verified"},
		"unverified email that is not the authid": {roles, `email_verified: false`, "", "7f3a as user"},
		"no expiry":                               {roles, `exp: null`, "", "has no expiry"},
	} {
		t.Run(name, func(t *testing.T) {
			entry := v1alpha1.TokenIssuer{Issuer: keycloak, Audience: "wamp", Role: "guest"}
			var claims map[string]any
			if err := cmp.Or(yaml.UnmarshalStrict([]byte("{"+c.entry+"}"), &entry), yaml.Unmarshal([]byte("{"+c.claims+"}"), &claims)); err != nil {
				t.Fatal(err)
			}
			r := CompileWith(&v1alpha1.WampRealm{Spec: v1alpha1.WampRealmSpec{
				Realm: "shop", Roles: []v1alpha1.Role{{Name: "admin"}, {Name: "user"}, {Name: "guest"}, {Name: "example.com"}}, Tokens: []v1alpha1.TokenIssuer{entry},
			}}, Options{Secret: func(string, string) (map[string][]byte, bool) {
				return map[string][]byte{entry.KeysPlace().Key: keySet(t, issuerKey)}, true
			}})
			a := new(scriptedClient).attempt("", respondWith(sign(t, issuerKey, claims)), Ticket)
			a.AuthRole = c.asked
			id, err := r.Admit(t.Context(), a)
			if got := describeAdmission(id, err); !strings.Contains(got, c.want) {
				t.Errorf("Admit() = %s, want %s", got, c.want)
			}
			if err == nil && !r.StillAdmits(id) {
				t.Error("the session would end at the next reload")
			}
		})
	}
}

func TestUnknownKeyIsTemporary(t *testing.T) {
	t.Parallel()
	next := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	for name, c := range map[string]struct {
		keyID     string
		claims    map[string]any
		temporary bool
	}{
		"unknown key id":                        {"2", nil, true},
		"unknown key without a key id":          {"", nil, true},
		"forged token with a known key id":      {"1", nil, false},
		"expired token with an unknown key id":  {"2", map[string]any{"exp": 1000}, false},
		"wrong audience with an unknown key id": {"2", map[string]any{"aud": "other"}, false},
	} {
		r := withTokens(t)
		_, err := r.Admit(t.Context(), new(scriptedClient).attempt("", respondWith(sign(t, jose.JSONWebKey{Key: next, KeyID: c.keyID}, c.claims)), Ticket))
		refusal, ok := errors.AsType[*Refusal](err)
		_, reported := maps.Collect(r.UnknownTokenKeys)[keycloak]
		if !ok || refusal.Temporary != c.temporary || refusal.Denied == c.temporary || reported != c.temporary {
			t.Errorf("%s: Admit() = %#v, key reported = %v, want Temporary and reported to be %v", name, err, reported, c.temporary)
		}
	}
}
