package wampext

// This file declares how a callee leaves its invocation policy to the WampProcedure or WampService.
//
// In WAMP, a REGISTER without invoke asks for single. With the option below it asks for the declared policy instead, and for
// single only if nothing declares the procedure. The registration also follows later declarations, unless a callee that has
// named a policy shares the procedure. WELCOME announces nothing, because a router that does not know the option ignores it.

// InvokeAsDeclaredKey is the option of REGISTER, with the value true, that asks for the declared policy. It has no effect
// beside invoke.
const InvokeAsDeclaredKey = "x_invoke_as_declared"
