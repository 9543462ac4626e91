package control

import (
	"github.com/wamp-operator/wamp-operator/router/internal/failover/election"
	"github.com/wamp-operator/wamp-operator/router/internal/failover/tenure"
)

// The following types are the wire formats of the messages of package election, which documents them.

type voteRequest struct {
	_         struct{} `cbor:",toarray"`
	Procedure procedureRef
	Stamp     uint64
	Term      uint64
}

type vote struct {
	_                             struct{} `cbor:",toarray"`
	Request                       voteRequest
	Granted, CountsTowardMajority bool
	LastEndedTerm                 uint64
}

type electionUpdate election.News

type leaseAck tenure.LeaseAck

func (*voteRequest) kind() MessageKind { return kindVoteRequest }

func (*vote) kind() MessageKind { return kindVote }

func (*electionUpdate) kind() MessageKind { return kindElectionUpdate }

func (*leaseAck) kind() MessageKind { return kindLeaseAck }

// electionMessage converts a message of package election to a control Message.
func electionMessage(message election.Message) Message {
	switch message := message.(type) {
	case *tenure.VoteRequest:
		return encodeRequest(message)
	case *tenure.Vote:
		return &vote{Request: *encodeRequest(&message.Request), Granted: message.Granted, CountsTowardMajority: message.Binding, LastEndedTerm: message.Ended}
	case *election.News:
		return (*electionUpdate)(message)
	}
	return (*leaseAck)(message.(*tenure.LeaseAck))
}

func encodeRequest(r *tenure.VoteRequest) *voteRequest {
	return &voteRequest{Procedure: procedureRef{name: r.Election}, Stamp: r.Stamp, Term: r.Term}
}

func decodeRequest(r *voteRequest) *tenure.VoteRequest {
	return &tenure.VoteRequest{Election: r.Procedure.name, Stamp: r.Stamp, Term: r.Term}
}

func (f *Failover) onVote(from *Peer, v *vote) {
	f.election.Receive(from.Member, &tenure.Vote{Request: *decodeRequest(&v.Request), Granted: v.Granted, Binding: v.CountsTowardMajority, Ended: v.LastEndedTerm})
}
