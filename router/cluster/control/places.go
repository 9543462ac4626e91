package control

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/internal/standing"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// derivePlace derives the part of a standing that follows from the declaration and the callee's name.
func (m *Machine) derivePlace(c *callee) {
	s, d := &c.next, c.declared
	if d == nil {
		*s = standing.Standing{Unreachable: s.Unreachable, Left: s.Left, Tenure: s.Tenure}
		return
	}
	s.Declared, s.Exclusive = true, d.Exclusive
	if s.Left {
		return
	}
	if c.identity != 0 {
		m.deriveName(c)
		m.inheritPlace(c)
	}
	s.Returns = s.Identity != 0 && d.ReturnWithin > 0
	if handicap, _ := c.entry.Handicap(); handicap > 0 || s.Rank == 0 {
		c.healthySince, s.Settled = time.Time{}, false
		return
	}
	if c.healthySince.IsZero() {
		c.healthySince = m.healthySince(c.entry.Session)
	}
	if s.Settled = s.Settled || m.Now.Sub(c.healthySince) >= d.FailbackAfter; !s.Settled {
		m.again(c)
	}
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
	for i := range c.list.Entries {
		e := &c.list.Entries[i]
		if o := e.Standing(); o.Instance == c.instance && o.Identity != 0 && e.Place() < c.entry.Place() {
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
		instance, authID, qualified := strings.Cut(preferred, "@")
		return instance == c.instance && (qualified && authID == c.authID || !qualified && !c.nameTaken)
	})
	if at >= 0 {
		s.Rank = len(c.declared.Prefer) - at
	}
}

// inheritPlace gives a callee the place that is kept for its instance. The old record stays until all replicas
// have the new one, or calls would go elsewhere in between.
func (m *Machine) inheritPlace(c *callee) {
	s := &c.next
	old := c.list.Find(func(e *registry.Entry) bool {
		return e.Standing().Away && e.Standing().SameInstance(s) && e.Place() < c.entry.Place()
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
	return c.list.Best(func(e *registry.Entry) bool {
		return e.Standing().SameInstance(&c.next) && e.Place() <= c.entry.Place() && !e.Standing().Returning
	})
}

// keepsPlace reports whether a callee is away and may still return.
func (m *Machine) keepsPlace(c *callee) bool {
	if !c.next.Away {
		return false
	}
	if _, open := m.Table.Sessions.Get(c.entry.Session); open {
		return c.heir() == nil || !m.work(c.p, c.entry).Done()
	}
	if c.closedAt.IsZero() {
		c.closedAt = m.Now
	}
	return c.heir() == nil && m.Now.Sub(c.closedAt) < c.declared.ReturnWithin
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
	s := *e.Standing()
	s.Left, s.Away = true, away && s.Returns && !s.Unreachable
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
	m.maxStamp++
	s.Left, s.Away, s.Place = false, false, m.maxStamp
	m.callee(m.touch(p, &r), p, e).stepsBack = p.Callees().Invoke == registry.First
	m.setStanding(p, e, s)
	m.ConfirmRegistration(k, registrationAnswer(p.ID, done))
	return true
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
	if m.declaredFailover(p.Key) != nil {
		c := m.callee(w, p, &e)
		m.derivePlace(c)
		r.Detail = c.next.Encode()
	}
}
