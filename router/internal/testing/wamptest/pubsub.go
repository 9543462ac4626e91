package wamptest

import (
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// SubscribeWith subscribes with options.
func (c *Client) SubscribeWith(topic string, options map[string]any, handle func(*Message)) (wamp.ID, error) {
	c.t.Helper()
	got, err := c.Await(c.StartSubscribe(topic, options, handle))
	if err != nil {
		return 0, err
	}
	return got.ID, nil
}

// StartSubscribe is SubscribeWith without waiting for the answer.
func (c *Client) StartSubscribe(topic string, options map[string]any, handle func(*Message)) <-chan *Message {
	m := &wamp.Message{Type: wamp.Subscribe, Dict: c.dict(options), URI: topic}
	return c.start(m, func(got *Message) { c.events[got.ID] = handle })
}

// Listen subscribes with options and returns a channel that receives the events.
func (c *Client) Listen(topic string, options map[string]any) <-chan *Message {
	c.t.Helper()
	got := make(chan *Message, 4096)
	if _, err := c.SubscribeWith(topic, options, func(m *Message) { got <- m }); err != nil {
		c.t.Fatalf("subscribing to %s: %v", topic, err)
	}
	return got
}

// CallWith calls a procedure with keyword arguments.
func (c *Client) CallWith(uri string, args []any, kwargs map[string]any) (*Message, error) {
	c.t.Helper()
	return c.Await(c.Start(&wamp.Message{Type: wamp.Call, URI: uri, Payload: wamp.MustPayload(c.conn.Format(), args, kwargs)}))
}

// Expect sets the handler of events that the router sends without a subscription, such as the notice of a move.
func (c *Client) Expect(subscription wamp.ID, handle func(*Message)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.events[subscription] = handle
}
