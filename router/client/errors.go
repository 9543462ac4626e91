package client

import (
	"errors"
	"fmt"
	"log/slog"
	"runtime/debug"
	"strings"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

var (
	// ErrClosed is the end of what is asked of a client after Close.
	ErrClosed = errors.New("the client is closed")
	// ErrLost is the end of a request whose connection was lost before the answer came. Whether the request was
	// carried out is not known.
	ErrLost = errors.New("the connection was lost before the answer came")
)

// errGone is the end of a request that no router has begun: it can be made again.
var errGone = errors.New("the session is over")

// runtimeError is the URI of errors that have none of their own. Autobahn uses the same.
const runtimeError = "wamp.error.runtime_error"

// Error is an error with a URI, which a router or a callee answered. A [Handler] that returns one answers with it.
//
//	var e *client.Error
//	if errors.As(err, &e) && e.URI == "com.example.error.sold_out" {
type Error struct {
	URI    string
	Args   []any
	Kwargs map[string]any
}

// Error returns the URI with the first argument, where that is a text for people.
func (e *Error) Error() string {
	if len(e.Args) > 0 {
		if text, ok := e.Args[0].(string); ok && text != "" {
			return e.URI + ": " + text
		}
	}
	return e.URI
}

// newError returns the error that an ERROR or ABORT brought.
func newError(m *wamp.Message) error {
	e := &Error{URI: strings.Clone(m.URI)}
	var err error
	if e.Args, e.Kwargs, err = m.Payload.Decode(); err != nil {
		return fmt.Errorf("%s with arguments that cannot be read: %w", e.URI, err)
	}
	if text, _ := m.Dict.Str("message"); len(e.Args) == 0 && text != "" {
		e.Args = []any{strings.Clone(text)}
	}
	return e
}

// argumentError marks an error as the caller's fault.
type argumentError struct{ error }

func (e argumentError) Unwrap() error { return e.error }

// errPanic is what a caller gets of a panic. The value can hold secrets, so it is only logged.
var errPanic = errors.New("the handler panicked")

func logPanic(uri string, value any) {
	slog.Error("panic in WAMP handler", "uri", uri, "panic", value, "stack", string(debug.Stack()))
}
