package election

import (
	"maps"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/rules/succession"
	"github.com/wamp-operator/wamp-operator/router/internal/failover/tenure"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// registrationQuietPeriod is the time without a new registration after which an instance is assumed to have registered all its
// procedures.
const registrationQuietPeriod = time.Second

// instanceProcedures holds the procedures of one service that a session has registered. It keeps them after the instance is sent to
// another router, since the instance must register them again there.
type instanceProcedures struct {
	procedures map[Key]procedureFlags
	// role is the session's role, or "" if it is unknown. It is kept here because registrations can stay listed after their
	// session has ended.
	role string
	// These fields count the session's procedures. required counts the non-optional procedures that belong to the service in
	// this router's configuration. registered counts the registrations that have not ended. outsideService counts those
	// among them that this configuration does not assign to the service, as after an edit.
	required, registered, outsideService int
	// inManifest counts the session's non-optional procedures that the WampService names by their exact URI. patterns holds the
	// session's prefix and wildcard registrations.
	inManifest int
	patterns   map[Key]struct{}
	// sharedWithActive caches how many non-optional procedures the session has in common with the service's most recently active
	// instance. It is valid while servedVersion equals serviceHistory.servedVersion.
	sharedWithActive int
	servedVersion    uint64
	// ejected maps each procedure for which routers skip the session, because it failed several calls in a row, to the time
	// when that ends.
	ejected map[Key]uint32
	// registeredAt is when the session registered its first procedure of the service, or a new one that is required or has
	// the policy single. lastAddedAt is the later of that time and the last configuration change, which rebuilds this set of
	// procedures.
	lastAddedAt, registeredAt time.Time
}

type procedureFlags struct{ required, inManifest, sharedWithActive, reconnecting, outsideService bool }

func (p *instanceProcedures) isRegistered() bool { return p != nil && p.registered > 0 }

func (p *instanceProcedures) hasProceduresOutsideService() bool {
	return p != nil && p.outsideService > 0
}

// has reports whether a procedure is registered. p may be nil.
func (p *instanceProcedures) has(procedure Key) bool {
	if p == nil {
		return false
	}
	e, ok := p.procedures[procedure]
	return ok && !e.reconnecting
}

// serves reports whether the session has registered procedure, or a pattern that matches it.
func (p *instanceProcedures) serves(procedure Key) bool {
	for pattern := range p.patterns {
		if tenure.Selects(pattern, procedure) {
			return true
		}
	}
	return p.has(procedure)
}

// requiredProcedureCount returns how many non-optional procedures of service the instance e has registered. It includes the
// procedures that e was refused because another instance holds them under the invocation policy single.
func (m *Machine) requiredProcedureCount(service Key, e *registry.Entry) int {
	r := m.proceduresByInstance[service][e.Session]
	if r == nil {
		return 0
	}
	return r.required + e.Standing().Refused
}

func (p *instanceProcedures) ejectedUntil() (until uint32) {
	for _, end := range p.ejected {
		until = max(until, end)
	}
	return until
}

// serviceOfRecord returns the key of the service that the registration e belongs to, or the zero value. A registration
// normally stores its service's name. In a load-balanced service it does not, since calls there depend on no election, so
// the service is looked up in the configuration.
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

// updateInstanceProcedures updates the index of the procedures that each instance of a service has registered, when a registration of p
// changes from old to next. Either may be nil.
func (m *Machine) updateInstanceProcedures(p *registry.Procedure, old, next *registry.Entry) {
	var from, to Key
	if old != nil {
		from = m.serviceOfRecord(p.Key, old)
	}
	if next != nil && (!next.Left() || next.Standing().Away) {
		to = m.serviceOfRecord(p.Key, next)
	}
	if from.IsService() && from != to {
		m.removeInstanceProcedure(from, old.Session, p.Key)
		m.onInstanceProceduresChanged(from, old)
	}
	if to.IsService() {
		m.addInstanceProcedure(to, p.Key, next)
		m.onInstanceProceduresChanged(to, next)
	}
}

func (m *Machine) addInstanceProcedure(service, procedure Key, e *registry.Entry) {
	if m.proceduresByInstance[service] == nil {
		m.proceduresByInstance[service] = map[wamp.ID]*instanceProcedures{}
	}
	r := m.proceduresByInstance[service][e.Session]
	if r == nil {
		r = &instanceProcedures{procedures: map[Key]procedureFlags{}, role: m.roleOf(e.Session), lastAddedAt: m.now, registeredAt: m.now}
		m.proceduresByInstance[service][e.Session] = r
		m.noteRole(service, e.Session)
	}
	// With the policy single, an optional procedure counts too. Another instance could otherwise take the remaining ones.
	if !r.remove(procedure) && (e.Invoke == registry.Single || !m.isOptional(procedure)) {
		r.lastAddedAt = m.now
		r.registeredAt = m.now
	}
	declaredIn, s := m.declaredIn(procedure)
	added := procedureFlags{required: declaredIn == service && !m.isOptional(procedure), reconnecting: e.Left(), outsideService: declaredIn != service}
	if added.required {
		_, added.inManifest = slices.BinarySearchFunc(s.exactProcedures, procedure, Key.Compare)
	}
	if el := m.elections[service]; el != nil && added.required {
		_, added.sharedWithActive = el.history.activeProcedures[procedure]
	}
	r.procedures[procedure] = added
	r.count(added, 1)
	if procedure.Match != wamp.Exact {
		add(&r.patterns, procedure)
	}
	m.noteServed(service, procedure, e.Session, true)
	if e.EjectedUntil != 0 {
		put(&r.ejected, procedure, e.EjectedUntil)
	}
}

func (m *Machine) removeInstanceProcedure(service Key, session wamp.ID, procedure Key) {
	r := m.proceduresByInstance[service][session]
	if r == nil {
		return
	}
	r.remove(procedure)
	m.noteServed(service, procedure, session, false)
	if len(r.procedures) == 0 {
		delete(m.proceduresByInstance[service], session)
	}
	if len(m.proceduresByInstance[service]) == 0 {
		delete(m.proceduresByInstance, service)
	}
}

// remove removes procedure from the session's set of procedures, and reports whether it was present.
func (p *instanceProcedures) remove(procedure Key) bool {
	old, had := p.procedures[procedure]
	if had {
		p.count(old, -1)
		delete(p.procedures, procedure)
		delete(p.ejected, procedure)
		delete(p.patterns, procedure)
	}
	return had
}

func (p *instanceProcedures) count(e procedureFlags, by int) {
	if e.sharedWithActive {
		p.sharedWithActive += by
	}
	if e.required {
		p.required += by
	}
	if e.inManifest {
		p.inManifest += by
	}
	if !e.reconnecting {
		p.registered += by
	}
	if !e.reconnecting && e.outsideService {
		p.outsideService += by
	}
}

func (m *Machine) onInstanceProceduresChanged(service Key, e *registry.Entry) {
	el := m.elections[service]
	if el == nil {
		return
	}
	m.scheduleComparison(el)
	if el.candidates[e.Session] != nil {
		el.markDue(e.Session)
	}
	if len(el.candidates) > 0 {
		m.enqueue(el)
	}
}

// proceduresOf returns the procedures of service that session has registered, sorted.
func (m *Machine) proceduresOf(service Key, session wamp.ID) []Key {
	r := m.proceduresByInstance[service][session]
	if r == nil {
		return nil
	}
	return sortedKeys(r.procedures)
}

func (m *Machine) isOptional(procedure Key) bool {
	return m.rules != nil && m.rules.Optional(procedure.Realm, procedure.Match, procedure.URI)
}

// missingProcedures returns the required procedures that the active instance c has registered and standby has not.
func (m *Machine) missingProcedures(c *candidate, standby *registry.Entry) []Key {
	return lackedBy(m.proceduresByInstance[c.key][c.entry.Session], m.proceduresByInstance[c.key][standby.Session])
}

// lackedBy returns the required procedures that the first instance has registered and the second lacks. Either argument may
// be nil.
func lackedBy(own, other *instanceProcedures) []Key {
	if own == nil {
		return nil
	}
	optional := func(procedure Key) bool { return !own.procedures[procedure].required }
	return succession.Missing(maps.Keys(own.procedures), other.has, optional, Key.Compare)
}

// isStillRegistering reports whether session has added a procedure of c's service within the last registrationQuietPeriod; see
// instanceProcedures.registeredAt for which ones count. If so, it sets a timer for c at the end of that time.
func (m *Machine) isStillRegistering(c *candidate, session wamp.ID) bool {
	r := m.proceduresByInstance[c.key][session]
	if r == nil || m.now.Sub(r.lastAddedAt) >= registrationQuietPeriod {
		return false
	}
	m.wakeAt(c, r.lastAddedAt.Add(registrationQuietPeriod))
	return true
}

// HasServiceRegistrations reports whether any session in the cluster has registered a procedure of a service.
func (m *Machine) HasServiceRegistrations() bool { return len(m.proceduresByInstance) > 0 }
