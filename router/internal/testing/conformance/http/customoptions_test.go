package http_test

import (
	"bufio"
	"net/http"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func TestHTTPPublisherSendsCustomOptions(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{Documents: openHTTPRealm}, func(t *testing.T, c *routertest.Cluster) {
		events := c.Join(0).Listen("com.news", nil)
		reply := virtualWeb(t, c, routertest.Realm).Post("publish/com.news", `{"args": [1], "options": {"_request_id": "r-42"}}`)
		if reply.Status != http.StatusOK {
			t.Fatalf("the publication is answered with %d %s, want 200", reply.Status, reply.Text)
		}
		if details := wamptest.Details(wamptest.Receive(t, events)); details["_request_id"] != "r-42" {
			t.Errorf("the event has the details %v, want the request id", details)
		}
	})
}

func TestServerSentEventsHaveCustomOptions(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{Documents: openHTTPRealm}, func(t *testing.T, c *routertest.Cluster) {
		publisher := c.Join(0)
		publish := func() {
			if _, err := publisher.Publish("com.news", map[string]any{"retain": true, "_request_id": "r-42"}, 1); err != nil {
				t.Fatal(err)
			}
		}
		publish()
		web := virtualWeb(t, c, routertest.Realm)
		response, err := web.Client.Get(web.Base + "events/com.news?get_retained=true")
		if err != nil {
			t.Fatal(err)
		}
		defer response.Body.Close()
		publish()
		lines := bufio.NewScanner(response.Body)
		for _, want := range []string{
			`data: {"topic":"com.news","args":[1],"kwargs":{},"details":{"retained":true,"_request_id":"r-42"}}`,
			`data: {"topic":"com.news","args":[1],"kwargs":{},"details":{"_request_id":"r-42"}}`,
		} {
			got := ""
			for !strings.HasPrefix(got, "data: ") && lines.Scan() {
				got = lines.Text()
			}
			if got != want {
				t.Errorf("the stream has %s, want %s", got, want)
			}
		}
	})
}

func TestWebhooksGetNoCustomOptions(t *testing.T) {
	t.Parallel()
	suite.Declared(t, "", func(t *testing.T, dev *router.Dev, rewrite func(string)) {
		backend := newHTTPBackend(t)
		rewrite(loopbackEgress + webhookRealm(backend))
		publisher := wamptest.Join(t, suite.RawSocket(dev.Routers[0]), "shop", wamp.MessagePack)
		if _, err := publisher.Publish("com.example.paid", map[string]any{"_request_id": "r-42"}, 1); err != nil {
			t.Fatal(err)
		}
		request := backend.next()
		if want := `{"topic":"com.example.paid","args":[1],"kwargs":{}}`; request.body != want {
			t.Errorf("the webhook got %s, want %s", request.body, want)
		}
		request.answer(http.StatusOK, "")
	})
}
