package dealer

import (
	"github.com/wamp-operator/wamp-operator/router/cluster"
	"github.com/wamp-operator/wamp-operator/router/internal/base/contract"
	"github.com/wamp-operator/wamp-operator/router/internal/shared/waiting"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Calls wait in the cluster. This file has what the cluster asks callees about them.

var _ contract.Callee = (*Client)(nil)

// Room returns how many more calls a registration takes now, or 0 and the error that Deliver would
// return. Realm.Ended is called once when there may be more. It may be called from any goroutine.
func (cl *calleeSide) Room(registration wamp.ID) (int, error) {
	cl.mu.Lock()
	defer cl.mu.Unlock()
	reg := cl.registrations[registration]
	if cl.gone || cl.quiescing || reg == nil || !cl.session.Open() {
		return 0, cluster.ErrGone
	}
	reg.awaited = true
	switch {
	case reg.paused, reg == cl.inGap():
		return 0, waiting.ErrPaused
	case reg.room() <= 0:
		return 0, cluster.ErrLimit
	case cl.session.Full():
		if !reg.awaitsOutput {
			reg.awaitsOutput = true
			go cl.reportOutput(reg)
		}
		return 0, cluster.ErrBusy
	}
	return reg.room(), nil
}

// room returns what the limits leave for further calls.
func (r *registration) room() int { return min(r.ownRoom(), r.sharedRoom()) }

// ownRoom returns what the registration's own concurrency leaves.
func (r *registration) ownRoom() int {
	if r.limit == 0 {
		return waiting.Unlimited
	}
	return r.limit - r.open - len(r.queue)
}

// reportOutput reports to the cluster when the connection is no longer full.
func (cl *calleeSide) reportOutput(reg *registration) {
	if cl.session.WaitRoom(cl.session.Context()) != nil {
		return
	}
	cl.mu.Lock()
	reg.awaitsOutput = false
	cl.ends(reg)
	cl.unlock(nil)
}

// Pause sets whether a registration takes no calls, except those of its own session. It stays listed:
// calls wait for it, or go to others where the policy allows that. It may be called from any goroutine.
func (cl *calleeSide) Pause(registration wamp.ID, paused bool) {
	cl.mu.Lock()
	reg := cl.registrations[registration]
	if reg != nil && reg.paused != paused {
		reg.paused = paused
		cl.ends(reg)
	}
	cl.unlock(nil)
}
