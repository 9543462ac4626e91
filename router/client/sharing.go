package client

import (
	"context"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A router gives a session the same id each time that it subscribes to a topic or registers a shared procedure, and one
// request ends that id. So the client sends that request only when no binding has the id or may be about to get it.

// target names the bindings that can share an id.
type target struct {
	what wamp.MessageType // REGISTER or SUBSCRIBE
	key  string
}

func (b *binding) target() target { return target{b.what, b.key()} }

// awaited is the state of a target while the program waits for answers about it.
type awaited struct {
	requests int
	// spare are ids that were given up meanwhile. Those that no answer has taken over are ended after the last request.
	spare map[wamp.ID]bool
}

// beginAsking keeps the ids of a target at the router until endAsking.
func (s *session) beginAsking(t target) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.asked[t] == nil {
		s.asked[t] = &awaited{spare: map[wamp.ID]bool{}}
	}
	s.asked[t].requests++
}

func (s *session) endAsking(t target) {
	s.mu.Lock()
	a := s.asked[t]
	a.requests--
	if a.requests > 0 {
		s.mu.Unlock()
		return
	}
	delete(s.asked, t)
	s.mu.Unlock()
	for id := range a.spare {
		s.giveUp(t, id, nil)
	}
}

// giveUp ends an id at the router unless it is still needed. It does not wait for the answer. unbind may be nil; it is called
// first and under the same lock, so that only one of two bindings finds itself the last.
func (s *session) giveUp(t target, id wamp.ID, unbind func(*session, wamp.ID)) *removal {
	b := scratches.Get().(*scratch)
	defer b.free()
	defer b.via.Flush()
	s.mu.Lock()
	defer s.mu.Unlock()
	if unbind != nil {
		unbind(s, id)
	}
	r := &removal{id: id, result: make(chan error, 1)}
	b.m.ID = id
	b.m.Type = wamp.Unsubscribe
	holders := len(s.topics[id])
	if t.what == wamp.Register {
		b.m.Type = wamp.Unregister
		holders = len(s.procedures[id])
		r.leaving = s.leaving[id]
	}
	switch {
	case holders > 0:
		r.result <- nil
	case s.asked[t] != nil:
		s.asked[t].spare[id] = true
		r.result <- nil
	default:
		if _, err := s.requestLocked(b, r); err != nil {
			r.result <- err
		}
	}
	return r
}

// removal receives the answer to an UNREGISTER or UNSUBSCRIBE, also if the program no longer waits for it.
type removal struct {
	id wamp.ID
	// leaving is the entry of session.leaving that UNREGISTERED ends, or nil.
	leaving *Registration
	result  chan error
}

func (r *removal) answered(s *session, _ wamp.ID, m *wamp.Message, err error) bool {
	if m != nil && m.Type == wamp.Error {
		err = s.answerError(m)
	}
	s.mu.Lock()
	if err == nil && s.leaving[r.id] == r.leaving {
		delete(s.leaving, r.id)
	}
	s.mu.Unlock()
	r.result <- err
	return true
}

// wait returns the result. One that is known already takes precedence over the end of ctx.
func (r *removal) wait(ctx context.Context) error {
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
