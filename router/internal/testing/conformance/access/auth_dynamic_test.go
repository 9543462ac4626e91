package access_test

import (
	"crypto/ed25519"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// authenticator registers a dynamic authenticator on the last replica. The authenticator answers with the result of know, or with
// an error if know returns nil.
func authenticator(t *testing.T, s *authCluster, know func(authID string, details map[string]any) any) *wamptest.Client {
	t.Helper()
	last := len(s.dev.Routers) - 1
	callee := wamptest.Join(t, suite.RawSocket(s.dev.Routers[last]), "people", wamp.CBOR)
	_, err := callee.Register("com.example.authenticate", nil, func(m *wamptest.Message) {
		authID, _ := m.Args[1].(string)
		details, _ := m.Args[2].(map[string]any)
		if answer := know(authID, details); answer != nil {
			callee.Yield(m, answer)
		} else {
			callee.Fail(m, "com.example.error.no_such_user", "nobody by the name of "+authID)
		}
	})
	if err != nil {
		t.Fatal(err)
	}
	return callee
}

// A dynamic authenticator decides whether a client may join and with which role, also if it is connected to another replica.
func TestDynamicAuthenticator(t *testing.T) {
	t.Parallel()
	key := hex.EncodeToString(suite.AliceKey.Public().(ed25519.PublicKey))
	withAuthCluster(t, false, func(t *testing.T, s *authCluster) {
		authenticator(t, s, func(authID string, details map[string]any) any {
			extra, _ := details["authextra"].(map[string]any)
			transport, _ := details["transport"].(map[string]any)
			switch {
			case transport["type"] != "rawsocket" || details["session"] == nil:
				return nil
			case details["authmethod"] == "anonymous":
				return map[string]any{"role": "guest", "authid": "visitor"}
			case authID != "dave":
				return nil
			case details["authmethod"] == "ticket" && details["ticket"] != suite.Password, details["authmethod"] == "cryptosign" && extra["pubkey"] != key:
				return nil
			}
			return map[string]any{"role": "user", "secret": suite.Password, "pubkey": key, "extra": map[string]any{"floor": 3}}
		})
		const nobody = "com.example.error.no_such_user"
		for i, c := range []struct {
			realm   string
			login   *wamptest.Login
			authID  string // authID is empty if the login must be refused.
			refusal string
		}{
			{"dynamic", wamptest.WithTicket("dave", suite.Password), "dave", ""},
			{"dynamic", wamptest.WithCRA("dave", suite.Password), "dave", ""},
			{"dynamic", wamptest.WithCryptosign("dave", suite.AliceKey, ""), "dave", ""},
			{"gates", &wamptest.Login{}, "visitor", ""},
			{"dynamic", wamptest.WithTicket("dave", "open says me"), "", nobody},
			{"dynamic", wamptest.WithTicket("mallory", suite.Password), "", nobody},
			{"dynamic", wamptest.WithCRA("dave", "open says me"), "", wamp.ErrAuthenticationDenied},
			{"dynamic", wamptest.WithCRA("mallory", suite.Password), "", nobody},
			{"dynamic", wamptest.WithCryptosign("dave", suite.MalloryKey, ""), "", nobody},
			{"dynamic", wamptest.WithCryptosign("mallory", suite.AliceKey, ""), "", nobody},
		} {
			client, err := s.logIn(t, i, c.realm, c.login)
			switch {
			case c.authID == "":
				if wamptest.URI(err) != c.refusal {
					t.Errorf("login with %v as %s: got error %v, want %s", c.login.Methods, c.login.AuthID, err, c.refusal)
				}
			case err != nil:
				t.Errorf("logging in with %v: %v", c.login.Methods, err)
			case client.Welcome["authid"] != c.authID || client.Welcome["authprovider"] != "dynamic":
				t.Errorf("login with %v: WELCOME details = %v, want authid %q and authprovider dynamic", c.login.Methods, client.Welcome, c.authID)
			case c.realm == "dynamic":
				if extra, _ := client.Welcome["authextra"].(map[string]any); fmt.Sprint(extra["floor"]) != "3" {
					t.Errorf("login with %v: authextra = %v, want floor 3", c.login.Methods, extra)
				}
			}
		}
	})
}

// Other clients can log in while an authenticator works on a request, and the router waits for its answer.
func TestSlowAuthenticatorHoldsUpNobodyElse(t *testing.T) {
	t.Parallel()
	withAuthCluster(t, false, func(t *testing.T, s *authCluster) {
		asked := make(chan *wamptest.Message, 1)
		last := len(s.dev.Routers) - 1
		callee := wamptest.Join(t, suite.RawSocket(s.dev.Routers[last]), "people", wamp.JSON)
		if _, err := callee.Register("com.example.authenticate", nil, func(m *wamptest.Message) { asked <- m }); err != nil {
			t.Fatal(err)
		}
		type result struct {
			client *wamptest.Client
			err    error
		}
		slow := make(chan result, 1)
		conn := suite.Dial(t, s.dev.Routers[0], wamp.JSON)
		go func() {
			client, err := wamptest.LogIn(t, conn, "dynamic", wamptest.WithTicket("dave", suite.Password))
			slow <- result{client, err}
		}()
		invocation := <-asked
		for i := range 3 {
			if _, err := s.logIn(t, i, "gates", wamptest.WithTicket("alice", suite.Password)); err != nil {
				t.Error(err)
			}
		}
		select {
		case r := <-slow:
			t.Fatalf("the slow login ended (error %v) before the other logins, want it still pending", r.err)
		default:
		}
		callee.Yield(invocation, "user")
		if r := <-slow; r.err != nil || r.client.Welcome["authid"] != "dave" {
			t.Errorf("the slow login did not join as dave after the authenticator answered; error: %v", r.err)
		}
	})
}

// A login fails with authentication_failed if the authenticator is not registered or returns an unknown role.
func TestNoAuthenticator(t *testing.T) {
	t.Parallel()
	withAuthCluster(t, false, func(t *testing.T, s *authCluster) {
		for i, c := range []struct {
			realm string
			login *wamptest.Login
		}{
			{"dynamic", wamptest.WithTicket("dave", suite.Password)},
			{"dynamic", wamptest.WithCRA("dave", suite.Password)},
			{"gates", &wamptest.Login{}},
		} {
			if _, err := s.logIn(t, i, c.realm, c.login); wamptest.URI(err) != wamp.ErrAuthenticationFailed {
				t.Errorf("login with %v without an authenticator: got error %v, want %v", c.login.Methods, err, wamp.ErrAuthenticationFailed)
			}
		}
		authenticator(t, s, func(string, map[string]any) any { return "king" }) // The realm has no role "king".
		if _, err := s.logIn(t, 0, "dynamic", wamptest.WithTicket("dave", suite.Password)); wamptest.URI(err) != wamp.ErrAuthenticationFailed {
			t.Errorf("login with an undeclared role: got error %v, want %v", err, wamp.ErrAuthenticationFailed)
		}
	})
}

// A challenge does not reveal whether the authenticator knows the authid, on any replica and from the first attempt on. It
// shows neither the principal's real authid, nor its role, nor whether its key is salted.
func TestChallengesOfAnAuthenticatorTellNothing(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "realms.yaml")
	if err := os.WriteFile(file, []byte(salting), 0o600); err != nil {
		t.Fatal(err)
	}
	dev := suite.Start(t, 2, func(c *router.DevConfig) { c.Documents = []string{file} })
	authenticator(t, &authCluster{dev: dev}, func(authID string, _ map[string]any) any {
		if authID != "dave" {
			return nil
		}
		return map[string]any{"role": "user", "authid": "employee-7", "secret": "aHVzaA==", "salt": "c2FsdCBvZiAxNiBieXRlcw==", "iterations": 1000, "keylen": 32}
	})
	ask := func(replica int, authID string) (salt any, challenge map[string]any) {
		t.Helper()
		login := wamptest.WithCRA(authID, suite.Password)
		answer := login.Answer
		login.Answer = func(conn transport.Conn, m *wamptest.Message) (string, map[string]any) {
			extra := wamptest.Details(m)
			salt = extra["salt"]
			text, _ := extra["challenge"].(string)
			if err := json.Unmarshal([]byte(text), &challenge); err != nil {
				t.Error(err)
			}
			return answer(conn, m)
		}
		if _, err := wamptest.LogIn(t, suite.Dial(t, dev.Routers[replica], wamp.JSON), "salting", login); err == nil {
			t.Errorf("the login of %s succeeded, want a refusal", authID)
		}
		return salt, challenge
	}
	first, challenge := ask(0, "mallory")
	second, _ := ask(1, "mallory")
	known, signed := ask(0, "dave")
	if first == nil || first != second || known == nil || challenge["authid"] != "mallory" || signed["authid"] != "dave" {
		t.Errorf("mallory got the salts %v and %v and the challenge %v; dave got %v and %v; want a stable salt and the requested authid for each", first, second, challenge, known, signed)
	}
}

const salting = `
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: salting}
spec:
  clusterRef: {name: dev}
  realm: salting
  roles: [{name: user}]
  authenticators:
  - {methods: [wampcra], procedure: com.example.authenticate, realm: people, wampcra: {iterations: 1000}}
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
