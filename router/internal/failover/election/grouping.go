package election

import (
	"cmp"
	"slices"

	"github.com/fxamacker/cbor/v2"

	"github.com/wamp-operator/wamp-operator/router/internal/failover/tenure"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A procedure's active callee is elected either for that procedure alone, or for its whole service. In a service's election
// each session has one extra replicated entry, called its candidacy, and the session's registrations only refer to the
// service. So a take-over changes two entries, however many procedures there are.
//
// An instance is elected for a fixed set of procedures. A registration moves to another election only while its session is
// neither collecting votes nor active for it. So when an edit changes a service's procedures, the active instance ends its
// term and is elected again for the new set: see beginReelection.

// service holds the procedures of a WampService as this router knows it, and the roles with which its instances have logged
// in.
type service struct {
	scope        Scope
	encodedScope cbor.ByteString
	// exactProcedures holds the service's procedures that are configured by their exact URI, not by a pattern.
	exactProcedures []Key
	// pool is true if the service is load-balanced, so that all instances get calls. The election then only decides which
	// instance runs the background job.
	pool bool
	// roles holds every role that an instance of the service has logged in with. It survives edits of the declarations.
	roles map[string]struct{}
	// lastActiveRole is the role of the last active instance that this router has seen, or "". Like roles, it is cleared only
	// when the service is deleted or renamed.
	lastActiveRole string
}

func serviceKey(procedure Key, id string) Key { return registry.ServiceKey(procedure.Realm, id) }

func isPoolPolicy(invoke registry.Policy) bool {
	return invoke == registry.RoundRobin || invoke == registry.Random
}

// isPooled reports whether the callee e of a declared procedure is load-balanced, by roundrobin or random. If the resource
// has enforcement: Require, a callee keeps the policy that it has named, even after spec.invoke is edited. A callee that has
// named none has the policy of its list, so ApplyDeclarations must follow a change of that policy.
func (m *Machine) isPooled(procedure Key, e *registry.Entry) bool {
	d := m.table.Declaration(procedure)
	switch {
	case d.Override:
		return isPoolPolicy(d.Invoke)
	case e.Flags&registry.InvokeAsDeclared == 0:
		return isPoolPolicy(e.Invoke)
	}
	if list := m.list(procedure); len(list.Entries) > 0 {
		return list.Open()
	}
	return isPoolPolicy(d.Invoke)
}

// ApplyDeclarations updates all elections after the WampServices or WampProcedures in the registry have changed. procedures lists the
// registered procedures that such a resource covers or covered, in a fixed order.
func (m *Machine) ApplyDeclarations(procedures []*registry.Procedure) {
	m.declared = m.readServices()
	m.migrateHistories()
	m.applyDeclarationsToKeepers()
	for _, s := range m.sessions {
		s.electionsByService = nil
	}
	before := m.proceduresByInstance
	m.proceduresByInstance = map[Key]map[wamp.ID]*instanceProcedures{}
	for _, p := range procedures {
		list := p.Callees()
		for i := range list.Entries {
			e := &list.Entries[i]
			m.updateInstanceProcedures(p, nil, e)
			// An edit has changed this service from load balancing to active/standby, so its registrations do not name the
			// service yet. Update them first: a session is removed from a service's election if none of its registrations
			// names the service.
			if e.Member == m.self && !list.Open() && m.serviceElectedFor(p.Key, e) != "" {
				m.scheduler.evaluateFirst = append(m.scheduler.evaluateFirst, candidateKey{p.Key, e.Session})
			}
		}
		m.election(p.Key)
	}
	for key, rosters := range m.proceduresByInstance {
		for session, r := range rosters {
			if old := before[key][session]; old != nil {
				r.registeredAt = old.registeredAt
				r.role = cmp.Or(r.role, old.role)
			}
		}
		m.noteActiveRole(key)
	}
	m.wakeAll()
}

func (m *Machine) readServices() map[Key]*service {
	all := map[Key]*service{}
	for key, d := range m.table.Declarations() {
		if d.Service == "" || d.Failover == nil || key.IsService() {
			continue
		}
		s := all[serviceKey(key, d.Service)]
		if s == nil {
			s = &service{pool: isPoolPolicy(d.Invoke)}
			if before := m.declared[serviceKey(key, d.Service)]; before != nil {
				s.roles = before.roles
				s.lastActiveRole = before.lastActiveRole
			}
			all[serviceKey(key, d.Service)] = s
		}
		if d.Covers != nil {
			s.scope.Patterns = append(s.scope.Patterns, key)
		} else {
			s.scope.Procedures = append(s.scope.Procedures, key)
		}
		if key.Match == wamp.Exact {
			s.exactProcedures = append(s.exactProcedures, key)
		}
	}
	for _, s := range all {
		s.scope = tenure.NewScope(s.scope.Procedures, s.scope.Patterns)
		s.encodedScope = s.scope.Encode()
		slices.SortFunc(s.exactProcedures, Key.Compare)
	}
	return all
}

// declaresElection reports whether spec.failover or spec.traffic is set for the procedure or service key, so that its
// registrations need election state.
func (m *Machine) declaresElection(key Key) bool {
	d := m.table.Declaration(key)
	return d != nil && (d.Failover != nil || d.Traffic != nil)
}

// failoverOf returns the failover settings that are declared for a procedure or a service, or nil.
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

// ServiceFor returns the id of the service whose active instance should get the calls of a procedure, or "".
func (m *Machine) ServiceFor(procedure Key) string {
	key, s := m.declaredIn(procedure)
	if s == nil || (s.pool && !hasStandbyPolicy(m.list(procedure))) {
		return ""
	}
	return key.ServiceID()
}

// hasStandbyPolicy reports whether list is not empty and has the policy single, first or last.
func hasStandbyPolicy(list *registry.CalleeList) bool { return len(list.Entries) > 0 && !list.Open() }

func (m *Machine) isPool(key Key) bool {
	s := m.declared[key]
	return s != nil && s.pool
}

// hasLoadBalancedProcedure reports whether any procedure that c has registered, or that is declared in scope, uses roundrobin or random.
func (m *Machine) hasLoadBalancedProcedure(c *candidate, scope Scope) bool {
	if own := m.proceduresByInstance[c.key][c.entry.Session]; own != nil {
		for key := range own.procedures {
			if m.list(key).Open() {
				return true
			}
		}
	}
	open := func(key Key) bool {
		d := m.table.Declaration(key)
		return d != nil && isPoolPolicy(d.Invoke)
	}
	return slices.ContainsFunc(scope.Procedures, open) || slices.ContainsFunc(scope.Patterns, open)
}

// declaredScope returns the encoded set of procedures that a service has in this router's configuration, or "" if election
// is not the key of a configured service.
func (m *Machine) declaredScope(election Key) cbor.ByteString {
	s := m.declared[election]
	if s == nil {
		return ""
	}
	return s.encodedScope
}

// hasOutdatedScope reports whether a configuration change has altered the set of procedures for which c is elected or collecting
// votes: its procedure has joined a service, or its service has other procedures now.
func (m *Machine) hasOutdatedScope(c *candidate) bool {
	if !c.key.IsService() {
		return m.ServiceFor(c.key) != ""
	}
	return c.next.Scope != m.declaredScope(c.key)
}

// serviceElectedFor returns the id of the service whose election the session of the registration e has won, if e does not
// name that service yet. Otherwise it returns "". This state occurs after a WampService is changed from load balancing to
// active/standby.
func (m *Machine) serviceElectedFor(procedure Key, e *registry.Entry) string {
	if e.Standing().Service != "" || m.failoverOf(procedure) == nil || procedure.IsService() {
		return ""
	}
	return m.electionWonBy(e.Session, procedure).ServiceID()
}

// electionWonBy returns the election that has made session the active callee of procedure, or the zero value.
func (m *Machine) electionWonBy(session wamp.ID, procedure Key) Key {
	for _, t := range m.ledger.Overlapping(procedure, "") {
		if t.AnyRecord(func(own tenure.Record) bool { return own.Session == session && own.Phase.Holds() }) {
			return t.Election()
		}
	}
	return Key{}
}

// attachToService attaches the registration c to the service that its procedure belongs to, so that it gets calls only while its
// session is that service's active instance. It sets c.next.Service, and enters the session in the service's election.
func (m *Machine) attachToService(c *candidate) {
	s := &c.next
	wanted := cmp.Or(m.serviceElectedFor(c.key, c.entry), m.ServiceFor(c.key))
	alone := c.list.Open() || c.mainElection != nil
	if alone {
		wanted = ""
	}
	if s.Service == wanted || s.Left || c.phase != Standby || m.defersToUnelectedCallee(c) {
		return
	}
	var position uint64
	if s.Service != "" {
		candidacy := m.list(serviceKey(c.key, s.Service)).FindSession(m.self, c.entry.Session)
		if candidacy != nil && candidacy.Standing().Phase != registry.Standby && !alone {
			wakeOnChange(m.scopeStateOf(serviceKey(c.key, s.Service), candidacy), c)
			return
		}
		if candidacy != nil {
			position = candidacy.Place()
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
		held := m.scopeStateOf(key, candidacy)
		if !held.Scope().Contains(c.key) {
			wakeOnChange(held, c)
			if c.previousTenure != nil && m.hasNoElectedCallee(c.key) {
				c.mainElection = &key
			}
			return
		}
	}
	s.Service = wanted
	joined := m.ensureCandidacy(key, c.entry, position)
	joined.pool = false
	// Within a service, reachability is published once per session, so move the flag Unreachable from the registration to
	// the session's entry in the service's election.
	if s.Unreachable {
		s.Unreachable = false
		joined.next.Unreachable = true
		m.publishIfChanged(joined)
	}
	// A session's registrations join the service in any order. The oldest determines the session's position in the take-over
	// order.
	if joined.phase == Standby && c.entry.Stamp < joined.entry.Place() {
		joined.next.Place = c.entry.Stamp
		m.publishIfChanged(joined)
	}
	if c.previousTenure != nil && joined.phase == Standby {
		joined.previousTenure = c.previousTenure
		m.scheduler.evaluateFirst = append(m.scheduler.evaluateFirst, candidateKey{key, c.entry.Session})
	}
	c.previousTenure = nil
}

// ensureCandidacy enters callee's session in the election of the service key if needed, and returns its state there.
// position sets a new candidate's position in the take-over order, for example to carry it over from another service. If it
// is 0, the sequence number of callee's registration is used.
func (m *Machine) ensureCandidacy(key Key, callee *registry.Entry, position uint64) *candidate {
	c := m.find(key, callee.Session)
	switch {
	case c == nil:
		invoke := registry.First // every invocation policy except "last" prefers the oldest instance
		if m.table.Declaration(key).Invoke == registry.Last {
			invoke = registry.Last
		}
		first := registry.Standing{}
		if position != callee.Stamp {
			first.Place = position
		}
		record := registry.RecordKey{Realm: key.Realm, URI: key.URI, Session: callee.Session}
		m.host.Put(registry.Record{Key: record, Stamp: callee.Stamp, Invoke: invoke, Detail: first.Encode()}, callee.Handle)
	case c.next.Left:
		m.Reregister(c.procedure, c.entry, max(callee.Stamp, m.host.MaxPosition(key)+1))
	default:
		return c
	}
	return m.find(key, callee.Session)
}

// maintainCandidacy removes c from its service's election if its session has no procedure of the service left, or has
// stopped running the background job of a load-balanced service. It marks c as ejected while any of its procedures is
// ejected. It returns false if it has changed c's published state.
func (m *Machine) maintainCandidacy(c *candidate) bool {
	if c.next.Left {
		return true
	}
	own := m.proceduresByInstance[c.key][c.entry.Session]
	switch {
	case own.isRegistered() && own.ejectedUntil() != c.entry.EjectedUntil:
		record := c.procedure.Record(c.entry)
		record.EjectedUntil = own.ejectedUntil()
		m.host.Put(record, c.entry.Handle)
		return false
	case own.isRegistered() && !m.hasAbandonedJob(c):
		return true
	case m.host.Registering(c.key, c.entry.Session):
		m.poll(c)
		return true
	}
	if own.isRegistered() {
		add(&m.session(c.entry.Session).abandonedJobs, c.key)
	}
	m.Withdraw(c.procedure, c.entry, false)
	return false
}

// electedCalleeOf returns the elected callee in list, or nil. If the procedure belongs to a service, it returns nil until
// the active instance's registration names that service.
func electedCalleeOf(list *registry.CalleeList) *registry.Entry {
	holder := list.Holder()
	if holder == nil || !list.Tenure(holder).Phase.Holds() {
		return nil
	}
	return holder
}

// hasPriority reports whether c may become active ahead of other standbys, because c was active and only needs a new term,
// or because the last active instance named c as its successor.
func hasPriority(c *candidate) bool {
	return c.next.Cause == registry.Recovered || c.list.Predecessor(c.entry) != nil
}

// hasUnelectedCallees reports whether a procedure of c's service is still served by an unelected callee, whose router has not
// received the WampService yet. It checks the given procedure and the procedures that the WampService lists.
func (m *Machine) hasUnelectedCallees(c *candidate, procedure Key) bool {
	s := m.declared[c.key]
	hasIncumbent := func(key Key) bool {
		list := m.list(key)
		return !list.Held && list.Active() != nil
	}
	return s != nil && (hasIncumbent(procedure) || slices.ContainsFunc(s.exactProcedures, hasIncumbent))
}

// hasElectedRival reports whether c has no term, and another session already has one for c's procedure. That session's router
// has received the WampService first. The other session does not wait for c, so c must take no new calls.
func (m *Machine) hasElectedRival(c *candidate) bool {
	isRival := func(r tenure.Record) bool {
		return r.Session != c.entry.Session && r.Term != 0 && r.Phase.Holds() && r.Member.Up.Load()
	}
	hasRival := func(t *tenure.ScopeState) bool { return t.AnyRecord(isRival) }
	return c.next.Term == 0 && !c.key.IsService() && slices.ContainsFunc(m.ledger.Overlapping(c.key, ""), hasRival)
}

// beginReelection ends c's term, and has its session stand for election again, for its procedures as they are configured now. The
// session has priority over standbys, so the same instance stays active, in a new term.
func (m *Machine) beginReelection(c *candidate) {
	former := c.next.Tenure
	if c.phase == Claiming {
		former.Cause = c.cause
	}
	session := c.entry.Session
	moves := c.key.IsService() && m.hasOutdatedScope(c)
	// Record the newest callee's position in the take-over order, so that the next election does not mistake the existing
	// callees for newly registered ones.
	if m.hasOutdatedScope(c) || former.Term == 0 {
		former.Horizon = max(former.Horizon, m.latestPosition(c))
	}
	// The session may also be active for other procedures, which a configuration change merges into the same service as c's.
	// Evaluate the elections of those procedures at once. Until the session's terms there end, its registrations cannot move
	// to the merged service, and a standby could take over their procedures.
	for _, t := range m.mergingScopes(c) {
		if t.AnyRecord(func(partner tenure.Record) bool { return partner.Session == session }) {
			m.scheduler.evaluateFirst = append(m.scheduler.evaluateFirst, candidateKey{t.Election(), session})
		}
	}
	m.resign(c)
	c.previousTenure = &former
	if moves {
		for _, key := range m.proceduresOf(c.key, session) {
			m.find(key, session).previousTenure = &former
			m.scheduler.evaluateFirst = append(m.scheduler.evaluateFirst, candidateKey{key, session})
		}
	}
	m.scheduler.evaluateFirst = append(m.scheduler.evaluateFirst, candidateKey{c.key, session})
}

// latestPosition returns the position of the newest callee among the candidates of c's election and the callees of c's
// procedures. It is the maximum of their registration sequence numbers and take-over positions, so a callee with a larger
// value has registered later than all of them.
func (m *Machine) latestPosition(c *candidate) (latest uint64) {
	for _, key := range append(m.proceduresOf(c.key, c.entry.Session), c.key) {
		list := m.list(key)
		for i := range list.Entries {
			latest = max(latest, list.Entries[i].Place(), list.Entries[i].Stamp)
		}
	}
	return latest
}

// declaredServicesOf returns the services in which this router now declares c's procedures, sorted.
func (m *Machine) declaredServicesOf(c *candidate) []Key {
	targets := map[Key]struct{}{}
	for _, key := range append(m.proceduresOf(c.key, c.entry.Session), c.key) {
		target, s := m.declaredIn(key)
		if s != nil {
			targets[target] = struct{}{}
		}
	}
	return sortedKeys(targets)
}

// mergingScopes returns the other elected sets of procedures that a configuration change merges with c's procedures into one
// service. Their active instances and c must all end their terms before the merged service's first term begins. They do so
// in step: all their background jobs stop before any calls are paused, and they finish their open calls together. Otherwise
// they could deadlock: one instance calls a procedure that another has paused, and the pause lasts until that call ends.
func (m *Machine) mergingScopes(c *candidate) (found []*tenure.ScopeState) {
	if !m.hasOutdatedScope(c) || m.hasElectedRival(c) {
		return nil
	}
	own := m.scopeStateOf(c.key, c.entry)
	for _, target := range m.declaredServicesOf(c) {
		for _, t := range m.ledger.Overlapping(target, m.declaredScope(target)) {
			if !own.Overlaps(t) {
				found = append(found, t)
			}
		}
	}
	return found
}

// mergeAwaitsLongCalls reports whether the active instance c must keep serving until another session's long calls have ended.
// This applies when an edit merges the procedures of both into one service.
func (m *Machine) mergeAwaitsLongCalls(c *candidate) bool {
	if m.now.Sub(c.longCallWait.since) >= mergeTimeoutFactor*c.finishWithin() {
		return false
	}
	runsOut := func(t tenure.Record) bool { return t.RunsOut && t.Session != c.entry.Session && t.Member.Up.Load() }
	return slices.ContainsFunc(m.mergingScopes(c), func(t *tenure.ScopeState) bool { return t.AnyRecord(runsOut) })
}

// mergeAwaitsJob reports whether the active instance c must keep serving until another active instance's background job
// has stopped. This applies when an edit merges the procedures of both into one service.
func (m *Machine) mergeAwaitsJob(c *candidate) bool {
	return !m.isJobStopOverdue(c) && slices.ContainsFunc(m.mergingScopes(c), func(t *tenure.ScopeState) bool { return t.Leased() })
}

// mergeAwaitsCalls reports whether the active instance c must keep its term because another active instance has open calls
// and may still call c. This applies when an edit merges the procedures of both into one service. The wait ends after half
// of finishWithin.
func (m *Machine) mergeAwaitsCalls(c *candidate) bool {
	works := func(t tenure.Record) bool { return t.Phase.Holds() && !t.Idle && t.Member.Up.Load() }
	if c.pool || m.now.Sub(c.phaseSince) >= c.finishWithin()/2 {
		return false
	}
	return slices.ContainsFunc(m.mergingScopes(c), func(t *tenure.ScopeState) bool { return t.AnyRecord(works) })
}

// isMergeDeadlocked detects a deadlock while an edit merges the procedures of c and another active instance into one
// service. It reports whether a call handler of c waits for a procedure that the other instance was elected for but has not
// registered. No callee can answer that call until the other instance's term has ended.
func (m *Machine) isMergeDeadlocked(c *candidate) bool {
	if !m.hasOutdatedScope(c) || !m.callsToFinish(c).Calling {
		return false
	}
	partners := m.mergingScopes(c)
	work := allOpenCallsOf(c.callee(), noTime)
	return slices.ContainsFunc(work.Waiting, func(uri string) bool {
		procedure := Key{Realm: c.key.Realm, Match: wamp.Exact, URI: uri}
		list := m.list(procedure)
		lacks := func(r tenure.Record) bool { return r.Phase.Holds() && list.FindSession(r.Member, r.Session) == nil }
		blocks := func(t *tenure.ScopeState) bool { return t.Scope().Contains(procedure) && t.AnyRecord(lacks) }
		return len(list.Entries) > 0 && slices.ContainsFunc(partners, blocks)
	})
}

// ElectionOf returns the key of the election that governs a local session's registration of procedure: the procedure's own
// election, or its service's.
func (m *Machine) ElectionOf(procedure Key, session wamp.ID) Key {
	e := m.list(procedure).FindSession(m.self, session)
	if e != nil && e.Standing().Service != "" {
		return m.serviceOfRecord(procedure, e)
	}
	// Look for an election that the session has won. It can remain elected after it has unregistered the procedure, and in a
	// load-balanced service also after the WampService or WampProcedure has changed.
	held := m.electionWonBy(session, procedure)
	if held != (Key{}) {
		return held
	}
	if e != nil {
		return cmp.Or(m.serviceOfRecord(procedure, e), procedure)
	}
	key, _ := m.declaredIn(procedure)
	return key
}
