package core

import (
	"sync"
	"sync/atomic"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// maxQueuedLeases is the number of one session's queued lease requests at which QueueLease blocks and processes the queue
// itself. That limits the queue's length, and how long one session occupies the core's mutex.
const maxQueuedLeases = 64

// leaseQueue holds the callees' pending lease operations, such as renewals. The state machine runs all of them before any
// other input. So an operation waits for the mutex only once, however many sessions renew at the same time, and runs before
// its session is closed.
type leaseQueue struct {
	// stepMu serializes the callers of StepLease, so that only one of them competes with timers and other routers'
	// messages for the Core's mutex.
	stepMu sync.Mutex

	mu     sync.Mutex
	inputs []func(*control.Machine)
	// bySession maps each session to its number of entries in inputs.
	bySession map[wamp.ID]int
}

// add queues a lease operation, and returns how many operations session now has in the queue.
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

func (q *leaseQueue) isEmpty() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return len(q.inputs) == 0
}

func (q *leaseQueue) take() []func(*control.Machine) {
	q.mu.Lock()
	defer q.mu.Unlock()
	taken := q.inputs
	q.inputs = nil
	q.bySession = nil
	return taken
}

// QueueLease queues a lease request, which runs before the state machine's next input, at the next tick at the latest. The
// session's requests from Submit run first. QueueLease blocks only if the session has maxQueuedLeases requests queued,
// because blocking also holds up the session's calls and results.
func (c *Core) QueueLease(session wamp.ID, do func(*control.Machine)) {
	queued := c.leases.add(session, func(m *control.Machine) {
		for _, r := range c.requests.takeSession(session) {
			r.do(m)
		}
		do(m)
	})
	c.signalInput()
	if queued >= maxQueuedLeases {
		c.StepLease(session, func(*control.Machine) {})
	}
}

// ProcessLeasesSoon has the queued lease requests processed soon, instead of at the next tick.
func (c *Core) ProcessLeasesSoon() { c.requests.signal() }

// StepLease runs the given lease operation on the state machine after the queued ones, and returns when it has run.
// Concurrent callers share one acquisition of the Core's mutex.
func (c *Core) StepLease(session wamp.ID, do func(*control.Machine)) {
	var handled atomic.Bool
	c.leases.add(session, func(m *control.Machine) {
		do(m)
		handled.Store(true)
	})
	c.leases.stepMu.Lock()
	if handled.Load() {
		c.leases.stepMu.Unlock()
		return
	}
	rest := c.stepLocked(func(*control.Machine) {})
	c.leases.stepMu.Unlock()
	c.finishStep(rest, true)
}

// handleLeases runs the queued lease operations on the state machine. It first updates the machine's clock, which also
// resets the limit on the work that elections may do for one input.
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
