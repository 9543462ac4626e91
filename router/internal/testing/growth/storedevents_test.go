package growth

import (
	"fmt"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
)

// storedEventsRow is a subscription whose work must not grow with the events that a realm stores for other subscribers.
type storedEventsRow struct {
	name string
	// store publishes the events of a fleet of the given size. It returns the URI and the options of one device's subscription.
	store func(fx *fixture, size int) (uri string, options map[string]any)
	// events is the expected number of events for the subscription, including notices.
	events int64
}

// devices is the number of devices in the smaller run. With two events each, they fill more than one page of the
// history.
const devices = 200

var storedEventsRows = []storedEventsRow{
	{"retained events of a device's own prefix", retainedByDevice("device.d7.", "prefix"), 2},
	{"retained events of a device's own wildcard", retainedByDevice("device.d7..set", "wildcard"), 2},
	{"retained events for other users", retainedForOthers("eligible_authid"), 1},
	{"retained events for other tenants", retainedForOthers("eligible_tenant"), 1},
	{"device resumes its own topic", historyOfDevices, 3},
}

func (fx *fixture) publishWith(topic string, options map[string]any) {
	_, err := fx.other.Publish(topic, options, 1)
	must.Succeed(fx.t, err)
}

// retainedByDevice retains two events for each device.
func retainedByDevice(uri, match string) func(*fixture, int) (string, map[string]any) {
	return func(fx *fixture, size int) (string, map[string]any) {
		for i := range 2 * size {
			fx.publishWith(fmt.Sprintf("device.d%d.part%d.set", i/2, i%2), map[string]any{"retain": true})
		}
		return uri, map[string]any{"match": match, "get_retained": true}
	}
}

// retainedForOthers retains one event for all subscribers, and size events that the given publish option restricts to
// other subscribers. All topics have the same prefix.
func retainedForOthers(option string) func(*fixture, int) (string, map[string]any) {
	return func(fx *fixture, size int) (string, map[string]any) {
		fx.publishWith("state.all", map[string]any{"retain": true})
		for i := range size {
			fx.publishWith(fmt.Sprint("state.u", i), map[string]any{"retain": true, option: []any{fmt.Sprint("u", i)}})
		}
		return "state.", map[string]any{"match": "prefix", "get_retained": true}
	}
}

// historyOfDevices stores two events of each device under one history rule.
func historyOfDevices(fx *fixture, size int) (string, map[string]any) {
	const history = "  eventHistory: [{uri: device., match: prefix, limit: 100000}]\n"
	fx.cluster.Declare(strings.Replace(fx.declared, routertest.OpenRealm, routertest.OpenRealm+history, 1))
	fx.settle()
	start := wamptest.Receive(fx.t, fx.provider.Listen("device.quiet", map[string]any{"_position": ""}))
	for i := range 2 * size {
		fx.publishWith(fmt.Sprint("device.d", i%size), nil)
	}
	return "device.d7", map[string]any{"_position": wamptest.Details(start)["_position"]}
}

// measure returns the least work of the row's subscription in several attempts.
func (row storedEventsRow) measure(t *testing.T, routers, size int) (least work) {
	withFixture(t, routers, load{fields: roundRobin}, func(fx *fixture) {
		uri, options := row.store(fx, size)
		subscribe := operation{name: row.name, prepare: func(fx *fixture) func() {
			return func() {
				before := fx.events.Load()
				id := fx.subscribe(fx.provider, uri, options)
				fx.settle()
				if got := fx.events.Load() - before; got != row.events {
					fx.t.Fatalf("the subscription got %d events, want %d", got, row.events)
				}
				must.Succeed(fx.t, fx.provider.Unsubscribe(id))
			}
		}}
		least = fx.measure(subscribe)
		for range attempts - 1 {
			least.keepLeast(fx.measure(subscribe))
		}
	})
	return least
}

func TestGrowthOfStoredEvents(t *testing.T) {
	if testing.CoverMode() != "atomic" {
		t.Skip("needs the coverage counters: make test-growth")
	}
	for i, row := range storedEventsRows {
		if i%*parts != *part {
			continue
		}
		for _, routers := range []int{1, 3} {
			t.Run(fmt.Sprintf("%s/%d routers", row.name, routers), func(t *testing.T) {
				r := result{size: scale * devices, small: row.measure(t, routers, devices), large: row.measure(t, routers, scale*devices)}
				if !t.Failed() {
					r.check(t, situation{n: devices})
				}
			})
		}
	}
}
