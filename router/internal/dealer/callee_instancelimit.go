package dealer

import (
	"github.com/wamp-operator/wamp-operator/internal/rules/callsettings"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/waiting"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// instanceLoad counts a callee's calls across all procedures of one service, to enforce instanceConcurrency. connection.mu
// guards it.
type instanceLoad struct {
	service string
	// calls is the number of open and queued calls of all registrations that share this instanceLoad, including removed
	// registrations.
	calls int
	// timedOut is the number of open calls that have timed out.
	timedOut int
}

// add adds n, which may be negative, to the number of calls. l may be nil.
func (l *instanceLoad) add(n int) {
	if l != nil {
		l.calls += n
	}
}

// addTimedOut adds n to the number of timed-out calls. l may be nil.
func (l *instanceLoad) addTimedOut(n int) {
	if l != nil {
		l.timedOut += n
	}
}

func (l *instanceLoad) isForService(service string) bool { return l != nil && l.service == service }

// loadOfService returns the call counters that the session's registrations in service share, or new counters if none exist.
func loadOfService(cl *calleeSide, service string) *instanceLoad {
	for _, reg := range cl.registrations {
		if reg.instance.isForService(service) {
			return reg.instance
		}
	}
	for _, inv := range cl.invocations.All() { // the callee may have unregistered while calls are still open
		if inv.registration.instance.isForService(service) {
			return inv.registration.instance
		}
	}
	return &instanceLoad{service: service}
}

// setOverloadSettings applies the overload settings of a WampProcedure or WampService to the registration. If the
// registration now belongs to another service, its open and queued calls count against that service's instanceConcurrency
// instead.
func (r *registration) setOverloadSettings(cl *calleeSide, pool *callsettings.Pool) {
	r.overloadSettings = pool
	if r.instance.isForService(pool.Service) {
		return
	}
	calls := r.open + len(r.queue)
	r.instance.add(-calls)
	r.instance.addTimedOut(-r.timedOut)
	r.instance = nil
	if pool.InstanceConcurrency > 0 {
		r.instance = loadOfService(cl, pool.Service)
		r.instance.add(calls)
		r.instance.addTimedOut(r.timedOut)
	}
}

// addOpen updates the counts of open calls. n is 1 when an invocation begins, and -1 when it ends.
func (r *registration) addOpen(n int) {
	r.open += n
	r.instance.add(n)
}

// addTimedOut updates the counts of timed-out calls. n is 1 when an open invocation times out, and -1 when that invocation
// ends.
func (r *registration) addTimedOut(n int) {
	r.timedOut += n
	r.instance.addTimedOut(n)
}

// isFullOfTimedOutCalls reports whether timed-out calls alone fill the registration's concurrency limit or its
// instanceConcurrency.
func (r *registration) isFullOfTimedOutCalls() bool {
	if r.busy() && r.timedOut == r.open {
		return true
	}
	return r.instance != nil && r.freeInstanceCapacity() <= 0 && r.instance.timedOut == r.instance.calls
}

// freeInstanceCapacity returns how many more calls instanceConcurrency allows, or waiting.Unlimited.
func (r *registration) freeInstanceCapacity() int {
	if r.instance == nil {
		return waiting.Unlimited
	}
	return r.overloadSettings.InstanceConcurrency - r.instance.calls
}

// capacity returns the most calls that the registration can have at once, or 0 if there is no limit.
func (r *registration) capacity() int {
	if r.instance == nil || r.limit > 0 && r.limit < r.overloadSettings.InstanceConcurrency {
		return r.limit
	}
	return r.overloadSettings.InstanceConcurrency
}

// SharedRoom returns how many more calls the registration's own concurrency limit allows, and how many instanceConcurrency
// allows. ok is false if there is no such registration. It implements calls.Callee.
func (cl *calleeSide) SharedRoom(registration wamp.ID) (own, shared int, ok bool) {
	cl.mu.Lock()
	defer cl.mu.Unlock()
	reg := cl.registrations[registration]
	if reg == nil {
		return 0, 0, false
	}
	return reg.ownFreeCapacity(), reg.freeInstanceCapacity(), true
}
