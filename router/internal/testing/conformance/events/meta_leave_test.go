package events_test

import (
	"testing"

	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A killed session is removed at once, even if its client never answers GOODBYE.
func TestKilledSessionIsGoneAtOnce(t *testing.T) {
	t.Parallel()
	suite.Everywhere(t, func(t *testing.T, dev *router.Dev) {
		killer, heir := suite.Join(t, dev, 0), suite.Join(t, dev, 1)
		left := make(chan *wamptest.Message, 9)
		if _, err := heir.Subscribe("wamp.session.on_leave", func(m *wamptest.Message) { left <- m }); err != nil {
			t.Fatal(err)
		}
		conn := suite.Dial(t, dev.Routers[len(dev.Routers)-1], wamp.MessagePack)
		victim := suite.Request(t, conn, wamptest.Hello("realm1", wamp.MessagePack)).ID
		if m := suite.Request(t, conn, &wamp.Message{Type: wamp.Register, Request: 1, URI: suite.URI}); m.Type != wamp.Registered {
			t.Fatalf("REGISTER got %v, want REGISTERED", m.Type)
		}
		if _, err := killer.Call("wamp.session.kill", victim); err != nil {
			t.Fatal(err)
		}
		if m := wamptest.Receive(t, left); m.Args[0] != int64(victim) {
			t.Errorf("on_leave names session %v, want %d", m.Args[0], victim)
		}
		if _, err := heir.Register(suite.URI, nil, func(m *wamptest.Message) { heir.Yield(m, "heir") }); err != nil {
			t.Errorf("registering the killed session's procedure: %v", err)
		}
		if got := suite.Who(t, killer); got != "heir" {
			t.Errorf("the call was answered by %v, want %q", got, "heir")
		}
		select {
		case <-conn.Done():
			t.Error("the connection was closed before the client could answer")
		default:
		}
		if m := wamptest.Read(t, conn); m.Type != wamp.Goodbye || m.URI != wamp.CloseKilled {
			t.Errorf("the killed session got %v %v, want GOODBYE with wamp.close.killed", m.Type, m.URI)
		}
	})
}

// A client that sends GOODBYE receives the reply without an on_leave event about itself.
func TestSessionIsNotToldOfItsOwnEnd(t *testing.T) {
	t.Parallel()
	suite.Everywhere(t, func(t *testing.T, dev *router.Dev) {
		for i := range 20 {
			conn := suite.Dial(t, dev.Routers[i%len(dev.Routers)], wamp.MessagePack)
			own := suite.Request(t, conn, wamptest.Hello("realm1", wamp.MessagePack)).ID
			if m := suite.Request(t, conn, &wamp.Message{Type: wamp.Subscribe, Request: 1, URI: "wamp.session.on_leave"}); m.Type != wamp.Subscribed {
				t.Fatalf("SUBSCRIBE got %v, want SUBSCRIBED", m.Type)
			}
			m := suite.Request(t, conn, &wamp.Message{Type: wamp.Goodbye, URI: wamp.CloseRealm})
			for m.Type == wamp.Event && m.Args[0] != int64(own) { // skip events about earlier sessions
				m = wamptest.Read(t, conn)
			}
			if m.Type != wamp.Goodbye {
				t.Fatalf("got %v %v, want GOODBYE", m.Type, m.Args)
			}
		}
	})
}
