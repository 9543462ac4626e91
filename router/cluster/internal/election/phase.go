package election

import (
	"fmt"
	"slices"

	"github.com/wamp-operator/wamp-operator/router/cluster/internal/standing"
)

// Phase is the state of a candidate at its own router.
type Phase uint8

// The phases, in the order in which a candidate passes them.
const (
	Standby    Phase = iota
	Claiming         // the candidate's router collects votes for a new term
	Active           // the elected instance gets the calls, and may take the lease
	Stopping         // its background job is asked to stop; calls are still delivered
	Finishing        // the instance finishes its open calls; new calls wait
	HandedOver       // the replaced instance waits until its successor is active
)

// phaseRule holds the properties of a phase and its legal transitions.
type phaseRule struct {
	name string
	// published is the phase that other routers see in the record. They see Stopping as Active.
	published standing.Phase
	// next are the phases that may follow.
	next []Phase
	// handsOver is true if a handover is in progress in this phase. namesSuccessor is true if the record must name a
	// successor.
	handsOver, namesSuccessor bool
}

// phases defines the legal transitions. In every phase but Standby, a record has a term, unless the callee was already
// serving when its procedure got an election.
var phases = [...]phaseRule{
	Standby:    {name: "Standby", published: standing.Standby, next: []Phase{Claiming, Active}},
	Claiming:   {name: "Claiming", published: standing.Claiming, next: []Phase{Claiming, Active, Standby}},
	Active:     {name: "Active", published: standing.Active, next: []Phase{Stopping, Standby}},
	Stopping:   {name: "Stopping", published: standing.Active, next: []Phase{Finishing, Active, Standby}, handsOver: true},
	Finishing:  {name: "Finishing", published: standing.Finishing, next: []Phase{HandedOver, Active, Standby}, handsOver: true},
	HandedOver: {name: "HandedOver", published: standing.HandedOver, next: []Phase{Standby}, namesSuccessor: true},
}

func (p Phase) String() string { return phases[p].name }

// holds reports whether a candidate in this phase is the active instance, including during its handover.
func (p Phase) holds() bool { return phases[p].published.Holds() }

// enter is the only function that changes the phase of a candidate.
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
	if c.phase == Active && m.now.Sub(c.phaseSince) >= trialTime {
		c.ejections = 0
	}
	c.phase = to
	c.phaseSince = m.now
	c.next.Phase = phases[to].published
	m.setCallbacks(c, false)
	c.next.Idle = false
	c.reregistered = c.reregistered && to.holds()

	session := c.entry.Session
	if !to.holds() {
		c.ejection = ejection{}
		c.next.RunsOut = false
		m.leaveRunOut(c.seat, c.key, session)
		m.noteHandedOver(c.key, session)
	}
	delete(m.session(session).finishing, c.key)
	if to == Finishing {
		m.session(session).finishing[c.key] = struct{}{}
	}
	if to == Standby {
		c.next.Tenure = standing.Tenure{}
		delete(c.election.nonStandbys, session)
	} else {
		add(&c.election.nonStandbys, session)
	}
	m.enqueue(c.election)
}

// resign returns c to phase Standby, which ends its claim or term.
func (m *Machine) resign(c *candidate) {
	if c.phase != Standby {
		m.enter(c, Standby)
	}
}
