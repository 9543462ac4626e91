package client

import (
	"fmt"
	"runtime"
	"time"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// write sends queued messages until the session ends. It first lets other goroutines queue more, so that one system call sends many
// messages.
func (s *Session) write() {
	var spare []byte
	for {
		select {
		case <-s.wake:
		case <-s.ended:
			return
		}
		runtime.Gosched()
		s.mu.Lock()
		b := s.out
		s.out = spare[:0]
		s.mu.Unlock()
		if len(b) == 0 { // the previous write has already sent these messages
			spare = b
			continue
		}
		if _, err := s.nc.Write(b); err != nil {
			_ = s.nc.Close() // The reading goroutine then fails and ends the session.
		}
		spare = b
	}
}

// read handles incoming messages until the connection ends.
func (s *Session) read(p *Plain) {
	err := s.handle(p)
	_ = s.nc.Close()
	s.mu.Lock()
	s.over, s.why = true, err
	open, lost := s.open, ErrLost
	if s.leaving {
		lost = ErrDismissed
	}
	s.open = nil
	s.mu.Unlock()
	for _, r := range open {
		r.Answered(&Answer{Lost: lost})
	}
	close(s.ended)
}

// Why returns the reason why the session has ended.
func (s *Session) Why() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.why
}

// heardReader reads the connection of a session and keeps Heard up to date.
type heardReader struct{ s *Session }

func (r heardReader) Read(b []byte) (int, error) {
	n, err := r.s.nc.Read(b)
	if n > 0 {
		r.s.heard.Store(time.Now().UnixNano())
	}
	return n, err
}

// pong queues a pong behind the messages that wait.
func (s *Session) pong(frame []byte) {
	s.mu.Lock()
	s.out = append(s.out, frame...)
	s.mu.Unlock()
	s.flush()
}

func (s *Session) handle(p *Plain) error {
	var m wamp.Message
	for {
		if err := p.Next(&m); err != nil {
			return err
		}
		if err := s.message(&m); err != nil {
			return err
		}
	}
}

func (s *Session) message(m *wamp.Message) error {
	switch m.Type {
	case wamp.Result:
		return s.answered(m, &Answer{Arguments: m.Payload.Args})
	case wamp.Registered, wamp.Subscribed:
		return s.answered(m, &Answer{ID: m.ID})
	case wamp.Error:
		// Copy the URI, because it aliases the read buffer and receivers keep it.
		return s.answered(m, &Answer{Error: internURI(m.URI)})
	case wamp.Unregistered:
		if m.Request == 0 {
			registration, _ := m.Dict.Uint("registration")
			s.Handler.Revoked(s, wamp.ID(registration))
			return nil
		}
		return s.answered(m, &Answer{})
	case wamp.Invocation:
		s.Handler.Invoked(s, m.Request, m.Payload.Args)
	case wamp.Event:
		s.Handler.Received(s, m.ID, m.Payload.Args)
	case wamp.Goodbye:
		return s.dismiss()
	case wamp.Abort:
		return fmt.Errorf("the router ended the session: %s", m.URI)
	}
	return nil
}

// answered passes an answer to the Receiver of its request, and removes the request.
func (s *Session) answered(m *wamp.Message, a *Answer) error {
	s.mu.Lock()
	r, ok := s.open[m.Request]
	delete(s.open, m.Request)
	goodbye := s.leaving && len(s.open) == 0
	s.mu.Unlock()
	if !ok {
		return fmt.Errorf("%s for request %d, which is not open: it was answered twice, or never made", m.Type, m.Request)
	}
	r.Answered(a)
	if goodbye {
		s.answerGoodbye()
	}
	return nil
}

// dismiss handles a router's GOODBYE. The client replies once all its requests are answered.
func (s *Session) dismiss() error {
	s.mu.Lock()
	already := s.leaving
	s.leaving = true
	waits := len(s.open) > 0
	s.mu.Unlock()
	if already { // this GOODBYE answers the client's own
		return errGoodbye
	}
	close(s.dismissed)
	_ = s.nc.SetReadDeadline(time.Now().Add(lingering))
	if !waits {
		s.answerGoodbye()
	}
	return nil
}

func (s *Session) answerGoodbye() {
	s.send(&wamp.Message{Type: wamp.Goodbye, URI: wamp.CloseGoodbyeAndOut})
}
