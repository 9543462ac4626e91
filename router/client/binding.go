package client

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"strings"
	"sync"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// binding is the part common to Registration and Subscription. It outlives sessions: the client registers or subscribes it
// again in each new session.
type binding struct {
	c       *Client
	msgType wamp.MessageType
	uri     string
	options Options
	// resumeOptions, if set, returns the SUBSCRIBE options for the next session, including the position in the event history
	// at which to resume.
	resumeOptions func() Options
	// bind adds the binding to the session's map of procedures or topics, and unbind removes it. Both are called with s.mu
	// held.
	bind, unbind func(s *session, id wamp.ID)

	// requestLock is a mutex that is held during each request to the router about this registration or subscription.
	requestLock chan struct{}
	done        chan struct{}

	mu      sync.Mutex
	session *session
	id      wamp.ID
	ended   bool
	err     error
}

func (b *binding) init(c *Client, msgType wamp.MessageType, uri string, options []Options) {
	b.c, b.msgType, b.uri, b.requestLock, b.done = c, msgType, uri, make(chan struct{}, 1), make(chan struct{})
	for _, o := range options {
		if b.options == nil {
			b.options = Options{}
		}
		maps.Copy(b.options, o)
	}
}

// Done returns a channel that is closed when the registration or subscription ends: the program has ended it, the router has
// revoked it, or the client was closed.
func (b *binding) Done() <-chan struct{} { return b.done }

// Err returns why the registration or subscription ended, once Done is closed: nil if the program ended it, [ErrClosed] if
// the client was closed, and otherwise the router's reason.
func (b *binding) Err() error {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.err
}

// key returns the binding's match policy and URI as one string, such as "prefix com.example".
func (b *binding) key() string {
	match, _ := b.options["match"].(string)
	typed, _ := b.options["match"].(Match)
	return cmp.Or(match, string(typed), "exact") + " " + b.uri
}

// hasTypedPattern reports whether the "match" option is MatchPrefix or MatchWildcard with the type [Match], rather than a
// plain string.
func (b *binding) hasTypedPattern() bool {
	match := b.options["match"]
	return match == MatchPrefix || match == MatchWildcard
}

// end marks the registration or subscription as ended with the reason err, and closes b.done. It returns false if it had
// already ended.
func (b *binding) end(err error) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.ended {
		return false
	}
	b.ended, b.err = true, err
	close(b.done)
	return true
}

// state returns the session in which the registration or subscription was last established (nil if none), its id in that
// session, and whether it has ended.
func (b *binding) state() (on *session, id wamp.ID, ended bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.session, b.id, b.ended
}

// lockRequests acquires b.requestLock, or returns the error of ctx. It acquires a free lock even if ctx has ended, as it
// often has in a deferred Unsubscribe.
func (b *binding) lockRequests(ctx context.Context) error {
	select {
	case b.requestLock <- struct{}{}:
		return nil
	default:
	}
	select {
	case b.requestLock <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// ensureEstablished sends the binding's REGISTER or SUBSCRIBE in s and waits for the answer. It does nothing if the binding is already
// established in s, or has ended.
func (b *binding) ensureEstablished(ctx context.Context, s *session) error {
	if err := b.lockRequests(ctx); err != nil {
		return err
	}
	defer func() { <-b.requestLock }()
	if on, _, ended := b.state(); on == s || ended {
		return nil
	}
	s.beginBind(b.bindingKey())
	defer s.endBind(b.bindingKey())
	options := b.options
	if b.resumeOptions != nil {
		options = b.resumeOptions()
	}
	// Stop waiting when another session replaces s. A stopping router does not answer the REGISTER of a client that is about
	// to move to another router.
	asking, stop := s.whileCurrent(ctx)
	defer stop()
	w, err := s.roundTrip(asking, requestHead{msgType: b.msgType, uri: b.uri}, &outgoingContent{options: options}, func(s *session, id wamp.ID, abandoned bool) {
		if abandoned {
			s.releaseID(b.bindingKey(), id, nil)
			return
		}
		s.mu.Lock()
		defer s.mu.Unlock()
		b.mu.Lock()
		b.session, b.id = s, id
		b.mu.Unlock()
		b.bind(s, id)
	})
	if errors.Is(err, context.Canceled) && ctx.Err() == nil {
		return errNotBegun
	}
	if err != nil {
		return err
	}
	w.free()
	return nil
}

// addBinding registers or subscribes b in the current session, and records it so that later sessions restore it. It waits
// for a connection if there is none.
func (c *Client) addBinding(ctx context.Context, b *binding) error {
	c.mu.Lock()
	if c.conflicts(b) {
		c.mu.Unlock()
		return errTopicAlreadyFollowed
	}
	c.bindingSet[b] = struct{}{}
	c.mu.Unlock()
	for {
		s, err := c.awaitSession(ctx)
		if err == nil {
			err = b.ensureEstablished(ctx, s)
		}
		switch {
		case err == nil:
			return nil
		case errors.Is(err, errNotBegun), errors.Is(err, ErrLost):
			if c.ctx.Err() == nil {
				continue
			}
			// Retrying would spin: awaitSession returns the same session while Close waits for OnConnect.
			err = ErrClosed
		}
		// A reconnect may have registered or subscribed b in the meantime, so undo that.
		_ = b.release(ctx)
		return err
	}
}

// dropBinding ends the registration or subscription b without notifying the router, so that later sessions do not restore it. It
// returns false if b had already ended.
func (c *Client) dropBinding(b *binding) bool {
	c.mu.Lock()
	delete(c.bindingSet, b)
	c.mu.Unlock()
	return b.end(nil)
}

// release ends the binding and unregisters or unsubscribes it at the router. ctx limits only the wait; the removal happens
// in any case.
func (b *binding) release(ctx context.Context) error {
	if err := b.lockRequests(ctx); err != nil {
		if b.c.dropBinding(b) {
			go b.lockAndRemove(ctx)
		}
		return err
	}
	defer func() { <-b.requestLock }()
	if !b.c.dropBinding(b) {
		return nil
	}
	return b.remove(ctx)
}

// lockAndRemove waits for the request that is restoring the registration or subscription, and then unregisters or
// unsubscribes it. The wait is bounded, because that request ends with its session at the latest.
func (b *binding) lockAndRemove(ended context.Context) {
	b.requestLock <- struct{}{}
	_ = b.remove(ended) // the error is dropped because binding.release has already returned to its caller
	<-b.requestLock
}

// remove unregisters or unsubscribes the binding in its session. The caller must hold b.requestLock.
func (b *binding) remove(ctx context.Context) error {
	on, id, _ := b.state()
	if on == nil {
		return nil
	}
	err := on.releaseID(b.bindingKey(), id, b.unbind).wait(ctx)
	if errors.Is(err, errNotBegun) || errors.Is(err, ErrLost) {
		return nil // the binding ended with the session
	}
	return err
}

// handleRevocation handles an unsolicited UNREGISTERED or UNSUBSCRIBED: it ends the affected bindings with the router's
// reason.
func (s *session) handleRevocation(m *wamp.Message) {
	why := &Error{URI: wamp.ErrCanceled}
	if reason, _ := m.Dict.Str("reason"); reason != "" {
		why.URI = strings.Clone(reason)
	}
	var ended []*binding
	s.mu.Lock()
	if id, ok := m.Dict.Uint("registration"); ok {
		for _, r := range s.procedures[wamp.ID(id)] {
			ended = append(ended, &r.binding)
		}
		delete(s.procedures, wamp.ID(id))
		delete(s.unregistering, wamp.ID(id))
	}
	if id, ok := m.Dict.Uint("subscription"); ok {
		for _, sub := range s.topics[wamp.ID(id)] {
			ended = append(ended, &sub.binding)
		}
		delete(s.topics, wamp.ID(id))
	}
	s.mu.Unlock()
	for _, b := range ended {
		if on, _, _ := b.state(); on == s {
			s.c.mu.Lock()
			delete(s.c.bindingSet, b)
			s.c.mu.Unlock()
			b.end(why)
		}
	}
}
