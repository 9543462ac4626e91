package election

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/rules/succession"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// After an edit, routers can have different versions of a WampService or WampProcedure for a while. So each router attaches
// the settings of its own version to its callees' replicated registrations, and all routers order the callees by these
// registrations alone.

// applyConfiguration computes the part of c's replicated state, c.next, that follows from the configuration and the instance name: for
// example, whether c is drained, exclusive or preferred.
func (m *Machine) applyConfiguration(c *candidate) {
	s := &c.next
	interrupted := m.wasServingBeforeElection(c)
	c.wasActiveByPolicy = false
	if c.phase.isElected() {
		s.Switching = c.switchover != nil
	}
	if (c.declared == nil && (c.key.IsService() || s.Service != "")) || (c.phase.isElected() && c.list.Open()) {
		return // c is about to move to another election, or to end its term
	}
	c.ineligible = m.ineligibilityOf(c)
	s.Barred = c.ineligible.lacksPermission
	s.Drained = c.ineligible.applies()
	if interrupted || (m.isActiveByPolicy(c) && c.list.Holder() == nil && (c.ineligible.drained || c.declared != nil)) {
		// The callee has been getting the calls without having been elected. Make it Active although it has no election
		// term, so that a handover waits for its open calls.
		m.enter(c, Active)
	}
	if c.declared == nil || m.defersToUnelectedCallee(c) {
		m.applyNoFailover(c)
		s.Deferring = c.declared != nil
		// Do not publish c as drained while it waits for the callee that now gets the calls to start the election. A drained
		// callee switches the procedure from its invocation policy to an election. If c caused that switch, the other
		// callee's open calls would not be waited for.
		s.Drained = s.Drained && !s.Deferring
		return
	}
	s.Deferring = false
	s.Declared = true
	s.Exclusive = c.declared.Exclusive || m.isPool(c.key) // a pool must not run its job on both sides of a split
	s.Exclusive = s.Exclusive || c.declared.ExclusiveUnlessPooled && hasStandbyPolicy(c.list)
	if s.Left {
		return
	}
	// An unnamed instance gets an Identity made from its session id, only so that calls can be distributed by key. Clear it
	// here, so that it affects neither the take-over order nor the preference.
	if s.Identity == sessionIdentity(c.entry.Session) {
		s.Identity = 0
	}
	if s.Service != "" { // preference and take-over order are kept per service, not per procedure
		s.Instance = c.instance
		s.Identity = c.identity
		s.Principal = c.principal
		s.Returning = false
	} else {
		m.updateInstanceName(c)
		m.inheritPosition(c)
		m.updatePreferenceRank(c)
		m.demoteIfFailing(c)
		s.Refused = m.countRefused(c)
		s.Incomplete = m.isIncomplete(c.election, c.entry)
	}
	s.Returns = s.Identity != 0 && c.declared.ReturnWithin > 0 && !m.isPool(c.key)
	if s.Identity == 0 && m.distributesCallsByKey(c) {
		s.Identity = sessionIdentity(c.entry.Session)
		s.Principal = c.principal
	}
}

// isDrainedBySpec reports whether spec.traffic, as this router knows it, gives an instance no calls.
func (m *Machine) isDrainedBySpec(key Key, instance, authID string) bool {
	d := m.table.Declaration(key)
	return d != nil && d.Traffic.Drains(instance, authID)
}

// isChosenByPolicy reports whether the invocation policy alone, without an election, chooses the active callee of c's procedure.
func isChosenByPolicy(c *candidate) bool {
	return !c.key.IsService() && len(c.list.Entries) > 0 && !c.list.Held && !c.list.Open()
}

// isActiveByPolicy reports whether c is the active callee by the invocation policy alone, without having been elected.
func (m *Machine) isActiveByPolicy(c *candidate) bool {
	return isChosenByPolicy(c) && c.phase == Standby && c.list.Active() == c.entry && !c.next.Deferring
}

// noteActiveByPolicy is called when another router starts an election for the procedure key. It remembers which callee was
// getting the calls until then. The parameter active is that callee, and is ignored if it is nil or at another router.
func (m *Machine) noteActiveByPolicy(key Key, active *registry.Entry) {
	if key.IsService() || active == nil || active.Member != m.self || active.Standing().Deferring {
		return
	}
	c := m.find(key, active.Session)
	if c != nil {
		c.wasActiveByPolicy = true
	}
}

// wasServingBeforeElection reports whether c was the active callee when another router began its procedure's election, and
// no callee has been elected or taken the lease since.
func (m *Machine) wasServingBeforeElection(c *candidate) bool {
	if !c.wasActiveByPolicy || c.phase != Standby || c.next.Service != "" {
		return false
	}
	return c.list.Held && m.hasNoElectedCallee(c.key) && !m.leaseCovers(c.key, nil)
}

// defersToUnelectedCallee reports whether the standby c must not apply newly configured failover settings yet, because
// another callee is still active by the invocation policy alone. That callee must start the election, so that it stays
// active and no callee is elected while its calls are open. If the policy makes c active meanwhile, c has no calls to
// finish, and asks for votes.
func (m *Machine) defersToUnelectedCallee(c *candidate) bool {
	if !isChosenByPolicy(c) || c.phase != Standby || c.previousTenure != nil {
		return false
	}
	incumbent := c.list.Active()
	return incumbent != nil && c.list.Holder() == nil && (incumbent != c.entry || !c.next.Deferring)
}

// applyNoFailover computes the election state to publish for a callee whose procedure has no failover settings. If such
// settings were deleted, the election stays in force in two cases: while the lease of a background job covers or may cover
// the procedure, and while the invocation policy would choose another callee than the elected one.
func (m *Machine) applyNoFailover(c *candidate) {
	s := &c.next
	leased := !c.list.Open() && (m.leaseCovers(c.key, c) || (s.Exclusive && m.mayMissLeases()))
	declared := leased || needsElectionWithoutFailover(c)
	// An exclusive callee stays so, because the application still uses its terms as fencing tokens. If only a lease is left,
	// it is unknown whether the deleted settings were exclusive, so a new callee is treated as if they were.
	exclusive := (declared && s.Exclusive) || (leased && c.list.Holder() == nil)
	*s = registry.Standing{
		Declared: declared, Exclusive: exclusive,
		Unreachable: s.Unreachable, Left: s.Left, Drained: s.Drained, Tenure: s.Tenure,
	}
}

// mayMissLeases reports whether this router is partitioned from the cluster, so that a majority may be granting leases
// without its knowledge.
func (m *Machine) mayMissLeases() bool {
	alone := m.table.Side()
	return m.members.CutOff && !alone.IsMajority()
}

func needsElectionWithoutFailover(c *candidate) bool {
	if c.list.Open() || c.next.Obsolete || (c.previousTenure == nil && (c.phase == Standby || c.phase == HandedOver)) {
		return false
	}
	if c.list.Find(isMarkedIneligible) != nil {
		return true
	}
	chosen := &c.list.Entries[0]
	if c.list.Invoke == registry.Last {
		chosen = &c.list.Entries[len(c.list.Entries)-1]
	}
	return c.next.Declared && chosen != c.entry
}

// updatePreferenceRank sets how strongly c is preferred as the active instance, and whether it has been healthy for failbackAfter.
func (m *Machine) updatePreferenceRank(c *candidate) {
	s := &c.next
	s.Rank = m.rank(c, c.instanceInfo, s.Identity)
	handicap, _ := c.health()
	if handicap > 0 || s.Failing || m.mayBeLostToOthers(c) {
		m.restartFailbackWait(c)
		return
	}
	if s.Rank == 0 {
		c.healthySince = noTime
		s.Settled = false
		return
	}
	// An ejected instance waits briefly even with a failbackAfter of 0. If it failed back in the step that replaces it, the
	// host would see no change of the active instance, and never count the failure.
	wait := m.host.FailbackWait(c.key, c.entry, max(c.declared.FailbackAfter, time.Duration(c.ejections)*pollInterval))
	if c.healthySince.IsZero() {
		owner := m.session(c.entry.Session)
		if !m.now.Before(owner.failbackAt) {
			owner.healthySince = m.now
			owner.failbackAt = m.now.Add(wait)
		}
		c.healthySince = owner.healthySince
	}
	settlesAt := c.healthySince.Add(wait)
	s.Settled = s.Settled || !m.now.Before(settlesAt)
	if !s.Settled {
		m.wakeAt(c, settlesAt)
	}
}

// mayBeLostToOthers reports whether other routers may be electing an instance without c, because this router is cut off. The
// last running router also counts as cut off, so the result is false while it has the active instance and all standbys.
func (m *Machine) mayBeLostToOthers(c *candidate) bool {
	if !m.members.CutOff || len(m.host.Peers()) == 0 {
		return false
	}
	isRemote := func(router *registry.Member) bool { return router != m.self }
	return c.list.Holder() == nil || slices.ContainsFunc(c.list.Members(), isRemote)
}

// demoteIfFailing gives a negative rank (degree of preference) to a standby that has repeatedly failed while active, or is
// failing. Two such instances would otherwise replace each other for ever, ahead of a healthy standby. In a pool with
// spec.traffic, each instance counts as preferred. A preferred instance regains its rank when its failback is due.
func (m *Machine) demoteIfFailing(c *candidate) {
	s := &c.next
	if c.phase != Standby || s.Settled || (c.pool && s.Rank == 0) {
		return
	}
	// For an instance that is not preferred, count only how often it was replaced for failing calls. Its crashes need no
	// penalty, since a crash already costs it its position among the standbys.
	failures := c.ejections
	if s.Rank > 0 {
		failures = m.host.Failures(c.key, c.entry)
	}
	if s.Failing {
		failures = max(failures, 2)
	}
	if failures > 1 {
		s.Rank = -failures
	}
}

// restartFailbackWait restarts the time for which the preferred instance c must stay healthy before it takes over again
// (failover.failbackAfter).
func (m *Machine) restartFailbackWait(c *candidate) {
	if !c.healthySince.IsZero() {
		// Also reset the failback timer that all registrations of the session share, or c would continue with that timer
		// when it recovers.
		m.session(c.entry.Session).failbackAt = noTime
	}
	c.healthySince = noTime
	c.next.Settled = false
}

// restartFailbackWaitsAfterSplit restarts the failback wait of all instances at this router, when the holder c ends its term
// because another instance was active in a split. A router that has dropped its unreachable peers notices the split only
// then. The change is published while c is still a holder, which holds off a failback; see postponesFailback.
func (m *Machine) restartFailbackWaitsAfterSplit(c *candidate) {
	for _, session := range slices.Sorted(maps.Keys(c.election.candidates)) {
		other := m.find(c.key, session)
		m.restartFailbackWait(other)
		m.publishIfChanged(other)
		m.wakeSession(c.key, session)
	}
	c.next.Settled = false
}

// rank returns how strongly this router's declaration prefers an instance in the election of c: its position in
// failover.prefer, counted from the end, or 0 if it is not listed. identity is 0 if the instance counts as unnamed. In a
// load-balanced service, the rank grows with the share of the instance's group in spec.traffic, so that a canary is the last
// to run the background job.
func (m *Machine) rank(c *candidate, of instanceInfo, identity uint64) int {
	if m.isPool(c.key) {
		return rankByShare(m.table.Declaration(c.key).Traffic, of.instance, of.authID, c.election.jobRunner)
	}
	if c.declared == nil || identity == 0 {
		return 0
	}
	at := slices.IndexFunc(c.declared.Prefer, func(preferred string) bool {
		return succession.MatchInstance(preferred, of.instance, of.authID) && (strings.Contains(preferred, "@") || !of.nameTaken)
	})
	if at < 0 {
		return 0
	}
	return len(c.declared.Prefer) - at
}

// rankByShare returns how strongly an instance is preferred for running a load-balanced service's background job. The result
// grows with the share of the instance's group in spec.traffic, and is 0 without spec.traffic. The parameter latest is the
// instance that was last elected to run the job. Its group wins a tie between equal shares, since either group may be the
// canary.
func rankByShare(traffic *registry.Traffic, instance, authID string, latest *instanceInfo) int {
	if traffic == nil {
		return 0
	}
	group := traffic.Match(instance, authID)
	share := 100
	for _, rule := range traffic.Rules {
		share -= rule.Percent
	}
	if group >= 0 {
		share = traffic.Rules[group].Percent
	}
	rank := 2 * max(share, 0)
	if group == trafficGroupOf(traffic, latest) {
		rank++
	}
	return rank
}

// trafficGroupOf returns the index of the spec.traffic entry that matches instance, or -1. Both arguments may be nil.
func trafficGroupOf(traffic *registry.Traffic, instance *instanceInfo) int {
	if traffic == nil || instance == nil {
		return -1
	}
	return traffic.Match(instance.instance, instance.authID)
}
