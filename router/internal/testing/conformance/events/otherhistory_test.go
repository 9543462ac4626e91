package events_test

import (
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
)

func TestHistoryOfOtherTopicsCausesNoGap(t *testing.T) {
	t.Parallel()
	const (
		realm    = routertest.OpenRealm + "  eventHistory:\n    - {uri: shop., match: prefix}\n"
		prefix   = "    - {uri: devices., match: prefix, limit: 1}\n"
		wildcard = "    - {uri: devices..read, match: wildcard, limit: 1}\n"
		orders   = 5
	)
	for name, test := range map[string]struct{ match, uri, other, added string }{
		"wildcard beside prefix":              {"wildcard", "shop..placed", prefix, ""},
		"prefix beside wildcard":              {"prefix", "shop.", wildcard, ""},
		"wildcard beside wildcard":            {"wildcard", "shop..placed", wildcard, ""},
		"history rule added while subscribed": {"wildcard", "shop..placed", "", prefix},
	} {
		t.Run(name, func(t *testing.T) {
			routertest.Run(t, routertest.Config{Documents: realm + test.other}, func(t *testing.T, c *routertest.Cluster) {
				options := map[string]any{"match": test.match, "_position": ""}
				options["_position"] = wamptest.Details(wamptest.Receive(t, c.Join(0).Listen(test.uri, options)))["_position"]
				publisher := c.Join(0)
				for i := range orders {
					for _, topic := range []string{"shop.berlin.placed", "devices.door.read"} {
						if _, err := publisher.Publish(topic, nil, i); err != nil {
							t.Fatal(err)
						}
					}
				}
				time.Sleep(time.Second)
				c.Declare(realm + test.other + test.added)
				events := c.Join(0).Listen(test.uri, options)
				wamptest.Receive(t, events) // Skip the notice that starts the stream.
				for i := range int64(orders) {
					if m := wamptest.Receive(t, events); len(m.Args) != 1 || m.Args[0] != i {
						t.Fatalf("got %v %v, want order %d", m.Args, wamptest.Details(m), i)
					}
				}
			})
		})
	}
}

// Routers get an edit of eventHistory at different times. An event from a router that lacks the new rule does not disturb the
// subscriber of another topic.
func TestEventFromARouterThatLacksItsHistoryRule(t *testing.T) {
	t.Parallel()
	const (
		realm = routertest.OpenRealm + "  eventHistory:\n    - {uri: shop.placed}\n"
		added = realm + "    - {uri: shop.paid}\n"
	)
	for name, edited := range map[string][]int{"all have the rule": {0, 1, 2}, "one lacks it": {1, 2}} {
		t.Run(name, func(t *testing.T) {
			routertest.Run(t, routertest.Config{Replicas: 3, Documents: realm}, func(t *testing.T, c *routertest.Cluster) {
				publish := func(replica int, topic string) {
					if _, err := c.Join(replica).Publish(topic, nil, "order"); err != nil {
						t.Fatal(err)
					}
					time.Sleep(time.Second)
				}
				placed := c.Join(2).Listen("shop.placed", map[string]any{"_position": ""})
				wamptest.Receive(t, placed) // Skip the notice that starts the stream.
				c.Join(1).Listen("shop.paid", nil)
				c.Join(2).Listen("shop.paid", nil)
				c.Declare(added, edited...)
				publish(0, "shop.paid")
				publish(1, "shop.placed")
				if m := wamptest.Receive(t, placed); len(m.Args) != 1 {
					t.Errorf("the follower of another topic got %v, want its event", wamptest.Details(m))
				}

				c.Restart(0)
				time.Sleep(time.Second)
				reader := c.Join(0)
				id := suite.Call(t, reader, "wamp.subscription.lookup", []any{"shop.paid"}, nil)
				history, err := reader.Call("wamp.subscription.get_events", id)
				if err != nil {
					t.Fatal(err)
				}
				if len(history.Args) != 1 {
					t.Errorf("the history has %v, want one event", history.Args)
				}
			})
		})
	}
}

func TestNewRouterRetainsNoReplacedEventOfTheHistory(t *testing.T) {
	t.Parallel()
	const realm = routertest.OpenRealm + "  eventHistory:\n    - {uri: shop.state}\n"
	routertest.Run(t, routertest.Config{Replicas: 2, Documents: realm}, func(t *testing.T, c *routertest.Cluster) {
		retain := map[string]any{"retain": true}
		older := c.Join(0)
		if _, err := older.Call("wamp.session.add_testament", "shop.state", []any{"offline"}, nil, retain); err != nil {
			t.Fatal(err)
		}
		younger := c.Join(0)
		if _, err := younger.Publish("shop.state", retain, "online"); err != nil {
			t.Fatal(err)
		}
		younger.Kill()
		time.Sleep(5 * time.Second)
		older.Kill()
		time.Sleep(time.Second)
		c.Restart(1)
		time.Sleep(time.Second)
		for replica := range c.Size() {
			events := c.Join(replica).Listen("shop.state", map[string]any{"get_retained": true})
			if m := wamptest.Receive(t, events); m.Args[0] != "offline" {
				t.Errorf("router %d retains %v, want the testament", replica, m.Args)
			}
		}
	})
}

func TestRouterThatGetsAHistoryRuleLateCausesAGapNotice(t *testing.T) {
	t.Parallel()
	const (
		realm = routertest.OpenRealm + "  eventHistory:\n    - {uri: shop.placed}\n"
		added = realm + "    - {uri: shop.paid}\n"
	)
	for want, edited := range map[string][]int{"event": {0, 1}, "gap": {1}} {
		t.Run(want, func(t *testing.T) {
			routertest.Run(t, routertest.Config{Replicas: 2, Documents: realm}, func(t *testing.T, c *routertest.Cluster) {
				c.Declare(added, edited...)
				time.Sleep(time.Second)
				first := c.Join(1)
				start := wamptest.Receive(t, first.Listen("shop.paid", map[string]any{"_position": ""}))
				resume := map[string]any{"_position": wamptest.Details(start)["_position"]}
				first.Kill()
				time.Sleep(time.Second)
				if _, err := c.Join(0).Publish("shop.paid", nil, "order"); err != nil {
					t.Fatal(err)
				}
				before := c.Join(1).Listen("shop.paid", resume)
				unaffected := c.Join(1).Listen("shop.placed", resume)
				time.Sleep(time.Second)
				c.Declare(added, 0)
				time.Sleep(time.Second)
				after := c.Join(1).Listen("shop.paid", resume)

				for _, events := range []<-chan *wamptest.Message{before, after} {
					wamptest.Receive(t, events) // Skip the notice that starts the stream.
					got, isNotice := wamptest.Details(wamptest.Receive(t, events))["_notice"]
					if !isNotice {
						got = "event"
					}
					if got != want {
						t.Errorf("the event's _notice = %v, want %s", got, want)
					}
				}
				if len(unaffected) != 1 {
					t.Errorf("the follower of another topic got %d notices, want only the start", len(unaffected))
				}
			})
		})
	}
}
