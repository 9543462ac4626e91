// Package flaw switches off one mechanism of the call path at a time. Tests use that to show that generated load
// breaks a promise without the mechanism, and that the judge reports it.
//
// Flaws exist only with the build tag "flaws". Without it [Is] is constantly false, and the compiler removes the
// flawed branches. A flaw applies to the whole process. The flaws of the control protocol belong to one router, and
// are in registry.Flaw.
package flaw

// Flaw names a mechanism that is switched off.
type Flaw int32

// The flaws, by mechanism. The comments describe the flawed behavior.
const (
	None Flaw = iota

	// Choice of a callee.
	StuckRotation // a rotation does not advance

	// Queues, lanes and hold.
	NoHold       // a call without a callee fails at once
	QueueBypass  // a new call is sent although others wait
	LostPosition // a returned call goes to the end of its queue
	SharedLane   // a call with a key takes the room of any callee

	// Tickets, arbiters and credits.
	UnfairArbiter // the newest ticket gets the credit
	NoRenewal     // a ticket is not repeated

	// Bars, recalls and binding.
	NoBars       // calls behind a returned one are delivered
	NoRecall     // a queue does not wait for the calls in flight
	NoFormerPath // calls take a new path while earlier ones may be returned from the former one
	NoBind       // a call that a full connection returned goes to another callee

	// Order across procedures.
	NoChains    // a call passes an earlier one to another procedure of its callee
	NoGathering // the queue of a pattern sends before the queues of its URIs have handed over

	// The queue at a callee.
	EarlyInvocation // an INVOCATION does not wait for REGISTERED

	// Lost calls and cancellations.
	NoLostAnswers  // calls that were lost with a link get no answer
	NoAudit        // a callee keeps the invocations of callers that are gone
	NoRemoteCancel // a cancellation does not reach another router

	// Calls that are sent again.
	NoResend  // a lost idempotent call fails
	NoReroute // a call that a callee has declined fails

	// Inbox and memory.
	NoInbox         // a call does not wait for the earlier changes of its session
	UnboundedMemory // a waiting call is copied although its budget is used up
	LeakedMemory    // the memory of a waiting call is not returned
)
