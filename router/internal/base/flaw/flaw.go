// Package flaw switches off one mechanism at a time. Tests use that to show that generated load breaks a promise
// without the mechanism, and that the judge reports it.
//
// Flaws exist only with the build tag "flaws". Without it [Is] and [Flaw.Is] are constantly false, and the compiler
// removes the flawed branches. A flaw of the control protocol belongs to one router, which keeps it in its registry and
// asks [Flaw.Is]. A flaw of the call path applies to the whole process: [Set] selects it, and the code asks [Is].
package flaw

// Flaw names a mechanism that is switched off.
type Flaw uint8

// Is reports whether f is other, and flaws are compiled in.
func (f Flaw) Is(other Flaw) bool { return built && f == other }

// The flaws, by mechanism. The comments describe the flawed behavior.
const (
	None Flaw = iota

	// The control protocol. Package registry has released these values, so new flaws come after them.
	NoFence          // turns and grants of replaced owners are accepted
	RotationReset    // a new owner restarts the rotation
	NoPull           // a gap in a list is not repaired
	NoRejoin         // addresses of lost members are not tried again
	ReusedName       // a restarted member keeps its old name
	NoAcks           // REGISTERED does not wait for the other replicas
	NoLease          // an owner in the minority continues to deal turns and to grant registrations
	NoRevocation     // two callees of a procedure with policy single both stay after a split has healed
	NoWitness        // a member is given up although another one has a link to it
	NoOwnershipCheck // an owner that was paused continues without checking that it still is the owner
	FoundAlone       // a replica serves after ten seconds with the replicas that it found
	NoMarks          // calls that take different paths may overtake each other
	NoReadmission    // an ejected callee never gets calls again
	SecretEjection   // the other members do not apply ejections
	EndlessTerm      // the callee of an exclusive procedure keeps its term without a majority
	BlindVote        // members vote for a callee while another one may hold the procedure
	SplitService     // each procedure of a service has its own election
	IgnoredLease     // a callee becomes active while the lease of another one lasts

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

	// These are flaws of the election. Its search must find each.
	RequestStays      // a waiting lease request stays in an election that its procedure has left
	RegroupAtOnce     // a regrouping does not wait for open calls
	NoOverlap         // tenures and leases exclude each other only within one election
	NoLeaseForwarding // a voter does not send the leases that it knows
	UnconfirmedLease  // a renewal is answered before a majority knows it
	OldTerm           // a claim keeps a term that is not above all that have ended
	ForgottenLease    // a router that has just started assumes that it knows all leases
	HalfIsMajority    // half of the routers count as a majority
	EarlyVote         // the vote of a router that has just started counts towards a majority
	NoSuspension      // a term ends as soon as the confirmations of its voters are late

	// The search of package tenure must find these flaws.
	VoteWhileSuspended   // a new vote counts for a holder that no majority backs
	ShrinkWhileSuspended // a smaller number of routers applies to a holder that no majority backs

	// The simulation of changes of size must find this flaw.
	EarlyLinkCheck // the answer to a link check overtakes the announcement of a larger size
)
