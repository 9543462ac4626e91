package dealer

import (
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/waiting"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Calls that wait for a callee are queued in package cluster. This file reports to the cluster how many more calls a callee
// can accept.

// Room returns how many more calls a registration can accept now, or 0 and the error that Deliver would return. Afterwards,
// Realm.Ended is called once when that number may have grown. Room may be called from any goroutine.
func (cl *calleeSide) Room(registration wamp.ID) (int, error) {
	cl.mu.Lock()
	defer cl.mu.Unlock()
	reg := cl.registrations[registration]
	if cl.sessionEnded || cl.quiescing || reg == nil || !cl.session.Open() {
		return 0, calls.ErrGone
	}
	reg.notifyOnFreeCapacity = true
	switch {
	case reg.paused, reg.returning, reg == cl.pausedForHandover():
		return 0, waiting.ErrPaused
	case reg.freeCapacity() <= 0:
		return 0, calls.ErrLimit
	case reg.inBurst:
		return 0, calls.ErrBusy
	case cl.wouldOvertakeBurst(reg):
		cl.reportWhenUnblocked(reg)
		return 0, calls.ErrBusy
	case cl.session.Full():
		if !reg.awaitsSendBuffer {
			reg.awaitsSendBuffer = true
			go cl.reportWhenWritable(reg)
		}
		return 0, calls.ErrBusy
	}
	return reg.freeCapacity(), nil
}

// freeCapacity returns how many more calls both the registration's concurrency limit and instanceConcurrency allow.
func (r *registration) freeCapacity() int { return min(r.ownFreeCapacity(), r.freeInstanceCapacity()) }

// ownFreeCapacity returns how many more calls the registration's own concurrency limit allows, or waiting.Unlimited.
func (r *registration) ownFreeCapacity() int {
	if r.limit == 0 {
		return waiting.Unlimited
	}
	return r.limit - r.open - len(r.queue)
}

// reportWhenWritable waits until the connection's send buffer is no longer full, and then notifies the cluster that reg can
// accept calls.
func (cl *calleeSide) reportWhenWritable(reg *registration) {
	if cl.session.WaitRoom(cl.session.Context()) != nil {
		return
	}
	cl.mu.Lock()
	reg.awaitsSendBuffer = false
	cl.noteLoadChange(reg)
	cl.unlock(nil)
}

// Pause pauses or resumes a registration. A paused registration accepts only the calls of its own session. It stays
// registered: other calls wait for it, or go to other callees if the invocation policy allows that. Pause may be called from
// any goroutine.
func (cl *calleeSide) Pause(registration wamp.ID, paused bool) {
	cl.mu.Lock()
	reg := cl.registrations[registration]
	if reg != nil && reg.paused != paused {
		reg.paused = paused
		cl.noteLoadChange(reg)
	}
	cl.unlock(nil)
}
