package election

import (
	"slices"

	"github.com/wamp-operator/wamp-operator/internal/succession"
	"github.com/wamp-operator/wamp-operator/router/cluster/internal/standing"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
)

// A handover can take longer than an ejection. If it ended with the ejection, a hung holder would get new calls, and the next
// handover would wait for those from the start. So a holder counts as ejected until its handover is over.

// ejection is the part of a seat that remembers the ejection of a holder. It is cleared when no handover is due any more, and
// when the seat no longer holds the election.
type ejection struct {
	// pending reports that the holder has been ejected while the present handover was due.
	pending bool
	// procedures are those of a service for which it was ejected.
	procedures map[Key]struct{}
}

// noteEjection remembers that a holder is ejected, if it is.
func (m *Machine) noteEjection(c *candidate) {
	if c.entry.EjectedUntil == 0 {
		return
	}
	c.ejection.pending = true
	own := m.rosters[c.key][c.entry.Session]
	if own == nil {
		return
	}
	for procedure := range own.ejected {
		add(&c.ejection.procedures, procedure)
	}
}

// health returns the health of a holder, and the cause unless it is healthy.
func (c *candidate) health() (succession.Health, standing.Cause) {
	handicap, cause := c.entry.Handicap()
	if c.ejection.pending && succession.Health(handicap) < succession.Ejected {
		return succession.Ejected, standing.Ejected
	}
	return succession.Health(handicap), cause
}

// hasEjectedProcedure reports whether a standby has a procedure for which the holder was ejected.
func (m *Machine) hasEjectedProcedure(c *candidate, standby *registry.Entry) bool {
	return slices.ContainsFunc(sortedKeys(c.ejection.procedures), m.rosters[c.key][standby.Session].has)
}
