// Package calls takes a call from its caller to one callee, on any router, and brings back exactly one answer.
//
// A [Router] has three roles: it acts for local callers, for local callees, and as the owner of some procedures, which is
// the one router that makes the cluster-wide decisions about them. It reads the registry, and never waits while package
// control updates it. It has no goroutine of its own: its code runs on the goroutine that reads a client's connection or a
// link, or from a timer.
//
// The five invocation policies are in router/internal/registry/policies.go. This package decides which router applies them.
//
// # Paths
//
// Every router has the same list of callees. So for most policies the caller's router chooses the callee (choose.go) and
// sends a wire.Call to the callee's router (deliver.go). Round-robin and LeastBusy need a single router that chooses, which
// is called dispatching: the call goes to the procedure's owner as a wire.DispatchRequest (dispatch.go), and from there to
// the callee's router as a wire.DispatchedCall (dispatched.go). The callee's router refuses a call from an earlier ownership
// epoch than it has accepted, so a replaced owner chooses no callee. The wire.Answer always goes directly to the caller's
// router. A held call that gets a credit bypasses the owner, which learns of it by a wire.TurnTaken (heldturn.go).
//
// # One record, one answer
//
// Only the caller's router keeps a record of a call (record.go). At any time the record is in exactly one location: the
// goroutine that routes the call, a queue, the table of calls in flight (inflight.go), or a local callee. An answer, a
// refusal, a cancellation and the loss of a link all begin by removing the record from there. Only the first of them
// succeeds, so a call has one final answer.
//
// A router that cannot deliver a call returns it, with its payload, in a wire.Refused. No callee has seen the call then, so
// it can be sent to any other callee. A call is delivered a second time only if its callee has declined it, or the dealer
// retries an idempotent call. In all these cases the call goes back into its queue through requeue.go. The dealer's duplicate of
// a call at a frozen callee is a call of its own here, with its own Caller.
//
// # Waiting
//
// A new call is sent at once unless it could overtake a waiting call (Router.sendAtOnce). That fast path takes no lock of a
// realm, and allocates nothing at the caller's router. Any other call waits at its caller's router. Package waiting decides
// when it is sent, and in which order; queues.go and queued.go connect that package with the callers, and arbiters.go with
// the callees. Every attempt to send a call, with or without a wait, goes through Router.trySend. The copy of a waiting call
// is charged to its caller's memory budget (memory.go).
//
// # Order
//
// Links keep the order of calls on one path. Package ordering keeps it across paths, and package waiting for calls
// that wait or were refused (probes.go). Calls that a callee has parked and cannot take count as refused (parked.go).
//
// # Lost frames
//
// Frames are lost only when links break, and both ends notice that. The caller's router then fails the calls that were at
// the other router. It knows where each call is, because an owner sends wire.Routed before it forwards a call. If the links
// between an owner and a callee's router break, both report it, and the caller's router fails the calls that have not
// arrived (lost.go). In the other direction, a callee's router regularly asks which of its invocations have ended for their
// callers, and so repairs a lost cancellation (orphans.go).
//
// # Backpressure
//
// The reader of a link never waits for a client. A call for a busy callee is refused, and then waits until the callee's
// router has reserved capacity for it. A progressive call sends each piece only after the previous piece was acknowledged
// (progress.go). Progressive results have a flow-control window, in bytes (results.go). A call waits while its link is full for
// frames of its size (wire.FullFor), so large calls cannot keep small ones off a link.
//
// # Adding a property of a call
//
// The dealer reads the options of a CALL into a [Call] (dealer/caller_options.go). The rest is in record.go: newRecord
// copies the fields that must survive a wait or a refusal, and newWaitState sets the fields that order waiting calls
// (compare and Class in waiting/call.go). A property that restricts the callees also affects choose.go. A property needs a
// field in package wire only if another router must know it. An idempotent call that was lost gets a new record, from a copy
// made by Call.CopyForRetry and routing.rebuildCall, which are in record.go too. TestEveryFieldOfACallSurvives fails if one
// of these functions omits a field. It does not check newWaitState.
//
// A new rule for selecting callees belongs in registry/selection.go, and in choose.go of this package. A new kind of frame
// needs a type in package wire and a case in receive.go. A call that does not wait must cost no further allocation
// (TestAllocationsOfACallThatDoesNotWait).
//
// # Locks
//
// A goroutine takes locks in this order, and may leave any out:
//
//  1. orphanChecks.mu or invocationIndex.building
//  2. realmQueues.mu, of one realm; the reader of a link only tries it
//  3. Router.sendLocks
//  4. Procedure.RotationMu, of one procedure; it is released before the write (rotation.go)
//  5. arbiters.mu, then arbiter.mu, then instanceLimit.mu
//  6. the locks of package ordering
//  7. the locks of the dealer, in the methods of [Callee] and [Caller]
//
// No lock is taken while any other mutex of this package is held. A step of package control never takes the locks in points
// 1 to 3.
package calls
