package election

import (
	"cmp"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/internal/election/tenure"
	"github.com/wamp-operator/wamp-operator/router/cluster/internal/protocol"
	"github.com/wamp-operator/wamp-operator/router/cluster/internal/standing"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
)

const (
	// successorWait is how long a record in phase HandedOver waits for its successor.
	successorWait = 5 * time.Second
	// cutOffMemory is how long a holder yields to others after its router has met them again. Their lists arrive within
	// that time.
	cutOffMemory = 3 * time.Second
)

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

// isPreceded reports whether a tenure in another election keeps a candidate from claiming. The candidate then waits for that
// tenure. The territories that overlap except, unless that is nil, are left out.
func (m *Machine) isPreceded(c *candidate, resumes bool, except *tenure.Territory) bool {
	strict := m.needsMajority(c.list)
	isAhead := func(other tenure.Record) bool {
		return other.Session != c.entry.Session && other.Counts(strict) && precedes(other, c.entry, resumes)
	}
	for _, t := range m.ledger.Overlapping(c.key, m.declaredScope(c.key)) {
		if t.Election() == c.key || (except != nil && except.Overlaps(t)) {
			continue
		}
		if t.Has(isAhead) {
			waitFor(t, c)
			return true
		}
	}
	return false
}

// precedes reports whether a tenure in another election keeps a candidate from claiming. A candidate that resumes a tenure
// claims all the same, to keep its turn.
func precedes(t tenure.Record, e *registry.Entry, resumes bool) bool {
	if t.Phase != standing.Claiming {
		return !resumes
	}
	if resumes != (t.Cause == standing.Recovered) {
		return !resumes
	}
	return cmp.Or(cmp.Compare(t.Place, e.Place()), cmp.Compare(t.Session, e.Session)) < 0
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
	if c.former != nil {
		c.cause = cmp.Or(c.former.Cause, standing.Registered)
	}
	c.next.Tenure = t
	c.next.Term = m.ledger.Claim(c.id(), t.Scope)
	m.enter(c, Claiming)
}

// countVotes activates a candidate whose claim has the votes.
func (m *Machine) countVotes(c *candidate) {
	progress, term := m.ledger.Count(c.id(), m.host.Relinking(c.list))
	switch progress {
	case tenure.Pending:
		m.poll(c)
	case tenure.Restarted:
		c.next.Term = term
		m.enter(c, Claiming)
	case tenure.Won:
		c.next.Cause = c.cause
		m.enter(c, Active)
	}
}

func (m *Machine) onVote(from *registry.Member, v *Vote) {
	voted, backs := m.ledger.OnVote(from, v)
	if voted.Session == 0 {
		return
	}
	c := m.find(voted.Election, voted.Session)
	m.enqueue(c.election)
	if backs {
		m.put(c) // the entry gets the new votes
	}
}

// awaitSuccessor ends the phase HandedOver if the successor cannot become active. It may also have been active too briefly
// for this router to see it.
func (m *Machine) awaitSuccessor(c *candidate) {
	deadline := c.phaseSince.Add(successorWait)
	if needsFailback(c) { // the successor's time begins when the lease has run out
		if m.ownLease(c) != nil {
			c.leasedAt = m.now
			m.pollAfter(c, recheck)
		}
		if c.leasedAt.After(c.phaseSince) {
			deadline = c.leasedAt.Add(successorWait)
		}
	}
	if c.list.Successor(c.entry) == nil || c.list.LastReleased() != c.entry || !m.now.Before(deadline) {
		m.resign(c)
		return
	}
	m.wakeAt(c, deadline)
}

// needsFailback reports whether the instance of a record in phase HandedOver has ended, and must wait for failbackAfter if it
// restarts. Without a named successor it would win the vacancy by its rank, after each crash. A router that stops does not keep
// the record for that.
func needsFailback(c *candidate) bool {
	if !c.next.Left || c.next.Away || c.pool || c.entry.Member.Draining.Load() {
		return false
	}
	successor := c.list.Successor(c.entry)
	if successor == nil || successor.Standing().Rank >= c.next.Rank {
		return false
	}
	hasWaited := func(e *registry.Entry) bool { return e.Standing().Settled && e.Standing().Rank >= c.next.Rank }
	return c.list.Best(hasWaited) == nil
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
