package broker

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/events"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func TestEventThatNeverArrivesCausesAGapNotice(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := brokerWithHistory(HistoryRule{URI: topicURI, Limit: 10})
		c := join(t, b, wamp.JSON)
		c.subscribe(topicURI, map[string]any{wampext.PositionKey: ""})
		synctest.Wait()
		c.conn.Sent()

		missing := b.clock.next()
		b.Event(&events.Event{
			Topic: topicURI, Stamp: b.clock.next(), Publication: 2,
			Options: wamp.MustDict(wamp.CBOR, map[string]any{originOption: 7, previousOption: missing}),
		})
		if sent := c.conn.Sent(); len(sent) != 0 {
			t.Fatalf("sent %v while an earlier event is missing", types(sent))
		}

		time.Sleep(missingEventWait)
		synctest.Wait()
		sent := c.conn.Sent()
		if len(sent) != 2 || wamptest.Details(sent[0])[wampext.NoticeKey] != wampext.GapNotice || sent[1].Publication != 2 {
			t.Fatalf("sent %v, want a gap notice and then the event", types(sent))
		}
	})
}

func TestEventsAreAdmittedOnceAndInOrder(t *testing.T) {
	withReplicas(t, 10, func(a, b, _ *replica, f *reader) {
		first, second, third := a.accept("h.t", 1), a.accept("h.t", 2), a.accept("h.t", 3)
		for _, e := range []*events.Event{third, second, third} {
			b.Event(onWire(e))
		}
		resumed, ahead := b.readFrom(f.at), b.readFrom(a.readFrom("").at)
		resumed.want("")
		b.Event(first)
		f.want("1 2 3")
		b.Event(second)
		advanceTime(2 * missingEventWait)
		f.want("")
		resumed.want("1 2 3")
		ahead.want("")
		if b.acceptedPosition(); b.sequencer.pendingBytes != 0 {
			a.t.Errorf("pendingBytes = %d, want 0", b.sequencer.pendingBytes)
		}
	})
}

func TestEachHoleHasItsOwnTimeAndIsRemembered(t *testing.T) {
	withReplicas(t, 10, func(a, b, _ *replica, f *reader) {
		before := f.at
		skipOne := func(id wamp.ID) {
			a.accept("h.t", id-1)
			a.emit(id)
			advanceTime(missingEventWait - time.Second)
		}
		skipOne(2)
		skipOne(4)
		f.want("gap 2")
		advanceTime(missingEventWait)
		f.want("gap 4")
		skipOne(6)
		advanceTime(missingEventWait)
		f.want("gap 6")
		b.readFrom(before).want("gap 6")
		startReplica(a.t, "d1", 10, b).readFrom(before).want("gap 6")
	})
}

func TestPendingEventsAreBounded(t *testing.T) {
	withReplicas(t, 10, func(a, b, _ *replica, f *reader) {
		b.limits.HistoryBytes = 2 * eventOverhead
		a.accept("h.t", 1)
		a.emit(2, 3)
		f.want("gap 2 3")
	})
}

func TestSummaryHasWhatWasDropped(t *testing.T) {
	withReplicas(t, 2, func(a, b, _ *replica, f *reader) {
		before := f.at
		a.setLinks(false, b)
		a.emit(1, 2, 3)
		a.setLinks(true, b)
		f.want("gap 2 3")
		b.readFrom(before).want("gap 2 3")

		a.setLinks(false, b)
		a.emit(4)
		a.SetHistory([]HistoryRule{{URI: "other"}})
		a.setLinks(true, b)
		f.want("gap")
		b.Event(a.accept("other", 5))
		if !b.acceptedPosition().Includes(a.acceptedPosition()) {
			a.t.Error("a new event still waits for an earlier event that the summary reported as dropped")
		}
	})
}

func TestPositionsAcrossNewRules(t *testing.T) {
	withReplicas(t, 10, func(a, b, _ *replica, f *reader) {
		a.emit(1, 2, 3)
		for _, step := range []struct {
			limit int
			want  string
		}{{5, "1 2 3"}, {2, "gap 2 3"}, {5, "gap 2 3"}} {
			b.SetHistory([]HistoryRule{{URI: "h.", Match: wamp.Prefix, Limit: step.limit}})
			b.readFrom(f.at).want(step.want)
		}
	})
}

func TestEventsWithoutAnOrigin(t *testing.T) {
	withReplicas(t, 2, func(a, b, c *replica, f *reader) {
		arrive := func(id wamp.ID) {
			advanceTime(time.Millisecond)
			a.mesh.Publish(&events.Event{Topic: "h.t", Publication: id, Stamp: uint64(id), Payload: wamp.Payload{Format: wamp.JSON}})
		}
		before := f.at
		arrive(2)
		arrive(1)
		f.want("2 1")
		b.readFrom(before).want("2 1")
		c.readFrom(before).want("gap 2 1")
		arrive(3)
		b.readFrom(before).want("gap 2 3")
	})
}

// A client can resume through a history of many pages, although pages end in the middle of a router's events and some contain no
// event of the client's topic.
func TestResumeInALongHistory(t *testing.T) {
	withReplicas(t, 10, func(a, b, c *replica, _ *reader) {
		b.SetHistory([]HistoryRule{{URI: "h.", Match: wamp.Prefix, Limit: 10 * maxScan}, {URI: "h.t"}})
		f := b.readFrom("")
		var want, got []wamp.ID
		for id := wamp.ID(1); id < 8*maxScan; id++ {
			topic := "h.other"
			if id < 120 || id > 5*maxScan && id%20 == 0 {
				topic, want = "h.t", append(want, id)
			}
			b.Event([]*replica{a, a, c}[id%3].accept(topic, id))
		}
		b.readFrom(f.at).want(strings.Trim(fmt.Sprint(want), "[]"))
		for at, more := f.at, true; more; {
			events, next, gap, err := b.HistoryAfter(f.session, wamp.Exact, "h.t", at, Filter{})
			if err != nil || gap || len(events) > b.limits.HistoryReply {
				a.t.Fatalf("HistoryAfter() = %d events, gap %v, error %v, want at most HistoryReply events, no gap and no error", len(events), gap, err)
			}
			got, at, more = append(got, publications(events)...), next, len(events) > 0
		}
		if !slices.Equal(got, want) {
			a.t.Errorf("the pages have the publications %v, want %v", got, want)
		}
		if events, _, _ := b.history.Load().scan(wamp.Prefix, "h.", wampext.Position{}, b.acceptedPosition()); len(events) > 2*maxScan {
			a.t.Errorf("one page examines %d events, want at most %d", len(events), 2*maxScan)
		}
	})
}

func TestEveryPositionResumesBehindItsEvent(t *testing.T) {
	withReplicas(t, 10, func(a, b, c *replica, live *reader) {
		a.emit(1)
		c.emit(2)
		a.emit(3)
		for _, f := range []*reader{b.readFrom(live.at), live} {
			f.want("1 2 3")
			for i, rest := range []string{"1 2 3", "2 3", "3", ""} {
				c.readFrom(f.positions[i]).want(rest)
			}
		}
		c.readFrom(b.EstimatePosition(wamp.Exact, "h.t", 2, time.Now())).want("3")
	})
}

func TestResumeAtAReplicaThatHasNoHistoryYet(t *testing.T) {
	withReplicas(t, 10, func(a, _, _ *replica, f *reader) {
		a.emit(1)
		joining, alone := startReplica(a.t, "d1", 10), startReplica(a.t, "e1", 10)
		served, unserved := joining.readFrom(f.at), alone.readFrom(f.at)
		time.AfterFunc(time.Second, func() { joining.setLinks(true, a) })
		if events, _, gap, err := joining.HistoryAfter(f.session, wamp.Exact, "h.t", f.at, Filter{}); len(events) != 1 || gap || err != nil {
			a.t.Errorf("HistoryAfter() = %d events, gap %v, error %v, want 1 event, no gap and no error", len(events), gap, err)
		}
		advanceTime(missingEventWait)
		served.want("1")
		unserved.want("gap")
	})
}

func TestEventsAndGapsBeforeSubscribed(t *testing.T) {
	withReplicas(t, 10, func(a, b, _ *replica, f *reader) {
		b.mesh.hold = true
		fresh, resumed := b.readFrom(""), b.readFrom(f.at)
		a.emit(1)
		b.reportLoss("test")
		fresh.want("")
		b.mesh.confirm()
		fresh.want("1 gap")
		resumed.want("gap 1")
	})
}

func TestHistoryOfARouterWithoutAJournal(t *testing.T) {
	withReplicas(t, 10, func(_, b, _ *replica, f *reader) {
		b.Keep(&events.Event{Topic: "h.t", Publication: 1, Stamp: b.clock.next(), Payload: wamp.Payload{Format: wamp.JSON}})
		b.readFrom(f.at).want("1")
	})
}

func TestRuleThatIsRemovedWhileAFollowerCatchesUp(t *testing.T) {
	withReplicas(t, 10, func(a, b, _ *replica, f *reader) {
		a.emit(1)
		b.mesh.hold = true
		for _, step := range []struct{ prefix, want string }{{"h.", "1"}, {"other.", "gap"}} {
			resumed := b.readFrom(f.at)
			b.SetHistory([]HistoryRule{{URI: step.prefix, Match: wamp.Prefix}})
			b.mesh.confirm()
			resumed.want(step.want)
		}
	})
}

func TestResumeSendsTheRetainedEventThatTheHistoryHasDropped(t *testing.T) {
	// A preset stamp simulates the testament of a lost replica, which has no origin and keeps the time at which it was added.
	for name, stamp := range map[string]uint64{"publication": 0, "testament": 1} {
		t.Run(name, func(t *testing.T) {
			withReplicas(t, 1, func(_, b, _ *replica, f *reader) {
				b.storeAndDeliver(&events.Event{Topic: "h.t", Publication: 1, Stamp: stamp, Payload: wamp.Payload{Format: wamp.JSON}}, &options{retain: true}, nil)
				b.accept("h.other", 2)
				resumed := &reader{joined: join(b.t, b.Broker, wamp.JSON), t: b.t}
				given := wamp.MustDict(wamp.JSON, map[string]any{wampext.PositionKey: f.at, "get_retained": true})
				resumed.Subscribe(&wamp.Message{Type: wamp.Subscribe, Request: 1, URI: "h.t", Dict: given})
				resumed.want("1 gap")
			})
		})
	}
}
