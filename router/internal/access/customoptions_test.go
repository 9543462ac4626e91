package access_test

import (
	"encoding/json"
	"log/slog"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/logbuffer"
	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
)

func TestRoleWithAnAuthorizerSharesOnlyMarkedCustomOptions(t *testing.T) {
	t.Parallel()
	const traceparent = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"
	for name, row := range map[string]struct {
		role   string
		mark   any
		shared bool
	}{
		"unmarked":      {withAuthorizer, nil, false},
		"false":         {withAuthorizer, false, false},
		"marked":        {withAuthorizer, true, true},
		"no authorizer": {`permissions: [{uri: "", match: prefix, allow: [call, publish]}]`, nil, true},
	} {
		t.Run(name, func(t *testing.T) {
			log := &logbuffer.Buffer{}
			config := routertest.Config{Replicas: 2, Documents: documents(row.role), Logger: slog.New(slog.NewTextHandler(log, nil))}
			routertest.Run(t, config, func(t *testing.T, c *routertest.Cluster) {
				s := newFixture(t, c)
				options := map[string]any{"_token": "secret", "_traceparent": traceparent, "x_share_custom": row.mark, "retain": true}
				expect := func(what string, from <-chan *wamptest.Message) {
					t.Helper()
					details := wamptest.Details(wamptest.Receive(t, from))
					if (details["_token"] == "secret") != row.shared || details["_traceparent"] != traceparent {
						t.Errorf("%s has the details %v, want the trace context, and the token: %t", what, details, row.shared)
					}
				}
				events := s.backend.Listen("a.news", nil)
				calls := make(chan *wamptest.Message, 1)
				s.must(s.backend.Register("a.work", nil, func(m *wamptest.Message) {
					calls <- m
					s.backend.Yield(m)
				}))

				ann := s.ann()
				s.must(ann.Publish("a.news", options))
				expect("the event", events)
				expect("the retained event", s.Join(0).Listen("a.news", map[string]any{"get_retained": true}))
				_, reply := ann.StartOptions("a.work", options, nil)
				s.must(ann.Await(reply))
				expect("the call", calls)
				s.must(ann.CallWith("wamp.session.add_testament", []any{"a.news"}, map[string]any{"publish_options": options}))
				ann.Kill()
				expect("the testament", events)

				body, err := json.Marshal(map[string]any{"options": options})
				s.must(body, err)
				for path, received := range map[string]<-chan *wamptest.Message{"publish/a.news": events, "call/a.work": calls} {
					if got := s.status(http.MethodPost, path, string(body), asAnn); got != http.StatusOK {
						t.Fatalf("%s: status %d, want 200", path, got)
					}
					expect(path, received)
				}

				time.Sleep(settle)
				if logged := log.String(); strings.Contains(logged, "custom options withheld") == row.shared || strings.Contains(logged, "secret") {
					t.Errorf("want a warning only for withheld options, and never their value:\n%s", logged)
				}
			})
		})
	}
}

// Clients still send their credentials for an authorizer that is left out because its namespace has not granted its use.
func TestRoleWithARefusedAuthorizerWithholdsCustomOptions(t *testing.T) {
	t.Parallel()
	const realms = `
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: realm1, namespace: shop}
spec:
  clusterRef: {name: dev, namespace: platform}
  realm: realm1
  anonymous: {role: user}
  roles:
  - {name: user, authorizer: {procedure: authorize, realm: accounts}, permissions: [{uri: news, allow: [publish, subscribe]}]}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: accounts, namespace: lab}
spec: {clusterRef: {name: dev, namespace: platform}, realm: accounts}
`
	routertest.Run(t, routertest.Config{Documents: realms}, func(t *testing.T, c *routertest.Cluster) {
		events := c.Join(0).Listen("news", nil)
		must.Value(c.Join(0).Publish("news", map[string]any{"_token": "secret"}))
		if details := wamptest.Details(wamptest.Receive(t, events)); details["_token"] != nil {
			t.Errorf("the event has the details %v, want no token", details)
		}
	})
}
