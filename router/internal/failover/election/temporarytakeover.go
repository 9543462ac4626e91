package election

import (
	"slices"

	"github.com/wamp-operator/wamp-operator/router/internal/failover/tenure"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// When an edit merges several elections into one service, the service gets an active instance only after all previously
// active instances have ended their terms. The calls or the job of such an instance may wait for a merged procedure that has
// no active callee, which would be a deadlock. The instance then has itself elected for that single procedure, as a
// temporary stand-in, with the usual votes. That term contradicts the configuration from its start, so it is merged like the
// others. An instance also stands in for a procedure whose term it has ended ahead of the other instances, so that no
// standby takes the procedure in the meantime.

// startTemporaryTakeovers avoids a deadlock while an edit changes the service of the active instance c. If c's calls or background
// job may be waiting for procedures that have no active callee, it makes c's session take them over temporarily.
func (m *Machine) startTemporaryTakeovers(c *candidate) {
	if c.pool || !m.hasOutdatedScope(c) {
		return
	}
	// Include the service that c was elected for. It cannot elect a new instance until c's term ends, even if an edit has
	// replaced its procedures with others.
	services := slices.DeleteFunc(append(m.declaredServicesOf(c), c.key), func(service Key) bool {
		return m.declared[service] == nil || m.declaredScope(service) == c.next.Scope
	})
	if len(services) == 0 || !m.mayBeBlockedOnCall(c) {
		return
	}
	m.wakeAt(c, m.now.Add(allowCallbacksAfter))
	if m.now.Sub(c.handoverSince) < allowCallbacksAfter {
		return
	}
	session := c.entry.Session
	for _, key := range m.proceduresBlockedByTerm(c, services) {
		if !m.hasNoElectedCallee(key) {
			continue
		}
		record := m.find(key, session)
		if record != nil && record.phase == Standby && !record.next.Left {
			record.mainElection = &c.key
			m.wakeSession(key, session)
		}
	}
}

// mayBeBlockedOnCall reports whether the handover of the active instance c waits for a background job or an invocation that
// may itself wait for a call that c has made. It considers the invocations of all services and procedures that c's session
// hands over, because the session finishes them together.
func (m *Machine) mayBeBlockedOnCall(c *candidate) bool {
	if c.phase == Active {
		return c.next.RunsOut && allOpenCallsOf(c.callee(), noTime).Calling
	}
	return m.awaitsJob(c) || (c.phase == Finishing && m.openCallsOfSession(c).Calling)
}

// proceduresBlockedByTerm returns the procedures of c's session that may be unable to elect a callee while c stays active,
// after a configuration change has altered c's service. These are the procedures in the given services, and those that
// cannot move to their new service until c's term ends.
func (m *Machine) proceduresBlockedByTerm(c *candidate, services []Key) []Key {
	var found []Key
	for _, service := range services {
		found = append(found, m.proceduresOf(service, c.entry.Session)...)
	}
	for _, seat := range m.scopeStateOf(c.key, c.entry).Waiting() {
		if seat.Session == c.entry.Session && m.ServiceFor(seat.Election) != "" {
			found = append(found, seat.Election)
		}
	}
	slices.SortFunc(found, Key.Compare)
	return slices.Compact(found)
}

// hasNoElectedCallee reports whether procedure has no elected callee, in its own election or in any service's.
func (m *Machine) hasNoElectedCallee(procedure Key) bool {
	holds := func(t tenure.Record) bool { return t.Phase.Holds() }
	return !slices.ContainsFunc(m.ledger.Overlapping(procedure, ""), func(t *tenure.ScopeState) bool { return t.AnyRecord(holds) })
}

// candidateInMainElection returns the state of c's session in the election where the session is already active. c is its
// state in the election of a single procedure, which it takes over temporarily while a configuration change merges services.
// The result is nil if the session is no longer active, or the change was undone.
func (m *Machine) candidateInMainElection(c *candidate) *candidate {
	holder := m.find(*c.mainElection, c.entry.Session)
	if holder == nil || !holder.phase.isElected() || !m.hasOutdatedScope(holder) {
		return nil
	}
	return holder
}

// endUnneededTemporaryTakeover ends c's attempt to take over a procedure temporarily during a merge of services, once the procedure has an
// elected callee or the attempt is no longer needed.
func (m *Machine) endUnneededTemporaryTakeover(c *candidate) {
	if c.mainElection == nil {
		return
	}
	if m.candidateInMainElection(c) == nil || m.ServiceFor(c.key) == "" || !m.hasNoElectedCallee(c.key) {
		c.mainElection = nil
		return
	}
	m.pollAfter(c, pollInterval)
}

// advanceTemporaryTakeover starts or continues the vote that lets c take over a procedure temporarily during a merge of services. The
// new term counts as a continuation of the session's ending term in another election, so that the session keeps its priority
// in the merged service.
func (m *Machine) advanceTemporaryTakeover(c *candidate) {
	holder := m.candidateInMainElection(c)
	switch {
	case !m.mayTakeOverTemporarily(c, holder):
		m.resign(c)
	case c.phase == Standby:
		c.previousTenure = new(holder.next.Tenure)
		m.beginVoting(c)
		c.previousTenure = nil
	default:
		m.countVotes(c)
	}
}

// mayTakeOverTemporarily reports whether c may ask for votes to take over its procedure temporarily during a merge of services. holder
// is the same session in the election where it is still active. Competitors that are themselves waiting for holder's term to
// end are ignored.
func (m *Machine) mayTakeOverTemporarily(c, holder *candidate) bool {
	claims := func(e *registry.Entry) bool { return e.Standing().Phase == registry.Claiming }
	if !c.entry.Eligible() || (c.list.FindTenured(claims) != nil && m.cachedNextActive(c.list) != c.entry) {
		return false
	}
	return !m.mustYieldToCompetitor(c, true, m.scopeStateOf(holder.key, holder.entry))
}
