package broker

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/budget"
	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/events"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// retainedEvent returns an event of about one kilobyte that has the retain option.
func retainedEvent(topic string, stamp uint64) *events.Event {
	return &events.Event{
		Topic: topic, Stamp: stamp, Publication: wamp.ID(stamp), Options: wamp.MustDict(wamp.JSON, retain),
		Payload: wamp.MustPayload(wamp.JSON, []any{strings.Repeat("x", 600)}, nil),
	}
}

// indexBytes returns the memory of the indexes of a broker's stored events.
func indexBytes(b *Broker) int {
	bytes := 0
	for element := b.retained.order.Front(); element != nil; element = element.Next() {
		bytes += indexedSize(recipientsOf(element.Value.(*events.Event)))
	}
	for _, t := range b.history.Load().topics {
		if t.byTopic != nil {
			bytes += t.byTopic.bytes
		}
	}
	return bytes
}

// The stored events of all realms take at most a quarter of the router's memory. The realm that stores most drops its oldest events to
// make room for the others.
func TestRealmsShareTheMemoryForEvents(t *testing.T) {
	memory := budget.New(400_000, nil)
	limits := Limits{Store: NewStore(memory)}
	greedy := New(Config{Name: "greedy", Realm: &realm{}, Limits: limits})
	greedy.SetHistory([]HistoryRule{{URI: "com.", Match: wamp.Prefix, Limit: 1_000_000}})
	modest := New(Config{Name: "modest", Realm: &realm{}, Limits: limits})
	for i := range 300 {
		greedy.Keep(retainedEvent(fmt.Sprintf("com.example.%d", i), uint64(i+1)))
		if memory.Used() > 100_000 {
			t.Fatalf("%d bytes are kept after %d events, want at most 100000", memory.Used(), i+1)
		}
	}
	for i := range 10 {
		modest.Keep(retainedEvent(fmt.Sprintf("com.example.%d", i), uint64(i+1)))
	}
	many, few := greedy.Stats(), modest.Stats()
	if few.Retained != 10 || many.Retained < 30 || many.History < 30 {
		t.Errorf("the modest realm retains %d events, want 10; the greedy realm retains %d and has %d in its history, want at least 30 each",
			few.Retained, many.Retained, many.History)
	}
	if int(memory.Used()) != many.RetainedBytes+many.HistoryBytes+few.RetainedBytes+indexBytes(greedy)+indexBytes(modest) {
		t.Errorf("%d bytes are charged, want the sum of %d, %d, %d and the indexes", memory.Used(), many.RetainedBytes, many.HistoryBytes, few.RetainedBytes)
	}
	if last := retainedEvent("com.example.299", 300); greedy.retained.newest(last.Topic) != 300 || greedy.retained.newest("com.example.0") != 0 {
		t.Error("want the newest retained event kept and the oldest dropped")
	}
	if _, full := greedy.History(join(t, greedy, wamp.JSON).session, wamp.Prefix, "com.", Filter{}); !full {
		t.Error("History() does not report that events were dropped")
	}

	memory.Force(390_000) // simulate clients that use nearly all of the memory
	modest.Keep(retainedEvent("com.example.more", 500))
	if memory.Used() > 400_000 {
		t.Errorf("%d bytes are used, want events dropped to stay within 400000", memory.Used())
	}
	memory.Force(100_000)
	modest.Keep(retainedEvent("com.example.last", 501))
	memory.Give(490_000)
	if memory.Used() != 0 {
		t.Errorf("events hold %d bytes after clients used all of the memory, want 0", memory.Used())
	}
}

func TestEventThatCannotBeStoredDisplacesNoOthers(t *testing.T) {
	for name, limits := range map[string]Limits{
		"memory of the router": {Store: NewStore(budget.New(400_000, nil))},
		"cap of the realm":     {Cap: budget.New(400_000, nil)},
	} {
		t.Run(name, func(t *testing.T) {
			b := New(Config{Name: "realm1", Realm: &realm{}, Limits: limits})
			b.SetHistory([]HistoryRule{{URI: "small", Limit: 10}, {URI: "large.recorded", Limit: 10}})
			b.Keep(retainedEvent("small", 1))
			for i, topic := range []string{"large", "large.recorded"} {
				e := retainedEvent(topic, uint64(i+2))
				e.Payload = wamp.MustPayload(wamp.JSON, []any{strings.Repeat("x", 100_000)}, nil)
				b.Keep(e)
				stats := b.Stats()
				if stats.Retained != 1 || stats.History != 1 {
					t.Errorf("after %s: %d retained events and %d in the history, want 1 each", topic, stats.Retained, stats.History)
				}
			}
			dropped, _ := b.history.Load().bounds(wamp.Exact, "large.recorded")
			if dropped.Of(0) != 3 {
				t.Error("the history has not recorded the dropped event, so followers would get no gap notice")
			}
		})
	}
}

// A removed realm stores no events, not even those that arrive late. Changing the history rules keeps the memory accounting exact.
func TestRemovedRealmKeepsNothing(t *testing.T) {
	memory := budget.New(0, nil)
	var access atomic.Pointer[auth.Realm]
	access.Store(&auth.Realm{})
	b := New(Config{Name: "realm1", Realm: &realm{}, Access: &access, Limits: Limits{Store: NewStore(memory)}})
	all := HistoryRule{URI: "com.", Match: wamp.Prefix}
	b.SetHistory([]HistoryRule{all, {URI: "com.example", Match: wamp.Prefix, Limit: 3}})
	for i := range 10 {
		b.Keep(retainedEvent(fmt.Sprintf("com.example.%d", i%5), uint64(i+1)))
	}
	for _, rules := range [][]HistoryRule{{all}, nil, {all}} {
		b.SetHistory(rules)
		if s := b.Stats(); int(memory.Used()) != s.RetainedBytes+s.HistoryBytes+indexBytes(b) || s.Retained != 5 {
			t.Errorf("%d bytes are charged, want the sum of %d for 5 retained events, %d for the history, and the indexes",
				memory.Used(), s.RetainedBytes, s.HistoryBytes)
		}
	}
	access.Store(nil)
	b.Forget()
	b.Keep(retainedEvent("com.example.late", 100))
	b.Event(retainedEvent("com.example.later", 101))
	if memory.Used() != 0 || b.Stats().Retained != 0 {
		t.Errorf("%d bytes are charged after the realm was removed, want 0 and no retained events", memory.Used())
	}
}
