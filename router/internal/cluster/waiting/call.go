package waiting

import (
	"cmp"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// State says why a call is waiting.
type State uint8

const (
	// NotWaiting is the state of a call before it is added, and after it was sent or has ended.
	NotWaiting State = iota
	// ForCallee means that the call waits to be routed, or for a reachable callee. Every waiting call begins in this state.
	ForCallee
	// ForCapacity means that the callee is full or paused, and the call waits until the callee's router allows it to be sent.
	ForCapacity
	// ForEarlierCall means that the call waits for an earlier call of the same caller to another procedure of the same callee.
	ForEarlierCall

	stateCount = iota
)

// Caller counts the waiting calls of one session. A new call reads the counters, without a lock, to learn whether it could
// overtake a waiting call.
type Caller struct {
	// Waiting is the number of the session's calls in queues. BlockingLaterCalls is how many of them also hold up the
	// session's later calls to other procedures of the same callee.
	Waiting, BlockingLaterCalls atomic.Int32

	// lastQueue is the queue that a call of the session has entered last. It is nil while no call waits.
	lastQueue *Queue
	// spansQueues is true if the session's waiting calls may be in several queues.
	spansQueues bool
}

// Call is the queueing state of one call. It is kept after the call is sent. So a call that is refused and sent back regains
// its position in the queue, and its time limit for finding a callee does not restart.
type Call struct {
	// Request lets the queue inspect, send or fail the call. It is set only while the call waits.
	Request Request
	// Caller counts the waiting calls of the calling session. It is nil if the order of the call does not matter.
	Caller *Caller
	// Position is the sequence number by which waiting calls are sorted. It is unique at this router, is larger for later
	// calls of a caller, and never changes.
	Position uint64
	// Redelivery is true if the call goes to the front of the queue, because it was already delivered once without having
	// waited: its callee was lost, or a local callee declined it. Such a call has no earlier queue position to return to.
	// The field never changes.
	Redelivery bool
	// Since is when the call first began to wait. Calls cannot be sorted by it, because a refused call begins to wait after
	// later calls. Machine.Add sets it, unless it is preset because the call has already waited at a router that is stopping
	// (age.go). Such a call is never older than an earlier call of its caller to the same URI.
	Since time.Time
	// Size is the call's size in bytes. It must not change while the call waits.
	Size int

	// rankOffset is subtracted from Position for sorting, so that a call that was first made at another router is sorted by
	// its original age. It is 0 for other calls, and never changes.
	rankOffset uint64

	// queue and subQueue are the queue and the sub-queue in which the call waits, as subQueue.calls[index]. Both are nil if
	// it does not wait.
	queue    *Queue
	subQueue *subQueue
	index    int
	// policy holds the call's queue timeout and fairness group. It is nil until the call has waited in a queue with
	// spec.queue.
	policy *policyState

	enteredAt    time.Time     // when the call entered its current sub-queue
	unroutedTime time.Duration // time spent waiting to be routed or for a callee, in earlier sub-queues
	// waitedWhileReachable is the part of unroutedTime that is not due to a missing callee. The call was then waiting for
	// earlier calls in flight, or for the router that chooses the callee. It does not count toward the limit on waiting for
	// a callee to register.
	waitedWhileReachable time.Duration

	// orderedKey identifies the caller and callee whose waiting calls must stay in order with this call. It is a key of
	// Machine.ordered, or zero if the call is in no such list.
	orderedKey callerCalleeKey
	// boundTo identifies the registration of the only callee that may receive the call, or is 0. It is set if going to
	// another callee could put the call behind later calls of its caller.
	boundTo uint64
	// stalledInPass is the number of the last iteration over the queue's unrouted calls that found no callee for this call.
	stalledInPass uint64
	// refusalCount is how many times a router has refused the call and sent it back.
	refusalCount int
	// needsCredit is true if the call may be sent only with permission from the callee's router. It is set once the call has
	// waited for a full or paused callee, or has waited for any callee in a backlog of more than CreditBytes. Otherwise the
	// whole backlog would be sent to each new callee, only to be refused and sent back.
	needsCredit bool
	// sharesCredit is true if the call was last routed on the rest of an earlier call's credit; see release.go.
	sharesCredit bool
	// wasHeld is true if the call has waited without a reachable callee or for a paused one, and has not found a callee full
	// since. It is then ordered with the calls that are released together with it; see release.go.
	wasHeld bool
	// initialized is true once the call has been passed to Machine.Add.
	initialized bool
}

// compare defines the order in which waiting calls are sent. Redelivered calls go first, since they were made first. The
// others follow by Call.Position, adjusted for calls that were first made at another router. It sorts both the sub-queues
// and the lists of one caller's calls to one callee (orderedCalls), so these rules apply:
//
//   - It must not change for two calls while they wait, because sub-queues and ordered lists are sorted by it.
//   - Two calls of one caller must keep the order in which they were made, unless a callee received one of them. That is
//     WAMP's guarantee of order. An order by a property of each call needs an exception to P7 in docs/guarantees.md; one by
//     a property of the caller does not.
//   - The first call of a sub-queue must be the one that has waited longest. Only that one is checked for the end of its
//     hold (Queue.awaitCallee). Calls that are sorted by anything but age need sub-queues of their own: see Class.
//   - It applies to the calls of one router. Between routers, an Arbiter serves the router with the oldest call of any
//     sub-queue (Queue.nextCallAndRequest), but the credit goes to the first call. So the oldest call must not be overtaken forever:
//     its router would win every credit, and the others would starve, and so would that call itself (P5). Redeliveries are
//     limited by the calls in flight. With fairness, flows pass each other, and arbiters ignore the age.
//   - It must be transitive, and 0 only for a call and itself, because Machine.untrackOrder finds a call in a search tree. So
//     Position breaks all ties, and no rule can depend on whether two calls have the same caller.
//   - It also orders the calls of one caller to different procedures of a callee whose connection is full, or whose calls were
//     held (callorder.go).
//   - Classes must be few, so a value from a client has to be mapped to a small range. A queue visits every sub-queue to
//     find its first call. The first call of a new sub-queue costs O(callees) (Queue.blockEligibleForClass).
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

func (c *Call) rank() uint64 { return c.Position - c.rankOffset }

// State returns why the call is waiting, or NotWaiting.
func (c *Call) State() State {
	if c.subQueue == nil {
		return NotWaiting
	}
	return c.subQueue.state
}

// inStateSince returns when a waiting call entered its current state, either alone or together with its whole sub-queue.
func (c *Call) inStateSince() time.Time {
	if c.subQueue.reroutedAt.After(c.enteredAt) {
		return c.subQueue.reroutedAt
	}
	return c.enteredAt
}

// Queue returns the queue of the call, or nil if it does not wait.
func (c *Call) Queue() *Queue { return c.queue }

// NeedsCredit reports whether the call may be sent only after a callee's router has reserved capacity for it.
func (c *Call) NeedsCredit() bool { return c.needsCredit }

// SharesCredit reports whether the call must go straight to its only callee, behind an earlier call that had a credit.
func (c *Call) SharesCredit() bool { return c.sharesCredit }

// UnroutedTime returns the total time that the call has waited to be routed, or for a reachable callee. That excludes waits for a
// full callee.
func (c *Call) UnroutedTime() time.Duration {
	if c.State() == ForCallee {
		return c.unroutedTime + c.queue.m.now.Sub(c.inStateSince())
	}
	return c.unroutedTime
}

// HoldUsed returns how much the call has used of its hold time, the limit on waiting for a callee to register. Earlier
// delays with other causes, such as waiting for calls in flight, do not count.
func (c *Call) HoldUsed() time.Duration { return c.UnroutedTime() - c.waitedWhileReachable }

// AddUnroutedTime adds d to the time that the call has waited without a callee. It is for time that the call spent outside the
// queues.
func (c *Call) AddUnroutedTime(d time.Duration) { c.unroutedTime += d }

// Class holds the properties by which a queue divides its calls into sub-queues. Calls of one class may go to the same
// callees, may wait equally long for a callee, and are sorted by age.
//
// A queue examines only the first call of each sub-queue. So if a new routing rule depends on a property of the call, that
// property must become a field of Class. Set it in Request.Class if it affects the choice of a callee, and in Call.class if
// it affects the order of calls. In the latter case Queue.blockEligibleForClass searches the same callees once for each
// class, which is harmless.
type Class struct {
	// Declined identifies the callees that answered the call with wamp.error.unavailable.
	Declined string
	// Lost is true if a callee was lost while it ran the call. Such a call may wait longer for another callee to register.
	Lost bool
	// Addressed is true if the call names its callee. Such a call never waits for a callee to register, so it must not queue
	// behind calls that do.
	Addressed bool
	// Group is the index of the group of callees, in the traffic split of spec.traffic, that gets the call.
	Group int
}

// class returns the properties by which the queue groups c with similar calls.
func (c *Call) class(list *registry.CalleeList) Class { return c.Request.Class(list) }
