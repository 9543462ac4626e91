package dealer

import (
	"cmp"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/waiting"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// routerUsage counts the invocations of a registration by the router of their caller. It is used if callers get fair shares
// of the callee's time (queue.fairness with `queue.share: Time`). The callee's mu guards it.
type routerUsage struct {
	byRouter map[string]*waiting.RouterUsage
	// byInvocation maps the id of each open invocation to the entry of byRouter that counts it.
	byInvocation map[wamp.ID]*waiting.RouterUsage
	// lastDuration is the duration of the invocation that ended most recently, from any router.
	lastDuration time.Duration
}

// beginUsage counts a new invocation for its caller's router, if callers get fair shares of the callee's time
// (queue.fairness with `queue.share: Time`).
func (r *registration) beginUsage(id wamp.ID, caller calls.Caller) {
	if !r.overloadSettings.SharesTime() || r.overloadSettings.Queue.Fairness.By == "" {
		return
	}
	if r.usage == nil {
		r.usage = &routerUsage{byRouter: map[string]*waiting.RouterUsage{}, byInvocation: map[wamp.ID]*waiting.RouterUsage{}}
	}
	router := ""
	if remote, ok := caller.(*calls.RemoteCaller); ok {
		router, _ = remote.Origin()
	}
	usage := r.usage.byRouter[router]
	if usage == nil {
		usage = &waiting.RouterUsage{}
		r.usage.byRouter[router] = usage
	}
	usage.Open++
	r.usage.byInvocation[id] = usage
}

// end removes an invocation from its router's count of open calls, and records its duration. u may be nil.
func (u *routerUsage) end(id wamp.ID, inv *invocation) {
	if u == nil || u.byInvocation[id] == nil {
		return
	}
	u.lastDuration = inv.age()
	u.byInvocation[id].Open--
	u.byInvocation[id].Last = u.lastDuration
	delete(u.byInvocation, id)
}

// Usage returns the load that the calls from one router put on a registration. router is "" for this router. It implements
// calls.Callee.
func (cl *calleeSide) Usage(registration wamp.ID, router string) (usage waiting.RouterUsage) {
	cl.mu.Lock()
	defer cl.mu.Unlock()
	reg := cl.registrations[registration]
	if reg == nil || reg.usage == nil {
		return usage
	}
	reg.notifyOnFreeCapacity = true
	if found := reg.usage.byRouter[router]; found != nil {
		usage = *found
	}
	usage.Last = cmp.Or(usage.Last, reg.usage.lastDuration)
	return usage
}

// postponeLoadReport withholds the report to the cluster that inv has ended, if the registration counts its calls by router
// for fair queuing. If it returns true, send the answer first, and then call Realm.Ended. In the opposite order, the
// caller's router would pick the next waiting call while it still counts inv against its caller's share. Called with mu
// held.
func (cl *calleeSide) postponeLoadReport(inv *invocation) bool {
	reg := inv.registration
	if reg == nil || reg.usage == nil || cl.afterUnlock == nil {
		return false
	}
	at := slices.Index(cl.afterUnlock.loadChanged, reg.id)
	if at >= 0 {
		cl.afterUnlock.loadChanged = slices.Delete(cl.afterUnlock.loadChanged, at, at+1)
	}
	return at >= 0
}
