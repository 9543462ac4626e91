// Package dealer handles REGISTER, UNREGISTER, CALL, CANCEL, YIELD and ERROR for the sessions of one
// replica. It passes registrations and calls to the cluster, and sends what the cluster decides as
// REGISTERED, INVOCATION, INTERRUPT, RESULT and ERROR. The callee of a call is chosen in
// router/cluster.
//
// This package is importable only for compatibility: its released names keep working.
//
// A call uses the [Client] of its caller and that of its callee, and no lock or goroutine that calls
// share. Clients can rely on this order of messages:
//
//   - REGISTERED precedes the first INVOCATION of the registration, and no call is delivered after
//     UNREGISTERED (registrations.go);
//   - every INVOCATION ends in exactly one final answer to its caller, at the latest when the callee's
//     session ends (callee.go), or in an INTERRUPT when the answer is no longer wanted (cancel.go);
//   - every CALL ends in exactly one final RESULT or ERROR, and nothing follows it (caller.go,
//     progress.go).
//
// The open calls of a session are in a ring that belongs to the goroutine that reads its connection,
// so that calls need no lock of their caller. A call that ends on another goroutine only records that it is
// over, and its slot is reused (package ring). tracker.go tracks where a call is, for those that end
// early.
//
// Features that a call does not use cost nothing: options are parsed only when there are some, timers
// and a lock exist only for calls with a timeout or progressive results, and a call is copied only when
// it may have to be sent again.
//
// # Calls that do not end at once
//
//   - A call that is canceled, times out or loses its caller ends in cancel.go. The cluster sends the cancellation
//     along the path that the call took.
//   - pieces.go and pace.go handle progressive calls and results.
//   - A call that its callee answers with wamp.error.unavailable goes to another callee (reroute.go).
//   - The caller's dealer keeps a copy of an idempotent call, and sends it again if the call is lost (resend.go). It
//     gives up early on a call that seems to end its callees (suspect.go).
//   - The queue in concurrency.go has accepted calls that arrived before REGISTERED or before a mark of package
//     ordering.
//
// Copies of calls count for the memory budget of their session (memory.go). The cluster returns a Waiter only when
// there is no memory to copy a call. The dealer then waits, reads nothing meanwhile, and calls again.
//
// A registration is provisional from REGISTER on, since calls can arrive before its confirmation. Its permission is
// checked again before REGISTERED, as it may have changed.
package dealer
