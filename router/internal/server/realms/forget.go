package realms

import (
	"time"
)

// ForgetEvery is how often Forget must be called. A realm's state is dropped only by the second consecutive call that finds
// the realm unused, so work that was in progress has ended by then.
const ForgetEvery = time.Minute

// Forget drops the state of realms that are not served, have no session at this router, and use no memory budget. That
// includes realms that only other routers have served. It returns the names of the dropped realms. It must not run
// concurrently with Serve.
func (r *Set) Forget() (forgotten []string) {
	before := r.unused
	r.unused = map[string]bool{}
	for _, name := range r.Limits.Realms.Unused() {
		found := r.Get(name)
		switch {
		case found != nil && r.inUse(found):
		case !before[name]:
			r.unused[name] = true
		case r.Limits.Realms.Forget(name):
			if found != nil {
				r.forgetRealm(found)
				found.Broker.Close()
			}
			r.Authorizers.Forget(name)
			r.Node.ForgetRealm(name)
			forgotten = append(forgotten, name)
		}
	}
	r.Node.ForgetMembers()
	r.Calls.Forget()
	r.exitReasons.forget()
	r.RefusedRegistrations() // called for its side effect of dropping old entries
	return forgotten
}

// forgetRealm removes realm from the Set. It keeps the realm's counts of refused requests, so that the router's totals do
// not fall.
func (r *Set) forgetRealm(realm *Realm) {
	r.forgetMu.Lock()
	defer r.forgetMu.Unlock()
	r.removedRealmRefusals.add(realm)
	r.byName.Delete(realm.Name)
}

func (r *Set) inUse(realm *Realm) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return realm.Access.Load() != nil || realm.sessions.count > 0
}
