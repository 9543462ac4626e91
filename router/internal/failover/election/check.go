package election

import (
	"errors"
	"fmt"
	"slices"

	"github.com/wamp-operator/wamp-operator/router/internal/failover/tenure"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// Check returns an error if this router's election state violates an invariant. It scans all state, and is meant for tests
// to call between two passes of the control loop.
func Check(m *Machine) error {
	errs := []error{m.violation, tenure.Check(m.ledger), m.checkTimers()}
	for _, key := range sortedKeys(m.elections) {
		errs = append(errs, m.checkElection(m.elections[key]))
	}
	return errors.Join(errs...)
}

// checkTimers verifies that no candidate's timer is more than maxSleep in the future.
func (m *Machine) checkTimers() error {
	for _, t := range m.scheduler.timers {
		if t.session != 0 && t.at.Sub(m.now) > maxSleep {
			return fmt.Errorf("%s: session %d has a timer that stays for %v", t.key.URI, t.session, t.at.Sub(m.now))
		}
	}
	return nil
}

func (m *Machine) checkElection(el *election) error {
	list := m.list(el.key)
	if el.queued != (slices.Contains(m.scheduler.queue, el.key) || slices.Contains(m.scheduler.backlog, el.key)) || (!el.queued && (el.allDue || len(el.due) > 0)) {
		return fmt.Errorf("%s: the election's pending work does not agree with the scheduler's queue", el.key.URI)
	}
	for session := range el.candidates {
		if list.FindSession(m.self, session) == nil {
			return fmt.Errorf("%s: session %d has a candidate state but no record", el.key.URI, session)
		}
	}
	for i := range list.Entries {
		e := &list.Entries[i]
		record, t := m.ledger.TenureOf(tenure.CandidateID{Election: el.key, Session: e.Session}, e.Member)
		if (t == nil) != (e.Standing().Phase == registry.Standby) || record.Tenure != e.Standing().Tenure {
			return fmt.Errorf("%s: the tenure of session %d differs from its record", el.key.URI, e.Session)
		}
		if e.Member != m.self {
			continue
		}
		err := errors.Join(m.checkPublishedPhase(el, e), m.checkOneTerm(record, t))
		if err != nil {
			return fmt.Errorf("%s: session %d: %w", el.key.URI, e.Session, err)
		}
	}
	return nil
}

// checkPublishedPhase verifies that the election state which other routers see for the local callee e agrees with the callee's local
// phase.
func (m *Machine) checkPublishedPhase(el *election, e *registry.Entry) error {
	s := el.candidates[e.Session]
	if s == nil {
		s = &candidateState{}
	}
	record := e.Standing()
	rule := phases[s.phase]
	_, tenured := el.nonStandbys[e.Session]
	switch {
	case record.Phase != s.publishedPhase():
		return fmt.Errorf("phase %v is published as %d", s.phase, record.Phase)
	case tenured != (s.phase != Standby), s.phase == Standby && record.Tenure != registry.Tenure{}:
		return fmt.Errorf("phase %v does not agree with the tenure", s.phase)
	case rule.handsOver == s.handoverSince.IsZero():
		return fmt.Errorf("phase %v does not agree with the start of the handover", s.phase)
	case rule.namesSuccessor != (record.Successor != 0):
		return fmt.Errorf("phase %v has the successor %d", s.phase, record.Successor)
	case (record.Callbacks && !s.phase.isElected()) || (record.Idle && s.phase != Finishing):
		return fmt.Errorf("phase %v takes callbacks or is idle", s.phase)
	case s.phase == Claiming && record.Term == 0:
		return errors.New("a claim has no term")
	case s.phase != Standby && (record.Service != "" || el.key.IsService() == (record.Scope == "")):
		return errors.New("a tenure is in the wrong list, or has the wrong kind of scope")
	case record.Obsolete && s.phase == Active:
		return errors.New("an obsolete tenure is active")
	case s.stage != stateless && !s.phase.isElected(), record.Saving != (s.stage >= alertingHeir), record.Saving && s.phase != Finishing,
		record.FinishesEvents && !record.Saving:
		return fmt.Errorf("phase %v does not agree with the stage %d of the state", s.phase, s.stage)
	case record.Away && !record.Left:
		return errors.New("a record is away and has not left")
	}
	return m.checkProcedureInScope(el.key, e)
}

// checkProcedureInScope verifies that, if e belongs to the active instance of a service, procedure is among the procedures for
// which that instance was elected.
func (m *Machine) checkProcedureInScope(procedure Key, e *registry.Entry) error {
	id := e.Standing().Service
	if id == "" || e.Left() {
		return nil
	}
	key := serviceKey(procedure, id)
	candidacy := m.list(key).FindSession(m.self, e.Session)
	if candidacy != nil && candidacy.Standing().Phase.Holds() && !m.scopeStateOf(key, candidacy).Scope().Contains(procedure) {
		return fmt.Errorf("it gets calls through %s, whose scope lacks the procedure", id)
	}
	return nil
}

// checkOneTerm verifies that a session is not the elected callee of any procedure in two elections at once. The parameter
// own is the session's state in one election, and t is the set of procedures that it stands for there, or nil for a standby.
func (m *Machine) checkOneTerm(own tenure.Record, t *tenure.ScopeState) error {
	isActive := func(r tenure.Record) bool { return r.Session == own.Session && r.Phase.Holds() && r.Term != 0 }
	if !isActive(own) {
		return nil
	}
	for _, other := range m.ledger.Overlapping(t.Election(), own.Scope) {
		if other != t && other.AnyRecord(isActive) {
			return fmt.Errorf("it also holds %s", other.Election().URI)
		}
	}
	return nil
}
