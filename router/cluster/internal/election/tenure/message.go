package tenure

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// VoteRequest asks for a vote for the tenure in a record.
type VoteRequest struct {
	Election    Key
	Stamp, Term uint64
}

// Vote answers a VoteRequest. Binding reports that it counts for a majority. Ended is the largest term that the sender
// knows to have ended. A vote with only that field begins each link, so that terms outlive the routers that saw them.
type Vote struct {
	Request          VoteRequest
	Granted, Binding bool
	Ended            uint64
}

// LeaseNews is a change of a lease. Term and Serial order the changes in an election.
type LeaseNews struct {
	Seat
	Term, Serial uint64
	// Remaining is 0 if the lease was released. Scope is empty in a renewal whose receiver has it.
	Remaining time.Duration
	Scope     Scope
	// Confirm asks for a LeaseAck.
	Confirm bool
}

// LeaseAck acknowledges a renewal. The names of its fields are part of the protocol.
type LeaseAck struct {
	Election Key
	Session  wamp.ID
	Serial   uint64
}
