package election

import (
	"fmt"
	"slices"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// Phase is a local session's stage in the cycle from standby to active instance and back.
type Phase uint8

// The phases, in the order in which an instance passes them when it is elected and later replaced.
const (
	Standby    Phase = iota
	Claiming         // the instance's router collects votes to make it active
	Active           // the elected instance gets the calls, and may take the lease
	Stopping         // the active instance is asked to stop its background job, and still gets calls
	Finishing        // the instance finishes its open calls; new calls wait
	HandedOver       // the replaced instance waits until its successor is active
)

// phaseRule holds the properties of a phase and its legal transitions.
type phaseRule struct {
	name string
	// published is the phase that is reported to other routers. They see Stopping as Active. See also publishedPhase.
	published registry.Phase
	// next are the phases that may follow.
	next []Phase
	// handsOver is true if a handover is in progress in this phase. namesSuccessor is true if the instance's replicated
	// state must name the next active instance.
	handsOver, namesSuccessor bool
}

// phases defines the legal transitions between election phases. In every phase but Standby, a callee has an election term.
// The exception is a callee that was already getting the calls by its invocation policy when its procedure began to need an
// election.
var phases = [...]phaseRule{
	Standby:    {name: "Standby", published: registry.Standby, next: []Phase{Claiming, Active}},
	Claiming:   {name: "Claiming", published: registry.Claiming, next: []Phase{Claiming, Active, Standby}},
	Active:     {name: "Active", published: registry.Active, next: []Phase{Stopping, Standby}},
	Stopping:   {name: "Stopping", published: registry.Active, next: []Phase{Finishing, Active, Standby}, handsOver: true},
	Finishing:  {name: "Finishing", published: registry.Finishing, next: []Phase{HandedOver, Active, Standby}, handsOver: true},
	HandedOver: {name: "HandedOver", published: registry.HandedOver, next: []Phase{Standby}, namesSuccessor: true},
}

func (p Phase) String() string { return phases[p].name }

// isElected reports whether a candidate in this phase is the active instance, including during its handover.
func (p Phase) isElected() bool { return phases[p].published.Holds() }

// enter moves the candidate c to a new election phase, and resets the state that belongs to the old phase. No other function
// changes the phase.
func (m *Machine) enter(c *candidate, to Phase) {
	if !slices.Contains(phases[c.phase].next, to) && m.violation == nil {
		m.violation = fmt.Errorf("%s: session %d went from %v to %v", c.key.URI, c.entry.Session, c.phase, to)
	}
	if to == Stopping || c.phase == Stopping {
		m.Out.Changed = append(m.Out.Changed, c.key)
	}
	switch {
	case !phases[to].handsOver:
		c.handoverSince = noTime
	case c.handoverSince.IsZero():
		c.handoverSince = m.now
	}
	if c.phase == Active && m.now.Sub(c.phaseSince) >= stableAfter {
		c.ejections = 0
	}
	c.phase = to
	c.phaseSince = m.now
	if !to.isElected() {
		c.keptState = keptState{}
	}
	c.next.Phase = c.publishedPhase()
	c.next.WithoutState = c.isWithoutState()
	c.handoverPending = c.stage != stateless && phases[to].handsOver
	c.next.Saving = false
	c.next.Heir = 0
	c.next.FinishesEvents = false
	m.setAcceptsCallbacks(c, false)
	c.next.Idle = false
	c.reregistered = c.reregistered && to.isElected()

	session := c.entry.Session
	if !to.isElected() {
		c.ejection = ejection{}
		c.yieldsForFailure = false
		c.next.RunsOut = false
		m.stopLongCallWait(c.candidateState, c.key, session)
		m.noteHandedOver(c.key, session)
	}
	delete(m.session(session).finishing, c.key)
	if to == Finishing {
		m.session(session).finishing[c.key] = struct{}{}
	}
	if to == Standby {
		c.next.Tenure = registry.Tenure{}
		delete(c.election.nonStandbys, session)
	} else {
		add(&c.election.nonStandbys, session)
	}
	m.enqueue(c.election)
}

// resign makes c a standby, so that it stops collecting votes or being the active instance.
func (m *Machine) resign(c *candidate) {
	if c.phase != Standby {
		m.enter(c, Standby)
	}
}
