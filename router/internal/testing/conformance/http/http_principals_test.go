package http_test

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"io"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// webRealm declares principals that log in with a ticket, with signed requests, or with either. It admits no anonymous clients.
const webRealm = `
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: web}
spec:
  clusterRef: {name: dev}
  realm: com.example.web
  http: {}
  principals:
  - {authid: ann, role: user, ticket: {secretRef: {name: web, key: ann}}}
  - {authid: bazapp, role: reader, wampcra: {secretRef: {name: web, key: app}}}
  - {authid: ben, role: asked, ticket: {secretRef: {name: web, key: ben}}}
  - {authid: callee, role: callee, ticket: {secretRef: {name: web, key: callee}}}
  roles:
  - name: user
    trustLevel: 7
    permissions: [{uri: com.example., match: prefix, allow: [call, publish, disclose]}]
  - name: reader
    permissions: [{uri: com.example.add, allow: [call], disclose: Always}]
  - name: asked
    authorizer: {procedure: com.example.authorize}
  - name: callee
    permissions: [{uri: com.example., match: prefix, allow: [register, subscribe]}]
---
apiVersion: v1
kind: Secret
metadata: {name: web}
stringData: {ann: "ticket of ann", ben: "ticket of ben", app: foobar, callee: "ticket of callee"}
---
`

// signed returns the query of a request that is signed as Crossbar.io's documentation says.
func signed(key, secret, body string, at time.Time) url.Values {
	q := url.Values{"key": {key}, "timestamp": {at.UTC().Format("2006-01-02T15:04:05.000Z")}, "seq": {"1"}, "nonce": {"4711"}}
	h := hmac.New(sha256.New, []byte(secret))
	_, _ = io.WriteString(h, key+q.Get("timestamp")+"1"+"4711"+body)
	q.Set("signature", base64.URLEncoding.EncodeToString(h.Sum(nil)))
	return q
}

// An HTTP request has the permissions of its principal. Callees see the principal's authid as they see that of a WAMP client.
func TestPrincipalsOfRequests(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "realm.yaml")
	if err := os.WriteFile(file, []byte(webRealm), 0o600); err != nil {
		t.Fatal(err)
	}
	dev := suite.Start(t, 3, func(c *router.DevConfig) { c.Documents, c.PromptRefusals = []string{file}, true })
	c, err := wamptest.LogIn(t, suite.Dial(t, dev.Routers[1], wamp.MessagePack), "com.example.web", wamptest.WithTicket("callee", "ticket of callee"))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := c.Register("com.example.add", nil, func(m *wamptest.Message) {
		d := wamptest.Details(m)
		c.Yield(m, d["caller_authid"], d["trustlevel"])
	}); err != nil {
		t.Fatal(err)
	}
	if _, err := c.Register("com.example.authorize", nil, func(m *wamptest.Message) {
		options, _ := m.Args[3].(map[string]any)
		c.Yield(m, map[string]any{"allow": options["timeout"] != nil, "disclose": true})
	}); err != nil {
		t.Fatal(err)
	}
	w := suite.NewWeb(t, dev.Routers[0], "com.example.web")
	basic := func(name, ticket string) string {
		return "Authorization: Basic " + base64.StdEncoding.EncodeToString([]byte(name+":"+ticket))
	}
	const path = "call/com.example.add"
	wantReply(t, w.Post(path, "", basic("ann", "ticket of ann")), 200, `{"args": [null, 7]}`)
	wantReply(t, w.Post(path, `{"options": {"disclose_me": true}}`, "Authorization: Bearer ticket of ann"), 200, `{"args": ["ann", 7]}`)
	wantReply(t, w.Post(path, `{"options": {"timeout": 60000}}`, basic("ben", "ticket of ben")), 200, `{"args": ["ben", null]}`)
	if r := w.Post(path, "", basic("ben", "ticket of ben")); r.Status != 403 {
		t.Errorf("a call that the authorizer refuses is answered with %d %s, want 403", r.Status, r.Text)
	}
	body := `{"procedure":"com.example.add","args":[1,2]}`
	wantReply(t, w.Post("call?"+signed("bazapp", "foobar", body, time.Now()).Encode(), body), 200, `{"args": ["bazapp", null]}`)

	for name, r := range map[string]*suite.Reply{
		"no credentials":  w.Post(path, ""),
		"wrong ticket":    w.Post(path, "", basic("ann", "ticket of callee")),
		"unknown name":    w.Post(path, "", basic("eve", "ticket of ann")),
		"unknown ticket":  w.Post(path, "", "Authorization: Bearer ticket of eve"),
		"wrong signature": w.Post("call?"+signed("bazapp", "foobar2", body, time.Now()).Encode(), body),
		"unknown key":     w.Post("call?"+signed("spamapp", "foobar", body, time.Now()).Encode(), body),
		"changed body":    w.Post("call?"+signed("bazapp", "foobar", body, time.Now()).Encode(), body+" "),
	} {
		if r.Status != 401 || r.Header.Get("WWW-Authenticate") == "" {
			t.Errorf("%s: the request got %d %s, want 401 with WWW-Authenticate", name, r.Status, r.Text)
		}
	}
	ofPage := w.Post(path, "", "Sec-Fetch-Mode: cors").Header.Values("WWW-Authenticate")
	if len(ofPage) != 1 || strings.HasPrefix(ofPage[0], "Basic") {
		t.Errorf("a browser would ask for a password because of %q", ofPage)
	}
	for _, field := range []string{"key", "timestamp", "seq", "nonce", "signature"} {
		q := signed("bazapp", "foobar", body, time.Now())
		q.Del(field)
		if r := w.Post("call?"+q.Encode(), body); r.Status != 400 || !strings.Contains(r.Text, field) {
			t.Errorf("a signed request without %s got %d %s, want 400 that names the field", field, r.Status, r.Text)
		}
		if field == "key" || field == "signature" {
			continue
		}
		q.Set(field, "nonsense")
		if r := w.Post("call?"+q.Encode(), body); r.Status != 400 || !strings.Contains(r.Text, field) {
			t.Errorf("a signed request with a wrong %s got %d %s, want 400 that names the field", field, r.Status, r.Text)
		}
	}
	if r := w.Post("call?"+signed("bazapp", "foobar", body, time.Now().Add(-time.Hour)).Encode(), body); r.Status != 400 {
		t.Errorf("an old request is answered with %d %s, want 400", r.Status, r.Text)
	}
	if r := w.Post("publish?"+signed("bazapp", "foobar", `{"topic":"com.example.add"}`, time.Now()).Encode(), `{"topic":"com.example.add"}`); r.Err() != wamp.ErrNotAuthorized {
		t.Errorf("a publication without permission is answered with %d %s, want %v", r.Status, r.Text, wamp.ErrNotAuthorized)
	}
	if r := w.Post("call/com.other", "", basic("ann", "ticket of ann")); r.Status != 403 || r.Err() != wamp.ErrNotAuthorized {
		t.Errorf("a call without permission is answered with %d %s, want 403 with not_authorized", r.Status, r.Text)
	}
	suite.Metric(t, dev.Routers[0], `wamp_router_authentications_total{method="wampcra",realm="com.example.web",result="denied"} 3`)
	suite.Metric(t, dev.Routers[0], `wamp_router_sessions{realm="com.example.web"} 0`)
}

// A webhook becomes an event with its payload and headers. It is published with the role of the principal that signed it.
func TestWebhooks(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "realm.yaml")
	hooks := strings.Replace(webRealm, "role: reader, wampcra: {secretRef: {name: web, key: app}}", `role: user, http: {signatures: [
      {scheme: GitHub, action: publish, uri: com.example.push, secretRef: {name: web, key: app}},
      {scheme: GitHub, action: publish, uri: com.other, secretRef: {name: web, key: app}}]}`, 1)
	if err := os.WriteFile(file, []byte(hooks), 0o600); err != nil {
		t.Fatal(err)
	}
	dev := suite.Start(t, 1, func(c *router.DevConfig) { c.Documents, c.PromptRefusals = []string{file}, true })
	c, err := wamptest.LogIn(t, suite.Dial(t, dev.Routers[0], wamp.MessagePack), "com.example.web", wamptest.WithTicket("callee", "ticket of callee"))
	if err != nil {
		t.Fatal(err)
	}
	events := c.Listen("com.example.push", nil)
	w := suite.NewWeb(t, dev.Routers[0], "com.example.web")
	const body = `{"ref": "refs/heads/main"}`
	mac := hmac.New(sha256.New, []byte("foobar"))
	_, _ = io.WriteString(mac, body)
	signature := fmt.Sprintf("X-Hub-Signature-256: sha256=%x", mac.Sum(nil))
	if r := w.Post("publish/com.example.push?webhook=bazapp", body, signature, "X-GitHub-Event: push"); r.Status != 200 {
		t.Fatalf("a webhook is answered with %d %s, want 200", r.Status, r.Text)
	}
	m := wamptest.Receive(t, events)
	headers, _ := m.Kwargs["headers"].(map[string]any)
	if len(m.Args) != 1 || m.Args[0].(map[string]any)["ref"] != "refs/heads/main" || headers["x-github-event"] != "push" || headers["x-hub-signature-256"] != nil {
		t.Errorf("the event has %v %v, want the webhook's body and headers without the signature", m.Args, m.Kwargs)
	}
	event := w.Post("publish/com.example.push?webhook", `{"specversion": "1.0"}`, "Authorization: Bearer ticket of ann", "Content-Type: application/cloudevents+json")
	if m := wamptest.Receive(t, events); event.Status != 200 || m.Args[0].(map[string]any)["specversion"] != "1.0" {
		t.Errorf("a CloudEvent is answered with %d %s and has %v, want 200 and specversion 1.0", event.Status, event.Text, m.Args)
	}
	form := w.Post("publish/com.example.push?webhook", "payload=%7B%7D", "Authorization: Bearer ticket of ann", "Content-Type: application/x-www-form-urlencoded")
	if form.Status != 400 || !strings.Contains(form.Text, "choose application/json as its content type") {
		t.Errorf("a form is answered with %d %s, want 400 that recommends application/json", form.Status, form.Text)
	}
	for status, r := range map[int]*suite.Reply{
		401: w.Post("publish/com.example.push?webhook=bazapp", body+" ", signature),
		400: w.Post("publish/com.example.push?webhook=bazapp", body),
		403: w.Post("publish/com.other?webhook=bazapp", body, signature),
	} {
		if r.Status != status {
			t.Errorf("a webhook is answered with %d %s, want %d", r.Status, r.Text, status)
		}
	}
}
