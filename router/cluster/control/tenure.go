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
		successor := c.list.Best(func(e *registry.Entry) bool { return e.Stamp == s.Successor })
		// The successor may have held the procedure too briefly for this replica to see it.
		if successor == nil || c.list.LastReleased() != c.entry || m.Now.Sub(c.phaseSince) > OwnerTimeout {
			s.Tenure = standing.Tenure{}
		}
		m.again(c)
	case c.list.Next() != c.entry:
		s.Tenure = standing.Tenure{}
	case s.Phase == standing.Standby:
		m.beginTenure(c)
	default:
		m.countVotes(c)
	}
	m.deriveCutOff(c)
}

func (m *Machine) beginTenure(c *callee) {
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

// hold decides whether the holder continues, finishes its calls, or releases the procedure.
func (m *Machine) hold(c *callee, working workCache) {
	s := &c.next
	successor, cause := m.successor(c)
	s.Switching, s.Callbacks = c.switchover != nil, false
	backed := m.renewVotes(c)
	switch {
	case successor == nil && !s.Left:
		if s.Phase = standing.Active; !backed || s.Term == 0 {
			s.Cause = standing.Recovered
			m.claimTerm(c)
		}
	case s.Phase == standing.Active:
		s.Phase = standing.Finishing // calls are counted only after no more can be delivered
	case m.keepsPlace(c) && cause != standing.Switchover, !m.finished(c, cause, working):
		s.Callbacks = m.needsCallbacks(c, working)
		m.again(c)
	case successor == nil:
		s.Tenure = standing.Tenure{}
	default:
		s.Phase, s.Successor, s.Handover = standing.Released, successor.Stamp, cause
	}
}

// successor returns the callee that the holder should hand the procedure to, or nil, and why.
func (m *Machine) successor(c *callee) (*registry.Entry, standing.Cause) {
	s, v := &c.next, c.list
	if o := c.switchover; o != nil {
		if e := v.Best(func(e *registry.Entry) bool { return e.Session == o.to }); e != nil {
			if handicap, _ := e.Handicap(); handicap == 0 {
				return e, standing.Switchover
			}
		}
		c.switchover = nil
	}
	if s.Away && c.heir() != nil {
		return c.heir(), standing.Returned
	}
	best := v.Best(func(e *registry.Entry) bool { return e != c.entry })
	if s.Left || c.stepsBack || best == nil {
		return best, causeOfLeaving(c.entry)
	}
	own, cause := c.entry.Handicap()
	if other, _ := best.Handicap(); other < own {
		return best, cause
	}
	best = v.Best(func(e *registry.Entry) bool {
		o, newcomer := e.Standing(), e.Place() > s.Horizon
		if handicap, _ := e.Handicap(); handicap > 0 {
			return false
		}
		return o.Rank > s.Rank && o.Settled && (newcomer || !s.Pinned) ||
			o.Rank == s.Rank && newcomer && v.Invoke == registry.Last
	})
	if best != nil && best.Standing().Rank > s.Rank {
		if !m.mayFailBack(c) {
			return nil, ""
		}
		return best, standing.Failback
	}
	return best, standing.Registered
}
