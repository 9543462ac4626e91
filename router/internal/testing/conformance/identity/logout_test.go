package identity_test

import (
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// shopConfig has two routers, and a realm site whose back end joins anonymously.
func shopConfig() routertest.Config {
	cfg := siteConfig(`---
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: site}
spec:
  clusterRef: {name: test}
  realm: site
  http: {}
  anonymous: {role: backend}
  roles:
  - {name: user, permissions: [{uri: news, allow: [subscribe]}, {uri: wamp.session.kill_by_authid, allow: [call]}]}
  - {name: backend, permissions: [{uri: news, allow: [publish, subscribe]}, {uri: wamp.session., match: prefix, allow: [call]}]}
  authenticators: [{procedure: auth.login, realm: realm1, methods: [ticket], cookie: sessionid}]
`)
	cfg.Replicas = 2
	return cfg
}

func joinBackend(t *testing.T, c *routertest.Cluster, at int) *wamptest.Client {
	return must.Value(wamptest.LogIn(t, c.Dial(at, wamp.JSON), "site", &wamptest.Login{}))
}

// staysOpen reports whether a log-in has succeeded, and its session is still open after a while.
func staysOpen(client *wamptest.Client, err error) bool {
	time.Sleep(2 * time.Second)
	if err == nil {
		_, err = client.Subscribe("news", func(*wamptest.Message) {})
	}
	return err == nil
}

func TestKillDuringALogin(t *testing.T) {
	run(t, shopConfig(), func(t *testing.T, c *routertest.Cluster) {
		page := func() bool { return staysOpen(visit(t, c, 1, "site", listedPage)) }
		stream := func() bool {
			request := must.Value(http.NewRequest(http.MethodGet, "http://"+c.Address(1)+"/site/events/news", nil))
			request.Header.Set("Cookie", cookies)
			response := must.Value(c.HTTP().Do(request))
			defer response.Body.Close()
			return response.StatusCode == http.StatusOK
		}
		ticket := func() bool {
			return staysOpen(wamptest.LogIn(t, c.Dial(1, wamp.JSON), "site", wamptest.WithTicket("ann", "valid once")))
		}
		backend := joinBackend(t, c, 0)
		for _, k := range []struct {
			name     string
			logIn    func() bool
			killer   *wamptest.Client
			kill     string // kill holds the name of the kill procedure and its argument.
			validFor int32  // validFor is how many calls of the authenticator admit the client.
			want     string
		}{
			{"log-out", page, backend, "kill_by_authid ann", 1, "open false, calls 2"},
			{"kill of the user's role", page, backend, "kill_by_authrole user", 1, "open false, calls 2"},
			{"kill of all sessions", page, backend, "kill_all com.reason", 1, "open false, calls 2"},
			{"kill during the login of a stream", stream, backend, "kill_by_authid ann", 1, "open false, calls 2"},
			{"one session for each user", page, backend, "kill_by_authid ann", 9, "open true, calls 2"},
			{"one stream for each user", stream, backend, "kill_by_authid ann", 9, "open true, calls 2"},
			{"kill of another user", page, backend, "kill_by_authid bob", 1, "open true, calls 1"},
			{"kill of another role", page, backend, "kill_by_authrole guest", 1, "open true, calls 1"},
			{"kill in another realm", page, c.Join(0), "kill_by_authid ann", 1, "open true, calls 1"},
			{"kill during a login without a cookie", ticket, backend, "kill_by_authid ann", 1, "open true, calls 1"},
		} {
			var calls atomic.Int32
			authenticator := c.Join(0)
			provide(authenticator, "auth.login", nil, func(*wamptest.Message) any {
				procedure, argument, _ := strings.Cut(k.kill, " ")
				must.Value(k.killer.Call("wamp.session."+procedure, argument))
				return dict{"allow": calls.Add(1) <= k.validFor, "role": "user", "authid": "ann"}
			})
			open := k.logIn()
			if got := fmt.Sprintf("open %t, calls %d", open, calls.Load()); got != k.want {
				t.Errorf("%s: got %s, want %s", k.name, got, k.want)
			}
			authenticator.Kill()
			time.Sleep(time.Second)
		}
	})
}

// A logout ends the session at whatever moment of the login it happens. The authenticator is at the page's router, so its
// answer can also arrive while the kill travels between the routers.
func TestLogoutAtAnyMomentOfALogin(t *testing.T) {
	run(t, shopConfig(), func(t *testing.T, c *routertest.Cluster) {
		const latency = 10 * time.Millisecond
		backend := joinBackend(t, c, 0)
		validOnce := make(chan time.Duration, 1)
		provide(c.Join(1), "auth.login", nil, func(*wamptest.Message) any {
			if len(validOnce) == 0 {
				return dict{"allow": false}
			}
			backend.StartCall("wamp.session.kill_by_authid", "ann")
			time.Sleep(<-validOnce)
			return dict{"role": "user", "authid": "ann"}
		})
		c.Net.SetDelay(latency, 0)
		for lookup := time.Duration(0); lookup < 6*latency; lookup += latency / 3 {
			validOnce <- lookup
			if staysOpen(visit(t, c, 1, "site", listedPage)) {
				t.Errorf("a page that is admitted %v after the log-out stays", lookup)
			}
		}
	})
}

// An authenticator that kills a user's earlier sessions does not kill the one that it admits. Events with many subscribers are
// queued between routers, where the authenticator's answer could overtake its kill.
func TestAuthenticatorThatKillsAdmitsInABusyRealm(t *testing.T) {
	run(t, shopConfig(), func(t *testing.T, c *routertest.Cluster) {
		for range 300 {
			must.Value(joinBackend(t, c, 1).Subscribe("news", func(*wamptest.Message) {}))
		}
		backend := joinBackend(t, c, 0)
		publisher := joinBackend(t, c, 0)
		provide(c.Join(0), "auth.login", nil, func(*wamptest.Message) any {
			for range 50 {
				_ = publisher.Tell("news") // A failure would also fail the next, acknowledged publication.
			}
			must.Value(publisher.Publish("news", nil))
			must.Value(backend.Call("wamp.session.kill_by_authid", "ann"))
			return dict{"role": "user", "authid": "ann"}
		})
		for range 3 {
			if !staysOpen(visit(t, c, 1, "site", listedPage)) {
				t.Error("the authenticator has killed the session that it admitted")
			}
		}
	})
}

func TestPageThatLogsOutItsOtherDevicesStays(t *testing.T) {
	run(t, shopConfig(), func(t *testing.T, c *routertest.Cluster) {
		admitAnn(c)
		own := must.Value(visit(t, c, 0, "site", listedPage))
		other := must.Value(visit(t, c, 1, "site", listedPage))
		must.Value(own.Call("wamp.session.kill_by_authid", "ann", "com.logout"))
		if end := other.End(); end.URI != "com.logout" || !staysOpen(own, nil) {
			t.Errorf("the other page's session ended with %s, want com.logout and the killer's session still open", end.URI)
		}
	})
}

// A refused cookie does not fall back to spec.anonymous. An authenticator admits a guest by its answer, without attributes.
func TestVisitorWithACart(t *testing.T) {
	realm := siteRealm("site", "methods: [ticket], cookie: sessionid") + "  anonymous: {role: guest}\n"
	realm = strings.Replace(realm, "roles: [", "roles: [{name: guest, permissions: [{uri: news, allow: [subscribe]}]}, ", 1)
	run(t, siteConfig(realm), func(t *testing.T, c *routertest.Cluster) {
		answers := make(chan dict, 1)
		provide(c.Join(0), "auth.login", nil, func(*wamptest.Message) any { return <-answers })
		answers <- dict{"allow": false}
		if _, err := visit(t, c, 0, "site", listedPage); wamptest.URI(err) != wamp.ErrAuthenticationDenied {
			t.Errorf("a refused cookie: got error %v, want %v", err, wamp.ErrAuthenticationDenied)
		}
		answers <- dict{"role": "guest", "authid": "guest-1"}
		if !staysOpen(visit(t, c, 0, "site", listedPage)) {
			t.Error("the guest is not admitted")
		}
	})
}
