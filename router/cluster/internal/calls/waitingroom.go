package calls

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/internal/peer"
	"github.com/wamp-operator/wamp-operator/router/cluster/internal/wire"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/flaw"
	"github.com/wamp-operator/wamp-operator/router/internal/waiting"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// waitingRooms has the waiting calls of this router.
type waitingRooms struct {
	byRealm sync.Map // *waitingRoom
	// queues has the id of every waiting.Queue, and queueCount is its size. They tell a new call whether
	// others wait, without the lock of a room. While none waits, that costs one atomic load.
	queues     registry.Shards[wamp.ID, struct{}]
	queueCount atomic.Int64
	// byNumber has every call in stateQueued that was copied, for Realm.Cancel.
	byNumber registry.Shards[uint64, *waitState]
	// held is Config.CallHeld.
	held func()
	// afterStep is called after each step, if a test sets it.
	afterStep func(*waiting.Machine)
}

// waitingRoom drives the waiting.Machine of one realm, and is its waiting.Router. Calls of procedures without
// a queue do not enter it.
//
// The room has no goroutine. Whoever brings an input runs one step, which is bounded. What is left over
// continues from the timer. Link readers and control never wait for the lock: see post.
type waitingRoom struct {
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

func (x *Router) room(realm string) *waitingRoom {
	found, ok := x.rooms.byRealm.Load(realm)
	if !ok {
		w := &waitingRoom{x: x}
		w.machine = waiting.New(w, x.self, x.table)
		found, _ = x.rooms.byRealm.LoadOrStore(realm, w)
	}
	return found.(*waitingRoom)
}

// lock prepares the machine for inputs. Inputs that were posted come first.
func (w *waitingRoom) lock(via *backlog.Via) {
	w.mu.Lock()
	w.begin(via)
}

// tryLock is lock, but reports false instead of waiting.
func (w *waitingRoom) tryLock(via *backlog.Via) bool {
	if !w.mu.TryLock() {
		return false
	}
	w.begin(via)
	return true
}

func (w *waitingRoom) begin(via *backlog.Via) {
	w.via = via
	w.machine.SetTime(w.x.clock.Now())
	if !w.hasInbox.Load() {
		return
	}
	w.inboxMu.Lock()
	inputs := w.inbox
	w.inbox = nil
	w.hasInbox.Store(false)
	w.inboxMu.Unlock()
	for _, input := range inputs {
		input()
	}
}

// unlock runs a step, and sets the timer for the next one.
func (w *waitingRoom) unlock() {
	w.machine.Step()
	w.arm()
	check := w.x.rooms.afterStep
	if check != nil {
		check(w.machine)
	}
	w.via = nil
	w.mu.Unlock()
}

func (w *waitingRoom) arm() {
	deadline, needed := w.machine.Deadline()
	if !needed || !w.armed.IsZero() && !deadline.Before(w.armed) {
		return
	}
	w.armed = deadline
	w.x.clock.AfterFunc(deadline.Sub(w.machine.Now()), func() {
		w.lock(nil)
		defer w.unlock()
		if w.armed.Equal(deadline) { // otherwise an earlier deadline has replaced it
			w.armed = time.Time{}
			w.machine.Wake(deadline)
		}
	})
}

// post passes an input to the machine later, in another goroutine. Inputs keep their order. To the machine
// the delay is like one on the link.
func (w *waitingRoom) post(input func()) {
	w.inboxMu.Lock()
	w.inbox = append(w.inbox, input)
	first := !w.hasInbox.Swap(true)
	w.inboxMu.Unlock()
	if first {
		w.x.clock.AfterFunc(0, func() {
			w.lock(nil)
			w.unlock()
		})
	}
}

// offer passes an input to the machine at once if the room is free, and posts it otherwise.
func (w *waitingRoom) offer(via *backlog.Via, input func()) {
	if !w.tryLock(via) {
		w.post(input)
		return
	}
	input()
	w.unlock()
}

// othersWait reports whether a new call could overtake one that waits.
func (x *Router) othersWait(r *routing) bool {
	if x.rooms.queueCount.Load() == 0 || flaw.Is(flaw.QueueBypass) {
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
	_, ok := x.rooms.queues.Get(procedure)
	return ok
}

// wait puts a new call into its queue. If there is no memory for it, it returns what to wait for. That is
// never so for a call with must.
func (x *Router) wait(r routing) Waiter {
	w := x.room(r.realm)
	w.lock(r.via)
	defer w.unlock()
	w.machine.Add(w.prepare(&r), r.called())
	return w.keep(&r)
}

// prepare makes a call ready for the machine. It may still refer to its message, so keep must follow.
func (w *waitingRoom) prepare(r *routing) *waiting.Call {
	if r.wait == nil {
		r.wait = w.newWaitState(r)
	}
	if flaw.Is(flaw.LostPosition) {
		r.wait.Number = w.x.last.Add(1)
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
func (w *waitingRoom) keep(r *routing) Waiter {
	w.machine.Step()
	if r.state != stateQueued {
		return r.lacks
	}
	lacks := r.own()
	if lacks != nil {
		w.machine.Remove(&r.wait.Call)
		return lacks
	}
	if w.x.Displaced != nil {
		w.x.Displaced(r.caller)
	}
	r.wait.number = w.x.last.Add(1)
	w.x.rooms.byNumber.Set(r.wait.number, r.wait)
	r.caller.Sent(r.wait.number)
	if !r.caller.Open() { // it was canceled with an earlier number
		w.machine.Remove(&r.wait.Call)
	}
	return nil
}

// withWaiting calls f if the call with this number waits.
func (x *Router) withWaiting(number uint64, f func(*waitState)) {
	s, ok := x.rooms.byNumber.Get(number)
	if !ok {
		return
	}
	s.room.lock(nil)
	defer s.room.unlock()
	if s.number == number {
		f(s)
	}
}

// eachQueue calls f for each queue of the room, under its lock.
func (w *waitingRoom) eachQueue(f func(*waiting.Queue)) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for q := range w.machine.Queues() {
		f(q)
	}
}

// listChanged wakes the calls that a change of a callee list concerns. It is called within a step of
// the control protocol, so it only schedules the work.
func (x *Router) listChanged(p *registry.Procedure) {
	x.wakeArbiters(p)
	if x.rooms.queueCount.Load() == 0 {
		return
	}
	// A pattern with one active callee can also begin to serve when its instance or its service changes.
	created := p.Callees().Created() || p.Key.Match != registry.Exact && p.Callees().Held
	if !created && !x.hasQueue(p.ID) {
		return
	}
	w := x.room(p.Key.Realm)
	w.post(func() {
		if created {
			w.machine.ProcedureCreated(p.Key)
		}
		w.machine.CalleesChanged(p.Key)
	})
}

// Opened implements waiting.Router.
func (w *waitingRoom) Opened(q *waiting.Queue) wamp.ID {
	id := w.x.table.Hold(q.Key)
	w.x.rooms.queues.Set(id, struct{}{})
	w.x.rooms.queueCount.Add(1)
	return id
}

// Closed implements waiting.Router.
func (w *waitingRoom) Closed(q *waiting.Queue) {
	w.x.rooms.queues.Delete(q.ID)
	w.x.rooms.queueCount.Add(-1)
	w.x.table.Release(q.ID)
}

// Held implements waiting.Router.
func (w *waitingRoom) Held() {
	held := w.x.rooms.held
	if held != nil {
		held()
	}
}

// Paused implements waiting.Router.
func (w *waitingRoom) Paused(p *registry.Procedure, list *registry.CalleeList, callee *registry.Entry) bool {
	return w.x.paused(p, list, callee)
}

// TakesCallbacks implements waiting.Router.
func (w *waitingRoom) TakesCallbacks(list *registry.CalleeList, callee *registry.Entry) bool {
	return takesCallbacks(list, callee)
}

// Calling implements waiting.Router.
func (w *waitingRoom) Calling(callee *registry.Entry) bool {
	if callee.Handle == nil {
		return false
	}
	calls, _ := sessionOf(callee).OpenCalls()
	return calls > 0
}

// Ask implements waiting.Router.
func (w *waitingRoom) Ask(procedure wamp.ID, at *registry.Member, stamp uint64, t waiting.Ticket) waiting.Credit {
	return w.x.sendTicket(w.via, at, calleeKey{procedure, stamp}, t)
}

// LastSent implements waiting.Router.
func (w *waitingRoom) LastSent() uint64 { return w.x.lastSent() }

// Recall implements waiting.Router.
func (w *waitingRoom) Recall(procedure wamp.ID, path waiting.Path, last uint64) bool {
	recall := wire.Recall{Procedure: wire.Procedure{ID: procedure}, Last: last, Origin: w.x.self.Hash, To: path.To.Hash}
	return peer.Send(path.Through, nil, recall)
}

// LiftBars implements waiting.Router.
func (w *waitingRoom) LiftBars(procedure wamp.ID, last uint64) {
	w.x.bars.Recall(w.x.self.Hash, uint64(procedure), last)
}

// EachQueue calls f for each queue, under the lock of its realm.
func (x *Router) EachQueue(f func(*waiting.Queue)) {
	for _, w := range x.rooms.byRealm.Range {
		w.(*waitingRoom).eachQueue(f)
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
	if x.rooms.queueCount.Load() > 0 {
		x.rooms.queues.Each(func(id wamp.ID, _ struct{}) { ids = append(ids, id) })
	}
	if x.arbiters.count.Load() > 0 {
		x.arbiters.byKey.Each(func(key calleeKey, _ *arbiter) { ids = append(ids, key.procedure) })
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

// EachQueueOf calls f for each queue of a realm, under its lock.
func (x *Router) EachQueueOf(realm string, f func(*waiting.Queue)) { x.room(realm).eachQueue(f) }
