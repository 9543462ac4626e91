package broker

import (
	"fmt"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/events"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// gatedConn blocks each event until the test opens its gate.
type gatedConn struct {
	*wamptest.Conn
	gate chan struct{}
}

func (c *gatedConn) Send(m *wamp.Message) error {
	if m.Type == wamp.Event {
		<-c.gate
	}
	return c.Conn.Send(m)
}

// A session that requests many retained events does not block the goroutine that confirms subscriptions. The session still gets each
// SUBSCRIBED before that subscription's events.
func TestRetainedEventsHoldUpNobodyElse(t *testing.T) {
	r := &realm{hold: true}
	b := newBroker(r)
	const subscriptions, topics = 200, 50
	for i := range topics {
		b.Keep(&events.Event{Topic: fmt.Sprintf("com.t%d.x", i), Stamp: uint64(i + 1), Publication: 1, Options: wamp.MustDict(wamp.JSON, retain)})
	}
	conn := wamptest.NewConn(wamp.JSON)
	gate := make(chan struct{})
	greedy := joinOver(t, b, &gatedConn{conn, gate}, conn, wamptest.Hello("realm1", wamp.JSON), role("all"))
	other, publisher := join(t, b, wamp.JSON), join(t, b, wamp.JSON)
	for i := range subscriptions {
		pattern := "com.." + map[bool]string{true: "x"}[i == 0]
		if i > 1 {
			pattern = fmt.Sprintf("com.t%d.", i%topics)
		}
		greedy.subscribe(pattern, map[string]any{"match": "wildcard", "get_retained": true})
	}
	other.subscribe(topicURI, nil)
	r.confirm() // would deadlock if it sent the retained events itself, because the gate still blocks them
	if sent := other.conn.Sent(); len(sent) != 1 || sent[0].Type != wamp.Subscribed {
		t.Errorf("the other session was sent %v, want SUBSCRIBED", types(sent))
	}
	close(gate)
	answered, got := 0, map[wamp.ID]int{}
	for end := time.Now().Add(wamptest.Timeout); answered < subscriptions && time.Now().Before(end); time.Sleep(time.Millisecond) {
		for _, m := range conn.Sent() {
			if m.Type == wamp.Subscribed {
				answered++
				if _, before := got[m.ID]; !before {
					got[m.ID] = 0
				}
				continue
			}
			if _, subscribed := got[m.ID]; !subscribed {
				t.Fatalf("an event of %d comes before SUBSCRIBED", m.ID)
			}
			if got[m.ID]++; wamptest.Details(m)["retained"] != true {
				t.Fatalf("details = %v, want retained: true", wamptest.Details(m))
			}
		}
	}
	if answered != subscriptions {
		t.Fatalf("%d SUBSCRIBE messages were answered, want %d", answered, subscriptions)
	}
	publisher.publish("com.new.x", nil)
	if sent := conn.Sent(); len(sent) == 0 || sent[len(sent)-1].Type != wamp.Event {
		t.Errorf("sent %v after the retained events, want the new EVENT last", types(sent))
	}
}

// A session that leaves before its subscription is confirmed gets no answer.
func TestLateAnswerToASessionThatLeft(t *testing.T) {
	r := &realm{hold: true}
	b := newBroker(r)
	c := join(t, b, wamp.JSON)
	c.subscribe(topicURI, getRetained)
	c.Leave()
	r.confirm()
	for end := time.Now().Add(wamptest.Timeout); c.answering() && time.Now().Before(end); {
		time.Sleep(time.Millisecond)
	}
	if sent := c.conn.Sent(); len(sent) != 0 || b.Topics() != 0 {
		t.Errorf("sent %v, with %d topics left, want no messages and no topics", types(sent), b.Topics())
	}
}

// A session gets no retained event if its permission is revoked before the subscription is confirmed.
func TestRetainedEventNeedsThePermissionOfTheMoment(t *testing.T) {
	r := &realm{hold: true}
	b := newBroker(r)
	b.Keep(&events.Event{Topic: topicURI, Stamp: 1, Publication: 1, Options: wamp.MustDict(wamp.JSON, retain)})
	c := join(t, b, wamp.JSON)
	c.subscribe(topicURI, getRetained)
	c.session.Access.Store(nil)
	r.confirm()
	for end := time.Now().Add(wamptest.Timeout); c.answering() && time.Now().Before(end); {
		time.Sleep(time.Millisecond)
	}
	if sent := c.conn.Sent(); len(sent) != 1 || sent[0].Type != wamp.Subscribed {
		t.Errorf("sent %v, want only SUBSCRIBED", types(sent))
	}
}

func (c *Client) answering() bool {
	c.subscribedQueue.mu.Lock()
	defer c.subscribedQueue.mu.Unlock()
	return c.subscribedQueue.running
}

func TestRetainedEventsAreSentOldestFirst(t *testing.T) {
	b := newBroker(&realm{})
	for i := range 20 {
		b.Keep(&events.Event{Topic: fmt.Sprintf("com.t%d", i), Stamp: uint64(20 - i), Publication: 1, Options: wamp.MustDict(wamp.JSON, retain)})
	}
	c := join(t, b, wamp.JSON)
	sent := c.subscribe("com.", map[string]any{"match": "prefix", "get_retained": true})
	if len(sent) != 21 || wamptest.Details(sent[1])["topic"] != "com.t19" || wamptest.Details(sent[20])["topic"] != "com.t0" {
		t.Errorf("sent %v, want SUBSCRIBED and 20 events in the order of their stamps", types(sent))
	}
}
