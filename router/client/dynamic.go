package client

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// dynamicRetryPause is the pause before a dynamic binding that the router has refused or revoked is requested again.
const dynamicRetryPause = time.Second

// dynamicBinding holds the additional state of a binding made by Service.Register or Service.AddSubscription. The program
// does not wait while such a binding is added or removed, and a refusal or revocation does not end it.
type dynamicBinding struct {
	b *binding
	// name describes the binding in errors, such as "procedure com.example.add".
	name string

	// The following fields are guarded by b.mu.

	// refusal is the router's latest answer in the session refusedIn, if that was an error that ready returns. Otherwise
	// both are nil.
	refusal   error
	refusedIn *session
	// retrying is true while a goroutine runs the method retry. A binding has no goroutine at other times.
	retrying bool
	// changed is closed and set to nil at each answer of the router. It is nil unless a call of ready has waited.
	changed chan struct{}
}

func (b *binding) isDynamicRegistration() bool { return b.dynamic != nil && b.msgType == wamp.Register }

// makeDynamic makes b a dynamic binding, which has the given name in errors.
func (b *binding) makeDynamic(name string) { b.dynamic = &dynamicBinding{b: b, name: name} }

// addDynamic records b for all later sessions, and sends its request if the client is connected. It does not block.
func (c *Client) addDynamic(b *binding) error {
	c.orderMu.Lock()
	defer c.orderMu.Unlock()
	if err := c.keepBinding(b); err != nil {
		return err
	}
	if s := c.current.Load(); s != nil {
		b.requestIn(s)
	}
	return nil
}

// noteSuccess records that the router has accepted the binding. d.b.mu must be held.
func (d *dynamicBinding) noteSuccess() { d.setRefusal(nil, nil) }

// noteFailure records that the binding's request in s has failed. d.b.mu must be held.
func (d *dynamicBinding) noteFailure(s *session, err error) {
	if isSessionEnd(err) {
		return // the next session repeats the request
	}
	if errors.Is(err, ErrUnavailable) {
		d.setRefusal(nil, nil)
	} else {
		d.setRefusal(s, err)
	}
	d.startRetrying(fmt.Errorf("%s was refused: %w", d.name, err))
}

// isSessionEnd reports whether a request has failed only because its session has ended.
func isSessionEnd(err error) bool {
	return errors.Is(err, errNotBegun) || errors.Is(err, ErrLost) || errors.Is(err, ErrClosed)
}

func (d *dynamicBinding) setRefusal(s *session, refusal error) {
	d.refusal = refusal
	d.refusedIn = s
	if d.changed != nil {
		close(d.changed)
		d.changed = nil
	}
}

// noteRevocation records that the router of s has revoked the binding.
func (d *dynamicBinding) noteRevocation(s *session, why error) {
	d.b.mu.Lock()
	defer d.b.mu.Unlock()
	if d.b.session == s && !d.b.ended {
		d.b.session = nil
		d.startRetrying(fmt.Errorf("%s was revoked: %w", d.name, why))
	}
}

// startRetrying starts the goroutine that reports cause and repeats the request, unless it is running. d.b.mu must be held.
func (d *dynamicBinding) startRetrying(cause error) {
	if !d.retrying {
		d.retrying = true
		go d.retry(cause)
	}
}

// retry repeats the binding's request until the router accepts it or the binding ends.
func (d *dynamicBinding) retry(cause error) {
	b := d.b
	retries := retryLog{client: b.c, subject: d.name}
	retries.failed(cause)
	for {
		select {
		case <-time.After(dynamicRetryPause):
		case <-b.done:
			return
		}
		s := b.c.current.Load()
		if s == nil {
			continue
		}
		err := b.ensureEstablished(context.Background(), s)
		if d.stopRetrying(s) {
			retries.succeeded()
			return
		}
		if err != nil && !isSessionEnd(err) {
			retries.failed(fmt.Errorf("%s was refused: %w", d.name, err))
		}
	}
}

// stopRetrying clears d.retrying and returns true if the binding is established in s.
func (d *dynamicBinding) stopRetrying(s *session) bool {
	d.b.mu.Lock()
	defer d.b.mu.Unlock()
	d.retrying = d.b.session != s
	return !d.retrying
}

// ready waits until the router of the current session has accepted or refused the binding, or the binding or ctx has ended.
func (d *dynamicBinding) ready(ctx context.Context) error {
	for {
		changed, err := d.outcome()
		if changed == nil {
			return err
		}
		select {
		case <-changed:
		case <-d.b.done:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// outcome returns the result of ready. If there is none yet, it returns a channel that is closed at the next answer.
func (d *dynamicBinding) outcome() (changed <-chan struct{}, err error) {
	b := d.b
	b.mu.Lock()
	defer b.mu.Unlock()
	switch {
	case b.ended:
		return nil, &Error{URI: wamp.ErrCanceled, Args: []any{"the " + d.name + " was removed, or the service has stopped"}}
	case b.session != nil && b.session.ctx.Err() == nil:
		return nil, nil
	case d.refusal != nil && d.refusedIn.ctx.Err() == nil:
		return nil, d.refusal
	}
	if d.changed == nil {
		d.changed = make(chan struct{})
	}
	return d.changed, nil
}

// endDynamicRequest counts the answer to a request of a dynamic binding. s.mu must be held.
func (s *session) endDynamicRequest() {
	s.dynamicRequests--
	if s.dynamicRequests == 0 && s.dynamicAnswered != nil {
		close(s.dynamicAnswered)
		s.dynamicAnswered = nil
	}
}

// awaitDynamicRequests blocks until the router has answered all requests that add or remove dynamic bindings, or the current
// session or ctx has ended.
func (c *Client) awaitDynamicRequests(ctx context.Context) {
	s := c.current.Load()
	if s == nil {
		return
	}
	s.mu.Lock()
	if s.dynamicRequests == 0 {
		s.mu.Unlock()
		return
	}
	if s.dynamicAnswered == nil {
		s.dynamicAnswered = make(chan struct{})
	}
	answered := s.dynamicAnswered
	s.mu.Unlock()
	select {
	case <-answered:
	case <-s.ctx.Done():
	case <-ctx.Done():
	}
}
