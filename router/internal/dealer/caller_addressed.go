package dealer

import (
	"errors"

	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// This file handles calls whose caller chooses the callee by its session id. See package wampext.

// setTargetCallee stores in c the session id of the callee that the CALL's options name. If the option is invalid or not
// permitted, it refuses the call and returns false.
func (cl *callerSide) setTargetCallee(c *call, m *wamp.Message) bool {
	session, _ := m.Dict.Uint(wampext.CalleeOption)
	// Refuse null too: ignoring the option would send the call to an unintended callee.
	if session == 0 || wamp.ID(session) > wamp.MaxID {
		cl.refuseCall(m.Request, wamp.ErrInvalidArgument, "option "+wampext.CalleeOption+" must be the id of a session")
		return false
	}
	if !cl.session.Allowed(auth.Call, wampext.FindCalleesProcedure) {
		uri, text := cl.session.Denial(auth.Call, wampext.FindCalleesProcedure)
		cl.refuseCall(m.Request, uri, addressingDenied(text))
		return false
	}
	if c.extras == nil {
		c.extras = &callExtras{}
	}
	c.extras.targetCallee = wamp.ID(session)
	// With this flag, the call is not resent to another callee if the chosen callee stops responding.
	cl.call.Flags |= calls.LastAttempt
	return true
}

func addressingDenied(why string) string {
	return "option " + wampext.CalleeOption + " is not allowed: " + why
}

// Addressee returns the session id of the callee that the caller chose, or 0. It implements calls.Caller.
func (c *call) Addressee() wamp.ID {
	if c.extras == nil {
		return 0
	}
	return c.extras.targetCallee
}

// AddresseeWithdrawn records that the callee that the caller chose is drained, is leaving or has left. It implements
// calls.Caller.
func (c *call) AddresseeWithdrawn() { c.extras.targetCalleeWithdrawn.Store(true) }

// answerCalleeLookup answers the meta call with which a client lists a procedure's callees in order to call a specific one.
// A failed lookup is treated like a refused call: the error is marked as not executed, and a router without a majority sends
// the client to another router.
func (c *call) answerCalleeLookup(result wamp.Payload, err error) {
	refusal, refused := errors.AsType[*registry.Error](err)
	if !refused {
		c.answerMeta(result, err)
		return
	}
	if refusal.URI == wamp.ErrUnavailable {
		c.RefusedInMinority()
	}
	c.Answer(notExecuted(refusal.URI, refusal.Message))
}
