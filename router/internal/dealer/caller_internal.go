package dealer

import (
	"context"
	"fmt"
	"strings"

	"github.com/wamp-operator/wamp-operator/internal/budget"
	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// internalCall is a call by the router itself.
type internalCall struct {
	calls.CallerDefaults
	callTracker
	dealer *Dealer
	answer chan internalAnswer
}

type internalAnswer struct {
	args   []any
	kwargs map[string]any
	err    error
}

// CallError is an ERROR in answer to CallInternal, with its arguments.
type CallError struct {
	Err    registry.Error
	Args   []any
	Kwargs map[string]any
}

func (e *CallError) Error() string { return e.Err.Error() }

// Unwrap returns the error without its arguments.
func (e *CallError) Unwrap() error { return &e.Err }

// Memory returns the budget to which copies of the call are charged. It implements calls.Caller.
func (c *internalCall) Memory() *budget.Budget { return c.dealer.limits.Calls }

// Answer implements calls.Caller.
func (c *internalCall) Answer(a *calls.Answer) {
	if c.duplicate.Load().admitsOriginal(a) {
		c.finish(a)
	}
}

// finish passes the final answer to CallInternal, unless the call is sent again.
func (c *internalCall) finish(a *calls.Answer) {
	if a.Lost && c.resend(c.dealer, a) || a.Progress || c.ended.Swap(true) {
		return
	}
	c.dropCopy()
	var got internalAnswer
	got.args, got.kwargs, got.err = transport.DecodeAnswer(a.Payload)
	if a.Error != "" {
		message := "the callee failed"
		if len(got.args) > 0 {
			message = fmt.Sprint(got.args[0])
		}
		// Report the original error of a nested call. An authenticator whose own call found no callee is unavailable; it has
		// not denied the login.
		uri := wampext.RefusalCause(a.Error, got.kwargs)
		got = internalAnswer{err: &CallError{Err: registry.Error{URI: strings.Clone(uri), Message: message}, Args: got.args, Kwargs: got.kwargs}}
	}
	c.answer <- got
}

// CallInternal calls a procedure on behalf of the router, without details about a caller. An ERROR
// of the callee or of the router is returned as *CallError. When ctx ends first, the callee is
// interrupted. It blocks, and may be called from any goroutine.
func (d *Dealer) CallInternal(ctx context.Context, procedure string, args []any, kwargs map[string]any) ([]any, map[string]any, error) {
	payload, err := wamp.NewPayload(wamp.MessagePack, args, kwargs)
	if err != nil {
		return nil, nil, fmt.Errorf("calling %s: %w", procedure, err)
	}
	c := &internalCall{dealer: d, answer: make(chan internalAnswer, 1)}
	reserved := reservation{c.Memory(), copyOverhead + payload.Size()}
	reserved.budget.Force(reserved.bytes)
	defer reserved.release()
	request := calls.Call{URI: procedure, Caller: c, Payload: payload, Describe: prepareForRegistration, Must: true}
	for waiter := d.realm.Call(&request); waiter != nil; waiter = d.realm.Call(&request) {
		_ = waiter.WaitRoom(ctx)
		if ctx.Err() != nil {
			break
		}
	}
	select {
	case got := <-c.answer:
		return got.args, got.kwargs, got.err
	case <-ctx.Done():
	}
	if !c.ended.Swap(true) {
		c.dropCopy()
		c.interrupt(d.realm, &calls.Interruption{Caller: c, Mode: calls.KillNoWait, Reason: wamp.ErrTimeout})
	}
	return nil, nil, fmt.Errorf("calling %s: %w", procedure, ctx.Err())
}
