package calls

import (
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/base/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/base/contract"
	"github.com/wamp-operator/wamp-operator/router/internal/shared/waiting"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// The dealer enforces instanceConcurrency. This file decides which procedure gets a free place: the arbiters of one
// session and service grant only the room that their common waiting.InstanceArbiter assigns to them.

// instanceKey identifies the registrations that share one instanceConcurrency.
type instanceKey struct {
	session wamp.ID
	service string
}

// instanceOf returns the key of a callee, or the zero value if it has no instanceConcurrency.
func instanceOf(v *registry.CalleeList, e *registry.Entry) instanceKey {
	if v.Pool == nil || v.Pool.InstanceConcurrency == 0 {
		return instanceKey{}
	}
	return instanceKey{e.Session, v.Pool.Service}
}

// instances has the instance of each arbiter that has one.
type instances struct {
	// mu is a leaf. It guards byKey and instance.arbiters.
	mu    sync.RWMutex
	byKey map[instanceKey]*instance
}

type instance struct {
	key    instanceKey
	callee contract.Callee
	// load is Callee.Load.
	load func(wamp.ID) (open, limit int)
	now  func() time.Time
	// arbiters is the number of arbiters with this instance. It is not 0.
	arbiters int

	mu sync.Mutex
	waiting.InstanceArbiter[*arbiter]
	// sharingTime has the arbiters of this instance whose procedures declare queue.share: Time.
	sharingTime map[*arbiter]bool
}

// find returns the instance of a callee. It returns nil if no call waits for a limit that the callee shares.
func (s *instances) find(v *registry.CalleeList, e *registry.Entry) *instance {
	key := instanceOf(v, e)
	if key.session == 0 {
		return nil
	}
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.byKey[key]
}

// assign links an arbiter to the instance of its callee, which follows the declaration. a.mu must be held.
func (s *instances) assign(x *Router, a *arbiter, v *registry.CalleeList, e *registry.Entry) {
	key := instanceOf(v, e)
	if a.instance != nil && a.instance.key == key {
		return
	}
	s.release(a)
	if key.session == 0 {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.byKey == nil {
		s.byKey = map[instanceKey]*instance{}
	}
	if s.byKey[key] == nil {
		s.byKey[key] = &instance{key: key, callee: sessionOf(e), load: calleeOf(e).Load, now: x.clock.Now}
	}
	a.instance = s.byKey[key]
	a.instance.arbiters++
}

// release removes an arbiter from its instance, if it has one. The others get its room with the next poll at the latest.
// a.mu must be held.
func (s *instances) release(a *arbiter) {
	in := a.instance
	if in == nil {
		return
	}
	a.instance = nil
	in.mu.Lock()
	in.Update(a, waiting.Demand{})
	in.dischargeProcedure(a)
	in.mu.Unlock()
	s.mu.Lock()
	defer s.mu.Unlock()
	in.arbiters--
	if in.arbiters == 0 {
		delete(s.byKey, in.key)
	}
}

// lock begins a decision of an arbiter. room and why are the results of Router.roomAt, which it reduces to the arbiter's part.
func (in *instance) lock(a *arbiter, room int, why waiting.Reason) (int, waiting.Reason) {
	in.mu.Lock()
	own := in.update(a, why)
	if why != 0 && why != waiting.Limit {
		return room, why
	}
	room = min(own, in.Room(a))
	if room <= 0 {
		return 0, waiting.Limit
	}
	return room, 0
}

// unlock ends a decision, and wakes the arbiters that have the turn after it. Their locks precede that of the
// instance, so another goroutine takes them.
func (in *instance) unlock(x *Router, a *arbiter, why waiting.Reason) {
	in.update(a, why)
	due := in.Due()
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

// callEnded passes on the place that a call of a procedure has left. That procedure need not have an arbiter. in may be nil.
func (in *instance) callEnded(x *Router, via *backlog.Via, procedure wamp.ID) {
	if in == nil {
		return
	}
	in.mu.Lock()
	_, shared, ok := in.callee.SharedRoom(procedure)
	if ok {
		in.SetRoom(shared)
	}
	due := in.Due()
	in.mu.Unlock()
	for _, next := range due {
		x.regrant(via, next)
	}
}

// update reads the callee's room and an arbiter's demand. It returns what the procedure's own concurrency leaves.
func (in *instance) update(a *arbiter, why waiting.Reason) int {
	own, shared, ok := in.callee.SharedRoom(a.key.procedure)
	if ok {
		in.SetRoom(shared)
	}
	demand := a.Demand(own)
	if a.resting || why != 0 && why != waiting.Limit {
		demand.Wants = false // it must not keep a place from the others
	}
	in.Update(a, demand)
	in.chargeProcedure(a)
	return own
}
