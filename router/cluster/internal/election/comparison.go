package election

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/succession"
	"github.com/wamp-operator/wamp-operator/router/cluster/internal/standing"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// This file compares the instances of a service by the required procedures that they have registered. The comparison decides
// which standby takes over when there is no holder (active instance), and whether a standby replaces a healthy holder.
//
// For the choice among standbys, each router marks a local candidate as incomplete if another candidate has registered more
// of the procedures that the manifest lists or, in a tie, more of the latest holder's procedures. All routers order the
// candidates by this flag. Compared with the holder, all standbys can be incomplete, so the router that names a successor
// also compares their procedures directly.
//
// A healthy holder is replaced only by a challenger: a standby that has registered all of the holder's procedures, and more.
// A holder that has never been complete also yields to a standby that adds procedures which the manifest lists or an earlier
// holder served, even if the standby lacks other procedures of the holder.
//
// In a pool, an instance's share of the traffic matters more than its procedures. So only the instances with the highest
// rank can make another instance incomplete or challenge it.

// compareDelay is the time from a change of a service's registrations to the comparison of its instances' procedures. There
// is no delay if no instance is active.
const compareDelay = 100 * time.Millisecond

// comparison is the result of comparing the instances of a service by the procedures that they have registered.
type comparison struct {
	// best holds, for each health level, the highest counts of registered procedures among the instances that could become
	// active and are at least that healthy.
	best [succession.Lost + 1]coverage
	// challengers holds the standbys that have a better set of procedures than the active instance. challenged is that
	// instance's session.
	challengers map[wamp.ID]challenge
	challenged  wamp.ID
	// compareAt is when the instances' registered procedures are compared next, or zero if no comparison is scheduled.
	compareAt time.Time
}

// coverage measures how completely an instance implements its service. Of the non-optional procedures that it has
// registered, listed counts those named in the WampService, and served counts those that the most recently active instance
// registered too.
type coverage struct{ listed, served int }

func (a coverage) less(b coverage) bool {
	return cmp.Or(cmp.Compare(a.listed, b.listed), cmp.Compare(a.served, b.served)) < 0
}

// challenge holds the timing for a healthy standby that is to replace the active instance because it has a better set of
// procedures.
type challenge struct {
	// since is when the standby was first found to have better procedures, and dueAt is when it may take over.
	since, dueAt time.Time
}

func (m *Machine) scheduleComparison(el *election) {
	if el.key.IsService() && el.compareAt.IsZero() && len(el.seats) > 0 {
		el.compareAt = m.now.Add(compareDelay)
		m.setTimer(el.compareAt, el.key, 0)
	}
}

// compare recomputes which instances of a service lack procedures or permissions, and which should replace the active
// instance. It does nothing unless a comparison is due.
func (m *Machine) compare(el *election, list *registry.CalleeList) {
	holder := list.Holder()
	if el.compareAt.IsZero() || (m.now.Before(el.compareAt) && holder != nil) {
		return
	}
	m.forgetUnregistered(el)
	var next comparison
	if m.declared[el.key] != nil {
		leastRank := m.leastRank(el, list)
		next.best = m.bestCoverage(el, list, leastRank)
		if holder != nil && !holder.Left() {
			next.challenged = holder.Session
			next.challengers = m.findChallengers(el, list, holder, leastRank)
		}
	}
	el.comparison = next
	for i := range list.Entries {
		e := &list.Entries[i]
		if e.Member == m.self && !e.Left() && m.isIncomplete(el, e) != e.Standing().Incomplete {
			el.markDue(e.Session)
		}
	}
	m.comparePermissions(el)
}

// leastRank returns how strongly an instance must be preferred for its procedures to set the standard for the other
// instances. In a load-balanced service, that is the highest preference rank of a healthy instance. Other services have no
// minimum.
func (m *Machine) leastRank(el *election, list *registry.CalleeList) (rank int) {
	if !m.isPool(el.key) {
		return math.MinInt // an instance that keeps failing has a negative preference rank
	}
	for i := range list.Entries {
		e := &list.Entries[i]
		if health, _ := e.Handicap(); e.Eligible() && health == 0 {
			rank = max(rank, e.Standing().Rank)
		}
	}
	return rank
}

func (m *Machine) bestCoverage(el *election, list *registry.CalleeList, leastRank int) (best [succession.Lost + 1]coverage) {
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
// release failed. A crashing instance can restart before its old lease expires, and must not win each time because it has
// more procedures.
func (m *Machine) isRestartOfFailedRelease(el *election, e *registry.Entry) bool {
	t := &el.history.trial
	r := m.rosters[el.key][e.Session]
	return t.hasFailed(m.now) && r.has(t.procedure) && !r.registeredAt.Before(t.failedAt) && m.now.Sub(r.registeredAt) < t.probationTime()
}

// coverageOf counts how many of the service's expected procedures the instance e has registered. Registrations that were
// refused under the policy single are added to both counts of the result, because other routers know only their number.
func (m *Machine) coverageOf(el *election, e *registry.Entry) coverage {
	r := m.rosters[el.key][e.Session]
	s := m.declared[el.key]
	if r == nil || s == nil {
		return coverage{}
	}
	refused := e.Standing().Refused
	return coverage{
		listed: min(r.listed+refused, len(s.listed)),
		served: min(el.history.countServed(e.Session, r)+refused, len(el.history.served)),
	}
}

// isIncomplete reports whether another candidate, at least as healthy as e, has registered more of the service's expected
// procedures.
func (m *Machine) isIncomplete(el *election, e *registry.Entry) bool {
	health, _ := e.Handicap()
	return el.key.IsService() && m.coverageOf(el, e).less(el.best[health])
}

// findChallengers returns the healthy standbys that have a better set of procedures than holder, the active instance.
func (m *Machine) findChallengers(el *election, list *registry.CalleeList, holder *registry.Entry, leastRank int) (found map[wamp.ID]challenge) {
	own := m.rosters[el.key][holder.Session]
	if own == nil {
		return nil
	}
	needed := m.expectedOf(el, own)
	for i := range list.Entries {
		e := &list.Entries[i]
		health, _ := e.Handicap()
		if e == holder || !e.Eligible() || health > 0 || e.Standing().Rank < leastRank || m.rosters[el.key][e.Session] == nil {
			continue
		}
		since := m.now
		last, known := el.challengers[e.Session]
		if known && el.challenged == holder.Session {
			since = last.since
		}
		dueAt, challenges := m.challengeOf(el, holder, e, needed, since)
		if !challenges {
			continue
		}
		if found == nil {
			found = map[wamp.ID]challenge{}
		}
		found[e.Session] = challenge{since: since, dueAt: dueAt}
	}
	return found
}

// expectedProcedures lists the required procedures that the active instance should serve. Both lists are empty if it serves
// them all.
type expectedProcedures struct {
	// listed holds the procedures that the manifest names, and earlier the procedures that previously active instances
	// served.
	listed, earlier []Key
}

// expectedOf returns the procedures that holder, the active instance, should serve. If it serves them all, expectedOf
// returns empty lists and records that in the service's history.
func (m *Machine) expectedOf(el *election, holder *roster) (n expectedProcedures) {
	h := &el.history
	isRequired := func(procedure Key) bool {
		service, _ := m.declaredIn(procedure)
		return service == el.key && !m.isOptional(procedure)
	}
	h.forgetEarlier(m.now)
	n.earlier = slices.DeleteFunc(slices.Collect(maps.Keys(h.earlier)), func(procedure Key) bool { return !isRequired(procedure) })
	n.listed = slices.DeleteFunc(slices.Clone(m.declared[el.key].listed), m.isOptional)
	lacks := func(procedure Key) bool { return !holder.serves(procedure) }
	if slices.ContainsFunc(n.listed, lacks) || slices.ContainsFunc(n.earlier, lacks) {
		return n
	}
	if h.holder != 0 && m.rosters[el.key][h.holder] == holder {
		h.complete = true
		h.earlier = nil
	}
	return expectedProcedures{}
}

// challengeOf reports whether standby has a better set of procedures than the active instance holder, and returns when it
// may take over.
func (m *Machine) challengeOf(el *election, holder, standby *registry.Entry, needed expectedProcedures, since time.Time) (dueAt time.Time, challenges bool) {
	own := m.rosters[el.key][holder.Session]
	other := m.rosters[el.key][standby.Session]
	refused := standby.Standing().Refused
	hasMore := m.sizeOf(el.key, standby) > m.sizeOf(el.key, holder) && len(lackedBy(own, other)) <= refused
	listed := succession.Differ(needed.listed, own.serves, other.serves)
	earlier := succession.Differ(needed.earlier, own.serves, other.serves)
	// A switchover or drain deliberately gave up the procedures that the new active instance lacks. So they are no advantage
	// for a standby that was already registered then.
	if cause := holder.Standing().Cause; cause == standing.Switchover || cause == standing.InstanceDrained {
		if standby.Place() <= holder.Standing().Horizon {
			earlier.Gained = 0
		}
	}
	// With the policy single, an instance may lack a procedure only because the other instance registered it first, so allow
	// for refused registrations.
	gains := func(d succession.Difference) bool { return d.Gained > holder.Standing().Refused && d.Lost <= refused }
	restores := gains(listed) || (listed.Lost <= refused && gains(earlier))
	t := &el.history.trial
	switch {
	case !hasMore && (!restores || el.history.complete):
		return noTime, false
	case t.hasFailed(m.now) && other.has(t.procedure) && !own.has(t.procedure):
		return since.Add(t.probationTime()), true
	case !restores:
		return since.Add(probationTime), true
	case !hasMore: // give the standby time to register the active instance's other procedures
		return other.grewAt.Add(registerPause), true
	}
	return since, true
}

// challenges reports whether the last comparison found that standby has a better set of procedures than the active instance
// holder, and returns when it may take over.
func (el *election) challenges(standby, holder wamp.ID) (dueAt time.Time, challenges bool) {
	c, found := el.challengers[standby]
	return c.dueAt, found && el.challenged == holder
}

// supersedes reports whether standby should replace the active instance c now, because it has a better set of procedures. If
// that is due later, it sets a timer for c.
func (m *Machine) supersedes(c *candidate, standby *registry.Entry) bool {
	dueAt, challenges := c.election.challenges(standby.Session, c.entry.Session)
	if !challenges {
		return false
	}
	if m.now.Before(dueAt) {
		m.wakeAt(c, dueAt)
		if dueAt.Sub(m.now) > probationTime {
			return false
		}
		m.pollAfter(c, pollInterval)
		return m.waitsFor(c, standby)
	}
	return !m.stillRegisters(c, c.entry.Session)
}
