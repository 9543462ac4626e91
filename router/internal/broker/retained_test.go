package broker

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/events"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

var (
	retain      = map[string]any{"retain": true}
	getRetained = map[string]any{"get_retained": true}
)

func (j *joined) subscribe(topic string, options map[string]any) []*wamptest.Message {
	j.last++
	j.Subscribe(&wamp.Message{Type: wamp.Subscribe, Request: j.last, URI: topic, Dict: wamp.MustDict(j.session.Format(), options)})
	return j.conn.Sent()
}

// Every replica keeps the same retained event, regardless of arrival order and clock skew.
func TestTheNewestRetainedEventStays(t *testing.T) {
	event := func(stamp uint64, publication wamp.ID) *events.Event {
		return &events.Event{
			Topic: topicURI, Stamp: stamp, Publication: publication, Everywhere: true,
			Options: wamp.MustDict(wamp.CBOR, retain), Payload: wamp.MustPayload(wamp.CBOR, []any{uint64(publication)}, nil),
		}
	}
	events := []*events.Event{event(10, 1), event(30, 2), event(30, 3), event(20, 4)}
	for range 4 {
		events = append(events[1:], events[0])
		b := newBroker(&realm{})
		for i, e := range events {
			if i%2 == 0 {
				b.Event(e)
			} else {
				b.Keep(e)
				b.Keep(e)
			}
		}
		sent := join(t, b, wamp.JSON).subscribe(topicURI, getRetained)
		if len(sent) != 2 || sent[1].Publication != 3 {
			t.Fatalf("the subscriber got %v, want SUBSCRIBED and publication 3", types(sent))
		}
	}
}

// A retained event with a restricted audience does not replace the retained event of other subscribers, in any arrival order.
func TestRetainedEventForChosenSubscribers(t *testing.T) {
	event := func(stamp uint64, more map[string]any) *events.Event {
		options := maps.Clone(retain)
		maps.Copy(options, more)
		return &events.Event{Topic: topicURI, Stamp: stamp, Publication: wamp.ID(stamp), Options: wamp.MustDict(wamp.CBOR, options)}
	}
	nobody := map[string]any{"eligible": []any{}}
	events := []*events.Event{event(10, nil), event(20, nobody), event(30, nil), event(40, nobody), event(50, map[string]any{"exclude_authrole": []any{"all"}})}
	for range events {
		events = append(events[1:], events[0])
		b := newBroker(&realm{})
		for _, e := range events {
			b.Keep(e)
		}
		for _, match := range []string{"exact", "prefix"} {
			sent := join(t, b, wamp.JSON).subscribe(topicURI, map[string]any{"get_retained": true, "match": match})
			if len(sent) != 2 || sent[1].Publication != 30 {
				t.Errorf("%s: got %v, want SUBSCRIBED and publication 30", match, types(sent))
			}
		}
		if kept := b.Stats().Retained; kept != 3 {
			t.Errorf("%d events are retained, want 3: the last unrestricted event and the two after it", kept)
		}
	}
	b := newBroker(&realm{})
	b.Keep(event(10, nil))
	for stamp := range uint64(2 * maxPerTopic) {
		b.Keep(event(20+stamp, map[string]any{"eligible": []any{1 + stamp}}))
	}
	if kept := b.Stats().Retained; kept != maxPerTopic || b.retained.timestampOf(event(10, nil)) != 10 {
		t.Errorf("%d events are retained, and the unrestricted event is among them: %v; want maxPerTopic and true",
			kept, b.retained.timestampOf(event(10, nil)) == 10)
	}
	if lost := b.RetainedLosses(); len(lost) != 1 || lost[0].Events != maxPerTopic+1 || lost[0].Cause != topicFull {
		t.Errorf("RetainedLosses() = %+v, want one loss of maxPerTopic+1 events with the cause topicFull", lost)
	}
}

// A replica whose clock is behind can still replace a retained event that another replica published.
func TestOwnRetainedEventIsNewer(t *testing.T) {
	r := &realm{}
	b := newBroker(r)
	publisher := join(t, b, wamp.JSON)
	future := b.clock.next() + 3_600_000_000
	b.Keep(&events.Event{Topic: topicURI, Stamp: future, Publication: 1, Options: wamp.MustDict(wamp.JSON, retain)})
	publisher.publish(topicURI, retain, "mine")
	sent := join(t, b, wamp.CBOR).subscribe(topicURI, getRetained)
	if len(sent) != 2 || sent[1].Args[0] != "mine" || r.published[0].Stamp <= future || !r.published[0].Everywhere {
		t.Errorf("the subscriber got %v and the cluster %+v, want the local event, sent everywhere with a stamp above the future one", types(sent), r.published)
	}
}

func TestRetainedEventsAreBounded(t *testing.T) {
	b := New(Config{Name: "realm1", Realm: &realm{}, Limits: Limits{Retained: 3, RetainedBytes: 5000}})
	publisher, c := join(t, b, wamp.JSON), join(t, b, wamp.JSON)
	topics := func() (all []string) {
		for e := range b.Kept {
			all = append(all, e.Topic)
		}
		return all
	}
	for i := range 4 {
		publisher.publish(fmt.Sprintf("com.t%d", i), retain)
	}
	if got := topics(); !slices.Equal(got, []string{"com.t1", "com.t2", "com.t3"}) {
		t.Errorf("topics at the count limit = %v, want com.t1 to com.t3", got)
	}
	publisher.publish("com.t1", retain, "again") // makes com.t1 the newest retained event
	publisher.publish("com.large", retain, strings.Repeat("x", 4400))
	if got := topics(); !slices.Equal(got, []string{"com.large"}) {
		t.Errorf("topics at the byte limit = %v, want only com.large", got)
	}
	publisher.publish("com.large", retain, strings.Repeat("x", 6000))
	if got := topics(); got != nil {
		t.Errorf("topics after an oversized event = %v, want none", got)
	}
	if s := b.Stats(); s.Retained != 0 || s.RetainedBytes != 0 || s.Dropped["forgotten"] == 0 {
		t.Errorf("Stats() = %+v, want no retained events, and some counted as forgotten", s)
	}
	for i := range 3 {
		publisher.publish(fmt.Sprintf("com.t%d", i), retain)
	}
	sent := c.subscribe("com.", map[string]any{"match": "prefix", "get_retained": true})
	if len(sent) != 4 || wamptest.Details(sent[1])["topic"] != "com.t0" || wamptest.Details(sent[3])["topic"] != "com.t2" {
		t.Errorf("a prefix subscriber got %v, want SUBSCRIBED and the events of com.t0 to com.t2", types(sent))
	}
}

// A client that subscribes while a retained event is published gets the event once, either as retained or as live.
func TestRetainedEventsComeOnce(t *testing.T) {
	b := newBroker(&realm{})
	publisher := join(t, b, wamp.CBOR)
	publisher.publish(topicURI, retain, 0)
	const events = 500
	var wg sync.WaitGroup
	wg.Go(func() {
		for i := range events {
			publisher.publish(topicURI, retain, i+1)
		}
	})
	var all []*joined
	for range 50 {
		c := join(t, b, wamp.CBOR)
		c.last++
		c.Subscribe(&wamp.Message{Type: wamp.Subscribe, Request: 1, URI: topicURI, Dict: wamp.MustDict(wamp.CBOR, getRetained)})
		all = append(all, c)
	}
	wg.Wait()
	for _, c := range all {
		sent := c.conn.Sent()[1:]
		next := sent[0].Args[0].(int64)
		for i, m := range sent {
			if m.Args[0] != next || (wamptest.Details(m)["retained"] == true) != (i == 0) {
				t.Fatalf("event %d is %v %v, want %d", i, m.Args, wamptest.Details(m), next)
			}
			next++
		}
		if next != events+1 {
			t.Errorf("the last event was %d, want %d", next-1, events)
		}
	}
}

// After a replica replaces a retained event with a future stamp, its later events get still higher stamps.
func TestClockFollowsRetainedEvents(t *testing.T) {
	r := &realm{}
	b := newBroker(r)
	publisher := join(t, b, wamp.JSON)
	b.SetHistory([]HistoryRule{{URI: topicURI}})
	b.Keep(&events.Event{Topic: topicURI, Stamp: b.clock.next() + 3_600_000_000, Publication: 1, Options: wamp.MustDict(wamp.JSON, retain)})
	publisher.publish(topicURI, retain)
	publisher.publish(topicURI, nil)
	if first, second := r.published[0].Stamp, r.published[1].Stamp; second <= first {
		t.Errorf("the stamps are %d and %d, want them to increase", first, second)
	}
}

func TestRetainedEventsOfOthersDoNotCountTowardTheLimit(t *testing.T) {
	guest := role("guest", allow(v1alpha1.PatternPrefix, "com.", v1alpha1.ActionSubscribe), allow(v1alpha1.PatternPrefix, "com.secret."))
	for prefix, options := range map[string]map[string]any{
		"org.unmatched.": retain,
		"com.secret.":    retain,
		"com.addressed.": {"retain": true, "eligible_authrole": []any{"admin"}},
	} {
		b := newBroker(&realm{})
		publisher := join(t, b, wamp.JSON)
		for _, name := range []string{"a", "b", "c"} {
			publisher.publish("com.public."+name, retain, name)
			publisher.publish(prefix+name, options, strings.Repeat("hidden", 5000))
		}
		conn := &smallConn{Conn: wamptest.NewConn(wamp.JSON)}
		sent := joinOver(t, b, conn, conn.Conn, wamptest.Hello("realm1", wamp.JSON), guest).subscribe("com.", allRetained)
		if got := firstArguments(sent[1:]); !slices.Equal(got, []string{"a", "b", "c"}) {
			t.Errorf("beside events on %s: got %v, want the public events", prefix, got)
		}
	}
}

// The work for a repeated SUBSCRIBE must not grow with the events of other users. The test counts allocations in place of time,
// because reading an audience allocates.
func TestRepeatedSubscriptionReadsALimitedNumberOfAudiences(t *testing.T) {
	const users = 2000
	b := newBroker(&realm{})
	publisher := join(t, b, wamp.JSON)
	for i := range users {
		user := fmt.Sprint("user", i)
		publisher.publish("com."+user, map[string]any{"retain": true, "eligible_authid": []any{user}})
	}
	subscriber := join(t, b, wamp.JSON)
	allocations := testing.AllocsPerRun(3, func() {
		subscriber.subscribe("com.", map[string]any{"match": "prefix", "get_retained": true})
	})
	if allocations >= users {
		t.Errorf("a subscription made %v allocations beside the events of %d other users, want fewer than one for each user", allocations, users)
	}
}
