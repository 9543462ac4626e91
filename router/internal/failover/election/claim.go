package election

import (
	"cmp"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/failover/tenure"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	// successorWait is how long a formerly active instance waits in phase HandedOver for its successor to become active.
	successorWait = 5 * time.Second
	// yieldAfterPartition is how long, after its router has rejoined the cluster, an active instance still steps down in
	// favor of an instance that was elected during the network partition. The other routers' registrations arrive within
	// that time.
	yieldAfterPartition = 3 * time.Second
)

// mayRequestVotes reports whether c should ask the routers for their votes to become active. Its election must have no active
// instance.
func (m *Machine) mayRequestVotes(c *candidate) bool {
	switch {
	case !c.entry.Eligible(), m.isDeparting(c), m.ServiceFor(c.key) != "", c.key.IsService() && c.declared == nil:
		return false
	// An edit of the WampService has removed some of the session's procedures, but their registrations still refer to the
	// service. If the session were elected now, these procedures would get calls although the routers have not voted on
	// them.
	case m.proceduresByInstance[c.key][c.entry.Session].hasProceduresOutsideService():
		return false
	case c.previousTenure == nil && m.cachedNextActive(c.list) != c.entry:
		return false
	case m.awaitsUnelectedCallee(c):
		m.pollAfter(c, pollInterval)
		return false
	}
	resumes := c.previousTenure != nil || c.next.Cause == registry.Recovered
	return !m.mustYieldToCompetitor(c, resumes, nil)
}

// awaitsUnelectedCallee reports whether c must leave the first election of a new service to a callee whose router lacks the
// WampService. That is so if c's session is a standby behind that callee, and has entered the election with a procedure that
// the callee lacks. If c won, neither instance might have all procedures of the other, and c would stay active.
func (m *Machine) awaitsUnelectedCallee(c *candidate) bool {
	s := m.declared[c.key]
	if s == nil || c.pool || s.lastActiveRole != "" || (c.previousTenure != nil && c.previousTenure.Term != 0) {
		return false
	}
	incumbents := map[wamp.ID]*registry.Entry{}
	for key := range m.declaredProceduresOf(c.key, c.entry.Session) {
		list := m.list(key)
		if list.Held {
			continue
		}
		incumbent := list.Active()
		if incumbent != nil && incumbent.Session != c.entry.Session {
			incumbents[incumbent.Session] = incumbent
		}
	}
	for _, incumbent := range incumbents {
		isLacking := func(key Key) bool { return m.list(key).SameSession(incumbent) == nil }
		if slices.ContainsFunc(m.proceduresOf(c.key, c.entry.Session), isLacking) {
			return true
		}
	}
	return false
}

// mustYieldToCompetitor reports whether the candidate c must not ask for votes yet, because a session in another election
// has priority for some of the same procedures. If so, c is evaluated again when that session's state changes. resumes is
// true if c was active and only needs a new term. If the parameter except is not nil, competitors whose procedures overlap
// that set are ignored.
func (m *Machine) mustYieldToCompetitor(c *candidate, resumes bool, except *tenure.ScopeState) bool {
	strict := m.needsMajority(c.list)
	isAhead := func(other tenure.Record) bool {
		return other.Session != c.entry.Session && other.IsRelevant(strict) && precedes(other, c.entry, resumes)
	}
	for _, t := range m.ledger.Overlapping(c.key, m.declaredScope(c.key)) {
		if t.Election() == c.key || (except != nil && except.Overlaps(t)) {
			continue
		}
		if t.AnyRecord(isAhead) {
			wakeOnChange(t, c)
			return true
		}
	}
	return false
}

// precedes reports whether the candidate t has priority over the callee e, when they compete for some of the same procedures
// in different elections. resumes is true if e was active and only needs a new term. In that case an already active t has no
// priority, so that e can ask for votes before any standby does.
func precedes(t tenure.Record, e *registry.Entry, resumes bool) bool {
	if t.Phase != registry.Claiming || resumes != (t.Cause == registry.Recovered) {
		return !resumes
	}
	return cmp.Or(cmp.Compare(t.Position, e.Place()), cmp.Compare(t.Session, e.Session)) < 0
}

// beginVoting starts the vote on making the standby c the active instance in a new term, and records the cause of the change.
func (m *Machine) beginVoting(c *candidate) {
	t := registry.Tenure{Scope: m.declaredScope(c.key), Horizon: max(m.host.MaxPosition(c.key), c.entry.Place(), c.entry.Stamp)}
	predecessor := c.list.Predecessor(c.entry)
	switch {
	case c.previousTenure != nil:
		t.Cause = registry.Recovered // this cause puts c ahead of the standbys; see CalleeList.Next
		t.Pinned = c.previousTenure.Pinned
		t.Forced = c.previousTenure.Forced
		t.Horizon = c.previousTenure.Horizon
	case predecessor != nil && predecessor.Standing().Handover == registry.Returned:
		t.Cause = registry.Returned
		t.Pinned = predecessor.Standing().Pinned
		t.Forced = predecessor.Standing().Forced
		t.Horizon = predecessor.Standing().Horizon
	case predecessor != nil:
		t.Cause = predecessor.Standing().Handover
		t.Pinned = t.Cause == registry.Switchover
		// The replaced instance sets Forced if a user knowingly switched over to an instance that lacks required procedures.
		t.Forced = t.Pinned && predecessor.Standing().Forced
	default:
		t.Cause = m.host.Cause(c.key, c.list, c.entry)
		if t.Cause == registry.Recovered {
			t.Cause = registry.Registered
		}
	}
	if t.Cause == registry.Registered {
		t.Horizon = c.entry.Place()
	}
	if k := m.keeperOf(c); k != nil {
		t.StateProcedure = k.procedure
	}
	c.cause = t.Cause
	if c.previousTenure != nil {
		c.cause = cmp.Or(c.previousTenure.Cause, registry.Registered)
	}
	c.next.Tenure = t
	c.next.Term = m.ledger.BeginVoting(c.id(), t.Scope)
	m.enter(c, Claiming)
}

// countVotes requests and tallies the routers' votes for c, and makes c the active instance once it has enough.
func (m *Machine) countVotes(c *candidate) {
	if m.owesRefusal(c.entry.Session) {
		m.poll(c)
		return
	}
	progress, term := m.ledger.CountVotes(c.id(), m.host.IsReconnectingAfterPause(c.list))
	switch progress {
	case tenure.Pending:
		m.poll(c)
	case tenure.Restarted:
		c.next.Term = term
		m.enter(c, Claiming)
	case tenure.Won:
		c.next.Cause = c.cause
		m.beginLoad(c)
		m.enter(c, Active)
	}
}

func (m *Machine) onVote(from *registry.Member, v *tenure.Vote) {
	voted, backs := m.ledger.OnVote(from, v)
	if voted.Session == 0 {
		return
	}
	c := m.find(voted.Election, voted.Session)
	m.enqueue(c.election)
	if backs {
		m.publishState(c) // copies the new votes into the registry entry
	}
}

// awaitSuccessor keeps the formerly active instance c in phase HandedOver until its successor is no longer eligible or
// successorWait has passed. The timeout also covers a successor that was active too briefly for this router to see it.
func (m *Machine) awaitSuccessor(c *candidate) {
	deadline := c.phaseSince.Add(successorWait)
	if needsFailback(c) { // successorWait is counted from the end of c's lease
		if m.ownLease(c) != nil {
			c.lastLeaseSeenAt = m.now
			m.pollAfter(c, pollInterval)
		}
		if c.lastLeaseSeenAt.After(c.phaseSince) {
			deadline = c.lastLeaseSeenAt.Add(successorWait)
		}
	}
	if c.list.Successor(c.entry) == nil || c.list.LastReleased() != c.entry || !m.now.Before(deadline) {
		m.resign(c)
		return
	}
	m.wakeAt(c, deadline)
}

// needsFailback reports whether c is a preferred instance that has left and handed over to a less preferred one. If c
// restarts, it must wait for failover.failbackAfter before it is active again. To enforce that, the entry of its ended
// registration keeps naming the successor; otherwise a crashing instance would be elected again after each restart. The
// result is false if c's router is draining.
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

// updateCutOffFlag sets CutOff on an active instance whose router is, or recently was, cut off from the cluster. If two
// instances are active after a network partition, the instance with this flag yields.
func (m *Machine) updateCutOffFlag(c *candidate) {
	switch {
	case m.members.CutOff:
		c.next.CutOff = true
		c.partitionEndedAt = noTime
	case c.next.CutOff:
		if c.partitionEndedAt.IsZero() {
			c.partitionEndedAt = m.now
		}
		c.next.CutOff = m.now.Sub(c.partitionEndedAt) < yieldAfterPartition
		m.wakeAt(c, c.partitionEndedAt.Add(yieldAfterPartition))
	}
}
