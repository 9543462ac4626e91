package cluster

import (
	"cmp"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	// maxQuickRemovals is how many registrations of a session can be removed without delaying a take-over noticeably.
	maxQuickRemovals = 32
	// takeOverHeadStart is how long Resign waits at most for a standby to take over, before a session's many registrations
	// are removed.
	takeOverHeadStart = 50 * time.Millisecond
)

// Resign lets standbys take over from an ended session before its registrations are removed, which takes long for a service
// with many procedures. If the session has such services, Resign calls endCalls to answer the session's open calls.
// CloseSession must follow.
func (n *Node) Resign(session wamp.ID, endCalls func()) {
	var services []registry.ProcedureKey
	n.stepInOrder(session, func(m *control.Machine) { services = m.Failover.Resign(session, maxQuickRemovals) })
	if len(services) == 0 {
		return
	}
	endCalls()
	vacant := func(key registry.ProcedureKey) bool {
		p, ok := n.table.Find(key)
		return ok && p.Callees().Holder() == nil
	}
	const pause = takeOverHeadStart / 10
	for waited := time.Duration(0); waited < takeOverHeadStart; waited += pause {
		wasVacant := slices.ContainsFunc(services, vacant)
		time.Sleep(pause) // sleep once more after the take-over, so that waiting calls are sent before the removals
		if !wasVacant {
			return
		}
	}
}

// Declaration returns the settings that a WampProcedure or WampService defines for a procedure, or nil. They must not be
// modified.
func (n *Node) Declaration(key registry.ProcedureKey) *registry.Declaration {
	return n.table.Declaration(key)
}

// DeclaredAs returns the key under which a procedure's settings are declared: key itself, or the key of the WampService
// pattern that matches it.
func (n *Node) DeclaredAs(key registry.ProcedureKey) registry.ProcedureKey {
	return n.table.DeclaredAs(key)
}

// CoveredBy returns the procedure ID of the URI pattern in a WampService from which the given procedure gets its settings,
// and reports whether there is such a pattern.
func (r *Realm) CoveredBy(match wamp.Match, uri string) (wamp.ID, bool) {
	key := registry.ProcedureKey{Realm: r.name, Match: match, URI: uri}
	pattern := r.node.table.DeclaredAs(key)
	if pattern == key {
		return 0, false
	}
	return r.node.table.IDOf(pattern), true
}

// declaredProcedures yields the keys of the declared procedures, and of the registered procedures that match a WampService's
// pattern.
func (n *Node) declaredProcedures(declared map[registry.ProcedureKey]*registry.Declaration) func(func(registry.ProcedureKey) bool) {
	return func(yield func(registry.ProcedureKey) bool) {
		covers := false
		for key, d := range declared {
			covers = covers || d.Covers != nil
			if !key.IsService() && !yield(key) {
				return
			}
		}
		if !covers {
			return
		}
		for key := range n.DeclaredKeys {
			if n.table.DeclaredAs(key) != key && !yield(key) {
				return
			}
		}
	}
}

// ServiceOf returns the id of the service of a procedure, or "".
func (r *Realm) ServiceOf(match wamp.Match, uri string) string {
	key := registry.ProcedureKey{Realm: r.name, Match: match, URI: uri}
	d := r.node.table.Declaration(key)
	if d != nil {
		return d.Service
	}
	return key.ServiceID()
}

// Election identifies the election that covers a procedure. The zero value means that there is none.
type Election struct {
	// Key is the key of the procedure's service, or else of the procedure.
	Key registry.ProcedureKey
	// Pool is true for a service whose instances all get calls.
	Pool bool
}

// DeclaredElection returns the election that d declares for the procedure key. d may be nil.
func DeclaredElection(key registry.ProcedureKey, d *registry.Declaration) Election {
	if d == nil || d.Failover == nil {
		return Election{}
	}
	pool := d.Invoke == registry.RoundRobin || d.Invoke == registry.Random
	switch {
	case d.Service != "":
		return Election{Key: registry.ServiceKey(key.Realm, d.Service), Pool: pool}
	case pool:
		return Election{}
	}
	return Election{Key: key}
}

// ElectionOf returns the election that is declared for a procedure.
func (r *Realm) ElectionOf(match wamp.Match, uri string) Election {
	key := registry.ProcedureKey{Realm: r.name, Match: match, URI: uri}
	return DeclaredElection(key, r.node.table.Declaration(key))
}

// DeclaredVersion returns a number that changes whenever a result of ElectionOf may have changed.
func (r *Realm) DeclaredVersion() uint64 { return r.node.table.DeclaredVersion() }

// Services returns the sorted ids of the services that are declared in the realm.
func (r *Realm) Services() (ids []string) {
	for _, key := range r.node.ServiceKeys() {
		if key.Realm == r.name {
			ids = append(ids, key.ServiceID())
		}
	}
	return ids
}

// ServiceKeys returns the keys of all declared services, sorted.
func (n *Node) ServiceKeys() (keys []registry.ProcedureKey) {
	for key := range n.table.Declarations() {
		if key.IsService() {
			keys = append(keys, key)
		}
	}
	slices.SortFunc(keys, func(a, b registry.ProcedureKey) int {
		return cmp.Or(cmp.Compare(a.Realm, b.Realm), cmp.Compare(a.URI, b.URI))
	})
	return keys
}

// Followers describes the procedures whose calls go to the active instance of service, sorted by URI.
func (n *Node) Followers(service registry.ProcedureKey) (all []registry.ProcedureInfo) {
	for _, p := range n.table.Followers(service) {
		all = append(all, p.Info())
	}
	slices.SortFunc(all, func(a, b registry.ProcedureInfo) int {
		return cmp.Or(cmp.Compare(a.URI, b.URI), cmp.Compare(a.Match, b.Match))
	})
	return all
}

// Followers describes the procedures whose calls go to the active instance of the realm's service id, sorted by URI.
func (r *Realm) Followers(id string) []registry.ProcedureInfo {
	return r.node.Followers(registry.ServiceKey(r.name, id))
}

// ProceduresOfServices returns a map from each of services to its registered procedures. It visits all declared procedures
// once.
func (n *Node) ProceduresOfServices(services []registry.ProcedureKey) map[registry.ProcedureKey][]registry.ProcedureInfo {
	all := make(map[registry.ProcedureKey][]registry.ProcedureInfo, len(services))
	for _, key := range services {
		all[key] = nil
	}
	if len(all) == 0 {
		return all
	}
	for _, p := range n.table.DeclaredProcedures() {
		d := n.table.Declaration(p.Key)
		if d == nil || d.Service == "" || p.Key.IsService() {
			continue
		}
		key := registry.ServiceKey(p.Key.Realm, d.Service)
		_, wanted := all[key]
		if wanted {
			all[key] = append(all[key], p.Info())
		}
	}
	return all
}

// ListedProcedures returns the procedures that a service names by their exact URI.
func (n *Node) ListedProcedures(service registry.ProcedureKey) (keys []registry.ProcedureKey) {
	for _, uri := range n.calls.DeclaredSettings(service.Realm).ExactURIs(service.ServiceID()) {
		keys = append(keys, registry.ProcedureKey{Realm: service.Realm, URI: uri})
	}
	return keys
}

// TrafficRule returns the entry of spec.traffic that applies to a callee of a procedure or service. It reports
// false if there is none.
func (n *Node) TrafficRule(key registry.ProcedureKey, session wamp.ID) (registry.TrafficRule, bool) {
	d := n.table.Declaration(key)
	if d == nil {
		return registry.TrafficRule{}, false
	}
	i := n.table.TrafficRuleOf(d.Traffic, &registry.Entry{Session: session})
	if i < 0 {
		return registry.TrafficRule{}, false
	}
	return d.Traffic.Rules[i], true
}
