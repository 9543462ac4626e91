package identity_test

import (
	"fmt"
	"log/slog"
	"net/http"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	listedPage  = "https://app.example"
	foreignPage = "https://other.example"
	cookies     = "theme=dark; sessionid=of-ann"
)

// siteRealm returns a realm whose authenticator has these fields.
func siteRealm(name, fields string) string {
	return fmt.Sprintf(`---
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: %[1]s}
spec:
  clusterRef: {name: test}
  realm: %[1]s
  http: {}
  roles: [{name: user, permissions: [{uri: "{attribute:tenant}.{authid}", allow: [publish]}]}]
  authenticators: [{procedure: auth.login, realm: realm1, attributes: {fields: {tenant: org}}, %s}]
`, name, fields)
}

func siteConfig(realms string) routertest.Config {
	return routertest.Config{Documents: routertest.OpenRealm + realms, Configure: func(_ int, c *v1alpha1.RouterConfiguration) {
		c.WebSocket.AllowedOrigins = []string{"*", listedPage}
	}}
}

// admitAnn registers an authenticator that admits ann to the realm site if her cookie is anywhere in its arguments.
func admitAnn(c *routertest.Cluster) {
	provide(c.Join(0), "auth.login", nil, func(m *wamptest.Message) any {
		return dict{"allow": strings.Contains(fmt.Sprint(m.Args), "of-ann"), "realm": "site", "role": "user", "authid": "ann", "org": "acme"}
	})
}

func dialWith(t *testing.T, c *routertest.Cluster, at int, header http.Header) transport.Conn {
	dialer := transport.Dialer{NetDial: c.NetDial, Header: header}
	conn := must.Value(dialer.Dial(t.Context(), "ws://"+c.Address(at)+"/ws", wamp.JSON))
	t.Cleanup(func() {
		conn.Abort()
		<-conn.Done()
	})
	return conn
}

// visit joins a realm as a browser page from origin does, with ann's cookie and authid.
func visit(t *testing.T, c *routertest.Cluster, at int, realm, origin string) (*wamptest.Client, error) {
	return wamptest.LogIn(t, dialWith(t, c, at, http.Header{"Cookie": {cookies}, "Origin": {origin}}), realm, &wamptest.Login{AuthID: "ann"})
}

func TestSessionCookieCountsOnlyForTrustedPages(t *testing.T) {
	for name, realm := range map[string]string{
		"ticket":        siteRealm("site", "methods: [ticket], cookie: sessionid"),
		"beside guests": siteRealm("site", "methods: [ticket], cookie: sessionid") + "  anonymous: {role: user}\n",
		"anonymous":     siteRealm("site", "methods: [anonymous], cookie: sessionid"),
		"Crossbar":      siteRealm("site", "methods: [anonymous, ticket], cookie: sessionid") + "  dialect: Crossbar\n",
	} {
		t.Run(name, func(t *testing.T) {
			run(t, siteConfig(realm), func(t *testing.T, c *routertest.Cluster) {
				admitAnn(c)
				for _, page := range []struct {
					header http.Header
					counts bool
				}{
					{http.Header{}, true},
					{http.Header{"Origin": {"http://" + c.Address(0)}}, true},
					{http.Header{"Origin": {"http://" + c.IP(0) + ":3000"}}, false},
					{http.Header{"Origin": {listedPage}, "Sec-Fetch-Site": {"cross-site"}}, true},
					{http.Header{"Sec-Fetch-Site": {"same-origin"}}, true},
					{http.Header{"Sec-Fetch-Site": {"cross-site"}}, false},
					{http.Header{"Origin": {foreignPage}}, false},
					{http.Header{"Origin": {"null"}}, false},
				} {
					page.header.Set("Cookie", cookies)
					client, err := wamptest.LogIn(t, dialWith(t, c, 0, page.header), "site", &wamptest.Login{AuthID: "ann"})
					if err == nil {
						_, err = client.Publish("acme.ann", nil)
					}
					request := must.Value(http.NewRequest(http.MethodPost, "http://"+c.Address(0)+"/site/publish/acme.ann", strings.NewReader("[]")))
					request.Header = page.header
					response := must.Value(c.HTTP().Do(request))
					_ = response.Body.Close()
					if (err == nil) != page.counts || (response.StatusCode < http.StatusMultipleChoices) != page.counts {
						t.Errorf("headers %v: the WebSocket login returned %v and HTTP returned %s, want both to succeed: %v", page.header, err, response.Status, page.counts)
					}
				}
			})
		})
	}
}

func TestAuthenticatorGetsTheCookieAsTicketAndMustNameTheUser(t *testing.T) {
	run(t, siteConfig(siteRealm("site", "methods: [anonymous, ticket], cookie: sessionid")), func(t *testing.T, c *routertest.Cluster) {
		asked := make(chan dict, 10)
		provide(c.Join(0), "auth.login", nil, func(m *wamptest.Message) any {
			asked <- m.Args[2].(dict)
			return dict{"role": "user", "authid": m.Args[1]}
		})
		_, err := visit(t, c, 0, "site", listedPage)
		if details := <-asked; wamptest.URI(err) != wamp.ErrAuthenticationFailed || details["ticket"] != "of-ann" || details["authmethod"] != "ticket" {
			t.Errorf("the login returned %v and the authenticator got %v, want authentication_failed and the cookie as ticket", err, details)
		}
		must.Value(wamptest.LogIn(t, dialWith(t, c, 0, http.Header{"Cookie": {cookies}}), "site", wamptest.WithTicket("bob", "own")))
		if details := <-asked; details["ticket"] != "own" {
			t.Errorf("the authenticator got %v, want the client's own ticket", details)
		}

		// A router keeps fewer headers for the second session of a connection, but must still withhold a cross-site cookie.
		conn := dialWith(t, c, 0, http.Header{"Cookie": {cookies}, "Sec-Fetch-Site": {"cross-site"}})
		for session := range 2 {
			for _, m := range []*wamp.Message{wamptest.Hello("site", wamp.JSON), {Type: wamp.Goodbye, URI: "wamp.close.normal"}} {
				if err := conn.Send(m); err != nil {
					t.Fatal(err)
				}
				wamptest.Read(t, conn)
			}
			if details := fmt.Sprint(<-asked); strings.Contains(details, "of-ann") || strings.Count(details, "dark") != 2 {
				t.Errorf("in cross-site session %d the authenticator got %s, want all cookies except the session cookie", session, details)
			}
		}
	})
}

func TestAuthenticatorWithoutCookieStillSeesAllCookies(t *testing.T) {
	run(t, siteConfig(siteRealm("site", "methods: [anonymous]")), func(t *testing.T, c *routertest.Cluster) {
		admitAnn(c)
		if _, err := visit(t, c, 0, "site", foreignPage); err != nil {
			t.Error(err)
		}
	})
}

// By default a page on another port of the router's host may connect. No authenticator sees its cookies, declared or not.
func TestPageOfAnotherPortHasNoCookies(t *testing.T) {
	for _, fields := range []string{"methods: [anonymous]", "methods: [ticket], cookie: sessionid"} {
		t.Run(fields, func(t *testing.T) {
			logger, logged := recordLog()
			run(t, routertest.Config{Documents: routertest.OpenRealm + siteRealm("site", fields), Logger: logger}, func(t *testing.T, c *routertest.Cluster) {
				admitAnn(c)
				if _, err := visit(t, c, 0, "site", "http://"+c.IP(0)+":3000"); err == nil {
					t.Error("a page of another port has logged in with the user's cookie")
				}
				if !strings.Contains(logged(), "add its origin to allowedOrigins") {
					t.Errorf("the log does not name the remedy:\n%s", logged())
				}
				conn := dialWith(t, c, 0, http.Header{"Cookie": {cookies}, "Origin": {"http://" + c.Address(0)}})
				for session := range 2 {
					must.Succeed(t, conn.Send(wamptest.Hello("site", wamp.JSON)))
					if answer := wamptest.Read(t, conn); answer.Type != wamp.Welcome {
						t.Fatalf("session %d of the site's own page got %s, want WELCOME", session, answer.URI)
					}
					must.Succeed(t, conn.Send(&wamp.Message{Type: wamp.Goodbye, URI: "wamp.close.normal"}))
					wamptest.Read(t, conn)
				}
			})
		})
	}
}

func TestAnotherRealmIsNoWayAroundTheOrigin(t *testing.T) {
	realms := siteRealm("site", "methods: [anonymous], cookie: sessionid") + siteRealm("entry", "methods: [anonymous]")
	run(t, siteConfig(realms), func(t *testing.T, c *routertest.Cluster) {
		admitAnn(c)
		must.Value(visit(t, c, 0, "entry", listedPage))
		if _, err := visit(t, c, 0, "entry", foreignPage); wamptest.URI(err) != wamp.ErrNotAuthorized {
			t.Errorf("login from a foreign page through another realm: got error %v, want %v", err, wamp.ErrNotAuthorized)
		}
	})
}

func TestSessionsByCookieAreCountedAndEndWithTheSetting(t *testing.T) {
	cfg := siteConfig(siteRealm("site", "methods: [anonymous], cookie: sessionid"))
	cfg.Replicas = 2
	cfg.Configure = func(_ int, c *v1alpha1.RouterConfiguration) {
		c.WebSocket.AllowedOrigins = []string{listedPage}
		c.Limits.SessionsPerPrincipal = new(int32(1))
	}
	run(t, cfg, func(t *testing.T, c *routertest.Cluster) {
		admitAnn(c)
		first := must.Value(visit(t, c, 0, "site", listedPage))
		c.Declare(cfg.Documents + "  ids: Shared\n")
		must.Value(first.Publish("acme.ann", nil))
		if _, err := visit(t, c, 1, "site", listedPage); !strings.Contains(fmt.Sprint(err), "sessionsPerPrincipal") {
			t.Errorf("second session: got error %v, want one that names sessionsPerPrincipal", err)
		}
		c.Declare(routertest.OpenRealm + siteRealm("site", "methods: [anonymous]"))
		if end := first.End(); end.URI != "wamp.close.killed" {
			t.Errorf("the session has ended with %s, want %q", end.URI, "wamp.close.killed")
		}
	})
}

func TestInvalidSessionCookieIsLogged(t *testing.T) {
	for header, want := range map[string]bool{
		`theme=dark; sessionid="of-ann\075"`: true,
		`sessionid=of-ann-ä`:                 true,
		`theme=a\b; sessionid=of-ann`:        false,
		`theme=a\b`:                          false,
		`sessionid=`:                         false,
	} {
		t.Run(header, func(t *testing.T) {
			var log suite.Logbook
			cfg := siteConfig(siteRealm("site", "methods: [ticket], cookie: sessionid") + "  anonymous: {role: user}\n")
			cfg.Logger = slog.New(slog.NewTextHandler(&log, nil))
			run(t, cfg, func(t *testing.T, c *routertest.Cluster) {
				admitAnn(c)
				must.Value(wamptest.LogIn(t, dialWith(t, c, 0, http.Header{"Cookie": {header}}), "site", &wamptest.Login{}))
				if got := log.Has("ignoring a session cookie", "cookie=sessionid"); got != want {
					t.Errorf("warning about the cookie logged = %v, want %v", got, want)
				}
				if log.Has("of-ann") {
					t.Error("the log has the cookie's value")
				}
			})
		})
	}
}
