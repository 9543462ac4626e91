package control

import "github.com/wamp-operator/wamp-operator/router/internal/failover/election"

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

type leaseAck election.LeaseAck

func (*voteRequest) kind() MessageKind { return kindVoteRequest }

func (*vote) kind() MessageKind { return kindVote }

func (*electionUpdate) kind() MessageKind { return kindElectionUpdate }

func (*leaseAck) kind() MessageKind { return kindLeaseAck }

// electionMessage converts a message of package election to a control Message.
func electionMessage(message election.Message) Message {
	switch message := message.(type) {
	case *election.VoteRequest:
		return encodeRequest(message)
	case *election.Vote:
		return &vote{Request: *encodeRequest(&message.Request), Granted: message.Granted, CountsTowardMajority: message.Binding, LastEndedTerm: message.Ended}
	case *election.News:
		return (*electionUpdate)(message)
	}
	return (*leaseAck)(message.(*election.LeaseAck))
}

func encodeRequest(r *election.VoteRequest) *voteRequest {
	return &voteRequest{Procedure: procedureRef{name: r.Election}, Stamp: r.Stamp, Term: r.Term}
}

func decodeRequest(r *voteRequest) *election.VoteRequest {
	return &election.VoteRequest{Election: r.Procedure.name, Stamp: r.Stamp, Term: r.Term}
}

func (m *Machine) onVote(from *Peer, v *vote) {
	m.election.Receive(from.Member, &election.Vote{Request: *decodeRequest(&v.Request), Granted: v.Granted, Binding: v.CountsTowardMajority, Ended: v.LastEndedTerm})
}
