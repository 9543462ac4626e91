package control

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/internal/standing"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
)

// cutOffMemory is how long a holder yields to others after its replica has met them again. Their lists
// arrive within that time.
const cutOffMemory = MergeWait + AckTimeout

// deriveTenure makes at most one transition between phases.
func (m *Machine) deriveTenure(c *callee, working workCache) {
	s, holder := &c.next, c.list.Holder()
	switch {
	case holder == c.entry:
		m.hold(c, working)
	case holder != nil:
		s.Tenure = standing.Tenure{}
	case s.Phase == standing.Released:
		successor := c.list.Successor(c.entry)
		// The successor may have held the procedure too briefly for this replica to see it.
		if successor == nil || c.list.LastReleased() != c.entry || m.Now.Sub(c.phaseSince) > OwnerTimeout {
			s.Tenure = standing.Tenure{}
		}
		m.again(c)
	case m.claimsOutOfTurn(c):
		s.Tenure = standing.Tenure{Cause: standing.Recovered, Horizon: max(c.watch.newest, c.entry.Place())}
		m.claimTerm(c)
	case c.watch.nextOf(c.list) != c.entry:
		s.Tenure = standing.Tenure{}
	case s.Phase == standing.Standby:
		m.beginTenure(c)
	default:
		m.countVotes(c)
	}
	if !s.Phase.Holds() {
		c.recall = recall{}
	}
	m.deriveCutOff(c)
}

func (m *Machine) beginTenure(c *callee) {
	c.raisesTerm = false
	t := standing.Tenure{Cause: c.watch.causeOf(c.list, c.entry), Horizon: max(c.watch.newest, c.entry.Place())}
	if old := c.list.Predecessor(c.entry); old != nil {
		t.Cause = old.Standing().Handover
		t.Pinned = t.Cause == standing.Switchover
		if t.Cause == standing.Returned {
			t.Pinned, t.Horizon = old.Standing().Pinned, old.Standing().Horizon
		}
	} else if t.Cause == standing.Recovered { // reserved for a holder that has lost its term; see Next
		t.Cause = standing.Registered
	}
	if t.Cause == standing.Registered {
		t.Horizon = c.entry.Place()
	}
	c.next.Tenure = t
	m.claimTerm(c)
}

func (m *Machine) deriveCutOff(c *callee) {
	switch s := &c.next; {
	case !s.Phase.Holds():
	case m.failover.members.cutOff:
		s.CutOff, c.cutOffAt = true, time.Time{}
	case s.CutOff:
		if c.cutOffAt.IsZero() {
			c.cutOffAt = m.Now
		}
		s.CutOff = m.Now.Sub(c.cutOffAt) < cutOffMemory
		m.again(c)
	}
}

// hold decides whether the holder continues, finishes its calls, or releases the procedure. A planned change has
// three steps: the successor proves that it is alive, the holder returns its lease, and the holder finishes its calls.
// Calls wait during the last one only.
func (m *Machine) hold(c *callee, working workCache) {
	s := &c.next
	c.unelected = false
	change := m.nextChange(c)
	s.Switching, s.Callbacks = c.switchover != nil, false
	backed := m.renewVotes(c)
	leaves := change.to != nil || s.Left || s.Drained && c.list.Best(anyCallee) == nil
	if !leaves && !m.belowJoinedTerm(c) {
		c.recall = recall{}
	}
	switch {
	case !leaves, !s.Left && !m.mayPause(c, change):
		m.stay(c, backed)
	case s.Phase == standing.Active:
		s.Phase = standing.Finishing // calls are counted only after no more can be delivered
	case m.recallLease(c, change.cause), m.keepsPlace(c) && change.cause != standing.Switchover,
		!m.finished(c, change.cause, working), change.planned && !m.provedAlive(change.to):
		s.Callbacks = m.needsCallbacks(c, working)
		m.again(c)
	case change.to == nil:
		s.Tenure = standing.Tenure{}
	default:
		s.Phase = standing.Released
		s.Successor = change.to.Stamp
		s.Handover = change.cause
	}
}

func anyCallee(*registry.Entry) bool { return true }

// stay keeps the holder active. It claims a new term if it has lost its own, or if another callee has been active in
// a later one, as on the other side of a split. A database that has seen that term would refuse it for ever.
func (m *Machine) stay(c *callee, backed bool) {
	s := &c.next
	s.Phase = standing.Active
	if s.Term == 0 && (s.Switching || s.Drained) { // it holds the procedure only in order to hand it over
		return
	}
	outdated := s.Term < c.watch.largestTerm && !m.contested(c.list, c.entry)
	if backed && s.Term != 0 && !outdated && (!m.belowJoinedTerm(c) || m.recallLease(c, standing.Recovered)) {
		return
	}
	hasTerm := s.Term != 0
	c.raisesTerm = backed && hasTerm && !outdated
	s.Cause = standing.Recovered
	m.claimTerm(c)
	if hasTerm && !m.needsMajority(c.list) {
		s.Phase = standing.Active // without a holder, the other callee might take over before it has stepped down
	}
}

// change is a change away from the holder.
type change struct {
	to    *registry.Entry // nil if there is no successor
	cause standing.Cause
	// planned reports that the holder could go on serving. The successor must be fit then; see planned.go.
	planned bool
}

// successor returns the change that is due among the callees that allowed selects.
func (m *Machine) successor(c *callee, allowed func(*registry.Entry) bool) change {
	s, v := &c.next, c.list
	if o := c.switchover; o != nil {
		if e := v.Best(func(e *registry.Entry) bool { return e.Session == o.to && allowed(e) }); e != nil && !o.refused() {
			if handicap, _ := e.Handicap(); handicap == 0 {
				return change{to: e, cause: standing.Switchover, planned: !s.Left}
			}
		}
		c.switchover = nil
	}
	if s.Away && c.heir() != nil {
		return change{to: c.heir(), cause: standing.Returned}
	}
	isStandby := func(e *registry.Entry) bool { return e != c.entry && e.Eligible() && allowed(e) }
	if s.Left || c.stepsBack || v.Find(isStandby) == nil {
		best := v.Best(isStandby)
		return change{to: best, cause: causeOfLeaving(c.entry), planned: !s.Left && best != nil}
	}
	own, cause := c.entry.Handicap()
	if own > 0 || s.Drained {
		best := v.Best(isStandby)
		if other, _ := best.Handicap(); other < own || s.Drained && other == own {
			return change{to: best, cause: cause, planned: !s.Unreachable}
		}
	}
	best := v.Best(func(e *registry.Entry) bool {
		o := e.Standing()
		if o.Rank <= s.Rank && v.Invoke != registry.Last {
			return false
		}
		if handicap, _ := e.Handicap(); handicap > 0 || !allowed(e) {
			return false
		}
		newcomer := e.Place() > s.Horizon
		// A holder whose declaration has not arrived, or has just been removed, does not know its own rank.
		return o.Rank > s.Rank && o.Settled && (newcomer || !s.Pinned) && c.declared != nil ||
			o.Rank == s.Rank && newcomer && v.Invoke == registry.Last
	})
	if best != nil && best.Standing().Rank > s.Rank {
		return change{to: best, cause: standing.Failback, planned: true}
	}
	return change{to: best, cause: standing.Registered, planned: best != nil}
}
