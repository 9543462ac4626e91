package calls

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/waiting"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/wire"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// allQueues holds this router's waiting calls, for all realms.
type allQueues struct {
	byRealm sync.Map // maps a realm's name to its *realmQueues
	// ids holds the procedure id of every waiting.Queue, and queueCount is their number. A new call uses them to check for
	// waiting calls without locking the realm. While no call waits, that costs one atomic load.
	ids        registry.Shards[wamp.ID, struct{}]
	queueCount atomic.Int64
	// byNumber maps a call number to its queued call, for Realm.Cancel. A call is added once its content has been copied out
	// of the message's buffer.
	byNumber registry.Shards[uint64, *waitState]
	// holdBegan is called when the first call of a URI begins to wait for a callee to register; it is
	// cluster.Config.CallHeld.
	holdBegan func()
	// afterStep is a test hook, called each time a realm's waiting calls have been processed. It may be nil.
	afterStep func(*waiting.Machine)
}

// realmQueues holds the waiting calls of one realm. It supplies their state machine, waiting.Machine, with a mutex, a timer
// and access to the router. Calls of procedures without a queue do not take the mutex.
//
// realmQueues has no goroutine. The goroutine that changes the queues does a bounded amount of the resulting work, and a
// timer continues the rest. Link readers and registry updates never wait for the mutex: see post.
type realmQueues struct {
	x *Router

	mu         sync.Mutex
	machine    *waiting.Machine
	writeBatch *backlog.Via // batches the writes of the goroutine that holds mu; may be nil
	// timerDeadline is the deadline for which the timer is set, or zero.
	timerDeadline time.Time

	inboxMu sync.Mutex
	// inbox holds the changes to the queues that were deferred to avoid waiting for mu. While it is not empty, a goroutine
	// is scheduled to lock mu and apply them.
	inbox    []func()
	hasInbox atomic.Bool
}

// queuesOf returns the queues of a realm, and creates them at the first use.
func (rt *Router) queuesOf(realm string) *realmQueues {
	found, ok := rt.queued.byRealm.Load(realm)
	if !ok {
		queues := &realmQueues{x: rt}
		queues.machine = waiting.New(queues, rt.self, rt.table)
		found, _ = rt.queued.byRealm.LoadOrStore(realm, queues)
	}
	return found.(*realmQueues)
}

// lock locks the realm's queues, updates their current time, and applies the changes that other goroutines have deferred.
func (queues *realmQueues) lock(via *backlog.Via) {
	queues.mu.Lock()
	queues.afterLock(via)
}

// tryLock locks the realm's queues and applies any deferred changes, or returns false at once if they are locked.
func (queues *realmQueues) tryLock(via *backlog.Via) bool {
	if !queues.mu.TryLock() {
		return false
	}
	queues.afterLock(via)
	return true
}

func (queues *realmQueues) afterLock(via *backlog.Via) {
	queues.writeBatch = via
	queues.machine.SetTime(queues.x.clock.Now())
	if !queues.hasInbox.Load() {
		return
	}
	queues.inboxMu.Lock()
	inputs := queues.inbox
	queues.inbox = nil
	queues.hasInbox.Store(false)
	queues.inboxMu.Unlock()
	for _, input := range inputs {
		input()
	}
}

// unlock processes a bounded batch of waiting calls, sets the timer for further work, and unlocks the realm's queues.
func (queues *realmQueues) unlock() {
	queues.machine.Step()
	queues.armTimer()
	check := queues.x.queued.afterStep
	if check != nil {
		check(queues.machine)
	}
	queues.writeBatch = nil
	queues.mu.Unlock()
}

func (queues *realmQueues) armTimer() {
	deadline, needed := queues.machine.Deadline()
	if !needed || !queues.timerDeadline.IsZero() && !deadline.Before(queues.timerDeadline) {
		return
	}
	queues.timerDeadline = deadline
	queues.x.clock.AfterFunc(deadline.Sub(queues.machine.Now()), func() {
		queues.lock(nil)
		defer queues.unlock()
		if queues.timerDeadline.Equal(deadline) { // otherwise a timer with an earlier deadline has replaced this one
			queues.timerDeadline = time.Time{}
			queues.machine.Wake(deadline)
		}
	})
}

// post runs input later on another goroutine, with the realm's queues locked. Posted functions keep their order, so to the
// queues the delay looks like network latency.
func (queues *realmQueues) post(input func()) {
	queues.inboxMu.Lock()
	queues.inbox = append(queues.inbox, input)
	first := !queues.hasInbox.Swap(true)
	queues.inboxMu.Unlock()
	if first {
		queues.x.clock.AfterFunc(0, func() {
			queues.lock(nil)
			queues.unlock()
		})
	}
}

// runOrPost runs the function input at once with the realm's queues locked, if the mutex is free. Otherwise it runs input
// later on another goroutine.
func (queues *realmQueues) runOrPost(via *backlog.Via, input func()) {
	if !queues.tryLock(via) {
		queues.post(input)
		return
	}
	input()
	queues.unlock()
}

// couldOvertakeQueued reports whether sending the new call r at once could overtake a queued call.
func (rt *Router) couldOvertakeQueued(r *routing) bool {
	if rt.queued.queueCount.Load() == 0 {
		return false
	}
	if rt.hasQueue(r.procedure) || r.order != nil && r.order.queued.BlockingLaterCalls.Load() > 0 {
		return true
	}
	rt.resolve(r)
	// The call matches a pattern registration. An earlier call that matches the same pattern may still wait in the queue of
	// the URI that it called, so any waiting call of the session counts.
	return r.pattern && (rt.hasQueue(r.procedure) || r.order != nil && r.order.queued.Waiting.Load() > 0)
}

func (rt *Router) hasQueue(procedure wamp.ID) bool {
	_, ok := rt.queued.ids.Get(procedure)
	return ok
}

// enqueue puts a new call into its queue. If there is no memory for the call, it returns a Waiter instead, which never happens
// if r.mayExceedBudget is set.
func (rt *Router) enqueue(r routing) Waiter {
	queues := rt.queuesOf(r.realm)
	queues.lock(r.writeBatch)
	defer queues.unlock()
	queues.machine.Add(queues.prepare(&r), r.calledKey())
	lacks := r.flowLacksMemory()
	if lacks != nil {
		queues.machine.Remove(&r.wait.Call)
		return lacks
	}
	return queues.sendOrCopy(&r)
}

// prepare marks r as queued, and returns the waiting.Call to add to a queue. r may still refer to the memory of its message,
// so sendOrCopy must be called afterwards.
func (queues *realmQueues) prepare(r *routing) *waiting.Call {
	if r.wait == nil {
		r.wait = queues.newWaitState(r)
	}
	r.state = stateQueued
	r.wait.Request = r
	r.wait.Size = r.size()
	// Reset the fields left over from an earlier attempt to send the call.
	r.number = 0
	r.calleeUnknown = false
	r.waitFor = ""
	r.role = nil
	r.memoryWaiter = nil
	return &r.wait.Call
}

// sendOrCopy tries to send the call r, which was just queued, and copies its content if it has to wait. If memory is short, it
// dequeues r and returns a Waiter.
func (queues *realmQueues) sendOrCopy(r *routing) Waiter {
	queues.machine.Step()
	if r.state != stateQueued {
		return r.memoryWaiter
	}
	lacks := r.copyContent()
	if lacks != nil {
		queues.machine.Remove(&r.wait.Call)
		return lacks
	}
	if queues.x.OnQueued != nil {
		queues.x.OnQueued(r.caller)
	}
	r.wait.cancelNumber = queues.x.lastNumber.Add(1)
	queues.x.queued.byNumber.Set(r.wait.cancelNumber, r.wait)
	r.caller.Sent(r.wait.cancelNumber)
	if !r.caller.Open() { // the call was canceled before it could be found under cancelNumber
		queues.machine.Remove(&r.wait.Call)
	}
	return nil
}

// withQueuedCall calls f, with the realm's queues locked, if the call with this number is queued.
func (rt *Router) withQueuedCall(number uint64, f func(*waitState)) {
	s, ok := rt.queued.byNumber.Get(number)
	if !ok {
		return
	}
	s.queues.lock(nil)
	defer s.queues.unlock()
	if s.cancelNumber == number {
		f(s)
	}
}

// eachQueue calls f for each of the realm's queues, with queues.mu held.
func (queues *realmQueues) eachQueue(f func(*waiting.Queue)) {
	queues.mu.Lock()
	defer queues.mu.Unlock()
	for q := range queues.machine.Queues() {
		f(q)
	}
}

// listChanged wakes the waiting calls that a change of p's callees affects. It is called while package control updates the
// registry, so it only schedules the work.
func (rt *Router) listChanged(p *registry.Procedure) {
	rt.wakeArbiters(p)
	if rt.queued.queueCount.Load() == 0 {
		return
	}
	// Treat a pattern registration with an elected callee as newly created after every change. It can begin to accept
	// waiting calls just because its active instance or its service has changed.
	created := p.Callees().Created() || p.Key.Match != wamp.Exact && p.Callees().Held
	if !created && !rt.hasQueue(p.ID) {
		return
	}
	queues := rt.queuesOf(p.Key.Realm)
	now := rt.clock.Now()
	queues.post(func() {
		if created {
			queues.machine.ProcedureCreated(p.Key)
		}
		queues.machine.CalleesChanged(p.Key, now)
	})
}

// QueueOpened reserves and returns the procedure ID of a new queue, and makes new calls of that procedure enter the queue. It
// implements waiting.Router.
func (queues *realmQueues) QueueOpened(q *waiting.Queue) wamp.ID {
	id := queues.x.table.Hold(q.Key)
	queues.x.queued.ids.Set(id, struct{}{})
	queues.x.queued.queueCount.Add(1)
	return id
}

// QueueClosed releases the procedure ID of a removed queue, and lets new calls be sent at once again. It implements
// waiting.Router.
func (queues *realmQueues) QueueClosed(q *waiting.Queue) {
	queues.x.queued.ids.Delete(q.ID)
	queues.x.queued.queueCount.Add(-1)
	queues.x.table.Release(q.ID)
}

// HoldBegan reports to the configured callback, if any, that a call has begun to wait for a callee to register. It
// implements waiting.Router.
func (queues *realmQueues) HoldBegan() {
	notify := queues.x.queued.holdBegan
	if notify != nil {
		notify()
	}
}

// Paused reports whether calls for callee must wait although it is registered, as during a handover. It implements
// waiting.Router.
func (queues *realmQueues) Paused(p *registry.Procedure, list *registry.CalleeList, callee *registry.Entry) bool {
	return queues.x.pausedOrUnbacked(p, list, callee)
}

// TakesOwnCalls reports whether callee may get the calls that its own session makes: it is not paused, or is finishing its
// open invocations before a handover. It implements waiting.Router.
func (queues *realmQueues) TakesOwnCalls(p *registry.Procedure, list *registry.CalleeList, callee *registry.Entry) bool {
	return !queues.x.pausedOrUnbacked(p, list, callee) || finishing(list, callee)
}

// TakesCallbacks reports whether callee is finishing its open invocations, and meanwhile still accepts nested calls that
// their handlers may have caused. It implements waiting.Router.
func (queues *realmQueues) TakesCallbacks(list *registry.CalleeList, callee *registry.Entry) bool {
	return takesCallbacks(list, callee)
}

// HasOutgoingCalls reports whether callee is connected to this router and has open calls as a caller. It implements waiting.Router.
func (queues *realmQueues) HasOutgoingCalls(callee *registry.Entry) bool {
	if callee.Handle == nil {
		return false
	}
	calls, _ := CalleeOf(callee).OpenCalls()
	return calls > 0
}

// RequestCredit asks a callee's router for permission to send waiting calls. The parameter at is that router, and stamp
// identifies the callee. It implements waiting.Router.
func (queues *realmQueues) RequestCredit(procedure wamp.ID, at *registry.Member, stamp uint64, t waiting.CreditRequest) waiting.Credit {
	return queues.x.sendCreditRequest(queues.writeBatch, at, calleeKey{procedure, stamp}, t)
}

// LastSent returns a call number above those of all calls in flight, and below those of later calls. It implements
// waiting.Router.
func (queues *realmQueues) LastSent() uint64 { return queues.x.lastSent() }

// SendProbe sends a probe behind the calls in flight on path, and returns false if there is no link. The answer will show that
// those calls were delivered or sent back. It implements waiting.Router.
func (queues *realmQueues) SendProbe(procedure wamp.ID, path waiting.Path, last uint64) bool {
	recall := wire.PathProbe{Procedure: wire.Procedure{ID: procedure}, LastCall: last, Origin: queues.x.self.Hash, To: path.To.Hash}
	return wire.Send(path.Through, nil, recall)
}

// AcceptCallsAfter makes this router accept its own calls of procedure again, if their numbers are greater than last. It has
// been refusing them so that they do not overtake a refused call. It implements waiting.Router.
func (queues *realmQueues) AcceptCallsAfter(procedure wamp.ID, last uint64) {
	queues.x.orderGuard.AcceptAfter(queues.x.self.Hash, uint64(procedure), last)
}

// EachQueue calls f for each queue, under the lock of its realm.
func (rt *Router) EachQueue(f func(*waiting.Queue)) {
	for _, queues := range rt.queued.byRealm.Range {
		queues.(*realmQueues).eachQueue(f)
	}
}

// calleesChanged wakes the waiting calls that a change of p's callees affects. If p lists the instances of a service, it
// wakes the calls of all the service's procedures. It looks those up asynchronously, outside of the registry update.
func (rt *Router) calleesChanged(p *registry.Procedure) {
	if !p.Key.IsService() {
		rt.listChanged(p)
		return
	}
	rt.clock.AfterFunc(0, func() {
		for _, id := range rt.waitingProcedures() {
			follower, ok := rt.table.Procedures.Get(id)
			if !ok {
				continue
			}
			service, _ := follower.Callees().Follows()
			if service == p.Key {
				rt.listChanged(follower)
			}
		}
	})
}

// waitingProcedures returns the sorted ids of the procedures for which calls wait, either in a local queue or for a local
// callee.
func (rt *Router) waitingProcedures() (ids []wamp.ID) {
	if rt.queued.queueCount.Load() > 0 {
		rt.queued.ids.Each(func(id wamp.ID, _ struct{}) { ids = append(ids, id) })
	}
	if rt.arbiters.count.Load() > 0 {
		rt.arbiters.byKey.Each(func(key calleeKey, _ *arbiter) { ids = append(ids, key.procedure) })
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

// EachQueueOf calls f for each queue of a realm, under its lock.
func (rt *Router) EachQueueOf(realm string, f func(*waiting.Queue)) { rt.queuesOf(realm).eachQueue(f) }
