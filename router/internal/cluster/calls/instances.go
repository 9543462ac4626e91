package calls

import (
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/waiting"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// instanceConcurrency limits the open calls of one callee session across the procedures of a service. The dealer enforces
// the limit, and this file decides which procedure gets free capacity. A waiting.InstanceArbiter assigns each procedure its
// share, and only that share is offered to the routers with waiting calls.

// instanceKey identifies the registrations that share one instanceConcurrency.
type instanceKey struct {
	session wamp.ID
	service string
}

// instanceOf returns the key of the instanceConcurrency limit that applies to the callee e, or the zero value if none does.
func instanceOf(v *registry.CalleeList, e *registry.Entry) instanceKey {
	if v.Pool == nil || v.Pool.InstanceConcurrency == 0 {
		return instanceKey{}
	}
	return instanceKey{e.Session, v.Pool.Service}
}

// instanceLimits holds the shared state of each local instanceConcurrency limit for which calls are waiting.
type instanceLimits struct {
	// mu guards byKey and instanceLimit.arbiterCount. No other lock is taken while it is held.
	mu    sync.RWMutex
	byKey map[instanceKey]*instanceLimit
}

type instanceLimit struct {
	key    instanceKey
	callee Callee
	now    func() time.Time
	// arbiterCount counts the registrations that refer to this shared concurrency limit. The limit's state is deleted when the
	// count reaches 0.
	arbiterCount int

	mu sync.Mutex
	waiting.InstanceArbiter[*arbiter]
	// sharingByTime is the set of registrations under this limit whose queue.share is Time. While it is not empty, the limit
	// is shared by running time instead of by number of calls.
	sharingByTime map[*arbiter]bool
}

// find returns the state of the instanceConcurrency limit that applies to e. It returns nil if there is no such limit, or no
// call waits for it.
func (l *instanceLimits) find(v *registry.CalleeList, e *registry.Entry) *instanceLimit {
	key := instanceOf(v, e)
	if key.session == 0 {
		return nil
	}
	l.mu.RLock()
	defer l.mu.RUnlock()
	return l.byKey[key]
}

// assign points a.instance to the instanceConcurrency limit that is currently declared for the callee e, if any. a.mu must
// be held.
func (l *instanceLimits) assign(x *Router, a *arbiter, v *registry.CalleeList, e *registry.Entry) {
	key := instanceOf(v, e)
	if a.instance != nil && a.instance.key == key {
		return
	}
	l.release(a)
	if key.session == 0 {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.byKey == nil {
		l.byKey = map[instanceKey]*instanceLimit{}
	}
	if l.byKey[key] == nil {
		l.byKey[key] = &instanceLimit{key: key, callee: CalleeOf(e), now: x.clock.Now}
	}
	a.instance = l.byKey[key]
	a.instance.arbiterCount++
}

// release removes a's registration from the instanceConcurrency limit that it shares, if any. The session's other
// registrations can use its share of that limit by the next periodic check (pollArbiters). a.mu must be held.
func (l *instanceLimits) release(a *arbiter) {
	in := a.instance
	if in == nil {
		return
	}
	a.instance = nil
	in.mu.Lock()
	in.Update(a, waiting.Demand{})
	in.stopTrackingUsage(a)
	in.mu.Unlock()
	l.mu.Lock()
	defer l.mu.Unlock()
	in.arbiterCount--
	if in.arbiterCount == 0 {
		delete(l.byKey, in.key)
	}
}

// lock locks the state of a session's shared instanceConcurrency limit, while one of its registrations (a) admits calls or
// reserves capacity. room is how many more calls that registration accepts, and why is the reason if that is 0. lock returns
// both, adjusted to the registration's share of the limit.
func (in *instanceLimit) lock(a *arbiter, room int, why waiting.Reason) (int, waiting.Reason) {
	in.mu.Lock()
	own := in.update(a, why)
	if why != 0 && why != waiting.Limit {
		return room, why
	}
	room = min(own, in.CapacityFor(a))
	if room <= 0 {
		return 0, waiting.Limit
	}
	return room, 0
}

// unlock unlocks the state of a session's shared instanceConcurrency limit, and offers its free capacity to the session's
// registrations whose turn it is. The offers are made on another goroutine, because the registrations' mutexes come before
// in.mu in the lock order.
func (in *instanceLimit) unlock(x *Router, a *arbiter, why waiting.Reason) {
	in.update(a, why)
	due := in.TakeReady()
	in.mu.Unlock()
	if len(due) == 0 {
		return
	}
	x.clock.AfterFunc(0, func() {
		for _, next := range due {
			x.regrant(nil, next)
		}
	})
}

// callEnded offers the capacity that an ended call of procedure has freed to the instance's waiting procedures. procedure
// itself need not have waiting calls. in may be nil.
func (in *instanceLimit) callEnded(x *Router, via *backlog.Via, procedure wamp.ID) {
	if in == nil {
		return
	}
	in.mu.Lock()
	_, shared, ok := in.callee.SharedRoom(procedure)
	if ok {
		in.SetCapacity(shared)
	}
	due := in.TakeReady()
	in.mu.Unlock()
	for _, next := range due {
		x.regrant(via, next)
	}
}

// update records the session's free capacity, and how much of it a's procedure has reserved or needs. It returns the
// capacity left under the procedure's own concurrency limit.
func (in *instanceLimit) update(a *arbiter, why waiting.Reason) int {
	own, shared, ok := in.callee.SharedRoom(a.key.procedure)
	if ok {
		in.SetCapacity(shared)
	}
	demand := a.Demand(own)
	if a.backingOff || why != 0 && why != waiting.Limit {
		demand.WantsMore = false // the registration cannot take calls now, so reserve no capacity for it
	}
	in.Update(a, demand)
	in.updateProcedureUsage(a)
	return own
}
