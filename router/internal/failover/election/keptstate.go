package election

import (
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/rules/succession"
	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/internal/failover/tenure"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// The tenure of an instance with state has two more steps. It begins with a load, during which other routers see the phase
// Finishing, so that calls wait. A planned handover ends with a save, after the job and the calls. The successor first begins to
// keep its events, so that none falls between the two instances. The holder then handles those that it has. They get finishWithin,
// and so does the save, which a backlog must not make overdue. keeper.go exchanges the messages with the instances.
//
// A holder that succeeds itself skips the save, and its next tenure finds that its state is still current.

// stateStage is how far a holder has got with its state.
type stateStage uint8

const (
	stateless       stateStage = iota // the candidate is no holder, or keeps no state in this election
	loading                           // the holder gets no calls and no lease
	loaded                            // the holder serves
	alertingHeir                      // the holder has finished, and waits until its successor keeps its events
	finishingEvents                   // the holder handles its last events, and gets the calls that their handlers make
	finishingCalls                    // the holder answers the last of those calls
	saving                            // the holder saves, or is about to be told so
	saved                             // the save has ended, or is no longer awaited
)

// keptState describes the state of a holder. It is zero outside a tenure.
type keptState struct {
	stage stateStage
	// currentSince is the term since whose beginning no other instance has been active.
	currentSince uint64
	// electedVersion is the version of this router's list that shows the holder. It is 0 once the other routers have
	// acknowledged that version. The instance is told to load or save only then; see tenure/latest.go.
	electedVersion uint64
	// stageEndsAt is the deadline of the stages from alertingHeir to saving. finishingEvents and finishingCalls share one.
	stageEndsAt time.Time
	// lastAbandoned is the largest id of the invocations that the handover has stopped waiting for, or 0.
	lastAbandoned wamp.ID
	// lacksState is true if the handover has begun before the load of new state has ended.
	lacksState bool
	// handoverPending is true if a handover is in progress, or is due and does not wait without limit.
	handoverPending bool
}

// publishedPhase returns the phase that other routers see.
func (s *candidateState) publishedPhase() registry.Phase {
	if s.stage == loading {
		return registry.Finishing
	}
	return phases[s.phase].published
}

// isWithoutState reports whether a call would find the holder without its state.
func (s *keptState) isWithoutState() bool {
	return s.stage == loading || s.stage >= saving || s.lacksState
}

// keeperOf returns c's session if its state follows the election of c, and otherwise nil.
func (m *Machine) keeperOf(c *candidate) *keeper {
	k := m.keepers.bySession[c.entry.Session]
	if k == nil || c.next.Service != "" {
		return nil
	}
	service, _ := m.declaredIn(k.procedure)
	if c.key != k.procedure && c.key != service {
		return nil
	}
	return k
}

// carriesState reports whether c is no holder, but has unsaved state that may still be current. It may then be elected even
// if it is drained or about to stop, so that it can save.
func (m *Machine) carriesState(c *candidate) bool {
	k := m.keeperOf(c)
	return k != nil && k.term != 0 && !c.phase.isElected()
}

// applyKeptState computes the part of c's replicated state that concerns its load and its save.
func (m *Machine) applyKeptState(c *candidate) {
	m.keepers.markDue(c.entry.Session)
	holder := c.list.Holder()
	c.next.Phase = c.publishedPhase()
	c.next.WithoutState = c.isWithoutState()
	k := m.keeperOf(c)
	// An instance that is reconnecting has no session, but still has its state.
	c.next.KeepsState = k != nil || (c.next.Away && c.next.KeepsState)
	c.next.KeepsEvents = k != nil && holder != nil && holder.Standing().Heir == c.entry.Stamp
	if c.next.KeepsEvents {
		k.inherits = true
		m.pollAfter(c, pollInterval) // a standby is not evaluated when the holder names another heir
	}
}

// beginLoad is called when c has won its claim. If c keeps state, it gets no calls until it has reported its load. A stand-in
// leaves the state to its session's main election.
func (m *Machine) beginLoad(c *candidate) {
	k := m.keeperOf(c)
	if k == nil || c.mainElection != nil {
		return
	}
	if k.term == 0 || k.term != m.ledger.LatestTerm(c.id()) {
		k.currentSince = c.next.Term
	}
	k.term = c.next.Term
	c.keptState = keptState{stage: loading, currentSince: k.currentSince, electedVersion: m.host.Version() + 1}
}

// hasMisplacedState reports whether an edit has changed the procedure that the state of the holder c follows. That includes
// the beginning and the end of a refusal.
func (m *Machine) hasMisplacedState(c *candidate) bool {
	k := m.keepers.bySession[c.entry.Session]
	return k != nil && (c.stage != stateless || m.keeperOf(c) != nil) && k.procedure != c.next.StateProcedure
}

// mustGiveUpState reports whether the holder c has to save and resign even without a successor, because its session is about to
// end and no router is going to keep its place.
func (m *Machine) mustGiveUpState(c *candidate) bool {
	k := m.keepers.bySession[c.entry.Session]
	if c.stage == stateless || k == nil || !m.session(c.entry.Session).jobsMustStop {
		return false
	}
	stays := func(router *registry.Member) bool { return router.Up.Load() && !router.Draining.Load() }
	return k.stopping || !c.next.Returns || (m.self.Draining.Load() && !slices.ContainsFunc(m.host.Peers(), stays))
}

// canSave reports whether the holder c can be told to save, and no other instance may be at work.
func (m *Machine) canSave(c *candidate) bool {
	return !c.next.Away && !c.next.Unreachable && m.sessionOpen(c.entry.Session) && m.ledger.KeepsMajority(c.id())
}

// needsSave reports whether the holder c, whose job and calls have ended, has to save before the handover next completes.
func (m *Machine) needsSave(c *candidate, next handoverPlan) bool {
	if (c.stage != loading && c.stage != loaded) || next.Waits == succession.NoCalls || !m.canSave(c) {
		return false
	}
	if !next.Reelects || m.hasMisplacedState(c) {
		return true
	}
	// An edit that merges elections need not leave c active, even if its session holds them all. Another instance may already claim
	// the merged service.
	own := m.scopeStateOf(c.key, c.entry)
	hasOther := func(t *tenure.ScopeState) bool {
		return t.AnyRecord(func(r tenure.Record) bool { return t != own || r.Session != c.entry.Session })
	}
	isContested := func(target Key) bool {
		return slices.ContainsFunc(m.ledger.Overlapping(target, m.declaredScope(target)), hasOther)
	}
	return m.hasOutdatedScope(c) && !m.hasElectedRival(c) && slices.ContainsFunc(m.declaredServicesOf(c), isContested)
}

// beginSave starts the last step of the handover next, which can no longer be undone.
func (m *Machine) beginSave(c *candidate, next handoverPlan) {
	c.lacksState = c.stage == loading && c.currentSince == c.next.Term
	c.stage = alertingHeir
	c.next.Saving = true
	c.stageEndsAt = m.now.Add(PingWait)
	c.lastAbandoned = m.openCallsOf(c).Newest
	if c.switchover != nil {
		c.switchover.handedOver = true
	}
	m.advanceSave(c, next, true)
}

// advanceSave waits for the events and the save of the holder c, and then ends its tenure. If no handover is due any more, c claims again,
// since it has to load anyway.
func (m *Machine) advanceSave(c *candidate, next handoverPlan, due bool) {
	c.next.Heir = 0
	if next.to != nil {
		c.next.Heir = next.to.Stamp
	}
	overdue := !m.now.Before(c.stageEndsAt)
	heirIsReady := next.to == nil || !next.to.Standing().KeepsState || next.to.Standing().KeepsEvents
	switch {
	case c.stage == saved:
	case !m.canSave(c):
		c.stage = saved
	case c.stage == alertingHeir && (heirIsReady || overdue):
		c.stage = finishingEvents
		c.stageEndsAt = m.now.Add(c.finishWithin())
	// A change of FinishesEvents is in effect only when c is next evaluated, so the calls are not counted before.
	case c.stage == finishingCalls && !c.next.FinishesEvents && m.openCallsOf(c).Newest <= c.lastAbandoned:
		m.enterSaving(c)
	case (c.stage == finishingEvents || c.stage == finishingCalls) && overdue:
		m.reportOverdue(c, wampext.StateFinish)
		m.enterSaving(c)
	case c.stage == saving && overdue:
		m.reportOverdue(c, wampext.StateSave)
		c.stage = saved
	}
	c.next.FinishesEvents = c.stage == finishingEvents
	// A handler may also wait for another service that calls back.
	finishingFor := c.finishWithin() - c.stageEndsAt.Sub(m.now)
	m.setAcceptsCallbacks(c, c.stage == finishingEvents && finishingFor >= allowCallbacksAfter)
	switch {
	case c.stage == finishingCalls:
		m.poll(c)
	case c.stage != saved:
		m.pollAfter(c, pollInterval)
	case due:
		m.completeHandover(c, next)
	default:
		m.beginReelection(c)
	}
}

func (m *Machine) enterSaving(c *candidate) {
	c.stage = saving
	c.next.WithoutState = true
	c.stageEndsAt = m.now.Add(c.finishWithin())
	m.keepers.bySession[c.entry.Session].term = 0
}

func (m *Machine) reportOverdue(c *candidate, step wampext.StateStep) {
	m.logger.Warn("the active callee has not finished its events or its save within failover.finishWithin",
		"procedure", c.key.URI, "realm", c.key.Realm, "session", c.entry.Session, "step", step)
	report := m.keepers.bySession[c.entry.Session].listener.Overdue
	procedure := c.next.StateProcedure
	m.Out.Callbacks = append(m.Out.Callbacks, func() { report(procedure, step) })
}
