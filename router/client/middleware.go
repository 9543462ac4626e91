package client

import (
	"context"
	"errors"
	"log/slog"
	"sync/atomic"
)

// Hook is middleware around the handler of a call or event. next runs the remaining hooks and the handler with the given
// context, and returns their error; it does not recover a panic. A hook refuses a call by returning an error instead of
// calling next, and may replace the error of next. It cannot change a result, so returning nil does not undo an error.
//
// An event's handler gets the hook's context from [Event.Context]. If a hook returns an error for an event, the error is
// logged.
type Hook func(ctx context.Context, call *Incoming, next func(context.Context) error) error

// Incoming describes the call or event for which a [Hook] runs.
type Incoming struct {
	// Message holds the arguments, which the handler has not decoded yet.
	*Message
	// URI is the concrete procedure or topic, even if the handler is registered or subscribed with a pattern.
	URI     string
	IsEvent bool
	// Sender is the caller or publisher.
	Sender Identity
}

var errNoResult = errors.New("a hook has returned nil, but next has not returned")

// Use adds a hook to all handlers of the service, including those that are added through [Service.Client]. The first hook is
// the outermost. Unlike a function that wraps a handler of [Func], a hook leaves the procedure in [Service.Signatures].
func (s *Service) Use(hook Hook) {
	if hook == nil {
		panic("client: the hook is nil")
	}
	s.declare(func() { s.hooks = append(s.hooks, hook) })
}

// hooks is the middleware chain of a Service, with the outermost hook first.
type hooks []Hook

// around returns a handler that runs handler inside the hooks, including those that are added later. h may be nil.
func (h *hooks) around(handler Handler) Handler {
	if h == nil {
		return handler
	}
	return func(ctx context.Context, call *Invocation) (any, error) { return h.call(ctx, call, handler) }
}

// call runs the handler of a procedure inside the hooks.
func (h hooks) call(ctx context.Context, call *Invocation, handler Handler) (any, error) {
	if len(h) == 0 {
		return handler(ctx, call)
	}
	incoming := &Incoming{Message: &call.Message, URI: call.Procedure, Sender: call.Caller()}
	return h.runChain(ctx, incoming, func(ctx context.Context) (any, error) { return handler(ctx, call) })
}

// event runs the handler of a subscription inside the hooks. It logs and returns their error. h may be nil.
func (h *hooks) event(e *Event, handler func(*Event)) error {
	if h == nil || len(*h) == 0 {
		handler(e)
		return nil
	}
	incoming := &Incoming{Message: &e.Message, URI: e.Topic, IsEvent: true, Sender: e.Publisher()}
	_, err := h.runChain(e.Context(), incoming, func(ctx context.Context) (any, error) {
		own := *e // a hook may call next several times at once
		own.ctx = ctx
		handler(&own)
		return nil, nil
	})
	if err != nil {
		slog.Error("WAMP hook failed for an event", "topic", e.Topic, "error", err)
	}
	return err
}

func (h hooks) runChain(ctx context.Context, incoming *Incoming, handle func(context.Context) (any, error)) (any, error) {
	if len(h) == 0 {
		return handle(ctx)
	}
	type outcome struct {
		result any
		err    error
	}
	var latest atomic.Pointer[outcome] // a hook may call next again, or in another goroutine
	err := h[0](ctx, incoming, func(ctx context.Context) error {
		result, err := h[1:].runChain(ctx, incoming, handle)
		latest.Store(&outcome{result, err})
		return err
	})
	inner := latest.Load()
	switch {
	case err != nil:
		return nil, err
	case inner != nil:
		return inner.result, inner.err
	case incoming.IsEvent:
		return nil, nil
	default:
		return nil, errNoResult
	}
}
