package election

import (
	"maps"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/succession"
	"github.com/wamp-operator/wamp-operator/router/cluster/internal/election/tenure"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// registerPause is how long an instance must have registered nothing before it counts as having all that it will have.
const registerPause = time.Second

// roster has the procedures that a session has in a service. Those that are away count, since the instance has to bring
// them back.
type roster struct {
	procedures map[Key]rosterEntry
	// role is that of the session, or "" if it is not known. It is kept here because records can outlast their session.
	role string
	// required counts the procedures that this router declares in the service and that are not optional. registered counts
	// those that are not away, and misplaced those of them that this router declares elsewhere.
	required, registered, misplaced int
	// listed counts the required procedures that the manifest names, and patterns has the registered patterns.
	listed   int
	patterns map[Key]struct{}
	// served counts the required procedures that the version servedVersion of the service's history has.
	served        int
	servedVersion uint64
	// ejected has the end of the ejection of each procedure that is ejected.
	ejected map[Key]uint32
	// grewAt is when a procedure was last added. Each edit of the declarations adds them all again, which registeredAt ignores.
	grewAt, registeredAt time.Time
}

type rosterEntry struct{ required, listed, served, away, misplaced bool }

func (r *roster) isRegistered() bool { return r != nil && r.registered > 0 }

func (r *roster) hasMisplaced() bool { return r != nil && r.misplaced > 0 }

// has reports whether a procedure is registered. r may be nil.
func (r *roster) has(procedure Key) bool {
	if r == nil {
		return false
	}
	e, ok := r.procedures[procedure]
	return ok && !e.away
}

// serves reports whether a procedure is registered, or a pattern that gets its calls.
func (r *roster) serves(procedure Key) bool {
	for pattern := range r.patterns {
		if tenure.Selects(pattern, procedure) {
			return true
		}
	}
	return r.has(procedure)
}

// sizeOf returns how many required procedures a candidate of a service has, including those that it is refused.
func (m *Machine) sizeOf(service Key, e *registry.Entry) int {
	r := m.rosters[service][e.Session]
	if r == nil {
		return 0
	}
	return r.required + e.Standing().Refused
}

func (r *roster) ejectedUntil() (until uint32) {
	for _, end := range r.ejected {
		until = max(until, end)
	}
	return until
}

// serviceOfRecord returns the key of the service that a record belongs to, or the zero value. The records of a pool name
// no service, since their calls depend on no election.
func (m *Machine) serviceOfRecord(procedure Key, e *registry.Entry) Key {
	if e.Standing().Service != "" {
		return serviceKey(procedure, e.Standing().Service)
	}
	key, s := m.declaredIn(procedure)
	if s == nil || !m.isPooled(procedure, e) {
		return Key{}
	}
	return key
}

// noteRoster keeps the rosters in step with a record. Either entry may be nil.
func (m *Machine) noteRoster(p *registry.Procedure, old, next *registry.Entry) {
	var from, to Key
	if old != nil {
		from = m.serviceOfRecord(p.Key, old)
	}
	if next != nil && (!next.Left() || next.Standing().Away) {
		to = m.serviceOfRecord(p.Key, next)
	}
	if from.IsService() && from != to {
		m.removeFromRoster(from, old.Session, p.Key)
		m.noteRosterChange(from, old)
	}
	if to.IsService() {
		m.addToRoster(to, p.Key, next)
		m.noteRosterChange(to, next)
	}
}

func (m *Machine) addToRoster(service, procedure Key, e *registry.Entry) {
	if m.rosters[service] == nil {
		m.rosters[service] = map[wamp.ID]*roster{}
	}
	r := m.rosters[service][e.Session]
	if r == nil {
		r = &roster{procedures: map[Key]rosterEntry{}, role: m.roleOf(e.Session)}
		m.rosters[service][e.Session] = r
		m.noteRole(service, e.Session)
	}
	if !r.remove(procedure) {
		r.grewAt = m.now
		r.registeredAt = m.now
	}
	declaredIn, s := m.declaredIn(procedure)
	added := rosterEntry{required: declaredIn == service && !m.isOptional(procedure), away: e.Left(), misplaced: declaredIn != service}
	if added.required {
		_, added.listed = slices.BinarySearchFunc(s.listed, procedure, compareKeys)
	}
	if el := m.elections[service]; el != nil && added.required {
		_, added.served = el.history.served[procedure]
	}
	r.procedures[procedure] = added
	r.count(added, 1)
	if procedure.Match != registry.Exact {
		add(&r.patterns, procedure)
	}
	m.noteServed(service, procedure, e.Session, true)
	if e.EjectedUntil != 0 {
		if r.ejected == nil {
			r.ejected = map[Key]uint32{}
		}
		r.ejected[procedure] = e.EjectedUntil
	}
}

func (m *Machine) removeFromRoster(service Key, session wamp.ID, procedure Key) {
	r := m.rosters[service][session]
	if r == nil {
		return
	}
	r.remove(procedure)
	m.noteServed(service, procedure, session, false)
	if len(r.procedures) == 0 {
		delete(m.rosters[service], session)
	}
	if len(m.rosters[service]) == 0 {
		delete(m.rosters, service)
	}
}

// remove removes a procedure, and reports whether the roster had it.
func (r *roster) remove(procedure Key) bool {
	old, had := r.procedures[procedure]
	if had {
		r.count(old, -1)
		delete(r.procedures, procedure)
		delete(r.ejected, procedure)
		delete(r.patterns, procedure)
	}
	return had
}

func (r *roster) count(e rosterEntry, by int) {
	if e.served {
		r.served += by
	}
	if e.required {
		r.required += by
	}
	if e.listed {
		r.listed += by
	}
	if !e.away {
		r.registered += by
	}
	if !e.away && e.misplaced {
		r.misplaced += by
	}
}

func (m *Machine) noteRosterChange(service Key, e *registry.Entry) {
	el := m.elections[service]
	if el == nil {
		return
	}
	m.scheduleComparison(el)
	if el.seats[e.Session] != nil {
		el.markDue(e.Session)
	}
	if len(el.seats) > 0 {
		m.enqueue(el)
	}
	m.ledger.NoteRegistered(tenure.Seat{Election: service, Session: e.Session}, e.Member)
}

// proceduresOf returns the sorted procedures that a session has in a service.
func (m *Machine) proceduresOf(service Key, session wamp.ID) []Key {
	r := m.rosters[service][session]
	if r == nil {
		return nil
	}
	return sortedKeys(r.procedures)
}

func (m *Machine) isOptional(procedure Key) bool {
	return m.rules != nil && m.rules.Optional(procedure.Realm, procedure.Match, procedure.URI)
}

// missing returns the procedures that a holder has, that a standby lacks and that are not optional.
func (m *Machine) missing(c *candidate, standby *registry.Entry) []Key {
	return lackedBy(m.rosters[c.key][c.entry.Session], m.rosters[c.key][standby.Session])
}

// lackedBy returns the required procedures of one roster that another one lacks. Either may be nil.
func lackedBy(own, other *roster) []Key {
	if own == nil {
		return nil
	}
	optional := func(procedure Key) bool { return !own.procedures[procedure].required }
	return succession.Missing(maps.Keys(own.procedures), other.has, optional, compareKeys)
}

// stillRegisters reports whether a session has just added a procedure to a service, and wakes a candidate when that is over.
func (m *Machine) stillRegisters(c *candidate, session wamp.ID) bool {
	r := m.rosters[c.key][session]
	if r == nil || m.now.Sub(r.grewAt) >= registerPause {
		return false
	}
	m.wakeAt(c, r.grewAt.Add(registerPause))
	return true
}

// HasRosters reports whether a record belongs to a service.
func (m *Machine) HasRosters() bool { return len(m.rosters) > 0 }
