package control

import (
	"github.com/wamp-operator/wamp-operator/router/cluster/internal/election"
)

// These are the messages of package election as they are encoded. That package describes them.

type voteRequest struct {
	_         struct{} `cbor:",toarray"`
	Procedure procedureRef
	Stamp     uint64
	Term      uint64
}

type vote struct {
	_                struct{} `cbor:",toarray"`
	Request          voteRequest
	Granted, Binding bool
	Ended            uint64
}

type electionNews election.News

type leaseAck election.LeaseAck

func (*voteRequest) kind() MessageKind { return kindVoteRequest }

func (*vote) kind() MessageKind { return kindVote }

func (*electionNews) kind() MessageKind { return kindElectionNews }

func (*leaseAck) kind() MessageKind { return kindLeaseAck }

// electionMessage returns a message of the election in the form that a member can decode.
func electionMessage(to *Peer, message election.Message) Message {
	switch message := message.(type) {
	case *election.VoteRequest:
		return encodeRequest(to, message)
	case *election.Vote:
		return &vote{Request: *encodeRequest(to, &message.Request), Granted: message.Granted, Binding: message.Binding, Ended: message.Ended}
	case *election.News:
		return (*electionNews)(message)
	}
	return (*leaseAck)(message.(*election.LeaseAck))
}

func encodeRequest(to *Peer, r *election.VoteRequest) *voteRequest {
	return &voteRequest{Procedure: procedureRef{name: r.Election}.to(to), Stamp: r.Stamp, Term: r.Term}
}

func (m *Machine) decodeRequest(r *voteRequest) *election.VoteRequest {
	key := r.Procedure.name
	p, ok := m.findProcedure(r.Procedure)
	if ok {
		key = p.Key
	}
	return &election.VoteRequest{Election: key, Stamp: r.Stamp, Term: r.Term}
}

func (m *Machine) onVote(from *Peer, v *vote) {
	m.election.Receive(from.Member, &election.Vote{Request: *m.decodeRequest(&v.Request), Granted: v.Granted, Binding: v.Binding, Ended: v.Ended})
}
