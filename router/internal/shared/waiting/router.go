package waiting

import (
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/base/contract"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Router is the router around a Machine. Its methods do not block and pass no input to the machine.
type Router interface {
	// Opened reports a new queue, and returns the id of its procedure. New calls of that procedure must
	// be added to the machine until Closed, or they would overtake those that wait.
	Opened(q *Queue) wamp.ID
	// Closed reports that a queue has ended.
	Closed(q *Queue)
	// HoldBegan reports that the first call of a queue has begun to use its hold.
	HoldBegan()
	// Paused reports whether calls for a callee must wait because of its standing.
	Paused(p *registry.Procedure, list *registry.CalleeList, callee *registry.Entry) bool
	// TakesCallbacks reports whether a callee is finishing its calls, and gets those that it may have caused.
	TakesCallbacks(list *registry.CalleeList, callee *registry.Entry) bool
	// Calling reports whether a callee is connected here and has open calls of its own.
	Calling(callee *registry.Entry) bool
	// Ask sends a ticket to the arbiter of a callee. An arbiter at this router may answer at once.
	// Otherwise the result is empty, and the answer is an input: Machine.Credit.
	Ask(procedure wamp.ID, at *registry.Member, stamp uint64, t Ticket) Credit
	// LastSent returns a number that is larger than that of every call in flight, and smaller than that
	// of every call that is sent from now on.
	LastSent() uint64
	// Recall sends a recall for the calls up to a number. It reports false if there is no link. The answer
	// is an input: Machine.Recalled.
	Recall(procedure wamp.ID, path Path, last uint64) bool
	// TakeFormerOwner returns, once, an owner that may have calls of a procedure on a path that new calls no longer take.
	// It returns nil if there is none.
	TakeFormerOwner(p *registry.Procedure) *registry.Member
	// LiftBars ends the bars at this router for its calls after a number.
	LiftBars(procedure wamp.ID, last uint64)
}

// Request is what the router knows about a waiting call, and does with it. The methods do not block and
// pass no input to the machine. They may read the call's Queue.
type Request interface {
	Selector
	// Send makes one attempt to send the call. creditFrom is the callee that has reserved room for it, or nil.
	Send(creditFrom *registry.Entry) Verdict
	// SendToOwnSession delivers the call to a paused callee if that is the session of its caller. It
	// reports whether it is, and whether the call was delivered.
	SendToOwnSession(callee *registry.Entry) (own, sent bool)
	// Serving reports whether the caller has an open invocation, which may have caused the call.
	Serving() bool
	// Hold returns how long the call may wait while its procedure has no callee.
	Hold() time.Duration
	// GiveUp answers the call with an error, because no callee could be reached in time.
	GiveUp()
	// Timeout returns the timeout that the call had when it first waited, or 0.
	Timeout() time.Duration
	// Flow returns the flow of the call. It is the same for all calls of a Caller.
	Flow(fairness v1alpha1.QueueFairness) contract.Flow
	// Refuse answers the call with an error, because it has waited as long as spec.queue allows.
	Refuse(waited time.Duration)
	// ReleaseAtEnd arranges that Place.Release becomes an input when the call, which was just sent, has ended.
	ReleaseAtEnd(p *Place)
	// PayForQueue adds the memory of a queue to what the call counts.
	PayForQueue()
	// Dequeued reports that the call has left the machine.
	Dequeued()
}

// Selector answers which callees may get a call.
type Selector interface {
	// Resolve returns the procedure that gets the call now. Without one, it returns the exact URI.
	Resolve() registry.ProcedureKey
	// Class returns what distinguishes the call from others of its procedure, apart from its key.
	Class(list *registry.CalleeList) Class
	// Keyed reports whether the key of the call selects its callee, or the call names its callee.
	Keyed(list *registry.CalleeList) bool
	// KeyPrefers reports whether the key of the call weighs at least as much for one callee as for another.
	KeyPrefers(callee, other *registry.Entry) bool
	// DealtByOwner reports whether the owner of the procedure chooses the callee.
	DealtByOwner(list *registry.CalleeList) bool
	// SoleCallee returns the callee of the call, or nil if the policy leaves the choice open.
	SoleCallee(list *registry.CalleeList) *registry.Entry
	// MayTake reports whether a callee may get the calls of a class, of which this is one, if the choice
	// is open.
	MayTake(list *registry.CalleeList, class Class, callee *registry.Entry) bool
}

// Verdict is the result of an attempt to send a call. The zero value means that the call is on its way, or
// was answered.
type Verdict struct {
	Reason Reason
	// Callee is the only one that the call may wait for. It is nil if any will do.
	Callee *registry.Entry
}
