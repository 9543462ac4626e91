package http_test

import (
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func TestTraceContextPassesHTTP(t *testing.T) {
	t.Parallel()
	const parent = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"
	suite.Declared(t, "", func(t *testing.T, dev *router.Dev, rewrite func(string)) {
		b := newHTTPBackend(t)
		rewrite(loopbackEgress + webhookRealm(b) + `---
{apiVersion: v1, kind: Secret, metadata: {name: service}, stringData: {url: "` + b.URL + `/hidden"}}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata: {name: p}
spec: {clusterRef: {name: dev}, realm: shop, uri: p, invoke: random, hold: 1m, http: {urlSecretRef: {name: service, key: url},
  signingSecretRef: {name: backend, key: signing}, headers: [{name: authorization, value: Bearer abc}]}}
`)
		expect := func(path, parent, state string) {
			t.Helper()
			r := b.next()
			if r.answer(200, ""); r.URL.Path != path || r.Header.Get("Traceparent") != parent || r.Header.Get("Tracestate") != state {
				t.Errorf("%s with %v, want %s with %q and %q", r.URL, r.Header, path, parent, state)
			}
		}
		w, client := suite.NewWeb(t, dev.Routers[0], "shop"), wamptest.Join(t, suite.RawSocket(dev.Routers[0]), "shop", wamp.CBOR)
		w.Post("publish/com.example.paid", "[]", "traceparent: "+parent, "tracestate: a=1")
		expect("/v1/", parent, "a=1")
		client.StartOptions("p", map[string]any{"_traceparent": parent, "_tracestate": "a=2"}, nil)
		expect("/hidden", parent, "a=2")
		// net/http refuses a header value with a line break. Passing it on would block the webhook's queue.
		if _, err := client.Publish("com.example.paid", map[string]any{"_traceparent": "two\nlines"}); err != nil {
			t.Fatal(err)
		}
		expect("/v1/", "", "")
		if allowed := w.Send("OPTIONS", "call/p", "").Header.Get("Access-Control-Allow-Headers"); !strings.Contains(allowed, "traceparent, tracestate") {
			t.Errorf("Access-Control-Allow-Headers = %s, want traceparent and tracestate among them", allowed)
		}
	})
}
