package election

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Message is a *VoteRequest, *Vote, *News or *LeaseAck. Messages between two routers arrive in order, behind the changes
// of the sender's list, or the link breaks.
type Message interface{ isMessage() }

// Envelope is a message with its receiver.
type Envelope struct {
	To      *registry.Member
	Message Message
}

// VoteRequest asks for a vote for the tenure in a record.
type VoteRequest struct {
	Election    Key
	Stamp, Term uint64
}

// Vote answers a VoteRequest. Binding reports that it counts for a majority. Ended is the largest term that the sender
// knows to have ended. A vote with only that field follows each greeting, so that terms outlive the routers that saw them.
type Vote struct {
	Request          VoteRequest
	Granted, Binding bool
	Ended            uint64
}

// News has what the records do not say about an election. The names of its fields are part of the protocol.
type News struct {
	Election Key
	// LargestTerm and Places are sent on new links only.
	LargestTerm uint64
	Places      []RememberedPlace `cbor:",omitempty"`
	// Session, Term and Serial identify a change of the lease. Serial is 0 if there is no lease, and Remaining if it was
	// released. Scope is empty in a renewal whose receiver has it.
	Session      wamp.ID
	Term, Serial uint64
	Remaining    time.Duration
	Scope        Scope
	// Confirm asks for a LeaseAck.
	Confirm bool
}

// LeaseAck acknowledges a renewal. The names of its fields are part of the protocol.
type LeaseAck struct {
	Election Key
	Session  wamp.ID
	Serial   uint64
}

func (*VoteRequest) isMessage() {}
func (*Vote) isMessage()        {}
func (*News) isMessage()        {}
func (*LeaseAck) isMessage()    {}

// Receive handles a message of another router.
func (m *Machine) Receive(from *registry.Member, message Message) {
	switch message := message.(type) {
	case *VoteRequest:
		m.onVoteRequest(from, message)
	case *Vote:
		m.onVote(from, message)
	case *News:
		m.onNews(from, message)
	case *LeaseAck:
		m.onLeaseAck(from, message)
	}
}

// Greeting returns what a router with new links may have missed. It must be sent ahead of the list.
func (m *Machine) Greeting() (messages []Message) {
	if m.endedTerm != 0 {
		messages = append(messages, &Vote{Ended: m.endedTerm})
	}
	all := map[Key]*News{}
	for key, l := range m.leases.byElection {
		all[key] = m.newsOf(key, l, true)
	}
	for key, el := range m.elections {
		if el.largestTerm == 0 {
			continue
		}
		if all[key] == nil {
			all[key] = &News{Election: key}
		}
		all[key].LargestTerm = el.largestTerm
		all[key].Places = m.placesOf(el)
	}
	for _, key := range sortedKeys(all) {
		messages = append(messages, all[key])
	}
	return messages
}

func (m *Machine) onNews(from *registry.Member, news *News) {
	m.maxTerm = max(m.maxTerm, news.LargestTerm, news.Term)
	if news.LargestTerm != 0 {
		el := m.election(news.Election)
		el.largestTerm = max(el.largestTerm, news.LargestTerm)
		for _, p := range news.Places {
			m.rememberPlace(el, p)
		}
		m.enqueue(el)
	}
	if news.Serial != 0 {
		m.onLeaseNews(from, news)
	}
}
