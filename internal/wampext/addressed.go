package wampext

import "github.com/wamp-operator/wamp-operator/router/wamp"

// This file defines the protocol by which a caller reaches one particular callee of a shared registration, or each
// of them.
//
//  1. The caller checks that WELCOME has the ability AddressedCalls (see [Abilities]). Another WAMP router would ignore the
//     option and choose a callee itself, so the check is repeated in each session in which a call is sent.
//  2. It calls [FindCalleesProcedure] with the URI, and gets the sessions and instance names of its callees.
//  3. It makes an ordinary call for each callee that it wants, with the session in [CalleeOption].
//
// Only the caller's router reads the option that names the callee. It routes the call to that callee as if an invocation
// policy had chosen it. So the router that runs the procedure's round-robin rotation is not involved.
//
// If the addressed session cannot take the call, the call is refused with wamp.error.no_available_callee. A retry would not
// help, because a callee that reconnects has a new session id.

const (
	// CalleeOption is the key in CALL.Options whose value is the session id of the only callee that may get the call.
	CalleeOption = "x_callee"
	// FindCalleesProcedure is the meta procedure that lists the callees of a URI. A role that may call it may also address calls to
	// a particular callee.
	FindCalleesProcedure = "wamp.registration.find_callees"
	// AddressedProcedureKey is the name of the first argument of FindCalleesProcedure, the called URI.
	AddressedProcedureKey = "procedure"
	// AddressedInstanceKey is the keyword argument of FindCalleesProcedure that asks for the one callee with this name.
	AddressedInstanceKey = "instance"
)

// Addressee is an element of the result of FindCalleesProcedure.
type Addressee struct {
	Session wamp.ID `json:"session"`
	// Instance is empty if the callee has no name.
	Instance string `json:"instance"`
}

// AddressedProcedureIn returns the URI argument from the payload of a FindCalleesProcedure call, or "" if it is missing.
func AddressedProcedureIn(p wamp.Payload) string {
	if args, ok := (wamp.Value{Format: p.Format, Raw: p.Args}).Walk(); ok {
		if first, ok := args.Next(); ok {
			uri, _ := first.Str()
			return uri
		}
	}
	uri, _ := wamp.Dict{Format: p.Format, Raw: p.Kwargs}.Str(AddressedProcedureKey)
	return uri
}
