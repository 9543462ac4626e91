package client

import (
	"errors"
	"fmt"
	"strings"

	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/client/internal/govalue"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

var (
	// ErrClosed is returned by requests that are open when the client is closed, or are made afterwards.
	ErrClosed = errors.New("the client is closed")
	// ErrLost is returned by a request whose connection was lost before the answer arrived. The request may or may not have
	// been executed.
	ErrLost = errors.New("the connection was lost before the answer came")
	// ErrEventsLost means that a subscription has missed events because its handler was too slow. The subscription continues.
	// [Config.OnError] gets the error at once, and [Client.Shutdown] and [Service.Run] return it at their end. A subscription of
	// [Client.Follow] gets a call of onGap instead.
	ErrEventsLost = errors.New("events are lost because their handler was too slow")
	// ErrNotExecuted matches, with errors.Is, the error of a call that certainly was not executed. Such a call is safe to
	// repeat even if it is not idempotent. ErrNotExecuted matches the router's own refusals, and the timeout of a call that
	// was still waiting for a callee. It never matches a callee's error with the same URI, nor the refusals of other router
	// products, which do not mark them. A call that was never sent matches only if it had [CallOptions] or went through a
	// [Service].
	ErrNotExecuted = errors.New("the call was not executed")
)

// Each of these errors matches, with errors.Is, any [*Error] with the same URI, whether the router or a callee sent it.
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

// errNotBegun means that the session ended, or was replaced by one at another router, before the router began a request. The
// request can safely be sent again in the next session.
var errNotBegun = errors.New("the session is over")

// errNoSuchRegistration matches the answer to an UNREGISTER for a registration that the router has just revoked.
var errNoSuchRegistration = &Error{URI: wamp.ErrNoSuchRegistration}

// Error is a WAMP error from a router or a callee. A [Handler] can return an *Error to choose the URI and arguments that its
// caller receives.
//
//	var errSoldOut = &client.Error{URI: "com.example.error.sold_out"}
//	if errors.Is(err, errSoldOut) {
type Error struct {
	URI    string
	Args   []any
	Kwargs map[string]any

	notExecuted bool
	// isCalleeFailure is true if a call of this client failed with a URI that routers count as a failure of the callee
	// (timeout or unavailable). A handler that passes such an error on must answer with another URI, or outlier detection
	// would count the failure against this client.
	isCalleeFailure bool
	// isUnplanned is true if a request of this client failed with a URI that begins with "wamp.". Its text is not meant for the
	// caller of a handler that returns the error.
	isUnplanned bool
	// noLease is true if this error refused a REGISTER, and the router stated that the session can hold no lease for the
	// procedure.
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

// Error returns the URI, followed by the first argument if that is a non-empty string.
func (e *Error) Error() string {
	if len(e.Args) > 0 {
		if text, ok := e.Args[0].(string); ok && text != "" {
			return e.URI + ": " + text
		}
	}
	return e.URI
}

// newError converts an ERROR or ABORT message to a Go error.
func newError(m *wamp.Message) error {
	e := &Error{URI: strings.Clone(m.URI)}
	var err error
	if e.Args, e.Kwargs, err = govalue.Arguments(m.Payload); err != nil {
		return fmt.Errorf("%s with arguments that cannot be read: %w", e.URI, err)
	}
	if text, _ := m.Dict.Str("message"); len(e.Args) == 0 && text != "" {
		e.Args = []any{strings.Clone(text)}
	}
	return e
}

// answerError converts an ERROR message to an *Error, including its private flags. It trusts the message's statement that a
// call was not executed only if the session's router has announced that feature.
func (s *session) answerError(m *wamp.Message) error {
	err := newError(m)
	e, ok := errors.AsType[*Error](err)
	if ok {
		e.isUnplanned = strings.HasPrefix(e.URI, "wamp.")
	}
	if ok && m.Of == wamp.Register {
		e.noLease, _ = m.Dict.Bool(wampext.NoLease)
	}
	if !ok || m.Of != wamp.Call {
		return err
	}
	e.isCalleeFailure = isCalleeFailure(e.URI)
	markable := s.abilities.MarksRefusals && wampext.IsRefusalURI(e.URI) || s.abilities.MarksTimeouts && e.URI == wamp.ErrTimeout
	e.notExecuted = markable && e.Kwargs[wampext.NotExecutedKey] == true
	return err
}

// isCalleeFailure reports whether outlier detection counts an answer with this error URI as a failure.
func isCalleeFailure(uri string) bool { return uri == wamp.ErrTimeout || uri == wamp.ErrUnavailable }

// timeoutError returns a wamp.error.timeout with the given text, for a timeout that the client itself has detected.
func timeoutError(text string) *Error {
	return &Error{URI: wamp.ErrTimeout, Args: []any{text}, isCalleeFailure: true, isUnplanned: true}
}
