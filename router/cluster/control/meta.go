package control

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// MetaKind is what a MetaEvent reports.
type MetaKind uint8

// The kinds of changes.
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
	// RegistrationActive reports that another callee is active, or none.
	RegistrationActive
)

// MetaEvent is a change in what this replica knows about the cluster. Each replica informs its own
// subscribers, so every subscriber gets each change once and in order.
type MetaEvent struct {
	Kind    MetaKind
	Realm   string
	Session wamp.ID
	// URI, Match, ID and Created describe the registration or subscription.
	URI     string
	Match   registry.Match
	ID      wamp.ID
	Created time.Time
	Invoke  registry.Policy
	// Info is set for sessions.
	Info *registry.SessionInfo
	// Testament is set for TestamentDue.
	Testament []byte
	// Active is set for RegistrationActive.
	Active *Activation
	// Elected reports, for RegistrationActive, that the event is the result of an election: that of a service, whose
	// key URI then has, or that of a procedure outside of a service.
	Elected bool
	// Announcement is not nil if calls wait for the event.
	Announcement *Announcement
}

// emit reports a change to the router. While a member is joining it learns the existing state,
// which is not a change.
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
