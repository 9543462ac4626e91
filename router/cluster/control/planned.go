package control

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/internal/standing"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
)

// A change is planned if the holder could go on serving: a switchover, a failback, a drain, an ejection, or a newer
// callee of last. It must not make things worse, so it goes only to a standby that is fit: one that answers probes,
// and has registered every procedure of the service that the holder has.

const (
	// maxSuccessors is how many standbys a planned change tries at a time.
	maxSuccessors = 8
	// recheckLacking is how long it is remembered which procedure a standby lacks. The search reads all procedures.
	recheckLacking = 100 * time.Millisecond
)

// readiness is what a holder knows about its possible successors.
type readiness struct {
	lacks map[uint64]lack // by the stamp of the standby
	// passedOver is the stamp of the last standby that was logged as unfit.
	passedOver uint64
	// ejectionsChanged reports, for a candidacy, that one of its procedures was ejected or readmitted.
	ejectionsChanged bool
}

type lack struct {
	uri       string // "" if it lacks none
	checkedAt time.Time
}

// nextChange returns the change that is due, with a successor that is not known to be unfit.
func (m *Machine) nextChange(c *callee) change {
	var unfit []*registry.Entry
	allowed := func(e *registry.Entry) bool { return len(unfit) < maxSuccessors && !slices.Contains(unfit, e) }
	for {
		next := m.successor(c, allowed)
		if !next.planned {
			return next
		}
		m.again(c)
		if m.joinsService(c.p) && c.switchover == nil && !c.next.Drained { // see moves.go
			return change{}
		}
		why := m.whyUnfit(c, next.to)
		if why == "" {
			return next
		}
		unfit = append(unfit, next.to)
		if c.switchover != nil {
			c.switchover.refusal = why
		} else if len(unfit) == 1 && c.passedOver != next.to.Stamp {
			c.passedOver = next.to.Stamp
			m.logger.Warn("a standby cannot take over", "procedure", c.p.Key.URI, "realm", c.p.Key.Realm,
				"standby", m.Table.NameOf(next.to).String(), "cause", next.cause, "reason", why)
		}
	}
}

// whyUnfit returns why a standby must not be the successor of a holder, or "". It keeps a probe of the standby going.
func (m *Machine) whyUnfit(c *callee, standby *registry.Entry) string {
	forced := c.switchover != nil && c.switchover.force
	if uri := m.lacking(c, standby); uri != "" && !forced {
		return fmt.Sprintf("it has not registered %q", uri)
	}
	if m.probe(standby, c.p.ID) == silent {
		return fmt.Sprintf("it did not answer a ping within %v", probeWait)
	}
	return ""
}

// lacking returns a procedure that the holder of a service has and a standby has not, or "".
func (m *Machine) lacking(c *callee, standby *registry.Entry) string {
	if !c.p.Key.IsService() {
		return ""
	}
	known, ok := c.lacks[standby.Stamp]
	if ok && m.Now.Sub(known.checkedAt) < recheckLacking {
		return known.uri
	}
	found := lack{checkedAt: m.Now}
	for p := range m.ownProceduresOf(c.p.Key, c.entry.Session) {
		e := p.Callees().SameSession(standby)
		if e == nil || e.Left() {
			found.uri = min(cmp.Or(found.uri, p.Key.URI), p.Key.URI)
		}
	}
	if c.lacks == nil || len(c.lacks) > 2*maxSuccessors {
		c.lacks = map[uint64]lack{}
	}
	c.lacks[standby.Stamp] = found
	return found.uri
}

// mayPause reports whether a holder that is still registered should get no new calls, in order to make a change.
func (m *Machine) mayPause(c *callee, next change) bool {
	finishing := c.next.Phase == standing.Finishing
	switch {
	case next.cause == standing.Switchover:
		return c.switchover.pauses
	case next.cause == standing.Failback:
		return m.probe(next.to, c.p.ID) != unproven && m.mayFailBack(c) || finishing && m.mayFailBack(c)
	case finishing, c.stepsBack:
		return true
	case next.planned && !m.provedAlive(next.to):
		return false
	}
	return !m.recallLease(c, next.cause)
}
