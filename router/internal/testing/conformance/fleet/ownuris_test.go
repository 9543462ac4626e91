package fleet_test

import (
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const deviceRealm = routertest.OpenRealm + `    - name: device
      permissions:
        - {uri: "device.{authid}", match: prefix, allow: [call, register, publish, subscribe]}
        - {uri: wamp.session.add_testament, allow: [call]}
        - {uri: wamp.subscription.get_events, allow: [call]}
  authenticators: [{methods: [ticket], procedure: auth.login}]
  eventHistory: [{uri: device., match: prefix}]
  http: {}
`

var prefix = map[string]any{"match": "prefix"}

func withDevices(t *testing.T, test func(t *testing.T, c *routertest.Cluster, d1, d10 *wamptest.Client)) {
	t.Parallel()
	routertest.Run(t, routertest.Config{Replicas: 3, Documents: deviceRealm}, func(t *testing.T, c *routertest.Cluster) {
		admitAll(c, 2)
		test(t, c, must.Value(logIn(t, c, 0, "d1", "device")), must.Value(logIn(t, c, 0, "d10", "device")))
	})
}

func errorOf[T any](_ T, err error) error { return err }

func TestDeviceUsesOnlyItsOwnURIs(t *testing.T) {
	withDevices(t, func(t *testing.T, c *routertest.Cluster, d1, d10 *wamptest.Client) {
		must.Value(d1.Register("device.d1.reboot", nil, func(m *wamptest.Message) { d1.Yield(m) }))
		must.Value(d1.Register("device.d1.files.", prefix, ignore))
		must.Value(d1.Call("device.d1.reboot"))
		must.Value(d10.Register("device.d10.reboot", nil, ignore))
		for what, err := range map[string]error{
			"call":        errorOf(d1.Call("device.d10.reboot")),
			"register":    errorOf(d1.Register("device.d10.halt", nil, ignore)),
			"prefix":      errorOf(d1.Register("device.d1", prefix, ignore)),
			"wildcard":    errorOf(d1.Register("device..halt", map[string]any{"match": "wildcard"}, ignore)),
			"publish":     errorOf(d1.Publish("device.d10.status", nil)),
			"subscribe":   errorOf(d1.SubscribeWith("device.", prefix, ignore)),
			"testament":   errorOf(d1.Call("wamp.session.add_testament", "device.d10.status", []any{}, map[string]any{})),
			"placeholder": errorOf(d1.Publish("device.{authid}.status", nil)),
		} {
			if wamptest.URI(err) != wamp.ErrNotAuthorized {
				t.Errorf("%s: got error %v, want %v", what, err, wamp.ErrNotAuthorized)
			}
		}
		for uri, want := range map[string]int{"device.d1.reboot": http.StatusOK, "device.d10.reboot": http.StatusForbidden} {
			request := must.Value(http.NewRequest(http.MethodPost, "http://"+c.Address(1)+"/realm1/call/"+uri, strings.NewReader("{}")))
			request.Header.Set("Content-Type", "application/json")
			request.SetBasicAuth("d1", "device")
			response := must.Value(c.HTTP().Do(request))
			_ = response.Body.Close()
			if response.StatusCode != want {
				t.Errorf("the HTTP request for %s returned %s, want %v", uri, response.Status, want)
			}
		}
	})
}

func TestDeviceGetsOnlyItsOwnEvents(t *testing.T) {
	withDevices(t, func(t *testing.T, c *routertest.Cluster, d1, d10 *wamptest.Client) {
		backend := c.Join(0)
		publish := func() {
			must.Value(backend.Publish("device.d10.config", retained, "d10"))
			must.Value(backend.Publish("device.d1.config", retained, "d1"))
		}
		publish()
		d10.Listen("device.d10", prefix)
		events := make(chan *wamptest.Message, 10)
		id := must.Value(d1.SubscribeWith("device.d1", map[string]any{"match": "prefix", "get_retained": true}, func(m *wamptest.Message) { events <- m }))
		publish()
		time.Sleep(time.Second)
		if len(events) != 2 || (<-events).Args[0] != "d1" || (<-events).Args[0] != "d1" {
			t.Error("d1 did not get exactly its own two events")
		}
		if history := must.Value(d1.Call("wamp.subscription.get_events", uint64(id))).Args; len(history) != 2 {
			t.Errorf("history = %v, want 2 events", history)
		}
	})
}

func TestTestamentOnAnOwnTopicOutlivesItsRouter(t *testing.T) {
	withDevices(t, func(t *testing.T, c *routertest.Cluster, d1, _ *wamptest.Client) {
		seen := watch(c, 1, status)
		announce(d1)
		time.Sleep(time.Second)
		c.Kill(0)
		time.Sleep(3 * time.Second)
		if got := seen(); !slices.Equal(got, []any{"online", "offline"}) {
			t.Errorf("events = %v, want [online offline]", got)
		}
	})
}
