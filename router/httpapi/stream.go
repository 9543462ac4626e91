package httpapi

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/base/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/base/contract"
	"github.com/wamp-operator/wamp-operator/router/internal/base/cursor"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// stream is the connection of a session that gets events. It implements session.Conn. Events wait as text
// until the client has read the earlier ones.
type stream struct {
	*exchange
	topic      string // of events that name none, since they match exactly
	endRequest func(cause error)
	soft, hard int
	mixed      func() bool   // see Config
	position   string        // the last one; the broker sends one event at a time
	ready      chan struct{} // signals that events wait, or that the stream has ended

	mu      sync.Mutex
	waiting [][]byte
	bytes   int           // of their texts
	ended   bool          // too many waited, or the client has left
	room    chan struct{} // closed when there is room again; nil when nothing waits for that
}

func newStream(x *exchange, topic string, cfg *Config, end func(error)) *stream {
	return &stream{exchange: x, topic: topic, endRequest: end, mixed: cfg.Mixed, soft: cfg.Backlog, hard: cfg.MaxBacklog, ready: make(chan struct{}, 1)}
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

// push adds text to what waits, or ends the request if that would be too much. Called with mu held.
func (s *stream) push(text []byte) error {
	if s.bytes > 0 && s.bytes+len(text) > s.hard || !s.unread.take(cap(text)) {
		s.endRequest(transport.ErrOverflow)
		s.end()
		return transport.ErrOverflow
	}
	s.waiting = append(s.waiting, text)
	s.bytes += len(text)
	s.signal()
	return nil
}

// format returns an event or a notice as text.
func (s *stream) format(m *wamp.Message) (text []byte) {
	if at, ok := m.Dict.Str(cursor.Key); ok {
		s.position = strings.Clone(at)
	}
	notice, isNotice := m.Dict.Str(cursor.NoticeKey)
	if s.position != "" && (s.mixed == nil || !s.mixed()) {
		text = fmt.Appendf(text, "id: %d-%d-%s\n", m.Publication, time.Now().UnixMicro(), s.position)
	} else if !isNotice {
		text = fmt.Appendf(text, "id: %d-%d\n", m.Publication, time.Now().UnixMicro())
	}
	topic, ok := m.Dict.Str("topic")
	if !ok {
		topic = s.topic
	}
	switch notice {
	case cursor.Start:
		return append(text, '\n')
	case cursor.Gap:
		return append(text, "event: gap\ndata: {}\n\n"...)
	}
	return appendData(text, topic, m.Dict, m.Payload)
}

// SendVia implements session.Conn.
func (s *stream) SendVia(_ *backlog.Via, m *wamp.Message) error { return s.Send(m) }

// SendEncoded implements session.Conn.
func (s *stream) SendEncoded(message []byte) error {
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
	return s.bytes > s.soft
}

// Output implements contract.OutputReporter.
func (s *stream) Output() contract.Output {
	s.mu.Lock()
	defer s.mu.Unlock()
	return contract.Output{Unread: s.bytes, SoftLimit: s.soft, HardLimit: s.hard, Closed: s.ended}
}

// WaitRoom implements session.Conn.
func (s *stream) WaitRoom(ctx context.Context) error {
	s.mu.Lock()
	if s.bytes <= s.soft {
		s.mu.Unlock()
		return nil
	}
	if s.room == nil {
		s.room = make(chan struct{})
	}
	room := s.room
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

// take returns the events that wait, or false when the stream has ended. Their memory counts until
// they are written.
func (s *stream) take() (events [][]byte, ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	events, ok = s.waiting, !s.ended
	s.drop()
	return events, ok
}

// drop forgets what waits. Called with mu held.
func (s *stream) drop() {
	s.waiting, s.bytes = nil, 0
	s.signalRoom()
}

// signalRoom ends the calls of WaitRoom. Called with mu held.
func (s *stream) signalRoom() {
	if s.room != nil {
		close(s.room)
		s.room = nil
	}
}

// end ends the stream. Called with mu held.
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
