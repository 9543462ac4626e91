package client

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	// parallelRequests is how many registrations and subscriptions are made or ended at once.
	parallelRequests = 64
	// onConnectGrace is how long a running Config.OnConnect can delay the reconnect after its session has ended.
	onConnectGrace = 5 * time.Second
)

// restore establishes the client's registrations and subscriptions in s, and then runs Config.OnConnect. It retries with a
// back-off until it succeeds or s ends.
func (c *Client) restore(s *session) {
	pauses := newBackoff(minBackoff, c.connectedBackoff())
	retries := retryLog{client: c, subject: "registrations and subscriptions"}
	attempted := sync.OnceFunc(func() { close(s.restored) })
	for {
		err := c.restoreAll(s)
		attempted()
		if s.ctx.Err() != nil {
			return
		}
		if err == nil {
			retries.succeeded()
			break
		}
		retries.failed(err)
		if !pause(s.ctx, pauses.NextBackOff()) {
			return
		}
	}
	if c.cfg.OnConnect != nil {
		c.runOnConnect(s)
	}
}

// runOnConnect calls Config.OnConnect and waits for it to return. Once s has ended, it waits only for onConnectGrace: a
// request made by OnConnect then needs the next session, so an unlimited wait would deadlock.
func (c *Client) runOnConnect(s *session) {
	select {
	case c.onConnectLock <- struct{}{}:
	case <-s.ctx.Done():
		return
	}
	running, returned := context.WithCancel(context.Background())
	c.running.Go(func() {
		defer returned()
		c.callOnConnect(s)
		<-c.onConnectLock
	})
	select {
	case <-running.Done():
	case <-s.ctx.Done():
		pause(running, onConnectGrace)
	}
}

// restoreAll makes one attempt to establish each registration and subscription in s. If any fail, it returns one of their
// errors.
func (c *Client) restoreAll(s *session) error {
	all := c.bindings()
	return inParallel(len(all), func(i int) error {
		b := all[i]
		err := b.ensureEstablished(s.ctx, s)
		on, _, _ := b.state()
		// Ignore a binding that has never been established: its Register or Subscribe call is still running, and returns the
		// error itself. A dynamic binding reports its errors itself too.
		if err != nil && on != nil && b.dynamic == nil {
			return fmt.Errorf("%s of %s is not restored yet: %w", b.msgType, b.uri, err)
		}
		return nil
	})
}

// bindings returns the subscriptions that sendLeadingRequests sends, the registrations that are not dynamic, the remaining
// subscriptions, and then the dynamic registrations. So many topics do not keep the procedures from answering. Each group is
// sorted oldest first, so that sendLeadingRequests, restoreAll and Service.bindAll wait for the same requests instead of each
// opening its own.
func (c *Client) bindings() []*binding {
	c.mu.Lock()
	defer c.mu.Unlock()
	var subscriptions, registrations, dynamic []*binding
	oldestFirst := func(a, b *binding) int { return cmp.Compare(a.sequence, b.sequence) }
	for _, b := range slices.SortedFunc(maps.Keys(c.bindingSet), oldestFirst) {
		switch {
		case b.msgType == wamp.Subscribe:
			subscriptions = append(subscriptions, b)
		case b.dynamic == nil:
			registrations = append(registrations, b)
		default:
			dynamic = append(dynamic, b)
		}
	}
	leading := min(len(subscriptions), parallelRequests)
	return slices.Concat(subscriptions[:leading], registrations, subscriptions[leading:], dynamic)
}

// inParallel calls request for the numbers below n, at most parallelRequests at once. It returns one of the errors.
func inParallel(n int, request func(i int) error) error {
	failures := make([]error, n)
	var next atomic.Int64
	var workers sync.WaitGroup
	for range min(parallelRequests, n) {
		workers.Go(func() {
			for i := int(next.Add(1)) - 1; i < n; i = int(next.Add(1)) - 1 {
				failures[i] = request(i)
			}
		})
	}
	workers.Wait()
	return cmp.Or(failures...)
}
