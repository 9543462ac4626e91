package control

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/pattern"
)

// A lease is granted in an election, but it belongs to the procedures of that election, its scope. Declarations can
// change while it lasts, and reach the members at different times: a service is renamed, deleted, split or merged. So
// the lease carries its scope, and each member applies it to the elections that it has for these procedures now.

// leaseScope is a set of procedures. Both lists are sorted, and are never modified.
type leaseScope struct {
	// Procedures are declared by their own name, and Patterns select any number of them.
	Procedures, Patterns []registry.ProcedureKey
}

func compareProcedures(a, b registry.ProcedureKey) int {
	return cmp.Or(cmp.Compare(a.Realm, b.Realm), cmp.Compare(a.URI, b.URI), cmp.Compare(a.Match, b.Match))
}

func (s leaseScope) equal(other leaseScope) bool {
	return slices.Equal(s.Procedures, other.Procedures) && slices.Equal(s.Patterns, other.Patterns)
}

// contains reports whether a procedure is in the scope.
func (s leaseScope) contains(key registry.ProcedureKey) bool {
	_, named := slices.BinarySearchFunc(s.Procedures, key, compareProcedures)
	return named || slices.ContainsFunc(s.Patterns, func(p registry.ProcedureKey) bool {
		return p.Realm == key.Realm && (p.Match == registry.Prefix || key.Match == registry.Exact) && pattern.Matches(p.Match, p.URI, key.URI)
	})
}

// overlaps reports whether a procedure may be in both scopes. Two patterns are compared by their heads alone, so it
// can report true for wildcards that differ further on.
func (s leaseScope) overlaps(other leaseScope) bool {
	if slices.ContainsFunc(s.Procedures, other.contains) || slices.ContainsFunc(other.Procedures, s.contains) {
		return true
	}
	for _, a := range s.Patterns {
		for _, b := range other.Patterns {
			if a.Realm == b.Realm && (strings.HasPrefix(head(a), head(b)) || strings.HasPrefix(head(b), head(a))) {
				return true
			}
		}
	}
	return false
}

// head returns the text with which every URI begins that a pattern selects.
func head(key registry.ProcedureKey) string {
	if key.Match != registry.Wildcard {
		return key.URI
	}
	if strings.HasPrefix(key.URI, ".") {
		return ""
	}
	text, _, _ := strings.Cut(key.URI, "..")
	return text
}

// declareScopes derives the scope of each service from new declarations, and applies the leases to them.
func (m *Machine) declareScopes(declared map[registry.ProcedureKey]*registry.Declaration) {
	table := &m.failover.leases
	table.scopes = map[registry.ProcedureKey]leaseScope{}
	for key, d := range declared {
		if d.Service == "" || key.IsService() {
			continue
		}
		service := registry.ServiceKey(key.Realm, d.Service)
		scope := table.scopes[service]
		if d.Covers != nil {
			scope.Patterns = append(scope.Patterns, key)
		} else {
			scope.Procedures = append(scope.Procedures, key)
		}
		table.scopes[service] = scope
	}
	for _, scope := range table.scopes {
		slices.SortFunc(scope.Procedures, compareProcedures)
		slices.SortFunc(scope.Patterns, compareProcedures)
	}
	for _, l := range table.byElection {
		m.storeLease(l)
	}
}

// scopeOf returns the scope of a lease that is granted in an election now.
func (m *Machine) scopeOf(election registry.ProcedureKey) leaseScope {
	if !election.IsService() {
		return leaseScope{Procedures: []registry.ProcedureKey{election}}
	}
	scope, declared := m.failover.leases.scopes[election]
	if old := m.failover.leases.byElection[election]; !declared && old != nil {
		return old.scope
	}
	return scope
}

// storeLease makes a lease the latest one of its election, and finds the other elections that it binds.
func (m *Machine) storeLease(l *lease) {
	table := &m.failover.leases
	table.byElection[l.election] = l
	l.services = nil
	if m.agreesWithDeclarations(l) {
		delete(table.displaced, l.election)
		return
	}
	table.displaced[l.election] = l
	for service, scope := range table.scopes {
		if l.scope.overlaps(scope) {
			l.services = append(l.services, service)
		}
	}
}

// agreesWithDeclarations reports whether the scope of a lease is what this member elects in the lease's election.
func (m *Machine) agreesWithDeclarations(l *lease) bool {
	if l.election.IsService() {
		scope, declared := m.failover.leases.scopes[l.election]
		return declared && scope.equal(l.scope)
	}
	d := m.Table.Declaration(l.election)
	return d == nil || d.Service == ""
}

// findLease returns a lasting lease that which selects and that has a procedure of an election in its scope, or nil.
// It prefers the lease of the election itself, and then the one that ends last.
func (m *Machine) findLease(election registry.ProcedureKey, which func(*lease) bool) *lease {
	table := &m.failover.leases
	if len(table.byElection) == 0 {
		return nil
	}
	selected := func(l *lease) bool { return l.lasts(m.Now) && which(l) }
	if l := table.byElection[election]; selected(l) {
		return l
	}
	var found *lease
	consider := func(l *lease) {
		if !selected(l) || !l.binds(election) {
			return
		}
		if found == nil || cmp.Or(l.until.Compare(found.until), compareProcedures(l.election, found.election)) > 0 {
			found = l
		}
	}
	if d := m.Table.Declaration(election); d != nil && d.Service != "" {
		consider(table.byElection[registry.ServiceKey(election.Realm, d.Service)])
	}
	for _, l := range table.displaced {
		consider(l)
	}
	return found
}

// binds reports whether the scope of a lease has a procedure of an election that is not its own.
func (l *lease) binds(election registry.ProcedureKey) bool {
	if election.IsService() {
		return slices.Contains(l.services, election)
	}
	return l.scope.contains(election)
}

// findLeaseOfService is findLease, and for a procedure that has yet to join its service also finds the leases of the
// service's other procedures.
func (m *Machine) findLeaseOfService(election registry.ProcedureKey, which func(*lease) bool) *lease {
	if l := m.findLease(election, which); l != nil {
		return l
	}
	if id := m.declaredService(election); id != "" {
		return m.findLease(registry.ServiceKey(election.Realm, id), which)
	}
	return nil
}

// exclusiveLease returns a lasting, exclusive lease that has a procedure of an election in its scope, or nil.
func (m *Machine) exclusiveLease(election registry.ProcedureKey) *lease {
	return m.findLease(election, func(l *lease) bool { return l.exclusive })
}

// forwardLeases sends the leases of a realm to a member that asks for a vote. That member may have other declarations,
// so any of them can concern its claim. Each renewal is forwarded once.
func (m *Machine) forwardLeases(to *Peer, realm string) {
	if !to.supportsServices() {
		return
	}
	due := map[registry.ProcedureKey]*lease{}
	for key, l := range m.failover.leases.byElection {
		if key.Realm == realm && l.exclusive && !slices.Contains(l.sentTo, to.vote()) {
			due[key] = l
		}
	}
	for _, key := range slices.SortedFunc(maps.Keys(due), compareProcedures) {
		due[key].sentTo = append(due[key].sentTo, to.vote())
		m.sendAfterTransfer(to, m.newsOf(key))
	}
}
