package http_test

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const openHTTPRealm = routertest.OpenRealm + "  http: {}\n"

// guardedRealm declares the realm shop, whose authenticator and authorizer are procedures of routertest.Realm.
const guardedRealm = routertest.OpenRealm + `---
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: shop}
spec:
  clusterRef: {name: test}
  realm: shop
  http: {}
  anonymous: {role: page}
  authenticators: [{methods: [ticket], realm: realm1, procedure: com.authenticate}]
  roles: [{name: page, authorizer: {realm: realm1, procedure: com.authorize}}]
`

func virtualWeb(t *testing.T, c *routertest.Cluster, realm string) *suite.Web {
	return &suite.Web{T: t, Client: *c.HTTP(), Base: "http://" + c.Address(0) + "/" + realm + "/"}
}

// registerFailing registers a procedure that answers with an error, or never if errorURI is empty.
func registerFailing(t *testing.T, callee *wamptest.Client, procedure, errorURI string) {
	t.Helper()
	_, err := callee.Register(procedure, nil, func(m *wamptest.Message) {
		if errorURI != "" {
			callee.Fail(m, errorURI)
		}
	})
	if err != nil {
		t.Fatal(err)
	}
}

func TestMinorityClosesTheConnectionOfARefusedCaller(t *testing.T) {
	t.Parallel()
	documents := openHTTPRealm + routertest.Procedure("shared", "invoke: roundrobin") +
		routertest.Procedure("local", "invoke: random, enforcement: Override") + routertest.Procedure("busy", "invoke: random, enforcement: Override") +
		"---\n{apiVersion: wamp-operator.io/v1alpha1, kind: WampCluster, metadata: {name: test}, spec: {replicas: 3, partitionPolicy: Majority}}\n"
	routertest.Run(t, routertest.Config{Replicas: 3, Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
		if _, err := c.Join(1).Register("shared", map[string]any{"invoke": "roundrobin"}, func(*wamptest.Message) {}); err != nil {
			t.Fatal(err)
		}
		// A minority serves these two procedures, because they have the policy random.
		suite.Provide(t, c.Join(0), "local", func(*wamptest.Message) any { return 1 })
		registerFailing(t, c.Join(0), "busy", wamp.ErrUnavailable)
		c.Split(0)
		c.Eventually("a minority", func() bool { return !slices.Contains(c.Ready(), 0) })
		time.Sleep(3 * time.Second)
		client := &http.Client{Transport: &http.Transport{DialContext: c.NetDial}}
		defer client.CloseIdleConnections()
		for _, want := range []struct {
			path   string
			status int
			closes bool
		}{
			{"publish/topic", http.StatusOK, false},
			{"call/local", http.StatusOK, false},
			{"call/busy", http.StatusServiceUnavailable, false},
			{"call/shared", http.StatusServiceUnavailable, true},
			{"call/shared?stream=true", http.StatusServiceUnavailable, true},
			{"call", http.StatusOK, true}, // Requests in Crossbar.io's format report errors with status 200.
		} {
			body := "[]"
			if want.path == "call" {
				body = `{"procedure": "shared"}`
			}
			response, err := client.Post("http://"+c.Address(0)+"/realm1/"+want.path, "application/json", strings.NewReader(body))
			if err != nil {
				t.Fatal(err)
			}
			text, _ := io.ReadAll(response.Body)
			_ = response.Body.Close()
			if response.StatusCode != want.status || response.Close != want.closes {
				t.Errorf("got %s %s, closed: %v; want %+v", response.Status, text, response.Close, want)
			}
		}
	})
}

func TestEventSourceOutlastsAFailedAuthorizer(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		procedure, errorURI string
		status              int
	}{
		"away":                                {"com.other", "", http.StatusOK},
		"silent":                              {"com.authorize", "", http.StatusOK},
		"exception":                           {"com.authorize", wamp.ErrRuntime, http.StatusOK},
		"application error of the authorizer": {"com.authorize", "com.forbidden", http.StatusForbidden},
		"not authorized":                      {"com.authorize", wamp.ErrNotAuthorized, http.StatusForbidden},
	} {
		routertest.Run(t, routertest.Config{Documents: guardedRealm}, func(t *testing.T, c *routertest.Cluster) {
			registerFailing(t, c.Join(0), test.procedure, test.errorURI)
			web := virtualWeb(t, c, "shop")
			page := web.Send(http.MethodGet, "events/news", "", "Accept: text/event-stream")
			if page.Status != test.status || strings.Contains(page.Text, "\nretry: ") != (test.status == http.StatusOK) {
				t.Errorf("%s: an EventSource request got %d %q, want %d, with a retry field only for 200", name, page.Status, page.Text, test.status)
			}
			for _, other := range []*suite.Reply{web.Send(http.MethodGet, "events/news", ""), web.Post("call/add", "[]")} {
				if other.Status != http.StatusForbidden {
					t.Errorf("%s: an ordinary request got %d %q, want 403", name, other.Status, other.Text)
				}
			}
		})
	}
}

func TestStatusOfAnAuthenticatorsRefusal(t *testing.T) {
	t.Parallel()
	for uri, want := range map[string]int{
		"com.wrong_password":         http.StatusUnauthorized,
		wamp.ErrNoSuchPrincipal:      http.StatusUnauthorized,
		wamp.ErrNotAuthorized:        http.StatusForbidden,
		wamp.ErrAuthenticationFailed: http.StatusServiceUnavailable,
	} {
		routertest.Run(t, routertest.Config{Documents: guardedRealm}, func(t *testing.T, c *routertest.Cluster) {
			registerFailing(t, c.Join(0), "com.authenticate", uri)
			reply := virtualWeb(t, c, "shop").Post("call/add", "[]", "Authorization: Bearer wrong")
			if reply.Status != want || reply.Err() != uri {
				t.Errorf("%s gives %d %s, want %d", uri, reply.Status, reply.Text, want)
			}
		})
	}
}

func TestHalfClosedCallerGetsNoSuccess(t *testing.T) {
	t.Parallel()
	r := suite.Serve(t, openHTTPRealm)
	callee, err := r.Join(routertest.Realm)
	if err != nil {
		t.Fatal(err)
	}
	registerFailing(t, callee, "slow", "")
	conn, err := new(net.Dialer).DialContext(t.Context(), "tcp", r.Router.Address())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	fmt.Fprint(conn, "POST /realm1/call/slow HTTP/1.1\r\nHost: router\r\nContent-Length: 2\r\n\r\n[]")
	if err := conn.(*net.TCPConn).CloseWrite(); err != nil {
		t.Fatal(err)
	}
	response, err := http.ReadResponse(bufio.NewReader(conn), nil)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	text, _ := io.ReadAll(response.Body)
	if response.StatusCode != http.StatusBadGateway || !strings.Contains(string(text), wamp.ErrCanceled) {
		t.Errorf("the half-closed caller got %s %q, want 502 with wamp.error.canceled", response.Status, text)
	}
}

func TestOnlyAMinorityClosesTheConnectionWithoutAnAuthorizer(t *testing.T) {
	t.Parallel()
	documents := guardedRealm +
		"---\n{apiVersion: wamp-operator.io/v1alpha1, kind: WampCluster, metadata: {name: test}, spec: {replicas: 3, partitionPolicy: Majority}}\n"
	routertest.Run(t, routertest.Config{Replicas: 3, Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
		client := &http.Client{Transport: &http.Transport{DialContext: c.NetDial}}
		defer client.CloseIdleConnections()
		expect := func(closes bool) {
			for _, path := range []string{"call/add", "call/add?stream=true", "publish/news"} {
				response, err := client.Post("http://"+c.Address(0)+"/shop/"+path, "application/json", strings.NewReader("[]"))
				if err != nil {
					t.Fatal(err)
				}
				_ = response.Body.Close()
				if response.StatusCode != http.StatusForbidden || response.Close != closes {
					t.Errorf("%s: got %s, closed: %v; want 403, closed: %v", path, response.Status, response.Close, closes)
				}
			}
			page, err := http.NewRequest(http.MethodGet, "http://"+c.Address(0)+"/shop/events/news", nil)
			if err != nil {
				t.Fatal(err)
			}
			page.Header.Set("Accept", "text/event-stream")
			response, err := client.Do(page)
			if err != nil {
				t.Fatal(err)
			}
			_ = response.Body.Close()
			if response.Close != closes {
				t.Errorf("an EventSource: closed: %v, want %v", response.Close, closes)
			}
		}
		expect(false)
		suite.Provide(t, c.Join(1), "com.authorize", func(*wamptest.Message) any { return true })
		c.Split(0)
		c.Eventually("a minority", func() bool { return !slices.Contains(c.Ready(), 0) })
		time.Sleep(3 * time.Second)
		expect(true)
	})
}

func TestPublicationIsAuthorizedAfterItsClientHasClosed(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{Documents: guardedRealm}, func(t *testing.T, c *routertest.Cluster) {
		suite.Provide(t, c.Join(0), "com.authorize", func(*wamptest.Message) any {
			time.Sleep(100 * time.Millisecond)
			return true
		})
		subscriber, err := wamptest.Enter(t, c.Dial(0, wamp.JSON), wamptest.Hello("shop", wamp.JSON), nil)
		if err != nil {
			t.Fatal(err)
		}
		events := subscriber.Listen("news", nil)
		conn, err := c.NetDial(t.Context(), "tcp", c.Address(0))
		if err != nil {
			t.Fatal(err)
		}
		fmt.Fprint(conn, "POST /shop/publish/news HTTP/1.1\r\nHost: router\r\nContent-Length: 3\r\n\r\n[7]")
		time.Sleep(50 * time.Millisecond)
		_ = conn.Close() // the router reads the same EOF as after a half-close
		if event := wamptest.Receive(t, events); fmt.Sprint(event.Args) != "[7]" {
			t.Errorf("got the event %v, want %q", event.Args, "[7]")
		}
	})
}

// A router can be the HTTP service of another, so its own 503 has Retry-After only if the call has not run.
func TestOnlyA503OfACallThatHasNotRunHasRetryAfter(t *testing.T) {
	t.Parallel()
	documents := openHTTPRealm + routertest.Procedure("declines", "reroute: true")
	routertest.Run(t, routertest.Config{Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
		callee := c.JoinWith(0, map[string]any{"roles": wamptest.Roles("callee.call_reroute")})
		registerFailing(t, callee, "fails", wamp.ErrUnavailable)
		registerFailing(t, callee, "declines", wamp.ErrUnavailable)
		web := virtualWeb(t, c, routertest.Realm)
		for path, want := range map[string]string{"call/fails": "", "call/fails?stream=true": "", "call/declines": "1"} {
			r := web.Post(path, "{}")
			if got := r.Header.Get("Retry-After"); r.Status != http.StatusServiceUnavailable || got != want {
				t.Errorf("%s got %d with Retry-After %q, want 503 with %q", path, r.Status, got, want)
			}
		}
	})
}
