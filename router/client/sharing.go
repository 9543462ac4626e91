package client

import (
	"context"
	"errors"
	"slices"

	"github.com/wamp-operator/wamp-operator/internal/collections"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A router gives a session the same id each time that it subscribes to a topic or registers a shared procedure, and a single
// UNSUBSCRIBE or UNREGISTER ends that id. So the client sends that message only when no Registration or Subscription uses
// the id or may be about to receive it.

// bindingKey identifies a procedure or topic with its match policy. The router may give the same id to all of a session's
// registrations or subscriptions with the same key.
type bindingKey struct {
	msgType wamp.MessageType // REGISTER or SUBSCRIBE
	key     string
}

func (b *binding) bindingKey() bindingKey { return bindingKey{b.msgType, b.key()} }

// pendingBind tracks the requests in flight for one procedure or topic. It exists only while there are any.
type pendingBind struct {
	// binds counts the REGISTER or SUBSCRIBE requests. While there are any, no UNREGISTER or UNSUBSCRIBE is sent, because
	// their answer may carry the id that it would end.
	binds int
	// dynamicUnregisters counts the UNREGISTER requests for procedures of Service.Register.
	dynamicUnregisters int
	// released holds the ids that lost their last user while binds was above 0. After the last answer, the ids that are
	// still unused are unregistered or unsubscribed.
	released []wamp.ID
	// deferred holds the unsent requests of Service.Register, which wait until no other request is in flight. The router
	// would refuse them while the session still has the procedure.
	deferred []*bindRequest
}

// pendingBindFor returns the entry of s.pendingBinds for t, which it creates if necessary. s.mu must be held.
func (s *session) pendingBindFor(t bindingKey) *pendingBind {
	if s.pendingBinds[t] == nil {
		s.pendingBinds[t] = &pendingBind{}
	}
	return s.pendingBinds[t]
}

// advancePending queues in out the requests for t that have waited for the answer that has just arrived. s.mu must be held.
func (s *session) advancePending(out *scratch, t bindingKey) {
	pending := s.pendingBinds[t]
	if pending.binds > 0 {
		return
	}
	released := pending.released
	pending.released = nil
	for _, id := range released {
		s.releaseID(out, t, id, nil)
	}
	if pending.dynamicUnregisters > 0 {
		return
	}
	collections.DeleteAndShrink(&s.pendingBinds, t, &s.pendingBindsPeak)
	for _, r := range pending.deferred {
		r.send(out)
	}
}

// releaseID queues an UNREGISTER or UNSUBSCRIBE for id in out, unless a binding still uses the id or may be about to. It
// returns nil in that case. unbind, if not nil, is called first. s.mu must be held, so that two bindings cannot both find
// that they were the id's last user.
func (s *session) releaseID(out *scratch, t bindingKey, id wamp.ID, unbind func(*session, wamp.ID)) *unbindRequest {
	if unbind != nil {
		unbind(s, id)
	}
	r := &unbindRequest{key: t, id: id, done: make(chan struct{})}
	out.m = wamp.Message{Type: wamp.Unsubscribe, ID: id}
	holders := len(s.topics[id])
	if t.msgType == wamp.Register {
		out.m.Type = wamp.Unregister
		holders = len(s.procedures[id])
		r.unregistering = s.unregistering[id]
	}
	if holders > 0 {
		return nil
	}
	if pending := s.pendingBinds[t]; pending != nil {
		pending.released = slices.DeleteFunc(pending.released, func(other wamp.ID) bool { return other == id })
		if pending.binds > 0 {
			pending.released = append(pending.released, id)
			return nil
		}
	}
	if _, r.err = s.requestLocked(out, r); r.err != nil {
		close(r.done)
	} else if r.isDynamic() {
		s.pendingBindFor(t).dynamicUnregisters++
		s.dynamicRequests++
	}
	return r
}

// unbindRequest receives the answer to an UNREGISTER or UNSUBSCRIBE, also if the program no longer waits for it.
type unbindRequest struct {
	key bindingKey
	id  wamp.ID
	// unregistering is the entry of session.unregistering to delete when UNREGISTERED arrives, or nil.
	unregistering *Registration
	// done is closed when the request has ended with err.
	done chan struct{}
	err  error
}

// isDynamic reports whether the request removes a procedure of Service.Register.
func (r *unbindRequest) isDynamic() bool {
	return r.unregistering != nil && r.unregistering.dynamic != nil
}

func (r *unbindRequest) onAnswer(s *session, _ wamp.ID, m *wamp.Message, err error) bool {
	if m != nil && m.Type == wamp.Error {
		err = s.answerError(m)
	}
	out := scratchPool.Get().(*scratch)
	defer out.free()
	defer out.via.Flush()
	s.mu.Lock()
	defer s.mu.Unlock()
	if r.key.msgType == wamp.Subscribe {
		delete(s.unsubscribing, r.id)
	}
	isGone := err == nil || errors.Is(err, errNoSuchRegistration)
	if isGone && s.unregistering[r.id] == r.unregistering {
		collections.DeleteAndShrink(&s.unregistering, r.id, &s.unregisteringPeak)
	}
	if r.isDynamic() {
		s.pendingBinds[r.key].dynamicUnregisters--
		s.advancePending(out, r.key)
		s.endDynamicRequest()
	}
	r.err = err
	close(r.done)
	return true
}

// wait blocks until the removal has ended or ctx has, and returns the error. A result that is already available takes
// precedence over the error of ctx.
func (r *unbindRequest) wait(ctx context.Context) error {
	select {
	case <-r.done:
	case <-ctx.Done():
	}
	if isClosed(r.done) {
		return r.err
	}
	return ctx.Err()
}

func isClosed(done <-chan struct{}) bool {
	select {
	case <-done:
		return true
	default:
		return false
	}
}
