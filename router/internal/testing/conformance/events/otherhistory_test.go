package events_test

import (
	"testing"
	"time"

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
		"wildcard beside prefix":   {"wildcard", "shop..placed", prefix, ""},
		"prefix beside wildcard":   {"prefix", "shop.", wildcard, ""},
		"wildcard beside wildcard": {"wildcard", "shop..placed", wildcard, ""},
		"added meanwhile":          {"wildcard", "shop..placed", "", prefix},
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
				wamptest.Receive(t, events) // the start notice
				for i := range int64(orders) {
					if m := wamptest.Receive(t, events); len(m.Args) != 1 || m.Args[0] != i {
						t.Fatalf("got %v %v, want order %d", m.Args, wamptest.Details(m), i)
					}
				}
			})
		})
	}
}
