package election

import (
	"slices"

	"github.com/wamp-operator/wamp-operator/router/cluster/internal/election/tenure"
	"github.com/wamp-operator/wamp-operator/router/cluster/internal/standing"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
)

// A merged service gets a holder only when all tenures of its parts have ended. The calls or the job of such a tenure may
// wait for a procedure of another part, and that part may have no holder, so neither could go on. The session of the tenure
// then claims the procedure's own election, as a stand-in. The claim needs the usual votes. The stand-in's tenure is outdated
// from its start, so it is merged like any other part. A session also stands in for a procedure whose tenure it has ended ahead of
// the other parts, so that no standby takes that procedure in the meantime.

// appointStandIns makes the session of a holder that regroups claim the procedures that the holder's work may wait for.
func (m *Machine) appointStandIns(c *candidate) {
	if c.pool || !m.isOutdated(c) {
		return
	}
	// The holder's own service waits for the tenure too, even if an edit has given that name to other procedures.
	services := slices.DeleteFunc(append(m.targetsOf(c), c.key), func(service Key) bool {
		return m.declared[service] == nil || m.declaredScope(service) == c.next.Scope
	})
	if len(services) == 0 || !m.mayAwaitCall(c) {
		return
	}
	m.wakeAt(c, m.now.Add(callbacksAfter))
	if m.now.Sub(c.handoverSince) < callbacksAfter {
		return
	}
	session := c.entry.Session
	for _, key := range m.proceduresAwaiting(c, services) {
		if !m.isVacant(key) {
			continue
		}
		record := m.find(key, session)
		if record != nil && record.phase == Standby && !record.next.Left {
			record.standsInFor = &c.key
			m.wakeSession(key, session)
		}
	}
}

// mayAwaitCall reports whether a handover waits for work that may itself wait for a call. All tenures of a session finish
// their calls together, so the calls of each count.
func (m *Machine) mayAwaitCall(c *candidate) bool {
	if c.phase == Active {
		return c.next.RunsOut && allWorkOf(c.entry.Handle, noTime).Calling
	}
	return m.awaitsJob(c) || (c.phase == Finishing && m.workOfSession(c).Calling)
}

// proceduresAwaiting returns the procedures that the session of a holder has in some services, or will bring into the
// holder's own service when the tenure has ended.
func (m *Machine) proceduresAwaiting(c *candidate, services []Key) []Key {
	var found []Key
	for _, service := range services {
		found = append(found, m.proceduresOf(service, c.entry.Session)...)
	}
	for _, seat := range m.territoryOf(c.key, c.entry).Waiting() {
		if seat.Session == c.entry.Session && m.ServiceFor(seat.Election) != "" {
			found = append(found, seat.Election)
		}
	}
	slices.SortFunc(found, compareKeys)
	return slices.Compact(found)
}

// isVacant reports whether no holder has a procedure in its scope.
func (m *Machine) isVacant(procedure Key) bool {
	holds := func(t tenure.Record) bool { return t.Phase.Holds() }
	return !slices.ContainsFunc(m.ledger.Overlapping(procedure, ""), func(t *tenure.Territory) bool { return t.Has(holds) })
}

// appointer returns the holder for which a record is a stand-in, or nil if its tenure has ended or is no longer outdated.
func (m *Machine) appointer(c *candidate) *candidate {
	holder := m.find(*c.standsInFor, c.entry.Session)
	if holder == nil || !holder.phase.holds() || !m.isOutdated(holder) {
		return nil
	}
	return holder
}

// deriveStandIn ends the appointment of a stand-in whose claim is no longer needed, or has won.
func (m *Machine) deriveStandIn(c *candidate) {
	if c.standsInFor == nil {
		return
	}
	if m.appointer(c) == nil || m.ServiceFor(c.key) == "" || !m.isVacant(c.key) {
		c.standsInFor = nil
		return
	}
	m.pollAfter(c, recheck)
}

// claimAsStandIn makes one step of the claim of a stand-in. The claim resumes the tenure of the appointer, so that the
// session keeps its turn in the merged service.
func (m *Machine) claimAsStandIn(c *candidate) {
	appointer := m.appointer(c)
	switch {
	case !m.mayStandIn(c, appointer):
		m.resign(c)
	case c.phase == Standby:
		c.former = new(appointer.next.Tenure)
		m.beginClaim(c)
		c.former = nil
	default:
		m.countVotes(c)
	}
}

// mayStandIn is mayClaim for a stand-in. Claims that wait for the appointer do not precede the stand-in.
func (m *Machine) mayStandIn(c, appointer *candidate) bool {
	claims := func(e *registry.Entry) bool { return e.Standing().Phase == standing.Claiming }
	if !c.entry.Eligible() || (c.list.FindTenured(claims) != nil && m.nextOf(c.list) != c.entry) {
		return false
	}
	return !m.isPreceded(c, true, m.territoryOf(appointer.key, appointer.entry))
}
