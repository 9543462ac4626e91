package session

import (
	"bytes"
	"context"
	"fmt"

	"github.com/wamp-operator/wamp-operator/router/internal/base/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/base/contract"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A message that is too much work for its sender to convert or compress is deferred: the sender leaves a copy in the
// session's sendQueue. All later messages, and the end of the connection, queue behind it.
//
// Send and its variants defer only compression, which cannot fail, so they still return each refusal. A sender that can
// handle a later refusal asks MustDefer, and calls Defer.

// DefersConversion reports whether converting a message for the client is too much work for the goroutine of via.
func (s *Session) DefersConversion(via *backlog.Via, details wamp.Dict, payload wamp.Payload) bool {
	return via.TooMuchWork(s.foreignBytes(&details, &payload)) && s.canDefer()
}

// MustDefer reports whether a message of a call has to be sent with Defer: it is too much work to convert, or it would
// follow a message that may yet be refused.
func (s *Session) MustDefer(via *backlog.Via, m *wamp.Message) bool {
	return via.TooMuchWork(s.foreignBytes(&m.Dict, &m.Payload)) && s.canDefer() || s.queue.Load().isRunning()
}

func (s *Session) canDefer() bool {
	_, ok := s.conn.(contract.OutputReporter)
	return ok
}

// output returns the state of a connection for which canDefer holds.
func (s *Session) output() contract.Output { return s.conn.(contract.OutputReporter).Output() }

// foreignBytes returns how many bytes of a message are in another serialization than the client's.
func (s *Session) foreignBytes(details *wamp.Dict, payload *wamp.Payload) (n int) {
	if details.Format != s.format {
		n += len(details.Raw)
	}
	if payload.Format != s.format {
		n += len(payload.Args) + len(payload.Kwargs)
	}
	return n
}

// Defer queues a copy of a message, after MustDefer or DefersConversion has reported true. It waits while the queue is at
// its limit. It returns transport.ErrClosed, or else Done is called once.
func (s *Session) Defer(via *backlog.Via, d contract.Deferred) error {
	e := copyForQueue(d)
	e.converts = d.Shared != nil || s.foreignBytes(&d.Dict, &d.Payload) > 0
	if !s.beginSend(d.Type) {
		e.finish(nil)
		return nil
	}
	defer s.awaitQueueLimit(via, e.size) // outside of the outlet
	defer s.outlet.leave()
	return s.queueMessage(via, e)
}

// SendRetained is Send for one of many events that are sent under a lock. It defers all compression, and does not count against
// the limits for deferred events. The sender bounds that work instead, by calling AwaitDeferred after it has released the lock.
func (s *Session) SendRetained(m *wamp.Message) error {
	m, err := s.prepare(m)
	if err != nil {
		return err
	}
	if !s.compresses(wamp.SizeHint(m)) {
		return s.Send(m)
	}
	if !s.beginSend(m.Type) {
		return nil
	}
	defer s.outlet.leave()
	e := copyForQueue(contract.Deferred{Message: *m})
	e.retained = true
	return s.queueMessage(nil, e)
}

// sendsDirectly reports whether messages go to the connection without any check.
func (s *Session) sendsDirectly() bool {
	return s.queue.Load() == nil && !s.compressed && !s.plainAutobahn.Load()
}

// sendChecked is SendVia if sendsDirectly is false.
func (s *Session) sendChecked(via *backlog.Via, m *wamp.Message) error {
	if !s.beginSend(m.Type) {
		return nil
	}
	if m.Type != wamp.Registered && m.Type != wamp.Subscribed { // one goroutine confirms the requests of all sessions
		defer s.awaitQueueLimit(via, wamp.SizeHint(m)) // outside of the outlet
	}
	defer s.outlet.leave()
	return s.sendInOrder(via, m)
}

// sendInOrder sends a message at once, or queues it if it has passed all checks. It ignores the outlet.
func (s *Session) sendInOrder(via *backlog.Via, m *wamp.Message) error {
	m, err := s.prepare(m)
	if err != nil {
		return err
	}
	size := wamp.SizeHint(m)
	if !s.mustQueue(via, m.Type, size) {
		m = s.queue.Load().withClientID(m)
		if via == nil {
			return s.conn.Send(m)
		}
		return s.conn.SendVia(via, m)
	}
	limit := s.output().MaxMessage
	if limit > 0 && len(wamp.Append(make([]byte, 0, size), s.format, m)) > limit {
		return transport.ErrTooLarge
	}
	return s.queueMessage(via, copyForQueue(contract.Deferred{Message: *m}))
}

// sendEncodedChecked is sendChecked for an encoded message. The caller has entered the outlet.
func (s *Session) sendEncodedChecked(via *backlog.Via, message []byte) error {
	defer s.awaitQueueLimit(via, len(message)) // outside of the outlet
	defer s.outlet.leave()
	if s.plainAutobahn.Load() {
		if err := checkEncodedForAutobahn(s.format, message); err != nil {
			return err
		}
	}
	if !s.mustQueue(via, wamp.Event, len(message)) {
		return s.writeEncoded(via, message)
	}
	limit := s.output().MaxMessage
	if limit > 0 && len(message) > limit {
		return transport.ErrTooLarge
	}
	e := &queuedMessage{encoded: bytes.Clone(message), size: len(message)}
	e.Type = wamp.Event
	return s.queueMessage(via, e)
}

func (s *Session) writeEncoded(via *backlog.Via, message []byte) error {
	if c, ok := s.conn.(backlog.EncodedSender); ok {
		return c.SendEncodedVia(via, message)
	}
	return s.conn.SendEncoded(message)
}

// mustQueue reports whether a message in the client's serialization follows deferred ones, or is too much work to compress.
func (s *Session) mustQueue(via *backlog.Via, t wamp.MessageType, size int) bool {
	switch {
	case s.queue.Load().isRunning():
		return true
	case !s.compresses(size):
		return false
	case t == wamp.Event:
		return !via.MayCompressEvent(size)
	}
	return via.TooMuchWork(size)
}

func (s *Session) compresses(size int) bool { return s.compressed && size >= s.output().CompressFrom }

// prepare returns a message in the client's serialization, or the reason why the client cannot read it.
func (s *Session) prepare(m *wamp.Message) (*wamp.Message, error) {
	if s.foreignBytes(&m.Dict, &m.Payload) > 0 {
		payload, err := s.Convert(m.Payload)
		if err != nil {
			return nil, err
		}
		details, err := m.Dict.InWithin(s.format, s.SendLimit())
		if err != nil {
			return nil, fmt.Errorf("sending %s: %w", m.Type, asTooLarge(err))
		}
		m = new(*m)
		m.Payload = payload
		m.Dict = details
	}
	if s.plainAutobahn.Load() {
		return m, checkForAutobahn(m)
	}
	return m, nil
}

// afterDeferred calls f when the messages that are deferred now have been sent. f must not block.
func (s *Session) afterDeferred(f func()) {
	if !s.queue.Load().isRunning() {
		f()
		return
	}
	s.push(&queuedMessage{action: f})
}

// AwaitDeferred waits until the messages that are deferred now have been sent or refused. The caller must hold no lock of
// the dealer.
func (s *Session) AwaitDeferred() {
	if s.queue.Load().isRunning() {
		sent := make(chan struct{})
		s.afterDeferred(func() { close(sent) })
		<-sent
	}
}

// ClientIsSlow is Full for a sender that would drop messages, which the router's own work must not cause. If only deferred
// messages fill the session, it awaits them first.
func (s *Session) ClientIsSlow() bool {
	if s.congestedByDeferred() {
		s.AwaitDeferred()
	}
	return s.conn.Full()
}

// Congested is Full for senders of events, which also wait while many small events are deferred. Calls must not wait for
// those: later events would overtake them, although the client has little to read.
func (s *Session) Congested() bool { return s.queue.Load().congested() || s.conn.Full() }

// congestedByDeferred reports whether the session is congested only because of deferred messages.
func (s *Session) congestedByDeferred() bool { return s.queue.Load().congested() && !s.conn.Full() }

// awaitQueueRoom waits until lacksRoom is false for the session's queue, or ctx ends.
func (s *Session) awaitQueueRoom(ctx context.Context, lacksRoom func(*sendQueue) bool) error {
	q := s.queue.Load()
	if q == nil {
		return nil
	}
	return q.waitWhile(ctx, nil, func() bool { return lacksRoom(q) })
}

// awaitQueueLimit makes a sender wait while the queue is at its limit. A small message without a Via does not, since
// its sender may be an event loop that cannot be handed over.
func (s *Session) awaitQueueLimit(via *backlog.Via, size int) {
	q := s.queue.Load()
	if q != nil && (via != nil || size > backlog.LinkWork) {
		_ = q.waitWhile(context.Background(), via, q.atLimit) // the queue's goroutine never waits for the client
	}
}
