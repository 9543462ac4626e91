package broker

import (
	"slices"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/events"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// announce opens a device's session at r, which leaves the retained testament "offline" and retains state.
func (r *replica) announce(state string) *joined {
	r.t.Helper()
	advanceTime(time.Millisecond)
	device := join(r.t, r.Broker, wamp.JSON)
	testament := wamp.MustPayload(wamp.JSON, []any{"offline"}, nil)
	if refusal := device.AddTestament("h.t", testament, wamp.MustDict(wamp.JSON, retain), Destroyed); refusal != nil {
		r.t.Fatalf("AddTestament() = %v, want nil", refusal)
	}
	device.publish("h.t", retain, state)
	advanceTime(time.Millisecond)
	return device
}

// lastStored returns the newest event of r's history, as another replica would receive it.
func (r *replica) lastStored() *events.Event {
	all := r.history.Load().all()
	return onWire(all[len(all)-1])
}

// subscribeFrom subscribes to h.t from a position. The returned function checks the first arguments of the events so far, with
// "gap" for a gap notice.
func (r *replica) subscribeFrom(position string) func(want ...string) {
	subscriber := join(r.t, r.Broker, wamp.JSON)
	subscriber.Subscribe(&wamp.Message{Type: wamp.Subscribe, Request: 1, URI: "h.t", Dict: wamp.MustDict(wamp.JSON, map[string]any{wampext.PositionKey: position})})
	return func(want ...string) {
		r.t.Helper()
		advanceTime(time.Millisecond)
		var got []string
		for _, m := range subscriber.conn.Sent() {
			if notice, _ := m.Dict.Str(wampext.NoticeKey); notice == wampext.GapNotice {
				got = append(got, notice)
			} else if len(m.Args) > 0 {
				got = append(got, m.Args[0].(string))
			}
		}
		if !slices.Equal(got, want) {
			r.t.Errorf("the subscriber at %s got %q, want %q", r.mesh.member, got, want)
		}
	}
}

// The device reconnects from a to b. Then a, which has not heard of that, publishes the old session's testament.
func TestObsoleteTestamentKeepsItsPositionAndReachesNoSubscriber(t *testing.T) {
	for name, reunite := range map[string]func(a, b, c *replica){
		"histories are exchanged": func(a, b, c *replica) { a.setLinks(true, b, c) },
		"events cross each other": func(a, b, c *replica) {
			testament := a.lastStored()
			a.Event(b.lastStored())
			b.Event(onWire(testament))
			c.Event(onWire(testament))
		},
	} {
		t.Run(name, func(t *testing.T) {
			withReplicas(t, 10, func(a, b, c *replica, start *reader) {
				expectAtA := a.subscribeFrom("")
				expectAtC := c.subscribeFrom("")
				old := a.announce("first")
				a.setLinks(false, b, c)
				b.announce("second")
				old.Leave()
				reunite(a, b, c)
				a.setLinks(true, b, c)
				join(a.t, a.Broker, wamp.JSON).publish("h.t", nil, "next")

				expectAtA("first", "offline", "second", "next")
				expectAtC("first", "second", "next")
				for _, r := range []*replica{a, b, c, startReplica(a.t, "d1", 10, a)} {
					r.subscribeFrom(start.at)("first", "second", "next")
				}
			})
		})
	}
}

func TestTestamentThatWaitsForAMissingEventDoesNotFollowTheNewSession(t *testing.T) {
	withReplicas(t, 10, func(a, b, c *replica, _ *reader) {
		expect := b.subscribeFrom("")
		old := a.announce("first")
		a.setLinks(false, b, c)
		missing := a.accept("h.other", 1)
		old.Leave()
		b.Event(a.lastStored())
		b.announce("second")
		b.Event(missing)
		expect("first", "second")
		if b.sequencer.pendingBytes != 0 {
			t.Errorf("%d bytes are counted as pending, want 0", b.sequencer.pendingBytes)
		}
	})
}

func TestWithdrawnTestamentIsDroppedFromTheHistoryLikeAnyEvent(t *testing.T) {
	withReplicas(t, 3, func(a, b, c *replica, _ *reader) {
		old := a.announce("first")
		a.setLinks(false, b, c)
		b.announce("second")
		old.Leave()
		a.setLinks(true, b, c)
		a.emit(1, 2, 3)
		want := 3 * eventSize(a.lastStored())
		if got := a.Stats(); got.History != 3 || got.HistoryBytes != want {
			t.Errorf("the history has %d events of %d bytes, want 3 of %d", got.History, got.HistoryBytes, want)
		}
	})
}

// All events of a full history wait at a new router, because their predecessors were dropped.
func TestNewRouterCopiesATrueTestamentFromAFullHistory(t *testing.T) {
	withReplicas(t, 3, func(a, b, _ *replica, _ *reader) {
		a.emit(1)
		start := a.readFrom("").at
		a.announce("first").Leave()
		b.announce("second")
		startReplica(a.t, "d1", 3, a).subscribeFrom(start)("first", "offline", "second")
	})
}

// The device leaves and returns while c is cut off. c copies the retained event of the new session before the history.
func TestReturningRouterDeliversATrueTestamentOnlyBeforeTheNewSession(t *testing.T) {
	for name, test := range map[string]struct {
		missesAnotherEvent bool // if true, the retained event waits at c for that event
		want               []string
	}{
		"the retained event waits":        {true, []string{"first", "offline", "second"}},
		"the retained event is delivered": {false, []string{"first", "second"}},
	} {
		t.Run(name, func(t *testing.T) {
			withReplicas(t, 10, func(a, b, c *replica, start *reader) {
				expect := c.subscribeFrom("")
				old := a.announce("first")
				c.setLinks(false, a, b)
				old.Leave()
				if test.missesAnotherEvent {
					b.mesh.Publish(b.accept("h.other", 1))
				}
				b.announce("second")
				c.setLinks(true, a, b)
				expect(test.want...)
				c.subscribeFrom(start.at)(test.want...)
			})
		})
	}
}

func TestCopyOfAClosedSessionsEventSuppressesNoTestament(t *testing.T) {
	withReplicas(t, 10, func(a, b, _ *replica, _ *reader) {
		expect := a.subscribeFrom("")
		older := a.announce("first")
		newer := join(b.t, b.Broker, wamp.JSON)
		testament := wamp.MustPayload(wamp.JSON, []any{"offline"}, nil)
		if refusal := newer.AddTestament("h.t", testament, wamp.MustDict(wamp.JSON, retain), Destroyed); refusal != nil {
			b.t.Fatalf("AddTestament() = %v, want nil", refusal)
		}
		newer.publish("h.t", nil, "second")
		newer.FlushTestaments(Destroyed)
		newer.Leave()
		advanceTime(assumeOpenFor)
		a.setLinks(true, b)
		older.Leave()
		expect("first", "second", "offline")
	})
}
