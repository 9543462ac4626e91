package httpapi

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// stream implements session.Conn for an HTTP event stream. It formats events as server-sent events, and queues them until
// the request's goroutine writes them.
type stream struct {
	*exchange
	topic                string // the subscribed topic, for events whose details omit it (exact match)
	endRequest           func(cause error)
	softLimit, hardLimit int
	// position is the latest position in the event history. It needs no lock, because the broker sends one event at a time.
	position string
	ready    chan struct{} // signals that events are queued, or that the stream has ended

	mu             sync.Mutex
	waiting        [][]byte
	bytes          int           // the total size of the queued events
	ended          bool          // true after an overflow, or after the client has disconnected
	spaceAvailable chan struct{} // closed when the queue has room again; nil unless WaitRoom waits
}

func newStream(x *exchange, topic string, cfg *Config, end func(error)) *stream {
	return &stream{exchange: x, topic: topic, endRequest: end, softLimit: cfg.Backlog, hardLimit: cfg.MaxBacklog, ready: make(chan struct{}, 1)}
}

// Send implements session.Conn.
func (s *stream) Send(m *wamp.Message) error {
	if m.Type == wamp.Unsubscribed {
		s.endRequest(errRevoked)
		return nil
	}
	if m.Type != wamp.Event {
		return s.exchange.Send(m)
	}
	text := s.format(m)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ended {
		return transport.ErrClosed
	}
	return s.push(text)
}

// push appends text to the queue. If that would exceed the hard limit or the memory budget, it ends the request instead.
// Called with mu held.
func (s *stream) push(text []byte) error {
	if s.bytes > 0 && s.bytes+len(text) > s.hardLimit || !s.responseMemory.take(cap(text)) {
		s.endRequest(transport.ErrOverflow)
		s.end()
		return transport.ErrOverflow
	}
	s.waiting = append(s.waiting, text)
	s.bytes += len(text)
	s.signal()
	return nil
}

// format returns m as a server-sent event. m is a published event, or the broker's notice of the starting position or of a
// gap in the history.
func (s *stream) format(m *wamp.Message) (text []byte) {
	if at, ok := m.Dict.Str(wampext.PositionKey); ok {
		s.position = strings.Clone(at)
	}
	notice, isNotice := m.Dict.Str(wampext.NoticeKey)
	if s.position != "" {
		text = fmt.Appendf(text, "id: %d-%d-%s\n", m.Publication, time.Now().UnixMicro(), s.position)
	} else if !isNotice {
		text = fmt.Appendf(text, "id: %d-%d\n", m.Publication, time.Now().UnixMicro())
	}
	topic, ok := m.Dict.Str("topic")
	if !ok {
		topic = s.topic
	}
	switch notice {
	case wampext.StartNotice:
		return append(text, '\n')
	case wampext.GapNotice:
		return append(text, "event: gap\ndata: {}\n\n"...)
	}
	return appendData(text, topic, m.Dict, m.Payload)
}

// SendVia implements session.Conn.
func (s *stream) SendVia(_ *backlog.Via, m *wamp.Message) error { return s.Send(m) }

// SendEncodedVia implements session.Conn.
func (s *stream) SendEncodedVia(_ *backlog.Via, message []byte) error {
	var m wamp.Message
	if err := wamp.Decode(wamp.JSON, message, &m); err != nil {
		return err
	}
	return s.Send(&m)
}

// Full implements session.Conn.
func (s *stream) Full() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.bytes > s.softLimit
}

// FarBehind implements session.Conn.
func (s *stream) FarBehind() bool { return s.Full() }

// Output implements session.Conn.
func (s *stream) Output() transport.Output {
	s.mu.Lock()
	defer s.mu.Unlock()
	return transport.Output{Unread: s.bytes, SoftLimit: s.softLimit, HardLimit: s.hardLimit, Closed: s.ended}
}

// WaitRoom implements session.Conn.
func (s *stream) WaitRoom(ctx context.Context) error {
	s.mu.Lock()
	if s.bytes <= s.softLimit {
		s.mu.Unlock()
		return nil
	}
	if s.spaceAvailable == nil {
		s.spaceAvailable = make(chan struct{})
	}
	room := s.spaceAvailable
	s.mu.Unlock()
	select {
	case <-room:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (s *stream) signal() {
	select {
	case s.ready <- struct{}{}:
	default:
	}
}

// take dequeues all events. ok is false if the stream has ended. The events stay charged to the memory budget until they are
// written.
func (s *stream) take() (events [][]byte, ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	events, ok = s.waiting, !s.ended
	s.drop()
	return events, ok
}

// drop empties the queue of events. Called with mu held.
func (s *stream) drop() {
	s.waiting, s.bytes = nil, 0
	s.wakeWaiters()
}

// wakeWaiters wakes the goroutines that are blocked in WaitRoom. Called with mu held.
func (s *stream) wakeWaiters() {
	if s.spaceAvailable != nil {
		close(s.spaceAvailable)
		s.spaceAvailable = nil
	}
}

// end marks the stream as ended, discards its queue, and wakes the request's goroutine. Called with mu held.
func (s *stream) end() {
	s.ended = true
	s.drop()
	s.signal()
}

// close ends the stream when the client has left.
func (s *stream) close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.end()
}
