package core

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/collections"
	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	// MaxPending is the maximum number of client requests, such as REGISTERs, in progress at a time. It is exceeded only if
	// they are stuck. It is large enough to keep all routers busy, and small enough that they handle the resulting messages
	// within some tens of milliseconds.
	MaxPending = 4096
	// MaxWaiting is the maximum number of one realm's requests, such as REGISTERs, that are queued for the state machine.
	// Connections with further requests are not read.
	MaxWaiting = 1024
	// maxRequestsPerStep is the maximum number of queued client requests that the state machine handles in one batch. Larger
	// batches would delay calls at all routers. Smaller ones would lower the throughput: each costs several writes on every
	// link, and a busy router runs only some tens of them in a second.
	maxRequestsPerStep = 128
	// minBatch is how many client requests, such as REGISTERs, must be handled together before later requests are held back
	// until these are answered. The minimum keeps clients that make one request at a time from waiting for each other.
	minBatch = 8
	// stallTime is how long the limit of pending client requests (MaxPending) must have been reached before they are
	// considered stuck. They then wait for something other than CPU time, such as a router to approve them. So that they do
	// not block all realms, admitPerTickWhenStalled further requests are admitted in each tick.
	stallTime               = time.Second
	admitPerTickWhenStalled = 4
)

// request is a session's operation, such as a REGISTER, that waits to run on the control.Machine.
type request struct {
	session   wamp.ID
	do        func(*control.Machine)
	semaphore chan struct{} // the realm's semaphore, in which the request holds a permit
}

// requestQueue queues the sessions' requests for the control.Machine. Realms are served round-robin, so no realm waits for
// another's backlog.
type requestQueue struct {
	wake chan struct{} // contains a token if there may be work

	mu      sync.Mutex
	waiting collections.FairQueues[request]
	length  int // the number of queued requests
	// paused is true while the previous batch of client requests is unanswered. New requests then stay queued until that
	// batch ends, or until there are maxRequestsPerStep of them.
	paused bool
	// addedSinceFlush is true if a request was added since the last Flush.
	addedSinceFlush bool
	// bySession maps each session to the number of its queued requests. It saves scanning the queue for a session that has
	// none.
	bySession map[wamp.ID]int
	// semaphores maps each realm to a channel with one token for each of its queued requests. Its capacity is MaxWaiting.
	semaphores map[string]chan struct{}
}

func newRequestQueue() requestQueue {
	return requestQueue{wake: make(chan struct{}, 1), bySession: map[wamp.ID]int{}, semaphores: map[string]chan struct{}{}}
}

// add queues a request. It blocks while the realm has MaxWaiting requests queued. If the caller is an event loop, as via
// indicates, the queue's consumer is woken only when the loop flushes. So the requests of one iteration are handled
// together.
func (q *requestQueue) add(ctx context.Context, via *backlog.Via, realm string, r request) {
	r.semaphore = q.semaphoreOf(realm)
	select {
	case r.semaphore <- struct{}{}:
	default:
		via.BeforeWait()
		select {
		case r.semaphore <- struct{}{}:
		case <-ctx.Done():
			return
		}
	}
	q.mu.Lock()
	q.waiting.Push(realm, r)
	q.length++
	q.bySession[r.session]++
	q.addedSinceFlush = true
	fillsStep := q.length >= maxRequestsPerStep
	q.mu.Unlock()
	if via.InLoop() && !fillsStep {
		via.Promise(q)
		return
	}
	q.Flush(true)
}

// Flush implements backlog.Flusher. It wakes the queue's consumer if there are new requests that need not wait for the
// previous batch to be answered.
func (q *requestQueue) Flush(bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.addedSinceFlush && q.due() {
		q.signal()
	}
	q.addedSinceFlush = false
}

// due reports whether queued requests should be handled now: the queue is neither empty nor paused, or it holds a full
// batch. mu must be held.
func (q *requestQueue) due() bool { return q.length > 0 && !q.paused || q.length >= maxRequestsPerStep }

func (q *requestQueue) hasDue() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.due()
}

func (q *requestQueue) pause() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.paused = true
}

func (q *requestQueue) resume() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.paused = false
	if q.due() {
		q.signal()
	}
}

func (q *requestQueue) semaphoreOf(realm string) chan struct{} {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.semaphores[realm] == nil {
		q.semaphores[realm] = make(chan struct{}, MaxWaiting)
	}
	return q.semaphores[realm]
}

// busyRealms returns the realms that have waiting requests, sorted.
func (q *requestQueue) busyRealms() (realms []string) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for realm, permits := range q.semaphores {
		if len(permits) > 0 {
			realms = append(realms, realm)
		}
	}
	slices.Sort(realms)
	return realms
}

func (q *requestQueue) signal() {
	select {
	case q.wake <- struct{}{}:
	default:
	}
}

// take removes and returns up to n requests. It returns nil while they must wait for the previous batch to be answered.
func (q *requestQueue) take(n int) (taken []request) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if !q.due() {
		return nil
	}
	taken = make([]request, 0, min(n, q.length))
	for len(taken) < n && q.length > 0 {
		r, _ := q.waiting.Pop()
		q.length--
		<-r.semaphore
		q.bySession[r.session]--
		if q.bySession[r.session] == 0 {
			delete(q.bySession, r.session)
		}
		taken = append(taken, r)
	}
	return taken
}

// takeSession removes the requests of one session.
func (q *requestQueue) takeSession(session wamp.ID) []request {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.bySession[session] == 0 {
		return nil
	}
	delete(q.bySession, session)
	taken := q.waiting.Remove(func(r request) bool { return r.session == session })
	for _, r := range taken {
		<-r.semaphore
	}
	q.length -= len(taken)
	return taken
}

// Submit queues a session's request, a function that Admit later runs on the state machine. It blocks while the realm has
// MaxWaiting requests queued, and drops the request if ctx ends meanwhile. via is the connection that the calling goroutine
// reads, or nil.
func (c *Core) Submit(ctx context.Context, via *backlog.Via, realm string, session wamp.ID, do func(*control.Machine)) {
	c.requests.add(ctx, via, realm, request{session: session, do: do})
}

// SubmitAfterAllQueued queues a request that runs after the requests that all realms have submitted so far. It blocks
// like Submit.
func (c *Core) SubmitAfterAllQueued(ctx context.Context, do func(*control.Machine)) {
	realms := c.requests.busyRealms()
	if len(realms) == 0 {
		realms = []string{""}
	}
	left := len(realms) // guarded by the core's mutex
	for _, realm := range realms {
		c.Submit(ctx, nil, realm, 0, func(m *control.Machine) {
			left--
			if left == 0 {
				do(m)
			}
		})
	}
}

// ForgetRealm drops the queues of a realm that has no sessions any more.
func (c *Core) ForgetRealm(realm string) {
	c.Calls.ForgetRealm(realm)
	c.requests.mu.Lock()
	defer c.requests.mu.Unlock()
	if len(c.requests.semaphores[realm]) == 0 {
		delete(c.requests.semaphores, realm)
	}
}

// Submitted returns a channel that is signaled when sessions' requests may be queued. The receiver should call Admit.
func (c *Core) Submitted() <-chan struct{} { return c.requests.wake }

// Admit runs one batch of queued client requests on the state machine. It reports whether more requests are ready, so that
// it should be called again.
func (c *Core) Admit() (more bool) {
	c.Step(func(m *control.Machine) {
		room := c.admissionQuota()
		if room == 0 {
			// Too many requests are in progress. The channel from Submitted is signaled when more can be admitted.
			return
		}
		c.admit(c.requests.take(room))
		more = c.requests.hasDue()
	})
	return more
}

// admissionQuota returns how many queued requests may be passed to the control state machine now.
func (c *Core) admissionQuota() int {
	now := c.Machine.Now
	if !c.atPendingLimit {
		c.admitAnywayAt = now.Add(stallTime)
	}
	room := MaxPending - c.Machine.Pending()
	c.atPendingLimit = room <= 0
	if c.isStalled() {
		c.admitAnywayAt = now.Add(TickInterval)
		return admitPerTickWhenStalled
	}
	return min(max(room, 0), maxRequestsPerStep)
}

// isStalled reports whether the control state machine has been at its limit of pending requests for so long that a few more
// are admitted anyway.
func (c *Core) isStalled() bool { return c.atPendingLimit && !c.Machine.Now.Before(c.admitAnywayAt) }

// admit runs client requests on the state machine. If there are at least minBatch, further requests stay queued until these
// are answered or a short timeout has passed.
func (c *Core) admit(requests []request) {
	m := c.Machine
	run := func() {
		for _, r := range requests {
			r.do(m)
		}
	}
	if len(requests) < c.minBatch {
		run()
		m.EndStep()
		return
	}
	m.Batch(run)
	m.EndStep()
	if m.BatchOpen() {
		c.batching = true
		c.requests.pause()
	}
}

// StepInOrder runs f on the state machine, after all queued requests of session. Concurrent calls first queue for a separate
// lock, which serves the realms round-robin. So even if thousands of sessions start or end at once, only one of them
// competes with timers and other routers' messages for the Core's mutex.
func (c *Core) StepInOrder(realm string, session wamp.ID, f func(*control.Machine)) {
	c.sessionsLockUsers.Add(1)
	c.sessionsLock.Lock(realm)
	rest := c.stepLocked(func(m *control.Machine) {
		for _, r := range c.requests.takeSession(session) {
			r.do(m)
		}
		f(m)
	})
	c.sessionsLock.Unlock()
	last := c.sessionsLockUsers.Add(-1) == 0
	c.finishStep(rest, last)
}
