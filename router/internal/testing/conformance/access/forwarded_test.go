package access_test

import (
	"fmt"
	"log/slog"
	"net/http"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// forwardedRealm is a realm document with a placeholder for further fields.
const forwardedRealm = `
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: forwarded}
spec:
  clusterRef: {name: demo}
  realm: realm1
  http: {}
  anonymous: {role: guest}
  principals:
  - {authid: ann, role: guest, ticket: {secretRef: {name: tickets, key: ann}}}
  roles:
  - name: guest
    permissions:
    - {uri: com., match: prefix, allow: [register, publish]}
    - {uri: wamp., match: prefix, allow: [call, subscribe]}
  %s
---
apiVersion: v1
kind: Secret
metadata: {name: tickets}
stringData: {ann: secret}
`

// withTrustedProxy returns an option that makes routers trust proxy, apply limits and write to log.
func withTrustedProxy(proxy string, limits v1alpha1.Limits, log *suite.Logbook) func(*router.DevConfig) {
	return func(c *router.DevConfig) {
		c.Logger = slog.New(slog.NewTextHandler(log, nil))
		c.Configure = func(_ int, c *v1alpha1.RouterConfiguration) {
			c.TrustedProxies = []string{proxy}
			c.Limits = limits
			c.LongPoll = &v1alpha1.RouterLongPoll{}
		}
	}
}

// logInFor logs in by WebSocket, with the header that a proxy writes for a client.
func logInFor(t *testing.T, r *router.Router, client string, login *wamptest.Login) (*wamptest.Client, error) {
	t.Helper()
	dialer := transport.Dialer{Header: http.Header{"X-Forwarded-For": {client}}}
	conn, err := dialer.Dial(t.Context(), suite.WebSocket(r), wamp.JSON)
	if err != nil {
		return nil, err
	}
	t.Cleanup(conn.Abort)
	return wamptest.LogIn(t, conn, "realm1", login)
}

func TestForwardedAddressIsShownButIdentifiesNoPod(t *testing.T) {
	t.Parallel()
	for dialect, want := range map[string]string{"": "tcp:203.0.113.9:0", "dialect: Crossbar": "tcp4:203.0.113.9:0"} {
		realm := fmt.Sprintf(forwardedRealm, "authenticators: [{methods: [ticket], procedure: com.example.authenticate}]\n  "+dialect)
		dev := suite.Start(t, 2, suite.Documents(t, realm), withTrustedProxy("127.0.0.1", v1alpha1.Limits{}, &suite.Logbook{}))
		check := func(where string, details any) {
			about, _ := details.(map[string]any)["transport"].(map[string]any)
			if about["peer"] != want || about["forwarded_peer"] != nil {
				t.Errorf("%s has the transport %v, want the peer %s", where, about, want)
			}
		}
		watcher := suite.Join(t, dev, 1)
		suite.Provide(t, watcher, "com.example.authenticate", func(m *wamptest.Message) any {
			check("the authenticator", m.Args[2])
			return map[string]any{"role": "guest"}
		})
		joined := watcher.Listen("wamp.session.on_join", nil)
		callee, err := logInFor(t, dev.Routers[0], "203.0.113.9", wamptest.WithTicket("dave", "any"))
		if err != nil {
			t.Fatal(err)
		}
		suite.Provide(t, callee, suite.URI, func(*wamptest.Message) any { return nil })
		var details map[string]any
		for details["authid"] != "dave" {
			details = wamptest.Receive(t, joined).Args[0].(map[string]any)
		}
		check("on_join", details)
		check("wamp.session.get", suite.Call(t, watcher, "wamp.session.get", []any{details["session"]}, nil))
		for _, r := range dev.Routers {
			listed := suite.Inspect[v1alpha1.RouterRealm](t, r, "/v1/realm?realm=realm1&match=203.0.113").Sessions
			if len(listed) != 1 || listed[0].Address != "203.0.113.9:0" {
				t.Errorf("a search for the client's address finds the sessions %+v, want one at 203.0.113.9:0", listed)
			}
			// The operator finds a callee's pod by the callee's listed address, so a forwarded address must not replace it.
			callees := r.Procedure(view.ProcedureKey{Realm: "realm1", URI: suite.URI}).Callees
			if len(callees) != 1 || !strings.HasPrefix(callees[0].Address, "127.0.0.1:") {
				t.Errorf("the callees are %+v, want one with the proxy's address", callees)
			}
		}
	}
}

func TestFailedLoginsCountForTheForwardedAddress(t *testing.T) {
	t.Parallel()
	var log suite.Logbook
	r := suite.Start(t, 1, suite.Documents(t, guarded), withTrustedProxy("127.0.0.1", v1alpha1.Limits{}, &log)).Routers[0]
	for _, host := range []string{"1", "2", "1", "2", "1", "2", "1"} {
		_, err := logInFor(t, r, "203.0.113."+host, wamptest.WithTicket("ann", "wrong"))
		if wamptest.URI(err) != wamp.ErrAuthenticationDenied {
			t.Fatalf("login with a wrong ticket: got error %v, want %v", err, wamp.ErrAuthenticationDenied)
		}
	}
	suite.Metric(t, r, "wamp_router_authentications_delayed_total 1")
	if !log.Has("authentication failed", "peer=tcp:203.0.113.2:0") {
		t.Error("the log lacks the client's address")
	}
}

func TestRateLimitBehindAProxy(t *testing.T) {
	t.Parallel()
	const visitors = "X-Forwarded-For: 203.0.113.N"
	for name, test := range map[string]struct {
		proxy, header, login string
		refused              bool
		warning              string
	}{
		"many clients behind a trusted proxy":    {proxy: "127.0.0.1", header: visitors},
		"one client behind a trusted proxy":      {proxy: "127.0.0.1", header: "X-Forwarded-For: 198.51.100.1:5N, 127.0.0.1", refused: true},
		"unlisted load balancer":                 {proxy: "127.0.0.1", header: visitors + ", 198.51.100.1", refused: true, warning: "peer=tcp:198.51.100.1:0"},
		"listed proxy, no header":                {proxy: "127.0.0.1", refused: true, warning: "without X-Forwarded-For"},
		"header without a usable entry":          {proxy: "127.0.0.1", header: visitors + ", unknown", refused: true, warning: "no usable entry"},
		"unlisted proxy":                         {proxy: "192.0.2.1", header: visitors, refused: true, warning: "listener.trustedProxies"},
		"direct client without a header":         {proxy: "192.0.2.1", refused: true},
		"one principal behind an unlisted proxy": {proxy: "192.0.2.1", header: visitors, login: "Authorization: Basic YW5uOnNlY3JldA==", refused: true},
	} {
		t.Run(name, func(t *testing.T) {
			var log suite.Logbook
			limits := v1alpha1.Limits{MessagesPerSecond: new(int32(1))}
			dev := suite.Start(t, 1, suite.Documents(t, fmt.Sprintf(forwardedRealm, "")), withTrustedProxy(test.proxy, limits, &log))
			web := suite.NewWeb(t, dev.Routers[0], "realm1")
			refused := false
			for i := range 30 {
				reply := web.Post("publish/com.example.news", "", strings.Replace(test.header, "N", fmt.Sprint(i), 1), test.login)
				if reply.Status == http.StatusTooManyRequests {
					refused = true
				} else if reply.Status != http.StatusOK {
					t.Fatalf("the request returned %d %s, want status 200 or a rate limit error", reply.Status, reply.Text)
				}
			}
			if refused != test.refused {
				t.Errorf("refused is %t, want %t", refused, test.refused)
			}
			warned := log.Has("level=WARN", "trustedProxies", "limit=limits.messagesPerSecond", test.warning)
			if warned != (test.warning != "") {
				t.Errorf("warned is %t, want the warning %q", warned, test.warning)
			}
		})
	}
}

func TestConnectionLimitWarnsOfAnUnlistedProxy(t *testing.T) {
	t.Parallel()
	for _, kind := range []transport.Kind{transport.WebSocket, transport.LongPoll} {
		var log suite.Logbook
		r := suite.Start(t, 1, withTrustedProxy("192.0.2.1", v1alpha1.Limits{ConnectionsPerAddress: new(int32(1))}, &log)).Routers[0]
		if kind == transport.LongPoll { // The HTTP connection is within the limit, but the long-poll session exceeds it.
			suite.NewWeb(t, r, "longpoll").Post("open", `{"protocols": ["wamp.2.json"]}`, "X-Forwarded-For: 203.0.113.9")
		} else {
			suite.Dial(t, r, wamp.JSON)
			if _, err := logInFor(t, r, "203.0.113.9", &wamptest.Login{}); err == nil {
				t.Fatal("a second connection is admitted")
			}
		}
		suite.Eventually(t, "the warning for "+string(kind), func() bool {
			return log.Has("level=WARN", "listener.trustedProxies", "peer=tcp:127.0.0.1:", "limit=limits.connectionsPerAddress")
		})
	}
}
