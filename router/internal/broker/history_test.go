package broker

import (
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/events"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func brokerWithHistory(rules ...HistoryRule) *Broker {
	b := New(Config{Name: "realm1", Realm: &realm{}, Limits: Limits{HistoryBytes: 100_000, HistoryReply: 50}})
	b.SetHistory(rules)
	return b
}

func publications(events []*events.Event) (ids []wamp.ID) {
	for _, e := range events {
		ids = append(ids, e.Publication)
	}
	return ids
}

// The history stores each event once, ordered by timestamp, even if events arrive out of order or are copied again when a replica
// joins.
func TestHistoryIsTheSameInWhateverOrderEventsCome(t *testing.T) {
	b := brokerWithHistory(HistoryRule{URI: topicURI, Limit: 3}, HistoryRule{URI: "com.", Match: wamp.Prefix, Limit: 10})
	c := join(t, b, wamp.JSON)
	for _, stamp := range []uint64{5, 1, 4, 1, 3, 5, 2} {
		e := &events.Event{Topic: topicURI, Stamp: stamp, Publication: wamp.ID(stamp)}
		b.Event(e)
		b.Keep(e)
	}
	for _, x := range []struct {
		match wamp.Match
		uri   string
		want  int
	}{{wamp.Exact, topicURI, 5}, {wamp.Prefix, "com.example", 5}, {wamp.Wildcard, "com..news", 5}, {wamp.Exact, "com.other", 0}, {wamp.Prefix, "org", 0}} {
		events, _ := b.History(c.session, x.match, x.uri, Filter{})
		if len(events) != x.want {
			t.Errorf("%v %s: history = %v, want %d events", x.match, x.uri, publications(events), x.want)
		}
		for i, e := range events {
			if e.Publication != wamp.ID(i+1) {
				t.Errorf("%v %s: history = %v, want consecutive publications from 1", x.match, x.uri, publications(events))
				break
			}
		}
	}
	b.SetHistory([]HistoryRule{{URI: topicURI, Limit: 2}})
	if events, full := b.History(c.session, wamp.Exact, topicURI, Filter{}); len(events) != 2 || !full || events[0].Publication != 4 {
		t.Errorf("history after the limit was lowered = %v, want [4 5], reported as full", publications(events))
	}
	b.SetHistory(nil)
	if events, _ := b.History(c.session, wamp.Exact, topicURI, Filter{}); len(events) != 0 {
		t.Errorf("history after the rules were removed = %v, want no events", publications(events))
	}
}

func TestHistoryIsBounded(t *testing.T) {
	b := brokerWithHistory(HistoryRule{URI: topicURI})
	publisher := join(t, b, wamp.JSON)
	for i := range 1000 {
		publisher.publish(topicURI, nil, i, strings.Repeat("x", 600))
	}
	if s := b.Stats(); s.HistoryBytes > 100_000 || s.History < 50 {
		t.Errorf("the history has %d events of %d bytes, want at least 50 events and at most 100000 bytes", s.History, s.HistoryBytes)
	}
	if events, full := b.History(publisher.session, wamp.Exact, topicURI, Filter{Limit: 500}); len(events) != 50 || !full {
		t.Errorf("History() returned %d events, want 50, reported as full", len(events))
	}
}

// History omits events whose audience lists session ids, because those ids mean nothing to a later reader.
func TestHistoryLeavesOutEventsForSessions(t *testing.T) {
	b := brokerWithHistory(HistoryRule{URI: topicURI})
	publisher := joinAs(t, b, wamp.JSON, role("sender"))
	guest, admin := joinAs(t, b, wamp.CBOR, role("guest")), joinAs(t, b, wamp.CBOR, role("admin"))
	publisher.publish(topicURI, map[string]any{"eligible": []any{1}})
	publisher.publish(topicURI, map[string]any{"exclude": []any{1}})
	publisher.publish(topicURI, map[string]any{"eligible_authrole": []any{"admin"}})
	publisher.publish(topicURI, map[string]any{"exclude_authid": []any{"id-of-admin"}})
	publisher.publish(topicURI, nil)
	for c, want := range map[*joined]int{guest: 2, admin: 2, publisher: 2} {
		if events, _ := b.History(c.session, wamp.Exact, topicURI, Filter{}); len(events) != want {
			t.Errorf("%s gets %d events, want %d", c.session.Identity.Role.Name, len(events), want)
		}
	}
}

// eventHookConn is a connection that calls onEvent before it sends an event.
type eventHookConn struct {
	*wamptest.Conn
	onEvent func()
}

func (c *eventHookConn) SendVia(_ *backlog.Via, m *wamp.Message) error {
	if m.Type == wamp.Event {
		c.onEvent()
	}
	return c.Send(m)
}

// An event is stored in the history before any subscriber receives it.
func TestEventIsRememberedBeforeItIsDelivered(t *testing.T) {
	for _, options := range []map[string]any{nil, retain} {
		b := brokerWithHistory(HistoryRule{URI: topicURI})
		conn, found := wamptest.NewConn(wamp.JSON), -1
		over := &eventHookConn{Conn: conn, onEvent: func() { found, _ = b.history.Load().size() }}
		joinOver(t, b, over, conn, wamptest.Hello("realm1", wamp.JSON), role("all")).listen(topicURI, nil)
		join(t, b, wamp.JSON).publish(topicURI, options, "x")
		if found != 1 {
			t.Errorf("options %v: the history had %d events at the time of delivery, want 1", options, found)
		}
	}
}

func TestUnreadParsesEachAudienceOnce(t *testing.T) {
	const rounds = 45 // all events must fit into the history
	for _, format := range []wamp.Format{wamp.JSON, wamp.MessagePack, wamp.CBOR} {
		b := brokerWithHistory(HistoryRule{URI: topicURI})
		publisher := bareJoin(t, b, format)
		for range rounds {
			for _, given := range []map[string]any{
				{}, {"eligible_authrole": []any{"origin", "all"}}, {"eligible_authrole": []any{"origin", "few"}}, {"exclude_authrole": []any{"all"}},
			} {
				publisher.Publish(&wamp.Message{Type: wamp.Publish, URI: topicURI, Dict: wamp.MustDict(format, given)})
			}
		}
		reader := bareJoin(t, b, format).session
		events := 0
		allocations := testing.AllocsPerRun(10, func() { events = b.Unread(reader, wamp.Exact, topicURI, wampext.Position{}).Events })
		if events != 2*rounds || allocations > 3*rounds {
			t.Errorf("%v: %d unread events, with %v allocations, want %d with at most %d", format, events, allocations, 2*rounds, 3*rounds)
		}
	}
}

func TestHistoryStaysFullWhenAnotherRuleIsAdded(t *testing.T) {
	rule := HistoryRule{URI: topicURI, Limit: 1}
	b := brokerWithHistory(rule)
	c := join(t, b, wamp.JSON)
	for _, dropped := range []bool{false, true} {
		c.publish(topicURI, nil)
		b.SetHistory([]HistoryRule{rule, {URI: "com.other"}})
		if _, full := b.History(c.session, wamp.Exact, topicURI, Filter{}); full != dropped {
			t.Errorf("full is %v, want %v", full, dropped)
		}
	}
}

func TestEmptyExclusionKeepsAnEventInTheHistory(t *testing.T) {
	for option, want := range map[string]int{"exclude": 1, "exclude_authid": 1, "exclude_authrole": 1, "eligible": 0} {
		for _, format := range wamp.Formats {
			here := brokerWithHistory(HistoryRule{URI: topicURI})
			join(t, here, format).publish(topicURI, map[string]any{option: []any{}})
			started := brokerWithHistory(HistoryRule{URI: topicURI})
			for e := range here.Kept {
				started.Keep(onWire(e))
			}
			for _, b := range []*Broker{here, started} {
				events, _ := b.History(join(t, b, format).session, wamp.Exact, topicURI, Filter{})
				if len(events) != want {
					t.Errorf("%s in %v: the history has %d events, want %d", option, format, len(events), want)
				}
			}
		}
	}
}
