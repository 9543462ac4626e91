// Package flaw selects a defect for a test, which then shows that its checks notice the defect.
//
// The product does not contain the defects. make test-flaws compiles them in from hack/flaws/flaws.txt, each behind a call of
// [Is], and runs the tests that have the build tag "flaws".
package flaw

// Flaw identifies a defect that a test can plant.
type Flaw uint8

// The defects that tests can plant, grouped by mechanism. Each comment describes the defective behavior.
const (
	None Flaw = iota

	// Defects in the control protocol.
	NoFence                 // defect: a router that no longer owns a procedure still chooses callees and accepts registrations
	RotationReset           // defect: a router that takes over a procedure restarts its round-robin rotation
	NoListFetch             // defect: a missed update of another router's list is not fetched
	NoRejoin                // defect: addresses of lost members are not tried again
	ReusedName              // defect: a restarted member keeps its old name
	NoAcks                  // defect: REGISTERED does not wait for the other replicas
	NoLease                 // defect: a router without a majority still chooses callees and accepts registrations
	NoRevocation            // defect: two callees of a procedure with policy single both stay after a split has healed
	LostDespiteLink         // defect: a member is declared lost although another member has a link to it
	NoOwnershipCheck        // defect: a router whose process was paused does not check that it still owns its procedures
	ServesBeforeDiscovery   // defect: a starting router serves at once, with whichever routers it has found
	NoCrossPathOrdering     // defect: calls that take different paths may overtake each other
	NoReadmission           // defect: an ejected callee never gets calls again
	EjectionNotReplicated   // defect: other routers keep using a callee that was ejected for failing
	EndlessTerm             // defect: the callee of an exclusive procedure keeps its term without a majority
	VoteDespiteActiveCallee // defect: members vote for a callee while another one may hold the procedure
	SplitService            // defect: each procedure of a service has its own election
	IgnoredLease            // defect: a callee becomes active while the lease of another one lasts

	// Defects of partitionPolicy Majority.
	ServesWithStaleLists // defect: a router that regains a majority serves its callees of single, although it lacks a list
	StarvedOwnerStops    // defect: a router chooses no callees while the confirmations of its heartbeats are late
	AwaitsExitedOwner    // defect: the rotations of a killed router move only when its majority has expired
	ReplacesLiveOwner    // defect: the rotations of a router move as soon as no router has a link to it
	TrustsResets         // defect: a router counts as exited if its connections were reset, and new ones are refused
	PoolStaysInMinority  // defect: a minority keeps the callees of roundrobin, whose calls it refuses

	// Defects in the choice of a callee.
	StuckRotation // defect: a rotation does not advance

	// Defects in the queues of waiting calls.
	NoHold            // defect: a call without a callee fails at once
	QueueBypass       // defect: a new call is sent although others wait
	LostPosition      // defect: a call that another router has refused goes to the end of its queue
	RoutingKeyIgnored // defect: a waiting call ignores its routing key, and goes to any free callee

	// Defects in sharing a busy callee among the callers' routers.
	UnfairArbiter          // defect: a busy callee's free capacity goes to the newest request, not the oldest
	NoCreditRequestRenewal // defect: a router does not repeat its request for a busy callee's capacity

	// Defects in keeping the order of calls after one is refused.
	OvertakesRefusedCall     // defect: calls that follow a refused call are delivered ahead of it
	ResendsWithCallsInFlight // defect: after a refusal, a queue sends again without waiting for its calls in flight
	EarlyPathSwitch          // defect: calls take a new path while earlier calls may still be refused on the old path
	ScattersParkedCalls      // defect: the calls that wait at a paused callee return one by one, and later calls pass them
	ReroutesOnFullConnection // defect: a call that was refused because its callee's connection was full goes to another callee

	// Defects in the order of calls across procedures.
	NoCrossProcedureOrdering // defect: a call overtakes an earlier call to another procedure of the same callee
	UnorderedAfterOutage     // defect: calls that have waited for a link leave procedure by procedure
	NoPatternQueueMerge      // defect: a pattern's queue sends calls before it has collected the calls queued under their own URIs

	// Defects in the queue at a callee.
	EarlyInvocation // defect: an INVOCATION does not wait for REGISTERED

	// Defects in handling lost calls and cancellations.
	NoLostAnswers            // defect: calls that were lost with a link get no answer
	KeepsOrphanedInvocations // defect: a callee keeps the invocations of callers that are gone
	NoRemoteCancel           // defect: a cancellation does not reach another router

	// Defects in retrying calls.
	NoResend  // defect: a lost idempotent call fails
	NoReroute // defect: a call that a callee has declined fails

	// Defects in a session's inbox and in memory accounting.
	NoSessionRequestOrdering // defect: a call does not wait for its session's earlier requests, such as a REGISTER
	UnboundedMemory          // defect: a waiting call is copied although its budget is used up
	LeakedMemory             // defect: the memory of a waiting call is not returned

	// Defects in the election. The state-space search in package election must find each of them.
	StaleLeaseRequest      // defect: a waiting lease request stays in an election that its procedure has left
	NewTermWithOpenCalls   // defect: an active callee begins a new term without waiting for its open calls
	NoElectionOverlapCheck // defect: two elections that share a procedure can both have an active callee or a lease
	NoLeaseForwarding      // defect: a voting router does not report the leases that it knows of
	UnconfirmedLease       // defect: a lease renewal is answered before a majority of routers has recorded it
	OldTerm                // defect: a candidate can win with a term that is not above all ended terms
	ForgottenLease         // defect: a router that has just started assumes that it knows all leases
	HalfIsMajority         // defect: half of the routers count as a majority
	EarlyVote              // defect: the vote of a router that has just started counts towards a majority
	NoSuspension           // defect: a callee stops being active as soon as the routers' confirmations are late

	// The state-space search in package tenure must find these defects.
	VoteWhileSuspended   // defect: a new vote counts for an active callee that has lost its majority
	ShrinkWhileSuspended // defect: an active callee that has lost its majority can regain it because the cluster shrinks

	// The simulation of cluster scaling must find this defect.
	EarlyLinkCheck // defect: the answer to a link check overtakes the announcement of a larger cluster size
)
