// Package dealer handles REGISTER, UNREGISTER, CALL, CANCEL, YIELD and ERROR for the sessions of one router. It passes
// registrations and calls to the cluster, and sends the cluster's decisions to clients as REGISTERED, INVOCATION, INTERRUPT,
// RESULT and ERROR. The dealer does not choose the callee of a call: the five invocation policies are in
// router/internal/registry/policies.go.
//
// A [Client] has two sides (client.go). The files caller*.go handle the calls that a session makes, beginning with
// callerSide.Call. The files callee*.go handle the session's registrations and invocations, beginning with
// calleeSide.Deliver. The other files contain code and state that both sides, or all sessions of a realm, share.
//
// A call uses the [Client] of its caller and that of its callee, and no lock or goroutine that calls
// share. Clients can rely on this order of messages:
//
//   - REGISTERED precedes the first INVOCATION of the registration, and no call is delivered after
//     UNREGISTERED (callee_registrations.go);
//   - every INVOCATION ends in exactly one final answer to its caller, at the latest when the callee's
//     session ends (callee_leave.go), or in an INTERRUPT when the answer is no longer wanted (callee_interrupt.go);
//   - every CALL ends in exactly one final RESULT or ERROR, and nothing follows it (caller_call.go,
//     caller_progress.go).
//
// The open calls of a session are kept in a table (package collections) that only the *reading goroutine* changes: the goroutine
// that reads the session's connection. So a call can end without taking its caller's mutex. A call that ends on another
// goroutine only sets a flag, and its entry is reused later. caller_tracker.go tracks the location of each call, so that a
// call that ends early can be interrupted.
//
// Features that a call does not use cost nothing: options are parsed only when there are some, timers
// and a lock exist only for calls with a timeout or progressive results, and a call is copied only when
// it may have to be sent again.
//
// # Calls that do not end at once
//
//   - A call that is canceled, times out or loses its caller is interrupted (callee_interrupt.go). The cluster sends the
//     cancellation along the path that the call took.
//   - caller_chunks.go and callee_flowcontrol.go handle progressive calls and results. Each CALL message of a progressive call is a
//     *chunk*.
//   - A call that its callee answers with wamp.error.unavailable goes to another callee (callee_reroute.go).
//   - The caller's dealer keeps a copy of an idempotent call, and sends it again if the call is lost (caller_resend.go). It
//     gives up early on a call that seems to crash or disconnect its callees (suspect.go). If the callee is frozen, it sends a
//     duplicate to a second callee (caller_duplicate.go).
//   - The queue in callee_concurrency.go holds accepted calls that arrived before REGISTERED, or that overtook an earlier
//     call of the same caller (package ordering). callee_return.go passes them back if the callee cannot take them.
//
// Copies of calls are charged to the memory budget of their session (memory.go). The cluster makes the dealer wait, by
// returning a calls.Waiter, only when there is no memory to copy a call. The dealer does not read the caller's connection
// meanwhile, and then passes the call to the cluster again.
//
// A registration is provisional from REGISTER on, since calls can arrive before its confirmation. The permission to register
// is checked again before those calls are written, as it may have changed.
package dealer
