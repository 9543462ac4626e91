// Package dealer handles REGISTER, UNREGISTER, CALL, CANCEL, YIELD and ERROR for the sessions of one
// replica. It passes registrations and calls to the cluster, and sends what the cluster decides as
// REGISTERED, INVOCATION, INTERRUPT, RESULT and ERROR. The dealer does not choose the callee of a call:
// the five invocation policies are in router/cluster/registry/policies.go.
//
// This package is not a public API. Its released names keep working.
//
// A [Client] has two sides (client.go). The files caller*.go have the calls that a session makes, beginning with
// callerSide.Call. The files callee*.go have its registrations and invocations, beginning with calleeSide.Deliver. The
// other files have what the sides, or all sessions of a realm, share.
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
// The open calls of a session are in a ring that belongs to the goroutine that reads its connection,
// so that calls need no lock of their caller. A call that ends on another goroutine only records that it is
// over, and its slot is reused (package ring). caller_tracker.go tracks where a call is, for those that end
// early.
//
// Features that a call does not use cost nothing: options are parsed only when there are some, timers
// and a lock exist only for calls with a timeout or progressive results, and a call is copied only when
// it may have to be sent again.
//
// # Calls that do not end at once
//
//   - A call that is canceled, times out or loses its caller is interrupted (callee_interrupt.go). The cluster sends the
//     cancellation along the path that the call took.
//   - caller_pieces.go and callee_pace.go handle progressive calls and results.
//   - A call that its callee answers with wamp.error.unavailable goes to another callee (callee_reroute.go).
//   - The caller's dealer keeps a copy of an idempotent call, and sends it again if the call is lost (caller_resend.go). It
//     gives up early on a call that seems to end its callees (suspect.go).
//   - The queue in callee_concurrency.go has accepted calls that arrived before REGISTERED or before a mark of package
//     ordering.
//
// Copies of calls count for the memory budget of their session (memory.go). The cluster returns a Waiter only when
// there is no memory to copy a call. The dealer then waits, reads nothing meanwhile, and calls again.
//
// A registration is provisional from REGISTER on, since calls can arrive before its confirmation. Its permission is
// checked again before REGISTERED, as it may have changed.
package dealer
