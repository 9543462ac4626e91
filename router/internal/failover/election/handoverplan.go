package election

import (
	"cmp"
	"fmt"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/rules/succession"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// This file decides which handover is due. It describes the holder and its standbys to package succession, whose table orders
// the reasons that apply. The first reason with a fit successor becomes the plan that handover.go carries out.

const (
	// maxSuccessors is how many standbys are tried at a time for one reason.
	maxSuccessors = 8
	// PingWait is how long a standby may take to answer a ping before it counts as silent.
	PingWait = 2 * time.Second
)

// handoverPlan describes a handover that is due. The zero value means that none is.
type handoverPlan struct {
	reason succession.Reason
	// Rule is the reason's row of the table, adjusted to the state of the active instance.
	succession.Rule
	// to is the successor. It is nil if the active instance is elected again, or only resigns.
	to    *registry.Entry
	cause registry.Cause
	// planned is true if the active instance could go on serving. The successor must then answer a ping first.
	planned bool
}

// dueHandover returns the most urgent handover of the active instance c that has a successor, and reports whether there is
// one.
func (m *Machine) dueHandover(c *candidate) (handoverPlan, bool) {
	if m.isDeparting(c) && !c.next.Left {
		return handoverPlan{}, false
	}
	active := m.describeActive(c)
	tried := map[succession.Reason]int{}
	for i, due := range succession.Handovers(active, m.describeStandbys(c), c.list.Invoke == registry.Last) {
		var to *registry.Entry
		switch {
		case due.Reason == succession.Returned:
			to = returningEntry(c)
		case !active.Due[due.Reason]:
			to = &c.list.Entries[due.Standby.ID]
		}
		tried[due.Reason]++
		next := m.planHandover(c, due.Reason, to)
		if next.planned && (tried[due.Reason] > maxSuccessors || !m.trySuccessor(c, next, i == 0)) {
			continue
		}
		// A switchover pins its successor, so that needs all procedures even if c has left or is unreachable.
		if !next.planned && next.reason == succession.Requested {
			c.switchover.refusal = m.whyIncomplete(c, to, next.reason)
			if c.switchover.refusal != "" {
				continue
			}
		}
		if next.Patient && m.postponesFailback(c) {
			break
		}
		return next, true
	}
	return handoverPlan{}, false
}

// describeActive returns the state of the active instance c, with the reasons for a handover that depend on no standby.
func (m *Machine) describeActive(c *candidate) *succession.Active {
	s := &c.next
	health, _ := c.health()
	return &succession.Active{
		Instance: s.Succession(c.entry.Stamp, int(health)),
		Left:     s.Left || c.reregistered, Drained: c.ineligible.applies() || m.shouldHandOverForShutdown(c) || m.mustGiveUpState(c),
		ChosenBySwitchover: s.Pinned, ForcedDespiteMissingProcedures: s.Forced, MaxPositionAtActivation: s.Horizon,
		Due: succession.Reasons{
			// No standby can succeed c, since the same edit removes the standbys from this election.
			succession.Regrouped:  m.hasOutdatedScope(c) || c.holdsObsoleteTerm() || m.hasMisplacedState(c),
			succession.Returned:   s.Away && m.hasReturned(c),
			succession.Ineligible: s.Left || c.ineligible.lacksPermission || (c.ineligible.drained && m.areAllInstancesDrained(c)) || m.mustGiveUpState(c),
			// A fenced database would refuse c's term for ever. If the instance with the larger term is still active, one of
			// the two yields first.
			succession.SupersededTerm: s.Term != 0 && s.Term < m.ledger.LargestTerm(c.key) && m.isOnlyHolder(c),
			// A callee without a term needs none if it only waits to hand over for a switchover or drain.
			succession.FailoverEdited: (s.Term == 0 && !s.Switching && !c.ineligible.drained) || (s.Term != 0 && c.declared == nil && m.ownLease(c) != nil),
		},
	}
}

// describeStandbys returns the standbys that could replace the active instance c. The ID of each is its index in c's list.
func (m *Machine) describeStandbys(c *candidate) []succession.Instance {
	standbys := make([]succession.Instance, 0, len(c.list.Entries))
	for i := range c.list.Entries {
		e := &c.list.Entries[i]
		s := e.Standing()
		if e == c.entry || !e.Eligible() || s.Service != "" {
			continue
		}
		health, _ := e.Handicap()
		standby := s.Succession(e.Stamp, health)
		standby.ID = i
		standby.SwitchoverRequested = c.switchover != nil && c.switchover.to == e.Session && !c.switchover.refused()
		// The standby's router may rank by another version of the declaration, whose numbers are not comparable with c's. So a
		// standby replaces c by its rank only if this router's version agrees. The other standbys are not ranked again, since
		// that decodes the details of their sessions, and a pool can have thousands with the rank of c.
		isNewer := c.list.Invoke == registry.Last && e.Place() > c.entry.Place()
		if standby.Rank > max(c.next.Rank, 0) || (isNewer && standby.Rank == c.next.Rank) {
			localRank := m.rank(c, m.nameOf(e.Session), s.Identity)
			_, nameTaken := nameConflicts(c.list, e, s) // a taken name lowers the rank in every version
			standby.RankDisputed = localRank > standby.Rank && !nameTaken
			standby.Rank = min(standby.Rank, localRank)
		}
		standby.SupersedesActive = m.supersedes(c, e)
		// Each router flags its own standbys. Only some may have noticed that c, with its procedures, has left.
		if c.next.Left {
			standby.Incomplete = m.isIncomplete(c.election, e)
		}
		if standby.Incomplete && !c.pool && !m.isRestartOfFailedRelease(c.election, e) {
			covered := m.coverageOf(c.election, e)
			standby.ManifestProcedures = covered.inManifest
			standby.PredecessorProcedures = covered.sharedWithActive
		}
		standbys = append(standbys, standby)
	}
	return standbys
}

// bestStandby returns the standby that would take over if the active instance c left, or nil.
func (m *Machine) bestStandby(c *candidate) *registry.Entry {
	due := succession.Handovers(&succession.Active{Left: true}, m.describeStandbys(c), c.list.Invoke == registry.Last)
	if len(due) == 0 {
		return nil
	}
	return &c.list.Entries[due[0].Standby.ID]
}

// isOnlyHolder reports whether all reachable routers have sent their registrations, and these show no other holder than c.
func (m *Machine) isOnlyHolder(c *candidate) bool {
	return !m.members.RegistrationsPending && !m.ledger.HasRival(c.id())
}

// areAllInstancesDrained reports whether this router's version of spec.traffic drains all standbys of the drained active
// instance c. It ignores the standbys' own drained flags, which their routers may have set from another version of the spec.
// So c keeps serving until the routers agree.
func (m *Machine) areAllInstancesDrained(c *candidate) bool {
	return c.list.Find(func(e *registry.Entry) bool {
		if e == c.entry || e.Left() || e.Standing().Barred || !e.Member.Up.Load() {
			return false
		}
		instance, authID, _ := m.table.InstanceOf(e.Session)
		return !m.isDrainedBySpec(c.key, instance, authID)
	}) == nil
}

// planHandover returns the handover of the active instance c for reason. The successor to may be nil. An instance that cannot
// go on serving waits less than the table says.
func (m *Machine) planHandover(c *candidate, reason succession.Reason, to *registry.Entry) handoverPlan {
	s := &c.next
	next := handoverPlan{reason: reason, Rule: reason.Rule(), to: to, cause: causeOf(c, reason, to), planned: to != nil && !s.Left && !s.Unreachable}
	next.Reelects = next.Reelects && !s.Left && c.list.Held && !s.Obsolete
	switch {
	case (s.Unreachable || next.cause == registry.Ejected) && !c.list.Exclusive && !next.Reelects: // its calls may never end
		next.Waits = succession.NoCalls
	case next.FollowsPolicy && isElectedOnlyToStayActive(c):
		next.Waits = succession.NoCalls
	case s.Left, s.Barred, isFailing(c.entry), c.ejection.pending, c.reregistered, c.pool, c.holdsObsoleteTerm(), m.hasElectedRival(c):
		next.Waits = succession.OpenCalls
	}
	return next
}

// isElectedOnlyToStayActive reports whether the election of c is left from a switchover, or from a drain or failover settings
// that no router declares any more. It then only keeps c ahead of the callee that the invocation policy would choose.
func isElectedOnlyToStayActive(c *candidate) bool {
	needsElection := func(e *registry.Entry) bool { return isMarkedIneligible(e) || (e != c.entry && e.Standing().Declared) }
	return c.declared == nil && !c.list.Exclusive && c.list.Find(needsElection) == nil
}

// causeOf translates the reason for a handover from c into the cause that statuses and events show. It returns "" if c keeps
// its cause in the next term.
func causeOf(c *candidate, reason succession.Reason, to *registry.Entry) registry.Cause {
	_, handicap := c.health()
	switch {
	case reason == succession.Requested:
		return registry.Switchover
	case reason == succession.Preferred:
		return registry.Failback
	case reason == succession.Failed:
		return causeOfFailure(c)
	case reason == succession.SupersededTerm:
		return registry.Recovered
	case reason.Rule().Reelects:
		return ""
	case c.next.Away && to != nil && to == returningEntry(c):
		return registry.Returned
	case reason == succession.Left, c.next.Left, reason == succession.Drained && handicap == "": // c has left, or is about to
		return CauseOfLeaving(c.entry)
	}
	return cmp.Or(handicap, registry.Registered)
}

// CauseOfLeaving returns the cause to report when the callee e is replaced because its registration has ended.
func CauseOfLeaving(e *registry.Entry) registry.Cause {
	switch {
	case e.Standing().Away:
		return registry.NotReturned
	case e.Unreachable():
		return registry.Unreachable
	case e.Member.Draining.Load():
		return registry.Drain
	case !e.Member.Up.Load():
		return registry.RouterLost
	}
	return registry.CalleeLeft
}

// trySuccessor reports whether the planned handover next may go to its successor. If the successor is unfit, the reason
// is the answer to a switchover, or is logged once if next is the best handover that is due.
func (m *Machine) trySuccessor(c *candidate, next handoverPlan, best bool) bool {
	m.pollAfter(c, pollInterval)
	why := m.whyUnfit(c, next.to, next.reason)
	switch {
	case why == "":
		return true
	case next.reason == succession.Requested:
		c.switchover.refusal = why
	case best && c.lastLoggedUnfitStandby != next.to.Stamp:
		c.lastLoggedUnfitStandby = next.to.Stamp
		m.logger.Warn("a standby cannot take over", "procedure", c.key.URI, "realm", c.key.Realm,
			"standby", m.table.NameOf(next.to).String(), "cause", next.cause, "reason", why)
	}
	return false
}

// whyUnfit returns why standby must not replace the active instance c, or "". It keeps pinging the standby.
func (m *Machine) whyUnfit(c *candidate, standby *registry.Entry, reason succession.Reason) string {
	why := m.whyIncomplete(c, standby, reason)
	if why == "" && m.host.Ping(standby, c.key) == Silent {
		return fmt.Sprintf("it did not answer a ping within %v", PingWait)
	}
	return why
}

// whyIncomplete names a procedure that standby needs, and lacks, to replace the active instance c for reason. It returns "" if
// there is none.
func (m *Machine) whyIncomplete(c *candidate, standby *registry.Entry, reason succession.Reason) string {
	forced := reason == succession.Requested && c.switchover.force
	repairs := reason == succession.Healthier && m.hasEjectedProcedure(c, standby) || reason == succession.Failed && c.loadHasFailed
	// A handover in a load-balanced service moves only the background job, so no procedure can be lost.
	if reason.Rule().NeedsAllProcedures && !forced && !repairs && !c.pool {
		missing := m.missingProcedures(c, standby)
		if len(missing) > 0 {
			return fmt.Sprintf("it has not registered %q", missing[0].URI)
		}
	}
	return ""
}
