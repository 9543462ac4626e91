package budget

import (
	"maps"
	"sync"
)

// One realm can use up the router's memory budget, and that memory cannot be reclaimed. So each realm is guaranteed a
// minimum, its floor, which it gets even when the budget is used up. It has one floor for calls, and one for registrations,
// subscriptions and testaments. For each of the two kinds, the floors of all realms add up to a quarter of the budget; the
// container's memory has room for that excess (guarantees.go). A realm's cap is an additional budget to which all its memory
// is charged.

// guaranteedMemoryDivisor is the ratio of the router's memory budget to the memory that is guaranteed to all realms
// together. That amount is guaranteed twice: for calls, and for registrations, subscriptions and testaments.
const guaranteedMemoryDivisor = 4

// Realms divides the memory of a router among realms. It is safe for concurrent use.
type Realms struct {
	router    *Budget
	calls     *Budget // the budget for the calls of all realms
	longLived *Budget // the budget for the registrations, subscriptions and testaments of all realms

	mu         sync.Mutex
	byName     map[string]*Realm
	capByRealm map[string]int64 // maps each served realm to its cap in bytes
}

// Realm holds the memory budgets of one realm on a router.
type Realm struct {
	// Cap accounts for all memory of the realm. Its limit is the memory in the WampCluster's realmLimits, or 0 for no limit.
	Cap *Budget
	// Calls is the budget for calls that are queued, or kept to be sent again.
	Calls *Budget
	// LongLived is the budget for registrations, subscriptions and testaments.
	LongLived *Share
}

// NewRealms returns a Realms that divides a router's memory among realms. The parameter router is the whole budget, and the
// parameter calls is its part for the calls of all realms.
func NewRealms(router, calls *Budget) *Realms {
	return &Realms{router: router, calls: calls, longLived: New(0, router), byName: map[string]*Realm{}}
}

// Get returns the budgets of a realm, and creates them if necessary. The realm need not be served.
func (r *Realms) Get(name string) *Realm {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.get(name)
}

// ForceLongLived charges bytes to the named realm's budget for registrations, subscriptions and testaments, even beyond its
// limit. It holds the lock, so that a concurrent Forget cannot drop the realm in between.
func (r *Realms) ForceLongLived(name string, bytes int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.get(name).LongLived.Force(bytes)
}

// Unused returns the names of the realms that use no memory.
func (r *Realms) Unused() (names []string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for name, realm := range r.byName {
		if realm.Cap.Used() == 0 {
			names = append(names, name)
		}
	}
	return names
}

// Forget drops a realm's budgets if the realm uses no memory, and reports whether it did.
func (r *Realms) Forget(name string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.get(name).Cap.Used() != 0 {
		return false
	}
	delete(r.byName, name)
	return true
}

func (r *Realms) get(name string) *Realm {
	realm := r.byName[name]
	if realm == nil {
		realm = &Realm{Cap: New(0, nil)}
		realm.Calls = NewCapped(r.calls, realm.Cap)
		realm.LongLived = &Share{router: r.router, allRealms: r.longLived, bytes: NewCapped(r.longLived, realm.Cap)}
		realm.Calls.guaranteeCondition.Store(noGuarantee)
		realm.LongLived.bytes.guaranteeCondition.Store(noGuarantee)
		r.byName[name] = realm
		r.resize(realm)
	}
	return realm
}

// SetServed sets the served realms. caps maps each realm's name to its memory limit in bytes, or to 0 for no limit.
func (r *Realms) SetServed(caps map[string]int64) {
	for name, limit := range caps {
		r.Get(name).Cap.SetLimit(limit)
	}
	r.mu.Lock()
	r.capByRealm = maps.Clone(caps)
	r.mu.Unlock()
	r.Resize()
}

// Resize recomputes each realm's guaranteed memory from the current limit of the router's budget.
func (r *Realms) Resize() {
	r.mu.Lock()
	defer r.mu.Unlock()
	var calls, lasting []*Budget
	for name, realm := range r.byName {
		r.resize(realm)
		if _, served := r.capByRealm[name]; served {
			calls = append(calls, realm.Calls)
			lasting = append(lasting, realm.LongLived.bytes)
		} else {
			realm.Calls.guaranteeCondition.Store(noGuarantee)
			realm.LongLived.bytes.guaranteeCondition.Store(noGuarantee)
		}
	}
	reserve := r.router.Limit() / guaranteedMemoryDivisor
	confirmGuarantees(calls, r.calls.Limit()+r.calls.Limit()/reserveDivisor, reserve)
	confirmGuarantees(lasting, r.router.Limit()/maxShareDivisor, reserve)
}

// resize sets a realm's floors (its guaranteed memory), and the part of its cap that calls may use. Called with mu held.
func (r *Realms) resize(realm *Realm) {
	floor := r.router.Limit() / guaranteedMemoryDivisor / int64(max(len(r.capByRealm), 2))
	realm.LongLived.bytes.guaranteedBytes.Store(floor)
	if len(r.capByRealm) < 2 {
		floor = 0 // a single realm needs no guarantee for calls, since no other realm competes with it
	}
	realm.Calls.guaranteedBytes.Store(floor)
	// Calls may use three quarters of the realm's memory limit. The rest stays free, so that the callees for which queued
	// calls are waiting can still register.
	realm.Calls.SetLimit(realm.Cap.Limit() / 4 * 3)
}

// NewCapped returns a budget of a realm. It has no limit of its own, and takes memory from parent and from the
// realm's cap. Both may be nil.
func NewCapped(parent, realmCap *Budget) *Budget {
	b := New(0, parent)
	b.realmCap = realmCap
	return b
}

// OfCap reports whether the request failed because of its realm's memory limit.
func (s *Shortfall) OfCap() bool { return s.exceedsRealmCap }
