package election

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"sync/atomic"

	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A keeper is a local session that loads and saves state. This file takes its requests, and derives its notices from the
// elections. Package wampext describes the protocol.

const (
	noElectionText = "while_active needs an election: declare a procedure of this service in a WampService, or in a " +
		"WampProcedure with failover, whose invoke is single, first or last"
	poolText = "while_active needs one active instance, and the service of %s is a pool: declare all procedures in one " +
		"WampService with invoke: first, or keep the state in a database"
	severalElectionsText = "while_active needs one active instance, and %s and %s fail over separately: declare them in one WampService"
)

// StateRequest announces that a local session keeps state.
type StateRequest struct {
	Session wamp.ID
	// Procedures lists the session's procedures. The state follows their election, of which there must be exactly one.
	Procedures []Key
	// Term is the latest term of the state that the instance has from an earlier session, or 0.
	Term     uint64
	Listener StateListener
}

// StateListener receives what concerns the state of one session. The router calls its functions in order, without locks.
type StateListener struct {
	Notify func(wampext.StateNotice)
	// Failed is called when the session has reported a failed step, and Overdue when a handover has stopped waiting for one.
	// The state follows the election of procedure.
	Failed, Overdue func(procedure Key, step wampext.StateStep)
}

// StateReport is a local session's report that a step of a term has ended.
type StateReport struct {
	Session wamp.ID
	Step    wampext.StateStep
	Term    uint64
	Failed  bool
}

// keeper is what this router knows of a session with state.
type keeper struct {
	procedures []Key
	listener   StateListener
	// procedure is the first of procedures that is declared with an election. If there is none, if one belongs to a pool, or if
	// they have several elections, procedure is the zero value, and refusal explains that.
	procedure Key
	refusal   string
	// term is the latest term in which the instance may have had unsaved state, or 0. No other instance was active from the
	// beginning of the term currentSince until that of term.
	term, currentSince uint64
	// loadFailed is true from a failed load until the instance is ready for its next attempt.
	loadFailed bool
	// inherits is true from when the instance is named as the heir of a holder, until it finishes or becomes a standby.
	inherits bool
	// stopping is true once the instance has announced its stop. departing is true once the router ends the session, and
	// relies on the instance's return. Neither is cleared.
	stopping, departing bool
	told                wampext.StateNotice
	// unsent counts the notices that wait among the callbacks, which run on another goroutine.
	unsent atomic.Int32
}

// keepers holds the local sessions with state.
type keepers struct {
	bySession map[wamp.ID]*keeper
	// due holds the sessions whose notice the next Run computes. polled holds those that become due at the next tick, because
	// no input signals their next change.
	due, polled map[wamp.ID]struct{}
}

func (all *keepers) markDue(session wamp.ID) {
	if all.bySession[session] != nil {
		add(&all.due, session)
	}
}

// KeepState makes the elections of a session include the load and the save of its state. It must precede the session's
// registrations. A further call only ends the back-off after a failed load.
func (m *Machine) KeepState(r StateRequest) {
	k := m.keepers.bySession[r.Session]
	if k == nil {
		k = &keeper{procedures: r.Procedures, listener: r.Listener, term: r.Term, currentSince: r.Term}
		put(&m.keepers.bySession, r.Session, k)
		m.findStateProcedure(r.Session, k)
	}
	k.loadFailed = false
	m.wakeKeeper(r.Session)
}

// findStateProcedure sets k.procedure. It skips the procedures that the session's role may not register, since notices need no
// permission, and must reveal nothing about those.
func (m *Machine) findStateProcedure(session wamp.ID, k *keeper) {
	k.procedure = Key{}
	k.refusal = noElectionText
	for _, procedure := range k.procedures {
		d := m.table.Declaration(procedure)
		switch {
		case d == nil || d.Failover == nil || !m.mayRegister(session, procedure):
		case isPoolPolicy(d.Invoke):
			if d.Service != "" {
				k.refusal = fmt.Sprintf(poolText, procedure.URI)
				k.procedure = Key{}
				return
			}
		case k.refusal != "":
			k.procedure = procedure
			k.refusal = ""
		case m.declaredElectionOf(procedure) != m.declaredElectionOf(k.procedure):
			k.refusal = fmt.Sprintf(severalElectionsText, k.procedure.URI, procedure.URI)
			k.procedure = Key{}
			return
		}
	}
}

// declaredElectionOf returns the service in which procedure is declared, or else procedure.
func (m *Machine) declaredElectionOf(procedure Key) Key {
	service, _ := m.declaredIn(procedure)
	return cmp.Or(service, procedure)
}

// applyDeclarationsToKeepers finds the election that each session's state follows after an edit.
func (m *Machine) applyDeclarationsToKeepers() {
	for _, session := range slices.Sorted(maps.Keys(m.keepers.bySession)) {
		k := m.keepers.bySession[session]
		before := k.procedure
		m.findStateProcedure(session, k)
		m.keepers.markDue(session)
		if k.procedure != before {
			m.wakeKeeper(session)
		}
	}
}

func (m *Machine) wakeKeeper(session wamp.ID) {
	m.keepers.markDue(session)
	if s := m.sessions[session]; s != nil {
		for _, key := range sortedKeys(s.elections) {
			m.wakeSession(key, session)
		}
	}
}

// ReportState records the end of a step. Only a failure counts after the tenure has ended.
func (m *Machine) ReportState(r StateReport) {
	k := m.keepers.bySession[r.Session]
	if k == nil {
		return
	}
	if r.Failed && k.refusal == "" {
		procedure := k.procedure
		m.Out.Callbacks = append(m.Out.Callbacks, func() { k.listener.Failed(procedure, r.Step) })
	}
	c := m.statefulHolder(r.Session)
	switch {
	case r.Step == wampext.StateLoad && r.Failed:
		k.loadFailed = true
		k.term = 0
		if c != nil && c.stage == loaded { // the instance has lost its state, and loads again
			c.stage = loading
		}
	case c == nil || c.next.Term != r.Term || c.electedVersion != 0:
		return
	case r.Step == wampext.StateLoad && c.stage == loading:
		c.stage = loaded
		k.term = r.Term
		k.currentSince = c.currentSince
		k.loadFailed = false
		m.evaluateActiveNow(c.key, r.Session)
	case r.Step == wampext.StateLoad: // the report has crossed the beginning of a handover
		c.lacksState = false
	case r.Step == wampext.StateFinish && c.stage == finishingEvents:
		c.stage = finishingCalls
	case r.Step == wampext.StateSave && c.stage == saving:
		c.stage = saved
	}
	m.wakeKeeper(r.Session)
}

// NoteStopping records that an instance has announced its stop, so that it saves even without a successor. [Machine.Leave]
// must follow.
func (m *Machine) NoteStopping(session wamp.ID) {
	if k := m.keepers.bySession[session]; k != nil {
		k.stopping = true
	}
}

// DelaysDeparture reports whether the router must not yet tell a session to reconnect elsewhere, because its state is about to
// be saved or to get a new term. If not, and commit is true, the session begins no further handover or claim.
func (m *Machine) DelaysDeparture(session wamp.ID, commit bool) bool {
	k := m.keepers.bySession[session]
	if k == nil {
		return false
	}
	if s := m.sessions[session]; s != nil {
		for key := range s.elections {
			c := m.lookUp(key, session)
			if c.handoverPending || c.electedVersion != 0 || (c.phase == Claiming && m.carriesState(c)) {
				return true
			}
		}
	}
	k.departing = k.departing || commit
	return false
}

// isStateRefused reports whether a session keeps state, but its procedures do not have exactly one active instance.
func (m *Machine) isStateRefused(session wamp.ID) bool {
	k := m.keepers.bySession[session]
	return k != nil && k.refusal != ""
}

// owesRefusal reports whether a session has yet to be told that it must not serve. A call that overtook this notice would run
// without the state.
func (m *Machine) owesRefusal(session wamp.ID) bool {
	if !m.isStateRefused(session) || m.statefulHolder(session) != nil {
		return false
	}
	k := m.keepers.bySession[session]
	return k.told.Step != wampext.StateUnelected || k.unsent.Load() > 0
}

// isDeparting reports whether c keeps state, and its router has begun to end its session.
func (m *Machine) isDeparting(c *candidate) bool {
	k := m.keeperOf(c)
	return k != nil && k.departing
}

// statefulHolder returns the oldest tenure in which a session keeps state, or nil. Only an edit can cause a second one.
func (m *Machine) statefulHolder(session wamp.ID) (oldest *candidate) {
	s := m.sessions[session]
	if s == nil {
		return nil
	}
	for key := range s.elections {
		if m.elections[key].candidates[session].stage == stateless {
			continue
		}
		c := m.lookUp(key, session)
		if oldest == nil || c.next.Term < oldest.next.Term {
			oldest = c
		}
	}
	return oldest
}

// notifyKeepers sends the notices that have changed. Those to finish come last, so that a successor at this router already keeps
// its events.
func (m *Machine) notifyKeepers() {
	if m.scheduler.ticked {
		for session := range m.keepers.polled {
			m.keepers.markDue(session)
		}
		m.keepers.polled = nil
	}
	if len(m.keepers.due) == 0 {
		return
	}
	sessions := slices.Sorted(maps.Keys(m.keepers.due))
	m.keepers.due = nil
	var last []func()
	for _, session := range sessions {
		k := m.keepers.bySession[session]
		if k == nil {
			continue
		}
		notice := m.noticeFor(session, k)
		if notice == k.told {
			continue
		}
		k.told = notice
		k.unsent.Add(1)
		notify := func() {
			k.listener.Notify(notice)
			k.unsent.Add(-1)
		}
		if notice.Step == wampext.StateFinish {
			last = append(last, notify)
		} else {
			m.Out.Callbacks = append(m.Out.Callbacks, notify)
		}
	}
	m.Out.Callbacks = append(m.Out.Callbacks, last...)
}

// noticeFor returns the present step of a session with state, and schedules the next check of that step.
func (m *Machine) noticeFor(session wamp.ID, k *keeper) wampext.StateNotice {
	if c := m.statefulHolder(session); c != nil {
		return m.noticeForHolder(c, k)
	}
	if k.refusal != "" {
		return wampext.StateNotice{Step: wampext.StateUnelected, Message: k.refusal}
	}
	if k.told.Step == wampext.StateUnelected && m.servesWithoutState(session, k) {
		add(&m.keepers.polled, session)
		return k.told
	}
	list := m.list(k.procedure)
	own := list.FindSession(m.self, session)
	active := list.ActiveCandidate()
	step := wampext.StateStandby
	switch {
	// The session has got the calls since before the election was declared, and has no term yet.
	case active != nil && active.Session == session && active.Standing().Term == 0:
		return wampext.StateNotice{Step: wampext.StateUnelected, Message: noElectionText}
	case list.IsUndecided(own, 0):
		step = wampext.StateWait
	case active == nil:
	// The holder is an earlier session of this instance, or is about to save.
	case k.term != 0 && active.Standing().Term == k.term, isHeir(list, own, active):
		step = wampext.StateWait
	}
	k.inherits = k.inherits && step != wampext.StateStandby
	if step == wampext.StateStandby && k.term != 0 {
		k.term = 0
		m.wakeKeeper(session)
	}
	if step == wampext.StateWait || own == nil {
		add(&m.keepers.polled, session)
	}
	return wampext.StateNotice{Step: step}
}

// servesWithoutState reports whether a session that is no holder with state still gets calls of the election that its state follows,
// as it did before an edit.
func (m *Machine) servesWithoutState(session wamp.ID, k *keeper) bool {
	return slices.ContainsFunc(k.procedures, func(procedure Key) bool {
		active := m.list(procedure).ActiveCandidate()
		return active != nil && active.Session == session && m.declaredElectionOf(procedure) == m.declaredElectionOf(k.procedure)
	})
}

// isHeir reports whether the callee own is to succeed holder, which is about to save. own is nil for an instance that has to
// wait with its registrations under the policy single.
func isHeir(list *registry.CalleeList, own, holder *registry.Entry) bool {
	if own == nil {
		return holder.Standing().Saving
	}
	candidacy := list.Candidacy(own)
	return candidacy != nil && candidacy.Stamp == holder.Standing().Heir
}

func (m *Machine) noticeForHolder(c *candidate, k *keeper) wampext.StateNotice {
	if c.electedVersion != 0 && (!m.host.Acknowledged(c.electedVersion) || m.ledger.Suspended(c.id())) {
		m.keepers.markDue(c.entry.Session) // each acknowledgement is followed by a Run
		return wampext.StateNotice{Step: wampext.StateWait}
	}
	c.electedVersion = 0
	notice := wampext.StateNotice{Step: wampext.StateFinish, Term: c.next.Term, Since: c.currentSince}
	k.inherits = k.inherits && c.stage < finishingEvents
	switch {
	case c.stage < finishingEvents:
		notice.Step = wampext.StateLoad
		if k.inherits {
			notice.Within = c.finishWithin()
		}
	case c.stage < saving:
	case k.told.Step != wampext.StateSave && m.ledger.Suspended(c.id()): // another instance may be at work
		add(&m.keepers.polled, c.entry.Session)
	default:
		notice.Step = wampext.StateSave
	}
	return notice
}
