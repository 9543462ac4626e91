package transport

import (
	"bytes"
	"encoding/json"
	"io"

	"github.com/tinylib/msgp/msgp"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// oversizeHeadSize is enough bytes for the type and the request id of a message.
const oversizeHeadSize = 64

// OversizeError wraps the transport's error for an oversized message, and keeps the first bytes of that message.
type OversizeError struct {
	cause error
	head  []byte
}

// NewOversizeError returns the OversizeError for an oversized message that begins with head, which it copies. head may be empty.
func NewOversizeError(cause error, head []byte) *OversizeError {
	return &OversizeError{cause: cause, head: bytes.Clone(head[:min(len(head), oversizeHeadSize)])}
}

func (e *OversizeError) Error() string { return e.cause.Error() }

// Unwrap returns the error of the transport.
func (e *OversizeError) Unwrap() error { return e.cause }

// Invocation returns the id of the INVOCATION that the oversized message answers, or 0 if the message is neither YIELD nor
// ERROR. readable is false if too few bytes of the message are known.
func (e *OversizeError) Invocation(format wamp.Format) (request wamp.ID, readable bool) {
	numbers := leadingNumbers(format, e.head)
	if len(numbers) == 0 {
		return 0, false
	}
	var at int
	switch numbers[0] {
	case uint64(wamp.Yield):
		at = 1
	case uint64(wamp.Error):
		at = 2
	default:
		return 0, true
	}
	if len(numbers) <= at {
		return 0, false
	}
	return wamp.ID(numbers[at]), true
}

// leadingNumbers returns the complete integers with which a truncated list begins.
func leadingNumbers(format wamp.Format, head []byte) (numbers []uint64) {
	rest := bytes.TrimLeft(head, " \t\r\n")
	if len(rest) > 0 {
		// Skip the list's header, which is one byte in every format because a message has few elements.
		rest = rest[1:]
	}
	for {
		var n uint64
		var err error
		switch format {
		case wamp.MessagePack:
			n, rest, err = msgp.ReadUint64Bytes(rest)
		case wamp.CBOR:
			n, rest, err = readCBORUint(rest)
		default:
			number, after, complete := bytes.Cut(rest, []byte(","))
			if !complete {
				return numbers
			}
			rest = after
			err = json.Unmarshal(number, &n)
		}
		if err != nil {
			return numbers
		}
		numbers = append(numbers, n)
	}
}

// readCBORUint reads an unsigned integer (RFC 8949, section 3). A library for that would be a dependency of the Go client.
func readCBORUint(b []byte) (n uint64, rest []byte, err error) {
	const oneByte, eightBytes = 24, 27
	if len(b) == 0 || b[0] > eightBytes {
		return 0, nil, io.ErrUnexpectedEOF
	}
	if b[0] < oneByte {
		return uint64(b[0]), b[1:], nil
	}
	end := 1 + 1<<(b[0]-oneByte)
	if len(b) < end {
		return 0, nil, io.ErrUnexpectedEOF
	}
	for _, digit := range b[1:end] {
		n = n<<8 | uint64(digit)
	}
	return n, b[end:], nil
}
