// Package calls takes a call from its caller to one callee, on any router, and brings back exactly one answer.
//
// A [Router] has three roles: it acts for the callers here, as the owner of some procedures, and for the callees
// here. It reads the registry and never waits for a step of control. It has no goroutine: its code runs on the
// reader of a client or a link, or from a timer.
//
// The five invocation policies are in router/cluster/registry/policies.go. This package decides which router applies them.
//
// # Paths
//
// Every router has the same list of callees. So for most policies the caller's router chooses the callee
// (choose.go) and sends a wire.Call to the callee's router (deliver.go). A rotation and LeastBusy need one
// router that decides: the call goes to the owner as a wire.Deal (deal.go), and from there to the callee's router
// as a wire.Turn (turn.go). That router refuses a turn whose epoch is lower than one that it has promised, so a
// replaced owner chooses no callee. The wire.Answer always goes directly to the caller's router.
//
// # One record, one answer
//
// Only the caller's router keeps a record of a call (record.go), and at any time one holder has it: the goroutine
// that routes the call, a queue, the table of calls in flight (inflight.go), or a callee here. An answer, a
// refusal, a cancellation and the loss of a link all begin by taking the record from its holder. Only the first of
// them gets it, so a call has one final answer.
//
// A router that cannot deliver a call returns all of it in a wire.Refused. No callee has seen it then, so it can be
// sent to any other one. A call is delivered a second time only if its callee has declined it, or the dealer sends
// an idempotent call again. All of these go back into the queue through requeue.go.
//
// # Waiting
//
// A new call is sent at once unless it could overtake one that waits (Router.sendAtOnce). That fast path takes no
// lock of a realm, and allocates nothing at the caller's router. Any other call waits at its caller's router.
// Package waiting decides when it is sent, and in which order; queues.go and queued.go connect it with this
// package, and arbiters.go with the callees. Every attempt to send a call, with or without a wait, is
// Router.attempt. The copy of a waiting call counts for the budget of its caller (memory.go).
//
// # Order
//
// Links keep the order of calls on one path. Package ordering keeps it across paths, and package waiting for calls
// that wait or were refused (recall.go).
//
// # Lost frames
//
// Frames are lost only when links break, and both ends learn of that. The caller's router then answers the calls
// that the other one had. It knows which those are, because an owner sends wire.Routed ahead of each turn. If the
// links between an owner and a callee's router break, both report it, and the caller's router answers the calls
// that have not arrived (lost.go). In the other direction, a callee's router regularly asks which of its
// invocations are over, and so repairs a lost cancellation (audit.go).
//
// # Backpressure
//
// The reader of a link never waits for a client. A call for a full callee is refused, and then waits for a credit. A
// progressive call sends a piece when the previous one was taken (progress.go). Progressive results have a window
// of bytes (results.go).
//
// # Adding a property of a call
//
// The dealer reads the options of a CALL into a [Call] (dealer/caller_options.go). The rest is in record.go: newRecord
// copies what must survive a wait or a refusal, and newWaitState passes on what decides the order of waiting calls
// (compare and Class in waiting/call.go). A property that restricts the callees also concerns choose.go. A property
// needs a field in package wire only if another router must know it. An idempotent call that was lost gets a new
// record, from a copy that Call.CopyForRetry and routing.rebuildCall make; these are in record.go too.
// TestEveryFieldOfACallSurvives fails if one of them lacks a field. It does not check newWaitState.
//
// A rule of selection belongs in registry/selection.go, and in choose.go of this package.
// A new kind of frame needs its type in package
// wire and a case in receive.go. The released interfaces in contract.go cannot change, so a new question to the dealer
// goes into package contract, with a default in adapters.go. A call that does not wait must cost no further allocation
// (TestAllocationsOfACallThatDoesNotWait).
//
// # Locks
//
// A goroutine takes locks in this order, and may leave any out:
//
//  1. audits.mu or invocationIndex.building
//  2. realmQueues.mu, of one realm; the reader of a link only tries it
//  3. Router.sending
//  4. Procedure.RotationMu, of one procedure; it is released before the write (rotation.go)
//  5. arbiters.mu, then arbiter.mu, then instance.mu
//  6. the locks of package ordering
//  7. the locks of the dealer, in the methods of [Callee] and [Caller]
//
// All others are leaves. A step of control takes none of the first three.
package calls
