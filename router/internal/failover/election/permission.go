package election

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Permissions affect an election in two ways. A candidate whose role may not register all required procedures of its service
// is barred: it never becomes active. An active instance whose registration was revoked for lack of permission gets no
// lease, but keeps getting the calls of its other procedures until a standby has more procedures.

// permissionState holds the missing permissions that keep a local instance from becoming active, and limits how often its
// registrations are revoked.
type permissionState struct {
	forbidden forbiddenProcedures
	// revokeAt is the earliest time at which this standby's registrations may be revoked again, to free them for the active
	// instance under the policy single.
	revokeAt time.Time
}

// forbiddenProcedures explains why an instance must not become active: it names required procedures of the service that the instance's role
// may not register. Either field may be zero.
type forbiddenProcedures struct {
	// declared is a required procedure or pattern that the WampService lists, and that this instance's role may not
	// register. A pattern counts only if the realm's permissions show that it is meant for another role (see
	// patternsOfOtherRoles). Unlike the field registered, it does not depend on its previous value.
	declared Key
	// registered is a procedure that this instance's role may not register, but that a more privileged instance of the same
	// service has registered. It stays set after that registration ends, so that this instance does not take over while the
	// other restarts. It is cleared when the role gets the permission, when the procedure becomes optional or leaves the
	// service, and when this instance leaves.
	registered Key
}

// procedure returns a required procedure that the candidate's role may not register, or the zero value if no missing
// permission keeps the candidate from becoming active.
func (p forbiddenProcedures) procedure() Key { return cmp.Or(p.registered, p.declared) }

// roleOf returns the role of a session, or "" if the session is not listed.
func (m *Machine) roleOf(session wamp.ID) string {
	info, ok := m.table.Sessions.Get(session)
	if !ok {
		return ""
	}
	return info.AuthRole
}

// noteActiveRole remembers the role of a service's active instance, if there is one.
func (m *Machine) noteActiveRole(service Key) {
	s := m.declared[service]
	holder := m.list(service).Holder()
	if s == nil || holder == nil {
		return
	}
	s.lastActiveRole = cmp.Or(m.roleOf(holder.Session), s.lastActiveRole)
}

// noteRole remembers the role of an instance, for as long as its service is declared.
func (m *Machine) noteRole(service Key, session wamp.ID) {
	info, ok := m.table.Sessions.Get(session)
	s := m.declared[service]
	if ok && s != nil {
		add(&s.roles, info.AuthRole)
	}
}

// comparePermissions recomputes which local candidates must not become active, because their role may not register all
// required procedures of the service.
func (m *Machine) comparePermissions(el *election) {
	m.noteActiveRole(el.key) // the active instance's role can arrive later than its registration
	unrestricted := map[string]bool{}
	for _, session := range slices.Sorted(maps.Keys(el.candidates)) {
		s := el.candidates[session]
		before := s.forbidden
		s.forbidden = forbiddenProcedures{}
		if !m.mayRegisterAll(el.key, session, unrestricted) {
			s.forbidden.declared = m.findForbiddenDeclared(m.declared[el.key], session)
			s.forbidden.registered = m.findForbiddenRegistered(el.key, session, before.registered)
		}
		if s.forbidden.procedure() != before.procedure() {
			el.markDue(session)
			m.logForbidden(el.key, session, s.forbidden.procedure())
		}
	}
}

// mayRegister reports whether the role of session may register procedure. It is true if the session or the permissions are
// unknown.
func (m *Machine) mayRegister(session wamp.ID, procedure Key) bool {
	info, ok := m.table.Sessions.Get(session)
	return !ok || m.rules == nil || m.rules.MayRegister(procedure.Realm, info.AuthRole, procedure.Match, procedure.URI)
}

// mayRegisterAll reports whether a session's role may register all required procedures and patterns of the service key.
// byRole caches the results, since most instances have the same role.
func (m *Machine) mayRegisterAll(key Key, session wamp.ID, byRole map[string]bool) bool {
	s := m.declared[key]
	info, ok := m.table.Sessions.Get(session)
	if s == nil || m.rules == nil || !ok {
		return true
	}
	may, known := byRole[info.AuthRole]
	if !known {
		may = m.roleCovers(info.AuthRole, s)
		byRole[info.AuthRole] = may
	}
	return may
}

// roleCovers reports whether role may register all required procedures and patterns of s.
func (m *Machine) roleCovers(role string, s *service) bool {
	forbids := func(key Key) bool {
		return !m.rules.MayRegister(key.Realm, role, key.Match, key.URI) && !m.isOptional(key)
	}
	return !slices.ContainsFunc(s.scope.Patterns, forbids) && !slices.ContainsFunc(s.scope.Procedures, forbids)
}

// MissingPermissions returns the required procedures and patterns of service that role may not register. Granting them all
// ensures that no instance with that role is kept from becoming active for lack of permission.
func (m *Machine) MissingPermissions(service Key, role string) []Key {
	s := m.declared[service]
	if s == nil || m.rules == nil {
		return nil
	}
	declared := slices.Concat(s.scope.Patterns, s.scope.Procedures, s.exactProcedures)
	slices.SortFunc(declared, Key.Compare)
	return slices.DeleteFunc(slices.Compact(declared), func(key Key) bool {
		return m.rules.MayRegister(key.Realm, role, key.Match, key.URI) || m.isOptional(key)
	})
}

// patternsOfOtherRoles returns the URI patterns of the service s that are evidently meant for another role than the
// session's. A pattern is meant for a role if the role has a permission with exactly that pattern, may register the whole
// service, and has been used by an instance. A much broader permission, such as an administrator's, is no such evidence.
func (m *Machine) patternsOfOtherRoles(s *service, session wamp.ID) []Key {
	ownsService := func(role string) bool {
		_, used := s.roles[role]
		return used && m.roleCovers(role, s)
	}
	return slices.DeleteFunc(slices.Clone(s.scope.Patterns), func(pattern Key) bool {
		owners := m.rules.Owners(pattern.Realm, pattern.Match, pattern.URI)
		return slices.Contains(owners, m.roleOf(session)) || !slices.ContainsFunc(owners, ownsService)
	})
}

// forbids returns a predicate for the required procedures that the session's role may not register.
func (m *Machine) forbids(session wamp.ID) func(Key) bool {
	return func(procedure Key) bool { return !m.mayRegister(session, procedure) && !m.isOptional(procedure) }
}

// firstForbidden returns the first required procedure in procedures that the session's role may not register, or the zero
// value.
func (m *Machine) firstForbidden(session wamp.ID, procedures []Key) Key {
	at := slices.IndexFunc(procedures, m.forbids(session))
	if at < 0 {
		return Key{}
	}
	return procedures[at]
}

// findForbiddenDeclared returns a required procedure or pattern in the manifest of s that keeps session from becoming active,
// because its role may not register it. It returns the zero value if there is none.
func (m *Machine) findForbiddenDeclared(s *service, session wamp.ID) Key {
	if m.isOnlyProvider(s, m.roleOf(session)) {
		return Key{}
	}
	return m.firstForbidden(session, slices.Concat(s.exactProcedures, m.patternsOfOtherRoles(s, session)))
}

// isOnlyProvider reports whether role is the role of the most recently active instance of s, and no instance has had a role
// that may register the whole service. Excluding role would then leave the service without an active instance.
func (m *Machine) isOnlyProvider(s *service, role string) bool {
	covers := func(used string) bool { return m.roleCovers(used, s) }
	return role == s.lastActiveRole && !slices.ContainsFunc(slices.Collect(maps.Keys(s.roles)), covers)
}

// findForbiddenRegistered returns a required procedure that keeps session from becoming active, or the zero value. That is a
// procedure which a more privileged instance of the service has registered, and which session may not register. The
// parameter before is the previous result, which is kept while session still lacks the permission. An instance is more
// privileged only if its role may also register all of session's procedures. So two roles that are each allowed a different
// part do not exclude each other.
func (m *Machine) findForbiddenRegistered(key Key, session wamp.ID, before Key) Key {
	s := m.declared[key]
	if before != (Key{}) && s.scope.Contains(before) && !slices.Contains(s.scope.Patterns, before) && m.forbids(session)(before) {
		return before
	}
	var procedures []Key
	role := m.roleOf(session)
	own := m.proceduresOf(key, session)
	for _, other := range slices.Sorted(maps.Keys(m.proceduresByInstance[key])) {
		isDenied := func(procedure Key) bool { return !m.mayRegister(other, procedure) }
		if m.proceduresByInstance[key][other].role != role && !slices.ContainsFunc(own, isDenied) {
			// Skip procedures that the other instance has registered although its role may not: they only show that an edit
			// of the permissions has not reached all routers.
			procedures = append(procedures, slices.DeleteFunc(m.proceduresOf(key, other), isDenied)...)
		}
	}
	return m.firstForbidden(session, procedures)
}

func (m *Machine) logForbidden(service Key, session wamp.ID, procedure Key) {
	if procedure != (Key{}) {
		m.logger.Warn("a callee cannot become active: its role may not register another procedure of the service",
			"service", service.ServiceID(), "realm", service.Realm, "session", session, "procedure", procedure.URI)
	}
}

// NoteRevoked notes that a session of this router is about to lose a registration, because it is no longer permitted.
func (m *Machine) NoteRevoked(procedure Key, session wamp.ID) {
	s := m.sessions[session]
	if s == nil || m.failoverOf(procedure) == nil {
		return
	}
	if len(s.revoked) == 0 && len(s.jobs) > 0 && !m.isOptional(procedure) {
		m.logger.Warn("a callee has lost a permission: it gets no lease until it has registered the procedure again, or the procedure is optional",
			"procedure", procedure.URI, "realm", procedure.Realm, "session", session)
	}
	add(&s.revoked, procedure)
}

// noteRegistered clears an earlier refusal or revocation of procedure, which session has now registered.
func (m *Machine) noteRegistered(procedure Key, session wamp.ID) {
	delete(m.refusals[session], procedure)
	s := m.sessions[session]
	if s != nil {
		delete(s.revoked, procedure)
	}
}

// mayRunJob reports whether the permissions of the instance c allow it to run its service's background job. job is the
// procedure that the instance names when it requests the job's lease.
func (m *Machine) mayRunJob(c *candidate, job Key) bool {
	for procedure := range m.sessions[c.entry.Session].revoked {
		service, _ := m.declaredIn(procedure)
		if procedure == job || (service == c.key && !m.isOptional(procedure)) {
			return false
		}
	}
	return !c.next.Barred && m.mayRegister(c.entry.Session, job)
}
