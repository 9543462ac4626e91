package http_test

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// loopbackEgress allows requests to the tests' servers, and declares the Secret for those requests.
const loopbackEgress = `
apiVersion: wamp-operator.io/v1alpha1
kind: WampCluster
metadata: {name: dev}
spec: {egress: {allow: [{host: 127.0.0.1}]}}
---
apiVersion: v1
kind: Secret
metadata: {name: backend}
stringData: {token: "Bearer abc\n", signing: whsec_a2V5}
---
`

// httpBackend is an HTTP server whose requests the test answers one by one.
type httpBackend struct {
	*httptest.Server
	t        *testing.T
	requests chan *backendRequest
}

type backendRequest struct {
	*http.Request
	body    string
	respond chan func(http.ResponseWriter)
}

func newHTTPBackend(t *testing.T) *httpBackend {
	b := &httpBackend{t: t, requests: make(chan *backendRequest, 100)}
	b.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		got := &backendRequest{r, string(body), make(chan func(http.ResponseWriter), 1)}
		b.requests <- got
		select {
		case respond := <-got.respond:
			respond(w)
		case <-r.Context().Done():
		case <-t.Context().Done():
		}
	}))
	t.Cleanup(b.Close)
	return b
}

// target returns the YAML fields that send signed requests to the backend, with an Authorization header from a Secret.
func (b *httpBackend) target() string {
	return `url: "` + b.URL + `/v1/", signingSecretRef: {name: backend, key: signing}, headers: [{name: authorization, secretRef: {name: backend, key: token}}]`
}

// next returns the next request, and checks its credentials.
func (b *httpBackend) next() *backendRequest {
	b.t.Helper()
	select {
	case r := <-b.requests:
		mac := hmac.New(sha256.New, []byte("key"))
		fmt.Fprintf(mac, "%s.%s.%s", r.id(), r.Header.Get("Webhook-Timestamp"), r.body)
		if r.Header.Get("Webhook-Signature") != "v1,"+base64.StdEncoding.EncodeToString(mac.Sum(nil)) || r.Header.Get("Authorization") != "Bearer abc" {
			b.t.Errorf("wrong credentials in %v", r.Header)
		}
		return r
	case <-time.After(suite.Patience):
		b.t.Fatal("no request arrived")
		return nil
	}
}

func (r *backendRequest) id() string { return r.Header.Get("Webhook-Id") }

// retryLater stands for the status 503 with the header Retry-After.
const retryLater = -http.StatusServiceUnavailable

// answer sends the response. Status 0 aborts the connection instead.
func (r *backendRequest) answer(status int, body string) {
	r.respond <- func(w http.ResponseWriter) {
		if status == 0 {
			panic(http.ErrAbortHandler)
		}
		if status == retryLater {
			w.Header().Set("Retry-After", "0")
			status = http.StatusServiceUnavailable
		}
		w.WriteHeader(status)
		fmt.Fprint(w, body)
	}
}

// stopInBackground drains and closes a replica. It returns when the sessions have ended. The returned channel is closed when
// the replica has stopped.
func stopInBackground(t *testing.T, r *router.Router) <-chan struct{} {
	witness, stopped := wamptest.Join(t, suite.RawSocket(r), "realm1", wamp.JSON), make(chan struct{})
	go func() {
		defer close(stopped)
		ctx, cancel := context.WithTimeout(t.Context(), suite.Patience)
		defer cancel()
		r.Drain(ctx)
		r.Close()
	}()
	witness.End()
	return stopped
}

func webhookRealm(b *httpBackend) string {
	return `
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: shop}
spec:
  clusterRef: {name: dev}
  realm: shop
  http: {}
  anonymous: {role: guest}
  roles: [{name: guest, permissions: [{uri: "", match: prefix, allow: [call, publish, subscribe, disclose]}]}]
  webhooks: [{name: orders, uri: com.example., match: prefix, ` + b.target() + "}]\n"
}

func TestOutgoingWebhooks(t *testing.T) {
	t.Parallel()
	suite.Declared(t, "", func(t *testing.T, dev *router.Dev, rewrite func(string)) {
		b := newHTTPBackend(t)
		rewrite(webhookRealm(b))
		var clients []*wamptest.Client
		for _, r := range dev.Routers {
			c := wamptest.Join(t, suite.RawSocket(r), "shop", wamp.MessagePack)
			c.Listen("com.example.paid", nil) // With a subscriber, every replica gets the events and could send a duplicate.
			clients = append(clients, c)
		}
		publish := func(i int, topic string, options map[string]any) string {
			t.Helper()
			id, err := clients[i].Publish(topic, options, "ü", i)
			if err != nil {
				t.Fatal(err)
			}
			return fmt.Sprint(id)
		}
		expect := func(id, part string, status int) {
			t.Helper()
			r := b.next()
			if id != "" && r.id() != id || !strings.Contains(r.body, part) {
				t.Fatalf("the webhook got ID %s and the body %s, want ID %s and a body with %s", r.id(), r.body, id, part)
			}
			r.answer(status, "")
		}

		// An event waits until the webhook's host is allowed. A failed delivery is repeated with the same ID.
		id := publish(0, "com.example.paid", nil)
		if w := dev.Routers[0].State().Documents.Warnings; !strings.Contains(w, "webhook orders") || !strings.Contains(w, "spec.egress.allow") {
			t.Errorf("the warnings are %q, want them to name the webhook and spec.egress.allow", w)
		}
		suite.Metric(t, dev.Routers[0], `wamp_router_webhook_queued_events{realm="shop",webhook="orders"} 1`)
		rewrite(loopbackEgress + webhookRealm(b))
		for _, status := range []int{500, 200} {
			expect(id, `{"topic":"com.example.paid","args":["ü",0],"kwargs":{}}`, status)
		}
		suite.Metric(t, dev.Routers[0], `wamp_router_webhook_events_total{outcome="delivered",realm="shop",webhook="orders"} 1`)

		// Each replica delivers in order, so a duplicate or a wrongly sent event would arrive before the expected one.
		for i, r := range dev.Routers {
			publish(i, "org.other", nil)
			publish(i, "com.example.paid", map[string]any{"eligible_authrole": []any{"guest"}})
			expect(publish(i, "com.example.paid", map[string]any{"disclose_me": true}), `"publisher_authrole":"guest"`, 200)
			suite.NewWeb(t, r, "shop").Post("publish/com.example.paid", `["by HTTP"]`)
			expect("", "by HTTP", 200)
		}

		// A drain sends what is queued, including the testaments of the sessions that it ends.
		if _, err := clients[0].Call("wamp.session.add_testament", "com.example.gone", []any{}, map[string]any{}); err != nil {
			t.Fatal(err)
		}
		id = publish(0, "com.example.paid", nil)
		stopped := stopInBackground(t, dev.Routers[0])
		expect(id, "paid", 503)
		expect(id, "paid", 200)
		expect("", "com.example.gone", 200)
		<-stopped
	})
}

func TestNextOwnerOfARealmGetsNoQueuedWebhookEvent(t *testing.T) {
	t.Parallel()
	ofShop, ofLab := newHTTPBackend(t), newHTTPBackend(t)
	owned := func(namespace string, b *httpBackend) string {
		return loopbackEgress + strings.Replace(webhookRealm(b), "{name: shop}", "{name: shop, namespace: "+namespace+"}", 1)
	}
	served := suite.Serve(t, owned("shop", ofShop))
	publish := func(arg string) {
		must.Value(must.Value(served.Join("shop")).Publish("com.example.paid", nil, arg))
	}
	publish("sent")
	publish("queued")
	sent := ofShop.next()

	served.Rewrite(owned("lab", ofLab))
	sent.answer(http.StatusOK, "")
	publish("sample")
	if got := ofLab.next().body; !strings.Contains(got, "sample") {
		t.Errorf("the next owner's webhook got %s, want its own event", got)
	}
}

func TestStoppingRouterHandsOverWebhookEvents(t *testing.T) {
	t.Parallel()
	var receiverIsUp atomic.Bool
	const events = 3
	delivered := make(chan string, 10*events)
	receiver := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !receiverIsUp.Load() {
			w.Header().Set("Retry-After", "1")
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		}
		body, _ := io.ReadAll(r.Body)
		delivered <- r.Header.Get("Webhook-Id") + " " + string(body)
	}))
	t.Cleanup(receiver.Close)
	dev := suite.Start(t, 2, suite.Documents(t, loopbackEgress+webhookRealm(&httpBackend{Server: receiver})))
	publisher := wamptest.Join(t, suite.RawSocket(dev.Routers[0]), "shop", wamp.CBOR)
	var want []string
	for i := range events {
		id, err := publisher.Publish("com.example.paid", nil, i)
		if err != nil {
			t.Fatal(err)
		}
		want = append(want, fmt.Sprintf(`%d {"topic":"com.example.paid","args":[%d],"kwargs":{}}`, id, i))
	}
	ctx, cancel := context.WithTimeout(t.Context(), suite.Patience)
	defer cancel()
	dev.Routers[0].Drain(ctx)
	dev.Routers[0].Close()
	receiverIsUp.Store(true)
	for _, event := range want {
		select {
		case got := <-delivered:
			if got != event {
				t.Errorf("the receiver got %s, want %s", got, event)
			}
		case <-time.After(suite.Patience):
			t.Fatalf("the receiver did not get %s", event)
		}
	}
}

// When a replica is killed, each other replica sends its sessions' testaments to the webhook, with the same ID.
func TestWebhookGetsTestamentOfKilledReplica(t *testing.T) {
	t.Parallel()
	b := newHTTPBackend(t)
	replicas := suite.Processes(t, 3, loopbackEgress, webhookRealm(b))
	c := wamptest.Join(t, replicas[0].Address, "shop", wamp.JSON)
	if _, err := c.Call("wamp.session.add_testament", "com.example.gone", []any{}, map[string]any{}); err != nil {
		t.Fatal(err)
	}
	c.Listen("org.other", nil) // Once this subscription is confirmed, all replicas also know the testament.
	if err := replicas[0].Kill(); err != nil {
		t.Fatal(err)
	}
	if first, second := b.next(), b.next(); first.id() != second.id() || !strings.Contains(first.body, "com.example.gone") {
		t.Errorf("the webhook got %s %s and %s %s, want the testament twice with the same ID", first.id(), first.body, second.id(), second.body)
	}
}
