package client

import (
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"runtime/debug"
	"strings"

	"github.com/wamp-operator/wamp-operator/router/internal/base/refusals"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

var (
	// ErrClosed is the end of what is asked of a client after Close.
	ErrClosed = errors.New("the client is closed")
	// ErrLost is the end of a request whose connection was lost before the answer came. Whether the request was
	// carried out is not known.
	ErrLost = errors.New("the connection was lost before the answer came")
	// ErrNotExecuted matches, with errors.Is, the error of a call that is known not to have been executed, so that any
	// procedure can be called again. It matches the router's own refusals and the timeout of a call that waited for a
	// callee, and never the same URI in the error of a callee.
	// Routers of other products do not mark their refusals.
	ErrNotExecuted = errors.New("the call was not executed")
)

// Each of these matches, with errors.Is, an [*Error] with its URI, whether that comes from the router or from a callee.
var (
	ErrNoSuchProcedure        error = &Error{URI: wamp.ErrNoSuchProcedure}
	ErrNoAvailableCallee      error = &Error{URI: wamp.ErrNoAvailableCallee}
	ErrUnavailable            error = &Error{URI: wamp.ErrUnavailable}
	ErrCanceled               error = &Error{URI: wamp.ErrCanceled}
	ErrTimeout                error = &Error{URI: wamp.ErrTimeout}
	ErrInvalidArgument        error = &Error{URI: wamp.ErrInvalidArgument}
	ErrRuntime                error = &Error{URI: wamp.ErrRuntime}
	ErrNotAuthorized          error = &Error{URI: wamp.ErrNotAuthorized}
	ErrAuthenticationDenied   error = &Error{URI: wamp.ErrAuthenticationDenied}
	ErrNoSuchRealm            error = &Error{URI: wamp.ErrNoSuchRealm}
	ErrProcedureAlreadyExists error = &Error{URI: wamp.ErrProcedureAlreadyExists}
)

// errGone is the end of a request that no router has begun: it can be made again.
var errGone = errors.New("the session is over")

// runtimeError is the URI of errors that have none of their own. Autobahn uses the same.
const runtimeError = "wamp.error.runtime_error"

// Error is an error with a URI, which a router or a callee answered. A [Handler] that returns one answers with it.
//
//	var errSoldOut = &client.Error{URI: "com.example.error.sold_out"}
//	if errors.Is(err, errSoldOut) {
type Error struct {
	URI    string
	Args   []any
	Kwargs map[string]any

	notExecuted bool
	// blamesCallee is set if a call has ended in this error, and routers count its URI as a failure of the callee.
	// A handler that returns such an error has not failed in that way itself.
	blamesCallee bool
	// noLease is set if a REGISTER has ended in this error, and the session can have no lease of the procedure.
	noLease bool
}

// Is reports whether target is an [*Error] with the same URI, or is [ErrNotExecuted] and the call was not executed.
func (e *Error) Is(target error) bool {
	if e == nil {
		return false
	}
	other, ok := target.(*Error)
	if ok {
		return other != nil && other.URI == e.URI
	}
	return e.notExecuted && target == ErrNotExecuted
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

// answerError returns the error of an ERROR in this session.
func (s *session) answerError(m *wamp.Message) error {
	err := newError(m)
	e, ok := errors.AsType[*Error](err)
	if ok && m.Of == wamp.Register {
		e.noLease, _ = m.Dict.Bool(refusals.NoLease)
	}
	if !ok || m.Of != wamp.Call {
		return err
	}
	e.blamesCallee = blamesCallee(e.URI)
	markable := s.abilities.MarksRefusals && refusals.HasURI(e.URI) || s.abilities.MarksTimeouts && e.URI == wamp.ErrTimeout
	e.notExecuted = markable && e.Kwargs[refusals.Mark] == true
	return err
}

// blamesCallee reports whether outlier detection counts an answer with this error URI as a failure.
func blamesCallee(uri string) bool { return uri == wamp.ErrTimeout || uri == wamp.ErrUnavailable }

// timeoutError returns the error of a call whose time is over.
func timeoutError(text string) *Error {
	return &Error{URI: wamp.ErrTimeout, Args: []any{text}, blamesCallee: true}
}

// asCause returns the answer of a handler whose own call has failed with e.
func (e *Error) asCause() *Error {
	kwargs := Kwargs{}
	maps.Copy(kwargs, e.Kwargs)
	delete(kwargs, refusals.Mark)
	kwargs["cause"] = e.URI
	return &Error{URI: runtimeError, Args: e.Args, Kwargs: kwargs}
}

// argumentError marks an error as the caller's fault.
type argumentError struct{ error }

func (e argumentError) Unwrap() error { return e.error }

// errPanic is what a caller gets of a panic. The value can hold secrets, so it is only logged.
var errPanic = errors.New("the handler panicked")

func logPanic(uri string, value any) {
	slog.Error("panic in WAMP handler", "uri", uri, "panic", value, "stack", string(debug.Stack()))
}
