package client

import (
	"context"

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

// pendingBind tracks the REGISTER or SUBSCRIBE requests in flight for one procedure or topic.
type pendingBind struct {
	requests int
	// released holds the ids that lost their last user while requests were in flight. After the last answer, the ids that
	// are still unused are unregistered or unsubscribed.
	released map[wamp.ID]bool
}

// beginBind records a REGISTER or SUBSCRIBE in flight for the procedure or topic t. Until the matching endBind, no
// UNREGISTER or UNSUBSCRIBE is sent for t, because the answer may carry the id that it would end.
func (s *session) beginBind(t bindingKey) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.pendingBinds[t] == nil {
		s.pendingBinds[t] = &pendingBind{released: map[wamp.ID]bool{}}
	}
	s.pendingBinds[t].requests++
}

func (s *session) endBind(t bindingKey) {
	s.mu.Lock()
	a := s.pendingBinds[t]
	a.requests--
	if a.requests > 0 {
		s.mu.Unlock()
		return
	}
	delete(s.pendingBinds, t)
	s.mu.Unlock()
	for id := range a.released {
		s.releaseID(t, id, nil)
	}
}

// releaseID sends UNREGISTER or UNSUBSCRIBE for id, unless a binding still uses the id or may be about to. It does not wait
// for the answer. unbind, if not nil, is called first and under the same lock, so that two bindings cannot both find that
// they were the id's last user.
func (s *session) releaseID(t bindingKey, id wamp.ID, unbind func(*session, wamp.ID)) *unbindRequest {
	b := scratchPool.Get().(*scratch)
	defer b.free()
	defer b.via.Flush()
	s.mu.Lock()
	defer s.mu.Unlock()
	if unbind != nil {
		unbind(s, id)
	}
	r := &unbindRequest{id: id, result: make(chan error, 1)}
	b.m.ID = id
	b.m.Type = wamp.Unsubscribe
	holders := len(s.topics[id])
	if t.msgType == wamp.Register {
		b.m.Type = wamp.Unregister
		holders = len(s.procedures[id])
		r.unregistering = s.unregistering[id]
	}
	switch {
	case holders > 0:
		r.result <- nil
	case s.pendingBinds[t] != nil:
		s.pendingBinds[t].released[id] = true
		r.result <- nil
	default:
		if _, err := s.requestLocked(b, r); err != nil {
			r.result <- err
		}
	}
	return r
}

// unbindRequest receives the answer to an UNREGISTER or UNSUBSCRIBE, also if the program no longer waits for it.
type unbindRequest struct {
	id wamp.ID
	// unregistering is the entry of session.unregistering to delete when UNREGISTERED arrives, or nil.
	unregistering *Registration
	result        chan error
}

func (r *unbindRequest) onAnswer(s *session, _ wamp.ID, m *wamp.Message, err error) bool {
	if m != nil && m.Type == wamp.Error {
		err = s.answerError(m)
	}
	s.mu.Lock()
	if err == nil && s.unregistering[r.id] == r.unregistering {
		delete(s.unregistering, r.id)
	}
	s.mu.Unlock()
	r.result <- err
	return true
}

// wait blocks until the removal has ended or ctx has, and returns the error. A result that is already available takes
// precedence over the error of ctx.
func (r *unbindRequest) wait(ctx context.Context) error {
	if len(r.result) > 0 {
		return <-r.result
	}
	select {
	case err := <-r.result:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}
