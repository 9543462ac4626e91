package http_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// historyRealm declares a history of com.example.stored.
const historyRealm = `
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

// An HTTP event stream delivers the events of all replicas, and can resume at another replica after its last event.
func TestEventStreams(t *testing.T) {
	t.Parallel()
	suite.Declared(t, historyRealm, func(t *testing.T, dev *router.Dev, _ func(string)) {
		replica := func(i int) *router.Router { return dev.Routers[i%len(dev.Routers)] }
		publisher := wamptest.Join(t, suite.RawSocket(replica(1)), "streams", wamp.MessagePack)
		publish := func(topic string, arg any) {
			t.Helper()
			if _, err := publisher.Publish(topic, nil, arg); err != nil {
				t.Fatal(err)
			}
		}
		first := suite.NewWeb(t, replica(0), "streams")
		all, one := first.Listen("events/com.example.?match=prefix", ""), first.Listen("events/com.example.stored", "")
		publish("com.example.secret", "x")
		publish("com.example.other", "a\nb")
		publish("com.example.stored", float64(0))
		all.Want("com.example.other", "a\nb")
		all.Want("com.example.stored", float64(0))
		one.Want("com.example.stored", float64(0))
		one.Cancel()
		suite.Metric(t, dev.Routers[0], `wamp_router_topics{realm="streams"} 1`)

		const missed = 2500 // This many events need more than one page of the history.
		for i := range missed {
			publish("com.example.stored", i+1)
		}
		again := suite.NewWeb(t, replica(2), "streams").Listen("events/com.example.stored", one.LastID)
		publish("com.example.stored", missed+1)
		for i := range missed + 1 {
			again.Want("com.example.stored", float64(i+1))
		}
		// If the last event is no longer stored, the stream resumes at that event's time.
		at := strings.Split(one.LastID, "-")[1]
		suite.NewWeb(t, replica(2), "streams").Listen("events/com.example.stored", "17-"+at).Want("com.example.stored", float64(0))

		suite.Metric(t, dev.Routers[0], `wamp_router_calls_in_flight{realm="streams"} 0`)
		for path, status := range map[string]int{
			"events/com.example.secret": 403, "events/com..x": 400, "events/com.example.x?match=regex": 400, "events/com.example.x?get_retained=1": 400,
		} {
			if r := first.Send(http.MethodGet, path, ""); r.Status != status {
				t.Errorf("%s is answered with %d %s, want %v", path, r.Status, r.Text, status)
			}
		}
		for query, cause := range map[string]string{"macth=prefix": "macth", "match=exact&match=prefix": "repeated", "match=prefix;a": "malformed"} {
			if r := first.Send(http.MethodGet, "events/com.example.x?"+query, ""); r.Status != 400 || !strings.Contains(r.Text, cause) {
				t.Errorf("?%s is answered with %d %s, want 400 with %q", query, r.Status, r.Text, cause)
			}
		}
		if r := first.Send(http.MethodGet, "events/com.example.x", "", "Last-Event-ID: x"); r.Status != 400 {
			t.Errorf("a malformed Last-Event-ID got %d %s, want 400", r.Status, r.Text)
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
	suite.Declared(t, watched, func(t *testing.T, dev *router.Dev, rewrite func(string)) {
		c := wamptest.Join(t, suite.RawSocket(dev.Routers[0]), "watched", wamp.MessagePack)
		if _, err := c.Register("com.example.authorize", nil, func(m *wamptest.Message) {
			options, _ := m.Args[3].(map[string]any)
			c.Yield(m, m.Args[2] == "publish" || options["get_retained"] == true)
		}); err != nil {
			t.Fatal(err)
		}
		publisher := wamptest.Join(t, suite.RawSocket(dev.Routers[0]), "watched", wamp.MessagePack)
		publish := func(arg float64) {
			t.Helper()
			for _, topic := range []string{"com.example.declared", "com.example.authorized"} {
				if _, err := publisher.Publish(topic, nil, arg); err != nil {
					t.Fatal(err)
				}
			}
		}
		w := suite.NewWeb(t, dev.Routers[len(dev.Routers)-1], "watched")
		declared, authorized := w.Listen("events/com.example.declared", ""), w.Listen("events/com.example.authorized?get_retained=true", "")
		publish(1)
		declared.Want("com.example.declared", 1.0)
		authorized.Want("com.example.authorized", 1.0)
		rewrite(strings.Replace(watched, "[publish, subscribe]", "[publish]", 1))
		publish(2)
		declared.Want("", nil)
		authorized.Want("com.example.authorized", 2.0)
		publish(3)
		authorized.Want("com.example.authorized", 3.0)
	})
}
