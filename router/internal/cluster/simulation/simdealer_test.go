package simulation

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/waiting"
	"github.com/wamp-operator/wamp-operator/router/internal/dealer"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// The routers of a simCluster run the real dealer and real sessions. These use the clock of package time and start
// goroutines, so a simulation runs in a bubble of testing/synctest. Three rules keep it deterministic:
//
//   - The clock of the bubble advances only in simBubble.advanceClock, while the simulation waits. So timers of the dealer
//     fire only there, and one at a time, because no two events have the same time.
//   - A goroutine that has to wait for the cluster or a connection waits in a simWaiter, which an event ends. The
//     simulation waits until that goroutine has blocked again.
//   - Actions whose order depends on goroutine scheduling or map iteration are queued as a simPost. They are sorted,
//     and run after the event.

// simBubble connects the clock and the goroutines of a bubble with a simNet.
type simBubble struct {
	net *simNet
	// ctx is canceled when the simulation ends.
	ctx context.Context
	// synced is the simNet time to which the clock of the bubble has advanced.
	synced time.Time
	// shown is the time of the bubble's clock after the last sync.
	shown time.Time

	// idle passes work to an idle goroutine of spawn.
	idle chan func()

	mu    sync.Mutex
	posts []simPost
	// resends holds the retries of lost calls. Timers without a delay queue them at any moment, so only sync runs them.
	resends []simPost
}

// simPost is an action that a dealer has requested. Posts are sorted by order, and ties run in the order of posting.
type simPost struct {
	order uint64
	do    func()
}

// maxClockLag bounds how late a timer of the dealer fires.
const maxClockLag = 4 * time.Millisecond

func (b *simBubble) post(list *[]simPost, order uint64, do func()) {
	b.mu.Lock()
	defer b.mu.Unlock()
	*list = append(*list, simPost{order, do})
}

// spawn runs f in another goroutine. Goroutines are used again, because growing a new stack costs more than a call.
func (b *simBubble) spawn(f func()) {
	select {
	case b.idle <- f:
		return
	default:
	}
	go func() {
		for {
			f()
			select {
			case f = <-b.idle:
			case <-b.ctx.Done():
				return
			}
		}
	}()
}

// advanceClock advances the clock of the bubble to that of the net. It must precede each event that can set a timer of the
// dealer. It does nothing in a net without dealers.
func (b *simBubble) advanceClock() {
	if b == nil {
		return
	}
	if !time.Now().Equal(b.shown) {
		b.net.fail("the dealer has slept in the goroutine of the simulation")
	}
	time.Sleep(b.net.now.Sub(b.synced))
	synctest.Wait()
	b.synced = b.net.now
	b.shown = time.Now()
	b.flush()
	b.runPosts(&b.resends)
	b.flush() // deliver the messages that the resent calls have caused, before the event continues
}

// afterEvent runs the actions that the dealers have posted.
func (b *simBubble) afterEvent() {
	if b.net.now.Sub(b.synced) > maxClockLag {
		b.advanceClock()
	}
	b.flush()
}

func (b *simBubble) flush() {
	for b.runPosts(&b.posts) {
	}
}

// runPosts runs and removes the posts of a list, and reports whether there were any.
func (b *simBubble) runPosts(list *[]simPost) bool {
	b.mu.Lock()
	posts := *list
	*list = nil
	b.mu.Unlock()
	slices.SortStableFunc(posts, func(x, y simPost) int { return cmp.Compare(x.order, y.order) })
	for _, p := range posts {
		p.do()
	}
	return len(posts) > 0
}

// simWaiter replaces a Waiter of the cluster or of a connection. It ends after a pause, and the dealer then tries again.
type simWaiter struct {
	node  *simNode
	pause time.Duration
}

// WaitRoom implements calls.Waiter.
func (w simWaiter) WaitRoom(ctx context.Context) error {
	bubble := w.node.net.bubble
	over := make(chan struct{})
	w.node.later(w.pause, func() {
		bubble.advanceClock()
		close(over)
		synctest.Wait()
	})
	select {
	case <-over:
	case <-bubble.ctx.Done():
		return bubble.ctx.Err()
	}
	return ctx.Err()
}

// simRealm wraps the cluster.Realm of a dealer. It keeps the dealer deterministic, and records its calls for the judge.
type simRealm struct {
	orderedRealm
	w *simCluster
}

// orderedRealm is a cluster.Realm that handles cancellations and the ends of calls after the current event, in a fixed order.
type orderedRealm struct {
	*cluster.Realm
	node *simNode
}

func (r *orderedRealm) post(order uint64, f func()) { r.node.post(&r.node.net.bubble.posts, order, f) }

// post runs f after the event, or when the router wakes.
func (n *simNode) post(list *[]simPost, order uint64, f func()) {
	n.net.bubble.post(list, order, func() {
		if n.dead || n.paused {
			n.input(f)
		} else {
			f()
		}
	})
}

// Register implements dealer.Realm.
func (r *simRealm) Register(reg cluster.Registration, done func(wamp.ID, error)) {
	c := r.w.calleeOf(reg.URI, reg.Session)
	c.asked = r.w.net.now
	if r.w.net.oneIn(3) {
		r.node.connectDevice()
	}
	reg.Callee = &simTarget{Client: reg.Callee.(*dealer.Client), callee: c}
	r.Realm.Register(reg, func(id wamp.ID, err error) {
		r.w.judgeRegistered(c, err)
		done(id, err)
	})
	r.node.processRequests()
}

// Call implements dealer.Realm.
func (r *simRealm) Call(c *calls.Call) calls.Waiter {
	call := r.w.callOf(c.Payload)
	r.w.byCaller[c.Caller] = call
	before := r.node.calls.Memory.Used()
	r.w.deliveredBytes = 0
	waiter := r.Realm.Call(c)
	r.w.judgeMemory(call, before)
	return r.waiter(call, waiter)
}

// Continue implements dealer.Realm.
func (r *simRealm) Continue(number uint64, c *calls.Call) calls.Waiter {
	return r.waiter(r.w.callOf(c.Payload), r.Realm.Continue(number, c))
}

// waiter replaces a Waiter of the cluster with a simWaiter. The pauses of a call grow, since it can wait for seconds.
func (r *simRealm) waiter(call *simCall, replaced calls.Waiter) calls.Waiter {
	if replaced == nil {
		return nil
	}
	r.w.stats.Blocked++
	call.pause = min(max(2*call.pause, time.Millisecond), 64*time.Millisecond)
	return simWaiter{r.node, call.pause}
}

// Cancel implements dealer.Realm.
func (r *orderedRealm) Cancel(number uint64, i *calls.Interruption) {
	own := *i
	r.post(number, func() { r.Realm.Cancel(number, &own) })
}

// Return implements dealer.Realm. The calls of a paused callee return at once, because it accepts calls again when Return returns.
// A callee that leaves returns the calls of its registrations in the order of a map.
func (r *orderedRealm) Return(parked []*calls.Delivery, why waiting.Reason) {
	if why == waiting.Paused {
		r.Realm.Return(parked, why)
		return
	}
	r.post(0, func() { r.Realm.Return(parked, why) })
}

// Retry implements dealer.Realm.
func (r *simRealm) Retry(c *calls.Call, except ...uint64) {
	r.node.post(&r.w.net.bubble.resends, uint64(callNumber(c.Payload.Args)), func() {
		r.w.callOf(c.Payload).lost++
		r.w.stats.Again++
		r.Realm.Retry(c, except...)
	})
}

// Ended implements dealer.Realm.
func (r *orderedRealm) Ended(_ *backlog.Via, registration, session wamp.ID) {
	r.post(uint64(registration), func() { r.Realm.Ended(nil, registration, session) })
}

// simTarget wraps the callee that the dealer passes to the cluster. It records which calls the callee refuses.
type simTarget struct {
	*dealer.Client
	callee *simCallee
}

// Deliver implements calls.Callee.
func (t *simTarget) Deliver(d *calls.Delivery) error {
	c := t.callee
	w := c.w
	call := w.callOf(d.Payload)
	w.byCaller[d.Caller] = call
	call.tried = len(d.Tried) > 0
	w.judgeOneServingCallee(c, call)
	before := c.node.calls.Memory.Used()
	err := t.Client.Deliver(d)
	w.deliveredBytes += c.node.calls.Memory.Used() - before
	w.net.note("%s offers call %d to session %d: %v, early %v", c.node.id, call.record.Number, c.session, err, d.Early)
	switch {
	case err == nil && d.Early:
		w.stats.KeptBack++
	case errors.Is(err, calls.ErrLimit):
		w.stats.Limited++
		c.recordRefusal(call)
	case errors.Is(err, calls.ErrBusy):
		w.stats.Busy++
		c.recordRefusal(call)
	}
	return err
}

// pendingAt implements cluster.Host.Pending. The calls of a session are sorted, since the dealer keeps some in maps.
func (w *simCluster) pendingAt(n *simNode, f func(calls.Callee, calls.Caller)) {
	for _, s := range slices.Clone(w.sessions[n]) {
		var open []calls.Caller
		s.dealer.Pending(func(c calls.Caller) { open = append(open, c) })
		slices.SortStableFunc(open, func(a, b calls.Caller) int {
			return cmp.Compare(w.byCaller[a].record.Number, w.byCaller[b].record.Number)
		})
		for _, caller := range open {
			f(s.dealer, caller)
		}
	}
}
