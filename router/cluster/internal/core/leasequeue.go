package core

import (
	"sync"
	"sync/atomic"

	"github.com/wamp-operator/wamp-operator/router/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// maxQueuedLeases is the number of queued requests at which a session has to run a step itself. That bounds the queue, and
// the share that one session has in a step.
const maxQueuedLeases = 64

// leaseQueue has the inputs about leases that no step has handled yet. Every step begins with all of them. So an input
// waits for one step however many sessions renew at once, and precedes the end of its session.
type leaseQueue struct {
	// stepping is held by the one caller of StepLease that competes with links and the clock for the machine.
	stepping sync.Mutex

	mu     sync.Mutex
	inputs []func(*control.Machine)
	// bySession counts the inputs of each session.
	bySession map[wamp.ID]int
}

// add appends an input, and returns how many its session has in the queue.
func (q *leaseQueue) add(session wamp.ID, do func(*control.Machine)) int {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.bySession == nil {
		q.bySession = map[wamp.ID]int{}
	}
	q.inputs = append(q.inputs, do)
	q.bySession[session]++
	return q.bySession[session]
}

func (q *leaseQueue) take() []func(*control.Machine) {
	q.mu.Lock()
	defer q.mu.Unlock()
	taken := q.inputs
	q.inputs = nil
	q.bySession = nil
	return taken
}

// QueueLease passes a request for a lease to the next step, at the latest the next tick. The request runs behind those that
// its session has in the intake. QueueLease waits only if the session has many in the queue, because the session's connection
// also carries its calls and results.
func (c *Core) QueueLease(session wamp.ID, do func(*control.Machine)) {
	queued := c.leases.add(session, func(m *control.Machine) {
		for _, r := range c.intake.takeSession(session) {
			r.do(m)
		}
		do(m)
	})
	if queued >= maxQueuedLeases {
		c.StepLease(session, func(*control.Machine) {})
	}
}

// HurryLeases has the queued requests handled without waiting for a tick.
func (c *Core) HurryLeases() { c.intake.signal() }

// StepLease passes an input about a lease to the machine behind the queued requests, and returns when it has run. Callers at
// the same time share a step.
func (c *Core) StepLease(session wamp.ID, do func(*control.Machine)) {
	var handled atomic.Bool
	c.leases.add(session, func(m *control.Machine) {
		do(m)
		handled.Store(true)
	})
	c.leases.stepping.Lock()
	if handled.Load() {
		c.leases.stepping.Unlock()
		return
	}
	rest := c.stepLocked(func(*control.Machine) {})
	c.leases.stepping.Unlock()
	c.finishStep(rest, true)
}

// handleLeases passes the queued inputs to the machine. For the election they are a step of their own.
func (c *Core) handleLeases() {
	inputs := c.leases.take()
	if len(inputs) == 0 {
		return
	}
	c.Machine.SetTime(c.driver.Now())
	for _, do := range inputs {
		do(c.Machine)
	}
}
