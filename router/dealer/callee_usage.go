package dealer

import (
	"cmp"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster"
	"github.com/wamp-operator/wamp-operator/router/internal/base/contract"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// routerUsage counts the invocations of a registration by the routers of their callers, for queue.share: Time with
// fairness. The callee's lock guards it.
type routerUsage struct {
	byRouter map[string]*contract.Usage
	// byInvocation has the value of byRouter in which each open invocation counts.
	byInvocation map[wamp.ID]*contract.Usage
	// last is the latest contract.Usage.Last of any router.
	last time.Duration
}

// beginUsage counts an invocation, if the declaration needs that.
func (r *registration) beginUsage(id wamp.ID, caller cluster.Caller) {
	if !r.pool.SharesTime() || r.pool.Queue.Fairness.By == "" {
		return
	}
	if r.usage == nil {
		r.usage = &routerUsage{byRouter: map[string]*contract.Usage{}, byInvocation: map[wamp.ID]*contract.Usage{}}
	}
	router := ""
	if remote, ok := caller.(contract.RemoteCaller); ok {
		router, _ = remote.Origin()
	}
	usage := r.usage.byRouter[router]
	if usage == nil {
		usage = &contract.Usage{}
		r.usage.byRouter[router] = usage
	}
	usage.Open++
	r.usage.byInvocation[id] = usage
}

// end undoes beginUsage. u may be nil.
func (u *routerUsage) end(id wamp.ID, inv *invocation) {
	if u == nil || u.byInvocation[id] == nil {
		return
	}
	u.last = inv.age()
	u.byInvocation[id].Open--
	u.byInvocation[id].Last = u.last
	delete(u.byInvocation, id)
}

// Usage implements contract.Callee.
func (cl *calleeSide) Usage(registration wamp.ID, router string) (usage contract.Usage) {
	cl.mu.Lock()
	defer cl.mu.Unlock()
	reg := cl.registrations[registration]
	if reg == nil || reg.usage == nil {
		return usage
	}
	reg.awaited = true
	if found := reg.usage.byRouter[router]; found != nil {
		usage = *found
	}
	usage.Last = cmp.Or(usage.Last, reg.usage.last)
	return usage
}

// withholdRoom keeps unlock from reporting the place of an answered invocation whose flows share time. If it reports true,
// Realm.Ended must follow the answer. Otherwise the caller's router would assign the place while it still
// counts it as held by that caller. Called with mu held.
func (cl *calleeSide) withholdRoom(inv *invocation) bool {
	reg := inv.registration
	if reg == nil || reg.usage == nil || cl.after == nil {
		return false
	}
	at := slices.Index(cl.after.ended, reg.id)
	if at >= 0 {
		cl.after.ended = slices.Delete(cl.after.ended, at, at+1)
	}
	return at >= 0
}
