package client

import (
	"testing"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// The handler of one subscription can get an event while the request of the next one is being prepared.
func TestSessionIsKnownWhileItsFirstRequestsAreSent(t *testing.T) {
	c := newClient(Config{})
	defer c.stop()
	var sub Subscription
	sub.prepare(c, "\xff", nil) // an invalid URI is not sent, so the session needs no connection
	var seen Session
	sub.resumeOptions = func() Options {
		seen = c.Session()
		return nil
	}
	if err := c.keepBinding(&sub.binding); err != nil {
		t.Fatal(err)
	}
	s := &session{Session: Session{ID: 7}, c: c, ctx: t.Context(), format: wamp.MessagePack}

	c.setCurrent(s)
	if seen.ID != s.ID {
		t.Errorf("Session().ID = %d while the first requests are sent, want %d", seen.ID, s.ID)
	}
	c.clearCurrent(s)
	if got := c.Session().ID; got != 0 {
		t.Errorf("Session().ID = %d after the session's end, want 0", got)
	}
}
