package client

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/client/internal/govalue"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A stopping service unregisters while its last handlers are still running, and the routers activate its standby only after
// those handlers have answered. If such a handler called a procedure of its own service, only the standby could serve the
// call, and would have to be activated too early. So that call runs in this process instead, with the same failover term as
// the calling handler.

// invocationKey is the key of the *Invocation in the context of a Service's handler.
type invocationKey struct{}

// localHandler decides whether a call bypasses the routers, because a handler of this stopping service calls one of the
// service's own procedures. If so, it returns that procedure's handler and the calling invocation. Otherwise the handler is
// nil.
func (s *Service) localHandler(ctx context.Context, procedure string, body *outgoingContent) (Handler, *Invocation) {
	if !s.unregistered.Load() || body.progress != nil || body.instance != "" || usesAddressing(procedure, body.options) {
		return nil, nil
	}
	outer, _ := ctx.Value(invocationKey{}).(*Invocation)
	if outer == nil || outer.s.c != s.client {
		return nil, nil
	}
	return s.ownHandler(procedure), outer
}

// callLocally calls handler directly, on behalf of the invocation outer. Arguments, result and error are converted as if
// they had passed through a router.
func callLocally(ctx context.Context, handler Handler, outer *Invocation, procedure string, body *outgoingContent) (_ *Result, err error) {
	if ctx.Err() != nil {
		return nil, fmt.Errorf("%w: %w", ErrNotExecuted, ctx.Err())
	}
	format := outer.s.format
	payload, _, err := body.payload(format, nil)
	if err != nil {
		return nil, err
	}
	if body.call.Timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, body.call.Timeout)
		defer cancel()
	}
	details := withTrace(ctx, Options{})
	setOption(details, "_term", outer.Term())
	details["transaction_hash"] = body.transactionHash()
	call := &Invocation{Procedure: procedure, s: outer.s}
	call.fill(&wamp.Message{Dict: wamp.MustDict(format, details), Payload: payload})

	defer func() {
		if value := recover(); value != nil {
			err = call.localError(ctx, newPanicError(value))
		}
	}()
	value, err := handler(ctx, call)
	if err != nil {
		return nil, call.localError(ctx, err)
	}
	answer, err := call.finalResult(value)
	if err == nil {
		payload, _, err = answer.payload(format, nil)
	}
	if err != nil {
		return nil, call.localError(ctx, asResultError(procedure, err))
	}
	return newResult(&wamp.Message{Payload: payload}), nil
}

// localError converts the error of a directly called handler to the error that the caller would have received through a
// router. The result never matches ErrNotExecuted, because the handler has run.
func (i *Invocation) localError(ctx context.Context, err error) error {
	if errors.Is(err, context.DeadlineExceeded) && ctx.Err() != nil {
		return timeoutError("no result within the timeout")
	}
	e := i.s.toAnswer(i.Procedure, err, ctx.Err())
	answer := &Error{URI: e.URI, isCalleeFailure: isCalleeFailure(e.URI), isUnplanned: strings.HasPrefix(e.URI, "wamp.")}
	payload, err := e.payload(i.s.format)
	if err == nil {
		answer.Args, answer.Kwargs, err = govalue.Arguments(payload)
	}
	if err != nil {
		answer.Args = []any{err.Error()}
	}
	if wampext.IsRefusalURI(e.URI) && e.Kwargs[wampext.NotExecutedKey] != nil {
		return &Error{URI: wamp.ErrRuntime, Args: answer.Args, isUnplanned: true}
	}
	return answer
}
