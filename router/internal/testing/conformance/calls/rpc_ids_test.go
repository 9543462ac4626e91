package calls_test

import (
	"testing"

	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// enterRaw opens a session whose messages the test reads one by one.
func enterRaw(t *testing.T, r *router.Router) transport.Conn {
	t.Helper()
	conn := suite.Dial(t, r, wamp.MessagePack)
	if err := conn.Send(wamptest.Hello("realm1", wamp.MessagePack)); err != nil {
		t.Fatal(err)
	}
	if m := wamptest.Read(t, conn); m.Type != wamp.Welcome {
		t.Fatalf("got %v, want WELCOME", m.Type)
	}
	return conn
}

// The router accepts request IDs that are not sequential. Existing clients choose them at random, count separately for each message
// type, or skip numbers.
func TestRequestIDsOfClientsInUse(t *testing.T) {
	t.Parallel()
	suite.Everywhere(t, func(t *testing.T, dev *router.Dev) {
		conn := enterRaw(t, dev.Routers[len(dev.Routers)-1])
		suite.Callee(t, dev, 0, "single")
		acknowledge := wamp.MustDict(wamp.MessagePack, map[string]any{"acknowledge": true})
		for _, id := range []wamp.ID{4503599627370497, 7, 1, 1000, 7, wamp.MaxID} {
			var subscription wamp.ID
			for _, c := range []struct {
				send wamp.Message
				want wamp.MessageType
			}{
				{wamp.Message{Type: wamp.Subscribe, URI: "com.example.topic"}, wamp.Subscribed},
				{wamp.Message{Type: wamp.Publish, URI: "com.example.other", Dict: acknowledge}, wamp.Published},
				{wamp.Message{Type: wamp.Call, URI: suite.URI}, wamp.Result},
				{wamp.Message{Type: wamp.Unsubscribe}, wamp.Unsubscribed},
			} {
				if c.send.Request = id; c.send.Type == wamp.Unsubscribe {
					c.send.ID = subscription
				}
				if err := conn.Send(&c.send); err != nil {
					t.Fatal(err)
				}
				m := wamptest.Read(t, conn)
				if m.Type != c.want || m.Request != id {
					t.Fatalf("%v with request ID %d: got %v %d %v, want %v with the same ID", c.send.Type, id, m.Type, m.Request, m.URI, c.want)
				}
				if m.Type == wamp.Subscribed {
					subscription = m.ID
				}
			}
		}
	})
}

// A call that reuses the request ID of an open call is refused, because their answers could not be told apart. The open call and the
// session are not affected.
func TestRequestIDOfAnOpenCall(t *testing.T) {
	t.Parallel()
	suite.Everywhere(t, func(t *testing.T, dev *router.Dev) {
		c := suite.Join(t, dev, 0)
		invoked := make(chan *wamptest.Message, 2)
		if _, err := c.Register(suite.URI, nil, func(m *wamptest.Message) { invoked <- m }); err != nil {
			t.Fatal(err)
		}
		conn := enterRaw(t, dev.Routers[len(dev.Routers)-1])
		call := wamp.Message{Type: wamp.Call, Request: 9, URI: suite.URI}
		for range 2 { // the second round checks that the ID can be used again
			_ = conn.Send(&call)
			first := wamptest.Receive(t, invoked)
			_ = conn.Send(&call)
			if m := wamptest.Read(t, conn); m.Type != wamp.Error || m.Request != 9 || m.URI != wamp.ErrInvalidArgument {
				t.Fatalf("the call with the duplicate ID got %v %d %v, want ERROR 9 with invalid_argument", m.Type, m.Request, m.URI)
			}
			c.Yield(first, "first")
			if m := wamptest.Read(t, conn); m.Type != wamp.Result || m.Request != 9 || m.Args[0] != "first" {
				t.Fatalf("the original call got %v %d %v, want RESULT 9 [first]", m.Type, m.Request, m.Args)
			}
		}
		if len(invoked) > 0 {
			t.Error("a refused call reached the callee")
		}
	})
}
