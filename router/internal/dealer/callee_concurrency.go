package dealer

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A registration may have a concurrency limit: the number of invocations that may be open at a time
// (REGISTER.Options.concurrency or the declared limit, whichever is lower). Calls beyond the limit wait at their callers'
// routers.
//
// A registration's own queue holds calls that were accepted but cannot be written yet: before REGISTERED, or while an
// earlier call of the same caller is in transit.
const (
	maxQueued       = 1000     // calls in one registration's queue
	maxQueuedBytes  = 16 << 20 // total size of one registration's queue
	maxQueuedChunks = 1000     // queued messages of one progressive call
)

// queuedCall is a call in a registration's queue. For a progressive call, it includes the later messages that have arrived.
type queuedCall struct {
	delivery calls.Delivery // a copy, with the payload still in the caller's serialization
	chunks   []callChunk
	memory   reservation
	// role is the caller's role, and rules are the realm's permissions at the time when the call was queued; see
	// recheckQueued.
	role  string
	rules *auth.Realm
	// outOfOrder is true while the call is held back because an earlier call of the same caller has not arrived; see
	// calls.Delivery.
	outOfOrder bool
	// awaitsTurn is true while the call, or one that has arrived before it, waits for REGISTERED; see registerBurst.
	awaitsTurn bool
	since      time.Time // when the call was queued; zero if tracing is off
}

func (c *queuedCall) size() int {
	n := len(c.delivery.Details.Raw) + c.delivery.Payload.Size()
	for _, more := range c.chunks {
		n += more.payload.Size()
	}
	return n
}

// SetConcurrency sets the declared concurrency limits by registration id. When it reports a change,
// call ApplyDeclared for every session of the realm.
func (d *Dealer) SetConcurrency(declared map[wamp.ID]int) (changed bool) {
	before := d.concurrency.Load()
	if before != nil && maps.Equal(*before, declared) || before == nil && len(declared) == 0 {
		return false
	}
	d.concurrency.Store(&declared)
	return true
}

// concurrencyLimit returns the lower of a registration's declared concurrency limit and the limit that its callee asked for.
// 0 means no limit.
func (d *Dealer) concurrencyLimit(id wamp.ID, asked int) int {
	declared := d.concurrency.Load()
	if declared == nil {
		return asked
	}
	most := (*declared)[id]
	if most == 0 || asked > 0 && asked < most {
		return asked
	}
	return most
}

// ApplyDeclared applies the current settings of the declared procedures to the session's registrations. If a concurrency
// limit is lowered, open invocations continue. If it is raised, queued calls are written.
func (cl *calleeSide) ApplyDeclared() {
	cl.mu.Lock()
	for _, reg := range cl.registrations {
		cl.applyDeclaration(reg)
		cl.reportActivity(reg)
		cl.dispatch(reg)
		cl.noteLoadChange(reg)
	}
	cl.unlock(nil)
}

// applyDeclaration updates the limits and counters of reg from its WampProcedure or WampService. Called with mu held.
func (cl *calleeSide) applyDeclaration(reg *registration) {
	reg.declarationID = cl.dealer.declaredID(reg)
	reg.limit = cl.dealer.concurrencyLimit(reg.declarationID, reg.requestedLimit)
	reg.setOverloadSettings(cl, cl.dealer.realm.Pool(reg.match, reg.uri))
	reg.updateServedCounts(cl.dealer, reg.declarationID)
	reg.trafficCounts = cl.trafficEntryCounts(reg.declarationID)
}

// busy reports whether the concurrency limit is reached.
func (r *registration) busy() bool { return r.limit > 0 && r.open >= r.limit }

// enqueue appends a copy of d to the queue of reg. It fails if the queue is full or there is no memory. Called with mu held.
func (cl *calleeSide) enqueue(reg *registration, d *calls.Delivery) error {
	size := d.Payload.Size() + len(d.Details.Raw)
	if len(reg.queue) >= maxQueued || len(reg.queue) > 0 && reg.queuedBytes+size > maxQueuedBytes {
		return calls.ErrBusy
	}
	call := *d
	// A call that only waits for REGISTERED, or for an earlier call of its caller, is queued briefly. So its copy may exceed
	// the memory budget.
	call.Must = call.Must || !reg.confirmed || d.Early || cl.mustAwaitTurn(reg)
	reserved, err := cl.reserve(&call, size)
	if err != nil {
		return err
	}
	call.Must = true
	call.Park()
	w := &queuedCall{delivery: cloneDelivery(&call), memory: reserved, role: string(d.Role), rules: cl.session.Access.Load(), outOfOrder: d.Early}
	role := d.Caller.Role()
	if role != nil {
		w.role = string(role)
	}
	if cl.dealer.tracer != nil {
		w.since = time.Now()
	}
	if cl.mustAwaitTurn(reg) && !d.Early {
		cl.awaitTurn(reg, w)
	}
	reg.queue = append(reg.queue, w)
	cl.countQueued(reg, 1, w.size())
	return nil
}

// countQueued updates the totals when calls enter or leave the queue of reg, and wakes the goroutines that wait for room in
// it. Called with mu held.
func (cl *calleeSide) countQueued(reg *registration, calls, bytes int) {
	reg.queuedBytes += bytes
	reg.instance.add(calls)
	cl.queuedCalls += int32(calls)
	cl.dealer.counts.queued.Add(int64(calls))
	if (calls < 0 || bytes < 0) && cl.queueShrunk != nil {
		close(cl.queueShrunk)
		cl.queueShrunk = nil
	}
}

// dispatch sends queued calls to the callee as far as the concurrency limit allows. Calls that cannot be sent are answered or
// returned later, when calleeSide.unlock releases mu. Called with mu held.
func (cl *calleeSide) dispatch(reg *registration) {
	// If the session has ended, Leave returns its queued calls to the cluster.
	for reg.confirmed && !reg.busy() && cl.session.Open() {
		w := reg.popWritableCall()
		if w == nil {
			break
		}
		cl.countQueued(reg, -1, -w.size())
		if !w.delivery.Caller.Open() {
			w.memory.release()
			continue
		}
		err := cl.recheckQueued(w)
		if !w.since.IsZero() {
			_, parent := traceOf(w.delivery.Details)
			cl.dealer.tracerFor(w.delivery.Details).Queued(parent, cl.dealer.name, calledURI(reg, &w.delivery), w.since)
		}
		if err == nil {
			err = cl.invokeQueued(reg, &w.delivery)
		}
		if err == nil {
			err = cl.invokeQueuedChunks(w)
		}
		switch {
		case err == nil:
			w.memory.release()
		case isRefusal(err):
			after := cl.ensureAfterUnlock()
			after.failedDeliveries = append(after.failedDeliveries, failedDelivery{w, err})
		default:
			cl.abandonQueue(reg, w, err)
		}
	}
}

// invokeQueued converts a queued call to the callee's serialization, and writes its INVOCATION. Calls are not converted
// before they are queued, since they could become too large to send back to the caller's router. Called with mu held.
func (cl *calleeSide) invokeQueued(reg *registration, d *calls.Delivery) error {
	payload, err := cl.session.Convert(d.Payload)
	if err != nil {
		return err
	}
	return cl.invoke(reg, d, payload)
}

// invokeQueuedChunks writes an INVOCATION for each later message of a progressive call that was queued. Called with mu held.
func (cl *calleeSide) invokeQueuedChunks(w *queuedCall) error {
	for _, more := range w.chunks {
		id, inv := cl.findInvocation(w.delivery.Caller)
		err := cl.invokeNext(id, inv, more.payload, more.flags)
		if err == nil {
			continue
		}
		if isRefusal(err) { // the callee will never get the rest of the call
			cl.interruptEndedCall(id, inv, wamp.ErrCanceled)
		}
		return err
	}
	return nil
}

// popWritableCall removes and returns the first queued call that may be written, or returns nil.
func (r *registration) popWritableCall() *queuedCall {
	at := 0
	for at < len(r.queue) && r.queue[at].outOfOrder {
		at++
	}
	if at == len(r.queue) || r.queue[at].awaitsTurn {
		return nil
	}
	w := r.queue[at]
	if at == 0 {
		r.queue[0] = nil
		r.queue = r.queue[1:]
	} else {
		r.queue = slices.Delete(r.queue, at, at+1)
	}
	return w
}

// Release lets a queued call proceed that was held back until its caller's earlier calls had arrived. It implements
// calls.Callee.
func (cl *calleeSide) Release(registration wamp.ID, ticket uint64) (deferred func()) {
	cl.mu.Lock()
	reg := cl.registrations[registration]
	if reg != nil {
		for at, w := range reg.queue {
			if w.outOfOrder && w.delivery.Ticket == ticket {
				w.outOfOrder = false
				if cl.mustAwaitTurn(reg) || cl.wouldOvertakeBurst(reg) {
					cl.awaitTurn(reg, w)
				}
				// Move the call to the end of the queue, since its caller's earlier calls may be queued behind it.
				if !reg.confirmed || reg.busy() || w.awaitsTurn {
					reg.queue = append(slices.Delete(reg.queue, at, at+1), w)
				}
				cl.dispatch(reg)
				break
			}
		}
	}
	after := cl.afterUnlock.take()
	cl.mu.Unlock()
	// The cluster must be notified only if a queued call could not be written to the callee. Otherwise no call has ended.
	if len(after.failedDeliveries)+len(after.abandoned) == 0 {
		return nil
	}
	return func() { cl.finishDeferred(nil, after) }
}

// takeQueue empties the queue of a registration that ends, and returns its calls. Called with mu
// held.
func (cl *calleeSide) takeQueue(reg *registration) []*queuedCall {
	queue := reg.queue
	reg.queue = nil
	cl.countQueued(reg, -len(queue), -reg.queuedBytes)
	return queue
}

// dequeue removes a canceled call from its queue. It returns nil when the call is not queued.
// Called with mu held.
func (cl *calleeSide) dequeue(caller calls.Caller) *queuedCall {
	reg, at := cl.findQueued(caller)
	if reg == nil {
		return nil
	}
	w := reg.queue[at]
	reg.queue = append(reg.queue[:at:at], reg.queue[at+1:]...)
	cl.countQueued(reg, -1, -w.size())
	return w
}

// findQueued returns the registration and the index at which a call is queued, or nil. Called with
// mu held.
func (cl *calleeSide) findQueued(caller calls.Caller) (*registration, int) {
	if cl.queuedCalls == 0 {
		return nil, 0
	}
	for _, reg := range cl.registrations {
		for i, w := range reg.queue {
			if calls.SameCall(w.delivery.Caller, caller) {
				return reg, i
			}
		}
	}
	return nil, 0
}

// waitQueue waits while the call queue of any of the session's registrations is full.
func (cl *calleeSide) waitQueue(ctx context.Context) error {
	cl.mu.Lock()
	full := false
	for _, reg := range cl.registrations {
		full = full || len(reg.queue) >= maxQueued || reg.queuedBytes >= maxQueuedBytes
	}
	if !full {
		cl.mu.Unlock()
		return nil
	}
	if cl.queueShrunk == nil {
		cl.queueShrunk = make(chan struct{})
	}
	room := cl.queueShrunk
	cl.mu.Unlock()
	poll := time.NewTimer(queuePoll)
	defer poll.Stop()
	select {
	case <-room:
	case <-poll.C:
	case <-ctx.Done():
		return ctx.Err()
	}
	return nil
}

// Load returns the number of open and queued calls of a registration, and its concurrency limit, or 0 for no limit. It
// implements calls.Callee.
func (cl *calleeSide) Load(registration wamp.ID) (open, limit int) {
	cl.mu.Lock()
	defer cl.mu.Unlock()
	reg := cl.registrations[registration]
	if reg != nil {
		return reg.open + len(reg.queue), reg.limit
	}
	return 0, 0
}

// queuePoll is how long a call waits for room in a queue before it checks again.
const queuePoll = 100 * time.Millisecond

// cloneDelivery copies a delivery, so that it can be used after Deliver has returned.
func cloneDelivery(d *calls.Delivery) calls.Delivery {
	c := *d
	c.Via = nil
	c.Role = nil
	c.URI = strings.Clone(d.URI)
	c.Details = d.Details.Clone()
	c.Payload = d.Payload.Clone()
	c.Tried = slices.Clone(d.Tried)
	return c
}
