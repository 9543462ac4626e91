package meta

import (
	"slices"

	"github.com/wamp-operator/wamp-operator/router/cluster"
	"github.com/wamp-operator/wamp-operator/router/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Answers and events name a registration or subscription by the id that their receiver was given for it, and by
// its public id if the receiver does not have it. Arguments may be the public id, or the id that any callee or
// subscriber was given.

// procedureIDs is a Realm whose ids of procedures are not those that clients see.
type procedureIDs interface {
	ProcedureID(match cluster.Match, uri string) wamp.ID
	FindPublicID(public wamp.ID) (wamp.ID, bool)
}

var _ procedureIDs = (*cluster.Realm)(nil)

// procedureID returns the id that this replica uses for a procedure.
func (m *Meta) procedureID(realm string, match cluster.Match, uri string) wamp.ID {
	if ids, ok := m.realm.(procedureIDs); ok {
		return ids.ProcedureID(match, uri)
	}
	return cluster.RegistrationID(realm, match, uri)
}

// registrationID returns the id of a registration for a session on this replica.
func (m *Meta) registrationID(receiver wamp.ID, p *cluster.ProcedureInfo) wamp.ID {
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

// subscriptionID returns the id of a subscription for a session on this replica.
func (m *Meta) subscriptionID(receiver wamp.ID, s *cluster.SubscriptionInfo) wamp.ID {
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

// listedID returns an id for a list. A list of what one session has, which is member, has the ids of that session.
// idOf returns the id for a session on this replica.
func (m *Meta) listedID(a *arguments, member, public wamp.ID, idOf func(session wamp.ID) wamp.ID) wamp.ID {
	if member == 0 {
		return idOf(a.caller.ID)
	}
	if _, _, _, here := m.connected.Session(member); here || !a.caller.OwnIDs {
		return idOf(member)
	}
	return session.ExchangeID(public, member)
}

// eachPublicID calls found with the public ids that an id in an argument can stand for, the likely ones first,
// until found reports true.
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

// findRegistration returns the id that this replica uses for the registration in an argument, or 0.
func (m *Meta) findRegistration(a *arguments, id wamp.ID) (local wamp.ID) {
	ids, ok := m.realm.(procedureIDs)
	if !ok {
		return id
	}
	m.eachPublicID(a, id, func(public wamp.ID) bool {
		local, ok = ids.FindPublicID(public)
		return ok
	})
	return local
}

// findSubscription returns the subscription in an argument. A topic with a history rule is found even without
// subscribers.
func (m *Meta) findSubscription(a *arguments, id wamp.ID) (s cluster.SubscriptionInfo, ok bool) {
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

// publishWithGivenIDs sends an event about a registration or subscription to each subscriber that knows it by an id of
// its own, and returns these sessions.
func (m *Meta) publishWithGivenIDs(topic string, e *cluster.MetaEvent) (served []wamp.ID) {
	for receiver := range m.broker.SubscribersWithOwnIDs(topic) {
		own := *e
		switch {
		case receiver == e.Session: // it may not have got its id yet, or have given it up
			own.ID = session.ExchangeID(e.ID, receiver)
		case e.Kind >= cluster.SubscriptionCreated && e.Kind <= cluster.SubscriptionDeleted:
			own.ID = m.subscriptionID(receiver, &cluster.SubscriptionInfo{Match: e.Match, Topic: e.URI, ID: e.ID})
		default:
			own.ID = m.registrationID(receiver, &cluster.ProcedureInfo{Registration: m.procedureID(e.Realm, e.Match, e.URI), PublicID: e.ID})
		}
		if own.ID != e.ID {
			m.broker.PublishLocalTo(receiver, topic, wamp.MustPayload(wamp.MessagePack, m.eventArguments(&own), nil))
			served = append(served, receiver)
		}
	}
	slices.Sort(served) // as PublishLocal needs it
	return served
}
