package wamp

import (
	"errors"
	"fmt"
)

// DecodeError describes why a frame is not a valid WAMP message. A router answers this protocol violation with ABORT,
// [ErrProtocolViolation] and the error's text.
type DecodeError struct {
	Format Format
	Type   MessageType // 0 when the type itself could not be read
	Offset int         // bytes from the start of the frame
	Reason string      // a sentence without a full stop
	// TooDeep is set when the arguments exceed [MaxDepth]. Everything before them is valid and was
	// decoded, so that the request can be answered. The same holds for the details of EVENT, INVOCATION,
	// RESULT and ERROR; such an ERROR gets the URI [ErrInvalidArgument].
	TooDeep bool
}

// Error returns one line of text.
func (e *DecodeError) Error() string {
	if e.Type == 0 {
		return fmt.Sprintf("not a WAMP message in %s: at byte %d: %s", e.Format, e.Offset, e.Reason)
	}
	return fmt.Sprintf("malformed %s in %s: at byte %d: %s", e.Type, e.Format, e.Offset, e.Reason)
}

// ErrUnrepresentable is wrapped by every error of [Payload.In] and [Dict.In]. It means that the value is not well-formed,
// which cannot happen to values from [Decode].
var ErrUnrepresentable = errors.New("value cannot be represented in the other serialization")
