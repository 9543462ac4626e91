package calls

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/internal/peer"
	"github.com/wamp-operator/wamp-operator/router/cluster/internal/wire"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/base/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/base/flaw"
	"github.com/wamp-operator/wamp-operator/router/internal/shared/waiting"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// allQueues has the waiting calls of this router.
type allQueues struct {
	byRealm sync.Map // *realmQueues
	// ids has the id of every waiting.Queue, and queueCount is its size. They tell a new call whether
	// others wait, without the lock of a realm. While none waits, that costs one atomic load.
	ids        registry.Shards[wamp.ID, struct{}]
	queueCount atomic.Int64
	// byNumber has every call in stateQueued that was copied, for Realm.Cancel.
	byNumber registry.Shards[uint64, *waitState]
	// holdBegan is Config.CallHeld.
	holdBegan func()
	// afterStep is called after each step, if a test sets it.
	afterStep func(*waiting.Machine)
}

// realmQueues drives the waiting.Machine of one realm, and is its waiting.Router. Calls of procedures without
// a queue do not take its lock.
//
// It has no goroutine. Whoever brings an input runs one step, which is bounded. What is left over
// continues from the timer. Link readers and control never wait for the lock: see post.
type realmQueues struct {
	x *Router

	mu      sync.Mutex
	machine *waiting.Machine
	via     *backlog.Via // of the goroutine that holds mu
	// armed is the deadline for which the timer is set, or zero.
	armed time.Time

	inboxMu sync.Mutex
	// inbox has the inputs that were posted. While it is not empty, a goroutine is on its way to lock.
	inbox    []func()
	hasInbox atomic.Bool
}

// queuesOf returns the queues of a realm, and creates them at the first use.
func (x *Router) queuesOf(realm string) *realmQueues {
	found, ok := x.queued.byRealm.Load(realm)
	if !ok {
		queues := &realmQueues{x: x}
		queues.machine = waiting.New(queues, x.self, x.table)
		found, _ = x.queued.byRealm.LoadOrStore(realm, queues)
	}
	return found.(*realmQueues)
}

// lock prepares the machine for inputs. Inputs that were posted come first.
func (queues *realmQueues) lock(via *backlog.Via) {
	queues.mu.Lock()
	queues.begin(via)
}

// tryLock is lock, but reports false instead of waiting.
func (queues *realmQueues) tryLock(via *backlog.Via) bool {
	if !queues.mu.TryLock() {
		return false
	}
	queues.begin(via)
	return true
}

func (queues *realmQueues) begin(via *backlog.Via) {
	queues.via = via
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

// unlock runs a step, and sets the timer for the next one.
func (queues *realmQueues) unlock() {
	queues.machine.Step()
	queues.arm()
	check := queues.x.queued.afterStep
	if check != nil {
		check(queues.machine)
	}
	queues.via = nil
	queues.mu.Unlock()
}

func (queues *realmQueues) arm() {
	deadline, needed := queues.machine.Deadline()
	if !needed || !queues.armed.IsZero() && !deadline.Before(queues.armed) {
		return
	}
	queues.armed = deadline
	queues.x.clock.AfterFunc(deadline.Sub(queues.machine.Now()), func() {
		queues.lock(nil)
		defer queues.unlock()
		if queues.armed.Equal(deadline) { // otherwise an earlier deadline has replaced it
			queues.armed = time.Time{}
			queues.machine.Wake(deadline)
		}
	})
}

// post passes an input to the machine later, in another goroutine. Inputs keep their order. To the machine
// the delay is like one on the link.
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

// offer passes an input to the machine at once if the lock is free, and posts it otherwise.
func (queues *realmQueues) offer(via *backlog.Via, input func()) {
	if !queues.tryLock(via) {
		queues.post(input)
		return
	}
	input()
	queues.unlock()
}

// othersWait reports whether a new call could overtake one that waits.
func (x *Router) othersWait(r *routing) bool {
	if x.queued.queueCount.Load() == 0 || flaw.Is(flaw.QueueBypass) {
		return false
	}
	if x.hasQueue(r.procedure) || r.order != nil && r.order.queued.Chained.Load() > 0 {
		return true
	}
	x.resolve(r)
	// An earlier call of a pattern may still be in the queue of its own URI.
	return r.pattern && (x.hasQueue(r.procedure) || r.order != nil && r.order.queued.Waiting.Load() > 0)
}

func (x *Router) hasQueue(procedure wamp.ID) bool {
	_, ok := x.queued.ids.Get(procedure)
	return ok
}

// wait puts a new call into its queue. If there is no memory for it, it returns what to wait for. That is
// never so for a call with must.
func (x *Router) wait(r routing) Waiter {
	queues := x.queuesOf(r.realm)
	queues.lock(r.via)
	defer queues.unlock()
	queues.machine.Add(queues.prepare(&r), r.called())
	lacks := r.flowLacksMemory()
	if lacks != nil {
		queues.machine.Remove(&r.wait.Call)
		return lacks
	}
	return queues.keep(&r)
}

// prepare makes a call ready for the machine. It may still refer to its message, so keep must follow.
func (queues *realmQueues) prepare(r *routing) *waiting.Call {
	if r.wait == nil {
		r.wait = queues.newWaitState(r)
	}
	if flaw.Is(flaw.LostPosition) {
		r.wait.Position = queues.x.last.Add(1)
	}
	r.state = stateQueued
	r.wait.Request = r
	r.wait.Size = r.size()
	// These belong to an earlier attempt.
	r.number = 0
	r.asks = false
	r.behind = ""
	r.role = nil
	r.lacks = nil
	return &r.wait.Call
}

// keep sends a call that was just added if it can be sent, and copies it otherwise.
func (queues *realmQueues) keep(r *routing) Waiter {
	queues.machine.Step()
	if r.state != stateQueued {
		return r.lacks
	}
	lacks := r.own()
	if lacks != nil {
		queues.machine.Remove(&r.wait.Call)
		return lacks
	}
	if queues.x.Displaced != nil {
		queues.x.Displaced(r.caller)
	}
	r.wait.cancelNumber = queues.x.last.Add(1)
	queues.x.queued.byNumber.Set(r.wait.cancelNumber, r.wait)
	r.caller.Sent(r.wait.cancelNumber)
	if !r.caller.Open() { // it was canceled with an earlier number
		queues.machine.Remove(&r.wait.Call)
	}
	return nil
}

// withWaiting calls f if the call with this number waits.
func (x *Router) withWaiting(number uint64, f func(*waitState)) {
	s, ok := x.queued.byNumber.Get(number)
	if !ok {
		return
	}
	s.queues.lock(nil)
	defer s.queues.unlock()
	if s.cancelNumber == number {
		f(s)
	}
}

// eachQueue calls f for each queue, under the lock.
func (queues *realmQueues) eachQueue(f func(*waiting.Queue)) {
	queues.mu.Lock()
	defer queues.mu.Unlock()
	for q := range queues.machine.Queues() {
		f(q)
	}
}

// listChanged wakes the calls that a change of a callee list concerns. It is called within a step of
// the control protocol, so it only schedules the work.
func (x *Router) listChanged(p *registry.Procedure) {
	x.wakeArbiters(p)
	if x.queued.queueCount.Load() == 0 {
		return
	}
	// A pattern with one active callee can also begin to serve when its instance or its service changes.
	created := p.Callees().Created() || p.Key.Match != registry.Exact && p.Callees().Held
	if !created && !x.hasQueue(p.ID) {
		return
	}
	queues := x.queuesOf(p.Key.Realm)
	now := x.clock.Now()
	queues.post(func() {
		if created {
			queues.machine.ProcedureCreated(p.Key)
		}
		queues.machine.CalleesChanged(p.Key, now)
	})
}

// Opened implements waiting.Router.
func (queues *realmQueues) Opened(q *waiting.Queue) wamp.ID {
	id := queues.x.table.Hold(q.Key)
	queues.x.queued.ids.Set(id, struct{}{})
	queues.x.queued.queueCount.Add(1)
	return id
}

// Closed implements waiting.Router.
func (queues *realmQueues) Closed(q *waiting.Queue) {
	queues.x.queued.ids.Delete(q.ID)
	queues.x.queued.queueCount.Add(-1)
	queues.x.table.Release(q.ID)
}

// HoldBegan implements waiting.Router.
func (queues *realmQueues) HoldBegan() {
	notify := queues.x.queued.holdBegan
	if notify != nil {
		notify()
	}
}

// Paused implements waiting.Router.
func (queues *realmQueues) Paused(p *registry.Procedure, list *registry.CalleeList, callee *registry.Entry) bool {
	return queues.x.paused(p, list, callee)
}

// TakesCallbacks implements waiting.Router.
func (queues *realmQueues) TakesCallbacks(list *registry.CalleeList, callee *registry.Entry) bool {
	return takesCallbacks(list, callee)
}

// Calling implements waiting.Router.
func (queues *realmQueues) Calling(callee *registry.Entry) bool {
	if callee.Handle == nil {
		return false
	}
	calls, _ := sessionOf(callee).OpenCalls()
	return calls > 0
}

// Ask implements waiting.Router.
func (queues *realmQueues) Ask(procedure wamp.ID, at *registry.Member, stamp uint64, t waiting.Ticket) waiting.Credit {
	return queues.x.sendTicket(queues.via, at, calleeKey{procedure, stamp}, t)
}

// LastSent implements waiting.Router.
func (queues *realmQueues) LastSent() uint64 { return queues.x.lastSent() }

// Recall implements waiting.Router.
func (queues *realmQueues) Recall(procedure wamp.ID, path waiting.Path, last uint64) bool {
	recall := wire.Recall{Procedure: wire.Procedure{ID: procedure}, Last: last, Origin: queues.x.self.Hash, To: path.To.Hash}
	return peer.Send(path.Through, nil, recall)
}

// LiftBars implements waiting.Router.
func (queues *realmQueues) LiftBars(procedure wamp.ID, last uint64) {
	queues.x.bars.Recall(queues.x.self.Hash, uint64(procedure), last)
}

// EachQueue calls f for each queue, under the lock of its realm.
func (x *Router) EachQueue(f func(*waiting.Queue)) {
	for _, queues := range x.queued.byRealm.Range {
		queues.(*realmQueues).eachQueue(f)
	}
}

// calleesChanged wakes the calls that a change of a callee list concerns. For the list of a service these are the
// calls of all its procedures, which are looked up outside of the control step.
func (x *Router) calleesChanged(p *registry.Procedure) {
	if !p.Key.IsService() {
		x.listChanged(p)
		return
	}
	x.clock.AfterFunc(0, func() {
		for _, id := range x.waitingProcedures() {
			follower, ok := x.table.Procedures.Get(id)
			if !ok {
				continue
			}
			service, _ := follower.Callees().Follows()
			if service == p.Key {
				x.listChanged(follower)
			}
		}
	})
}

// waitingProcedures returns the sorted ids of the procedures that have a queue or an arbiter here.
func (x *Router) waitingProcedures() (ids []wamp.ID) {
	if x.queued.queueCount.Load() > 0 {
		x.queued.ids.Each(func(id wamp.ID, _ struct{}) { ids = append(ids, id) })
	}
	if x.arbiters.count.Load() > 0 {
		x.arbiters.byKey.Each(func(key calleeKey, _ *arbiter) { ids = append(ids, key.procedure) })
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

// EachQueueOf calls f for each queue of a realm, under its lock.
func (x *Router) EachQueueOf(realm string, f func(*waiting.Queue)) { x.queuesOf(realm).eachQueue(f) }
