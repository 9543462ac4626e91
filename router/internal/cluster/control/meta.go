package control

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// MetaKind is the type of a MetaEvent.
type MetaKind uint8

// The kinds of meta events.
const (
	SessionJoined MetaKind = iota + 1
	SessionLeft
	RegistrationCreated
	RegistrationRegistered
	RegistrationUnregistered
	RegistrationDeleted
	SubscriptionCreated
	SubscriptionSubscribed
	SubscriptionUnsubscribed
	SubscriptionDeleted
	// TestamentDue reports a testament of a session that was lost with its replica. Each replica
	// publishes it to its own subscribers.
	TestamentDue
	// RegistrationActive reports that a procedure's active callee has changed, or that it has none any more.
	RegistrationActive
)

// MetaEvent is a change in this replica's view of the cluster's sessions, registrations or subscriptions. Each replica
// informs its own subscribers, so every subscriber gets each change once and in order.
type MetaEvent struct {
	Kind    MetaKind
	Realm   string
	Session wamp.ID
	// URI, Match, ID and Created describe the registration or subscription.
	URI     string
	Match   wamp.Match
	ID      wamp.ID
	Created time.Time
	Invoke  registry.Policy
	// Info is set for SessionJoined and SessionLeft.
	Info *registry.SessionInfo
	// Testament is set for TestamentDue.
	Testament []byte
	// Active is set for RegistrationActive.
	Active *Activation
	// Elected is true if a RegistrationActive event reports the result of a failover election, for a whole service or for a
	// procedure outside of any service. For a service, URI is the internal name under which the registry stores the service.
	Elected bool
	// Announcement is not nil if calls to a new active callee are held until the event has been published.
	Announcement *Announcement
}

// emit queues a meta event for publication, if it has a receiver. A router that is still joining emits nothing, because it
// only learns the existing state.
func (m *Machine) emit(e MetaEvent) {
	if m.State != Joining && (m.WantsEvent == nil || m.WantsEvent(e.Realm, e.Kind)) {
		m.Out.MetaEvents = append(m.Out.MetaEvents, e)
	}
}

func (m *Machine) emitProcedure(kind MetaKind, p *registry.Procedure, e *registry.Record) {
	if p.Key.IsService() {
		return
	}
	m.emit(MetaEvent{
		Kind: kind, Realm: p.Key.Realm, Session: e.Key.Session, URI: p.Key.URI, Match: p.Key.Match,
		ID: p.PublicID(), Created: registry.StampTime(e.Stamp), Invoke: e.Invoke,
	})
}

func (m *Machine) emitTopic(kind MetaKind, t *registry.Topic, e *registry.Record) {
	m.emit(MetaEvent{
		Kind: kind, Realm: t.Realm, Session: e.Key.Session, URI: t.URI, Match: t.Match, ID: t.ID, Created: registry.StampTime(e.Stamp),
	})
}
