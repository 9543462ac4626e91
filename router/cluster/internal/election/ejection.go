package election

import (
	"slices"

	"github.com/wamp-operator/wamp-operator/internal/succession"
	"github.com/wamp-operator/wamp-operator/router/cluster/internal/standing"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
)

// A handover can take longer than the ejection that caused it. If the handover were abandoned when the ejection expires, a
// hung holder would get new calls, and the next handover would have to wait for them from the start. So a holder is treated
// as ejected until its handover is over.

// ejection remembers that a holder was ejected, even after the ejection has expired. It is cleared when no handover is due
// any more, and when the session no longer holds the election.
type ejection struct {
	// pending is true if the holder has been ejected at some time while the current handover was due.
	pending bool
	// procedures holds the service's procedures for which the holder was ejected.
	procedures map[Key]struct{}
}

// noteEjection copies a current ejection of the holder c into c.ejection, which lasts until the handover is over.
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

// hasEjectedProcedure reports whether standby has registered a procedure for which the holder c was ejected.
func (m *Machine) hasEjectedProcedure(c *candidate, standby *registry.Entry) bool {
	return slices.ContainsFunc(sortedKeys(c.ejection.procedures), m.rosters[c.key][standby.Session].has)
}
