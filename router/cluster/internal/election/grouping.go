package election

import (
	"cmp"
	"slices"

	"github.com/fxamacker/cbor/v2"

	"github.com/wamp-operator/wamp-operator/router/cluster/internal/election/tenure"
	"github.com/wamp-operator/wamp-operator/router/cluster/internal/protocol"
	"github.com/wamp-operator/wamp-operator/router/cluster/internal/standing"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/base/flaw"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A procedure is elected in its own list, or in the list of its service. There each session has one record, its
// candidacy, and the records of its procedures name the service. So a take-over changes two records, however many
// procedures there are.
//
// A tenure keeps the scope that it began with, and a record changes its election only while its session has no tenure
// for it. When the declarations give a holder another scope, it hands over to itself: see regroup.

// service is what the declarations of this router say about a service.
type service struct {
	scope   Scope
	encoded cbor.ByteString
	// listed are the procedures that the declarations name by their exact URI.
	listed []Key
	// pool reports that all instances get calls. The election then only decides who may take the lease.
	pool bool
	// roles are those that instances of the service have had. They outlast edits of the declarations.
	roles map[string]struct{}
	// holderRole is the role of the latest holder that this router has seen, or "". It outlasts edits too. Both fields are
	// cleared only when the service is deleted or renamed.
	holderRole string
}

func serviceKey(procedure Key, id string) Key { return registry.ServiceKey(procedure.Realm, id) }

func isOpen(invoke registry.Policy) bool {
	return invoke == registry.RoundRobin || invoke == registry.Random
}

// isPooled reports whether a callee of a declared procedure gets calls beside the others. With enforcement Require, it keeps
// its policy after an edit of invoke.
func (m *Machine) isPooled(procedure Key, e *registry.Entry) bool {
	d := m.table.Declaration(procedure)
	if d.Override {
		return isOpen(d.Invoke)
	}
	return isOpen(e.Invoke)
}

// Declare applies the declarations in the table. procedures are the registered ones that have or had a declaration, in a
// fixed order.
func (m *Machine) Declare(procedures []*registry.Procedure) {
	m.declared = m.readServices()
	m.regroupHistories()
	before := m.rosters
	m.rosters = map[Key]map[wamp.ID]*roster{}
	for _, p := range procedures {
		list := p.Callees()
		for i := range list.Entries {
			e := &list.Entries[i]
			m.noteRoster(p, nil, e)
			// A candidacy without procedures ends, so the records of a former pool join before their candidacy is derived.
			if e.Member == m.self && !list.Open() && m.serviceHeldFor(p.Key, e) != "" {
				m.agenda.moving = append(m.agenda.moving, seatKey{p.Key, e.Session})
			}
		}
		m.election(p.Key)
	}
	for key, rosters := range m.rosters {
		for session, r := range rosters {
			if old := before[key][session]; old != nil {
				r.registeredAt = old.registeredAt
				r.role = cmp.Or(r.role, old.role)
			}
		}
		m.noteHolderRole(key)
	}
	m.wakeAll()
}

func (m *Machine) readServices() map[Key]*service {
	all := map[Key]*service{}
	if m.table.Flaw.Is(flaw.SplitService) {
		return all
	}
	for key, d := range m.table.Declarations() {
		if d.Service == "" || d.Failover == nil || key.IsService() {
			continue
		}
		s := all[serviceKey(key, d.Service)]
		if s == nil {
			s = &service{pool: isOpen(d.Invoke)}
			if before := m.declared[serviceKey(key, d.Service)]; before != nil {
				s.roles = before.roles
				s.holderRole = before.holderRole
			}
			all[serviceKey(key, d.Service)] = s
		}
		if d.Covers != nil {
			s.scope.Patterns = append(s.scope.Patterns, key)
		} else {
			s.scope.Procedures = append(s.scope.Procedures, key)
		}
		if key.Match == registry.Exact {
			s.listed = append(s.listed, key)
		}
	}
	for _, s := range all {
		s.scope = tenure.NewScope(s.scope.Procedures, s.scope.Patterns)
		s.encoded = s.scope.Encode()
		slices.SortFunc(s.listed, compareKeys)
	}
	return all
}

// declaresElection reports whether the records of a procedure need a standing.
func (m *Machine) declaresElection(key Key) bool {
	d := m.table.Declaration(key)
	return d != nil && (d.Failover != nil || d.Traffic != nil)
}

// failoverOf returns the failover that is declared for a procedure or a service, or nil.
func (m *Machine) failoverOf(key Key) *registry.Failover {
	d := m.table.Declaration(key)
	if d == nil || (key.IsService() && m.declared[key] == nil) {
		return nil
	}
	return d.Failover
}

// declaredIn returns the service in which a procedure is declared, and its key. The service is nil if there is none.
func (m *Machine) declaredIn(procedure Key) (Key, *service) {
	if len(m.declared) == 0 || procedure.IsService() {
		return Key{}, nil
	}
	d := m.table.Declaration(procedure)
	if d == nil || d.Service == "" {
		return Key{}, nil
	}
	key := serviceKey(procedure, d.Service)
	return key, m.declared[key]
}

// ServiceFor returns the id of the service whose holder should get the calls of a procedure, or "".
func (m *Machine) ServiceFor(procedure Key) string {
	key, s := m.declaredIn(procedure)
	if s == nil || (s.pool && !hasStandbyPolicy(m.list(procedure))) {
		return ""
	}
	return key.ServiceID()
}

// hasStandbyPolicy reports whether a list has callees, of which one at a time gets the calls.
func hasStandbyPolicy(list *registry.CalleeList) bool { return len(list.Entries) > 0 && !list.Open() }

func (m *Machine) isPool(key Key) bool {
	s := m.declared[key]
	return s != nil && s.pool
}

// hasPoolIn reports whether all callees get the calls of some procedure in the scope of a candidate.
func (m *Machine) hasPoolIn(c *candidate, scope Scope) bool {
	if own := m.rosters[c.key][c.entry.Session]; own != nil {
		for key := range own.procedures {
			if m.list(key).Open() {
				return true
			}
		}
	}
	open := func(key Key) bool {
		d := m.table.Declaration(key)
		return d != nil && isOpen(d.Invoke)
	}
	return slices.ContainsFunc(scope.Procedures, open) || slices.ContainsFunc(scope.Patterns, open)
}

// declaredScope returns the encoded scope of a tenure that begins now.
func (m *Machine) declaredScope(election Key) cbor.ByteString {
	s := m.declared[election]
	if s == nil {
		return ""
	}
	return s.encoded
}

// isOutdated reports whether the declarations of this router group the procedures of a tenure otherwise.
func (m *Machine) isOutdated(c *candidate) bool {
	if !c.key.IsService() {
		return m.ServiceFor(c.key) != ""
	}
	return c.next.Scope != m.declaredScope(c.key)
}

// serviceHeldFor returns the id of a service that a record does not name, although its session holds that service with the
// procedure in its scope, or "". This happens when an edit turns a pool into a service with standbys.
func (m *Machine) serviceHeldFor(procedure Key, e *registry.Entry) string {
	if e.Standing().Service != "" || m.failoverOf(procedure) == nil || procedure.IsService() {
		return ""
	}
	return m.electionHeldBy(e.Session, procedure).ServiceID()
}

// electionHeldBy returns the election in which a session is the holder for a procedure, or the zero value.
func (m *Machine) electionHeldBy(session wamp.ID, procedure Key) Key {
	for _, t := range m.ledger.Overlapping(procedure, "") {
		if t.Has(func(own tenure.Record) bool { return own.Session == session && own.Phase.Holds() }) {
			return t.Election()
		}
	}
	return Key{}
}

// deriveGroup derives which service the record of a procedure names.
func (m *Machine) deriveGroup(c *candidate) {
	s := &c.next
	wanted := cmp.Or(m.serviceHeldFor(c.key, c.entry), m.ServiceFor(c.key))
	alone := c.list.Open() || c.standsInFor != nil
	if alone {
		wanted = ""
	}
	if s.Service == wanted || s.Left || c.phase != Standby || m.awaitsIncumbent(c) {
		return
	}
	var place uint64
	if s.Service != "" {
		candidacy := m.list(serviceKey(c.key, s.Service)).FindSession(m.self, c.entry.Session)
		if candidacy != nil && candidacy.Standing().Phase != standing.Standby && !alone {
			waitFor(m.territoryOf(serviceKey(c.key, s.Service), candidacy), c)
			return
		}
		if candidacy != nil {
			place = candidacy.Place()
			s.Unreachable = candidacy.Unreachable()
		}
	}
	s.Service = ""
	if wanted == "" {
		return
	}
	key := serviceKey(c.key, wanted)
	candidacy := m.list(key).FindSession(m.self, c.entry.Session)
	if candidacy != nil && candidacy.Standing().Phase.Holds() {
		held := m.territoryOf(key, candidacy)
		if !held.Scope().Contains(c.key) {
			waitFor(held, c)
			if c.former != nil && m.isVacant(c.key) {
				c.standsInFor = &key
			}
			return
		}
	}
	s.Service = wanted
	joined := m.stand(key, c.entry, place)
	joined.pool = false
	if s.Unreachable { // in a service, the candidacy has the mark
		s.Unreachable = false
		joined.next.Unreachable = true
		m.store(joined)
	}
	if joined.phase == Standby && c.entry.Stamp < joined.entry.Place() { // records join in any order
		joined.next.Place = c.entry.Stamp
		m.store(joined)
	}
	if c.former != nil && joined.phase == Standby {
		joined.former = c.former
		m.agenda.moving = append(m.agenda.moving, seatKey{key, c.entry.Session})
	}
	c.former = nil
}

// stand returns the candidacy of the session of a callee in a service, and adds it if there is none. place is the one
// that it gets instead of its stamp, such as the one that the session had in another service, or 0.
func (m *Machine) stand(key Key, callee *registry.Entry, place uint64) *candidate {
	c := m.find(key, callee.Session)
	switch {
	case c == nil:
		invoke := registry.First // the candidates of single and of a pool are standbys too
		if m.table.Declaration(key).Invoke == registry.Last {
			invoke = registry.Last
		}
		first := standing.Standing{}
		if place != callee.Stamp {
			first.Place = place
		}
		record := registry.RecordKey{Realm: key.Realm, URI: key.URI, Session: callee.Session}
		m.host.Put(registry.Record{Key: record, Stamp: callee.Stamp, Invoke: invoke, Detail: first.Encode()}, callee.Handle)
	case c.next.Left:
		m.Revive(c.procedure, c.entry, max(callee.Stamp, m.host.Horizon(key)+1))
	default:
		return c
	}
	return m.find(key, callee.Session)
}

// maintainCandidacy ends a candidacy whose session has no procedure of the service any more, and ejects it while one of
// them is ejected. It reports false if it has changed the record.
func (m *Machine) maintainCandidacy(c *candidate) bool {
	if c.next.Left {
		return true
	}
	own := m.rosters[c.key][c.entry.Session]
	switch {
	case own.isRegistered() && own.ejectedUntil() != c.entry.EjectedUntil:
		record := c.procedure.Record(c.entry)
		record.EjectedUntil = own.ejectedUntil()
		m.host.Put(record, c.entry.Handle)
		return false
	case own.isRegistered() && !m.neglectsJob(c):
		return true
	case m.host.Registering(c.key, c.entry.Session):
		m.poll(c)
		return true
	}
	if own.isRegistered() {
		add(&m.session(c.entry.Session).neglected, c.key)
	}
	m.End(c.procedure, c.entry, false)
	return false
}

// holderOf returns the callee that holds a list, or nil. The holder of a service that the list follows is none unless its
// own record names that service.
func holderOf(list *registry.CalleeList) *registry.Entry {
	holder := list.Holder()
	if holder == nil || !list.Tenure(holder).Phase.Holds() {
		return nil
	}
	return holder
}

// hasTurn reports whether a claim precedes those of other standbys: it resumes a tenure, or a holder has named it.
func hasTurn(c *candidate) bool {
	return c.next.Cause == standing.Recovered || c.list.Predecessor(c.entry) != nil
}

// awaitsIncumbents reports whether a callee without a tenure serves a procedure of the service of a candidate, because
// its router lacks the declaration. It considers the listed procedures and one more.
func (m *Machine) awaitsIncumbents(c *candidate, procedure Key) bool {
	s := m.declared[c.key]
	hasIncumbent := func(key Key) bool {
		list := m.list(key)
		return !list.Held && list.Active() != nil
	}
	return s != nil && (hasIncumbent(procedure) || slices.ContainsFunc(s.listed, hasIncumbent))
}

// regroup ends a tenure, and lets its session claim the elections in which its procedures are declared now. These claims
// precede those of standbys, so the same instance goes on, in a new term.
func (m *Machine) regroup(c *candidate) {
	former := c.next.Tenure
	if c.phase == Claiming {
		former.Cause = c.cause
	}
	session := c.entry.Session
	moves := c.key.IsService() && m.isOutdated(c)
	if m.isOutdated(c) || former.Term == 0 { // no callee that is listed now is a newcomer in the next election
		former.Horizon = max(former.Horizon, m.latestPlace(c))
	}
	// A record cannot join a service in which its session still has a tenure, and would be without one until that ends.
	for _, t := range m.partners(c) {
		if t.Has(func(partner tenure.Record) bool { return partner.Session == session }) {
			m.agenda.moving = append(m.agenda.moving, seatKey{t.Election(), session})
		}
	}
	m.resign(c)
	c.former = &former
	if moves {
		for _, key := range m.proceduresOf(c.key, session) {
			m.find(key, session).former = &former
			m.agenda.moving = append(m.agenda.moving, seatKey{key, session})
		}
	}
	m.agenda.moving = append(m.agenda.moving, seatKey{c.key, session})
}

// latestPlace returns the largest place or stamp in the list of a candidate's election, and in the lists of the procedures that
// the candidate has registered for it. A callee with a larger one has registered after all that are listed now.
func (m *Machine) latestPlace(c *candidate) (latest uint64) {
	for _, key := range append(m.proceduresOf(c.key, c.entry.Session), c.key) {
		list := m.list(key)
		for i := range list.Entries {
			latest = max(latest, list.Entries[i].Place(), list.Entries[i].Stamp)
		}
	}
	return latest
}

// targetsOf returns the sorted services in which this router declares the procedures of a candidate.
func (m *Machine) targetsOf(c *candidate) []Key {
	targets := map[Key]struct{}{}
	for _, key := range append(m.proceduresOf(c.key, c.entry.Session), c.key) {
		target, s := m.declaredIn(key)
		if s != nil {
			targets[target] = struct{}{}
		}
	}
	return sortedKeys(targets)
}

// partners returns the territories that are merged with the procedures of an outdated tenure, so that both have to end
// before the next term. Their jobs stop before any of them pauses, and they finish their calls together. Otherwise a call
// of one could wait for a procedure of another, which waits for that call.
func (m *Machine) partners(c *candidate) (found []*tenure.Territory) {
	if !m.isOutdated(c) {
		return nil
	}
	own := m.territoryOf(c.key, c.entry)
	for _, target := range m.targetsOf(c) {
		for _, t := range m.ledger.Overlapping(target, m.declaredScope(target)) {
			if !own.Overlaps(t) {
				found = append(found, t)
			}
		}
	}
	return found
}

// awaitsPartnerRunOut reports whether a regrouping serves on, because a partner in another session waits for long calls.
func (m *Machine) awaitsPartnerRunOut(c *candidate) bool {
	if m.now.Sub(c.runOut.since) >= partnerPatience*c.finishWithin() {
		return false
	}
	runsOut := func(t tenure.Record) bool { return t.RunsOut && t.Session != c.entry.Session && t.Member.Up.Load() }
	return slices.ContainsFunc(m.partners(c), func(t *tenure.Territory) bool { return t.Has(runsOut) })
}

// awaitsPartnerJob reports whether a regrouping serves on, because the job of a partner has not stopped.
func (m *Machine) awaitsPartnerJob(c *candidate) bool {
	return !m.isOverdue(c) && slices.ContainsFunc(m.partners(c), func(t *tenure.Territory) bool { return t.Leased() })
}

// awaitsPartnerCalls reports whether a regrouping keeps its tenure, because a partner may still have to call it. As for other
// callbacks, that ends after half of finishWithin.
func (m *Machine) awaitsPartnerCalls(c *candidate) bool {
	works := func(t tenure.Record) bool {
		publishesIdle := t.Member == m.self || t.Member.Protocol.Load() >= protocol.Scopes
		return t.Phase.Holds() && !t.Idle && publishesIdle && t.Member.Up.Load()
	}
	if c.pool || m.now.Sub(c.phaseSince) >= c.finishWithin()/2 {
		return false
	}
	return slices.ContainsFunc(m.partners(c), func(t *tenure.Territory) bool { return t.Has(works) })
}

// isBlockedByPartner reports whether a handler of a holder waits for a procedure that a partner has in its scope, but has
// not registered. Another callee can answer that call only when the partner's tenure has ended.
func (m *Machine) isBlockedByPartner(c *candidate) bool {
	if !m.isOutdated(c) || !m.workOf(c).Calling {
		return false
	}
	partners := m.partners(c)
	work := allWorkOf(c.entry.Handle, noTime)
	return slices.ContainsFunc(work.Waiting, func(uri string) bool {
		procedure := Key{Realm: c.key.Realm, Match: registry.Exact, URI: uri}
		list := m.list(procedure)
		lacks := func(r tenure.Record) bool { return r.Phase.Holds() && list.FindSession(r.Member, r.Session) == nil }
		blocks := func(t *tenure.Territory) bool { return t.Scope().Contains(procedure) && t.Has(lacks) }
		return len(list.Entries) > 0 && slices.ContainsFunc(partners, blocks)
	})
}

// ElectionOf returns the election that decides for the registration of a session of this router.
func (m *Machine) ElectionOf(procedure Key, session wamp.ID) Key {
	e := m.list(procedure).FindSession(m.self, session)
	if e != nil && e.Standing().Service != "" {
		return m.serviceOfRecord(procedure, e)
	}
	// A holder keeps its tenure after it has unregistered, and that of a pool also after a change of the declarations.
	held := m.electionHeldBy(session, procedure)
	if held != (Key{}) {
		return held
	}
	if e != nil {
		return cmp.Or(m.serviceOfRecord(procedure, e), procedure)
	}
	key, _ := m.declaredIn(procedure)
	return key
}
