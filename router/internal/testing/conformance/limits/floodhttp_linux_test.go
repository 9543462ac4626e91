package limits_test

import (
	"bytes"
	"context"
	"fmt"
	"net"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// floodRealms declares a realm that HTTP clients flood, one that admits no client, and one that must stay available.
const floodRealms = `apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: web}
spec:
  clusterRef: {name: dev}
  realm: web
  http: {}
  anonymous: {role: all}
  eventHistory: [{uri: com.stored}]
  roles:
  - name: all
    authorizer: {procedure: com.authorize}
    permissions: [{uri: com., match: prefix, allow: [call, register, publish, subscribe]}]
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: closed}
spec: {clusterRef: {name: dev}, realm: closed, http: {}, roles: [{name: none}]}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: other}
spec:
  clusterRef: {name: dev}
  realm: other
  http: {}
  anonymous: {role: all}
  roles: [{name: all, permissions: [{uri: com., match: prefix, allow: [call, register, publish, subscribe]}]}]
---
`

// httpFlood is a request that many clients send. None reads its answer.
type httpFlood struct {
	name    string
	clients int
	request string
	body    []byte
	missing int    // missing is how many bytes of the body are never sent.
	then    func() // then runs while the clients are connected.
}

// floodByHTTP floods the realms "web" and "closed". The realm "other" must keep its calls, its stream and its retained event.
func floodByHTTP(t *testing.T, r *suite.Process) {
	backend, megabyte := wamptest.Join(t, r.Address, "web", wamp.MessagePack), strings.Repeat("x", 1<<20)
	defer backend.Kill()
	large, invoked := strings.Repeat(megabyte, 4), make(chan *wamptest.Message, 100)
	if _, err := backend.Register("com.large", nil, func(m *wamptest.Message) { invoked <- m }); err != nil {
		t.Fatal(err)
	}
	publish := func(topic string, events int) {
		for range events {
			if _, err := backend.Publish(topic, nil, megabyte); err != nil {
				t.Fatal(err)
			}
		}
	}
	publish("com.stored", 6)
	otherIsServed := otherRealm(t, r)
	spaces := bytes.Repeat([]byte(" "), 9<<20)
	for _, f := range []httpFlood{
		{name: "uploads without credentials", clients: 24, request: "POST /closed/call/com.x?webhook=x", body: spaces, missing: 1},
		{name: "unfinished uploads", clients: 24, request: "POST /web/call/com.x", body: spaces, missing: 1},
		{name: "options for an authorizer", clients: 2, request: "POST /web/call/org.x",
			body: []byte(`{"options":{"x":[` + strings.Repeat(`{"":0},`, 1<<20) + `0]}}`)},
		{name: "unread results", clients: 48, request: "POST /web/call/com.large", then: func() {
			for range 48 {
				backend.Yield(wamptest.Receive(t, invoked), large)
				publish("com.unused", 1) // The acknowledgment shows that the router has read the result.
			}
		}},
		{name: "unread history", clients: 64, request: "GET /web/events/com.stored"},
		{name: "unread events", clients: 64, request: "GET /web/events/com.live", then: func() { publish("com.live", 6) }},
	} {
		t.Log("by HTTP:", f.name)
		hangUp := f.start(t, strings.TrimPrefix(r.Address, "tcp://"))
		time.Sleep(floodStay)
		if f.then != nil {
			f.then()
		}
		otherIsServed()
		hangUp()
		if peak := peak(t, r); peak > floodMemory {
			t.Fatalf("the router used %d MiB, want at most %d", peak>>20, floodMemory>>20)
		}
	}
	t.Logf("by HTTP: %d MiB at most", peak(t, r)>>20)
}

func (f *httpFlood) start(t *testing.T, address string) (hangUp func()) {
	ctx, cancel := context.WithCancel(t.Context())
	var clients sync.WaitGroup
	for range f.clients {
		conn, err := net.Dial("tcp", address)
		if err != nil {
			t.Error(err)
			break
		}
		_ = conn.(*net.TCPConn).SetReadBuffer(4 << 10)
		context.AfterFunc(ctx, func() { _ = conn.Close() })
		clients.Go(func() { // Write errors are ignored, because the router may drop the client.
			_, _ = fmt.Fprintf(conn, "%s HTTP/1.1\r\nHost: %s\r\nX-Hub-Signature-256: sha256=00\r\nLast-Event-ID: 1-1\r\nContent-Length: %d\r\n\r\n",
				f.request, address, len(f.body)+f.missing)
			_, _ = conn.Write(f.body)
		})
	}
	return func() {
		cancel()
		clients.Wait()
	}
}

// otherRealm connects clients to the realm "other", and returns a function that checks that they are still served.
func otherRealm(t *testing.T, r *suite.Process) func() {
	c := wamptest.Join(t, r.Address, "other", wamp.JSON)
	if _, err := c.Register("com.echo", nil, func(m *wamptest.Message) { c.Yield(m, m.Args...) }); err != nil {
		t.Fatal(err)
	}
	retain := func(topic, text string) {
		if _, err := c.Publish(topic, map[string]any{"retain": true, "exclude_me": false}, text); err != nil {
			t.Fatal(err)
		}
	}
	retain("com.first", "kept")
	w := &suite.Web{T: t, Base: strings.Replace(r.Address, "tcp", "http", 1) + "/other/"}
	w.Client = http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: 5 * suite.Patience}
	stream, text := w.Listen("events/com.news", ""), strings.Repeat("x", 50_000)
	return func() {
		if got := w.Post("call/com.echo", `["`+text+`"]`); got.Status != http.StatusOK {
			t.Fatalf("a call in the other realm got %d %s, want 200", got.Status, got.Text)
		}
		retain("com.news", text)
		stream.Want("com.news", text)
		wamptest.Receive(t, c.Listen("com.first", map[string]any{"get_retained": true}))
	}
}
