package waiting

import (
	"cmp"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
)

// State is what a call waits for.
type State uint8

const (
	// NotWaiting is the state of a call before it is added, and after it was sent or has ended.
	NotWaiting State = iota
	// ForCallee waits to be routed, or for a callee that can be reached. Every call begins here.
	ForCallee
	// ForRoom waits for a credit.
	ForRoom
	// Behind waits for an earlier call of the same caller to another procedure of the same callee.
	Behind

	states = iota
)

// Caller is the session of some calls. Its counters tell new calls, without a lock, that they could
// overtake one that waits.
type Caller struct {
	// Waiting is the number of its calls in queues, and Chained the number of those in chains.
	Waiting, Chained atomic.Int32
}

// Call is the machine's state of one call. The call keeps it when it is sent, so a call that is returned
// gets its old position and has used a part of its hold.
type Call struct {
	// Request is set while the call waits.
	Request Request
	// Caller is nil if the order of the call does not matter.
	Caller *Caller
	// Position is unique at this router, and larger for later calls of a caller. It never changes.
	Position uint64
	// Redelivery puts the call before all others. It is set if the call was lost with a callee, or declined by a callee
	// here, before it ever waited, so that it has no earlier Position to be sorted by. It never changes.
	Redelivery bool
	// Since is when it first waited. It cannot serve as an order: a call that was refused begins to wait after later ones.
	// It is set before the first Machine.Add only for a call that inherits its age (age.go). No such call is older than an
	// earlier call of its caller to the same URI.
	Since time.Time
	// Size is its size in bytes. It must not change while the call waits.
	Size int

	// lead is by how much its rank is below Position. It is 0 unless the call inherits its age, and never changes.
	lead uint64

	// queue and lane are both nil, or lane belongs to queue and lane.calls[index] is this call.
	queue *Queue
	lane  *lane
	index int
	// policy is nil until the call has waited in a queue with spec.queue.
	policy *policyState

	entered time.Time     // when it entered its lane; see inStateSince
	absent  time.Duration // how long it was in ForCallee before that
	// reachable is the part of absent during which a callee could be reached, so that the call waited only for a recall
	// or an owner. HoldUsed subtracts it.
	reachable time.Duration

	// chain is the zero value unless the call waits and is in that chain of the machine.
	chain chainKey
	// boundTo is the stamp of the only callee that may take it, or 0; see Queue.bind.
	boundTo uint64
	// stalledIn is the last Queue.pass in which it found no callee.
	stalledIn uint64
	// returns is how often it was refused by a router.
	returns int
	// needsCredit is set once the call has been in ForRoom, or was held with more than CreditBytes of other calls. From
	// then on it is sent only for a credit. Otherwise a whole backlog would travel to each new callee and back.
	needsCredit bool
	// begun is set by the first Machine.Add.
	begun bool
}

// compare is the order in which waiting calls are sent: redeliveries first, since they were made first, and
// then by rank, which is the position unless a call inherits its age. Lanes and chains use it, and these rules depend on it:
//
//   - It must not change for two calls while they wait, because lanes and chains are sorted by it.
//   - Two calls of one caller must keep the order in which they were made, unless a callee had one of
//     them. That is WAMP's guarantee of order. An order by a property of each call needs an exception to P7 in
//     docs/guarantees.md; one by a property of the caller does not.
//   - The first call of a lane must be the one that has waited longest. Only that one is checked for the end of its
//     hold (Queue.awaitCallee). Calls that are sorted by anything but age need lanes of their own: see Class.
//   - It applies to the calls of one router. Between routers, an Arbiter serves the one with the oldest call of any
//     lane (Queue.firstFor), but the credit goes to the first call. So the oldest call must not be passed without end:
//     its router would win every credit, and the others would starve, and so would that call itself (P5).
//     Redeliveries are limited by the calls in flight. With fairness, flows pass each other, and arbiters ignore the age.
//   - It must be transitive, and 0 only for a call and itself, because Machine.unchain finds a call by binary
//     search. So Position breaks all ties, and no rule can depend on whether two calls have the same caller.
//   - It also orders the calls of one caller to different procedures of a callee whose connection is full (chains.go).
//     Calls usually join such a chain at its end. Any other position costs time in proportion to its length.
//   - Classes must be few, so a value from a client has to be mapped to a small range. A queue visits every lane to
//     find its first call. The first call of a new lane costs O(callees) (Queue.cover).
func compare(a, b *Call) int {
	switch {
	case a.Redelivery && !b.Redelivery:
		return -1
	case b.Redelivery && !a.Redelivery:
		return 1
	case a.rank() != b.rank():
		return cmp.Compare(a.rank(), b.rank())
	}
	return cmp.Or(a.Since.Compare(b.Since), cmp.Compare(a.Position, b.Position))
}

func (c *Call) rank() uint64 { return c.Position - c.lead }

// State returns what the call waits for.
func (c *Call) State() State {
	if c.lane == nil {
		return NotWaiting
	}
	return c.lane.state
}

// inStateSince returns when a waiting call got its state, alone or with its lane.
func (c *Call) inStateSince() time.Time {
	if c.lane.moved.After(c.entered) {
		return c.lane.moved
	}
	return c.entered
}

// Queue returns the queue of the call, or nil if it does not wait.
func (c *Call) Queue() *Queue { return c.queue }

// NeedsCredit reports whether the call may be sent only for a credit.
func (c *Call) NeedsCredit() bool { return c.needsCredit }

// Absent returns how long the call has waited for a callee in total. The wait for room does not count.
func (c *Call) Absent() time.Duration {
	if c.State() == ForCallee {
		return c.absent + c.queue.m.now.Sub(c.inStateSince())
	}
	return c.absent
}

// HoldUsed returns how much of its hold the call has used. That is Absent without earlier waits during which a
// callee could be reached.
func (c *Call) HoldUsed() time.Duration { return c.Absent() - c.reachable }

// AddAbsent counts time without a callee that the call spent outside of the machine.
func (c *Call) AddAbsent(d time.Duration) { c.absent += d }

// Class is equal for calls for which the first call of a lane can stand: they may go to the same callees, have the
// same hold, and are sorted by age. The machine asks only that call, so a new rule of selection or of order must add
// its input here: one of selection in Request.Class, and one of order in Call.class. Classes that differ only in their
// order repeat the search for callees (Queue.cover), which is correct.
type Class struct {
	// Declined identifies the callees that answered the call with wamp.error.unavailable.
	Declined string
	// Lost reports that the call was lost with a callee, which prolongs its hold.
	Lost bool
	// Addressed reports that the call names its callee. It has no hold, so it must not stay behind a call that uses one.
	Addressed bool
	// Group is the group of spec.traffic that gets the call.
	Group int
}

// class returns the class of the call, which selects its lane.
func (c *Call) class(list *registry.CalleeList) Class { return c.Request.Class(list) }
