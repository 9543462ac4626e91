package events_test

import (
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
)

// The device's router loses packets to the other routers for a moment, and loses power as soon as it has answered.
func TestConfirmedChangeOfTestamentsOutlivesItsRouter(t *testing.T) {
	t.Parallel()
	add := func(device *wamptest.Client) (*wamptest.Message, error) {
		return device.Call("wamp.session.add_testament", suite.Topic, []any{"offline"}, map[string]any{})
	}
	flush := func(device *wamptest.Client) (*wamptest.Message, error) {
		return device.Call("wamp.session.flush_testaments")
	}
	for name, test := range map[string]struct {
		first, last func(*wamptest.Client) (*wamptest.Message, error)
		events      int
	}{
		"added":   {first: flush, last: add, events: 1},
		"flushed": {first: add, last: flush},
	} {
		t.Run(name, func(t *testing.T) {
			routertest.Run(t, routertest.Config{Replicas: 3}, func(t *testing.T, c *routertest.Cluster) {
				events := c.Join(1).Listen(suite.Topic, nil)
				device := c.Join(0)
				if _, err := test.first(device); err != nil {
					t.Fatal(err)
				}
				time.Sleep(time.Second)

				c.Split(0)
				heal := time.AfterFunc(200*time.Millisecond, c.Heal)
				if _, err := test.last(device); err != nil {
					t.Fatal(err)
				}
				heal.Stop()
				c.PowerOff(0)

				time.Sleep(15 * time.Second)
				if len(events) != test.events {
					t.Errorf("the subscriber got %d testaments, want %d", len(events), test.events)
				}
			})
		})
	}
}
