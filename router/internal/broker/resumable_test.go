package broker

import (
	"cmp"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/events"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Resumable subscribers share the encoded details of an event only if they have the same serialization, match policy and position.
func TestEachFollowerGetsItsOwnDetails(t *testing.T) {
	const otherOrigin = 2
	b := newBroker(&realm{})
	b.SetHistory([]HistoryRule{{URI: topicURI}})
	want := map[*joined]string{}
	for _, format := range wamp.Formats {
		for match, topic := range map[wamp.Match]any{wamp.Exact: nil, wamp.Prefix: topicURI} {
			for _, ahead := range []uint64{0, 7, 0} {
				c := join(t, b, format)
				c.subscribe(topicURI, map[string]any{"match": match.String(), wampext.PositionKey: ""})
				f := c.subscriptionTo(match, topicURI).resumeState
				f.position = f.position.With(otherOrigin, ahead)
				want[c] = fmt.Sprint(topic, ahead)
			}
		}
	}
	join(t, b, wamp.JSON).publish(topicURI, nil)
	for c := range want {
		details := wamptest.Details(c.conn.Sent()[0])
		at, err := wampext.ParsePosition(details[wampext.PositionKey].(string))
		if got := fmt.Sprint(details["topic"], at.Of(otherOrigin)); err != nil || got != want[c] {
			t.Errorf("topic and stamp are %s, want %s: %v", got, want[c], err)
		}
	}
}

// BenchmarkPublishAfterRestarts measures a PUBLISH to resumable subscribers, in a cluster where a replica has started each hour.
func BenchmarkPublishAfterRestarts(b *testing.B) {
	for _, followers := range []int{1, 100} {
		for _, starts := range []int{0, 10, 300} {
			b.Run(fmt.Sprintf("followers=%d/starts=%d", followers, starts), func(b *testing.B) {
				broker := New(Config{Name: "realm1", Realm: &discardingRealm{}})
				broker.SetHistory([]HistoryRule{{URI: topicURI, Limit: 100}})
				for age := starts; age > 0; age-- {
					broker.Keep(&events.Event{
						Topic: topicURI, Stamp: uint64(time.Now().Add(-time.Duration(age) * time.Hour).UnixMicro()),
						Options: wamp.MustDict(wamp.CBOR, map[string]any{originOption: 1000 + age}),
					})
				}
				for range followers {
					bareJoin(b, broker, wamp.JSON).subscribe(topicURI, map[string]any{wampext.PositionKey: ""})
				}
				publisher := bareJoin(b, broker, wamp.JSON)
				m := &wamp.Message{Type: wamp.Publish, URI: topicURI, Payload: wamp.MustPayload(wamp.JSON, []any{"news"}, nil)}
				b.ReportAllocs()
				for b.Loop() {
					m.Request++
					publisher.Publish(m)
				}
			})
		}
	}
}

func TestSubscriberWithoutAHistoryHasNoResumeState(t *testing.T) {
	b := brokerWithHistory(HistoryRule{URI: "h.", Match: wamp.Prefix}, HistoryRule{URI: "g..t", Match: wamp.Wildcard})
	c := join(t, b, wamp.JSON)
	// A SUBSCRIBE that needs one of these locks would never return.
	b.sequencer.mu.Lock()
	defer b.sequencer.mu.Unlock()
	h := b.history.Load()
	h.mu.Lock()
	defer h.mu.Unlock()
	for match, uri := range map[wamp.Match]string{wamp.Exact: topicURI, wamp.Prefix: "com.", wamp.Wildcard: "com..news"} {
		options := wamp.MustDict(wamp.JSON, map[string]any{"match": match.String(), wampext.PositionKey: ""})
		m := &wamp.Message{Type: wamp.Subscribe, Request: 1, URI: uri, Dict: options}
		c.PrepareSubscribe(m)
		c.Subscribe(m)
		if sent := c.conn.Sent(); len(sent) != 1 || c.subscriptionTo(match, uri).resumeState != nil {
			t.Errorf("%v %s: got %v, want only SUBSCRIBED, and no resume state", match, uri, types(sent))
		}
	}
}

// Another router may load a history rule first. Its event is then sequenced here before the subscription gets positions.
func TestEventThatIsInDeliveryWhenItsTopicGetsAHistoryArrives(t *testing.T) {
	withReplicas(t, 10, func(a, b, _ *replica, _ *reader) {
		b.SetHistory(nil)
		subscriber := b.readFrom("")
		e := a.accept("h.t", 1)
		b.record(e, 0, nil)
		b.SetHistory([]HistoryRule{{URI: "h.t"}})
		b.deliver(e, &options{inHistory: true}, nil)
		a.emit(2)
		subscriber.want("1 2")
	})
}

func TestResumedSubscriberGetsTheLastRetainedEventIfTheHistoryLacksIt(t *testing.T) {
	bySession := map[string]any{"retain": true, "eligible": nil} // the test fills in the subscriber
	byRole := map[string]any{"retain": true, "eligible_authrole": []any{"all"}}
	for name, row := range map[string]struct {
		// published holds the options of the events 0, 1, and so on.
		published []map[string]any
		want      []string
	}{
		"an event for a list of sessions":            {[]map[string]any{bySession}, []string{"0"}},
		"the same after an event of the history":     {[]map[string]any{retain, bySession}, []string{"1", "0"}},
		"the same before a newer one of the history": {[]map[string]any{bySession, byRole}, []string{"1"}},
	} {
		t.Run(name, func(t *testing.T) {
			withReplicas(t, 10, func(a, b, _ *replica, start *reader) {
				publisher := join(a.t, a.Broker, wamp.JSON)
				subscriber := join(b.t, b.Broker, wamp.JSON)
				for i, options := range row.published {
					if _, selects := options["eligible"]; selects {
						options = map[string]any{"retain": true, "eligible": []any{uint64(subscriber.session.ID)}}
					}
					publisher.publish("h.t", options, fmt.Sprint(i))
				}
				sent := subscriber.subscribe("h.t", map[string]any{wampext.PositionKey: start.at, "get_retained": true})
				advanceTime(time.Millisecond)
				events := slices.DeleteFunc(append(sent, subscriber.conn.Sent()...), func(m *wamptest.Message) bool { return len(m.Args) == 0 })
				if got := firstArguments(events); !slices.Equal(got, row.want) {
					b.t.Errorf("the subscriber got %q, want %q", got, row.want)
				}
			})
		})
	}
}

func TestEventsThatWaitForSubscribedHaveTheirPositions(t *testing.T) {
	withReplicas(t, 10, func(a, b, _ *replica, _ *reader) {
		b.mesh.hold = true
		job := &reader{joined: join(b.t, b.Broker, wamp.JSON), t: b.t}
		m := &wamp.Message{Type: wamp.Subscribe, Request: 1, URI: "h.t", Dict: wamp.MustDict(wamp.JSON, map[string]any{wampext.PositionKey: ""})}
		job.PrepareSubscribe(m)
		a.emit(1)
		delayed := a.accept("h.t", 2)
		a.emit(3) // waits at b for the delayed event
		job.Subscribe(m)
		b.Event(delayed)
		b.emit(4)
		b.mesh.confirm()
		job.want("1 2 3 4")
		for i, rest := range []string{"2 3 4", "3 4", "4", ""} {
			if job.positions[i] == "" {
				b.t.Fatalf("the positions are %q, want one with each event", job.positions)
			}
			a.readFrom(job.positions[i]).want(rest)
		}
	})
}

func TestResumedSubscriberGetsNoRetainedEventThatIsOlderThanItsPosition(t *testing.T) {
	withReplicas(t, 10, func(a, b, _ *replica, start *reader) {
		first := join(b.t, b.Broker, wamp.JSON)
		first.subscribe("h.t", map[string]any{wampext.PositionKey: start.at})
		advanceTime(time.Millisecond)
		publisher := join(a.t, a.Broker, wamp.JSON)
		resumed := join(b.t, b.Broker, wamp.JSON)
		publisher.publish("h.t", map[string]any{"retain": true, "eligible": []any{uint64(resumed.session.ID)}}, "old")
		advanceTime(time.Millisecond)
		publisher.publish("h.t", nil, "new")
		advanceTime(time.Millisecond)
		position := any(start.at)
		for _, m := range first.conn.Sent() {
			position = cmp.Or(wamptest.Details(m)[wampext.PositionKey], position)
		}

		sent := resumed.subscribe("h.t", map[string]any{wampext.PositionKey: position, "get_retained": true})
		advanceTime(time.Millisecond)
		events := slices.DeleteFunc(append(sent, resumed.conn.Sent()...), func(m *wamptest.Message) bool { return len(m.Args) == 0 })
		if len(events) > 0 {
			b.t.Errorf("the subscriber got %q again", firstArguments(events))
		}
	})
}
