package broker

import (
	"bytes"
	"errors"
	"log/slog"
	"math"
	"runtime"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/loglimit"
	"github.com/wamp-operator/wamp-operator/internal/namehash"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/events"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// An event is encoded once for each serialization, but each subscription still gets its own subscription id and details.
func TestEverySerializationGetsTheSameEvent(t *testing.T) {
	for _, from := range wamp.Formats {
		b := newBroker(&realm{})
		publisher := join(t, b, from)
		var all []*joined
		for i := range 9 {
			c := join(t, b, wamp.Formats[i%3])
			c.listen(topicURI, nil)
			c.listen("com.example", map[string]any{"match": "prefix"})
			c.listen("com..news", map[string]any{"match": "wildcard"})
			all = append(all, c)
		}
		for range 2 { // the second round reuses buffers
			publisher.publish(topicURI, map[string]any{"disclose_me": true}, "text", 7, []byte{1, 0xff}, 1.5)
			for _, c := range all {
				sent := c.conn.Sent()
				if len(sent) != 3 {
					t.Fatalf("%v: the subscriber got %d events, want 3", from, len(sent))
				}
				seen := map[wamp.ID]bool{}
				for _, m := range sent {
					d := wamptest.Details(m)
					exact := m.ID == namehash.SubscriptionID("realm1", wamp.Exact, topicURI)
					if d["publisher"] != int64(publisher.session.ID) || exact != (d["topic"] == nil) || !exact && d["topic"] != topicURI {
						t.Errorf("%v to %v: details %v, want the publisher, and the topic only for a pattern subscription", from, c.session.Format(), d)
					}
					if m.Args[0] != "text" || m.Args[1] != int64(7) || string(m.Args[2].([]byte)) != "\x01\xff" || m.Args[3] != 1.5 {
						t.Errorf("%v to %v: arguments %v, want the published arguments", from, c.session.Format(), m.Args)
					}
					seen[m.ID] = true
				}
				if len(seen) != 3 {
					t.Errorf("the events are for the subscriptions %v, want 3 different subscriptions", seen)
				}
			}
		}
	}
}

// An event that cannot be converted for a subscriber is dropped, counted, and logged with its topic. Other deliveries continue.
func TestEventsThatCannotBeDelivered(t *testing.T) {
	var log bytes.Buffer
	b := New(Config{Name: "realm1", Realm: &realm{}, Logger: slog.New(slog.NewTextHandler(&log, nil))})
	strict, able, publisher := join(t, b, wamp.JSON), join(t, b, wamp.MessagePack), join(t, b, wamp.MessagePack)
	strict.listen(topicURI, nil)
	able.listen(topicURI, nil)
	publisher.publish(topicURI, nil, math.Inf(1))
	if sent := strict.conn.Sent(); len(sent) != 1 || sent[0].Args[0] != nil {
		t.Errorf("the JSON subscriber got %v, want one event with null in place of infinity", types(sent))
	}
	if sent := able.conn.Sent(); len(sent) != 1 {
		t.Errorf("the MessagePack subscriber got %v, want one event", types(sent))
	}
	broken := wamp.Payload{Format: wamp.CBOR, Args: []byte{0x81, 0x1c}}
	for range 50 {
		b.Event(&events.Event{Topic: topicURI, Payload: broken})
	}
	if s := b.Stats(); s.Dropped["unrepresentable"] != 100 || s.Delivered != 2 {
		t.Errorf("Stats() = %+v, want 100 unrepresentable and 2 delivered events", s)
	}
	if got := log.String(); !strings.Contains(got, "realm=realm1 topic="+topicURI+" reason=unrepresentable") || strings.Count(got, "\n") > 5*loglimit.PerSecond {
		t.Errorf("the log is %s, want rate-limited lines with the realm, topic and reason", got)
	}
	if reasonOf(transport.ErrTooLarge) != TooLarge || reasonOf(errors.New("x")) != Lost {
		t.Error("want reasonOf to return TooLarge for ErrTooLarge, and Lost for an unknown error")
	}
}

// An event from another replica is delivered to the audience that its forwarded options select.
func TestEventFromAnotherReplica(t *testing.T) {
	r := &realm{}
	there, here := newBroker(r), newBroker(&realm{})
	publisher := joinAs(t, there, wamp.JSON, role("sender"))
	guest, admin := joinAs(t, here, wamp.CBOR, role("guest")), joinAs(t, here, wamp.CBOR, role("admin"))
	guest.listen(topicURI, nil)
	admin.listen(topicURI, nil)
	publisher.publish(topicURI, map[string]any{"eligible_authrole": []any{"admin"}, "exclude_authid": []any{"nobody"}, "acknowledge": true}, "secret")
	if len(r.published) != 1 || r.published[0].Everywhere {
		t.Fatalf("published %v, want one event without Everywhere", r.published)
	}
	here.Event(&r.published[0])
	if sent := guest.conn.Sent(); len(sent) != 0 {
		t.Errorf("the guest got %v, want nothing", types(sent))
	}
	if sent := admin.conn.Sent(); len(sent) != 1 || sent[0].Publication != r.published[0].Publication {
		t.Errorf("the admin got %v, want the published event", types(sent))
	}
	here.Event(&events.Event{Topic: topicURI, Options: wamp.MustDict(wamp.JSON, map[string]any{"exclude": "nonsense"})})
	if sent := admin.conn.Sent(); len(sent) != 0 {
		t.Errorf("an event with an invalid audience was sent as %v, want no delivery", types(sent))
	}
}

// A copy for each serialization, beside the conversions, could exceed a small router's memory.
func TestHugeEventIsCopiedOnlyIntoTheConnections(t *testing.T) {
	const size = 8 << 20
	const subscribers = 3
	b := New(Config{Name: "realm1", Realm: &discardingRealm{}})
	for range subscribers {
		bareJoin(t, b, wamp.MessagePack).listen(topicURI, nil)
	}
	publisher := bareJoin(t, b, wamp.MessagePack)
	m := &wamp.Message{Type: wamp.Publish, URI: topicURI, Payload: wamp.MustPayload(wamp.MessagePack, []any{make([]byte, size)}, nil)}
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	publisher.Publish(m)
	runtime.ReadMemStats(&after)
	if copies := (after.TotalAlloc - before.TotalAlloc) / size; copies > subscribers {
		t.Errorf("the event was copied %d times for %d subscribers", copies, subscribers)
	}
}

// Delivery allocates nothing per subscriber. The bound leaves room for the race detector, which makes pools drop some items.
func TestSubscribersCostNoAllocation(t *testing.T) {
	b := New(Config{Name: "realm1", Realm: &discardingRealm{}})
	for range 50 {
		bareJoin(t, b, wamp.MessagePack).listen(topicURI, nil)
	}
	publisher := bareJoin(t, b, wamp.MessagePack)
	m := &wamp.Message{Type: wamp.Publish, URI: topicURI, Payload: wamp.MustPayload(wamp.MessagePack, []any{"x"}, nil)}
	publisher.Publish(m)
	if n := testing.AllocsPerRun(100, func() { publisher.Publish(m) }); n >= 10 {
		t.Errorf("%v allocations for an event to 50 subscribers, want fewer than 10", n)
	}
}
