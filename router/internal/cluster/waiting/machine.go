package waiting

import (
	"iter"
	"slices"
	"strings"
	"time"

	"github.com/google/btree"

	"github.com/wamp-operator/wamp-operator/internal/collections"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

const (
	// DefaultCallsPerStep is how many waiting calls one run of Machine.Step sorts, routes or sends at most, by default.
	DefaultCallsPerStep = 256
	// PollInterval is how often routers with waiting calls check for changes of which they are not notified, such as another
	// router that has stopped responding.
	PollInterval = 50 * time.Millisecond
	// RouteWait is how long a call waits while no callee is reachable, or while the router that must choose the callee is
	// unreachable.
	RouteWait = 10 * time.Second
	// OrderWait is the longest time for which a call is delayed so that it does not overtake its caller's earlier calls.
	OrderWait = time.Second
)

// Machine holds the waiting calls of one realm at one router. Its input methods, such as Add and ApplyCredit, only change
// the state and mark queues as dirty. Step does the resulting work. It is not safe for concurrent use.
type Machine struct {
	// MaxCallsPerStep is how many calls one run of Step sorts, routes or sends at most.
	MaxCallsPerStep int

	router Router
	self   *registry.Member
	table  *registry.Table

	now time.Time
	// firedDeadline is the latest deadline whose timer has fired. It is treated as reached even if the clock has not reached
	// it, because the timer may fire early.
	firedDeadline time.Time
	// workLeft is how many more calls the current run of Step may process. It starts at MaxCallsPerStep.
	workLeft int

	// queues and deadlines contain the same queues, by procedure and by deadline. A queue exists while it has calls, waits
	// for a full callee, measures the time of running calls, or waits for calls in flight that may be sent back.
	queues     map[registry.ProcedureKey]*Queue
	deadlines  indexedHeap[*Queue]
	queuesPeak collections.MapPeak
	// unserved indexes the queues of exact URIs without callees, and wildcards the queues of wildcard patterns. They are
	// searched for the queues that a newly registered pattern affects.
	unserved, wildcards *queueIndex
	// dirty lists each queue whose dirty flag is set, once, in the order in which Step processes them.
	dirty []*Queue
	// ordered maps a caller and a callee to the waiting calls between them that must stay in order. No list is empty.
	ordered map[callerCalleeKey]*orderedCalls
	// availability is the state of the cluster at the last Step that began with calls in ordered.
	availability clusterAvailability
	// freeNodes recycles the nodes of the trees in ordered, most of which exist only for a moment.
	freeNodes *btree.FreeListG[*Call]
	// services maps the key of a service to the queues of its procedures.
	services map[registry.ProcedureKey]*serviceQueues
	// advances counts how often Step has finished processing a queue.
	advances uint64
	// lastCollectedPattern is the pattern registration for which the queues of matching URIs were last searched, to move
	// their calls to the pattern's queue. If a queue is opened for the same pattern again, that search is skipped.
	lastCollectedPattern *registry.Procedure
	// routingPasses counts how often any queue has begun to iterate over its unrouted calls, so that each iteration gets a
	// unique number.
	routingPasses uint64
	// positions determines the place in a queue for a call that a client repeats here after it has already waited at another
	// router; see age.go.
	positions positionHistory
}

// New returns a machine without calls.
func New(router Router, self *registry.Member, table *registry.Table) *Machine {
	return &Machine{
		MaxCallsPerStep: DefaultCallsPerStep, router: router, self: self, table: table,
		queues: map[registry.ProcedureKey]*Queue{}, services: map[registry.ProcedureKey]*serviceQueues{},
		ordered: map[callerCalleeKey]*orderedCalls{}, freeNodes: btree.NewFreeListG[*Call](btree.DefaultFreeListSize),
		unserved: newQueueIndex(), wildcards: newQueueIndex(),
	}
}

// SetTime sets the current time for the following method calls. The Machine reads no clock itself.
func (m *Machine) SetTime(now time.Time) { m.now = now }

// Now returns the time that was last passed to SetTime.
func (m *Machine) Now() time.Time { return m.now }

// Wake records that the timer for deadline has fired, so that the next Step treats deadline as reached.
func (m *Machine) Wake(deadline time.Time) {
	if deadline.After(m.firedDeadline) {
		m.firedDeadline = deadline
	}
}

// Add queues c, which must not be waiting already. called is the URI that its caller named.
func (m *Machine) Add(c *Call, called registry.ProcedureKey) {
	if c.Caller != nil {
		c.Caller.Waiting.Add(1)
	}
	earlier := m.queues[called]
	if earlier != nil {
		earlier.markDirty() // if a pattern now serves this URI, the older calls must reach its queue before c is sent
	}
	q := m.queue(c.Request.Resolve())
	if !c.initialized {
		m.initCall(c, q)
	}
	q.put(c, &q.unrouted, ForCallee)
	q.markDirty()
	m.trackOrder(c, q.calleeForOrdering(c))
}

// Remove removes a waiting call, because it was sent or has ended.
func (m *Machine) Remove(c *Call) {
	q := c.queue
	m.trackOrder(c, nil)
	if c.Caller != nil && c.Caller.Waiting.Add(-1) == 0 {
		c.Caller.lastQueue = nil
	}
	q.dequeue(c)
	if q.empty() || q.calls[ForCallee] > 0 {
		q.markDirty()
	}
	request := c.Request
	c.Request = nil
	request.Dequeued()
}

// CalleesChanged records that a procedure's callee list changed at the time at. On a busy router, at may be well in the
// past.
func (m *Machine) CalleesChanged(key registry.ProcedureKey, at time.Time) {
	q := m.queues[key]
	if q == nil {
		return
	}
	if q.changedAt.IsZero() {
		q.changedAt = at
	}
	q.markDirty()
}

// Step sends the calls that can be sent, and removes the queues that are no longer needed. If work is left over, Deadline
// returns the current time.
func (m *Machine) Step() {
	m.pollForFollowers()
	for m.workLeft = m.MaxCallsPerStep; m.workLeft > 0; m.workLeft-- {
		m.expireOne()
		if len(m.dirty) == 0 {
			return
		}
		q := m.dirty[0]
		m.dirty[0] = nil
		m.dirty = m.dirty[1:]
		q.dirty = false
		if !q.advance() {
			m.resumeFirst(q)
			return
		}
		m.advances++
	}
}

// resumeFirst makes the next Step begin with q, which this Step could not finish. Queues must be processed in the order in
// which they were scheduled, because the queues of single URIs must hand their calls to a matching pattern's queue before
// that sends any.
func (m *Machine) resumeFirst(q *Queue) {
	if q.dirty {
		m.dirty = slices.DeleteFunc(m.dirty, func(other *Queue) bool { return other == q })
	}
	q.dirty = true
	m.dirty = slices.Insert(m.dirty, 0, q)
}

// expireOne marks the queue with the earliest deadline as dirty, if that deadline has passed.
func (m *Machine) expireOne() {
	if len(m.deadlines) == 0 {
		return
	}
	q := m.deadlines[0]
	if q.deadline.IsZero() || q.deadline.After(m.now) && q.deadline.After(m.firedDeadline) {
		return
	}
	q.deadline = time.Time{}
	m.deadlines.fix(0)
	q.markDirty()
}

// Deadline returns when Step must be called next. It returns false if no work is scheduled.
func (m *Machine) Deadline() (time.Time, bool) {
	if len(m.dirty) > 0 {
		return m.now, true
	}
	if len(m.deadlines) == 0 {
		return time.Time{}, false
	}
	deadline := m.deadlines[0].deadline
	return deadline, !deadline.IsZero()
}

// Find returns the queue of a procedure, or nil.
func (m *Machine) Find(key registry.ProcedureKey) *Queue { return m.queues[key] }

// Queues yields all queues.
func (m *Machine) Queues() iter.Seq[*Queue] { return slices.Values(m.deadlines) }

// queue returns the queue of a procedure, and opens it if there is none.
func (m *Machine) queue(key registry.ProcedureKey) *Queue {
	q := m.queues[key]
	if q != nil {
		return q
	}
	key.URI = strings.Clone(key.URI) // the URI may point into a message's buffer
	q = &Queue{Key: key, m: m}
	m.queues[key] = q
	m.deadlines.add(q)
	q.ID = m.router.QueueOpened(q)
	q.markDirty()
	q.refresh()
	return q
}

func (m *Machine) close(q *Queue) {
	collections.DeleteAndShrink(&m.queues, q.Key, &m.queuesPeak)
	if len(m.queues) == 0 {
		m.positions.reset()
	}
	m.deadlines.remove(q)
	q.setIndex(nil)
	q.leaveService()
	m.router.QueueClosed(q)
}

func (q *Queue) position() *int { return &q.index }

// before orders queues by their deadlines. Those without one are last.
func (q *Queue) before(other *Queue) bool {
	return !q.deadline.IsZero() && (other.deadline.IsZero() || q.deadline.Before(other.deadline))
}
