package control

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/instances"
	"github.com/wamp-operator/wamp-operator/router/cluster/internal/standing"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// derivePlace derives the part of a standing that follows from the declaration and the callee's name.
func (m *Machine) derivePlace(c *callee) {
	s, d := &c.next, c.declared
	m.deriveDrained(c)
	if d == nil {
		c.predates = true
		c.unelected = !s.Phase.Holds()
		leased := m.leaseOutlastsDeclaration(c)
		*s = standing.Standing{
			Declared: leased || m.outlastsDeclaration(c), Exclusive: leased,
			Unreachable: s.Unreachable, Left: s.Left, Drained: s.Drained, Tenure: s.Tenure,
		}
		return
	}
	s.Declared, s.Exclusive = true, d.Exclusive
	if s.Left {
		return
	}
	if s.Service != "" { // the candidacy has rank and place
		s.Instance = c.instance
		s.Identity = c.identity
		s.Principal = c.principal
		s.Returns = s.Identity != 0 && d.ReturnWithin > 0
		s.Returning = false
		return
	}
	if c.identity != 0 {
		m.deriveName(c)
		m.inheritPlace(c)
	}
	s.Returns = s.Identity != 0 && d.ReturnWithin > 0
	if c.predates && s.Rank > 0 && c.list.Holder() == nil {
		s.Rank = 0
		m.again(c)
	} else {
		c.predates = false
	}
	if handicap, _ := c.entry.Handicap(); handicap > 0 || s.Rank == 0 {
		c.healthySince, s.Settled = time.Time{}, false
		return
	}
	if c.healthySince.IsZero() {
		c.healthySince = m.healthySince(c.entry.Session)
	}
	settledAt := c.healthySince.Add(c.watch.failbackWait(c.identity, d.FailbackAfter))
	s.Settled = s.Settled || !m.Now.Before(settledAt)
	if !s.Settled {
		m.againAt(c, settledAt)
	}
}

// deriveDrained marks a callee of single, first or last to which spec.traffic gives no calls. A callee that is
// active without a tenure becomes the holder, so that it can hand the procedure over.
func (m *Machine) deriveDrained(c *callee) {
	d := m.Table.Declaration(c.p.Key)
	s := &c.next
	s.Drained = d != nil && !c.list.Open() && !m.failover.members.older && d.Traffic.Drains(c.instance, c.authID)
	if s.Drained && !c.list.Held && c.list.Active() == c.entry {
		s.Phase = standing.Active
	}
}

// leaseOutlastsDeclaration reports whether a procedure that has no failover any more is in the scope of an exclusive
// lease. It stays exclusive until that lease ends.
func (m *Machine) leaseOutlastsDeclaration(c *callee) bool {
	l := m.exclusiveLease(c.p.Key)
	if l == nil || c.list.Open() || c.p.Key.IsService() && !c.next.Declared {
		return false
	}
	m.again(c)
	return true
}

// outlastsDeclaration reports whether a callee stays the holder of a procedure that has no failover any more. It
// does while the policy alone would choose another callee, which would begin beside its open calls.
func (m *Machine) outlastsDeclaration(c *callee) bool {
	s, v := &c.next, c.list
	if s.Phase == standing.Standby || s.Phase == standing.Released || v.Open() {
		return false
	}
	if v.Find(func(e *registry.Entry) bool { return e.Standing().Drained }) != nil {
		return true
	}
	chosen := &v.Entries[0]
	if v.Invoke == registry.Last {
		chosen = &v.Entries[len(v.Entries)-1]
	}
	return s.Declared && (chosen != c.entry || c.p.Key.IsService() || m.ownLease(c) != nil)
}

// healthySince returns when failbackAfter began for a registration of a session that is still waiting for it, or
// the present. So the procedures of one service fail back together.
func (m *Machine) healthySince(session wamp.ID) time.Time {
	if of := m.Own.sessions[session]; of != nil {
		for id := range of.registrations {
			p, ok := m.Table.Procedures.Get(id)
			if w := m.failover.watches[id]; ok && w != nil {
				e := entryOf(p, m.Self, session)
				if s := w.seats[e.Stamp]; s != nil && !s.healthySince.IsZero() && !e.Standing().Settled {
					return s.healthySince
				}
			}
		}
	}
	return m.Now
}

// deriveName sets identity and rank. A name belongs to the oldest callee that has it.
func (m *Machine) deriveName(c *callee) {
	twin := false
	name := standing.Standing{Instance: c.instance, Identity: c.identity, Principal: c.principal}
	for _, e := range c.list.Named(c.instance) {
		if o := e.Standing(); o.Identity != 0 && e.Place() < c.entry.Place() {
			twin = twin || o.SameInstance(&name) && !o.Left
			c.nameTaken = c.nameTaken || !o.SameInstance(&name) && o.Rank > 0
		}
	}
	s := &c.next
	if twin && (s.Identity != 0 || s.Instance == "") {
		m.logger.Warn("two callees have the same instance; the younger one is treated as unnamed",
			"instance", c.instance, "procedure", c.p.Key.URI, "realm", c.p.Key.Realm, "session", c.entry.Session)
	}
	s.Instance, s.Identity, s.Rank = c.instance, 0, 0
	if twin {
		return
	}
	s.Identity = c.identity
	s.Principal = c.principal
	at := slices.IndexFunc(c.declared.Prefer, func(preferred string) bool {
		return instances.Match(preferred, c.instance, c.authID) && (strings.Contains(preferred, "@") || !c.nameTaken)
	})
	if at >= 0 {
		s.Rank = len(c.declared.Prefer) - at
	}
}

// inheritPlace gives a callee the place that is kept for its instance. The old record stays until all replicas
// have the new one, or calls would go elsewhere in between.
func (m *Machine) inheritPlace(c *callee) {
	s := &c.next
	old := c.list.FindAway(func(e *registry.Entry) bool {
		return e.Standing().SameInstance(s) && e.Place() < c.entry.Place()
	})
	switch {
	case old != nil:
		s.Place, s.Settled, s.Returning = old.Place(), old.Standing().Settled, true
		c.returnVersion = m.Own.Version + 1
	case s.Returning:
		s.Returning = slices.ContainsFunc(m.Peers, func(p *Peer) bool { return p.Up.Load() && p.ackedVersion < c.returnVersion })
		m.again(c)
	}
}

// heir returns the new registration of a callee that is away, or nil.
func (c *callee) heir() *registry.Entry {
	var best *registry.Entry
	for _, e := range c.list.Named(c.next.Instance) {
		if e.Standing().SameInstance(&c.next) && e.Place() <= c.entry.Place() && !e.Standing().Returning {
			best = c.list.Better(best, e)
		}
	}
	return best
}

// keepsPlace reports whether a callee is away and may still return.
func (m *Machine) keepsPlace(c *callee) bool {
	if !c.next.Away {
		return false
	}
	if c.next.Service != "" {
		m.again(c)
		_, candidate := m.candidacy(serviceKey(c.p, &c.next), c.entry.Session)
		return candidate != nil
	}
	if m.sessionOpen(c.entry.Session) {
		m.again(c)
		return !m.hasReturned(c) || !m.work(c.p, c.entry).Done()
	}
	if c.closedAt.IsZero() {
		c.closedAt = m.Now
	}
	deadline := c.closedAt.Add(c.declared.ReturnWithin)
	m.againAt(c, deadline)
	return !m.hasReturned(c) && m.Now.Before(deadline)
}

// hasReturned reports whether the instance of a callee that is away has registered again. The active instance of a
// service has returned when it has all its procedures.
func (m *Machine) hasReturned(c *callee) bool {
	heir := c.heir()
	return heir != nil && (!c.next.Phase.Holds() || m.lacking(c, heir) == "")
}

// endOwn ends a record of a session here. That of a holder stays until it has handed the procedure over,
// and with away that of a callee that keeps its place.
func (m *Machine) endOwn(k registry.RecordKey, away bool) {
	p, ok := m.Table.Find(k.Procedure())
	if !ok || k.Kind != registry.RegistrationRecord {
		m.RemoveOwn(k)
		return
	}
	e := entryOf(p, m.Self, k.Session)
	if e == nil {
		return
	}
	s := *e.Standing()
	s.Left = true
	s.Away = s.Returns && (away && !s.Unreachable || m.failover.endings[k.Session] == endingGhost)
	if !s.Away && !s.Phase.Holds() && s.Phase != standing.Released {
		m.RemoveOwn(k)
		return
	}
	m.setStanding(p, e, s)
}

// hasLeft reports whether a record of the own list is that of a registration that has ended.
func (m *Machine) hasLeft(k registry.RecordKey) bool {
	p, ok := m.Table.Find(k.Procedure())
	if !ok || !p.Callees().Guarded {
		return false
	}
	e := entryOf(p, m.Self, k.Session)
	return e != nil && e.Left()
}

// registerAgain handles a REGISTER of a session whose earlier record is still listed, and reports whether it
// has answered it. A session has one record for a procedure. If that of a holder were replaced, the next callee
// would begin beside its open calls. So it is used again, with the last place.
func (m *Machine) registerAgain(k registry.RecordKey, invoke registry.Policy, flags registry.RegistrationFlags, done func(wamp.ID, error)) bool {
	p, _ := m.Table.Find(k.Procedure())
	e := entryOf(p, m.Self, k.Session)
	s, r := *e.Standing(), p.Record(e)
	if !s.Declared || !s.Phase.Holds() || p.Callees().Find((*registry.Entry).Eligible) == nil {
		m.RemoveOwn(k)
		return false
	}
	refused := m.registeredAlready(&r, invoke)
	if refused == nil && flags != e.Flags {
		refused = &registry.Error{URI: wamp.ErrUnavailable, Message: fmt.Sprintf(
			"%q cannot be registered with other options until the calls of the previous registration have ended", k.URI)}
	}
	if refused != nil {
		m.Confirm(func() { done(0, refused) })
		return true
	}
	m.revive(p, e)
	m.ConfirmRegistration(k, registrationAnswer(p.ID, done))
	return true
}

// revive uses the record of a registration that has ended for a new one, which has the last place.
func (m *Machine) revive(p *registry.Procedure, e *registry.Entry) {
	m.maxStamp++
	s := *e.Standing()
	s.Left = false
	s.Away = false
	s.Place = m.maxStamp
	m.wake(p, e).stepsBack = p.Callees().Invoke == registry.First
	m.setStanding(p, e, s)
}

// SendAway is UnregisterAll for a session that this replica ends, and that is expected to connect again.
func (m *Machine) SendAway(session wamp.ID) (more bool) {
	return m.removeSessionRecords(session, false, true)
}

// KeepsPlace reports whether a session here keeps a place when it is sent away.
func (m *Machine) KeepsPlace(session wamp.ID) bool {
	for _, e := range m.ownCallees(session) {
		if e.Standing().Returns {
			return true
		}
	}
	return false
}

// AwaitsReturns reports whether this replica has records of callees that have left, and another replica needs
// them.
func (m *Machine) AwaitsReturns() bool {
	if !slices.ContainsFunc(m.Peers, func(p *Peer) bool { return p.Live() && p.state != Draining }) {
		return false
	}
	for id := range m.failover.timed {
		p, ok := m.Table.Procedures.Get(id)
		if ok && p.Callees().Find(func(e *registry.Entry) bool { return e.Member == m.Self && e.Left() }) != nil {
			return true
		}
	}
	return false
}

// occupied reports whether a list has a callee that a new registration of a session must agree with. A place
// that is kept is free for its own instance.
func (m *Machine) occupied(v *registry.CalleeList, session wamp.ID) bool {
	if !v.Guarded {
		return len(v.Entries) > 0
	}
	instance, _, identity := m.Table.InstanceOf(session)
	name := standing.Standing{Instance: instance, Identity: identity, Principal: m.Table.PrincipalOf(session)}
	return v.Find(func(e *registry.Entry) bool {
		return !e.Left() || e.Standing().Away && !e.Standing().SameInstance(&name)
	}) != nil
}

// describeOwn gives a new callee here its standing before calls can see it.
func (m *Machine) describeOwn(w *watch, p *registry.Procedure, e registry.Entry, r *registry.Record) {
	d := m.Table.Declaration(p.Key)
	if m.declaredFailover(p.Key) == nil && (d == nil || d.Traffic == nil) && m.exclusiveLease(p.Key) == nil {
		return
	}
	c := m.callee(w, p, &e)
	c.predates = false
	c.unelected = false
	c.markDue()
	if len(c.list.Entries) == 0 { // the policy of an empty list means nothing
		c.list = &registry.CalleeList{Invoke: e.Invoke}
	}
	m.deriveService(c)
	m.derivePlace(c)
	r.Detail = c.next.Encode()
}
