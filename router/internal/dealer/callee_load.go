package dealer

import (
	"github.com/wamp-operator/wamp-operator/router/internal/departure"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Workloads returns the open invocations, the concurrency limit and the recent call durations of each registration, by
// registration id. It may be called from any goroutine.
func (cl *calleeSide) Workloads() map[wamp.ID]departure.Workload {
	cl.mu.Lock()
	defer cl.mu.Unlock()
	all := make(map[wamp.ID]departure.Workload, len(cl.registrations))
	for id, reg := range cl.registrations {
		all[id] = departure.Workload{Limit: reg.capacity(), Ended: reg.totalInvocations - uint32(reg.open), Latest: reg.recentDurations}
	}
	for id, inv := range cl.invocations.All() {
		if inv.noLongerAwaited {
			continue
		}
		w := all[inv.registration.id]
		w.Open = append(w.Open, id)
		if inv.streamed {
			w.Streams++
		}
		all[inv.registration.id] = w
	}
	return all
}

// noteInvocationEnded decrements the number of invocations that are still open after reg was unregistered (see Finishing).
// It does nothing while reg is registered.
func (d *Dealer) noteInvocationEnded(reg *registration) {
	if reg.removed {
		d.openAfterUnregister.add(reg.id, -1)
	}
}

// Calls returns how many calls of a registration this callee works on, and how many are queued for it.
func (cl *calleeSide) Calls(registration wamp.ID) (running, queued int) {
	cl.mu.Lock()
	defer cl.mu.Unlock()
	reg := cl.registrations[registration]
	if reg != nil {
		return reg.open, len(reg.queue)
	}
	return 0, 0
}
