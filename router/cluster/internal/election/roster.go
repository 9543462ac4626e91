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

// registerPause is the time without a new registration after which an instance is assumed to have registered all its
// procedures.
const registerPause = time.Second

// roster holds the procedures of one service that a session has registered. It keeps them after the instance is sent to
// another router, since the instance must register them again there.
type roster struct {
	procedures map[Key]rosterEntry
	// role is the session's role, or "" if it is unknown. It is kept here because registrations can stay listed after their
	// session has ended.
	role string
	// These fields count the session's procedures. required counts the non-optional procedures that belong to the service in
	// this router's configuration. registered counts the registrations that have not ended. outsideService counts those
	// among them that this configuration does not assign to the service, as after an edit.
	required, registered, misplaced int
	// listed counts the session's non-optional procedures that the WampService names by their exact URI. patterns holds the
	// session's prefix and wildcard registrations.
	listed   int
	patterns map[Key]struct{}
	// served caches how many non-optional procedures the session has in common with the service's most recently active
	// instance. It is valid while servedVersion equals serviceHistory.servedVersion.
	served        int
	servedVersion uint64
	// ejected maps each procedure for which routers skip the session, because it failed several calls in a row, to the time
	// when that ends.
	ejected map[Key]uint32
	// registeredAt is when the session last registered a new procedure of the service. grewAt is the later of that time and
	// the last configuration change, which rebuilds this set of procedures.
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

// serves reports whether the session has registered procedure, or a pattern that matches it.
func (r *roster) serves(procedure Key) bool {
	for pattern := range r.patterns {
		if tenure.Selects(pattern, procedure) {
			return true
		}
	}
	return r.has(procedure)
}

// sizeOf returns how many required procedures of service the candidate e has registered, plus the registrations that were
// refused under the policy single.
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

// serviceOfRecord returns the key of the service that the registration e belongs to, or the zero value. The registrations of
// a load-balanced service do not name it, since their calls depend on no election.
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

// noteRoster updates the index of the procedures that each instance of a service has registered, when a registration of p
// changes from old to next. Either may be nil.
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

// remove removes procedure from the session's set of procedures, and reports whether it was present.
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

// proceduresOf returns the procedures of service that session has registered, sorted.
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

// missing returns the required procedures that the active instance c has registered and standby has not.
func (m *Machine) missing(c *candidate, standby *registry.Entry) []Key {
	return lackedBy(m.rosters[c.key][c.entry.Session], m.rosters[c.key][standby.Session])
}

// lackedBy returns the required procedures that the first instance has registered and the second lacks. Either argument may
// be nil.
func lackedBy(own, other *roster) []Key {
	if own == nil {
		return nil
	}
	optional := func(procedure Key) bool { return !own.procedures[procedure].required }
	return succession.Missing(maps.Keys(own.procedures), other.has, optional, compareKeys)
}

// stillRegisters reports whether session has registered a procedure of c's service within the last registerPause. If so, it
// sets a timer for c at the end of that time.
func (m *Machine) stillRegisters(c *candidate, session wamp.ID) bool {
	r := m.rosters[c.key][session]
	if r == nil || m.now.Sub(r.grewAt) >= registerPause {
		return false
	}
	m.wakeAt(c, r.grewAt.Add(registerPause))
	return true
}

// HasRosters reports whether any session in the cluster has registered a procedure of a service.
func (m *Machine) HasRosters() bool { return len(m.rosters) > 0 }
