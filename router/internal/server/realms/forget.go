package realms

import (
	"time"
)

// ForgetEvery is how often Forget must be called. What a replica keeps for a realm goes at the second call that finds
// the realm unused, so work that was under way has ended by then.
const ForgetEvery = time.Minute

// Forget drops what is kept for realms that are not served, have no session here, and take no memory. That includes
// realms that only other replicas have served. It returns their names. It must not run at the same time as Serve.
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
	r.endings.forget()
	r.RefusedRegistrations() // drops the old ones, also if nobody asks for them
	return forgotten
}

// forgetRealm removes a realm, and keeps its part of the router's totals.
func (r *Set) forgetRealm(realm *Realm) {
	r.forgetting.Lock()
	defer r.forgetting.Unlock()
	r.forgottenRefusals.add(realm)
	r.byName.Delete(realm.Name)
}

func (r *Set) inUse(realm *Realm) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return realm.Access.Load() != nil || realm.sessions > 0
}
