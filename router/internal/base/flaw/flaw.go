// Package flaw lets tests plant a defect, by switching off one mechanism at a time. The tests show that generated load then
// violates a guarantee, and that package judge reports the violation.
//
// Flaws exist only with the build tag "flaws". Without it, [Is] and [Flaw.Is] always return false, and the compiler removes
// the defective branches. A flaw of the control protocol applies to one router, which stores it in its registry and checks
// it with [Flaw.Is]. A flaw of the call path applies to the whole process: [Set] selects it, and the code checks it with
// [Is].
package flaw

// Flaw identifies a defect that a test can plant.
type Flaw uint8

// Is reports whether f is other, and flaws are compiled in.
func (f Flaw) Is(other Flaw) bool { return built && f == other }

// The flaws, by mechanism. The comments describe the flawed behavior.
const (
	None Flaw = iota

	// Defects in the control protocol. Package registry has released these numeric values, so new flaws must come after
	// them.
	NoFence          // a replaced slot owner can still choose callees and accept registrations
	RotationReset    // a new owner restarts the rotation
	NoPull           // a missed update of another router's list is not fetched
	NoRejoin         // addresses of lost members are not tried again
	ReusedName       // a restarted member keeps its old name
	NoAcks           // REGISTERED does not wait for the other replicas
	NoLease          // a slot owner in the minority continues to choose callees and to accept registrations
	NoRevocation     // two callees of a procedure with policy single both stay after a split has healed
	NoWitness        // a member is declared lost although another member has a link to it
	NoOwnershipCheck // an owner that was paused continues without checking that it still is the owner
	FoundAlone       // a replica serves after ten seconds with the replicas that it found
	NoMarks          // calls that take different paths may overtake each other
	NoReadmission    // an ejected callee never gets calls again
	SecretEjection   // the other members do not apply ejections
	EndlessTerm      // the callee of an exclusive procedure keeps its term without a majority
	BlindVote        // members vote for a callee while another one may hold the procedure
	SplitService     // each procedure of a service has its own election
	IgnoredLease     // a callee becomes active while the lease of another one lasts

	// Defects in the choice of a callee.
	StuckRotation // a rotation does not advance

	// Defects in the queues of waiting calls.
	NoHold       // a call without a callee fails at once
	QueueBypass  // a new call is sent although others wait
	LostPosition // a call that another router has refused goes to the end of its queue
	SharedLane   // a waiting call with a key goes to whichever callee becomes free

	// Defects in sharing a busy callee among the callers' routers.
	UnfairArbiter // the newest credit request is served first
	NoRenewal     // a credit request is not repeated

	// Defects in keeping the order of calls after one is refused.
	NoBars       // calls that follow a refused call are delivered ahead of it
	NoRecall     // after a refusal, a queue sends again without waiting for its calls in flight
	NoFormerPath // calls take a new path while earlier calls may still be refused on the old path
	NoBind       // a call that was refused because its callee's connection was full goes to another callee

	// Defects in the order of calls across procedures.
	NoChains    // a call overtakes an earlier call to another procedure of the same callee
	NoGathering // a pattern's queue sends calls before it has collected the calls queued under their own URIs

	// Defects in the queue at a callee.
	EarlyInvocation // an INVOCATION does not wait for REGISTERED

	// Defects in handling lost calls and cancellations.
	NoLostAnswers  // calls that were lost with a link get no answer
	NoAudit        // a callee keeps the invocations of callers that are gone
	NoRemoteCancel // a cancellation does not reach another router

	// Defects in retrying calls.
	NoResend  // a lost idempotent call fails
	NoReroute // a call that a callee has declined fails

	// Defects in a session's inbox and in memory accounting.
	NoInbox         // a call does not wait for its session's earlier requests, such as a REGISTER
	UnboundedMemory // a waiting call is copied although its budget is used up
	LeakedMemory    // the memory of a waiting call is not returned

	// Defects in the election. The state-space search in package election must find each of them.
	RequestStays      // a waiting lease request stays in an election that its procedure has left
	RegroupAtOnce     // a holder begins a new term without waiting for its open calls
	NoOverlap         // two elections that share a procedure can both have a holder or a lease
	NoLeaseForwarding // a voter does not send the leases that it knows
	UnconfirmedLease  // a renewal is answered before a majority knows it
	OldTerm           // a candidate can win with a term that is not above all ended terms
	ForgottenLease    // a router that has just started assumes that it knows all leases
	HalfIsMajority    // half of the routers count as a majority
	EarlyVote         // the vote of a router that has just started counts towards a majority
	NoSuspension      // a term ends as soon as the confirmations of its voters are late

	// The state-space search in package tenure must find these defects.
	VoteWhileSuspended   // a new vote counts for a holder that has lost its majority
	ShrinkWhileSuspended // a holder that has lost its majority can regain it because the cluster shrinks

	// The simulation of cluster scaling must find this defect.
	EarlyLinkCheck // the answer to a link check overtakes the announcement of a larger cluster size
)
