package meta

import (
	"strings"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// topics maps each kind of meta event to the topic on which it is published.
var topics = map[control.MetaKind]string{
	control.SessionJoined:            "wamp.session.on_join",
	control.SessionLeft:              "wamp.session.on_leave",
	control.RegistrationCreated:      "wamp.registration.on_create",
	control.RegistrationRegistered:   "wamp.registration.on_register",
	control.RegistrationUnregistered: "wamp.registration.on_unregister",
	control.RegistrationDeleted:      "wamp.registration.on_delete",
	control.RegistrationActive:       "wamp.registration.on_active",
	control.SubscriptionCreated:      "wamp.subscription.on_create",
	control.SubscriptionSubscribed:   "wamp.subscription.on_subscribe",
	control.SubscriptionUnsubscribed: "wamp.subscription.on_unsubscribe",
	control.SubscriptionDeleted:      "wamp.subscription.on_delete",
}

// NeedsMetaEvents reports whether Event must be called for changes of this kind. It saves work in a realm with many clients,
// where most meta events have no subscriber.
func (m *Meta) NeedsMetaEvents(kind control.MetaKind) bool {
	return kind == control.TestamentDue || kind == control.RegistrationActive || m.broker.HasSubscribers(topics[kind])
}

// Event publishes a change in the cluster to the subscribers on this replica, or delivers a
// testament to them. It is called in order, from one goroutine.
func (m *Meta) Event(e *control.MetaEvent) {
	if e.Kind == control.TestamentDue {
		m.broker.Testament(e.Testament)
		return
	}
	if e.Elected && m.publishElection(e) {
		return
	}
	topic := topics[e.Kind]
	if topic == "" || isMetaSubscription(e) || !m.broker.HasSubscribers(topic) {
		return
	}
	args := m.eventArguments(e)
	if e.Kind == control.SessionLeft && m.crossbar() {
		args = args[:1]
	}
	var excluded []wamp.ID
	// Exclude the new session from its own on_join event. It may have subscribed before the event got here.
	if e.Kind == control.SessionJoined {
		excluded = []wamp.ID{e.Info.Session}
	}
	if e.ID != 0 {
		excluded = m.publishWithSessionSpecificIDs(topic, e)
	}
	m.broker.PublishLocal(topic, wamp.MustPayload(wamp.MessagePack, args, nil), excluded...)
}

// isMetaSubscription reports whether e is about a subscription to a topic of the meta API itself. Such events are not
// published.
func isMetaSubscription(e *control.MetaEvent) bool {
	return e.Kind >= control.SubscriptionCreated && strings.HasPrefix(e.URI, "wamp.")
}

// eventArguments returns the positional arguments of the EVENT that subscribers receive for e.
func (m *Meta) eventArguments(e *control.MetaEvent) []any {
	switch e.Kind {
	case control.SessionJoined:
		return []any{details(e.Info)}
	case control.SessionLeft:
		return []any{uint64(e.Info.Session), e.Info.AuthID, e.Info.AuthRole}
	case control.RegistrationCreated:
		return []any{uint64(e.Session), registrationDetails(e.ID, e.Created, e.URI, e.Match, e.Invoke)}
	case control.RegistrationActive:
		return []any{uint64(e.Session), uint64(e.ID), m.withService(activeDetails(e.ID, e.URI, e.Match, e.Active), e.Match, e.URI)}
	case control.SubscriptionCreated:
		return []any{uint64(e.Session), subscriptionDetails(e.ID, e.Created, e.URI, e.Match)}
	}
	return []any{uint64(e.Session), uint64(e.ID)}
}
