package broker

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/events"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// retain publishes retained events, each on a topic of its own.
func (f *feed) retain(count int) {
	for range count {
		id := f.last.Add(1)
		f.storeAndDeliver(&events.Event{Topic: fmt.Sprint("h.r", id), Publication: wamp.ID(id), Payload: f.payload}, &options{retain: true}, nil)
	}
}

func TestRetainedEventsAreConvertedWhileDeliveriesGoOn(t *testing.T) {
	for _, confirmedLater := range []bool{false, true} {
		for _, c := range []struct{ events, bytes int }{{1000, 500}, {5, 100_000}, {1, 2_000_000}} {
			synctest.Test(t, func(t *testing.T) {
				source := newFeed(Limits{}, 1, c.bytes)
				others := &realm{hold: confirmedLater}
				source.realm = others
				source.retain(c.events)
				subscriber, conn := observedReader(t, source.Broker)
				locked := 0
				conn.converting = func() {
					if deliveryWouldWait(source.Broker) {
						locked++
					}
				}
				subscriber.request("h.", map[string]any{"match": "prefix", "get_retained": true})
				others.confirm()
				subscriber.want(numbers(1, c.events))
				if locked > 0 {
					t.Errorf("%+v: %d events were converted under a lock, want 0", c, locked)
				}
			})
		}
	}
}

func TestSlowAnswerLosesNoEvents(t *testing.T) {
	const retainedEvents = 100
	for _, position := range []any{nil, ""} {
		for _, meanwhile := range []int{1, maxEventsBeforeSubscribed, maxEventsBeforeSubscribed + 10} {
			synctest.Test(t, func(t *testing.T) {
				source := newFeed(Limits{}, 1, 100)
				source.retain(retainedEvents)
				subscriber, conn := observedReader(t, source.Broker)
				var published atomic.Bool
				conn.converting = func() {
					if !published.Swap(true) && !deliveryWouldWait(source.Broker) {
						source.add(meanwhile)
					}
				}
				subscriber.request("h.", map[string]any{"match": "prefix", "get_retained": true, wampext.PositionKey: position})
				subscriber.read()
				if strings.Join(subscriber.got, " ") != numbers(1, retainedEvents+meanwhile) {
					t.Errorf("position %#v: got %d messages, want %d events in order", position, len(subscriber.got), retainedEvents+meanwhile)
				}
			})
		}
	}
}
