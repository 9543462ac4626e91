package client

import (
	"encoding/binary"
	"errors"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Answer is the outcome of a request.
type Answer struct {
	// ID is the registration id of a REGISTERED, or the subscription id of a SUBSCRIBED.
	ID wamp.ID
	// Error is the URI of an ERROR.
	Error string
	// Arguments holds the arguments of a RESULT; see Number. They are valid until Answered returns.
	Arguments []byte
	// Lost is ErrLost or ErrDismissed if no answer came.
	Lost error
}

// Receiver gets the outcome of a request exactly once. It is called on the goroutine that reads the connection, so it must not block.
type Receiver interface{ Answered(a *Answer) }

// ReceiverFunc adapts a function to the Receiver interface.
type ReceiverFunc func(a *Answer)

// Answered implements Receiver.
func (f ReceiverFunc) Answered(a *Answer) { f(a) }

var (
	// ErrLost ends a request whose connection broke. The request may or may not have been executed.
	ErrLost = errors.New("the connection was lost")
	// ErrDismissed ends a request that was still unanswered when the router closed the connection after its GOODBYE. The request was not
	// executed, because the router answers each request that it has begun.
	ErrDismissed = errors.New("the router said GOODBYE before it read the request")
)

// AppendNumbers appends an argument list of at most 15 numbers in MessagePack.
func AppendNumbers(dst []byte, numbers ...uint64) []byte {
	const array, integer = 0x90, 0xcf // MessagePack type bytes of fixarray and uint 64
	dst = append(dst, array|byte(len(numbers)))
	for _, n := range numbers {
		dst = binary.BigEndian.AppendUint64(append(dst, integer), n)
	}
	return dst
}

// Number returns one of the numbers of an argument list in MessagePack. It reports false when there is none.
func Number(arguments []byte, i int) (uint64, bool) {
	list, _ := wamp.Value{Format: wamp.MessagePack, Raw: arguments}.Walk()
	for range i {
		list.Next()
	}
	v, ok := list.Next()
	if !ok {
		return 0, false
	}
	return v.Uint()
}
