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

// Instances are compared by their required procedures, for two questions.
//
// Who fills a vacancy? Each router marks its own candidates as incomplete if another one has more of what the manifest lists,
// or else more of what the latest holder has served. All routers order the candidates by these marks. Beside the holder, all
// standbys can be incomplete, so the router that names a successor also compares their procedures.
//
// Who replaces a healthy holder? Only a challenger: a standby that has all procedures of the holder, and more. A holder that
// has never been complete also yields to a standby that restores what is listed or lost, whatever else the holder has.
//
// In a pool the share of the calls comes first, so only the instances with the highest rank count for these questions.

// compareDelay is the time from a change of a service's records to the comparison of its instances, unless the service has
// no holder.
const compareDelay = 100 * time.Millisecond

// comparison is the result of the last comparison of the instances of a service.
type comparison struct {
	// best has, for each degree of health, the best coverage of an eligible candidate that is at least as healthy.
	best [succession.Lost + 1]coverage
	// challengers are those of the holder with the session challenged.
	challengers map[wamp.ID]challenge
	challenged  wamp.ID
	// compareAt is when the next comparison is due, or zero.
	compareAt time.Time
}

// coverage counts the required procedures of an instance that the manifest lists, and that the latest holder has served.
type coverage struct{ listed, served int }

func (a coverage) less(b coverage) bool {
	return cmp.Or(cmp.Compare(a.listed, b.listed), cmp.Compare(a.served, b.served)) < 0
}

// challenge is the claim of a healthy standby to have better procedures than the holder.
type challenge struct {
	// since is when the standby became a challenger, and dueAt from when on it replaces the holder.
	since, dueAt time.Time
}

func (m *Machine) scheduleComparison(el *election) {
	if el.key.IsService() && el.compareAt.IsZero() && len(el.seats) > 0 {
		el.compareAt = m.now.Add(compareDelay)
		m.setTimer(el.compareAt, el.key, 0)
	}
}

// compare compares the instances of a service, if that is due.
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

// leastRank returns the rank that a candidate needs for its procedures to count against others.
func (m *Machine) leastRank(el *election, list *registry.CalleeList) (rank int) {
	if !m.isPool(el.key) {
		return math.MinInt // a rank can be negative; see demoteIfFailing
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

// isRestartOfFailedRelease reports whether a candidate has started since a holder of its release failed. It may do so while
// the lease of that holder runs out, and must not win the vacancy by its procedures each time.
func (m *Machine) isRestartOfFailedRelease(el *election, e *registry.Entry) bool {
	t := &el.history.trial
	r := m.rosters[el.key][e.Session]
	return t.hasFailed(m.now) && r.has(t.procedure) && !r.registeredAt.Before(t.failedAt) && m.now.Sub(r.registeredAt) < t.settleTime()
}

// coverageOf returns the coverage of a candidate. Other routers know only how many procedures it is refused, so these
// count as procedures of the holder.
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

// isIncomplete reports whether another candidate, which is at least as healthy, has a better coverage.
func (m *Machine) isIncomplete(el *election, e *registry.Entry) bool {
	health, _ := e.Handicap()
	return el.key.IsService() && m.coverageOf(el, e).less(el.best[health])
}

// findChallengers returns the healthy standbys that have better procedures than the holder.
func (m *Machine) findChallengers(el *election, list *registry.CalleeList, holder *registry.Entry, leastRank int) (found map[wamp.ID]challenge) {
	own := m.rosters[el.key][holder.Session]
	if own == nil {
		return nil
	}
	needed := m.neededBy(el, own)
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

// needs are the required procedures that a holder should have. Both lists are empty if it has them all.
type needs struct {
	// listed are named by the manifest. earlier were served by earlier holders.
	listed, earlier []Key
}

// neededBy returns the needs of the holder with a roster, and notes in the history if it has met them.
func (m *Machine) neededBy(el *election, holder *roster) (n needs) {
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
	return needs{}
}

// challengeOf reports whether a standby challenges the holder, and returns from when on it replaces that holder.
func (m *Machine) challengeOf(el *election, holder, standby *registry.Entry, needed needs, since time.Time) (dueAt time.Time, challenges bool) {
	own := m.rosters[el.key][holder.Session]
	other := m.rosters[el.key][standby.Session]
	refused := standby.Standing().Refused
	hasMore := m.sizeOf(el.key, standby) > m.sizeOf(el.key, holder) && len(lackedBy(own, other)) <= refused
	listed := succession.Differ(needed.listed, own.serves, other.serves)
	earlier := succession.Differ(needed.earlier, own.serves, other.serves)
	// An order has given up what its successor lacks, though the standbys of that time had it.
	if cause := holder.Standing().Cause; cause == standing.Switchover || cause == standing.InstanceDrained {
		if standby.Place() <= holder.Standing().Horizon {
			earlier.Gained = 0
		}
	}
	// With the policy single, either instance may be refused what the other one has.
	gains := func(d succession.Difference) bool { return d.Gained > holder.Standing().Refused && d.Lost <= refused }
	restores := gains(listed) || (listed.Lost <= refused && gains(earlier))
	t := &el.history.trial
	switch {
	case !hasMore && (!restores || el.history.complete):
		return noTime, false
	case t.hasFailed(m.now) && other.has(t.procedure) && !own.has(t.procedure):
		return since.Add(t.settleTime()), true
	case !restores:
		return since.Add(settleTime), true
	case !hasMore: // it may yet register what the holder has
		return other.grewAt.Add(registerPause), true
	}
	return since, true
}

// challenges reports whether a standby has better procedures than a holder, and returns from when on it replaces that holder.
func (el *election) challenges(standby, holder wamp.ID) (dueAt time.Time, challenges bool) {
	c, found := el.challengers[standby]
	return c.dueAt, found && el.challenged == holder
}

// supersedes reports whether a standby replaces a holder now for its procedures. It wakes the holder if that is due later.
func (m *Machine) supersedes(c *candidate, standby *registry.Entry) bool {
	dueAt, challenges := c.election.challenges(standby.Session, c.entry.Session)
	if !challenges {
		return false
	}
	if m.now.Before(dueAt) {
		m.wakeAt(c, dueAt)
		if dueAt.Sub(m.now) > settleTime {
			return false
		}
		m.pollAfter(c, recheck)
		return m.waitsFor(c, standby)
	}
	return !m.stillRegisters(c, c.entry.Session)
}
