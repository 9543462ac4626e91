package core

import (
	"context"
	"slices"
	"sync"

	"github.com/wamp-operator/wamp-operator/router/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	// MaxPending is the largest number of requests that the machine handles at a time. It keeps
	// all replicas busy. It is small enough that the resulting messages to the others are handled
	// within some tens of milliseconds.
	MaxPending = 4096
	// MaxWaiting is how many more requests wait in memory. Connections with further requests are
	// not read.
	MaxWaiting = 1024
	// maxRequestsPerStep is the largest number of requests in one step. Calls are delayed by the
	// work that a step causes at all replicas.
	maxRequestsPerStep = 16
)

// request is a request of a session for the machine.
type request struct {
	session wamp.ID
	do      func(*control.Machine)
}

// intake is the queue of requests that wait for the machine.
type intake struct {
	room chan struct{} // contains a token for each waiting request
	wake chan struct{} // contains a token if there may be work

	mu      sync.Mutex
	waiting []request
}

func newIntake() intake {
	return intake{room: make(chan struct{}, MaxWaiting), wake: make(chan struct{}, 1)}
}

// add appends a request. It blocks while too many are waiting.
func (q *intake) add(ctx context.Context, r request) {
	select {
	case q.room <- struct{}{}:
	case <-ctx.Done():
		return
	}
	q.mu.Lock()
	q.waiting = append(q.waiting, r)
	q.mu.Unlock()
	q.signal()
}

func (q *intake) signal() {
	select {
	case q.wake <- struct{}{}:
	default:
	}
}

// take removes the oldest requests, but no more than n.
func (q *intake) take(n int) []request {
	q.mu.Lock()
	defer q.mu.Unlock()
	n = min(n, len(q.waiting))
	taken := slices.Clone(q.waiting[:n])
	q.waiting = slices.Delete(q.waiting, 0, n)
	q.free(n)
	return taken
}

// takeSession removes the requests of one session.
func (q *intake) takeSession(session wamp.ID) (taken []request) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.waiting = slices.DeleteFunc(q.waiting, func(r request) bool {
		if r.session == session {
			taken = append(taken, r)
		}
		return r.session == session
	})
	q.free(len(taken))
	return taken
}

func (q *intake) free(n int) {
	for range n {
		<-q.room
	}
}

func (q *intake) empty() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return len(q.waiting) == 0
}

// Submit queues a request of a session for Admit. It blocks while too many are waiting, or until ctx ends.
func (c *Core) Submit(ctx context.Context, session wamp.ID, do func(*control.Machine)) {
	c.intake.add(ctx, request{session, do})
}

// Submitted returns a channel that has a token when Admit may have work.
func (c *Core) Submitted() <-chan struct{} { return c.intake.wake }

// Admit passes some submitted requests to the machine in one step. It reports whether it can pass more at once.
func (c *Core) Admit() (more bool) {
	c.Step(func(m *control.Machine) {
		room := min(MaxPending-m.Pending(), maxRequestsPerStep)
		c.intakeFull = room <= 0
		if c.intakeFull {
			return // Step signals when there is room
		}
		for _, r := range c.intake.take(room) {
			r.do(m)
		}
		m.EndStep()
		more = !c.intake.empty()
	})
	return more
}

// StepInOrder runs a step for a session, after all earlier requests of that session. Thousands of
// sessions may start and end at once. Only one of them at a time competes with links and the clock
// for the machine.
func (c *Core) StepInOrder(session wamp.ID, f func(*control.Machine)) {
	c.sessions.Lock()
	out := c.stepLocked(func(m *control.Machine) {
		for _, r := range c.intake.takeSession(session) {
			r.do(m)
		}
		f(m)
	})
	c.sessions.Unlock()
	c.driver.AfterStep(out)
}
