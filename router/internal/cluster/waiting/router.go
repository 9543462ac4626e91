package waiting

import (
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Router is the interface through which a Machine uses the rest of the router. Its methods must not block, and must not call
// the Machine's input methods.
type Router interface {
	// QueueOpened is called for each new queue, and returns the ID of its procedure. Until QueueClosed, new calls of that
	// procedure must be added to the machine, or they would overtake the waiting calls.
	QueueOpened(q *Queue) wamp.ID
	// QueueClosed is called after a queue has been removed from the machine.
	QueueClosed(q *Queue)
	// HoldBegan is called when a queue first holds a call because its procedure has no callee.
	HoldBegan()
	// Paused reports whether calls for callee must wait although it is registered, as during a handover.
	Paused(p *registry.Procedure, list *registry.CalleeList, callee *registry.Entry) bool
	// TakesOwnCalls reports whether callee may get the calls that its own session makes. It is false, for example, for a
	// standby that is about to become active.
	TakesOwnCalls(p *registry.Procedure, list *registry.CalleeList, callee *registry.Entry) bool
	// TakesCallbacks reports whether callee is finishing its open calls before a handover, but still accepts new calls that
	// may be nested in those open calls.
	TakesCallbacks(list *registry.CalleeList, callee *registry.Entry) bool
	// HasOutgoingCalls reports whether callee is connected to this router and has open calls as a caller.
	HasOutgoingCalls(callee *registry.Entry) bool
	// RequestCredit asks the callee's router (at) for permission to send waiting calls. If that is this router, it may
	// answer at once. Otherwise the result is the zero Credit, and the answer is passed to Machine.ApplyCredit later.
	RequestCredit(procedure wamp.ID, at *registry.Member, stamp uint64, t CreditRequest) Credit
	// LastSent returns a call sequence number that is larger than that of every call that this router has in flight, and
	// smaller than that of every call that it sends later.
	LastSent() uint64
	// SendProbe sends a probe along path, behind the calls with numbers up to last. Its answer, which is passed to
	// Machine.ApplyProbeAck, shows that those calls were delivered or sent back. It returns false if there is no link.
	SendProbe(procedure wamp.ID, path Path, last uint64) bool
	// TakeFormerOwner returns and forgets a router that used to choose the callees of p, and may still be forwarding calls
	// although new calls bypass it. It returns nil if there is none.
	TakeFormerOwner(p *registry.Procedure) *registry.Member
	// AcceptCallsAfter makes this router accept its own clients' calls of procedure again, if their sequence numbers are
	// greater than last. Once a router has refused a call, it also refuses the later ones, so that they do not overtake it.
	AcceptCallsAfter(procedure wamp.ID, last uint64)
}

// Request is the interface through which a Machine inspects, sends and fails a waiting call. Its methods must not block, and
// must not call the Machine's input methods. They may read the call's Queue.
type Request interface {
	Selector
	// Send makes one attempt to send the call. creditFrom is the callee that has reserved room for it, or nil.
	Send(creditFrom *registry.Entry) SendResult
	// SendToOwnSession delivers the call to callee if that is the caller's own session, although other calls for callee must
	// wait, as during a handover. own is true if caller and callee are the same session, and sent is true if the call was
	// delivered.
	SendToOwnSession(callee *registry.Entry) (own, sent bool)
	// CallerHasInvocation reports whether the calling session is itself handling an invocation, so that this call may be
	// nested in another.
	CallerHasInvocation() bool
	// MaxHoldTime returns how long the call may wait while its procedure has no callee.
	MaxHoldTime() time.Duration
	// GiveUp answers the call with an error, because no callee could be reached in time.
	GiveUp()
	// Timeout returns the timeout that the call had when it first waited, or 0.
	Timeout() time.Duration
	// Flow returns the group to which queue.fairness assigns the call. It is the same for all calls of a Caller.
	Flow(fairness v1alpha1.QueueFairness) FairnessGroup
	// Refuse answers the call with an error, because it has waited as long as spec.queue allows.
	Refuse(waited time.Duration)
	// ReleaseAtEnd arranges for p.Release to be called when the call, which was just sent, has ended. That stops the
	// measurement of its running time for fair sharing.
	ReleaseAtEnd(p *RunningCall)
	// ChargeQueueMemory charges the call's session for the memory of the Queue struct in which the call waits, in addition
	// to that of the call.
	ChargeQueueMemory()
	// Dequeued is called after the call has been removed from the machine.
	Dequeued()
}

// Selector answers which callees may get a call.
type Selector interface {
	// Resolve returns the key of the registered procedure or pattern that would get the call now. If there is none, it
	// returns the called URI as an exact match.
	Resolve() registry.ProcedureKey
	// Class returns the properties by which a queue groups the call with similar calls, apart from its selection key.
	Class(list *registry.CalleeList) Class
	// Keyed reports whether the call's callee is determined by its routing key, or was named by the caller.
	Keyed(list *registry.CalleeList) bool
	// KeyPrefers reports whether the call's routing key ranks the first callee at least as high as the second, by their hash
	// weights for that key.
	KeyPrefers(callee, other *registry.Entry) bool
	// OwnerChoosesCallee reports whether the call's callee is chosen by the one router that owns the procedure, instead of by each
	// caller's router.
	OwnerChoosesCallee(list *registry.CalleeList) bool
	// SoleCallee returns the only callee that may receive the call, or nil if the invocation policy allows several.
	SoleCallee(list *registry.CalleeList) *registry.Entry
	// IsEligible reports whether callee may receive the calls of class, which is this call's class. It applies if the
	// invocation policy allows several callees.
	IsEligible(list *registry.CalleeList, class Class, callee *registry.Entry) bool
}

// SendResult is the result of an attempt to send a call. The zero value means that the call is on its way, or
// was answered.
type SendResult struct {
	Reason Reason
	// Callee is the only callee that the call may wait for, or nil if any will do.
	Callee *registry.Entry
}
