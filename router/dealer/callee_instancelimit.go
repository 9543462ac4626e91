package dealer

import (
	"github.com/wamp-operator/wamp-operator/internal/callsettings"
	"github.com/wamp-operator/wamp-operator/router/internal/shared/waiting"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// instanceLoad counts the calls of a session for the instanceConcurrency of one service. connection.mu guards it.
type instanceLoad struct {
	service string
	// calls is the sum of the open and the queued calls of the registrations that point here, including removed ones.
	calls int
	// overdue counts those of them that have timed out.
	overdue int
}

// add counts calls that begin, or end if n is negative. l may be nil.
func (l *instanceLoad) add(n int) {
	if l != nil {
		l.calls += n
	}
}

// addOverdue is add for calls that have timed out.
func (l *instanceLoad) addOverdue(n int) {
	if l != nil {
		l.overdue += n
	}
}

func (l *instanceLoad) isOf(service string) bool { return l != nil && l.service == service }

// loadOfService returns the count that the registrations of a session in a service share.
func loadOfService(cl *calleeSide, service string) *instanceLoad {
	for _, reg := range cl.registrations {
		if reg.instance.isOf(service) {
			return reg.instance
		}
	}
	for _, inv := range cl.invocations.All() { // the callee may have unregistered, and still works
		if inv.registration.instance.isOf(service) {
			return inv.registration.instance
		}
	}
	return &instanceLoad{service: service}
}

// setPool applies the settings for overload to a registration of a session. Its calls move with it to another count.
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

// addOpen counts an invocation that begins with n = 1, or ends with n = -1.
func (r *registration) addOpen(n int) {
	r.open += n
	r.instance.add(n)
}

// addOverdue counts an open invocation that times out with n = 1, and its end with n = -1.
func (r *registration) addOverdue(n int) {
	r.overdue += n
	r.instance.addOverdue(n)
}

// isFullOfOverdue reports whether calls that have timed out take all places of one of the registration's limits.
func (r *registration) isFullOfOverdue() bool {
	if r.busy() && r.overdue == r.open {
		return true
	}
	return r.instance != nil && r.sharedRoom() <= 0 && r.instance.overdue == r.instance.calls
}

// sharedRoom returns what instanceConcurrency leaves for further calls.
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

// SharedRoom implements contract.Callee.
func (cl *calleeSide) SharedRoom(registration wamp.ID) (own, shared int, ok bool) {
	cl.mu.Lock()
	defer cl.mu.Unlock()
	reg := cl.registrations[registration]
	if reg == nil {
		return 0, 0, false
	}
	return reg.ownRoom(), reg.sharedRoom(), true
}
