package dealer

import (
	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// afterUnlock is the work that has to wait until calleeSide.mu is released. No work may be left in it while that mutex is
// free. So a function that may have added work, through noteLoadChange, dispatch or endInvocation, must release the mutex
// with calleeSide.unlock, which does the work.
type afterUnlock struct {
	loadChanged      []wamp.ID        // registrations whose change of load must be reported to the cluster
	failedDeliveries []failedDelivery // queued calls whose callers get an error
	abandoned        []abandonedQueue // queued calls that go back to the cluster
}

// take returns the pending work and clears it. a may be nil.
func (a *afterUnlock) take() (work afterUnlock) {
	if a != nil {
		work = *a
		*a = afterUnlock{}
	}
	return work
}

// ensureAfterUnlock returns the list of work to do once mu is released, and creates it if necessary. Called with mu held.
func (cl *calleeSide) ensureAfterUnlock() *afterUnlock {
	if cl.afterUnlock == nil {
		cl.afterUnlock = &afterUnlock{}
	}
	return cl.afterUnlock
}

// noteLoadChange records that reg may be able to accept more calls. If the cluster has asked for such changes, it is
// notified when calleeSide.unlock releases mu. Called with mu held.
func (cl *calleeSide) noteLoadChange(reg *registration) {
	if reg.reportsLoad || reg.notifyOnFreeCapacity || reg.instance != nil {
		reg.notifyOnFreeCapacity = false
		after := cl.ensureAfterUnlock()
		after.loadChanged = append(after.loadChanged, reg.id)
	}
}

// unlock releases mu. It then reports changes of load to the cluster, and answers or returns the queued calls that could not be
// written. via is the connection on which the current message arrived, or nil.
func (cl *calleeSide) unlock(via *backlog.Via) {
	after := cl.afterUnlock.take()
	cl.mu.Unlock()
	cl.finishDeferred(via, after)
}

// finishDeferred does the work that has waited until mu was released.
func (cl *calleeSide) finishDeferred(via *backlog.Via, after afterUnlock) {
	for _, id := range after.loadChanged {
		cl.dealer.realm.Ended(via, id, cl.session.ID)
	}
	for _, failed := range after.failedDeliveries {
		cl.refuseDelivery(failed.call.delivery.Caller, failed.err)
		failed.call.memory.release()
	}
	for _, q := range after.abandoned {
		cl.returnQueue(q)
	}
}

// failedDelivery is a queued call that this callee can never accept.
type failedDelivery struct {
	call *queuedCall
	err  error
}
