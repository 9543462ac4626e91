package client

import (
	"runtime"
	"sync"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// The handler of one subscription can get an event while the request of the next one is being prepared.
func TestSessionIsKnownWhileItsFirstRequestsAreSent(t *testing.T) {
	c := newClient(Config{})
	defer c.stop()
	sub := c.newSubscription("\xff", eventHandlers{}, nil) // an invalid URI is not sent, so the session needs no connection
	if err := c.keepBinding(&sub.binding); err != nil {
		t.Fatal(err)
	}
	s := &session{ID: 7, c: c, ctx: t.Context(), format: wamp.MessagePack}

	sub.topic.mu.Lock() // the request cannot be prepared without its position
	var setting sync.WaitGroup
	setting.Go(func() { c.setCurrent(s) })
	for isOpen := false; !isOpen; runtime.Gosched() {
		sub.mu.Lock()
		isOpen = sub.request != nil
		sub.mu.Unlock()
	}
	if got := c.Session().ID; got != s.ID {
		t.Errorf("Session().ID = %d while the first requests are sent, want %d", got, s.ID)
	}
	sub.topic.mu.Unlock()
	setting.Wait()
	c.clearCurrent(s)
	if got := c.Session().ID; got != 0 {
		t.Errorf("Session().ID = %d after the session's end, want 0", got)
	}
}
