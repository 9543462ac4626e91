package compat_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// The expected values for the dialect are what Crossbar.io 26.1 answered.

const loginRealms = `
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: backend}
spec:
  clusterRef: {name: dev}
  realm: realm1
  anonymous: {role: all}
  roles: [{name: all, permissions: [{uri: app.login, allow: [register]}]}]
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: moved}
spec:
  clusterRef: {name: dev}
  realm: moved
  dialect: Crossbar
  authenticators: [{methods: [METHODS], procedure: app.login, realm: realm1}]
  roles: [{name: user}]
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: plain}
spec:
  clusterRef: {name: dev}
  realm: plain
  authenticators: [{methods: [METHODS], procedure: app.login, realm: realm1}]
  roles: [{name: user}]
`

// loginTest starts a router and returns a login function. That function returns the session's authid, or the reason of the ABORT.
func loginTest(t *testing.T, methods string, answer func(backend *wamptest.Client, m *wamptest.Message)) func(string, *wamptest.Login) string {
	t.Helper()
	dev := suite.Start(t, 1, suite.Documents(t, strings.ReplaceAll(loginRealms, "METHODS", methods)))
	backend := suite.Join(t, dev, 0)
	if _, err := backend.Register("app.login", nil, func(m *wamptest.Message) { answer(backend, m) }); err != nil {
		t.Fatal(err)
	}
	return func(realm string, l *wamptest.Login) string {
		c, err := wamptest.LogIn(t, suite.Dial(t, dev.Routers[0], wamp.JSON), realm, l)
		if err != nil {
			return strings.TrimPrefix(wamptest.URI(err), "wamp.error.")
		}
		return fmt.Sprint(c.Welcome["authid"])
	}
}

func TestCrossbarLogins(t *testing.T) {
	t.Parallel()
	logIn := loginTest(t, "ticket, wampcra", func(backend *wamptest.Client, m *wamptest.Message) {
		answer := map[string]any{"role": "user", "secret": "right"}
		switch ticket := m.Args[2].(map[string]any)["ticket"]; {
		case ticket == "relayed":
			backend.Fail(m, wamp.ErrAuthenticationDenied)
			return
		case ticket == "nameless":
			delete(answer, "secret")
		case m.Args[1] == nil:
			answer["authid"] = "assigned"
		}
		backend.Yield(m, answer)
	})
	for name, c := range map[string]struct {
		login        *wamptest.Login
		moved, plain string
	}{
		"ticket without an authid":               {wamptest.WithTicket("", "right"), "assigned", "authentication_required"},
		"WAMP-CRA without an authid":             {wamptest.WithCRA("", "right"), "assigned", "authentication_required"},
		"no authid and wrong secret":             {wamptest.WithCRA("", "wrong"), "not_authorized", "authentication_required"},
		"no authid from client or authenticator": {wamptest.WithTicket("", "nameless"), "no_such_principal", "authentication_required"},
		"wrong secret":                           {wamptest.WithCRA("ann", "wrong"), "not_authorized", "authentication_denied"},
		"error of the authenticator":             {wamptest.WithTicket("bob", "relayed"), "authentication_denied", "authentication_denied"},
		"method that the realm does not offer":   {wamptest.WithCertificate("ann"), "no_auth_method", "no_matching_auth_method"},
		"anonymous":                              {&wamptest.Login{}, "no_auth_method", "authentication_required"},
	} {
		if moved, plain := logIn("moved", c.login), logIn("plain", c.login); moved != c.moved || plain != c.plain {
			t.Errorf("%s: %s with the dialect and %s without, want %s and %s", name, moved, plain, c.moved, c.plain)
		}
	}
	if got := logIn("", wamptest.WithCertificate("ann")); got != "no_such_realm" {
		t.Errorf("a login without a realm and an authenticator ended with %s, want %q", got, "no_such_realm")
	}
}

// An anonymous client does not get the authid that it claims, even if the authenticator echoes its authid argument.
func TestCrossbarAnonymousName(t *testing.T) {
	t.Parallel()
	logIn := loginTest(t, "anonymous", func(backend *wamptest.Client, m *wamptest.Message) {
		backend.Yield(m, map[string]any{"role": "user", "authid": m.Args[1]})
	})
	if got := logIn("moved", &wamptest.Login{AuthID: "admin"}); !strings.HasPrefix(got, "anonymous-") {
		t.Errorf("authid = %s, want the prefix anonymous-", got)
	}
}
