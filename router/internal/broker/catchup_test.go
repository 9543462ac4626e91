package broker

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/wamp-operator/wamp-operator/internal/budget"
	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/events"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// observedConn is a connection with two hooks. It calls converting before a payload is converted for the client, and sending before
// an event with a payload is sent.
type observedConn struct {
	*wamptest.Conn
	converting, sending func()
}

func (c *observedConn) SendLimit() int {
	if c.converting != nil {
		c.converting()
	}
	return 16 << 20
}

func (c *observedConn) Send(m *wamp.Message) error {
	if c.sending != nil && m.Type == wamp.Event && !m.Payload.Empty() {
		c.sending()
	}
	return c.Conn.Send(m)
}

func (c *observedConn) SendVia(_ *backlog.Via, m *wamp.Message) error { return c.Send(m) }

// observedReader returns a JSON client that has not subscribed yet.
func observedReader(t *testing.T, b *Broker) (*reader, *observedConn) {
	conn := &observedConn{Conn: wamptest.NewConn(wamp.JSON)}
	return &reader{joined: joinOver(t, b, conn, conn.Conn, wamptest.Hello("realm1", wamp.JSON), role("all")), t: t}, conn
}

func (f *reader) request(uri string, given map[string]any) {
	f.Subscribe(&wamp.Message{Type: wamp.Subscribe, Request: 1, URI: uri, Dict: wamp.MustDict(wamp.JSON, given)})
}

// deliveryWouldWait reports whether the delivery of an event on the topic "h.t" would block on a lock.
func deliveryWouldWait(b *Broker) bool {
	type tryLocker interface {
		sync.Locker
		TryLock() bool
	}
	locks := []tryLocker{&b.retained.mu, &b.sequencer.mu, &b.history.Load().mu}
	for _, topic := range b.find("h.t", nil) {
		for _, s := range topic.list() {
			locks = append(locks, &s.mu)
		}
	}
	for _, lock := range locks {
		if !lock.TryLock() {
			return true
		}
		lock.Unlock()
	}
	return false
}

// feed is a broker that publishes numbered events on the topic "h.t".
type feed struct {
	*Broker
	start   string // the position before the first event
	payload wamp.Payload
	last    atomic.Int64
}

func newFeed(limits Limits, historyLimit, eventBytes int) *feed {
	b := New(Config{Name: "realm1", Realm: &realm{}, Limits: limits})
	b.SetHistory([]HistoryRule{{URI: "h.t", Limit: historyLimit}})
	return &feed{Broker: b, start: b.currentPosition().String(), payload: wamp.MustPayload(wamp.CBOR, []any{strings.Repeat("x", eventBytes)}, nil)}
}

func (f *feed) add(count int) {
	for range count {
		f.storeAndDeliver(&events.Event{Topic: "h.t", Publication: wamp.ID(f.last.Add(1)), Payload: f.payload}, &options{}, nil)
	}
}

// resumeSlowly returns a subscriber that resumes from f.start. Its replay blocks at the first event until proceed is called.
func (f *feed) resumeSlowly(t *testing.T) (follower *reader, proceed func()) {
	follower, conn := observedReader(t, f.Broker)
	gate := make(chan struct{})
	conn.sending = func() { <-gate }
	follower.request("h.t", map[string]any{wampext.PositionKey: f.start})
	synctest.Wait()
	if deliveryWouldWait(f.Broker) {
		close(gate)
		t.Fatal("the replay holds a lock that publishers need")
	}
	return follower, func() { close(gate) }
}

func numbers(first, last int) string {
	var all []string
	for n := first; n <= last; n++ {
		all = append(all, fmt.Sprint(n))
	}
	return strings.Join(all, " ")
}

func TestReplaySendsLittleWhileDeliveriesWait(t *testing.T) {
	for _, c := range []struct{ events, bytes int }{{10, 100}, {200, 100}, {3000, 100}, {1, 100_000}, {60, 100_000}} {
		synctest.Test(t, func(t *testing.T) {
			source := newFeed(Limits{}, c.events, c.bytes)
			source.add(c.events)
			follower, conn := observedReader(t, source.Broker)
			var converted, sent int
			count := func(bytes *int) {
				if deliveryWouldWait(source.Broker) {
					*bytes += c.bytes
				}
			}
			conn.converting = func() { count(&converted) }
			conn.sending = func() { count(&sent) }
			follower.request("h.t", map[string]any{wampext.PositionKey: source.start})
			follower.want(numbers(1, c.events))
			if max(converted, sent) > 16<<10 {
				t.Errorf("%+v: %d bytes were converted and %d sent under a lock, want at most 16 KiB each", c, converted, sent)
			}
		})
	}
}

func TestSlowReplayCausesNoGap(t *testing.T) {
	const missed = 20
	for name, c := range map[string]struct {
		limits             Limits
		limit, bytes, more int
		publisherWaits     bool
	}{
		"limit of events":       {limit: missed, bytes: 1000, more: 1000},
		"limit of bytes":        {limits: Limits{HistoryBytes: 40_000}, limit: 5000, bytes: 1000, more: 1000},
		"memory of the realm":   {limits: Limits{Cap: budget.New(160_000, nil)}, limit: 5000, bytes: 1000, more: 1000, publisherWaits: true},
		"memory of the router":  {limits: Limits{Store: NewStore(budget.New(160_000, nil))}, limit: 5000, bytes: 1000, more: 1000, publisherWaits: true},
		"flood of large events": {limit: missed, bytes: 100_000, more: 120, publisherWaits: true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				source := newFeed(c.limits, c.limit, c.bytes)
				source.add(missed)
				follower, proceed := source.resumeSlowly(t)
				go source.add(c.more)
				synctest.Wait()
				if waits := int(source.last.Load()) < missed+c.more; waits != c.publisherWaits {
					t.Errorf("the publisher waits: %v, want %v", waits, c.publisherWaits)
				}
				if listed, _ := source.history.Load().matching(wamp.Exact, "h.t"); len(listed) > 2*missed {
					t.Errorf("other readers see %d events, want at most %d", len(listed), 2*missed)
				}
				proceed()
				follower.want(numbers(1, missed+c.more))
				events, bytes := source.history.Load().size()
				if events > 2*missed || int64(bytes) != source.memory.Used() {
					t.Errorf("%d events of %d bytes remain, and %d bytes are counted, want at most %d events and equal byte counts",
						events, bytes, source.memory.Used(), 2*missed)
				}
			})
		})
	}
}

// Events published during a replay do not count against the history's limit for the resuming client. Only events published while its
// connection is full can cause a gap.
func TestSlowClientKeepsTheRoomThatItsHistoryHad(t *testing.T) {
	const limit, missed, duringReplay = 50, 20, 100
	for whileFull, want := range map[int]string{25: numbers(1, 145), 40: "1 gap " + numbers(111, 160)} {
		synctest.Test(t, func(t *testing.T) {
			source := newFeed(Limits{}, limit, 1000)
			source.add(missed)
			follower, proceed := source.resumeSlowly(t)
			source.add(duringReplay)
			follower.conn.SetFull(true)
			proceed()
			synctest.Wait()
			source.add(whileFull)
			follower.conn.SetFull(false)
			follower.want(want)
		})
	}
}

func TestNoStoredEventFollowsUnsubscribed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		source := newFeed(Limits{}, 1000, 100)
		source.add(1000)
		follower, proceed := source.resumeSlowly(t)
		source.add(10)
		proceed()
		follower.Unsubscribe(&wamp.Message{Type: wamp.Unsubscribe, Request: 2, ID: follower.subscriptionTo(wamp.Exact, "h.t").id})
		synctest.Wait()
		sent := follower.conn.Sent()
		if last := sent[len(sent)-1]; last.Type != wamp.Unsubscribed || source.Stats().History != 1000 {
			t.Errorf("the last message is %v, and %d events are stored, want UNSUBSCRIBED and 1000", last.Type, source.Stats().History)
		}
	})
}

func TestEventsFromAClockThatIsAheadAreReplayedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const count = 2 * maxScan
		source := newFeed(Limits{}, count, 100)
		for i := range count {
			source.Keep(&events.Event{Topic: "h.t", Publication: wamp.ID(i + 1), Stamp: source.clock.next() + clockMargin, Payload: source.payload})
		}
		follower, _ := observedReader(t, source.Broker)
		follower.request("h.t", map[string]any{wampext.PositionKey: source.start})
		follower.want(numbers(1, count))
	})
}

func TestLongHistoryIsListedWithoutHolesBesideAPublisher(t *testing.T) {
	const limit = 10_000
	source := newFeed(Limits{}, limit, 1)
	source.add(limit)
	var publisher sync.WaitGroup
	defer publisher.Wait()
	if listed, full := source.history.Load().matching(wamp.Exact, "h.t"); len(listed) != limit || full {
		t.Fatalf("%d events are listed, and full is %v, want %d and false", len(listed), full, limit)
	}
	publisher.Go(func() { source.add(limit) })
	for range 50 {
		listed, _ := source.history.Load().matching(wamp.Exact, "h.t")
		ids := publications(listed)
		if !slices.IsSorted(ids) || int(ids[len(ids)-1]-ids[0]) != len(ids)-1 {
			t.Fatalf("%d events from %d to %d are listed, want consecutive events in order", len(ids), ids[0], ids[len(ids)-1])
		}
	}
}
