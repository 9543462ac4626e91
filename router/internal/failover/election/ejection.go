package election

import (
	"slices"

	"github.com/wamp-operator/wamp-operator/internal/rules/succession"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// An active instance is ejected (skipped for a while) when it fails several calls in a row. The resulting handover can
// outlast the ejection. If the handover were abandoned then, a hung instance would get new calls, and the next handover
// would have to wait for them from the start. So the instance is treated as ejected until its handover is over.

// ejection remembers that the active instance was ejected for failing calls, even after the ejection has expired. It is
// cleared when no handover is due any more, and when the session is no longer active.
type ejection struct {
	// pending is true if the active instance was ejected for failing calls, and has yet to be replaced. It stays true when
	// the ejection expires, for as long as a handover is due.
	pending bool
	// procedures holds the procedures for which the active instance was ejected, because it failed several of their calls in
	// a row.
	procedures map[Key]struct{}
}

// noteEjection records in c.ejection whether the active instance c is ejected for failing calls. That state lasts until the
// handover is over.
func (m *Machine) noteEjection(c *candidate) {
	if c.entry.EjectedUntil == 0 {
		return
	}
	c.ejection.pending = true
	if own := m.proceduresByInstance[c.key][c.entry.Session]; own != nil {
		for procedure := range own.ejected {
			add(&c.ejection.procedures, procedure)
		}
	}
}

// health returns the health of the active instance c and, unless it is healthy, the cause to report for replacing it.
func (c *candidate) health() (succession.Health, registry.Cause) {
	handicap, cause := c.entry.Handicap()
	if c.ejection.pending && succession.Health(handicap) < succession.Ejected {
		return succession.Ejected, registry.Ejected
	}
	return succession.Health(handicap), cause
}

// hasEjectedProcedure reports whether standby has registered a procedure for which the active instance c was ejected after
// failing its calls.
func (m *Machine) hasEjectedProcedure(c *candidate, standby *registry.Entry) bool {
	return slices.ContainsFunc(sortedKeys(c.ejection.procedures), m.proceduresByInstance[c.key][standby.Session].has)
}
