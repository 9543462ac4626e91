package transport

import (
	"bytes"
	"sync"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// maxReusedShared is the capacity of the largest buffer that a Shared keeps for its next message.
const maxReusedShared = 64 << 10

// Shared is a message that several connections of one serialization send. It is encoded once, and so is each other form in
// which connections need it. The zero value is empty. Only Form and Has may be called concurrently.
type Shared struct {
	// Message and Encoded are the same message. They are valid until Reset.
	Message wamp.Message
	Encoded []byte

	clone *Shared // the result of Clone, or nil

	mu    sync.Mutex
	forms []sharedForm // elements beyond the length keep their buffers for reuse
}

// Form identifies a representation of a Shared message. Connections with the same Form send the same bytes.
type Form uint32

// EventStream is the Form of a server-sent event. All greater values stand for compressed messages, and 0 for no Form.
const EventStream Form = 1

type sharedForm struct {
	form  Form
	bytes []byte
}

// Set encodes m, whose parts must be in the serialization f. s must be empty.
func (s *Shared) Set(f wamp.Format, m *wamp.Message) {
	s.Message = *m
	s.Encoded = wamp.Append(s.Encoded, f, m)
}

// Empty reports whether s has no message.
func (s *Shared) Empty() bool { return len(s.Encoded) == 0 }

// Reset empties s. A clone is not affected.
func (s *Shared) Reset() {
	if s.Empty() {
		return
	}
	s.Message = wamp.Message{}
	s.Encoded = reusable(s.Encoded)
	s.clone = nil
	for i := range s.forms {
		s.forms[i].bytes = reusable(s.forms[i].bytes)
	}
	s.forms = s.forms[:0]
}

func reusable(buffer []byte) []byte {
	if cap(buffer) > maxReusedShared {
		return nil
	}
	return buffer[:0]
}

// Clone returns a copy that stays valid after Reset. All calls until then return the same copy, so that the connections that
// send the message later share their work too.
func (s *Shared) Clone() *Shared {
	if s.clone != nil {
		return s.clone
	}
	s.clone = &Shared{Message: s.Message, Encoded: bytes.Clone(s.Encoded)}
	s.clone.Message.Dict = s.Message.Dict.Clone()
	s.clone.Message.Payload = s.Message.Payload.Clone()
	for _, f := range s.forms {
		s.clone.forms = append(s.clone.forms, sharedForm{f.form, bytes.Clone(f.bytes)})
	}
	return s.clone
}

// Has reports whether the message exists in the given form.
func (s *Shared) Has(form Form) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.find(form) != nil
}

func (s *Shared) find(form Form) []byte {
	for _, f := range s.forms {
		if f.form == form {
			return f.bytes
		}
	}
	return nil
}

// Form returns the message in the given form, which the caller must not modify. If that does not exist yet, it calls build to
// append it to a buffer.
func (s *Shared) Form(form Form, build func(dst []byte) ([]byte, error)) ([]byte, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if found := s.find(form); found != nil {
		return found, nil
	}
	var buffer []byte
	if n := len(s.forms); n < cap(s.forms) {
		buffer = s.forms[:n+1][n].bytes
	}
	built, err := build(buffer)
	if err != nil {
		return nil, err
	}
	s.forms = append(s.forms, sharedForm{form, built})
	return built, nil
}
