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
func (st *Set) Forget() (forgotten []string) {
	before := st.unused
	st.unused = map[string]bool{}
	for _, name := range st.Limits.Realms.Unused() {
		found := st.Get(name)
		switch {
		case found != nil && st.inUse(found):
		case !before[name]:
			st.unused[name] = true
		case st.Limits.Realms.Forget(name):
			if found != nil {
				st.forgetRealm(found)
				found.Broker.Close()
			}
			st.Authorizers.Forget(name)
			st.Node.ForgetRealm(name)
			forgotten = append(forgotten, name)
		}
	}
	st.Node.ForgetMembers()
	st.Calls.Forget()
	st.exitReasons.forget()
	st.RefusedRegistrations() // called for its side effect of dropping old entries
	return forgotten
}

// forgetRealm removes realm from the Set. It keeps the realm's counts of refused requests, so that the router's totals do
// not fall.
func (st *Set) forgetRealm(realm *Realm) {
	st.forgetMu.Lock()
	defer st.forgetMu.Unlock()
	st.removedRealmRefusals.add(realm)
	st.byName.Delete(realm.Name)
}

func (st *Set) inUse(realm *Realm) bool {
	st.mu.Lock()
	defer st.mu.Unlock()
	return realm.Access.Load() != nil || realm.sessions.count > 0
}
