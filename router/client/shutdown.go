package client

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Shutdown unregisters all procedures, waits until the running invocations are answered and the events that have arrived are
// handled, and then closes the client. It waits only until ctx ends, and for events at most 20 s. It returns an error if events
// remain, so an event's handler should call it in a new goroutine. It also returns an earlier [ErrEventsLost], and the first
// failure of a [Client.GoPublish] without a done function.
func (c *Client) Shutdown(ctx context.Context) error {
	began := time.Now()
	err := c.stopServing(ctx)
	isBusy := func() bool { return c.finishBusySubscriptions() && ctx.Err() == nil }
	left := waitWhile(timeForEvents(began), isBusy)
	open := c.openPublications.Swap(new(atomic.Int64))
	waitWhile(lateWorkGrace, func() bool { return open.Load() > 0 && ctx.Err() == nil })
	left = c.finishSubscriptions(ctx, left)
	if ctx.Err() != nil {
		left = 0
	}
	unhandled := c.dropOverdueEvents(left)
	c.Close()
	waitWhile(left, isBusy) // handle the events that were in transit when GOODBYE was sent
	if unhandled == nil {
		unhandled = c.dropUnhandledEvents()
	}
	return errors.Join(err, unhandled, c.finishPublications(open))
}

// stopServing ends the registrations, and waits until their calls are answered.
func (c *Client) stopServing(ctx context.Context) error {
	registered := slices.DeleteFunc(c.bindings(), func(b *binding) bool { return b.msgType != wamp.Register })
	err := inParallel(len(registered), func(i int) error {
		err := registered[i].release(ctx)
		if errors.Is(err, errNoSuchRegistration) {
			return nil // the router has just revoked the registration
		}
		return err
	})
	if err != nil {
		return err
	}
	// A procedure that the program has just removed can get calls until the router has answered.
	c.awaitDynamicRequests(ctx)
	c.mu.Lock()
	// Include replaced sessions at a stopping router, which may still have running invocations.
	sessions := slices.Collect(maps.Keys(c.sessions))
	c.mu.Unlock()
	for _, s := range sessions {
		if err := s.awaitIdle(ctx); err != nil {
			return err
		}
	}
	return nil
}

// abandonRequests leaves all sessions, so that their open requests fail. Close alone would first wait for the OnConnect and
// OnActive callbacks, which may be blocked in such requests.
func (c *Client) abandonRequests() {
	c.mu.Lock()
	c.stop()
	sessions := slices.Collect(maps.Keys(c.sessions))
	c.mu.Unlock()
	for _, s := range sessions {
		c.clearCurrent(s)
		s.beginClose()
	}
}

// Close ends the session with its registrations and subscriptions. Open requests fail with [ErrClosed]. Unlike
// [Client.Shutdown], it does not wait for handlers.
func (c *Client) Close() {
	c.mu.Lock() // OnActive checks c.ctx and adds to c.running under this lock
	c.stop()
	c.mu.Unlock()
	c.running.Wait()
	c.mu.Lock()
	sessions := slices.Collect(maps.Keys(c.sessions))
	kept := c.bindingSet
	c.bindingSet = map[*binding]struct{}{}
	c.mu.Unlock()
	for _, s := range sessions {
		c.clearCurrent(s)
		s.beginClose()
	}
	for _, s := range sessions {
		<-s.ended
		<-s.conn.Done()
	}
	for b := range kept {
		b.end(ErrClosed)
	}
}
