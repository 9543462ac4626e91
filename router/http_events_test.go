package router_test

import (
	"bufio"
	"context"
	"encoding/json"
	"net/http"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// remembered declares a history of com.example.stored.
const remembered = `
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: streams}
spec:
  clusterRef: {name: dev}
  realm: streams
  http: {}
  anonymous: {role: guest}
  eventHistory: [{uri: com.example.stored, limit: 5000}]
  roles:
  - name: guest
    permissions:
    - {uri: com.example., match: prefix, allow: [publish, subscribe]}
    - {uri: com.example.secret, allow: [publish]}
---
`

// sse is a stream of server-sent events.
type sse struct {
	t      *testing.T
	lines  *bufio.Scanner
	cancel context.CancelFunc
	lastID string
}

// listen opens a stream, after the event with the id lastID.
func (w *web) listen(path, lastID string) *sse {
	w.t.Helper()
	ctx, cancel := context.WithCancel(w.t.Context())
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, w.base+path, nil)
	if err != nil {
		w.t.Fatal(err)
	}
	if lastID != "" {
		request.Header.Set("Last-Event-ID", lastID)
	}
	answer, err := w.client.Do(request)
	if err != nil {
		w.t.Fatal(err)
	}
	w.t.Cleanup(func() {
		cancel()
		_ = answer.Body.Close()
	})
	if answer.StatusCode != http.StatusOK || answer.Header.Get("Content-Type") != "text/event-stream" {
		w.t.Fatalf("a stream begins with %s %v", answer.Status, answer.Header)
	}
	return &sse{t: w.t, lines: bufio.NewScanner(answer.Body), cancel: cancel, lastID: lastID}
}

// next returns the topic and the first argument of the next event, or "" when the stream has ended.
func (s *sse) next() (topic string, arg any) {
	s.t.Helper()
	for s.lines.Scan() {
		if id, ok := strings.CutPrefix(s.lines.Text(), "id: "); ok {
			s.lastID = id
		}
		data, ok := strings.CutPrefix(s.lines.Text(), "data: ")
		if !ok {
			continue
		}
		var event struct {
			Topic string
			Args  []any
		}
		if err := json.Unmarshal([]byte(data), &event); err != nil || len(event.Args) != 1 {
			s.t.Fatalf("an event is %q: %v", data, err)
		}
		return event.Topic, event.Args[0]
	}
	return "", nil
}

func (s *sse) want(topic string, arg any) {
	s.t.Helper()
	if gotTopic, got := s.next(); gotTopic != topic || got != arg {
		s.t.Fatalf("the event is %q %v, want %q %v", gotTopic, got, topic, arg)
	}
}

// A stream has the events of all replicas, and continues at another replica after the last one.
func TestEventStreams(t *testing.T) {
	t.Parallel()
	declared(t, remembered, func(t *testing.T, dev *router.Dev, _ func(string)) {
		replica := func(i int) *router.Router { return dev.Routers[i%len(dev.Routers)] }
		publisher := wamptest.Join(t, rawsocket(replica(1)), "streams", wamp.MessagePack)
		publish := func(topic string, arg any) {
			t.Helper()
			if _, err := publisher.Publish(topic, nil, arg); err != nil {
				t.Fatal(err)
			}
		}
		first := newWeb(t, replica(0), "streams")
		all, one := first.listen("events/com.example.?match=prefix", ""), first.listen("events/com.example.stored", "")
		publish("com.example.secret", "x")
		publish("com.example.other", "a\nb")
		publish("com.example.stored", float64(0))
		all.want("com.example.other", "a\nb")
		all.want("com.example.stored", float64(0))
		one.want("com.example.stored", float64(0))
		one.cancel()
		metric(t, dev.Routers[0], `wamp_router_topics{realm="streams"} 1`)

		const missed = 2500 // more than one answer of the history
		for i := range missed {
			publish("com.example.stored", i+1)
		}
		again := newWeb(t, replica(2), "streams").listen("events/com.example.stored", one.lastID)
		publish("com.example.stored", missed+1)
		for i := range missed + 1 {
			again.want("com.example.stored", float64(i+1))
		}
		// An event that is no longer stored leads to those of its time.
		at := strings.Split(one.lastID, "-")[1]
		newWeb(t, replica(2), "streams").listen("events/com.example.stored", "17-"+at).want("com.example.stored", float64(0))

		metric(t, dev.Routers[0], `wamp_router_calls_in_flight{realm="streams"} 0`)
		for path, status := range map[string]int{
			"events/com.example.secret": 403, "events/com..x": 400, "events/com.example.x?match=regex": 400, "events/com.example.x?get_retained=1": 400,
		} {
			if r := first.send(http.MethodGet, path, ""); r.status != status {
				t.Errorf("%s is answered with %d %s", path, r.status, r.text)
			}
		}
		for query, cause := range map[string]string{"macth=prefix": "macth", "match=exact&match=prefix": "repeated", "match=prefix;a": "malformed"} {
			if r := first.send(http.MethodGet, "events/com.example.x?"+query, ""); r.status != 400 || !strings.Contains(r.text, cause) {
				t.Errorf("?%s is answered with %d %s", query, r.status, r.text)
			}
		}
		if r := first.send(http.MethodGet, "events/com.example.x", "", "Last-Event-ID: x"); r.status != 400 {
			t.Errorf("a wrong id is answered with %d %s", r.status, r.text)
		}
	})
}

const watched = `
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: watched}
spec:
  clusterRef: {name: dev}
  realm: watched
  http: {}
  anonymous: {role: guest}
  roles:
  - name: guest
    authorizer: {procedure: com.example.authorize}
    permissions:
    - {uri: com.example.authorize, allow: [register]}
    - {uri: com.example.declared, allow: [publish, subscribe]}
---
`

// New permissions end the streams that they no longer allow, and no others.
func TestStreamsFollowPermissions(t *testing.T) {
	t.Parallel()
	declared(t, watched, func(t *testing.T, dev *router.Dev, rewrite func(string)) {
		c := wamptest.Join(t, rawsocket(dev.Routers[0]), "watched", wamp.MessagePack)
		if _, err := c.Register("com.example.authorize", nil, func(m *wamptest.Message) {
			options, _ := m.Args[3].(map[string]any)
			c.Yield(m, m.Args[2] == "publish" || options["get_retained"] == true)
		}); err != nil {
			t.Fatal(err)
		}
		publisher := wamptest.Join(t, rawsocket(dev.Routers[0]), "watched", wamp.MessagePack)
		publish := func(arg float64) {
			t.Helper()
			for _, topic := range []string{"com.example.declared", "com.example.authorized"} {
				if _, err := publisher.Publish(topic, nil, arg); err != nil {
					t.Fatal(err)
				}
			}
		}
		w := newWeb(t, dev.Routers[len(dev.Routers)-1], "watched")
		declared, authorized := w.listen("events/com.example.declared", ""), w.listen("events/com.example.authorized?get_retained=true", "")
		publish(1)
		declared.want("com.example.declared", 1.0)
		authorized.want("com.example.authorized", 1.0)
		rewrite(strings.Replace(watched, "[publish, subscribe]", "[publish]", 1))
		publish(2)
		declared.want("", nil)
		authorized.want("com.example.authorized", 2.0)
		publish(3)
		authorized.want("com.example.authorized", 3.0)
	})
}
