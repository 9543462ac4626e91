package meta

import (
	"slices"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A registration or subscription has one public id, but a session may have received a different id for it in REGISTERED or
// SUBSCRIBED. Answers and events use the id that their receiver was given, or the public id if the receiver is not a callee
// or subscriber. Arguments may be the public id, or the id that any callee or subscriber was given.

// registrationID returns the id by which a local session knows the registration p: the id in its REGISTERED if it is a
// callee, and otherwise the cluster-wide id.
func (m *Meta) registrationID(receiver wamp.ID, p *registry.ProcedureInfo) wamp.ID {
	if _, callee, _, ok := m.connected.Session(receiver); ok {
		if id := callee.GivenID(p.Registration); id != 0 {
			return id
		}
	}
	if p.PublicID == 0 {
		return p.Registration
	}
	return p.PublicID
}

// subscriptionID returns the id by which a local session knows the subscription s: the id in its SUBSCRIBED if it is a
// subscriber, and otherwise the cluster-wide id.
func (m *Meta) subscriptionID(receiver wamp.ID, s *registry.SubscriptionInfo) wamp.ID {
	if _, _, subscriber, ok := m.connected.Session(receiver); ok {
		if id := subscriber.GivenID(s.Match, s.Topic); id != 0 {
			return id
		}
	}
	if id, ok := m.broker.HistoryID(s.Match, s.Topic); ok {
		return id
	}
	return s.ID
}

// listedID returns the id under which wamp.registration.list or wamp.subscription.list reports an entry, since sessions may
// know the same entry by different ids. holder is the session to which the list is restricted, and whose ids are used. If
// holder is 0, the caller's ids are used. idOf returns the id by which a local session knows the entry.
func (m *Meta) listedID(a *arguments, holder, public wamp.ID, idOf func(session wamp.ID) wamp.ID) wamp.ID {
	if holder == 0 {
		return idOf(a.caller.ID)
	}
	if _, _, _, here := m.connected.Session(holder); here || !a.caller.OwnIDs {
		return idOf(holder)
	}
	return session.ExchangeID(public, holder)
}

// eachPublicID calls found with each cluster-wide (public) id that a client's registration or subscription id may stand for,
// until found returns true. It tries id itself first, then reads it as an id specific to the caller's session, and then as
// another session's.
func (m *Meta) eachPublicID(a *arguments, id wamp.ID, found func(public wamp.ID) bool) {
	if found(id) || found(session.ExchangeID(id, a.caller.ID)) {
		return
	}
	if !a.caller.OwnIDs {
		return
	}
	for s := range m.realm.Sessions {
		if found(session.ExchangeID(id, s.Session)) {
			return
		}
	}
}

// findRegistration converts a registration id that a client has passed to this router's internal id. It returns 0 if there
// is no such registration.
func (m *Meta) findRegistration(a *arguments, id wamp.ID) (local wamp.ID) {
	m.eachPublicID(a, id, func(public wamp.ID) bool {
		var ok bool
		local, ok = m.realm.FindPublicID(public)
		return ok
	})
	return local
}

// findSubscription looks up a subscription by an id that a client has passed. A topic with an event history is found even
// without subscribers.
func (m *Meta) findSubscription(a *arguments, id wamp.ID) (s registry.SubscriptionInfo, ok bool) {
	m.eachPublicID(a, id, func(public wamp.ID) bool {
		if match, uri, isHistory := m.broker.HistoryTopic(public); isHistory {
			s, _ = m.realm.SubscriptionOf(match, uri)
			s.Match = match
			s.Topic = uri
			ok = true
		} else {
			s, ok = m.realm.Subscription(public)
		}
		return ok
	})
	return s, ok
}

// publishWithSessionSpecificIDs sends the meta event e separately to each subscriber that knows the registration or subscription by a
// session-specific id. It returns these sessions, sorted.
func (m *Meta) publishWithSessionSpecificIDs(topic string, e *control.MetaEvent) (served []wamp.ID) {
	for receiver := range m.broker.SubscribersWithOwnIDs(topic) {
		own := *e
		switch {
		// The session that caused the event may not have its session-specific id yet, or may have released it. So compute
		// that id instead of looking it up.
		case receiver == e.Session:
			own.ID = session.ExchangeID(e.ID, receiver)
		case e.Kind >= control.SubscriptionCreated && e.Kind <= control.SubscriptionDeleted:
			own.ID = m.subscriptionID(receiver, &registry.SubscriptionInfo{Match: e.Match, Topic: e.URI, ID: e.ID})
		default:
			own.ID = m.registrationID(receiver, &registry.ProcedureInfo{Registration: m.realm.ProcedureID(e.Match, e.URI), PublicID: e.ID})
		}
		if own.ID != e.ID {
			m.broker.PublishLocalTo(receiver, topic, wamp.MustPayload(wamp.MessagePack, m.eventArguments(&own), nil))
			served = append(served, receiver)
		}
	}
	slices.Sort(served) // PublishLocal needs its excluded sessions sorted
	return served
}
