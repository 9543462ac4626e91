package calls

import (
	"context"
	"errors"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/base/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/base/budget"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Callee is a session connected to this router that registered a procedure.
type Callee interface {
	// Deliver writes an INVOCATION for the call to the session and returns nil. If it returns an
	// error it has written nothing: ErrGone if the session is closed or closing, ErrBusy if its
	// outbound queue is full, and ErrLimit if the registration has as many open invocations as its
	// concurrency allows and the delivery does not ask to be queued.
	//
	// Deliver never blocks, and must not call the cluster, since the rotation may be locked. The
	// delivery and what it points to are valid only during the call, except for its Caller. If the
	// Caller is no longer open, the call is dropped and Deliver returns nil.
	Deliver(d *Delivery) error
	// Continue writes a further INVOCATION of a progressive call that was delivered here. SameCall
	// identifies the call by the Caller of the delivery. Continue returns nil if that call is over,
	// and ErrBusy if the outbound queue is full. Otherwise it is like Deliver.
	Continue(d *Delivery) error
	// Interrupt cancels the call of i.Caller at the session. It reports false if the session does
	// not have that call. Otherwise it is like Deliver.
	Interrupt(i *Interruption) bool
	// Load returns the number of calls of a registration that the callee has, including those that
	// wait, and its concurrency, which is 0 if there is none.
	Load(registration wamp.ID) (open, limit int)
	// Release writes the INVOCATION of a call that was delivered with Early. Otherwise it is like
	// Deliver.
	Release(registration wamp.ID, c Caller)
	// WaitRoom blocks until the outbound queue has room or the session is closed.
	WaitRoom(ctx context.Context) error
}

// Caller receives the answers to one call.
type Caller interface {
	// Answer passes a progressive result, or the final RESULT or ERROR, to the caller. It never
	// blocks and must not call the cluster. The answer is valid only during the call.
	Answer(a *Answer)
	// Open reports whether an answer is still expected. It is not after the final answer, or if the
	// call was canceled, timed out, or its caller has left.
	Open() bool
	// Sent sets the number of the call for Realm.Cancel and Realm.Continue. It is called when the
	// call has been sent to another router or waits here. A call that is sent again gets another
	// number.
	Sent(call uint64)
	// Room returns nil if the caller can take further progressive results, else what to wait for.
	Room() Waiter
	// Memory is the budget for copies of the call. It is nil if they are not counted.
	Memory() *budget.Budget
	// Role is the name of the caller's role, for callees on other routers that queue the call. It
	// is nil if the caller may do everything. It must not be modified.
	Role() []byte
	// Refusal returns an error if the caller may not call the procedure by the current rules, else
	// nil. It is called before a call that had to wait, or was lost, is sent again.
	Refusal(procedure string) *registry.Error
}

// SameCall reports whether two callers stand for the same call.
func SameCall(a, b Caller) bool {
	if a == b {
		return true
	}
	x, ok := a.(*remoteCaller)
	if !ok {
		return false
	}
	y, ok := b.(*remoteCaller)
	return ok && x.to == y.to && x.call == y.call
}

// The errors of Callee.Deliver.
var (
	ErrGone  = errors.New("the callee's session is closed")
	ErrBusy  = errors.New("the callee's outbound queue is full")
	ErrLimit = errors.New("the callee has as many open invocations as its concurrency allows")
)

// NoRoom is an ErrBusy because there is no memory for a copy of the call. The Waiter waits for that
// memory.
type NoRoom struct{ Waiter }

func (NoRoom) Error() string { return "there is no memory for a copy of the call" }

// Is makes errors.Is report that NoRoom is an ErrBusy.
func (NoRoom) Is(target error) bool { return target == ErrBusy }

// CallFlags are options of a call that its callee's router must know.
type CallFlags uint8

const (
	// ReceiveProgress reports that the caller accepts progressive results
	// (CALL.Options.receive_progress).
	ReceiveProgress CallFlags = 1 << iota
	// Progress reports that further pieces of this call follow (CALL.Options.progress).
	Progress
	// Queue makes the call wait at its callee, because every callee is at its concurrency limit.
	// The cluster does not set it: calls wait at their caller's router.
	Queue
	// Disclosed reports that the caller's identity is disclosed to every callee
	// (CALL.Options.disclose_me).
	Disclosed
	// LastAttempt reports that an idempotent call is not sent again if it is lost once more.
	LastAttempt
	// Addressed reports that only the callee of contract.Caller.Addressee may get the call. Routers of every release return a
	// call with all its flags.
	Addressed
)

// Delivery is a call for a callee of this router.
type Delivery struct {
	// Via is the connection that the call came in on. Callee.Deliver may send with it, but must not
	// keep it.
	Via          *backlog.Via
	Registration wamp.ID
	// URI is the procedure that was called, if the registration is pattern-based.
	URI string
	// Caller receives the answers, on whichever router the caller is.
	Caller  Caller
	Details wamp.Dict
	Payload wamp.Payload
	Flags   CallFlags
	Timeout uint32
	// Stamp identifies the callee. Tried are the stamps of the callees that were not available
	// before. If this callee is not available either, it returns the whole delivery to
	// Realm.Reroute. If it leaves before it has received the call, it returns the delivery to
	// Realm.Return.
	Stamp uint64
	Tried []uint64
	// Must is that of the Call. Role is the role of a caller on another router. It is empty if it
	// is not known.
	Must bool
	Role []byte
	// Reports requests a call of Realm.Ended when a call of the registration has ended, or its
	// concurrency has changed.
	Reports bool
	// Watched requests that the outcome of the call is recorded in a CalleeHealth.
	Watched bool
	// Early reports that an earlier call of the same caller is still on its way here. The callee
	// must delay this one until Release.
	Early bool

	calls     *Router
	procedure *registry.Procedure
	called    string     // the procedure that was called, even if it is not a pattern
	key       uint64     // see Call.Key
	number    uint64     // gives the call its position if it comes back; 0 if no earlier call can be waiting
	record    callRecord // the zero value if the caller is on another router

	converted *conversions // see Converted; may be nil
	// rotationHolder points to the delivery itself while the RotationMu of its procedure is held for it.
	rotationHolder *Delivery
}

// Procedure returns the URI that was called.
func (d *Delivery) Procedure() string {
	if d.URI != "" {
		return d.URI
	}
	return d.called
}

// CancelMode determines what happens to the invocation of a canceled call (WAMP advanced profile,
// "Call Canceling").
type CancelMode uint8

const (
	// KillNoWait interrupts the callee. The caller is answered at once.
	KillNoWait CancelMode = iota
	// Kill interrupts the callee. The caller gets the callee's answer.
	Kill
	// Skip does not interrupt the callee. The caller is answered at once.
	Skip
)

// Interruption is the cancellation of a call at its callee.
type Interruption struct {
	Caller Caller
	Mode   CancelMode
	// Reason is the error URI: wamp.error.canceled or wamp.error.timeout.
	Reason string
}

// Answer is a RESULT, or an ERROR if Error is not empty.
type Answer struct {
	// Via is the connection that the answer came in on. Caller.Answer may send with it, but must
	// not keep it.
	Via      *backlog.Via
	Progress bool
	Error    string
	// Lost reports that the callee or its router was lost after the call was delivered, or may
	// have been.
	Lost bool
	// Declined reports that every callee has declined the call. Only the caller's router sets it.
	Declined bool
	// Served is how long the callee had the call. It is 0 if the callee did not answer. Routers
	// before 0.6.0 also send 0 if the procedure is not declared.
	Served  time.Duration
	Details wamp.Dict
	Payload wamp.Payload
}

// Waiter is what a call waits for if there is no room for it.
type Waiter interface {
	// WaitRoom blocks until there may be room.
	WaitRoom(ctx context.Context) error
}
