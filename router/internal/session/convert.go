package session

import (
	"errors"
	"fmt"

	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// SendLimit returns the maximum size of a message after its conversion to the client's serialization.
func (s *Session) SendLimit() int {
	if limit := s.conn.SendLimit(); limit > 0 {
		return limit
	}
	return s.cfg.Memory.ConversionLimit()
}

// Output returns the state and the limits of the connection's send buffer.
func (s *Session) Output() transport.Output { return s.conn.Output() }

// Convert returns a payload in the serialization of the client. The error is a transport.ErrTooLarge if the result
// would exceed SendLimit.
func (s *Session) Convert(p wamp.Payload) (wamp.Payload, error) {
	if p.Format == s.format {
		return p, nil
	}
	return s.convert(p)
}

// convert is the slow path of Convert. It is a separate function so that the compiler can inline Convert.
func (s *Session) convert(p wamp.Payload) (wamp.Payload, error) {
	converted, err := p.InWithin(s.format, s.SendLimit())
	return converted, asTooLarge(err)
}

// asTooLarge wraps a wamp.ErrTooLarge in transport.ErrTooLarge, and returns other errors unchanged.
func asTooLarge(err error) error {
	if errors.Is(err, wamp.ErrTooLarge) {
		return fmt.Errorf("%w: %w", transport.ErrTooLarge, err)
	}
	return err
}
