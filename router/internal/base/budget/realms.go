package budget

import (
	"maps"
	"sync"
)

// A realm can use all the memory that is free. What it has taken cannot be taken back, so the share of each
// other realm is a floor: below it, a realm gets memory even when the router's budget is used up. The floors of
// all realms add up to a quarter of that budget for each kind, for which the container has room (ceiling.go).
// A cap is a second budget of one realm, from which every kind takes too.

// floorsPart is the fraction of the router's memory that the floors of one kind add up to.
const floorsPart = 4

// Realms divides the memory of a router among realms. It is safe for concurrent use.
type Realms struct {
	router  *Budget
	calls   *Budget // of all realms
	lasting *Budget // of all realms

	mu     sync.Mutex
	byName map[string]*Realm
	served map[string]int64 // the caps of the realms that are served
}

// Realm is the memory of one realm on a router.
type Realm struct {
	// Cap counts all that is kept for the realm. Its limit is the memory in realmLimits, or 0.
	Cap *Budget
	// Calls is for calls that wait or may be sent again.
	Calls *Budget
	// Lasting is for registrations, subscriptions and testaments.
	Lasting *Share
}

// NewRealms returns the division of a router's budget, of which calls is the part for calls.
func NewRealms(router, calls *Budget) *Realms {
	return &Realms{router: router, calls: calls, lasting: New(0, router), byName: map[string]*Realm{}}
}

// Get returns the memory of a realm, which need not be served.
func (r *Realms) Get(name string) *Realm {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.get(name)
}

// ForceLasting is Lasting.Force for a realm that Forget may drop at any time.
func (r *Realms) ForceLasting(name string, bytes int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.get(name).Lasting.Force(bytes)
}

// Unused returns the realms that take no memory.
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

// Forget drops a realm if it takes no memory, and reports whether it did.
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
		realm.Lasting = &Share{of: r.router, all: r.lasting, bytes: NewCapped(r.lasting, realm.Cap)}
		realm.Calls.ceiling.Store(undecided)
		realm.Lasting.bytes.ceiling.Store(undecided)
		r.byName[name] = realm
		r.resize(realm)
	}
	return realm
}

// Serve sets the realms that are served, with their caps in bytes. A cap of 0 is none.
func (r *Realms) Serve(caps map[string]int64) {
	for name, limit := range caps {
		r.Get(name).Cap.SetLimit(limit)
	}
	r.mu.Lock()
	r.served = maps.Clone(caps)
	r.mu.Unlock()
	r.Resize()
}

// Resize adapts the shares to the limit of the router's budget.
func (r *Realms) Resize() {
	r.mu.Lock()
	defer r.mu.Unlock()
	var calls, lasting []*Budget
	for name, realm := range r.byName {
		r.resize(realm)
		if _, served := r.served[name]; served {
			calls = append(calls, realm.Calls)
			lasting = append(lasting, realm.Lasting.bytes)
		} else {
			realm.Calls.ceiling.Store(undecided)
			realm.Lasting.bytes.ceiling.Store(undecided)
		}
	}
	reserve := r.router.Limit() / floorsPart
	assureFloors(calls, r.calls.Limit()+r.calls.Limit()/reservePart, reserve)
	assureFloors(lasting, r.router.Limit()/shareMost, reserve)
}

// resize sets the floors of a realm, and the part of its cap that calls may use. Called with mu held.
func (r *Realms) resize(realm *Realm) {
	floor := r.router.Limit() / floorsPart / int64(max(len(r.served), 2))
	realm.Lasting.bytes.floor.Store(floor)
	if len(r.served) < 2 {
		floor = 0 // the realm's own messages are all that its calls wait for
	}
	realm.Calls.floor.Store(floor)
	realm.Calls.SetLimit(realm.Cap.Limit() / 4 * 3) // the rest is for the callee that they wait for
}

// NewCapped returns a budget of a realm. It has no limit of its own, and takes memory from parent and from the
// realm's cap. Both may be nil.
func NewCapped(parent, realmCap *Budget) *Budget {
	b := New(0, parent)
	b.realmCap = realmCap
	return b
}

// OfCap reports whether the cap of a realm is what has too few bytes left.
func (r *Room) OfCap() bool { return r.ofCap }
