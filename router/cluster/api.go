package cluster

import (
	"github.com/wamp-operator/wamp-operator/router/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/cluster/internal/calls"
	"github.com/wamp-operator/wamp-operator/router/cluster/internal/events"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/base/backlog"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Registration is a request to join the callee list of a procedure.
type Registration struct {
	URI     string
	Match   registry.Match
	Invoke  registry.Policy
	Flags   registry.RegistrationFlags
	Session wamp.ID
	Callee  Callee
	// Via is that of the goroutine that calls Register, or nil.
	Via *backlog.Via
}

// Subscription is the subscription of a session to a topic or a pattern of topics.
type Subscription struct {
	// PublicID is the id that clients see; 0 for SubscriptionID. Unsubscribe ignores it.
	PublicID wamp.ID
	Topic    string
	Match    registry.Match
	Session  wamp.ID
	// Via is that of the goroutine that calls Subscribe, or nil. Unsubscribe ignores it.
	Via *backlog.Via
}

// Testament is an event that is published when a session has ended (WAMP advanced profile,
// "Testaments"). If the session's replica is lost, the other replicas publish it.
type Testament struct {
	Session wamp.ID
	// Number distinguishes the testaments of a session.
	Number uint64
	// Content is defined by the broker.
	Content []byte
}

// Host is the router that uses the node.
type Host interface {
	// Event delivers an event from another replica to the local subscribers of its topic. It never
	// blocks, and the event is valid only during the call. If a subscriber is slow, Event returns
	// what the publisher should wait for before the next event.
	Event(realm string, e *Event) Waiter
	// Meta reports a change in the cluster. It is called by one goroutine, for each realm in the order of the
	// changes. Only a change of an active callee can pass earlier changes of other kinds.
	Meta(e *control.MetaEvent)
	// Message handles a message of Realm.SendToSession about a session that is connected here.
	Message(realm string, session wamp.ID, message []byte)
	// Revoke removes a registration from a session that is connected here. While the cluster was
	// split, an older callee registered the procedure with policy single.
	Revoke(realm string, session, registration wamp.ID)
	// Kept yields the events of a realm that this replica keeps: retained events and the history of
	// topics. Another replica has requested them with Realm.RequestKeptEvents. The yielded event is
	// used only during yield.
	Kept(realm string, yield func(e *Event) bool)
	// Keep handles a kept event that another replica has sent. It ignores events that it already
	// has.
	Keep(realm string, e *Event)
	// Changed reports that the callee list of a procedure has changed, or the set of members if the
	// key is empty. It is called often, so it must return quickly.
	Changed(key registry.ProcedureKey)
	// Pending calls f with the callee and the caller of each call that was delivered to a session
	// here and has no answer.
	Pending(f func(Callee, Caller))
}

// The contract with the dealer. The documentation of the fields and methods is at the types in package calls.
type (
	// Callee is a session connected to this replica that registered a procedure.
	Callee = calls.Callee
	// Caller receives the answers to one call.
	Caller = calls.Caller
	// Call is a CALL from a client of this replica.
	Call = calls.Call
	// CallFlags are options of a call that its callee's replica must know.
	CallFlags = calls.CallFlags
	// Order preserves the order of the calls of one session. The zero value is ready to use.
	Order = calls.Order
	// Delivery is a call for a callee of this replica.
	Delivery = calls.Delivery
	// Answer is a RESULT, or an ERROR if Error is not empty.
	Answer = calls.Answer
	// Interruption is the cancellation of a call at its callee.
	Interruption = calls.Interruption
	// CancelMode determines what happens to the invocation of a canceled call.
	CancelMode = calls.CancelMode
	// Waiter is what a call waits for if there is no room for it.
	Waiter = calls.Waiter
	// NoRoom is an ErrBusy because there is no memory for a copy of the call.
	NoRoom = calls.NoRoom
	// CalleeHealth is the record of one registration of a callee, for outlier detection.
	CalleeHealth = calls.CalleeHealth
)

// Event is a publication on its way to the subscribers of a topic.
type Event = events.Event

const (
	// ReceiveProgress reports that the caller accepts progressive results
	// (CALL.Options.receive_progress).
	ReceiveProgress = calls.ReceiveProgress
	// Progress reports that further pieces of this call follow (CALL.Options.progress).
	Progress = calls.Progress
	// Queue makes the call wait at its callee, because every callee is at its concurrency limit.
	// The cluster does not set it: calls wait at their caller's replica.
	Queue = calls.Queue
	// Disclosed reports that the caller's identity is disclosed to every callee
	// (CALL.Options.disclose_me).
	Disclosed = calls.Disclosed
	// LastAttempt reports that an idempotent call is not sent again if it is lost once more.
	LastAttempt = calls.LastAttempt
	// Addressed reports that the caller has named the only callee that may get the call.
	Addressed = calls.Addressed
)

const (
	// KillNoWait interrupts the callee. The caller is answered at once.
	KillNoWait = calls.KillNoWait
	// Kill interrupts the callee. The caller gets the callee's answer.
	Kill = calls.Kill
	// Skip does not interrupt the callee. The caller is answered at once.
	Skip = calls.Skip
)

// The errors of Callee.Deliver.
var (
	ErrGone  = calls.ErrGone
	ErrBusy  = calls.ErrBusy
	ErrLimit = calls.ErrLimit
)

// SameCall reports whether two callers stand for the same call.
func SameCall(a, b Caller) bool { return calls.SameCall(a, b) }

// KeyHash returns the hash of a key, which is equal in all serializations. A key is a string, a
// number, a boolean or binary data. The hash of any other value is 0. The hash of a key never is.
func KeyHash(v wamp.Value) uint64 { return calls.KeyHash(v) }
