package compat_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// The expected values in this file are what Crossbar.io 26.1 answered.

const bridgedRealm = `
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: moved}
spec:
  clusterRef: {name: dev}
  realm: realm1
  dialect: Crossbar
  http: {}
  anonymous: {role: all}
  eventHistory: [{uri: app.stored}]
  authenticators: [{methods: [wampcra], procedure: app.login}]
  roles:
  - {name: all, permissions: [{uri: "", match: prefix, allow: [call, register, publish, subscribe]}]}
  - {name: service, permissions: [{uri: app., match: prefix, allow: [register]}]}
  - {name: asked, authorizer: {procedure: app.may}}
`

// wantFields fails the test unless got contains all fields of the JSON value want, including nested ones.
func wantFields(t *testing.T, got any, want string) {
	t.Helper()
	var wanted any
	if err := json.Unmarshal([]byte(want), &wanted); err != nil {
		t.Fatal(err)
	}
	if !hasFields(got, wanted) {
		t.Errorf("value = %v, want one with the fields %s", got, want)
	}
}

func hasFields(got, want any) bool {
	switch want := want.(type) {
	case []any:
		list, ok := got.([]any)
		return ok && slices.EqualFunc(list, want, hasFields)
	case map[string]any:
		fields, ok := got.(map[string]any)
		for key, value := range want {
			field, has := fields[key]
			ok = ok && has && hasFields(field, value)
		}
		return ok
	}
	return got == want
}

func TestCrossbarSessions(t *testing.T) {
	t.Parallel()
	r := suite.Start(t, 1, suite.Documents(t, bridgedRealm)).Routers[0]
	watcher := wamptest.Join(t, suite.WebSocket(r), "realm1", wamp.JSON)
	joined := watcher.Listen("wamp.session.on_join", nil)
	dialer := transport.Dialer{Header: http.Header{"X-Forwarded-For": {"203.0.113.9"}, "Cookie": {"id=private"}}}
	conn, err := dialer.Dial(t.Context(), suite.WebSocket(r), wamp.JSON)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Abort()
	c, err := wamptest.LogIn(t, conn, "realm1", &wamptest.Login{})
	if err != nil {
		t.Fatal(err)
	}
	wantFields(t, c.Welcome, `{"authextra": {}}`)
	details := wamptest.Receive(t, joined).Args
	wantFields(t, details, `[{"realm": "realm1", "authextra": {}, "transport": {"channel_type": "tcp", "channel_framing": "websocket",
		"is_secure": false, "websocket_protocol": "wamp.2.json", "http_headers_received": {"x-forwarded-for": "203.0.113.9"}}}]`)
	if text := fmt.Sprint(details); strings.Contains(text, "private") || !strings.Contains(text, "peer:tcp4:127.0.0.1:") {
		t.Errorf("on_join has %s, want a tcp4 peer and no private data", text)
	}
	if err := c.Send(&wamp.Message{Type: wamp.Goodbye, URI: wamp.CloseRealm}); err != nil {
		t.Fatal(err)
	}
	wantFields(t, c.End().URI, `"wamp.close.normal"`)

	victim, wills := wamptest.Join(t, suite.WebSocket(r), "realm1", wamp.JSON), watcher.Listen("app.gone", nil)
	_, err = victim.Call("wamp.session.flush_testaments", "never")
	wantFields(t, wamptest.URI(err), `"wamp.error.testament_error"`)
	added := wamptest.Receive(t, victim.StartCall("wamp.session.add_testament", "app.gone", []any{}, map[string]any{}))
	wantFields(t, wamptest.Receive(t, watcher.StartCall("wamp.session.kill", victim.ID)).Args, `[null]`)
	wantFields(t, victim.End().URI, `"wamp.close.normal"`)
	if id := wamptest.Receive(t, wills).Publication; !slices.Equal(added.Args, []any{int64(id)}) {
		t.Errorf("add_testament returned %v, want the publication ID %d", added.Args, id)
	}
}

func TestCrossbarAuthenticatorsAndAuthorizers(t *testing.T) {
	t.Parallel()
	dev := suite.Start(t, 1, suite.Documents(t, bridgedRealm))
	backend, asked, revoked := suite.Join(t, dev, 0), make(chan *wamptest.Message, 10), make(chan *wamptest.Message, 1)
	backend.On(wamp.Unregistered, func(m *wamptest.Message) { revoked <- m })
	for _, procedure := range []string{"app.login", "app.may", "app.work"} {
		if _, err := backend.Register(procedure, nil, func(m *wamptest.Message) {
			asked <- m
			backend.Yield(m, map[string]any{"role": m.Args[1], "secret": "s"}) // This answer is valid for an authenticator, but not for an authorizer.
		}); err != nil {
			t.Fatal(err)
		}
	}
	logIn := func(role, refusal string) *wamptest.Client {
		c, err := wamptest.LogIn(t, suite.Dial(t, dev.Routers[0], wamp.JSON), "realm1", wamptest.WithCRA(role, "s"))
		if wamptest.URI(err) != refusal {
			t.Fatalf("login as %s: got error %v, want %q", role, err, refusal)
		}
		wantFields(t, wamptest.Receive(t, asked).Args[2], `{"authid": "`+role+`", "authrole": null, "transport": {"is_server": true}}`)
		return c
	}
	logIn("unknown", wamp.ErrNoSuchRole)
	_, err := logIn("asked", "").Publish("app.news", nil)
	wantFields(t, wamptest.URI(err), `"wamp.error.authorization_failed"`)
	wantFields(t, wamptest.Receive(t, asked).Args, `[{"authextra": {}, "transport": {"channel_type": "tcp"}}, "app.news", "publish", {"acknowledge": true}]`)
	if _, err := logIn("service", "").Register("app.work", map[string]any{"force_reregister": true}, nil); err != nil {
		t.Fatal(err)
	}
	wantFields(t, wamptest.Details(wamptest.Receive(t, revoked)), `{"reason": "wamp.error.unregistered"}`)
}

func TestCrossbarHistory(t *testing.T) {
	t.Parallel()
	c := wamptest.Join(t, suite.WebSocket(suite.Start(t, 1, suite.Documents(t, bridgedRealm)).Routers[0]), "realm1", wamp.JSON)
	wamptest.Receive(t, c.Start(&wamp.Message{
		Type: wamp.Publish, URI: "app.stored", Payload: wamp.Payload{Format: wamp.JSON, Args: []byte(`"\u0000AQID"`)},
		Dict: wamp.MustDict(wamp.JSON, map[string]any{"acknowledge": true, "enc_algo": "cryptobox"}),
	}))
	history := func(topic string) *wamptest.Message {
		id := wamptest.Receive(t, c.StartSubscribe(topic, nil, nil)).ID
		return wamptest.Receive(t, c.StartCall("wamp.subscription.get_events", id))
	}
	wantFields(t, history("app.stored").Args, `[[{"topic": "app.stored", "args": null, "kwargs": null}]]`)
	wantFields(t, history("app.other").URI, `"wamp.error.history_unavailable"`)
}

func TestCrossbarBridgeBodies(t *testing.T) {
	t.Parallel()
	dev := suite.Start(t, 1, suite.Documents(t, bridgedRealm))
	c, w := suite.Join(t, dev, 0), suite.NewWeb(t, dev.Routers[0], "realm1")
	events := c.Listen("app.news", nil)
	publish := func(path, body, contentType string, status int) []any {
		t.Helper()
		if got := w.Post(path, body, "Content-Type: "+contentType); got.Status != status || got.Err() != "" {
			t.Fatalf("POST of %s returned %d %s, want status %d and no error", body, got.Status, got.Text, status)
		}
		return wamptest.Receive(t, events).Args
	}
	w.Post("publish", `{"topic": "app.news", "args": ["private"], "options": {"exclude_authrole": "all"}}`)
	for _, field := range []string{
		`"kwargs": []`, `"options": [ ]`, `"args": {}`, `"args": ""`, `"args": 0`, `"kwargs": false`, `"sent": 1`,
		`"options": {"eligible_authrole": "all"}`, fmt.Sprintf(`"options": {"eligible": %d}`, c.ID),
	} {
		if args := publish("publish", `{"topic": "app.news", `+field+`}`, "application/json; utf-8", 200); len(args) > 0 {
			t.Errorf("publishing with %s: the event has the arguments %v, want none", field, args)
		}
	}
	for contentType, body := range map[string]string{
		"application/json": "{", "text/plain": "", "application/xml": "<ü/>", "application/x-www-form-urlencoded": "a=1",
	} {
		wantFields(t, publish("publish/app.news?webhook&format=crossbar", body, contentType, 202),
			fmt.Sprintf(`[{"body": %q, "headers": {"Content-Type": [%q]}}]`, body, contentType))
		wantFields(t, publish("publish/app.news?webhook", body, contentType, 200), fmt.Sprintf("[%q]", body))
	}
	if got := w.Post("publish/app.news?webhook&format=crossbar", "\xff"); got.Status != 400 {
		t.Errorf("a body that is not UTF-8 gets %d, want 400", got.Status)
	}
}

func TestCrossbarMetaArguments(t *testing.T) {
	t.Parallel()
	dev := suite.Start(t, 1, suite.Documents(t, bridgedRealm))
	c, victim := suite.Join(t, dev, 0), suite.Join(t, dev, 0)
	call := func(procedure string, args ...any) *wamptest.Message {
		return wamptest.Receive(t, c.StartCall("wamp."+procedure, args...))
	}
	registration, err := c.Register("app..work", map[string]any{"match": "wildcard"}, nil)
	if err != nil {
		t.Fatal(err)
	}
	subscription := wamptest.Receive(t, c.StartSubscribe("app..news", map[string]any{"match": "wildcard"}, nil)).ID
	for _, procedure := range []string{"registration.lookup", "registration.match", "subscription.lookup", "subscription.match"} {
		for _, text := range []string{"a b", "app.", ""} {
			wantFields(t, call(procedure, text).Args, `[null]`)
		}
	}
	wantFields(t, call("registration.remove_callee", registration, victim.ID).URI, `"wamp.error.no_such_registration"`)
	wantFields(t, call("subscription.remove_subscriber", subscription, victim.ID).URI, `"wamp.error.no_such_subscription"`)
	wantFields(t, call("subscription.remove_subscriber", subscription, 12345).URI, `"wamp.error.no_such_session"`)
	wantFields(t, call("session.kill", victim.ID, "go away").Args, `[null]`)
	// Crossbar.io sends the text "go away" as the GOODBYE reason, which violates the protocol. This router sends it as the
	// message.
	wantFields(t, wamptest.Details(victim.End()), `{"message": "go away"}`)
}

// Subscribers receive a webhook's signature headers, so that they can verify the kinds of signature that Crossbar.io does not
// support.
func TestCrossbarWebhookSignatures(t *testing.T) {
	t.Parallel()
	dev := suite.Start(t, 1, suite.Documents(t, bridgedRealm))
	events, w := suite.Join(t, dev, 0).Listen("app.news", nil), suite.NewWeb(t, dev.Routers[0], "realm1")
	headers := []string{"X-Gitlab-Token: proof", "Stripe-Signature: proof", "X-Hub-Signature: proof", "Cookie: id=private"}
	w.Post("publish/app.news?webhook&format=crossbar", "{}", headers...)
	event := wamptest.Receive(t, events)
	wantFields(t, event.Args, `[{"headers": {"X-Gitlab-Token": ["proof"], "Stripe-Signature": ["proof"], "X-Hub-Signature": ["proof"]}}]`)
	w.Post("publish/app.news?webhook", "{}", headers...)
	if other := wamptest.Receive(t, events); strings.Contains(fmt.Sprint(other.Kwargs), "proof") || strings.Contains(fmt.Sprint(event.Args), "private") {
		t.Errorf("secrets are passed on: %v, %v", event.Args, other.Kwargs)
	}
}

func TestCrossbarTimeout(t *testing.T) {
	t.Parallel()
	dev := suite.Start(t, 1, suite.Documents(t, bridgedRealm))
	c := suite.Join(t, dev, 0)
	if _, err := suite.Join(t, dev, 0).Register("app.slow", nil, func(*wamptest.Message) {}); err != nil {
		t.Fatal(err)
	}
	_, reply := c.StartOptions("app.slow", map[string]any{"timeout": 1}, nil)
	if got := suite.NewWeb(t, dev.Routers[0], "realm1").Post("call/app.slow", `{"options": {"timeout": 1}}`); got.Status != http.StatusGatewayTimeout {
		t.Errorf("an HTTP request gets %d %s, want status 504", got.Status, got.Text)
	}
	_, err := c.Await(reply)
	wantFields(t, wamptest.URI(err), `"wamp.error.canceled"`)
}
