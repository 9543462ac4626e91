package cluster

import (
	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/events"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/wire"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Registration is a request to join the callee list of a procedure.
type Registration struct {
	URI     string
	Match   wamp.Match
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
	Match    wamp.Match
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
	Event(realm string, e *events.Event) events.Waiter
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
	Kept(realm string, yield func(e *events.Event) bool)
	// Keep stores a retained event or a history event from another replica. It ignores events that are already stored.
	Keep(realm string, e *events.Event)
	// Changed is called when the callee list of a procedure has changed, or with an empty key when the set of members has
	// changed. It is called often, so it must return quickly.
	Changed(key registry.ProcedureKey)
	// Pending calls f with the callee and the caller of each call that was delivered to a session
	// here and has no answer.
	Pending(f func(calls.Callee, calls.Caller))
	// WantsMeta reports whether the Host needs a realm's meta events of the given kind. It must not block, nor call the node.
	WantsMeta(realm string, kind control.MetaKind) bool
	// ReceiveNote handles a message from another router. It must not block, and the content is valid only during the call.
	ReceiveNote(from *registry.Member, note wire.Note)
	// ObservePeers is called once, during Start. live returns the other routers that Node.Members lists.
	ObservePeers(live func() []*registry.Member)
	// RouterReconnected is called when a router that was unreachable is connected again. It must not block.
	RouterReconnected(control.RouterReconnection)
}
