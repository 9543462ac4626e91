package broker

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/budget"
	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/events"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// withLargeOption returns options, which may be nil, together with a custom option of 4 kB.
func withLargeOption(options map[string]any) map[string]any {
	all := map[string]any{"_text": strings.Repeat("o", 4000)}
	maps.Copy(all, options)
	return all
}

func TestNamesOfTheBrokerAreReserved(t *testing.T) {
	for _, name := range []string{wampext.PositionKey, wampext.NoticeKey, wampext.LostKey, thruwayAuthIDs, thruwayAuthRoles} {
		if !slices.Contains(ReservedOptions, name) {
			t.Errorf("the reserved names are %v, and lack %s", ReservedOptions, name)
		}
	}
}

// Custom options are forwarded in an event's options, because the receiving router passes details of any size to all its subscribers
// and streams.
func TestCustomOptionsAreNotForwardedAsDetails(t *testing.T) {
	r := &realm{}
	join(t, newBroker(r), wamp.JSON).publish(topicURI, map[string]any{"_request_id": "r-42"})
	e := r.published[0]
	if want := `{"custom":{"_request_id":"r-42"}}`; e.Details.Raw != nil || string(e.Options.Raw) != want {
		t.Errorf("forwarded the details %s and the options %s, want only the options %s", e.Details.Raw, e.Options.Raw, want)
	}
}

func TestRepeatedCustomOptionArrivesOnce(t *testing.T) {
	b := newBroker(&realm{})
	subscriber := join(t, b, wamp.JSON)
	subscriber.listen(topicURI, nil)
	options := wamp.Dict{Format: wamp.JSON, Raw: []byte(`{"_name":"first","_n\u0061me":"last"}`)}
	join(t, b, wamp.JSON).Publish(&wamp.Message{Type: wamp.Publish, Request: 1, URI: topicURI, Dict: options})
	if got, want := string(subscriber.conn.Sent()[0].Dict.Raw), `{"_name":"last"}`; got != want {
		t.Errorf("the event has the details %s, want %s", got, want)
	}
}

func TestEventIsStoredWithItsCustomOptionsOrNotAtAll(t *testing.T) {
	for _, row := range []struct {
		name   string
		limits Limits
		// retained and history say whether the event is retained, and whether it is in the history.
		retained, history bool
	}{
		{"enough room", Limits{}, true, true},
		{"limit of retained events", Limits{RetainedBytes: 2000}, false, true},
		{"limit of the history", Limits{HistoryBytes: 2000}, true, false},
		{"memory of the realm", Limits{Cap: budget.New(12_000, nil)}, false, false},
	} {
		t.Run(row.name, func(t *testing.T) {
			published := &realm{}
			join(t, newBroker(published), wamp.JSON).publish(topicURI, withLargeOption(retain), 1)
			for how, store := range map[string]func(*Broker){
				"published here":             func(b *Broker) { join(t, b, wamp.JSON).publish(topicURI, withLargeOption(retain), 1) },
				"copied from another router": func(b *Broker) { b.Keep(new(published.published[0])) },
			} {
				b := New(Config{Name: "realm1", Realm: &realm{}, Limits: row.limits})
				b.SetHistory([]HistoryRule{{URI: topicURI}})
				store(b)
				s := b.Stats()
				if s.Retained > 0 != row.retained || s.History > 0 != row.history {
					t.Errorf("%s: %d events are retained and %d in the history, want the event in them: %v and %v",
						how, s.Retained, s.History, row.retained, row.history)
				}
				if s.RetainedBytes > 4000 != row.retained || s.HistoryBytes > 4000 != row.history {
					t.Errorf("%s: %d bytes are retained and %d in the history, want the options in them: %v and %v",
						how, s.RetainedBytes, s.HistoryBytes, row.retained, row.history)
				}
				b.Forget()
			}
		})
	}
}

func TestEventThatCannotBeRetainedWithItsCustomOptionsIsRefused(t *testing.T) {
	publisher := join(t, New(Config{Name: "realm1", Realm: &realm{}, Limits: Limits{RetainedBytes: 2000}}), wamp.JSON)
	publisher.publish(topicURI, withLargeOption(map[string]any{"retain": true, "acknowledge": true}))
	if m := publisher.conn.Sent()[0]; m.Type != wamp.Error || m.URI != wamp.ErrPayloadSizeExceeded {
		t.Errorf("the answer is %v %s, want the error %s", m.Type, m.URI, wamp.ErrPayloadSizeExceeded)
	}
}

func TestEventBeforeSubscribedIsQueuedWithItsCustomOptionsOrNotAtAll(t *testing.T) {
	for _, row := range []struct {
		name      string
		memory    int64
		published int
	}{
		{"options exceed the queue's byte limit", 0, maxEventsBeforeSubscribed},
		{"options exceed the memory budget", 4000, 1},
	} {
		t.Run(row.name, func(t *testing.T) {
			r := &realm{hold: true}
			memory := budget.New(row.memory, nil)
			b := New(Config{Name: "realm1", Realm: r, Limits: Limits{Lasting: longLivedShare(memory)}})
			subscriber := join(t, b, wamp.MessagePack)
			subscriber.listen(topicURI, nil)
			before := memory.Used()
			publisher := join(t, b, wamp.MessagePack)
			for i := range row.published {
				publisher.publish(topicURI, withLargeOption(nil), i)
			}
			r.confirm()
			events := subscriber.conn.Sent()[1:]
			if len(events) == row.published {
				t.Errorf("all %d events follow SUBSCRIBED, want only those that fit", len(events))
			}
			for i, m := range events {
				if _, ok := m.Dict.Str("_text"); !ok {
					t.Fatalf("event %d lacks its custom option", i)
				}
			}
			if memory.Used() != before {
				t.Errorf("%d bytes are charged after SUBSCRIBED, want %d", memory.Used(), before)
			}
		})
	}
}

func TestTestamentThatIsTooLargeWithItsCustomOptionsIsRefused(t *testing.T) {
	for name, limits := range map[string]Limits{
		"limit of testaments": {TestamentBytes: 1000},
		"memory":              {Lasting: longLivedShare(budget.New(4000, nil))},
	} {
		device := join(t, New(Config{Name: "realm1", Realm: &realm{}, Limits: limits}), wamp.JSON)
		err := device.AddTestament(topicURI, wamp.Payload{Format: wamp.JSON}, wamp.MustDict(wamp.JSON, withLargeOption(nil)), Destroyed)
		if err == nil || err.URI != wamp.ErrUnavailable {
			t.Errorf("%s: the testament is answered with %v, want %s", name, err, wamp.ErrUnavailable)
		}
	}
}

func TestPresenceIsRestoredWithCustomOptions(t *testing.T) {
	b := newBroker(&realm{})
	device := join(t, b, wamp.JSON)
	if err := device.AddTestament(topicURI, wamp.Payload{Format: wamp.JSON}, wamp.MustDict(wamp.JSON, retain), Destroyed); err != nil {
		t.Fatal(err)
	}
	device.publish(topicURI, withLargeOption(retain), strings.Repeat("x", maxRepublishedEventSize-5000))
	subscriber := join(t, b, wamp.JSON)
	subscriber.listen(topicURI, nil)
	if !device.RestorePresence() {
		t.Fatal("the retained event is not published again")
	}
	if _, ok := subscriber.conn.Sent()[0].Dict.Str("_text"); !ok {
		t.Error("the repeated event lacks its custom option")
	}
}

// backloggedConn is the connection of a client that has unread messages.
type backloggedConn struct {
	*wamptest.Conn
	unread int
}

func (c backloggedConn) Output() transport.Output {
	return transport.Output{Unread: c.unread, SoftLimit: 1000, HardLimit: 6000}
}

func TestSubscriberNearItsHardLimitGetsCustomOptions(t *testing.T) {
	for _, row := range []struct{ unread, optionBytes int }{{1500, 4000}, {2500, 4000}, {3500, 10}} {
		b := newBroker(&realm{})
		conn := wamptest.NewConn(wamp.JSON)
		joinOver(t, b, backloggedConn{conn, row.unread}, conn, wamptest.Hello("realm1", wamp.JSON), role("all")).listen(topicURI, nil)
		join(t, b, wamp.JSON).publish(topicURI, map[string]any{"_text": strings.Repeat("o", row.optionBytes)})
		if _, ok := conn.Sent()[0].Dict.Str("_text"); !ok {
			t.Errorf("with %d unread bytes, the event lacks its option of %d bytes", row.unread, row.optionBytes)
		}
	}
}

// Publishers that never wait could fill a slow subscriber's buffer until it is disconnected.
func TestPublishersWaitForASlowSubscriberAfterLargeCustomOptions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBroker(&realm{})
		subscriber := join(t, b, wamp.JSON)
		subscriber.listen(topicURI, nil)
		subscriber.conn.SetFull(true)
		// Each event has a new publisher, as each HTTP request has.
		waited := func(options map[string]any) (total time.Duration) {
			for range 20 {
				publisher := join(t, b, wamp.JSON)
				began := time.Now()
				publisher.publish(topicURI, options)
				total += time.Since(began)
			}
			return total
		}
		if got := waited(nil); got != 0 {
			t.Errorf("publishers of empty events have waited %v, want no wait", got)
		}
		if waited(withLargeOption(nil)) == 0 {
			t.Error("no publisher has waited, although 80 kB of options exceed the fanout.Allowance")
		}
	})
}

func TestCustomOptionsDoNotHideALostEvent(t *testing.T) {
	r := &realm{}
	b := newBroker(r)
	client := join(t, b, wamp.JSON)
	client.publish(topicURI, withLargeOption(map[string]any{"eligible_authrole": []any{"all"}}))
	client.publish(topicURI, withLargeOption(map[string]any{"_status": "eligible"}))
	for _, published := range r.published {
		var dropped dropLog
		dropped.note(HistoryRule{URI: topicURI}, &events.Event{Topic: topicURI, Origin: 1, Stamp: 5, Options: published.Options})
		if !dropped.anyBetween(client.session, wampext.Position{}, wampext.Position{}.With(1, 9), func(string) bool { return true }) {
			t.Errorf("the loss of the event with the options %.60s is not recorded", published.Options.Raw)
		}
	}
}

func TestCustomOptionsCostNoAllocationForEachSubscriber(t *testing.T) {
	const subscribers = 500
	b := New(Config{Name: "realm1", Realm: &discardingRealm{}})
	for range subscribers {
		bareJoin(t, b, wamp.JSON).listen(topicURI, nil)
	}
	publisher := bareJoin(t, b, wamp.MessagePack)
	m := &wamp.Message{Type: wamp.Publish, URI: topicURI, Dict: wamp.MustDict(wamp.MessagePack, map[string]any{"_request_id": "r-42"})}
	if n := testing.AllocsPerRun(10, func() { publisher.Publish(m) }); n >= subscribers/5 {
		t.Errorf("an event to %d subscribers made %v allocations, want fewer than %d", subscribers, n, subscribers/5)
	}
}

// longLivedShare returns the part of a router's memory that the subscriptions of its only realm may use.
func longLivedShare(memory *budget.Budget) *budget.Share {
	return budget.NewRealms(memory, nil).Get("realm1").LongLived
}
