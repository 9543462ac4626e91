package dealer

import (
	"github.com/wamp-operator/wamp-operator/internal/callsettings"
	"github.com/wamp-operator/wamp-operator/router/internal/shared/waiting"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// instanceLoad counts a callee's calls across all procedures of one service, to enforce instanceConcurrency. connection.mu
// guards it.
type instanceLoad struct {
	service string
	// calls is the number of open and queued calls of all registrations that share this instanceLoad, including removed
	// registrations.
	calls int
	// overdue is the number of open calls that have timed out.
	overdue int
}

// add adds n, which may be negative, to the number of calls. l may be nil.
func (l *instanceLoad) add(n int) {
	if l != nil {
		l.calls += n
	}
}

// addOverdue adds n to the number of timed-out calls. l may be nil.
func (l *instanceLoad) addOverdue(n int) {
	if l != nil {
		l.overdue += n
	}
}

func (l *instanceLoad) isOf(service string) bool { return l != nil && l.service == service }

// loadOfService returns the call counters that the session's registrations in service share, or new counters if none exist.
func loadOfService(cl *calleeSide, service string) *instanceLoad {
	for _, reg := range cl.registrations {
		if reg.instance.isOf(service) {
			return reg.instance
		}
	}
	for _, inv := range cl.invocations.All() { // the callee may have unregistered while calls are still open
		if inv.registration.instance.isOf(service) {
			return inv.registration.instance
		}
	}
	return &instanceLoad{service: service}
}

// setOverloadSettings applies the overload settings of a WampProcedure or WampService to the registration. If the
// registration now belongs to another service, its open and queued calls count against that service's instanceConcurrency
// instead.
func (r *registration) setPool(cl *calleeSide, pool *callsettings.Pool) {
	r.pool = pool
	if r.instance.isOf(pool.Service) {
		return
	}
	calls := r.open + len(r.queue)
	r.instance.add(-calls)
	r.instance.addOverdue(-r.overdue)
	r.instance = nil
	if pool.InstanceConcurrency > 0 {
		r.instance = loadOfService(cl, pool.Service)
		r.instance.add(calls)
		r.instance.addOverdue(r.overdue)
	}
}

// addOpen updates the counts of open calls. n is 1 when an invocation begins, and -1 when it ends.
func (r *registration) addOpen(n int) {
	r.open += n
	r.instance.add(n)
}

// addOverdue updates the counts of timed-out calls. n is 1 when an open invocation times out, and -1 when that invocation
// ends.
func (r *registration) addOverdue(n int) {
	r.overdue += n
	r.instance.addOverdue(n)
}

// isFullOfOverdue reports whether timed-out calls alone fill the registration's concurrency limit or its
// instanceConcurrency.
func (r *registration) isFullOfOverdue() bool {
	if r.busy() && r.overdue == r.open {
		return true
	}
	return r.instance != nil && r.sharedRoom() <= 0 && r.instance.overdue == r.instance.calls
}

// sharedRoom returns how many more calls instanceConcurrency allows, or waiting.Unlimited.
func (r *registration) sharedRoom() int {
	if r.instance == nil {
		return waiting.Unlimited
	}
	return r.pool.InstanceConcurrency - r.instance.calls
}

// capacity returns the most calls that the registration can have at once, or 0 if there is no limit.
func (r *registration) capacity() int {
	if r.instance == nil || r.limit > 0 && r.limit < r.pool.InstanceConcurrency {
		return r.limit
	}
	return r.pool.InstanceConcurrency
}

// SharedRoom returns how many more calls the registration's own concurrency limit allows, and how many instanceConcurrency
// allows. ok is false if there is no such registration. It implements contract.Callee.
func (cl *calleeSide) SharedRoom(registration wamp.ID) (own, shared int, ok bool) {
	cl.mu.Lock()
	defer cl.mu.Unlock()
	reg := cl.registrations[registration]
	if reg == nil {
		return 0, 0, false
	}
	return reg.ownRoom(), reg.sharedRoom(), true
}
