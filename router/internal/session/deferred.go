package session

import (
	"context"
	"fmt"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A message is deferred if converting or compressing it would take too long on the sender's goroutine: the sender leaves a
// copy in the session's sendQueue, whose goroutine does the work. All later messages, and the closing of the connection,
// queue behind that copy.
//
// Send and its variants defer only compression, which cannot fail, so they still return an error if the client cannot accept
// a message. A sender that can handle such an error asynchronously checks MustDefer, and calls Defer. The first INVOCATION of a
// call must use Send: if it failed in the queue, it would leave a gap in the request ids, at which strict clients abort.
//
// The sender that matters most is a link's reader, which reads the messages of all realms from another router. It must never
// leave the link unread for long, because a link breaks when 256 KiB take more than 10 s to write. So the reader defers all
// compression of large messages, and the conversion of large results, events and later pieces of a progressive call. Realms
// take turns at that work. The reader converts a call itself, before delivery, so that the call can still go to another callee
// and no call queues behind it. The reader waits only for a queue that is at its limit, and at most a second for each message;
// see awaitQueueLimit. If a call still finds no room, its callee counts as full.

// DefersConversion reports whether converting details and payload to the client's serialization is too much work for the
// sending goroutine, which via represents. If so, Defer should queue the message for the session to convert.
func (s *Session) DefersConversion(via *backlog.Via, details wamp.Dict, payload wamp.Payload) bool {
	return via.TooMuchWork(s.bytesToConvert(&details, &payload)) && s.canDefer()
}

// MustDefer reports whether m, a message of a call, must be sent with Defer. That is the case if converting m is too much
// work for the sender, or if earlier messages are still queued and may yet fail.
func (s *Session) MustDefer(via *backlog.Via, m *wamp.Message) bool {
	return via.TooMuchWork(s.bytesToConvert(&m.Dict, &m.Payload)) && s.canDefer() || s.queue.Load().isRunning()
}

func (s *Session) canDefer() bool { return !s.Output().Synchronous }

// bytesToConvert returns how many bytes of details and payload are not in the client's serialization.
func (s *Session) bytesToConvert(details *wamp.Dict, payload *wamp.Payload) (n int) {
	if details.Format != s.format {
		n += len(details.Raw)
	}
	if payload.Format != s.format {
		n += len(payload.Args) + len(payload.Kwargs)
	}
	return n
}

// Defer queues a copy of a message, to be converted and sent on another goroutine. Call it only if MustDefer or
// DefersConversion has returned true. It blocks while the queue is at its limit. Either it returns transport.ErrClosed, or
// d.Done is called once.
func (s *Session) Defer(via *backlog.Via, d Deferred) error {
	e := copyForQueue(d)
	e.converts = d.Shared != nil || s.bytesToConvert(&d.Dict, &d.Payload) > 0
	if !s.beginSend(d.Type) {
		e.finish(nil)
		return nil
	}
	defer s.awaitQueueLimit(via, e.size) // may block, so it must run after gate.leave, or it would delay GOODBYE
	defer s.gate.leave()
	return s.queueMessage(via, e)
}

// SendRetained is like Send, for a sender that sends many retained events while it holds a lock. It leaves all compression
// to the send queue, and ignores the queue's limits for events. The sender must bound that work by calling AwaitDeferred
// after it has released the lock.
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
	defer s.gate.leave()
	e := copyForQueue(Deferred{Message: *m})
	e.retained = true
	return s.queueMessage(nil, e)
}

// sendsDirectly reports whether the fast path for sending applies: the session needs no send queue, no compression and no
// checks for Autobahn|Python.
func (s *Session) sendsDirectly() bool {
	return s.queue.Load() == nil && !s.compressed && !s.plainAutobahn.Load()
}

// sendSlowPath is the slow path of Send and SendVia. It may queue m, and then blocks while the send queue is at its limit.
func (s *Session) sendSlowPath(via *backlog.Via, m *wamp.Message) error {
	if !s.beginSend(m.Type) {
		return nil
	}
	// REGISTERED and SUBSCRIBED must not block, since one goroutine sends them for all sessions.
	if m.Type != wamp.Registered && m.Type != wamp.Subscribed {
		defer s.awaitQueueLimit(via, wamp.SizeHint(m)) // may block, so it must run after gate.leave, or it would delay GOODBYE
	}
	defer s.gate.leave()
	return s.sendInOrder(via, m)
}

// sendInOrder converts and checks m, and then sends it. It queues m instead if earlier messages are queued, or if
// compressing m is too much work for the sender. Unlike Send, it also works during and after ABORT or GOODBYE.
func (s *Session) sendInOrder(via *backlog.Via, m *wamp.Message) error {
	m, err := s.prepare(m)
	if err != nil {
		return err
	}
	size := wamp.SizeHint(m)
	if !s.mustQueue(via, m.Type, size) {
		if via == nil {
			return s.conn.Send(m)
		}
		return s.conn.SendVia(via, m)
	}
	limit := s.Output().MaxMessage
	if limit > 0 && len(wamp.Append(make([]byte, 0, size), s.format, m)) > limit {
		return transport.ErrTooLarge
	}
	return s.queueMessage(via, copyForQueue(Deferred{Message: *m}))
}

// sendSharedSlowPath is the slow path of SendSharedEvent. The caller must have entered the sendGate, which this function
// leaves.
func (s *Session) sendSharedSlowPath(via *backlog.Via, event *SharedEvent) error {
	size := len(event.Encoded)
	defer s.awaitQueueLimit(via, size) // may block, so it must run after gate.leave
	defer s.gate.leave()
	if s.plainAutobahn.Load() {
		if err := event.checkForAutobahn(); err != nil {
			return err
		}
	}
	onlyCopies := s.compressed && !s.queue.Load().isRunning() && event.Has(s.Output().Compressed)
	if onlyCopies || !s.mustQueue(via, wamp.Event, size) {
		return s.conn.SendShared(via, &event.Shared)
	}
	limit := s.Output().MaxMessage
	if limit > 0 && size > limit {
		return transport.ErrTooLarge
	}
	e := &queuedMessage{event: event.Clone(), size: size}
	e.Type = wamp.Event
	return s.queueMessage(via, e)
}

// mustQueue reports whether an already converted message must go to the send queue, because earlier messages are queued or
// because compressing it is too much work for the sender.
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

func (s *Session) compresses(size int) bool {
	return s.compressed && size >= s.Output().CompressFrom
}

// prepare returns a message in the client's serialization, or the reason why the client cannot read it.
func (s *Session) prepare(m *wamp.Message) (*wamp.Message, error) {
	if s.bytesToConvert(&m.Dict, &m.Payload) > 0 {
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

// afterDeferred calls f once the messages that are now in the send queue have been sent. f must not block.
func (s *Session) afterDeferred(f func()) {
	if !s.queue.Load().isRunning() {
		f()
		return
	}
	s.push(&queuedMessage{action: f})
}

// AwaitDeferred waits until the messages that are now in the send queue have been sent or have failed. The caller must hold
// no lock of the dealer.
func (s *Session) AwaitDeferred() {
	if s.queue.Load().isRunning() {
		sent := make(chan struct{})
		s.afterDeferred(func() { close(sent) })
		<-sent
	}
}

// ClientIsSlow reports whether the connection's send buffer is full. Senders use it to drop messages for slow clients. The
// router's own slowness must not cause such drops, so if only the queue for conversion and compression is congested, it
// first waits for that queue.
func (s *Session) ClientIsSlow() bool {
	if s.congestedByDeferred() {
		s.AwaitDeferred()
	}
	return s.conn.Full()
}

// FullFor reports whether a call with a payload of size bytes must wait because too much output is queued for the client.
// Unlike Full, it admits a burst of calls that wait only for conversion or compression, since the client is not slow then. A
// call that must wait can be overtaken by events, skips its callee's turn in a rotation, and is dropped if its caller leaves.
// So beyond such a burst, FullFor first waits for the conversion or compression, unless via is nil.
func (s *Session) FullFor(via *backlog.Via, size int) bool {
	q := s.queue.Load()
	full := q.fullFor(size)
	if full && via != nil {
		full = !q.awaitEncoder(via, size)
	}
	return full || s.conn.Full()
}

// Congested reports whether senders of events should wait: the session is Full, or many events are queued for conversion or
// compression. Calls use FullFor instead. If they waited for the queued events, later events would overtake them, although the
// client has little to read.
func (s *Session) Congested() bool { return s.queue.Load().congested() || s.conn.Full() }

// congestedByDeferred reports whether the send queue is congested although the connection's buffer has room.
func (s *Session) congestedByDeferred() bool { return s.queue.Load().congested() && !s.conn.Full() }

// awaitQueueSpace waits until lacksRoom is false for the session's queue, or ctx ends.
func (s *Session) awaitQueueSpace(ctx context.Context, lacksRoom func(*sendQueue) bool) error {
	q := s.queue.Load()
	if q == nil {
		return nil
	}
	return q.waitWhile(ctx, nil, func() bool { return lacksRoom(q) })
}

// awaitQueueLimit blocks while the send queue is at its limit, after a message of size bytes was sent. It does not block for a
// small message if via is nil. The sender may be an event loop, and blocking would stall all its connections, since only via
// can hand them to another goroutine.
//
// The queue's goroutine never waits for the client, but it may wait for the conversions of all other sessions. A link breaks
// if it stays unread for that long, so its reader goes on after linkReaderWait.
func (s *Session) awaitQueueLimit(via *backlog.Via, size int) {
	q := s.queue.Load()
	if q == nil || via == nil && size <= backlog.MaxLinkEncodeBytes {
		return
	}
	// Check the limit again after each timeout, since the queue is not notified when other sessions free memory.
	for q.check((*sendQueue).atLimit) {
		if via.MayBeLinkReader() {
			q.awaitBelowLimit(via, linkReaderWait(size))
			return
		}
		q.awaitBelowLimit(via, maxEncoderWait)
	}
}

// linkReaderWait returns how long the reader of a link waits at a queue's limit after a message of size bytes. The time is
// proportional to the size, because the other router measures the reader's progress in bytes.
func linkReaderWait(size int) time.Duration {
	return maxEncoderWait * time.Duration(min(queuedOverhead+size, linkBytesPerWait)) / linkBytesPerWait
}
