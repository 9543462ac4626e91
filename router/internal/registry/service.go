package registry

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/wamp-operator/wamp-operator/internal/pattern"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// The active instance of a service is elected in the callee list of an internal pseudo-procedure, which clients can neither
// register nor call. That list has one entry for each session that has registered a procedure of the service. The
// registrations of these procedures only refer to the service, and their active callee is the session elected for the
// service. So a take-over changes two entries, however many procedures there are.

// servicePrefix begins the URI of the internal pseudo-procedure that lists a service's instances. Clients cannot register
// URIs that begin with "wamp.".
const servicePrefix = "wamp.service."

// ServiceKey returns the key of the internal list in which a service's active instance is elected. id is "namespace/name".
func ServiceKey(realm, id string) ProcedureKey {
	return ProcedureKey{Realm: realm, URI: servicePrefix + id}
}

// IsService reports whether k was made by ServiceKey, and so names a service instead of a procedure.
func (k ProcedureKey) IsService() bool { return strings.HasPrefix(k.URI, servicePrefix) }

// ServiceID returns the id that was passed to ServiceKey, or "" for the key of a procedure.
func (k ProcedureKey) ServiceID() string {
	if !k.IsService() {
		return ""
	}
	return k.URI[len(servicePrefix):]
}

// election connects the list of a service's instances, among which the active instance is elected, with the service's
// procedures. It exists while that list is not empty, or a registration refers to the service.
type election struct {
	key  ProcedureKey
	list atomic.Pointer[CalleeList]

	mu sync.Mutex
	// procedures holds the procedures whose active callee this service's election chooses.
	procedures map[*Procedure]struct{}
	// conflictingProcedures holds the procedures whose registrations name this service and another one, as while routers have different
	// declarations. Only package control uses it.
	conflictingProcedures map[*Procedure]struct{}
}

func (t *Table) election(key ProcedureKey) *election {
	found, ok := t.elections.Load(key)
	if !ok {
		added := &election{key: key, procedures: map[*Procedure]struct{}{}, conflictingProcedures: map[*Procedure]struct{}{}}
		added.list.Store(NoCallees)
		found, _ = t.elections.LoadOrStore(key, added)
	}
	return found.(*election)
}

// forgetIfUnused deletes the state of a service's election if the service has no instances and no procedure refers to it.
func (t *Table) forgetIfUnused(e *election) {
	if len(e.list.Load().Entries) == 0 && len(e.procedures) == 0 && len(e.conflictingProcedures) == 0 {
		t.elections.Delete(e.key)
	}
}

// publishCandidates replaces the list of instances in which calls of a service's procedures look up the active instance.
// candidates must not be modified afterwards.
func (t *Table) publishCandidates(service ProcedureKey, candidates *CalleeList) {
	own := t.election(service)
	own.list.Store(candidates)
	t.forgetIfUnused(own)
}

// linkService connects the next callee list of p, which is about to be published, with the service whose election chooses
// p's active callee.
func (t *Table) linkService(p *Procedure, next *CalleeList) {
	before := p.Callees()
	named := t.referencedServices(p, next)
	next.service = next.decidingService(named)
	if len(named) > 1 {
		next.conflictingServices = named
	}
	for _, e := range before.conflictingServices {
		delete(e.conflictingProcedures, p)
	}
	for _, e := range next.conflictingServices {
		e.conflictingProcedures[p] = struct{}{}
	}
	if before.service != next.service {
		before.service.setProcedure(p, false)
		next.service.setProcedure(p, true)
	}
	for _, e := range before.conflictingServices {
		t.forgetIfUnused(e)
	}
	if before.service != nil {
		t.forgetIfUnused(before.service)
	}
}

// setProcedure records whether the service's election e chooses the active callee of p. e may be nil.
func (e *election) setProcedure(p *Procedure, follows bool) {
	if e == nil {
		return
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	if follows {
		e.procedures[p] = struct{}{}
	} else {
		delete(e.procedures, p)
	}
}

// referencedServices returns the services that the registrations in v, a callee list of p, belong to. It returns nil while p
// has an election of its own, outside of any service, in which a callee is collecting votes, is active or is handing over.
func (t *Table) referencedServices(p *Procedure, v *CalleeList) (named []*election) {
	if !v.Held || v.FindTenured(func(*Entry) bool { return true }) != nil {
		return nil
	}
	for _, id := range v.serviceIDs(make([]string, 0, 2)) {
		named = append(named, t.election(ServiceKey(p.Key.Realm, id)))
	}
	return named
}

// serviceIDs appends to ids the distinct services that the registrations in l belong to, in the order of the list.
func (l *CalleeList) serviceIDs(ids []string) []string {
	if index := l.index.Load(); index != nil {
		return append(ids, index.services...)
	}
	for i := range l.Entries {
		ids = appendNew(ids, l.Entries[i].Standing().Service)
	}
	return ids
}

// decidingService returns the service whose active instance gets the calls of l, or nil. The argument lists the services
// that l's registrations belong to; there are several only while routers disagree. It prefers a service whose active
// instance has registered the procedure as part of that service, and among those the largest election term. Otherwise it
// returns the first.
func (l *CalleeList) decidingService(named []*election) *election {
	if len(named) == 0 {
		return nil
	}
	best := named[0]
	var term uint64
	for _, e := range named {
		holder := e.list.Load().Holder()
		callee := l.SameSession(holder)
		if len(named) > 1 && callee != nil && callee.Standing().Service == e.key.ServiceID() && holder.Standing().Term > term {
			best = e
			term = holder.Standing().Term
		}
	}
	return best
}

// resolveServiceConflicts is called after the instances of service or their states have changed. For each procedure that some routers
// assign to this service and some to another, it decides again which service's active instance gets the calls.
func (t *Table) resolveServiceConflicts(service ProcedureKey) {
	found, ok := t.elections.Load(service)
	if !ok {
		return
	}
	byID := func(a, b *Procedure) int { return cmp.Compare(a.ID, b.ID) }
	for _, p := range slices.SortedFunc(maps.Keys(found.(*election).conflictingProcedures), byID) {
		v := p.Callees()
		if v.decidingService(v.conflictingServices) != v.service {
			t.UpdateCallees(p, nil, nil)
		}
	}
}

// listDeclaration returns the settings for building the callee list of key, or nil. The instance list of a load-balanced
// service only serves to elect the instance that runs the background job, so it does not use the service's invocation
// policy.
func (t *Table) listDeclaration(key ProcedureKey) *Declaration {
	d := t.Declaration(key)
	if d != nil && (d.Invoke == RoundRobin || d.Invoke == Random) && key.IsService() {
		return &poolElectionDeclaration
	}
	return d
}

// poolElectionDeclaration holds the settings for electing the instance that runs a load-balanced service's background job.
// It forces the policy "first", even on instances that were added under another policy.
var poolElectionDeclaration = Declaration{Invoke: First, Override: true}

// Followers returns the procedures whose active callee the election of service chooses, in no order.
func (t *Table) Followers(service ProcedureKey) []*Procedure {
	found, ok := t.elections.Load(service)
	if !ok {
		return nil
	}
	e := found.(*election)
	e.mu.Lock()
	defer e.mu.Unlock()
	return slices.Collect(maps.Keys(e.procedures))
}

// Follows returns the key of the service whose election chooses this list's active callee, and reports whether there is such
// a service.
func (l *CalleeList) Follows() (ProcedureKey, bool) {
	if l.service == nil {
		return ProcedureKey{}, false
	}
	return l.service.key, true
}

// SameSession returns the callee of this list that has the session of e, or nil. e may be of another list, or nil.
func (l *CalleeList) SameSession(e *Entry) *Entry {
	if e == nil {
		return nil
	}
	return l.FindSession(e.Member, e.Session)
}

// electionEntry returns the list and the entry that hold the election state of the callee e. These are l and e, or for a procedure
// of a service, the service's list of instances and the session's entry there. The entry is nil if the session is not in
// that list, or e does not belong to the service.
func (l *CalleeList) electionEntry(e *Entry) (*CalleeList, *Entry) {
	if l.service == nil {
		return l, e
	}
	list := l.service.list.Load()
	if e.Standing().Service != l.service.key.ServiceID() {
		return list, nil
	}
	return list, list.SameSession(e)
}

// Tenure returns the election phase and term of the callee e. For a procedure of a service they come from the service's
// election. The result must not be modified.
func (l *CalleeList) Tenure(e *Entry) *Tenure {
	_, candidate := l.electionEntry(e)
	if candidate == nil {
		return &emptyFailoverState.Tenure
	}
	return &candidate.Standing().Tenure
}

// Served reports whether calls of the procedure have a callee to go to or to wait for. They have none if the list is
// empty, if all its instances are drained, or if the active instance of its service has not registered it.
func (l *CalleeList) Served() bool {
	if l.service == nil {
		return len(l.Entries) > 0 && !l.allDrained
	}
	list := l.service.list.Load()
	holder := list.Holder()
	if holder == nil || list.Paused(holder) {
		return !list.allDrained
	}
	return l.SameSession(holder) != nil
}

// servicePatternIndex maps a realm to an index of the URI patterns in its WampServices, to find the settings of procedures that are not
// configured individually.
type servicePatternIndex map[string]*pattern.Index[servicePattern]

type servicePattern struct {
	pattern     ProcedureKey
	declaration *Declaration
}

func newServicePatternIndex(declared map[ProcedureKey]*Declaration) servicePatternIndex {
	all := servicePatternIndex{}
	for key, d := range declared {
		if d.Covers == nil {
			continue
		}
		if all[key.Realm] == nil {
			all[key.Realm] = &pattern.Index[servicePattern]{}
		}
		all[key.Realm].Add(key.Match, key.URI, servicePattern{pattern: key, declaration: d.Covers})
	}
	return all
}

// find returns the WampService's URI pattern that matches the procedure key, or the zero value. A prefix pattern applies to
// registrations with any match policy, and a wildcard pattern only to exact registrations.
func (i servicePatternIndex) find(key ProcedureKey) servicePattern {
	index := i[key.Realm]
	if index == nil || key.IsService() {
		return servicePattern{}
	}
	found, ok := index.Best(key.URI)
	if !ok || found.pattern.Match != wamp.Prefix && key.Match != wamp.Exact {
		return servicePattern{}
	}
	return found
}

// DeclaredAs returns the key under which a procedure is declared: its own key, or the key of a matching service pattern. It
// returns key itself if there is no declaration.
func (t *Table) DeclaredAs(key ProcedureKey) ProcedureKey {
	t.declaredMu.RLock()
	defer t.declaredMu.RUnlock()
	if len(t.servicePatterns) == 0 || t.declared[key] != nil {
		return key
	}
	if found := t.servicePatterns.find(key); found.declaration != nil {
		return found.pattern
	}
	return key
}
