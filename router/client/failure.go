package client

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"log/slog"
	"runtime/debug"
	"slices"
	"strings"

	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/client/internal/govalue"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// This file turns the error of a handler into the error that its caller gets. The text of an unexpected error may hold
// secrets, so only the log has it. The caller gets a reference to that log line.

// invalidPayloadURI is the error URI for a result that cannot be encoded. Autobahn uses the same URI.
const invalidPayloadURI = "wamp.error.invalid_payload"

// argumentError marks an error as the caller's fault.
type argumentError struct{ error }

func (e argumentError) Unwrap() error { return e.error }

// resultError is the reason why a handler's result cannot be sent. Its text is the client's own.
type resultError struct{ error }

func (e resultError) Unwrap() error { return e.error }

// asResultError marks an error in encoding or sending a result, unless the program's own code has caused it.
func asResultError(procedure string, err error) error {
	if err == nil || errors.Is(err, transport.ErrClosed) {
		return err
	}
	err = fmt.Errorf("the answer of %s cannot be sent: %w", procedure, err)
	if govalue.IsFromMethod(err) {
		return err
	}
	return resultError{err}
}

// panicError is the error of a handler that has panicked.
type panicError struct {
	value any
	stack []byte
}

// newPanicError must be called by the deferred function that has recovered value.
func newPanicError(value any) *panicError { return &panicError{value: value, stack: debug.Stack()} }

// Error omits the panic's value, which would reach a Tracer.
func (*panicError) Error() string { return "the handler panicked" }

func (e *panicError) log(attributes ...any) {
	slog.Error("panic in WAMP handler", append(attributes, "panic", e.value, "stack", string(e.stack))...)
}

// answerURI returns the error URI that a caller receives for a handler's err. canceled is the error of the handler's
// context. It does not call err.Error, which can panic.
func answerURI(err, canceled error) string {
	e, chosen := errors.AsType[*Error](err)
	switch {
	case chosen && (e == nil || e.isCalleeFailure):
		return wamp.ErrRuntime
	case chosen:
		return e.URI
	case canceled != nil && errors.Is(err, context.Canceled):
		return wamp.ErrCanceled
	case errors.As(err, new(argumentError)):
		return wamp.ErrInvalidArgument
	case errors.Is(err, transport.ErrTooLarge):
		return wamp.ErrPayloadSizeExceeded
	case errors.As(err, new(resultError)):
		return invalidPayloadURI
	default:
		return wamp.ErrRuntime
	}
}

// toAnswer returns the ERROR for the error of a procedure's handler, and logs an unexpected one. canceled is the error of the
// handler's context.
func (s *session) toAnswer(procedure string, err, canceled error) *Error {
	answer := &Error{URI: answerURI(err, canceled)}
	e, _ := errors.AsType[*Error](err)
	invalid, isInvalid := errors.AsType[argumentError](err)
	unsent, isUnsent := errors.AsType[resultError](err)
	switch {
	case e != nil && !e.isUnplanned:
		return e
	case e != nil:
		answer.Args = []any{s.reportFailure(procedure, err, canceled)}
		answer.Kwargs = e.kwargsToPassOn()
	case answer.URI == wamp.ErrCanceled:
	case isInvalid:
		answer.Args = []any{strings.ToValidUTF8(invalid.Error(), "\uFFFD")}
	case isUnsent:
		slog.Error("result of a WAMP handler cannot be sent", "uri", procedure, "error", unsent)
		answer.Args = []any{strings.ToValidUTF8(unsent.Error(), "\uFFFD")}
	default:
		answer.Args = []any{s.reportFailure(procedure, err, canceled)}
	}
	return answer
}

// kwargsToPassOn returns the keyword arguments for the caller of a handler whose own request has failed with e.
func (e *Error) kwargsToPassOn() map[string]any {
	if e.isCalleeFailure {
		return map[string]any{"cause": e.URI}
	}
	if mark := e.Kwargs[wampext.NotExecutedKey]; mark != nil { // routers turn such an error into a runtime error
		return map[string]any{wampext.NotExecutedKey: mark}
	}
	if cause, ok := e.Kwargs["cause"].(string); ok && strings.HasPrefix(cause, "wamp.") {
		return map[string]any{"cause": cause}
	}
	return nil
}

// reportFailure logs an unexpected error of a handler, and returns the text for its caller.
func (s *session) reportFailure(procedure string, err, canceled error) string {
	panicked, isPanic := errors.AsType[*panicError](err)
	if canceled != nil && !isPanic { // libraries report a canceled context with errors of their own
		return "the handler failed after its call was canceled"
	}
	var random [6]byte
	_, _ = rand.Read(random[:]) // it never fails
	reference := hex.EncodeToString(random[:])
	cause := fmt.Sprint(err) // unlike err.Error, this survives a nil pointer
	if isPanic {
		panicked.log("uri", procedure, "reference", reference)
		cause = fmt.Sprint(cause, ": ", panicked.value)
	} else {
		slog.Error("WAMP handler failed", "uri", procedure, "reference", reference, "error", err)
	}
	if s.Address == testAddress {
		return strings.ToValidUTF8(cause, "\uFFFD")
	}
	return "the handler failed (reference " + reference + ")"
}

// fail answers an invocation of procedure with an error.
func (s *session) fail(id wamp.ID, procedure string, err, canceled error) {
	e := s.toAnswer(procedure, err, canceled)
	m := wamp.Message{Type: wamp.Error, Of: wamp.Invocation, Request: id, URI: strings.ToValidUTF8(e.URI, "\uFFFD")}
	if err := s.sendError(&m, e); err != nil && !errors.Is(err, transport.ErrClosed) { // the caller still needs an answer
		m.Payload = wamp.MustPayload(s.format, s.toAnswer(procedure, asResultError(procedure, err), nil).Args, nil)
		s.send(&m)
	}
}

// payload encodes the arguments of the error.
func (e *Error) payload(f wamp.Format) (wamp.Payload, error) {
	args := e.Args
	if e.Kwargs != nil {
		args = append(slices.Clip(args), Kwargs(e.Kwargs))
	}
	body, err := splitArgs(args)
	if err != nil {
		return wamp.Payload{}, err
	}
	payload, _, err := body.payload(f, nil)
	return payload, err
}

// sendError sends m with the arguments of e.
func (s *session) sendError(m *wamp.Message, e *Error) (err error) {
	if m.Payload, err = e.payload(s.format); err != nil {
		return err
	}
	if err := s.checkSize(m); err != nil {
		return err
	}
	return s.conn.Send(m)
}
