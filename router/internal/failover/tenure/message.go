package tenure

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// VoteRequest asks a router to vote for making one of the sender's sessions the active callee in Term. Stamp is the sequence
// number that identifies the session's registration.
type VoteRequest struct {
	Election    Key
	Stamp, Term uint64
}

// Vote answers a VoteRequest. Binding is true if the vote counts toward a majority. Ended is the largest term that the
// sender knows to have ended. Each new connection between routers begins with a Vote that sets only Ended, so that this
// knowledge outlives the sender.
type Vote struct {
	Request          VoteRequest
	Granted, Binding bool
	Ended            uint64
}

// LatestTerm precedes the vote on a claim that has a StateProcedure. Claim is the claim's term, and Latest the latest term in
// which the sender knows that procedure to have had a holder.
type LatestTerm struct {
	CandidateID
	Claim, Latest uint64
}

// LeaseUpdate announces to another router that a lease was taken, renewed or released. Term and Serial order these changes
// within an election.
type LeaseUpdate struct {
	CandidateID
	Term, Serial uint64
	// Remaining is the time until the lease expires, or 0 if it was released. Scope holds the procedures that the lease
	// covers. It is omitted from a renewal if the receiver already knows them.
	Remaining time.Duration
	Scope     Scope
	// Confirm is true if the receiver should answer with a LeaseAck.
	Confirm bool
	// Token is the secret with which the process that has the lease can release it from another session, or "".
	Token string
}

// LeaseAck tells a router that the sender has stored its lease renewal. The names of its fields are part of the protocol.
type LeaseAck struct {
	Election Key
	Session  wamp.ID
	Serial   uint64
}
