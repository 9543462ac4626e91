package auth

import (
	"crypto"
	"crypto/ed25519"
	"encoding/json"
	"errors"
	"maps"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	keycloak   = "https://login.example.com/realms/shop"
	kubernetes = "https://kubernetes.default.svc"
	ownService = "demo.shop.svc"
)

var issuerKey = ed25519.NewKeyFromSeed([]byte("the key of the issuer of tokens!"))

// keySet returns a JSON Web Key Set with the public part of key, and a second key of an unknown type.
func keySet(t testing.TB, key ed25519.PrivateKey) []byte {
	t.Helper()
	set, err := json.Marshal(map[string]any{"keys": []any{
		map[string]string{"kty": "of the future"},
		jose.JSONWebKey{Key: key.Public(), KeyID: "1", Algorithm: string(jose.EdDSA), Use: "sig"},
	}})
	if err != nil {
		t.Fatal(err)
	}
	return set
}

// sign returns a signed token with default claims, which the given claims override.
func sign(t testing.TB, key crypto.PrivateKey, claims map[string]any) string {
	t.Helper()
	all := map[string]any{
		"iss": keycloak, "aud": "wamp", "sub": "7f3a", "exp": time.Now().Add(time.Hour).Unix(),
		"email": "alice@example.com", "realm_access": map[string]any{"roles": []string{"offline", "user"}},
	}
	maps.Copy(all, claims)
	signer, err := jose.NewSigner(jose.SigningKey{Algorithm: jose.EdDSA, Key: key}, nil)
	if err != nil {
		t.Fatal(err)
	}
	token, err := jwt.Signed(signer).Claims(all).Serialize()
	if err != nil {
		t.Fatal(err)
	}
	return token
}

// withTokens returns a realm that accepts the tokens of two issuers and of one ServiceAccount.
func withTokens(t testing.TB, change ...func(*v1alpha1.WampRealm)) *Realm {
	t.Helper()
	r := &v1alpha1.WampRealm{Spec: v1alpha1.WampRealmSpec{
		Realm: "realm1", Roles: []v1alpha1.Role{{Name: "guest"}, {Name: "user"}, {Name: "backend"}},
		Principals: []v1alpha1.Principal{
			{AuthID: "billing", Role: "backend", ServiceAccount: &v1alpha1.ServiceAccountCredential{Name: "billing-pods"}},
			{AuthID: "bob", Role: "user", Ticket: &v1alpha1.TicketCredential{SecretRef: ref("ticket")}},
			{AuthID: "carol", Role: "user", Cryptosign: &v1alpha1.CryptosignCredential{PublicKeys: []string{public(aliceKey)}}},
		},
		Tokens: []v1alpha1.TokenIssuer{
			{Issuer: keycloak, Audience: "wamp", AuthIDClaim: "email", RoleClaim: "realm_access.roles", Cookie: "session"},
			{Issuer: "https://silent.example.com", Audience: "wamp", Role: "guest"},
		},
	}}
	r.Namespace = "shop"
	for _, f := range change {
		f(r)
	}
	accounts, err := json.Marshal(map[string]any{
		"issuer": kubernetes, "audience": ownService, "keys": json.RawMessage(keysOf(t, keySet(t, issuerKey))),
	})
	if err != nil {
		t.Fatal(err)
	}
	return CompileWith(r, Options{Secret: func(namespace, name string) (map[string][]byte, bool) {
		switch name {
		case "people":
			return map[string][]byte{"ticket": []byte(aliceSecret)}, true
		case v1alpha1.IssuerKeysName:
			return map[string][]byte{keycloak: keySet(t, issuerKey), v1alpha1.ServiceAccountKeys().Key: accounts}, namespace == "shop"
		}
		return nil, false
	}})
}

func keysOf(t testing.TB, set []byte) []byte {
	t.Helper()
	var keys struct{ Keys json.RawMessage }
	if err := json.Unmarshal(set, &keys); err != nil {
		t.Fatal(err)
	}
	return keys.Keys
}

func describeAdmission(id Identity, err error) string {
	if err != nil {
		if refusal, ok := errors.AsType[*Refusal](err); ok {
			return refusal.URI + ": " + refusal.Message
		}
		return err.Error()
	}
	return id.AuthID + " as " + id.Role.Name
}

func TestTicketIsAToken(t *testing.T) {
	r := withTokens(t)
	pod := map[string]any{"iss": kubernetes, "aud": []string{ownService}, "sub": "system:serviceaccount:shop:billing-pods"}
	with := func(more map[string]any) map[string]any {
		all := maps.Clone(pod)
		maps.Copy(all, more)
		return all
	}
	other := ed25519.NewKeyFromSeed(make([]byte, 32))
	good := sign(t, issuerKey, nil)
	named := sign(t, jose.JSONWebKey{Key: issuerKey, KeyID: "1"}, nil)
	for name, c := range map[string]struct{ authID, ticket, want string }{
		"user token": {"", good, "alice@example.com as user"},
		"user token with a different authid in HELLO": {"mallory", good, "alice@example.com as user"},
		"pod token":                                         {"", sign(t, issuerKey, pod), "billing as backend"},
		"pod token with the authid in HELLO":                {"billing", sign(t, issuerKey, pod), "billing as backend"},
		"static ticket of a principal":                      {"bob", aliceSecret, "bob as user"},
		"user token with the authid of a principal":         {"bob", good, "alice@example.com as user"},
		"expired token":                                     {"", sign(t, issuerKey, map[string]any{"exp": 1000}), "the token expired at 1970-01-01T00:16:40Z"},
		"token for another audience":                        {"", sign(t, issuerKey, map[string]any{"aud": "shop"}), `request one with the audience "wamp"`},
		"pod token for the API server":                      {"", sign(t, issuerKey, with(map[string]any{"aud": kubernetes})), `request one with the audience "demo.shop.svc"`},
		"pod token for both the routers and the API server": {"", sign(t, issuerKey, with(map[string]any{"aud": []string{ownService, kubernetes}})), `the audience "demo.shop.svc" alone`},
		"token of an unknown ServiceAccount":                {"", sign(t, issuerKey, with(map[string]any{"sub": "system:serviceaccount:dev:billing-pods"})), "system:serviceaccount:dev:billing-pods"},
		"token signed with an unknown key":                  {"", sign(t, other, nil), "does not have the key of the token yet"},
		"token with a modified signature":                   {"", named[:len(named)-8] + "AAAAAAAA", "the signature of the token is not by a key of its issuer"},
		"token without a role":                              {"", sign(t, issuerKey, map[string]any{"realm_access": 7}), "no role of the realm in the claim realm_access.roles"},
		"token without an authid":                           {"", sign(t, issuerKey, map[string]any{"email": 7}), "no text in the claim email"},
		"token of an unknown issuer":                        {"", sign(t, issuerKey, map[string]any{"iss": "https://evil.example.com"}), `no tokens of the issuer "https://evil.example.com"`},
		"token of an issuer without keys":                   {"", sign(t, issuerKey, map[string]any{"iss": "https://silent.example.com"}), wamp.ErrAuthenticationFailed + ": the router has no keys"},
		"static ticket without an authid":                   {"", "open", "HELLO.Details.authid is missing"},
		"wrong static ticket":                               {"bob", "open", wamp.ErrAuthenticationDenied},
		"static ticket with an unknown authid":              {"eve", "open", wamp.ErrAuthenticationDenied},
	} {
		t.Run(name, func(t *testing.T) {
			var a scriptedClient
			got := describeAdmission(r.Admit(t.Context(), a.attempt(c.authID, respondWith(c.ticket), Ticket)))
			if !strings.Contains(got, c.want) {
				t.Errorf("Admit() = %s, want %s", got, c.want)
			}
			if a.method != Ticket {
				t.Errorf("the client was challenged for %q, want ticket", a.method)
			}
		})
	}
	var problems []string
	for _, p := range r.Problems() {
		problems = append(problems, p.Error())
	}
	if len(problems) != 1 || !strings.Contains(problems[0], "tokens of https://silent.example.com cannot be verified") {
		t.Errorf("Problems() = %q, want one about the keys of silent.example.com", problems)
	}
}

// A principal that has only a cryptosign key gets a cryptosign challenge, although the realm accepts tokens as tickets.
func TestTokensLeaveOtherMethodsAlone(t *testing.T) {
	var a scriptedClient
	_, _ = withTokens(t).Admit(t.Context(), a.attempt("carol", respondWith(""), Ticket, Cryptosign))
	if a.method != Cryptosign {
		t.Errorf("carol was challenged for %q, want cryptosign", a.method)
	}
}

func TestTokenOfTheRequest(t *testing.T) {
	r := withTokens(t, func(r *v1alpha1.WampRealm) { r.Spec.Anonymous = &v1alpha1.AnonymousAccess{Role: "guest"} })
	good, old := sign(t, issuerKey, nil), sign(t, issuerKey, map[string]any{"exp": 1000})
	for name, c := range map[string]struct {
		header http.Header
		want   string
	}{
		"header":            {http.Header{"Authorization": {"Bearer " + good}}, "alice@example.com as user"},
		"expired header":    {http.Header{"Authorization": {"bearer " + old}}, "the token expired"},
		"header of a proxy": {http.Header{"Authorization": {"Bearer of something else"}}, "guest-1 as guest"},
		"password":          {http.Header{"Authorization": {"Basic YTpi"}}, "guest-1 as guest"},
		"cookie":            {http.Header{"Cookie": {"a=b; session=" + good}}, "alice@example.com as user"},
		"another cookie":    {http.Header{"Cookie": {"other=" + good}}, "guest-1 as guest"},
	} {
		a := (&scriptedClient{}).attempt("", respondWith(""))
		a.Connection = &transport.Info{Request: c.header}
		if got := describeAdmission(r.Admit(t.Context(), a)); !strings.Contains(got, c.want) {
			t.Errorf("%s: %s, want %s", name, got, c.want)
		}
	}
}

// A gateway may forward an Authorization header whose token is from an issuer of the realm but has the gateway's audience. Such a
// header does not prevent the client from logging in with its own credentials.
func TestGatewaysTokenLeavesTheOwnLogInAlone(t *testing.T) {
	r := withTokens(t, func(r *v1alpha1.WampRealm) { r.Spec.Anonymous = &v1alpha1.AnonymousAccess{Role: "guest"} })
	forGateway := sign(t, issuerKey, map[string]any{"aud": "gateway"})
	forRouters := sign(t, issuerKey, nil)
	forBoth := sign(t, issuerKey, map[string]any{"aud": []string{"gateway", "wamp"}})
	expired := sign(t, issuerKey, map[string]any{"exp": 1000})
	const wrongAudience = `request one with the audience "wamp"`
	for name, c := range map[string]struct {
		header, cookie, methods, ticket, want string
	}{
		"the client's ticket is accepted":                           {forGateway, "", "ticket", aliceSecret, "bob as user"},
		"a token as the ticket is accepted":                         {forGateway, "", "ticket", forRouters, "alice@example.com as user"},
		"a wrong ticket is refused":                                 {forGateway, "", "ticket", "wrong", wamp.ErrAuthenticationDenied},
		"the gateway's token is refused as a ticket":                {forGateway, "", "ticket", forGateway, wrongAudience},
		"an anonymous client is refused":                            {forGateway, "", "anonymous", "", wrongAudience},
		"a client without methods is refused":                       {forGateway, "", "", "", wrongAudience},
		"a client that offers anonymous and ticket uses its ticket": {forGateway, "", "anonymous ticket", aliceSecret, "bob as user"},
		"an unknown method does not enable anonymous access":        {forGateway, "", "unknown anonymous", "", "wamp.error."},
		"a cookie does not replace the ticket":                      {forGateway, forRouters, "ticket", "wrong", wamp.ErrAuthenticationDenied},
		"a cookie admits no anonymous client":                       {forGateway, forRouters, "anonymous", "", wrongAudience},
		"a token for the routers comes first":                       {forRouters, "", "ticket", aliceSecret, "alice@example.com as user"},
		"a token for the gateway and the routers comes first":       {forBoth, "", "ticket", aliceSecret, "alice@example.com as user"},
		"an expired token for the routers is refused":               {expired, "", "ticket", aliceSecret, "the token expired"},
	} {
		a := (&scriptedClient{}).attempt("bob", respondWith(c.ticket), strings.Fields(c.methods)...)
		a.Connection = &transport.Info{Request: http.Header{"Authorization": {"Bearer " + c.header}, "Cookie": {"session=" + c.cookie}}}
		if got := describeAdmission(r.Admit(t.Context(), a)); !strings.Contains(got, c.want) {
			t.Errorf("%s: the log-in gave %q, want %q", name, got, c.want)
		}
	}
}

// An HTTP request whose only credential is a token for a gateway is refused. The token is not passed to an authenticator.
func TestHTTPRequestWithAGatewaysTokenIsRefused(t *testing.T) {
	r := withTokens(t, func(r *v1alpha1.WampRealm) {
		r.Spec.Authenticators = []v1alpha1.Authenticator{{Methods: []v1alpha1.AuthMethod{Ticket}, Procedure: "com.example.authenticate"}}
	})
	token := sign(t, issuerKey, map[string]any{"aud": "gateway"})
	const want = `request one with the audience "wamp"`
	for _, authID := range []string{"", "bob", "carol"} {
		a := (&scriptedClient{}).attempt(authID, respondWith(""))
		a.Connection = &transport.Info{Request: http.Header{"Authorization": {"Bearer " + token}}}
		if got := describeAdmission(r.AdmitTicket(t.Context(), a, token)); !strings.Contains(got, want) {
			t.Errorf("the request with the authid %q gave %q, want %q", authID, got, want)
		}
	}
}

// The ticket of an HTTP request takes precedence over its cookie, because browsers add cookies to every request.
func TestTicketOfARequestComesBeforeItsCookie(t *testing.T) {
	r := withTokens(t)
	cookie := http.Header{"Cookie": {"session=" + sign(t, issuerKey, nil)}}
	for _, authID := range []string{"bob", ""} {
		a := (&scriptedClient{}).attempt(authID, respondWith(""))
		a.Connection = &transport.Info{Request: cookie}
		if got := describeAdmission(r.AdmitTicket(t.Context(), a, aliceSecret)); got != "bob as user" {
			t.Errorf("AdmitTicket() with the authid %q = %s, want bob as user", authID, got)
		}
	}
}

// A token with several audiences uses the first entry of spec.tokens that matches any of them.
func TestFirstAudienceDecides(t *testing.T) {
	r := withTokens(t, func(r *v1alpha1.WampRealm) {
		r.Spec.Tokens = []v1alpha1.TokenIssuer{
			{Issuer: keycloak, Audience: "other", Role: "guest"},
			{Issuer: keycloak, Audience: "wamp", Role: "user"},
			{Issuer: keycloak, Audience: "admin", Role: "backend"},
		}
	})
	ticket := sign(t, issuerKey, map[string]any{"aud": []string{"admin", "wamp"}})
	if got := describeAdmission(r.Admit(t.Context(), (&scriptedClient{}).attempt("", respondWith(ticket), Ticket))); got != "7f3a as user" {
		t.Errorf("Admit() = %s, want 7f3a as user", got)
	}
}

func TestServiceAccountOfTwoPrincipals(t *testing.T) {
	r := withTokens(t, func(r *v1alpha1.WampRealm) {
		r.Spec.Tokens = nil
		r.Spec.Principals = append(r.Spec.Principals, v1alpha1.Principal{
			AuthID: "copy", Role: "user", ServiceAccount: &v1alpha1.ServiceAccountCredential{Name: "billing-pods", Namespace: "shop"},
		})
	})
	ticket := sign(t, issuerKey, map[string]any{"iss": kubernetes, "aud": ownService, "sub": "system:serviceaccount:shop:billing-pods"})
	if got := describeAdmission(r.Admit(t.Context(), (&scriptedClient{}).attempt("", respondWith(ticket), Ticket))); got != "billing as backend" {
		t.Errorf("Admit() = %s, want billing as backend", got)
	}
	if p := r.Problems(); len(p) != 1 || p[0].AuthID != "copy" || !strings.Contains(p[0].Error(), "principal billing has the same ServiceAccount") {
		t.Errorf("Problems() = %v, want one about the duplicate ServiceAccount of the principal copy", p)
	}
}

// Sessions end when the rules no longer admit their tokens, and not when keys are replaced.
func TestTokenIsCheckedAgainWithNewRules(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := withTokens(t)
		person, err := r.Admit(t.Context(), (&scriptedClient{}).attempt("", respondWith(sign(t, issuerKey, nil)), Ticket))
		if err != nil {
			t.Fatal(err)
		}
		if left := time.Until(person.Expires); left != time.Hour {
			t.Errorf("the session may last %v, want an hour", left)
		}
		pod, err := r.Admit(t.Context(), (&scriptedClient{}).attempt("", respondWith(sign(t, issuerKey, map[string]any{
			"iss": kubernetes, "aud": ownService, "sub": "system:serviceaccount:shop:billing-pods",
		})), Ticket))
		if err != nil {
			t.Fatal(err)
		}
		for name, c := range map[string]struct {
			change      func(*v1alpha1.WampRealm)
			person, pod bool
		}{
			"nothing changes":                 {func(*v1alpha1.WampRealm) {}, true, true},
			"the issuer is removed":           {func(r *v1alpha1.WampRealm) { r.Spec.Tokens = nil }, false, true},
			"the audience changes":            {func(r *v1alpha1.WampRealm) { r.Spec.Tokens[0].Audience = "new" }, false, true},
			"the role claim changes":          {func(r *v1alpha1.WampRealm) { r.Spec.Tokens[0].RoleClaim = "groups" }, false, true},
			"the principal's role changes":    {func(r *v1alpha1.WampRealm) { r.Spec.Principals[0].Role = "user" }, true, false},
			"the principal is removed":        {func(r *v1alpha1.WampRealm) { r.Spec.Principals = nil }, true, false},
			"the account's namespace changes": {func(r *v1alpha1.WampRealm) { r.Spec.Principals[0].ServiceAccount.Namespace = "dev" }, true, false},
		} {
			now := withTokens(t, c.change)
			if now.StillAdmits(person) != c.person || now.StillAdmits(pod) != c.pod {
				t.Errorf("%s: StillAdmits() = %v for the person and %v for the pod, want %v and %v",
					name, now.StillAdmits(person), now.StillAdmits(pod), c.person, c.pod)
			}
		}
	})
}

// An issuer's invalid key set gives an error that says what is wrong with it.
func TestWrongKeysOfAnIssuer(t *testing.T) {
	for set, want := range map[string]string{
		"keys":                       "not a JSON Web Key Set",
		`{"keys": 5}`:                "not a JSON Web Key Set",
		`{"keys": [{"kty": "new"}]}`: "has no public key for signatures",
	} {
		i := &issuer{name: keycloak}
		i.setKeys([]byte(set), nil)
		if i.keysErr == nil || !strings.Contains(i.keysErr.Error(), want) {
			t.Errorf("%s: %v, want %s", set, i.keysErr, want)
		}
	}
}

// A pod's token is refused only temporarily while the verification keys are missing, because their Secret can reach a router later
// than the realm.
func TestPodIsRefusedTemporarilyUntilItsKeysArrive(t *testing.T) {
	r := Compile(&v1alpha1.WampRealm{Spec: v1alpha1.WampRealmSpec{
		Realm: "realm1", Roles: []v1alpha1.Role{{Name: "backend"}},
		Principals: []v1alpha1.Principal{
			{AuthID: "billing", Role: "backend", ServiceAccount: &v1alpha1.ServiceAccountCredential{Name: "billing", Namespace: "shop"}},
		},
	}})
	for subject, want := range map[string]bool{"system:serviceaccount:shop:billing": true, "alice": false} {
		token := sign(t, issuerKey, map[string]any{"iss": kubernetes, "aud": ownService, "sub": subject})
		_, session := r.Admit(t.Context(), (&scriptedClient{}).attempt("", respondWith(token), Ticket))
		_, request := r.AdmitTicket(t.Context(), &Attempt{}, token)
		for _, err := range []error{session, request} {
			if refusal, ok := errors.AsType[*Refusal](err); !ok || refusal.Temporary != want {
				t.Errorf("%s got %v, want a refusal with Temporary %t", subject, err, want)
			}
		}
	}
}
