package transport

import (
	"errors"
	"fmt"
)

var (
	// ErrClosed: the connection was closed on this side.
	ErrClosed = errors.New("the connection is closed")
	// ErrOverflow: the peer reads so slowly that more than HardLimit bytes would be queued for it.
	ErrOverflow = errors.New("the peer reads too slowly: the outbound limit is reached")
	// ErrTooLarge: the message exceeds the maximum size that the peer announced.
	ErrTooLarge = errors.New("the message is larger than the peer accepts")
	// ErrStalled: the peer read no bytes for WriteTimeout.
	ErrStalled = errors.New("the peer stopped reading")
	// ErrSilent: the peer did not answer keepalive pings.
	ErrSilent = errors.New("the peer did not answer two pings")
	// ErrNoMemory: Config.Memory is used up, and the peer stalled in the middle of a large message
	// while other connections waited for memory.
	ErrNoMemory = errors.New("the router has no memory left for large messages, and this one stalled: send it again later")
	// ErrServerClosed is returned by Serve after Shutdown.
	ErrServerClosed = errors.New("the server is shut down")
)

// CloseCode is a WebSocket close code (RFC 6455, section 7.4).
type CloseCode uint16

const (
	CloseNormal        CloseCode = 1000
	CloseGoingAway     CloseCode = 1001
	CloseProtocolError CloseCode = 1002
	CloseUnsupported   CloseCode = 1003
	CloseNoStatus      CloseCode = 1005 // never on the wire
	CloseInvalidData   CloseCode = 1007
	ClosePolicy        CloseCode = 1008
	CloseTooBig        CloseCode = 1009
	CloseTryLater      CloseCode = 1013
)

// sendable reports whether the code may be sent in a close frame.
func (c CloseCode) sendable() bool {
	return c >= 1000 && c <= 1014 && c != 1004 && c != 1005 && c != 1006 || c >= 3000 && c <= 4999
}

// CloseError is the close frame with which the peer closed the WebSocket.
type CloseError struct {
	Code   CloseCode
	Reason string
}

func (e *CloseError) Error() string {
	return fmt.Sprintf("the peer closed the connection: code %d %q", e.Code, e.Reason)
}

// ProtocolError describes a peer's violation of the transport's protocol.
type ProtocolError struct {
	Code   CloseCode // the code for the WebSocket close frame
	Reason string    // a sentence without a full stop
	// Oversized holds the first bytes of the message if that exceeded the size limit, and is otherwise nil. It is a field
	// and not a wrapper of the ProtocolError, because programs may assert the type of the error that ends a connection.
	Oversized *OversizeError
}

// attachOversizedPrefix stores head, the first bytes of an oversized message, in err. It does nothing unless err is a ProtocolError whose
// Oversized is nil.
func attachOversizedPrefix(err error, head []byte) {
	broken, ok := errors.AsType[*ProtocolError](err)
	if ok && broken.Oversized == nil {
		broken.Oversized = NewOversizeError(errors.New(broken.Reason), head)
	}
}

func (e *ProtocolError) Error() string { return e.Reason }

func protocolError(code CloseCode, format string, args ...any) error {
	return &ProtocolError{Code: code, Reason: fmt.Sprintf(format, args...)}
}

// closeCode returns the code and reason for the close frame after ReadMessage returned err.
func closeCode(err error) (CloseCode, string) {
	var pe *ProtocolError
	var ce *CloseError
	switch {
	case errors.As(err, &pe):
		return pe.Code, pe.Reason
	case errors.As(err, &ce) && ce.Code.sendable():
		return ce.Code, ""
	case errors.Is(err, ErrOverflow), errors.Is(err, ErrStalled), errors.Is(err, ErrSilent):
		return ClosePolicy, err.Error()
	case errors.Is(err, ErrNoMemory):
		return CloseTryLater, err.Error()
	}
	return CloseNormal, ""
}
