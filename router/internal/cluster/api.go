package cluster

import (
	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/events"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Registration is a request to join the callee list of a procedure.
type Registration struct {
	URI     string
	Match   registry.Match
	Invoke  registry.Policy
	Flags   registry.RegistrationFlags
	Session wamp.ID
	Callee  RegisteringCallee
	// Via is the connection whose reader goroutine calls Register, or nil.
	Via *backlog.Via
}

// RegisteringCallee has all methods that the cluster needs of a local session with registrations. The registry lies below the
// packages that declare them, so it stores the session as a registry.CalleeHandle, which these packages convert back.
type RegisteringCallee interface {
	calls.Callee
	control.Callee
}

// Subscription is the subscription of a session to a topic or a pattern of topics.
type Subscription struct {
	// PublicID is the ID that clients see. If it is 0, the result of SubscriptionID is used. Unsubscribe ignores it.
	PublicID wamp.ID
	Topic    string
	Match    registry.Match
	Session  wamp.ID
	// Via is the connection whose reader goroutine calls Subscribe, or nil. Unsubscribe ignores it.
	Via *backlog.Via
}

// Testament is an event that is published when a session has ended (WAMP advanced profile,
// "Testaments"). If the session's replica is lost, the other replicas publish it.
type Testament struct {
	Session wamp.ID
	// Number distinguishes the testaments of a session.
	Number uint64
	// Content is the encoded event. Its format is up to the broker.
	Content []byte
}

// Host is the interface through which a Node calls back into its router.
type Host interface {
	// Event delivers an event from another replica to the local subscribers of its topic. It never blocks, and e is valid
	// only during the call. If a subscriber is slow, Event returns a Waiter on which the publisher should wait before its
	// next event.
	Event(realm string, e *Event) events.Waiter
	// Meta is called for each meta event in the cluster, from one goroutine. A realm's events arrive in order, except that a
	// change of the active callee can overtake events of other kinds.
	Meta(e *control.MetaEvent)
	// Message handles a message about a local session, which any router may have sent with Realm.SendToSession.
	Message(realm string, session wamp.ID, message []byte)
	// Revoke removes a registration from a local session. It is called if the registration has lost a conflict under the
	// policy single, as when another callee registered the same procedure during a network partition.
	Revoke(realm string, session, registration wamp.ID)
	// Kept yields the events of a realm that this replica keeps: retained events and the history of
	// topics. Another replica has requested them with Realm.RequestKeptEvents. The yielded event is
	// used only during yield.
	Kept(realm string, yield func(e *Event) bool)
	// Keep stores a retained event or a history event from another replica. It ignores events that are already stored.
	Keep(realm string, e *Event)
	// Changed is called when the callee list of a procedure has changed, or with an empty key when the set of members has
	// changed. It is called often, so it must return quickly.
	Changed(key registry.ProcedureKey)
	// Pending calls f with the callee and the caller of each call that was delivered to a session
	// here and has no answer.
	Pending(f func(Callee, Caller))
	// WantsMeta reports whether the Host needs a realm's meta events of the given kind. It must not block, nor call the node.
	WantsMeta(realm string, kind control.MetaKind) bool
	// ReceiveNote handles a message from another router. It must not block, and content is valid only during the call.
	ReceiveNote(from *registry.Member, content string)
	// ObservePeers is called once, during Start. live returns the other routers that Node.Members lists.
	ObservePeers(live func() []*registry.Member)
	// RouterReconnected is called when a router that was unreachable is connected again. It must not block.
	RouterReconnected(control.RouterReconnection)
	// RevocationsInDoubt is called when a router is linked again that does not pass on the revocations that this one has missed. It must
	// not block.
	RevocationsInDoubt()
}

// The types through which the dealer passes calls to the cluster and receives them. Package calls documents their fields and
// methods.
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
	// Waiter blocks a sender until there is capacity for its call or event.
	Waiter = calls.Waiter
	// NoRoom is the error for a call that cannot be delivered because the router's memory budget does not allow a copy of
	// it. It is a variant of ErrBusy.
	NoRoom = calls.NoRoom
	// CalleeHealth tracks the failed calls of one registration, for outlier detection.
	CalleeHealth = calls.CalleeHealth
)

// Event is a publication on its way to the subscribers of a topic.
type Event = events.Event

const (
	// ReceiveProgress means that the caller accepts progressive results (CALL.Options.receive_progress).
	ReceiveProgress = calls.ReceiveProgress
	// Progress means that further chunks of this progressive call follow (CALL.Options.progress).
	Progress = calls.Progress
	// Queue makes the call wait at its callee, because every callee is at its concurrency limit.
	// The cluster does not set it: calls wait at their caller's replica.
	Queue = calls.Queue
	// Disclosed means that the caller's identity is disclosed to every callee (CALL.Options.disclose_me).
	Disclosed = calls.Disclosed
	// LastAttempt means that an idempotent call is not sent again if it is lost once more.
	LastAttempt = calls.LastAttempt
	// Addressed means that the caller has named the only callee that may get the call.
	Addressed = calls.Addressed
	// ExtendsTimeout means that the caller's router extends a stream's timeout while the caller is behind in reading.
	ExtendsTimeout = calls.ExtendsTimeout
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

// SameCall reports whether a and b receive the answers to the same call.
func SameCall(a, b Caller) bool { return calls.SameCall(a, b) }

// KeyHash returns the hash of a key that selects a callee. The hash is the same in all serializations. It is nonzero for a
// string, a number, a boolean or binary data, and 0 for any other value.
func KeyHash(v wamp.Value) uint64 { return calls.KeyHash(v) }
