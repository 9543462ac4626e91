package election

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/rules/succession"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// This file compares the instances of a service by the required procedures that they have registered. The comparison decides
// which standby takes over when there is no holder (active instance), and whether a standby replaces a healthy holder.
//
// To choose among standbys, each router flags a local instance as incomplete if another instance has registered more of the
// procedures that the WampService lists. A tie is decided by the procedures of the most recently active instance. All
// routers prefer instances without this flag. All standbys can have fewer procedures than the active instance, and so be
// flagged, so the router that names a successor also compares their procedures directly.
//
// A standby's procedures let it replace a healthy active instance only if it has registered all of that instance's
// procedures, and more. There is one exception, for an active instance that has never had all expected procedures: those
// that the WampService lists or its predecessors served. It also yields to a standby that adds expected procedures, even if
// the standby lacks some of its other procedures.
//
// In a load-balanced service, an instance's share of the traffic matters more than its procedures. So only the instances
// with the highest preference can win against another instance by having more procedures.

// compareDelay is the time from a change of a service's registrations to the comparison of its instances' procedures. There
// is no delay if no instance is active.
const compareDelay = 100 * time.Millisecond

// instanceComparison is the result of comparing the instances of a service by the procedures that they have registered.
type instanceComparison struct {
	// bestCoverageByHealth is indexed by health level. Each element holds the procedure counts of the most complete instance
	// that could become active and is at least that healthy.
	bestCoverageByHealth [succession.Lost + 1]procedureCoverage
	// betterStandbys holds the standbys that should replace the active instance because they offer procedures that it lacks.
	// comparedActive is the session of the active instance that they were compared with, or 0 while none is active.
	betterStandbys map[wamp.ID]pendingTakeover
	comparedActive wamp.ID
	// compareAt is when the instances' registered procedures are compared next, or zero if no comparison is scheduled.
	compareAt time.Time
}

// procedureCoverage measures how completely an instance implements its service, by counting the non-optional procedures that
// it has registered. inManifest counts those named in the WampService, and sharedWithActive those that the most recently
// active instance registered too.
type procedureCoverage struct{ inManifest, sharedWithActive int }

func (c procedureCoverage) less(b procedureCoverage) bool {
	return cmp.Or(cmp.Compare(c.inManifest, b.inManifest), cmp.Compare(c.sharedWithActive, b.sharedWithActive)) < 0
}

// pendingTakeover holds the timing for a healthy standby that is to replace the active instance because it has a better set of
// procedures.
type pendingTakeover struct {
	// since is when the standby was first found to offer procedures that the active instance lacks, and dueAt is when it may
	// take over. A change of the active instance keeps since, or instances that keep restarting would hold off a release for ever.
	since, dueAt time.Time
}

func (m *Machine) scheduleComparison(el *election) {
	if el.key.IsService() && el.compareAt.IsZero() && len(el.candidates) > 0 {
		el.compareAt = m.now.Add(compareDelay)
		m.setTimer(el.compareAt, el.key, 0)
	}
}

// compareInstances recomputes which instances of a service lack procedures or permissions, and which should replace the active
// instance. It does nothing unless a comparison is due.
func (m *Machine) compareInstances(el *election, list *registry.CalleeList) {
	holder := list.Holder()
	if el.compareAt.IsZero() || (m.now.Before(el.compareAt) && holder != nil) {
		return
	}
	m.forgetUnregistered(el)
	var next instanceComparison
	if m.declared[el.key] != nil {
		leastRank := m.minComparedRank(el, list)
		next.bestCoverageByHealth = m.bestCoverage(el, list, leastRank)
		next.betterStandbys = el.betterStandbys // a probation goes on while no instance is active
		if holder != nil && !holder.Left() {
			next.comparedActive = holder.Session
			next.betterStandbys = m.findBetterStandbys(el, list, holder, leastRank)
		}
	}
	el.instanceComparison = next
	for i := range list.Entries {
		e := &list.Entries[i]
		if e.Member == m.self && !e.Left() && m.isIncomplete(el, e) != e.Standing().Incomplete {
			el.markDue(e.Session)
		}
	}
	m.comparePermissions(el)
}

// minComparedRank returns the preference rank that an instance needs before having more procedures gives it priority over
// other instances. In a load-balanced service, that is the highest rank of any healthy instance. Other services have no
// minimum.
func (m *Machine) minComparedRank(el *election, list *registry.CalleeList) (rank int) {
	if !m.isPool(el.key) {
		// A minimum of 0 would exclude instances that keep failing, whose preference rank is negative.
		return math.MinInt
	}
	for i := range list.Entries {
		e := &list.Entries[i]
		if health, _ := e.Handicap(); e.Eligible() && health == 0 {
			rank = max(rank, e.Standing().Rank)
		}
	}
	return rank
}

func (m *Machine) bestCoverage(el *election, list *registry.CalleeList, leastRank int) (best [succession.Lost + 1]procedureCoverage) {
	for i := range list.Entries {
		e := &list.Entries[i]
		if !e.Eligible() || e.Standing().Rank < leastRank || m.isRestartOfFailedRelease(el, e) {
			continue
		}
		own := m.coverageOf(el, e)
		health, _ := e.Handicap()
		for ; health < len(best); health++ {
			if best[health].less(own) {
				best[health] = own
			}
		}
	}
	return best
}

// isRestartOfFailedRelease reports whether e has recently registered after an active instance of the same application
// release failed. A crash-looping instance can restart before its old lease expires. Its additional procedures must not get
// it elected again after every crash.
func (m *Machine) isRestartOfFailedRelease(el *election, e *registry.Entry) bool {
	t := &el.history.releaseFailures
	r := m.proceduresByInstance[el.key][e.Session]
	return t.hasFailed(m.now) && r.has(t.procedure) && !r.registeredAt.Before(t.failedAt) && m.now.Sub(r.registeredAt) < t.probationTime()
}

// coverageOf counts how many of the service's expected procedures the instance e has registered. Under the policy single, a
// REGISTER that was refused because another instance has the procedure counts as well. Other routers learn only how many
// were refused, and not which, so that number is added to both fields of the result.
func (m *Machine) coverageOf(el *election, e *registry.Entry) procedureCoverage {
	r := m.proceduresByInstance[el.key][e.Session]
	s := m.declared[el.key]
	if r == nil || s == nil {
		return procedureCoverage{}
	}
	refused := e.Standing().Refused
	return procedureCoverage{
		inManifest:       min(r.inManifest+refused, len(s.exactProcedures)),
		sharedWithActive: min(el.history.countSharedWithActive(e.Session, r)+refused, len(el.history.activeProcedures)),
	}
}

// isIncomplete reports whether another candidate, at least as healthy as e, has registered more of the service's expected
// procedures.
func (m *Machine) isIncomplete(el *election, e *registry.Entry) bool {
	health, _ := e.Handicap()
	return el.key.IsService() && m.coverageOf(el, e).less(el.bestCoverageByHealth[health])
}

// findBetterStandbys returns the healthy standbys that have a better set of procedures than holder, the active instance.
func (m *Machine) findBetterStandbys(el *election, list *registry.CalleeList, holder *registry.Entry, leastRank int) (found map[wamp.ID]pendingTakeover) {
	own := m.proceduresByInstance[el.key][holder.Session]
	if own == nil {
		return nil
	}
	needed := m.expectedProceduresOf(el, own)
	for i := range list.Entries {
		e := &list.Entries[i]
		health, _ := e.Handicap()
		if e == holder || !e.Eligible() || health > 0 || e.Standing().Rank < leastRank || m.proceduresByInstance[el.key][e.Session] == nil {
			continue
		}
		since := cmp.Or(el.betterStandbys[e.Session].since, m.now)
		dueAt, challenges := m.computeTakeoverTime(el, holder, e, needed, since)
		if !challenges {
			continue
		}
		put(&found, e.Session, pendingTakeover{since: since, dueAt: dueAt})
	}
	return found
}

// expectedProcedures holds the non-optional procedures that a service's active instance should serve, from two sources: the
// WampService and the previously active instances. The zero value means that the instance lacks none of them.
type expectedProcedures struct {
	// inManifest holds the procedures that the WampService names. previouslyServed holds the procedures that previously
	// active instances served.
	inManifest, previouslyServed []Key
}

// expectedProceduresOf returns the procedures that holder, the active instance, should serve. If it serves them all, expectedProceduresOf
// returns empty lists and records that in the service's history.
func (m *Machine) expectedProceduresOf(el *election, holder *instanceProcedures) (n expectedProcedures) {
	h := &el.history
	isRequired := func(procedure Key) bool {
		service, _ := m.declaredIn(procedure)
		return service == el.key && !m.isOptional(procedure)
	}
	h.expirePreviouslyServed(m.now)
	n.previouslyServed = slices.DeleteFunc(slices.Collect(maps.Keys(h.previouslyServed)), func(procedure Key) bool { return !isRequired(procedure) })
	n.inManifest = slices.DeleteFunc(slices.Clone(m.declared[el.key].exactProcedures), m.isOptional)
	lacks := func(procedure Key) bool { return !holder.serves(procedure) }
	if slices.ContainsFunc(n.inManifest, lacks) || slices.ContainsFunc(n.previouslyServed, lacks) {
		return n
	}
	if h.lastActive != 0 && m.proceduresByInstance[el.key][h.lastActive] == holder {
		h.hasServedAll = true
		h.previouslyServed = nil
	}
	return expectedProcedures{}
}

// computeTakeoverTime reports whether standby has a better set of procedures than the active instance holder, and returns when it
// may take over.
func (m *Machine) computeTakeoverTime(el *election, holder, standby *registry.Entry, needed expectedProcedures, since time.Time) (dueAt time.Time, challenges bool) {
	own := m.proceduresByInstance[el.key][holder.Session]
	other := m.proceduresByInstance[el.key][standby.Session]
	refused := standby.Standing().Refused
	hasMore := m.requiredProcedureCount(el.key, standby) > m.requiredProcedureCount(el.key, holder) && len(lackedBy(own, other)) <= refused
	addsListed := countServedOnlyBy(other, own, needed.inManifest)
	dropsListed := countServedOnlyBy(own, other, needed.inManifest)
	addsEarlier := countServedOnlyBy(other, own, needed.previouslyServed)
	dropsEarlier := countServedOnlyBy(own, other, needed.previouslyServed)
	// A user may have chosen the active instance, by a switchover or drain, although it lacks procedures of its predecessor.
	// Ignore those procedures in a standby that was already registered then, so that it does not undo the user's choice.
	if cause := holder.Standing().Cause; cause == registry.Switchover || cause == registry.InstanceDrained {
		if standby.Place() <= holder.Standing().Horizon {
			addsEarlier = 0
		}
	}
	// With the policy single, an instance may lack a procedure only because the other instance registered it first, so allow
	// for refused registrations.
	ownRefused := holder.Standing().Refused
	restores := dropsListed <= refused && (addsListed > ownRefused || (addsEarlier > ownRefused && dropsEarlier <= refused))
	t := &el.history.releaseFailures
	switch {
	case !hasMore && (!restores || el.history.hasServedAll):
		return noTime, false
	case t.hasFailed(m.now) && other.has(t.procedure) && !own.has(t.procedure):
		// The standby may have waited since before another instance of its release failed. That time does not count.
		return slices.MaxFunc([]time.Time{since, t.failedAt}, time.Time.Compare).Add(t.probationTime()), true
	case !restores:
		return since.Add(probationTime), true
	case !hasMore: // give the standby time to register the active instance's other procedures
		return other.lastAddedAt.Add(registrationQuietPeriod), true
	}
	return since, true
}

// countServedOnlyBy returns how many of the given procedures the first instance serves and the second does not.
func countServedOnlyBy(first, second *instanceProcedures, procedures []Key) (count int) {
	for _, procedure := range procedures {
		if first.serves(procedure) && !second.serves(procedure) {
			count++
		}
	}
	return count
}

// takeoverTime reports whether the last comparison found that standby has a better set of procedures than the active instance
// holder, and returns when it may take over.
func (el *election) takeoverTime(standby, holder wamp.ID) (dueAt time.Time, challenges bool) {
	c, found := el.betterStandbys[standby]
	return c.dueAt, found && el.comparedActive == holder
}

// supersedes reports whether standby should replace the active instance c now, because it has a better set of procedures. If
// that is due later, it sets a timer for c.
func (m *Machine) supersedes(c *candidate, standby *registry.Entry) bool {
	dueAt, challenges := c.election.takeoverTime(standby.Session, c.entry.Session)
	if !challenges {
		return false
	}
	if m.now.Before(dueAt) {
		m.wakeAt(c, dueAt)
		if dueAt.Sub(m.now) > probationTime {
			return false
		}
		m.pollAfter(c, pollInterval)
		return m.isBlockedOnStandby(c, standby)
	}
	return !m.isStillRegistering(c, c.entry.Session)
}
