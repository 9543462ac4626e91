package access_test

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"reflect"
	"testing"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// sharedAuthenticatorRealms declares two realms that trust the same authenticator, and one realm that trusts none.
const sharedAuthenticatorRealms = `
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: east}
spec:
  clusterRef: {name: dev}
  realm: east
  roles: [{name: guest}, {name: owner}]
  authenticators: [{methods: [anonymous, ticket, wampcra], procedure: com.example.authenticate, realm: people}]
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: west}
spec:
  clusterRef: {name: dev}
  realm: west
  roles: [{name: guest}]
  authenticators: [{methods: [ticket], procedure: com.example.authenticate, realm: people}]
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: vault}
spec:
  clusterRef: {name: dev}
  realm: vault
  roles: [{name: guest}]
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: people}
spec:
  clusterRef: {name: dev}
  realm: people
  anonymous: {role: knower}
  roles:
  - {name: knower, permissions: [{uri: com.example.authenticate, allow: [register]}]}
`

// withSharedAuthenticator runs a test on one replica and on three.
func withSharedAuthenticator(t *testing.T, test func(t *testing.T, s *authCluster)) {
	file := filepath.Join(t.TempDir(), "realms.yaml")
	if err := os.WriteFile(file, []byte(sharedAuthenticatorRealms), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, replicas := range []int{1, 3} {
		t.Run(fmt.Sprintf("%d replicas", replicas), func(t *testing.T) {
			test(t, &authCluster{dev: suite.Start(t, replicas, func(c *router.DevConfig) { c.Documents = []string{file} })})
		})
	}
}

// A client joins the realm that the authenticator returns, or is refused. It never joins the requested realm with a role of
// another realm. A client that requests no realm learns its realm from WELCOME.
func TestAuthenticatorChoosesTheRealm(t *testing.T) {
	t.Parallel()
	withSharedAuthenticator(t, func(t *testing.T, s *authCluster) {
		authenticator(t, s, func(authID string, _ map[string]any) any {
			if authID == "" {
				return "guest"
			}
			return map[string]any{"realm": authID, "role": "guest"}
		})
		for i, c := range []struct{ realm, sentTo, in, refusal string }{
			{"east", "west", "west", ""},
			{"east", "east", "east", ""},
			{"", "west", "west", ""},
			{"", "", "", wamp.ErrNoSuchRealm}, // Neither the client nor the authenticator names a realm.
			{"east", "vault", "", wamp.ErrNotAuthorized},
			{"", "vault", "", wamp.ErrNotAuthorized},
			{"east", "nowhere", "", wamp.ErrNoSuchRealm},
		} {
			client, err := s.logIn(t, i, c.realm, wamptest.WithTicket(c.sentTo, "x"))
			if c.sentTo == "" {
				client, err = s.logIn(t, i, c.realm, &wamptest.Login{})
			}
			if wamptest.URI(err) != c.refusal || err == nil && client.Welcome["realm"] != c.in {
				t.Errorf("login to realm %q, redirected to %q: got error %v, want error %q and realm %q", c.realm, c.sentTo, err, c.refusal, c.in)
			}
		}
	})
}

// The client receives the authenticator's ERROR with all arguments. The error that a library sends when the authenticator's
// code crashes is not passed on.
func TestAuthenticatorRefusesInItsWords(t *testing.T) {
	t.Parallel()
	withSharedAuthenticator(t, func(t *testing.T, s *authCluster) {
		last := len(s.dev.Routers) - 1
		callee := wamptest.Join(t, suite.RawSocket(s.dev.Routers[last]), "people", wamp.CBOR)
		if _, err := callee.Register("com.example.authenticate", nil, func(m *wamptest.Message) {
			uri := "com.example.ticket_expired"
			if m.Args[1] == "crash" {
				uri = "wamp.error.runtime_error"
			}
			_ = callee.Send(&wamp.Message{Type: wamp.Error, Of: wamp.Invocation, Request: m.Request, URI: uri,
				Payload: wamp.MustPayload(wamp.CBOR, []any{"log in again", 7}, map[string]any{"at": "com.example.login"})})
		}); err != nil {
			t.Fatal(err)
		}
		refusal := func(authID string, login *wamptest.Login) (string, map[string]any) {
			conn := suite.Dial(t, s.dev.Routers[0], wamp.JSON)
			if err := conn.Send(wamptest.HelloWith("east", wamp.JSON, map[string]any{"authid": authID, "authmethods": login.Methods})); err != nil {
				t.Fatal(err)
			}
			signature, _ := login.Answer(conn, wamptest.Read(t, conn))
			if err := conn.Send(&wamp.Message{Type: wamp.Authenticate, Text: signature, Dict: wamp.Dict{Format: wamp.JSON}}); err != nil {
				t.Fatal(err)
			}
			m := wamptest.Read(t, conn)
			return m.URI, wamptest.Details(m)
		}
		want := map[string]any{"message": "log in again", "args": []any{"log in again", int64(7)}, "kwargs": map[string]any{"at": "com.example.login"}}
		for _, login := range []*wamptest.Login{wamptest.WithTicket("joe", "x"), wamptest.WithCRA("joe", "x")} {
			if uri, details := refusal("joe", login); uri != "com.example.ticket_expired" || !reflect.DeepEqual(details, want) {
				t.Errorf("login with %v was refused with %s %v, want com.example.ticket_expired %v", login.Methods, uri, details, want)
			}
			if uri, details := refusal("crash", login); uri != wamp.ErrAuthenticationDenied || len(details) != 1 {
				t.Errorf("login with %v at a crashing authenticator was refused with %s %v, want authentication_denied with one detail", login.Methods, uri, details)
			}
		}
	})
}

// A login that begins before the authenticator has registered, as after a restart of both, succeeds once it registers.
func TestClientWaitsForTheAuthenticator(t *testing.T) {
	t.Parallel()
	withSharedAuthenticator(t, func(t *testing.T, s *authCluster) {
		conn := suite.Dial(t, s.dev.Routers[0], wamp.JSON)
		if err := conn.Send(wamptest.HelloWith("east", wamp.JSON, map[string]any{"authid": "joe", "authmethods": []string{"ticket"}})); err != nil {
			t.Fatal(err)
		}
		wamptest.Read(t, conn)
		if err := conn.Send(&wamp.Message{Type: wamp.Authenticate, Text: "x", Dict: wamp.Dict{Format: wamp.JSON}}); err != nil {
			t.Fatal(err)
		}
		authenticator(t, s, func(string, map[string]any) any { return "guest" })
		if m := wamptest.Read(t, conn); m.Type != wamp.Welcome {
			t.Errorf("the login ended with %s %v, want WELCOME", m.URI, wamptest.Details(m))
		}
	})
}

// An authenticator receives the headers and cookies of the HTTP request that opened the connection.
func TestAuthenticatorSeesHeaders(t *testing.T) {
	t.Parallel()
	withSharedAuthenticator(t, func(t *testing.T, s *authCluster) {
		seen := make(chan map[string]any, 1)
		authenticator(t, s, func(_ string, details map[string]any) any {
			about, _ := details["transport"].(map[string]any)
			seen <- about
			return "guest"
		})
		d := &transport.Dialer{Header: http.Header{"Cookie": {"sid=abc; theme=dark"}, "X-Tenant": {"7"}}}
		conn, err := d.Dial(t.Context(), suite.WebSocket(s.dev.Routers[0]), wamp.JSON)
		if err != nil {
			t.Fatal(err)
		}
		client, err := wamptest.LogIn(t, conn, "east", &wamptest.Login{})
		if err != nil {
			t.Fatal(err)
		}
		defer client.Kill()
		about := <-seen
		headers, _ := about["http_headers_received"].(map[string]any)
		if headers["x-tenant"] != "7" || headers["host"] != s.dev.Routers[0].Address() ||
			!reflect.DeepEqual(about["http_cookies"], map[string]any{"sid": "abc", "theme": "dark"}) {
			t.Errorf("the authenticator received %v, want the request's headers and cookies", about)
		}
	})
}

// With a salt, an authenticator may return either the client's password or the key that is derived from it.
func TestSaltedSecretOfAnAuthenticator(t *testing.T) {
	t.Parallel()
	withSharedAuthenticator(t, func(t *testing.T, s *authCluster) {
		derived, err := auth.DeriveCRA(suite.Password, v1alpha1.CRASalt{Salt: "saltsalt", Iterations: 100, KeyLength: 32})
		if err != nil {
			t.Fatal(err)
		}
		secrets := map[string]string{"plain": suite.Password, "derived": derived}
		authenticator(t, s, func(authID string, _ map[string]any) any {
			return map[string]any{"role": "guest", "secret": secrets[authID], "salt": "saltsalt", "iterations": 100, "keylen": 32}
		})
		for authID := range secrets {
			if _, err := s.logIn(t, 0, "east", wamptest.WithCRA(authID, suite.Password)); err != nil {
				t.Errorf("logging in with the %s secret: %v", authID, err)
			}
		}
		if _, err := s.logIn(t, 0, "east", wamptest.WithCRA("plain", "another")); wamptest.URI(err) != wamp.ErrAuthenticationDenied {
			t.Errorf("login with a wrong password: got error %v, want %v", err, wamp.ErrAuthenticationDenied)
		}
	})
}
