package events_test

import (
	"testing"

	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func TestEventsReachEverySubscriberInOrder(t *testing.T) {
	t.Parallel()
	suite.Everywhere(t, func(t *testing.T, dev *router.Dev) {
		const events = 500
		formats := []wamp.Format{wamp.MessagePack, wamp.JSON, wamp.CBOR}
		var received []chan *wamptest.Message
		for i := range 4 {
			c := wamptest.Join(t, suite.RawSocket(dev.Routers[i%len(dev.Routers)]), "realm1", formats[i%3])
			got := make(chan *wamptest.Message, events)
			received = append(received, got)
			if _, err := c.Subscribe(suite.Topic, func(m *wamptest.Message) { got <- m }); err != nil {
				t.Fatal(err)
			}
		}
		publisher := suite.Join(t, dev, 1)
		var last wamp.ID
		for i := range events {
			options := map[string]any{"acknowledge": i == events-1}
			var err error
			if i == events-1 {
				last, err = publisher.Publish(suite.Topic, options, i)
			} else {
				err = publisher.Tell(suite.Topic, i)
			}
			if err != nil {
				t.Fatal(err)
			}
		}
		for n, got := range received {
			for i := range events {
				m := receive(t, got)
				if m.Args[0] != int64(i) {
					t.Fatalf("subscriber %d got event %v, want %d", n, m.Args[0], i)
				}
				if i == events-1 && m.Publication != last {
					t.Errorf("subscriber %d: publication %d, want %d", n, m.Publication, last)
				}
			}
		}
	})
}

func receive(t *testing.T, from <-chan *wamptest.Message) *wamptest.Message {
	t.Helper()
	return wamptest.Receive(t, from)
}

func TestPublisherIsExcludedUnlessItAsks(t *testing.T) {
	t.Parallel()
	dev := suite.Start(t, 1)
	c := suite.Join(t, dev, 0)
	got := make(chan *wamptest.Message, 2)
	if _, err := c.Subscribe(suite.Topic, func(m *wamptest.Message) { got <- m }); err != nil {
		t.Fatal(err)
	}
	if _, err := c.Publish(suite.Topic, nil, "unseen"); err != nil {
		t.Fatal(err)
	}
	if _, err := c.Publish(suite.Topic, map[string]any{"exclude_me": false}, "seen"); err != nil {
		t.Fatal(err)
	}
	if m := receive(t, got); m.Args[0] != "seen" {
		t.Errorf("the publisher got the event %v, want %q", m.Args, "seen")
	}
}

func TestUnsubscribe(t *testing.T) {
	t.Parallel()
	suite.Everywhere(t, func(t *testing.T, dev *router.Dev) {
		c, publisher := suite.Join(t, dev, 0), suite.Join(t, dev, 1)
		got := make(chan *wamptest.Message, 1)
		handle := func(m *wamptest.Message) { got <- m }
		id, err := c.Subscribe(suite.Topic, handle)
		if err != nil {
			t.Fatal(err)
		}
		if again, err := c.Subscribe(suite.Topic, handle); err != nil || again != id {
			t.Errorf("SUBSCRIBE again: %d, %v; want %d", again, err, id)
		}
		if err := c.Unsubscribe(id); err != nil {
			t.Fatal(err)
		}
		if err := c.Unsubscribe(id); wamptest.URI(err) != wamp.ErrNoSuchSubscription {
			t.Errorf("UNSUBSCRIBE twice: got error %v, want %v", err, wamp.ErrNoSuchSubscription)
		}
		if _, err := publisher.Publish(suite.Topic, nil, "nobody"); err != nil {
			t.Fatal(err)
		}
		if _, err := c.Subscribe(suite.Topic, handle); err != nil {
			t.Fatal(err)
		}
		if _, err := publisher.Publish(suite.Topic, nil, "somebody"); err != nil {
			t.Fatal(err)
		}
		if m := receive(t, got); m.Args[0] != "somebody" {
			t.Errorf("got the event %v, want %q", m.Args, "somebody")
		}
	})
}

func TestPubSubArguments(t *testing.T) {
	t.Parallel()
	dev := suite.Start(t, 1)
	c := suite.Join(t, dev, 0)
	if _, err := c.Subscribe("com..x", nil); wamptest.URI(err) != wamp.ErrInvalidURI {
		t.Errorf("SUBSCRIBE with a bad URI: got error %v, want %v", err, wamp.ErrInvalidURI)
	}
	if _, err := c.Publish("wamp.x", nil); wamptest.URI(err) != wamp.ErrInvalidURI {
		t.Errorf("PUBLISH to a reserved topic: got error %v, want %v", err, wamp.ErrInvalidURI)
	}
	m := &wamp.Message{Type: wamp.Subscribe, URI: "com.x", Dict: wamp.MustDict(wamp.MessagePack, map[string]any{"match": "regex"})}
	if _, err := c.Await(c.Start(m)); wamptest.URI(err) != wamp.ErrInvalidArgument {
		t.Errorf("SUBSCRIBE with an unknown match policy: got error %v, want %v", err, wamp.ErrInvalidArgument)
	}
}

// A subscriber that reads nothing does not block its publisher. It is disconnected at the buffer limit, which bounds its memory.
func TestStuckSubscriberIsDropped(t *testing.T) {
	t.Parallel()
	dev := suite.Start(t, 1, func(c *router.DevConfig) { c.Limits.SoftLimit, c.Limits.HardLimit = 64<<10, 256<<10 })
	stuck := suite.Dial(t, dev.Routers[0], wamp.MessagePack)
	_ = stuck.Send(wamptest.Hello("realm1", wamp.MessagePack))
	_ = stuck.Send(&wamp.Message{Type: wamp.Subscribe, Request: 1, URI: suite.Topic})
	for wamptest.Read(t, stuck).Type != wamp.Subscribed {
	}
	healthy, publisher := suite.Join(t, dev, 0), suite.Join(t, dev, 0)
	got := make(chan *wamptest.Message, 4096)
	if _, err := healthy.Subscribe(suite.Topic, func(m *wamptest.Message) { got <- m }); err != nil {
		t.Fatal(err)
	}
	blob := make([]byte, 32<<10)
	sent := 0
	for dev.Routers[0].State().Sessions == 3 {
		if sent++; sent > 2000 {
			t.Fatal("64 MB were published and the stuck subscriber is still there")
		}
		if _, err := publisher.Publish(suite.Topic, nil, blob); err != nil {
			t.Fatal(err)
		}
	}
	for range sent {
		receive(t, got)
	}
}
