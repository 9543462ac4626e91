package client

import (
	"time"

	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// This file implements the client's side of a move: the client opens a session at another router while its calls at a
// stopping router finish. Package wampext describes the protocol.

// maxSuccessorBackoff is the longest pause between two attempts to open the session that replaces one at a stopping router.
const maxSuccessorBackoff = time.Second

// isStopNotice reports whether m is the EVENT by which a stopping router asks the client to move to another router.
func isStopNotice(m *wamp.Message) bool {
	if m.ID != wampext.StopSubscription {
		return false
	}
	topic, _ := m.Dict.Str("topic")
	return topic == wampext.StopTopic
}

// beginMove handles a router's stop notice. It starts a goroutine that opens a session at another router and moves the
// client there.
func (s *session) beginMove() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.successor != nil || s.closing {
		return
	}
	successor := make(chan *session, 1)
	s.successor = successor
	go func() {
		next := s.openSuccessor()
		if next != nil {
			s.completeMove()
		}
		successor <- next
	}()
}

// isMoving reports whether the router has announced its stop, and the client has begun to move to another router.
func (s *session) isMoving() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.successor != nil
}

// awaitSuccessor waits until a move to another router has ended, and returns the new session. It returns nil if there was no
// move, or the new session is not open. It is called after s.ctx has ended.
func (s *session) awaitSuccessor() *session {
	if !s.isMoving() {
		return nil
	}
	next := <-s.successor
	if next == nil || next.ctx.Err() != nil {
		return nil
	}
	return next
}

// openSuccessor opens a session at another router to replace s, retrying with a back-off. It returns nil if s ends first.
// Failures are not reported, since the client is still connected.
func (s *session) openSuccessor() *session {
	c := s.c
	at := s.addressIndex
	pauses := newBackoff(minBackoff, maxSuccessorBackoff)
	for {
		c.holds.clear() // a move cannot wait for a Retry-After
		for range c.cfg.Addresses {
			at = (at + 1) % len(c.cfg.Addresses)
			if next, err := c.open(s.ctx, at, s.ID); err == nil {
				return next
			}
			if s.ctx.Err() != nil {
				return nil
			}
		}
		if !pause(s.ctx, jittered(pauses.NextBackOff())) {
			return nil
		}
	}
}

// completeMove calls wamp.session.prepare_move and wamp.session.move at the stopping router, after which s only finishes its
// open calls. If the router refuses either step, the client keeps using s until s ends.
func (s *session) completeMove() {
	if s.callMoveStep(wampext.PrepareMoveProcedure) != nil {
		return
	}
	s.setMoved(true)
	if s.callMoveStep(wampext.MoveProcedure) != nil {
		s.setMoved(false)
		return
	}
	s.mu.Lock()
	clear(s.procedures)
	clear(s.topics)
	clear(s.unsubscribing)
	s.mu.Unlock()
	s.cancelCtx()
}

// setMoved(true) makes new requests wait for the next session. setMoved(false) makes s current again, unless it is closing.
func (s *session) setMoved(moved bool) {
	if moved {
		s.c.clearCurrent(s)
	}
	s.mu.Lock()
	s.moved = moved
	stays := !moved && !s.closing
	s.mu.Unlock()
	if stays {
		s.c.setCurrent(s)
	}
}

func (s *session) callMoveStep(procedure string) error {
	answer, err := s.roundTrip(s.ctx, requestHead{msgType: wamp.Call, uri: procedure}, &outgoingContent{})
	if err == nil {
		answer.free()
	}
	return err
}
