package http_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const cloudEventsRealm = `
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: shop}
spec:
  clusterRef: {name: dev}
  realm: shop
  http: {}
  anonymous: {role: listener}
  principals: [{authid: sender, role: sender, ticket: {secretRef: {name: backend, key: signing}}}]
  roles:
  - {name: listener, permissions: [{uri: t, allow: [subscribe, register]}]}
  - {name: sender, permissions: [{uri: t, allow: [publish, call]}]}
`

func TestCloudEvents(t *testing.T) {
	t.Parallel()
	const (
		query  = "/t?webhook&access_token=whsec_a2V5"
		binary = "Ce-Specversion: 1.0"
		batch  = "application/cloudevents-batch+json"
	)
	suite.Declared(t, loopbackEgress+cloudEventsRealm, func(t *testing.T, dev *router.Dev, _ func(string)) {
		w, listener := suite.NewWeb(t, dev.Routers[0], "shop"), wamptest.Join(t, suite.RawSocket(dev.Routers[len(dev.Routers)-1]), "shop", wamp.MessagePack)
		events := make(chan *wamptest.Message, 10)
		if _, err := listener.Subscribe("t", func(m *wamptest.Message) { events <- m }); err != nil {
			t.Fatal(err)
		}
		for _, c := range []struct {
			kind, header, body string
			status             int
			args               []string
		}{
			{"application/json", "Origin: https://other.test", "1", 403, nil},
			{"application/json", binary, "{", 400, nil},
			{"application/cloudevents+avro", binary, "1", 415, nil},
			{batch, binary, `[{"id":"0"}, 1]`, 400, nil},
			{batch, binary, `{}`, 400, nil},
			{batch, binary, `[]`, 204, nil},
			{batch, "Origin: eventgrid.azure.net", ` [{"id":"1"}, {"id":"2"}] `, 204, []string{"[map[id:1]]", "[map[id:2]]"}},
			{"application/vnd.shop+json", binary, `{"a":1}`, 204, []string{"[map[a:1]]"}},
			{"application/json", binary, "", 204, []string{"[<nil>]"}},
			{"text/plain", binary, "paid", 204, []string{"[paid]"}},
			{"application/protobuf", binary, "\x08\xff", 204, []string{"[[8 255]]"}},
		} {
			got := w.Post("publish"+query, c.body, "Content-Type: "+c.kind, c.header, "Ce-Subject: Euro%20%E2%82%AC", "X-Original-URI: "+query)
			if got.Status != c.status {
				t.Fatalf("%+v: the request got %d %s, want %v", c, got.Status, got.Text, c.status)
			}
			for _, want := range c.args {
				m := wamptest.Receive(t, events)
				if headers := fmt.Sprint(m.Kwargs); fmt.Sprint(m.Args) != want || !strings.Contains(headers, "Euro €") || strings.Contains(headers, "whsec_") {
					t.Errorf("%+v: the event has %v %s, want %v with the decoded subject and no secret", c, m.Args, headers, want)
				}
			}
		}
		if got := w.Post("publish/t?webhook", "[{}]", "Content-Type: "+batch); got.Status != 403 {
			t.Errorf("a batch without the permission got status %d, want 403", got.Status)
		}
		if h := w.Send("OPTIONS", "publish"+query, "", "WebHook-Request-Origin: a.test").Header; h.Get("WebHook-Allowed-Origin") != "a.test" || h.Get("WebHook-Allowed-Rate") == "" {
			t.Errorf("the handshake is answered with %v, want WebHook-Allowed-Origin a.test and a WebHook-Allowed-Rate", h)
		}

		if _, err := listener.Register("t", nil, func(m *wamptest.Message) { listener.Yield(m, m.Args...) }); err != nil {
			t.Fatal(err)
		}
		if got := w.Post("call"+query, "paid", binary, "Content-Type: text/plain"); got.Header.Get("Ce-Type") != "t.result" || !strings.Contains(got.Text, `["paid"]`) {
			t.Errorf("the call returned %v %s, want Ce-Type t.result and [\"paid\"]", got.Header, got.Text)
		}
		if got := w.Post("call"+query, "", binary); got.Status != 204 {
			t.Errorf("a call with an empty result got %d %s, want 204", got.Status, got.Text)
		}
	})
}

func TestStoppingRouterClosesTheConnectionOfASender(t *testing.T) {
	t.Parallel()
	for status, result := range map[int]any{http.StatusOK: 1, http.StatusNoContent: nil} {
		routertest.Run(t, routertest.Config{Replicas: 2, Documents: openHTTPRealm}, func(t *testing.T, c *routertest.Cluster) {
			drains := make(chan (<-chan struct{}), 1)
			suite.Provide(t, c.Join(1), "t", func(*wamptest.Message) any {
				drains <- c.Drain(0)
				time.Sleep(time.Second)
				return result
			})
			request, err := http.NewRequestWithContext(t.Context(), http.MethodPost, "http://"+c.Address(0)+"/realm1/call/t?webhook", nil)
			if err != nil {
				t.Fatal(err)
			}
			request.Header.Set("Ce-Specversion", "1.0")
			response, err := (&http.Transport{DialContext: c.NetDial}).RoundTrip(request)
			if err != nil {
				t.Fatal(err)
			}
			defer response.Body.Close()
			if response.StatusCode != status || !response.Close {
				t.Errorf("got %s, closed: %v; want %d, closed", response.Status, response.Close, status)
			}
			exited := <-drains
			<-exited
		})
	}
}
