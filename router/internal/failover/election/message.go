package election

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/failover/tenure"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Message is an election message between routers: a *VoteRequest, *Vote, *News or *LeaseAck. Unless the connection breaks,
// messages arrive in order, and after the sender's earlier registration changes.
type Message any

// Envelope is a message with its receiver.
type Envelope struct {
	To      *registry.Member
	Message Message
}

// News is a message between routers with the election state that belongs to no registration: the lease, the largest term,
// and the take-over positions of disconnected instances. The names of its fields are part of the protocol.
type News struct {
	Election Key
	// LargestTerm is the largest term in which the election has had an active callee. Places holds the take-over positions
	// of disconnected instances. Both are sent to a newly connected router, and LargestTerm also by reportSupersededTerm.
	LargestTerm uint64
	Places      []RememberedPosition `cbor:",omitempty"`
	// Replicas is the cluster size that the sender assumes; see control/quorum.go.
	Replicas int `cbor:",omitempty"`
	// Claim, unless it is 0, makes the message a tenure.LatestTerm for the claim of Session.
	Claim, LatestTerm uint64 `cbor:",omitempty"`
	// The remaining fields announce that a lease was taken, renewed or released; see tenure.LeaseUpdate. Serial is 0 if the
	// message has no lease.
	Session      wamp.ID
	Term, Serial uint64
	Remaining    time.Duration
	Scope        Scope
	Confirm      bool
	Token        string `cbor:",omitempty"`
}

func newsOf(l *tenure.LeaseUpdate) *News {
	return &News{
		Election: l.Election, Session: l.Session, Term: l.Term, Serial: l.Serial,
		Remaining: l.Remaining, Scope: l.Scope, Confirm: l.Confirm, Token: l.Token,
	}
}

func (n *News) lease() *tenure.LeaseUpdate {
	return &tenure.LeaseUpdate{
		Election: n.Election, Session: n.Session, Term: n.Term, Serial: n.Serial,
		Remaining: n.Remaining, Scope: n.Scope, Confirm: n.Confirm, Token: n.Token,
	}
}

// Receive handles a message of another router.
func (m *Machine) Receive(from *registry.Member, message Message) {
	switch message := message.(type) {
	case *tenure.VoteRequest:
		m.ledger.OnVoteRequest(from, message)
	case *tenure.Vote:
		m.onVote(from, message)
	case *News:
		m.onNews(from, message)
	case *tenure.LeaseAck:
		m.onLeaseAck(from, message)
	}
}

// InitialSyncMessages returns the messages that bring a newly connected router up to date on terms, leases and the take-over positions
// of disconnected instances. They must be sent ahead of this router's list of registrations.
func (m *Machine) InitialSyncMessages() (messages []Message) {
	if m.ledger.EndedTerm() != 0 {
		messages = append(messages, &tenure.Vote{Ended: m.ledger.EndedTerm()})
	}
	all := map[Key]*News{}
	for _, l := range m.ledger.Leases() {
		all[l.Election] = newsOf(l)
	}
	for key, el := range m.elections {
		if m.ledger.LargestTerm(key) == 0 {
			continue
		}
		if all[key] == nil {
			all[key] = &News{Election: key}
		}
		all[key].LargestTerm = m.ledger.LargestTerm(key)
		all[key].Places = m.positionsOf(el)
	}
	for _, key := range sortedKeys(all) {
		messages = append(messages, all[key])
	}
	return messages
}

// termReport identifies a message of reportSupersededTerm. It need not be repeated, because a new link begins with the largest term.
type termReport struct {
	to   *registry.Member
	term uint64
}

// reportSupersededTerm sends an election's largest term to the router of the active instance, if that term has ended and the
// instance has a smaller one. That router may never have seen the term: it can end before a new link has carried its record, or
// its router can be lost first. The instance would then keep a term that a fenced database refuses.
func (m *Machine) reportSupersededTerm(el *election, list *registry.CalleeList) {
	if m.members.RegistrationsPending {
		return // the missing list may show that the term goes on
	}
	largest := m.ledger.LargestTerm(el.key)
	holder := list.FindTenured(func(e *registry.Entry) bool {
		s := e.Standing()
		return s.Phase.Holds() && s.Term != 0 && s.Term < largest && e.Member != m.self && e.Member.Connected.Load()
	})
	if holder == nil || list.FindTenured(func(e *registry.Entry) bool { return e.Standing().Term >= largest }) != nil {
		return
	}
	report := termReport{to: holder.Member, term: largest}
	if report != el.lastTermReport {
		el.lastTermReport = report
		m.Out.Messages = append(m.Out.Messages, Envelope{To: holder.Member, Message: &News{Election: el.key, LargestTerm: largest}})
	}
}

func (m *Machine) onNews(from *registry.Member, news *News) {
	if news.LargestTerm != 0 {
		el := m.election(news.Election)
		m.ledger.NoteLargestTerm(el.key, news.LargestTerm)
		for _, p := range news.Places {
			m.rememberPosition(el, p)
		}
		m.enqueue(el)
	}
	if news.Claim != 0 {
		claimant := tenure.CandidateID{Election: news.Election, Session: news.Session}
		m.ledger.OnLatestTerm(&tenure.LatestTerm{CandidateID: claimant, Claim: news.Claim, Latest: news.LatestTerm})
	}
	if news.Serial != 0 {
		m.ledger.OnLeaseUpdate(from, news.lease())
	}
}
