package core

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/internal/base/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/base/fair"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	// MaxPending is the largest number of requests that the machine handles at a time, unless it is stalled. It keeps
	// all replicas busy. It is small enough that the resulting messages to the others are handled
	// within some tens of milliseconds.
	MaxPending = 4096
	// MaxWaiting is how many more requests of one realm wait in memory. Connections with further requests are
	// not read.
	MaxWaiting = 1024
	// maxRequestsPerStep is the largest number of requests in one step. Calls are delayed by the
	// work that a step causes at all replicas. But each step also costs several writes on each link, and a
	// busy router takes only some tens of these steps in a second.
	maxRequestsPerStep = 128
	// minBatch is the smallest number of requests in one step that later requests wait for. So clients that make one
	// request after the other do not wait for each other.
	minBatch = 8
	// stallTime is how long the machine must have been full to count as stalled. Its requests then wait for something
	// else than work, such as a missing owner. So that they do not block all realms, stalledRoom more enter in each tick.
	stallTime   = time.Second
	stalledRoom = 4
)

// request is a request of a session for the machine.
type request struct {
	session wamp.ID
	do      func(*control.Machine)
	room    chan struct{} // of its realm
}

// intake has the requests that wait for the machine. Realms take turns, so none waits for the backlog of another.
type intake struct {
	wake chan struct{} // contains a token if there may be work

	mu      sync.Mutex
	waiting fair.Queues[request]
	length  int // of waiting
	// paused reports that a batch is open. Requests then wait until it ends, or until they fill a step.
	paused bool
	// unannounced reports that a request was added since the last Flush.
	unannounced bool
	// bySession counts the requests in waiting, so that a session without any causes no search. It has no zero.
	bySession map[wamp.ID]int
	// rooms has a channel for each realm, which contains a token for each of its waiting requests.
	rooms map[string]chan struct{}
}

func newIntake() intake {
	return intake{wake: make(chan struct{}, 1), bySession: map[wamp.ID]int{}, rooms: map[string]chan struct{}{}}
}

// add appends a request. It blocks while too many of the realm are waiting. An event loop announces the requests of a turn
// together, when it flushes.
func (q *intake) add(ctx context.Context, via *backlog.Via, realm string, r request) {
	r.room = q.roomOf(realm)
	select {
	case r.room <- struct{}{}:
	default:
		via.BeforeWait()
		select {
		case r.room <- struct{}{}:
		case <-ctx.Done():
			return
		}
	}
	q.mu.Lock()
	q.waiting.Push(realm, r)
	q.length++
	q.bySession[r.session]++
	q.unannounced = true
	fillsStep := q.length >= maxRequestsPerStep
	q.mu.Unlock()
	if via.InLoop() && !fillsStep {
		via.Promise(q)
		return
	}
	q.Flush(true)
}

// Flush implements backlog.Flusher. It signals new requests, unless they have to wait for a batch.
func (q *intake) Flush(bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.unannounced && q.due() {
		q.signal()
	}
	q.unannounced = false
}

// due reports whether there are requests that need not wait for a batch. Called with mu held.
func (q *intake) due() bool { return q.length > 0 && !q.paused || q.length >= maxRequestsPerStep }

func (q *intake) hasDue() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.due()
}

func (q *intake) pause() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.paused = true
}

func (q *intake) resume() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.paused = false
	if q.due() {
		q.signal()
	}
}

func (q *intake) roomOf(realm string) chan struct{} {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.rooms[realm] == nil {
		q.rooms[realm] = make(chan struct{}, MaxWaiting)
	}
	return q.rooms[realm]
}

// busyRealms returns the realms that have waiting requests, sorted.
func (q *intake) busyRealms() (realms []string) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for realm, room := range q.rooms {
		if len(room) > 0 {
			realms = append(realms, realm)
		}
	}
	slices.Sort(realms)
	return realms
}

func (q *intake) signal() {
	select {
	case q.wake <- struct{}{}:
	default:
	}
}

// take removes the next requests if they are due, but no more than n.
func (q *intake) take(n int) (taken []request) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if !q.due() {
		return nil
	}
	taken = make([]request, 0, min(n, q.length))
	for len(taken) < n && q.length > 0 {
		r, _ := q.waiting.Pop()
		q.length--
		<-r.room
		q.bySession[r.session]--
		if q.bySession[r.session] == 0 {
			delete(q.bySession, r.session)
		}
		taken = append(taken, r)
	}
	return taken
}

// takeSession removes the requests of one session.
func (q *intake) takeSession(session wamp.ID) []request {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.bySession[session] == 0 {
		return nil
	}
	delete(q.bySession, session)
	taken := q.waiting.Remove(func(r request) bool { return r.session == session })
	for _, r := range taken {
		<-r.room
	}
	q.length -= len(taken)
	return taken
}

// Submit queues a request of a session for Admit. It blocks while too many of the realm are waiting, or until ctx
// ends. via is that of the calling goroutine, or nil.
func (c *Core) Submit(ctx context.Context, via *backlog.Via, realm string, session wamp.ID, do func(*control.Machine)) {
	c.intake.add(ctx, via, realm, request{session: session, do: do})
}

// SubmitBehindAll queues a request that runs after the requests that all realms have submitted so far. It blocks
// like Submit.
func (c *Core) SubmitBehindAll(ctx context.Context, do func(*control.Machine)) {
	realms := c.intake.busyRealms()
	if len(realms) == 0 {
		realms = []string{""}
	}
	left := len(realms) // changed only in steps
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
	c.intake.mu.Lock()
	defer c.intake.mu.Unlock()
	if len(c.intake.rooms[realm]) == 0 {
		delete(c.intake.rooms, realm)
	}
}

// Submitted returns a channel that has a token when Admit may have work.
func (c *Core) Submitted() <-chan struct{} { return c.intake.wake }

// Admit passes some submitted requests to the machine in one step. It reports whether it can pass more at once.
func (c *Core) Admit() (more bool) {
	c.Step(func(m *control.Machine) {
		room := c.takeRoom()
		if room == 0 {
			return // Step signals when there is room
		}
		c.admit(c.intake.take(room))
		more = c.intake.hasDue()
	})
	return more
}

// takeRoom returns how many requests may enter the machine in this step.
func (c *Core) takeRoom() int {
	now := c.Machine.Now
	if !c.intakeFull {
		c.stalledAt = now.Add(stallTime)
	}
	room := MaxPending - c.Machine.Pending()
	c.intakeFull = room <= 0
	if c.isStalled() {
		c.stalledAt = now.Add(TickInterval)
		return stalledRoom
	}
	return min(max(room, 0), maxRequestsPerStep)
}

// isStalled reports whether some requests may enter the machine although it is full.
func (c *Core) isStalled() bool { return c.intakeFull && !c.Machine.Now.Before(c.stalledAt) }

// admit passes requests to the machine and ends the step. If they are a batch, it pauses the intake.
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
		c.intake.pause()
	}
}

// StepInOrder runs a step for a session, after all earlier requests of that session. Thousands of
// sessions may start and end at once. Only one of them at a time competes with links and the clock
// for the machine, and realms take turns at that.
func (c *Core) StepInOrder(realm string, session wamp.ID, f func(*control.Machine)) {
	c.inOrder.Add(1)
	c.sessions.Lock(realm)
	rest := c.stepLocked(func(m *control.Machine) {
		for _, r := range c.intake.takeSession(session) {
			r.do(m)
		}
		f(m)
	})
	c.sessions.Unlock()
	last := c.inOrder.Add(-1) == 0
	c.finishStep(rest, last)
}
