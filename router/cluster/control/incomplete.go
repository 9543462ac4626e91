package control

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A take-over prefers a standby that has all procedures of the lost instance. The records of that instance are gone
// by then, so each replica marks its incomplete standbys beforehand. The mark is part of the candidacy, and so all
// replicas derive the same choice. It stays as it is while the service has no holder.

// compareDelay is the time from a change of a service's records to the comparison, which reads all its procedures.
// An instance that registers its procedures within that time is never marked.
const compareDelay = 100 * time.Millisecond

// noteServiceRecord schedules a comparison if a record that changes is a candidacy or names a service.
func (m *Machine) noteServiceRecord(p *registry.Procedure, e *registry.Entry) {
	if s := e.Standing(); s.Service != "" {
		m.noteJoinedTerm(p, serviceKey(p, s))
		service, ok := m.Table.Find(serviceKey(p, s))
		if !ok {
			return
		}
		p = service
	}
	if !p.Key.IsService() {
		return
	}
	if w := m.failover.watches[p.ID]; w != nil {
		m.scheduleComparison(w)
	}
}

func (m *Machine) scheduleComparison(w *watch) {
	if w.compareAt.IsZero() {
		w.compareAt = m.Now.Add(compareDelay)
	}
	m.failover.timed[w.id] = struct{}{}
}

// compareStandbys marks the candidacies here that lack a procedure of the holder, if a comparison is due.
func (m *Machine) compareStandbys(w *watch, service *registry.Procedure) {
	if !w.key.IsService() || w.compareAt.IsZero() && !w.allDue {
		return
	}
	if w.compareAt.IsZero() || m.Now.Before(w.compareAt) {
		m.scheduleComparison(w)
		return
	}
	w.compareAt = time.Time{}
	v := service.Callees()
	holder := v.Holder()
	if holder == nil || holder.Left() || !holder.Member.Up.Load() || m.declaredFailover(w.key) == nil {
		return
	}
	needed, registered := m.countProcedures(w.key, holder)
	for i := range v.Entries {
		e := &v.Entries[i]
		if e.Handle == nil || e.Left() {
			continue
		}
		s := *e.Standing()
		s.Incomplete = registered[e.Session] < needed
		m.setStanding(service, e, s)
	}
}

// countProcedures returns how many procedures of a service its holder has, and how many of these each session here has.
func (m *Machine) countProcedures(service registry.ProcedureKey, holder *registry.Entry) (needed int, registered map[wamp.ID]int) {
	registered = map[wamp.ID]int{}
	for _, p := range m.Table.Followers(service) {
		v := p.Callees()
		if e := v.SameSession(holder); e == nil || e.Left() {
			continue
		}
		needed++
		for i := range v.Entries {
			if e := &v.Entries[i]; e.Handle != nil && !e.Left() {
				registered[e.Session]++
			}
		}
	}
	return needed, registered
}
