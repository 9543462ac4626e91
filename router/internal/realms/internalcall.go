package realms

import (
	"context"
	"errors"
	"fmt"

	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/internal/dealer"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// noAnswerErrors is the set of error URIs which mean that a call got no answer from a callee.
var noAnswerErrors = map[string]bool{
	wamp.ErrNoSuchProcedure: true, wamp.ErrNoAvailableCallee: true, wamp.ErrCanceled: true,
	wamp.ErrNetworkFailure: true, wamp.ErrTimeout: true, wamp.ErrUnavailable: true,
}

// CallInternal implements auth.Caller for log-ins: it calls an authenticator.
func (st *Set) CallInternal(ctx context.Context, realm, procedure string, args []any, kwargs map[string]any) ([]any, map[string]any, error) {
	st.authenticatorCalls.Add(1)
	defer st.authenticatorCalls.Add(-1)
	return procedureCaller{st}.CallInternal(ctx, realm, procedure, args, kwargs)
}

// procedureCaller calls authenticators and authorizers, which may be connected to any router.
type procedureCaller struct{ set *Set }

// CallInternal implements auth.Caller.
func (c procedureCaller) CallInternal(ctx context.Context, realm, procedure string, args []any, kwargs map[string]any) ([]any, map[string]any, error) {
	found := c.set.Get(realm)
	// Refuse calls into a deleted realm here. They could otherwise succeed, because an internal call skips the permission
	// check, and other routers may still have callees in that realm.
	if found == nil || found.Access.Load() == nil {
		return nil, nil, fmt.Errorf("%w: the realm is not served", auth.ErrUnreachable)
	}
	answer, more, err := found.Dealer.CallInternal(ctx, procedure, args, kwargs)
	var failed *dealer.CallError
	switch {
	case errors.As(err, &failed) && noAnswerErrors[failed.Err.URI]:
		err = fmt.Errorf("%w: %w", auth.ErrUnreachable, err)
	case failed != nil:
		err = &auth.ProcedureError{URI: failed.Err.URI, Args: failed.Args, Kwargs: failed.Kwargs}
	}
	return answer, more, err
}
