package calls

import (
	"context"
	"errors"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/budget"
	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/waiting"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Callee is a session connected to this router that registered a procedure.
type Callee interface {
	// Deliver writes an INVOCATION for the call to the session and returns nil. If it returns an
	// error it has written nothing: ErrGone if the session is closed or closing, ErrBusy if its
	// outbound queue is full or the call would overtake one that it holds, and ErrLimit if the registration has as many
	// open invocations as its concurrency allows and the delivery does not ask to be queued.
	//
	// Deliver never waits for the client, but may wait for the conversion or compression of the session's earlier messages.
	// It must not call the cluster, since Procedure.RotationMu may be held. d and its memory are valid only until Deliver
	// returns, except for d.Caller. If the Caller is no longer open, the call is dropped and Deliver returns nil.
	Deliver(d *Delivery) error
	// Continue writes a further INVOCATION of a progressive call that was delivered here. SameCall
	// identifies the call by the Caller of the delivery. Continue returns nil if that call is over,
	// and ErrBusy if the outbound queue is full. Otherwise it is like Deliver.
	Continue(d *Delivery) error
	// Interrupt cancels the call of i.Caller at the session. It returns false if the session does not have that call. Like
	// Deliver, it never blocks and must not call the cluster.
	Interrupt(i *Interruption) bool
	// Load returns the number of a registration's open calls, including calls queued at the callee, and its concurrency
	// limit, or 0 if it has none.
	Load(registration wamp.ID) (open, limit int)
	// Release writes the INVOCATION of a call that was held back until its caller's earlier calls had arrived
	// (Delivery.Early). ticket is that of the delivery. Like Deliver, it never blocks and must not call the cluster. It returns
	// nil, or the work that has to be done soon without locks.
	Release(registration wamp.ID, ticket uint64) (deferred func())
	// WaitRoom blocks until the outbound queue has room or the session is closed.
	WaitRoom(ctx context.Context) error

	// Room returns how many more calls a registration can accept now, or 0 and the error that Deliver would return. The
	// callee calls Realm.Ended when the number may have grown.
	Room(registration wamp.ID) (int, error)
	// SharedRoom returns how many more calls the registration's own concurrency limit allows, and how many the session's
	// instanceConcurrency allows. ok is false if there is no such registration.
	SharedRoom(registration wamp.ID) (own, shared int, ok bool)
	// Usage returns the number and duration of one router's calls at a registration, for sharing the callee's time fairly
	// (queue.share: Time). router is the name of the callers' router, or "" for the local one. The callee calls Realm.Ended
	// when the usage changes.
	Usage(registration wamp.ID, router string) waiting.RouterUsage
	// Conversion returns the serialization to which a call's payload would be converted for this callee, and the size limit
	// of the result. If no conversion is needed, the returned format equals the argument.
	Conversion(from wamp.Format) (to wamp.Format, limit int)
	// OpenCalls returns how many calls of the session, and how many of its invocations, have no answer.
	OpenCalls() (calls, invocations int)
	// WhenResponsive calls f when the callee has answered a ping.
	WhenResponsive(f func())
}

// Caller receives the answers to one call.
type Caller interface {
	// Answer passes a progressive result, or the final RESULT or ERROR, to the caller. It never
	// blocks and must not call the cluster. The answer is valid only during the call.
	Answer(a *Answer)
	// Open reports whether an answer is still expected. It is not after the final answer, or if the
	// call was canceled, timed out, or its caller has left.
	Open() bool
	// Sent stores the number by which the call can be canceled or continued (Realm.Cancel, Realm.Continue). It is called
	// when the call has been sent to another router or is queued at this one. A call that is sent again gets another number.
	Sent(call uint64)
	// Duplicate sends an idempotent call to a second callee, because the callee with the given stamp is frozen. The first
	// answer wins. It never blocks.
	Duplicate(frozen uint64)
	// Room returns nil if the caller can accept more progressive results. Otherwise it returns a Waiter that blocks until
	// the caller can.
	Room() Waiter
	// Memory returns the budget that copies of the call are charged to, or nil if they are not counted.
	Memory() *budget.Budget
	// Role returns the name of the caller's role, for callees on other routers that queue the call. It returns nil if the
	// caller has all permissions. The result must not be modified.
	Role() []byte
	// Refusal returns an error if the caller may not call the procedure by the current rules, else
	// nil. It is called before a call that had to wait, or was lost, is sent again.
	Refusal(procedure string) *registry.Error

	// RetainedPayload returns the call's payload and true if the caller already keeps a copy of it. The returned payload stays valid.
	RetainedPayload() (wamp.Payload, bool)
	// RecordWait records that the call has waited in a queue.
	RecordWait(uri string, details wamp.Dict, since time.Time)
	// InheritedStartTime returns the call's original start time if its client has moved it here from a stopping router, and
	// otherwise the zero time.
	InheritedStartTime() time.Time
	// TimeoutLeft returns the milliseconds that are left of Call.Timeout, or 0 if they are not known.
	TimeoutLeft() uint32
	// Addressee returns the session of the only callee that may get the call, or 0 if the caller has not named a callee.
	Addressee() wamp.ID
	// AddresseeWithdrawn is called before the call is refused because the callee that it names is drained, is leaving or has
	// left.
	AddresseeWithdrawn()
	// IsFromSession reports whether session is the id of the caller's session.
	IsFromSession(session wamp.ID) bool
	// MayBeNested reports whether the caller's session is handling an invocation, so that this may be a nested call.
	MayBeNested() bool
	// RefusedInMinority is called before a router without a majority refuses the call.
	RefusedInMinority()
	// FairnessGroup returns the group of calls that a fair queue treats as one caller, for this call's session. The
	// parameters are the fields of the setting queue.fairness.
	FairnessGroup(by, attribute string) waiting.FairnessGroup
	// WhenEnded calls f once: when the call has ended, or when WhenEnded is called again. f must not block.
	WhenEnded(f func())
	// RefuseOverloaded answers a call that has waited as long as spec.queue allows, with the error that its client expects.
	// If it returns false, the cluster must answer the call itself.
	RefuseOverloaded(via *backlog.Via, payload wamp.Payload) bool
}

// SameCall reports whether a and b receive the answers of the same call.
func SameCall(a, b Caller) bool {
	if a == b {
		return true
	}
	x, ok := a.(*RemoteCaller)
	if !ok {
		return false
	}
	y, ok := b.(*RemoteCaller)
	return ok && x.callerRouter == y.callerRouter && x.call == y.call
}

// The errors of Callee.Deliver.
var (
	ErrGone  = errors.New("the callee's session is closed")
	ErrBusy  = errors.New("the callee's outbound queue is full")
	ErrLimit = errors.New("the callee has as many open invocations as its concurrency allows")
)

// NoRoom is the ErrBusy for a call that cannot be copied because the memory budget is used up. The Waiter blocks until
// memory is available.
type NoRoom struct{ Waiter }

func (NoRoom) Error() string { return "there is no memory for a copy of the call" }

// Is makes errors.Is report that NoRoom is an ErrBusy.
func (NoRoom) Is(target error) bool { return target == ErrBusy }

// CallFlags are options of a call that its callee's router must know.
type CallFlags uint8

const (
	// ReceiveProgress is set if the caller accepts progressive results (CALL.Options.receive_progress).
	ReceiveProgress CallFlags = 1 << iota
	// Progress is set if further pieces of this call follow (CALL.Options.progress).
	Progress
	// Queue makes the call wait at its callee, because every callee is at its concurrency limit.
	// The cluster does not set it: calls wait at their caller's router.
	Queue
	// Disclosed is set if the caller's identity is disclosed to every callee (CALL.Options.disclose_me).
	Disclosed
	// LastAttempt is set if an idempotent call will not be retried if this attempt is lost.
	LastAttempt
	// Addressed is set if the caller has named the one callee session that may get the call (Caller.Addressee). It
	// is still set if another router refuses the call and sends it back, because routers preserve all
	// flags.
	Addressed
	_ // reserved, because routers of 0.16.0 set this flag for each stream
)

// Delivery is a call for a callee of this router.
type Delivery struct {
	// Via batches the writes of the goroutine that has read the call from a connection. Callee.Deliver may send with it, but
	// must not keep it.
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
	// Stamp identifies the callee's registration, and Tried those of the callees that have already declined the call. If
	// this callee declines too, it passes the whole delivery to Realm.Reroute. If it has parked the call and cannot take it,
	// it passes the delivery to Realm.Return.
	Stamp uint64
	Tried []uint64
	// Must is true if a lack of memory must not delay the call: any copy of it is made even if that exceeds the memory
	// budget. Role is the role of a caller on another router, or empty if it is unknown.
	Must bool
	Role []byte
	// Reports is true if the callee's load is tracked for the selection LeastBusy. The callee must then call Realm.Ended
	// when a call of the registration ends, or its concurrency limit changes.
	Reports bool
	// Watched is true if the callee must record the call's outcome in a CalleeHealth, for outlier detection.
	Watched bool
	// Early is true if an earlier call of the same caller is still on its way to this router. The callee must hold this call
	// back until Callee.Release names Ticket. A call that is returned and delivered again gets another ticket.
	Early  bool
	Ticket uint64

	calls         *Router
	procedure     *registry.Procedure
	registeredURI string // the registered URI; Procedure returns it if URI is empty
	key           uint64 // the hash of the call's routing key; see Call.Key
	// number is the sequence number that determines the call's place in the procedure's queue, in case this callee does not
	// take it. It is 0 if no earlier call can be waiting.
	number uint64
	// record is the state needed to route the call again. It is zero if the caller is on another router.
	record callRecord

	converted *conversions // the payload in other serializations, or nil; see Converted
	// rotationLockHolder points to this Delivery while the procedure's round-robin mutex is held for it. The self-pointer keeps
	// a copy of the Delivery from unlocking the mutex.
	rotationLockHolder *Delivery
}

// Procedure returns the URI that was called.
func (d *Delivery) Procedure() string {
	if d.URI != "" {
		return d.URI
	}
	return d.registeredURI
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
	// Via batches the writes of the goroutine that has read the answer from a connection. Caller.Answer may send with it,
	// but must not keep it.
	Via      *backlog.Via
	Progress bool
	Error    string
	// Lost is true if the callee or its router was lost after the call was delivered, or may have been.
	Lost bool
	// Declined is true if every callee has declined the call. Only the caller's router sets it.
	Declined bool
	// Served is how long the callee took to answer, or 0 if it did not answer.
	Served  time.Duration
	Details wamp.Dict
	Payload wamp.Payload
}

// Waiter applies backpressure: it lets a goroutine block until memory or buffer space is available.
type Waiter interface {
	// WaitRoom blocks until space may be available, or ctx is done.
	WaitRoom(ctx context.Context) error
}
