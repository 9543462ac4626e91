package election

import (
	"errors"
	"fmt"
	"slices"

	"github.com/wamp-operator/wamp-operator/router/cluster/internal/standing"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Check returns an error if an invariant of this router does not hold. Tests call it between steps. It reads all state.
func (m *Machine) Check() error {
	errs := []error{m.violation}
	for _, key := range sortedKeys(m.elections) {
		errs = append(errs, m.checkElection(m.elections[key]))
	}
	for _, key := range sortedKeys(m.territories.byElection) {
		for _, t := range m.territories.byElection[key] {
			errs = append(errs, m.checkTerritory(t))
		}
	}
	return errors.Join(errs...)
}

func (m *Machine) checkElection(el *election) error {
	list := m.list(el.key)
	if el.queued != (slices.Contains(m.agenda.queue, el.key) || slices.Contains(m.agenda.backlog, el.key)) || !el.queued && (el.allDue || len(el.due) > 0) {
		return fmt.Errorf("%s: the election has work that is not on the agenda", el.key.URI)
	}
	for session := range el.seats {
		if list.FindSession(m.self, session) == nil {
			return fmt.Errorf("%s: session %d has a seat and no record", el.key.URI, session)
		}
	}
	for i := range list.Entries {
		e := &list.Entries[i]
		t := m.tenureOf(el.key, e)
		if (t == nil) != (e.Standing().Phase == standing.Standby) || t != nil && t.Tenure != e.Standing().Tenure {
			return fmt.Errorf("%s: the tenure of session %d differs from its record", el.key.URI, e.Session)
		}
		if e.Member != m.self {
			continue
		}
		err := m.checkSeat(el, e)
		if err != nil {
			return fmt.Errorf("%s: session %d: %w", el.key.URI, e.Session, err)
		}
	}
	return nil
}

// checkSeat compares a record of this router with the table of legal states.
func (m *Machine) checkSeat(el *election, e *registry.Entry) error {
	s := el.seats[e.Session]
	if s == nil {
		s = &seat{}
	}
	record := e.Standing()
	rule := phases[s.phase]
	_, tenured := el.tenured[e.Session]
	switch {
	case record.Phase != rule.published:
		return fmt.Errorf("phase %v is published as %d", s.phase, record.Phase)
	case tenured != (s.phase != Standby), s.phase == Standby && record.Tenure != standing.Tenure{}:
		return fmt.Errorf("phase %v does not agree with the tenure", s.phase)
	case rule.handsOver == s.handoverSince.IsZero():
		return fmt.Errorf("phase %v does not agree with the start of the handover", s.phase)
	case rule.namesSuccessor != (record.Successor != 0):
		return fmt.Errorf("phase %v has the successor %d", s.phase, record.Successor)
	case (record.Callbacks || record.Idle) && s.phase != Finishing:
		return fmt.Errorf("phase %v takes callbacks or is idle", s.phase)
	case s.phase == Claiming && record.Term == 0:
		return errors.New("a claim has no term")
	case s.phase != Standby && (record.Service != "" || el.key.IsService() == (record.Scope == "")):
		return errors.New("a tenure is in the wrong list, or has the wrong kind of scope")
	case record.Away && !record.Left:
		return errors.New("a record is away and has not left")
	}
	return m.checkMembership(el.key, e)
}

// checkMembership verifies that a procedure whose session holds its service is in the scope of that tenure.
func (m *Machine) checkMembership(procedure Key, e *registry.Entry) error {
	id := e.Standing().Service
	if id == "" || e.Left() {
		return nil
	}
	key := serviceKey(procedure, id)
	candidacy := m.list(key).FindSession(m.self, e.Session)
	if candidacy != nil && candidacy.Standing().Phase.Holds() && !m.tenureOf(key, candidacy).territory.scope.contains(procedure) {
		return fmt.Errorf("it gets calls through %s, whose scope lacks the procedure", id)
	}
	return nil
}

// checkTerritory verifies the index, and that a session has no two terms for one procedure.
func (m *Machine) checkTerritory(t *territory) error {
	switch {
	case len(t.tenures) == 0 && t.lease == nil:
		return fmt.Errorf("%s: a territory is empty", t.election.URI)
	case t.lease != nil && (t.lease != m.leases.byElection[t.election] || t.lease.territory != t):
		return fmt.Errorf("%s: the lease of a territory is not in the table", t.election.URI)
	}
	active := map[wamp.ID]*tenure{}
	for _, own := range t.tenures {
		if own.member == m.self && own.Phase.Holds() && own.Term != 0 {
			active[own.session] = own
		}
	}
	for _, other := range t.overlaps {
		if !slices.Contains(other.overlaps, t) {
			return fmt.Errorf("%s overlaps %s, but not the reverse", t.election.URI, other.election.URI)
		}
		for _, second := range other.tenures {
			first := active[second.session]
			if first != nil && first != second && second.Phase.Holds() && second.Term != 0 {
				return fmt.Errorf("session %d holds both %s and %s", second.session, t.election.URI, other.election.URI)
			}
		}
	}
	return nil
}
