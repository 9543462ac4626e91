package control

import (
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/internal/standing"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
)

// A claim is a record in phase Claiming. A member votes for it only if it has that record, and no other that
// claims or holds the procedure. It keeps the record until the callee's replica withdraws it, or until
// LeaseExpiry after their links broke. So the record is the memory of the vote, and two callees never have the
// votes of a majority at the same time.

// voteWait is how long a claim waits for votes beyond those that it needs.
const voteWait = 2 * AckTimeout

// voteRequest asks for a vote. It is sent behind the record that it is about.
type voteRequest struct {
	_         struct{} `cbor:",toarray"`
	Procedure procedureRef
	Stamp     uint64
	Term      uint64
}

// vote answers a voteRequest, behind all earlier changes of the sender's list. Binding reports that the vote
// counts for the majority of an exclusive procedure. Ended is the largest term that the sender knows to have ended. A
// vote with only that field follows each greeting, so that terms outlive the members that saw them.
type vote struct {
	_                struct{} `cbor:",toarray"`
	Request          voteRequest
	Granted, Binding bool
	Ended            uint64
}

func (*voteRequest) kind() MessageKind { return kindVoteRequest }

func (*vote) kind() MessageKind { return kindVote }

// ballot has the votes for one term.
type ballot struct {
	asked   []registry.Vote // members that were asked and have not refused
	granted []registry.Vote // including those that are not binding yet
	binding []registry.Vote // shared with the callee's entry, so it is replaced and not modified
	since   time.Time       // when the term was chosen
	askAt   time.Time       // when to ask those again that refused
	stale   bool            // a member has seen a later term end
	// inherited reports that the callee has the term already, in a procedure that is joining the service.
	inherited bool
}

func (p *Peer) vote() registry.Vote { return registry.Vote{Member: p.Member, Links: p.linkCount} }

// needsMajority reports whether the callees of a list deliver only with the votes of a majority.
func (m *Machine) needsMajority(v *registry.CalleeList) bool {
	return v.Exclusive && m.Table.Quorum.Load() != 0
}

// claimTerm starts a claim with a new term. Terms follow the clock, so that they still grow after the loss of
// all members.
func (m *Machine) claimTerm(c *callee) {
	if term := m.inheritedTerm(c); term != 0 {
		c.next.Phase = standing.Claiming
		c.next.Term = term
		c.ballot = ballot{since: m.Now, inherited: true}
		return
	}
	m.failover.maxTerm = max(m.failover.maxTerm+1, uint64(m.Now.UnixMicro()))
	c.next.Phase, c.next.Term, c.ballot = standing.Claiming, m.failover.maxTerm, ballot{since: m.Now}
}

// noteTerms records that the term of a record changed. Either may be 0.
func (m *Machine) noteTerms(before, after uint64) {
	f := &m.failover
	if before != after {
		f.endedTerm, f.maxTerm = max(f.endedTerm, before), max(f.maxTerm, before, after)
	}
}

// requestVotes asks the reachable members for the votes that a callee lacks. It reports whether one of them may
// still object.
func (m *Machine) requestVotes(c *callee) (missing bool) {
	for _, p := range m.Peers {
		granted := slices.Contains(c.granted, p.vote())
		if !p.Up.Load() || granted && (!m.needsMajority(c.list) || slices.Contains(c.binding, p.vote())) {
			continue
		}
		missing = missing || !granted
		m.again(c)
		if !slices.Contains(c.asked, p.vote()) && !m.Now.Before(c.askAt) {
			c.asked = append(c.asked, p.vote())
			m.FlushOwn()
			m.sendAfterTransfer(p, &voteRequest{Procedure: procedureRef{name: c.p.Key}.to(p), Stamp: c.entry.Stamp, Term: c.next.Term})
		}
	}
	return missing
}

// countVotes activates a callee whose claim has the votes.
func (m *Machine) countVotes(c *callee) {
	m.again(c)
	if m.leasedToOther(c) {
		m.giveWay(c)
		c.phaseSince = m.Now // the wait for votes begins when the lease has ended
		return
	}
	if c.stale || c.next.Term < c.watch.largestTerm || !c.inherited && m.inheritedTerm(c) != 0 {
		m.claimTerm(c)
		return
	}
	if m.awaitsOwnProcedure(c) || m.leasedInFormerTerm(c) {
		c.phaseSince = m.Now
		return
	}
	missing := m.requestVotes(c)
	contested := m.contested(c.list, c.entry)
	if m.contestedByMove(c.p.Key, c.entry) {
		contested = true
		m.giveWay(c)
	}
	if (missing || contested || m.relinking(c.list)) && m.Now.Sub(c.phaseSince) < voteWait {
		return
	}
	switch {
	case !m.needsMajority(c.list):
		c.next.Phase = standing.Active
	case contested || m.mayHavePromised() || !m.claimKnowsLeases(c) || !m.Table.Backed(c.binding, m.Now):
	case m.Now.Sub(c.since) >= LeaseExpiry: // a voter may have restarted since, and forgotten a later term
		m.claimTerm(c)
	default:
		c.next.Phase = standing.Active
	}
}

// renewVotes asks members with new links to back the holder. It reports false if the holder has lost its term.
func (m *Machine) renewVotes(c *callee) bool {
	if !m.needsMajority(c.list) {
		return true
	}
	if !m.Table.Backed(c.binding, m.Now) {
		return false
	}
	m.requestVotes(c)
	return true
}

// contested reports whether this member lists another callee than e that claims or holds the procedure.
func (m *Machine) contested(v *registry.CalleeList, e *registry.Entry) bool {
	if m.Table.Flaw.Is(registry.FlawBlindVote) {
		return false
	}
	strict := m.needsMajority(v)
	return v.FindTenured(func(o *registry.Entry) bool {
		phase := o.Standing().Phase
		return o != e && (phase == standing.Claiming || phase.Holds()) && (strict || o.Member.Up.Load())
	}) != nil
}

// claimed returns the callee of a member that a request is about, or nil.
func (m *Machine) claimed(who *registry.Member, r *voteRequest) (*registry.Procedure, *registry.Entry) {
	p, ok := m.findProcedure(r.Procedure)
	if !ok {
		return nil, nil
	}
	return p, p.Callees().Find(func(e *registry.Entry) bool {
		return e.Member == who && e.Stamp == r.Stamp && e.Standing().Term == r.Term
	})
}

func (m *Machine) onVoteRequest(from *Peer, r *voteRequest) {
	answer := &vote{Request: *r, Ended: m.failover.endedTerm}
	if p, e := m.claimed(from.Member, r); e != nil {
		answer.Granted = !m.contested(p.Callees(), e) && !m.contestedByMove(p.Key, e)
		knowsLeases := e.Standing().Phase.Holds() || !m.mayHaveForgottenLease(p.Key)
		answer.Binding = m.needsMajority(p.Callees()) && !m.mayHavePromised() && knowsLeases
		if old := p.Callees().LastReleased(); old != nil {
			answer.Ended = max(answer.Ended, old.Standing().Term)
		}
		m.forwardLeases(from, p.Key.Realm)
	}
	m.FlushOwn()
	m.sendAfterTransfer(from, answer)
}

func (m *Machine) onVote(from *Peer, v *vote) {
	m.noteTerms(v.Ended, 0)
	p, e := m.claimed(m.Self, &v.Request)
	if e == nil {
		return
	}
	r := p.Record(e)
	c := m.wake(p, e)
	c.asked = slices.DeleteFunc(c.asked, func(o registry.Vote) bool { return o.Member == from.Member })
	strict := m.needsMajority(c.list)
	c.stale = c.stale || strict && !c.inherited && v.Ended >= c.next.Term
	if v.Granted {
		c.granted = withVote(c.granted, from)
	}
	// A holder that has lost its majority may have been replaced, so later votes must not restore its term.
	if !v.Granted || strict && (!v.Binding || c.next.Phase != standing.Claiming && !m.Table.Backed(c.binding, m.Now)) {
		c.askAt = m.Now.Add(askPause)
		return
	}
	if strict {
		c.binding = withVote(c.binding, from)
		m.updateRecord(m.Self, &r)
	}
}

// withVote returns a copy of votes with that of a member, and without those that have lapsed for good.
func withVote(votes []registry.Vote, p *Peer) []registry.Vote {
	lapsed := func(v registry.Vote) bool { return v.Member.ID == p.ID || v.Member.Dropped.Load() }
	return append(slices.DeleteFunc(slices.Clone(votes), lapsed), p.vote())
}
