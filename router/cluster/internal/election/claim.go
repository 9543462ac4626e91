package election

import (
	"cmp"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/internal/protocol"
	"github.com/wamp-operator/wamp-operator/router/cluster/internal/standing"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/base/flaw"
)

const (
	// voteWait is how long a claim waits for votes beyond those that it needs.
	voteWait = 2 * time.Second
	// backingLife is how long a confirmed heartbeat backs a holder, from its sending. It is unrelated to the lease of a job.
	backingLife = registry.LeaseDuration
	// VoteLife is how long a router keeps the records of another one, and so its votes for them, after their links broke.
	// It exceeds backingLife by a quarter, for clocks that differ in speed.
	VoteLife = backingLife * 5 / 4
	// minAskPause and maxAskPause bound the pause before a router that has refused its vote is asked again.
	minAskPause = 5 * time.Millisecond
	maxAskPause = 250 * time.Millisecond
	// successorWait is how long a record in phase HandedOver waits for its successor.
	successorWait = 5 * time.Second
	// cutOffMemory is how long a holder yields to others after its router has met them again. Their lists arrive within
	// that time.
	cutOffMemory = 3 * time.Second
)

// ballot has the votes for one term.
type ballot struct {
	asked   []registry.Vote // routers that were asked and have not answered
	granted []registry.Vote // including those that are not binding
	binding []registry.Vote // shared with the entry of the callee, so it is replaced and not modified
	// since is when the first vote was requested, or zero. askAt is when those that have refused are asked again.
	since, askAt time.Time
	// waited reports that the claim has waited for a tenure or a lease, so that its term may be outdated.
	waited bool
	// backed reports that the holder has had a majority in this term. If it loses that, the term is over.
	backed bool
}

func linkTo(peer *registry.Member) registry.Vote {
	return registry.Vote{Member: peer, Links: peer.LinkCount.Load()}
}

// Votes returns the binding votes of a candidate of this router, which its calls are checked against.
func (m *Machine) Votes(election Key, e *registry.Entry) []registry.Vote {
	el := m.elections[election]
	if el == nil || el.seats[e.Session] == nil {
		return nil
	}
	return el.seats[e.Session].binding
}

// counts reports whether a tenure is taken into account. Without the need for a majority, that of a router out of reach
// is not, so that each side of a split can go on.
func (t *tenure) counts(needsMajority bool) bool { return needsMajority || t.member.Up.Load() }

// mayClaim reports whether a candidate should claim its election, which has no holder.
func (m *Machine) mayClaim(c *candidate) bool {
	switch {
	case !c.entry.Eligible(), m.ServiceFor(c.key) != "", c.key.IsService() && c.declared == nil:
		return false
	case m.rosters[c.key][c.entry.Session].hasMisplaced(): // these records would get calls outside of the scope
		return false
	case c.former == nil && m.nextOf(c.list) != c.entry:
		return false
	}
	resumes := c.former != nil || c.next.Cause == standing.Recovered
	return !m.isPreceded(c, resumes, nil)
}

// isPreceded reports whether a tenure in another election, except in some territories, keeps a candidate from claiming. The
// candidate then waits for that tenure.
func (m *Machine) isPreceded(c *candidate, resumes bool, except []*territory) bool {
	for _, t := range m.overlapping(c.key, m.declaredScope(c.key)) {
		if slices.Contains(except, t) {
			continue
		}
		for _, other := range t.tenures {
			foreign := t.election != c.key && other.session != c.entry.Session
			if foreign && other.counts(m.needsMajority(c.list)) && other.precedes(c.entry, resumes) {
				waitFor(t, c)
				return true
			}
		}
	}
	return false
}

// precedes reports whether a tenure in another election keeps a candidate from claiming. A candidate that resumes a tenure
// claims all the same, to keep its turn.
func (t *tenure) precedes(e *registry.Entry, resumes bool) bool {
	if t.Phase != standing.Claiming {
		return !resumes
	}
	if resumes != (t.Cause == standing.Recovered) {
		return !resumes
	}
	return cmp.Or(cmp.Compare(t.place, e.Place()), cmp.Compare(t.session, e.Session)) < 0
}

// beginClaim gives a standby a tenure in phase Claiming.
func (m *Machine) beginClaim(c *candidate) {
	t := standing.Tenure{Scope: m.declaredScope(c.key), Horizon: max(m.host.Horizon(c.key), c.entry.Place(), c.entry.Stamp)}
	predecessor := c.list.Predecessor(c.entry)
	switch {
	case c.former != nil:
		t.Cause = standing.Recovered // it precedes other claims; see CalleeList.Next
		t.Pinned = c.former.Pinned
		t.Forced = c.former.Forced
		t.Horizon = c.former.Horizon
	case predecessor != nil && predecessor.Standing().Handover == standing.Returned:
		t.Cause = standing.Returned
		t.Pinned = predecessor.Standing().Pinned
		t.Forced = predecessor.Standing().Forced
		t.Horizon = predecessor.Standing().Horizon
	case predecessor != nil:
		t.Cause = predecessor.Standing().Handover
		t.Pinned = t.Cause == standing.Switchover
		// An edit may have made the successor incomplete after it was named. Routers of link protocol 6 do not say so.
		isOlder := predecessor.Member != m.self && predecessor.Member.Protocol.Load() < protocol.Scopes
		t.Forced = t.Pinned && c.next.Incomplete && (predecessor.Standing().Forced || isOlder)
	default:
		t.Cause = m.host.Cause(c.key, c.list, c.entry)
		if t.Cause == standing.Recovered {
			t.Cause = standing.Registered
		}
	}
	if t.Cause == standing.Registered {
		t.Horizon = c.entry.Place()
	}
	c.cause = t.Cause
	c.claimedAt = noTime
	if c.former != nil {
		c.cause = cmp.Or(c.former.Cause, standing.Registered)
	}
	c.next.Tenure = t
	m.claimTerm(c)
}

// claimTerm starts the claim anew, with a new term. Terms follow the clock, so that they still grow after the loss of all
// routers.
func (m *Machine) claimTerm(c *candidate) {
	m.maxTerm = max(m.maxTerm+1, uint64(m.now.UnixMicro()))
	c.next.Term = m.maxTerm
	c.ballot = ballot{}
	m.enter(c, Claiming)
}

// countVotes activates a candidate whose claim has the votes.
func (m *Machine) countVotes(c *candidate) {
	own := m.tenureOf(c.key, c.entry)
	strict := m.needsMajority(c.list)
	occupied := m.occupied(own, strict)
	if occupied != nil {
		c.waited = true
		c.claimedAt = noTime
		waitFor(occupied, c)
		return
	}
	if c.waited || c.next.Term <= m.endedTerm && !m.table.Flaw.Is(flaw.OldTerm) || c.next.Term < c.election.largestTerm {
		m.claimTerm(c)
		return
	}
	if c.since.IsZero() {
		c.since = m.now
	}
	if c.claimedAt.IsZero() {
		c.claimedAt = m.now
	}
	m.poll(c)
	granted := m.vote(own, strict)
	missing := m.requestVotes(c)
	if (missing || !granted || m.host.Relinking(c.list)) && m.now.Sub(c.claimedAt) < voteWait {
		return
	}
	if strict && (!granted || !m.hasMajority(c)) {
		return
	}
	if strict && m.now.Sub(c.since) >= VoteLife { // a voter may have restarted since, and forgotten a later term
		m.claimTerm(c)
		return
	}
	c.next.Cause = c.cause
	c.backed = strict
	c.since = noTime
	c.claimedAt = noTime
	m.enter(c, Active)
}

// hasMajority reports whether a majority backs a claim, and has told it of every lease.
func (m *Machine) hasMajority(c *candidate) bool {
	knowsLeases := m.isMajority(len(c.binding)) || !m.mayHaveForgottenLease(c.key)
	return knowsLeases && !m.mayHaveVoted() && m.table.Backed(c.binding, m.now)
}

// mayHaveVoted reports whether an earlier run of this router may have given a vote that still counts.
func (m *Machine) mayHaveVoted() bool {
	return m.now.Sub(m.started) < VoteLife && !m.table.Flaw.Is(flaw.EarlyVote)
}

// occupied returns a territory that overlaps a claim and has a holder or a lease, or nil. Those of the claim's own session
// count too: once its calls have written in the new term, a fence refuses the writes of the old one.
func (m *Machine) occupied(claim *tenure, strict bool) *territory {
	holds := func(t *tenure) bool { return t.Phase.Holds() && t.counts(strict) }
	for _, t := range m.overlapping(claim.territory.election, claim.territory.encoded) {
		if slices.ContainsFunc(t.tenures, holds) || t.lease != nil && !m.table.Flaw.Is(flaw.IgnoredLease) {
			return t
		}
	}
	return nil
}

// hasRival reports whether a tenure of another session overlaps a tenure, and holds or has the vote of this router. A
// callee that only finishes the calls from before its election is no rival of a holder. It has a rival only if a term
// began first, as on the other side of a split.
func (m *Machine) hasRival(subject *tenure, strict bool) bool {
	if subject.Term == 0 || m.table.Flaw.Is(flaw.BlindVote) {
		return subject.Term == 0 && subject.followsTerm
	}
	isRival := func(t *tenure) bool {
		switch {
		case t.session == subject.session || !t.counts(strict):
			return false
		case t.Phase.Holds():
			return t.Term != 0 || subject.Phase == standing.Claiming
		}
		return t.Phase == standing.Claiming && t.voted
	}
	return slices.ContainsFunc(m.overlapping(subject.territory.election, subject.territory.encoded), func(t *territory) bool {
		return slices.ContainsFunc(t.tenures, isRival)
	})
}

// vote gives the vote of this router to a tenure unless it has a rival, and reports whether it did.
func (m *Machine) vote(t *tenure, strict bool) bool {
	granted := !m.hasRival(t, strict)
	t.voted = t.voted || granted
	return granted
}

// requestVotes asks the reachable routers for the votes that a candidate lacks. It reports whether one of them may still
// object.
func (m *Machine) requestVotes(c *candidate) (missing bool) {
	for _, peer := range m.host.Peers() {
		link := linkTo(peer)
		granted := slices.Contains(c.granted, link)
		if !peer.Up.Load() || granted && (!m.needsMajority(c.list) || slices.Contains(c.binding, link)) {
			continue
		}
		missing = missing || !granted
		switch {
		case slices.Contains(c.asked, link):
		case m.now.Before(c.askAt):
			m.wakeAt(c, c.askAt)
		default:
			c.asked = append(c.asked, link)
			m.send(peer, &VoteRequest{Election: c.key, Stamp: c.entry.Stamp, Term: c.next.Term})
		}
	}
	return missing
}

// keepsMajority asks routers with new links to back a holder. It reports false if the holder has lost its term. A holder
// whose election has just become exclusive gets some time to find a majority.
func (m *Machine) keepsMajority(c *candidate) bool {
	switch {
	case !m.needsMajority(c.list):
		c.backed = false
		c.since = noTime
		return true
	case m.table.Backed(c.binding, m.now):
		c.backed = true
	case c.backed:
		return m.table.Flaw.Is(flaw.EndlessTerm)
	case c.since.IsZero():
		c.since = m.now
	}
	m.requestVotes(c)
	if !c.backed {
		m.wakeAt(c, c.since.Add(voteWait))
	}
	return c.backed || m.now.Sub(c.since) < voteWait
}

// requested returns the record of a router that a request is about, or nil.
func (m *Machine) requested(at *registry.Member, r *VoteRequest) *registry.Entry {
	e := m.list(r.Election).FindAt(at, r.Stamp)
	if e == nil || e.Standing().Term != r.Term || e.Standing().Phase == standing.Standby {
		return nil
	}
	return e
}

func (m *Machine) onVoteRequest(from *registry.Member, r *VoteRequest) {
	answer := &Vote{Request: *r, Ended: m.endedTerm}
	e := m.requested(from, r)
	if e != nil {
		list := m.list(r.Election)
		t := m.tenureOf(r.Election, e)
		answer.Granted = m.vote(t, m.needsMajority(list))
		// No other candidate has got a lease while a holder kept its majority.
		knowsLeases := t.Phase.Holds() || !m.mayHaveForgottenLease(r.Election)
		// The partition policy of this router does not matter, since an edit may have reached only the router that asks.
		answer.Binding = list.Exclusive && !m.hasRival(t, true) && !m.mayHaveVoted() && knowsLeases
		for _, overlap := range m.overlapping(r.Election, t.territory.encoded) {
			m.forwardLease(from, overlap)
			answer.Ended = max(answer.Ended, overlap.handedOverTerm())
		}
	}
	m.send(from, answer)
}

// handedOverTerm returns the largest term among the tenures in phase HandedOver, or 0.
func (t *territory) handedOverTerm() (term uint64) {
	for _, other := range t.tenures {
		if other.Phase == standing.HandedOver {
			term = max(term, other.Term)
		}
	}
	return term
}

func (m *Machine) onVote(from *registry.Member, v *Vote) {
	m.endedTerm = max(m.endedTerm, v.Ended)
	m.maxTerm = max(m.maxTerm, v.Ended)
	e := m.requested(m.self, &v.Request)
	if e == nil {
		return
	}
	c := m.find(v.Request.Election, e.Session)
	m.enqueue(c.election)
	c.asked = slices.DeleteFunc(c.asked, func(link registry.Vote) bool { return link.Member == from })
	if v.Granted {
		c.granted = withVote(c.granted, from)
	}
	strict := m.needsMajority(c.list)
	// A holder that has lost its majority may have been replaced, so later votes must not restore its term.
	lost := c.backed && !m.table.Backed(c.binding, m.now)
	if !v.Granted || strict && (!v.Binding || lost) {
		c.askAt = m.now.Add(min(max(m.now.Sub(c.phaseSince)/8, minAskPause), maxAskPause))
		return
	}
	if strict {
		c.binding = withVote(c.binding, from)
	}
	if strict && c.phase.holds() {
		m.put(c)
	}
}

// withVote returns a copy of votes with that of a router, and without those that have lapsed for good.
func withVote(votes []registry.Vote, from *registry.Member) []registry.Vote {
	lapsed := func(v registry.Vote) bool { return v.Member.Replica == from.Replica || v.Member.Dropped.Load() }
	return append(slices.DeleteFunc(slices.Clone(votes), lapsed), linkTo(from))
}

// awaitSuccessor ends the phase HandedOver if the successor cannot become active. It may also have been active too briefly
// for this router to see it.
func (m *Machine) awaitSuccessor(c *candidate) {
	deadline := c.phaseSince.Add(successorWait)
	if c.list.Successor(c.entry) == nil || c.list.LastReleased() != c.entry || !m.now.Before(deadline) {
		m.resign(c)
		return
	}
	m.wakeAt(c, deadline)
}

// deriveCutOff marks a holder whose router is or was recently cut off. Of two holders after a split, the other one stays.
func (m *Machine) deriveCutOff(c *candidate) {
	switch {
	case m.members.CutOff:
		c.next.CutOff = true
		c.cutOffEnded = noTime
	case c.next.CutOff:
		if c.cutOffEnded.IsZero() {
			c.cutOffEnded = m.now
		}
		c.next.CutOff = m.now.Sub(c.cutOffEnded) < cutOffMemory
		m.wakeAt(c, c.cutOffEnded.Add(cutOffMemory))
	}
}
