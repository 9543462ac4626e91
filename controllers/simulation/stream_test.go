package simulation

import (
	"context"
	"io"
	"sync"
	"time"
)

// stream is the body of a response that stays open: a watch, or the state of a router. Sending never blocks.
type stream struct {
	ctx    context.Context
	cancel context.CancelFunc
	// lag is the delay between sending a line and its arrival at the reader.
	lag  time.Duration
	wake chan struct{}

	mu    sync.Mutex
	lines []line
}

type line struct {
	data []byte
	due  time.Time
}

func newStream(request context.Context, lag time.Duration) *stream {
	ctx, cancel := context.WithCancel(request)
	return &stream{ctx: ctx, cancel: cancel, lag: lag, wake: make(chan struct{}, 1)}
}

func (s *stream) isClosed() bool { return s.ctx.Err() != nil }

func (s *stream) Close() error {
	s.cancel()
	return nil
}

func (s *stream) send(data []byte) {
	s.mu.Lock()
	s.lines = append(s.lines, line{data: data, due: time.Now().Add(s.lag)})
	s.mu.Unlock()
	select {
	case s.wake <- struct{}{}:
	default:
	}
}

func (s *stream) Read(p []byte) (int, error) {
	for {
		n, due := s.take(p)
		if n > 0 {
			time.Sleep(time.Until(due))
			return n, nil
		}
		select {
		case <-s.wake:
		case <-s.ctx.Done():
			return 0, io.EOF
		}
	}
}

// take moves the beginning of the oldest line to p, and returns when that line is due.
func (s *stream) take(p []byte) (int, time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.lines) == 0 {
		return 0, time.Time{}
	}
	oldest := &s.lines[0]
	n := copy(p, oldest.data)
	oldest.data = oldest.data[n:]
	if len(oldest.data) == 0 {
		s.lines = s.lines[1:]
	}
	return n, oldest.due
}
