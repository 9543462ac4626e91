package meta

import (
	"strings"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// topics maps each kind of meta event to the topic on which it is published.
var topics = map[cluster.MetaKind]string{
	cluster.SessionJoined:            "wamp.session.on_join",
	cluster.SessionLeft:              "wamp.session.on_leave",
	cluster.RegistrationCreated:      "wamp.registration.on_create",
	cluster.RegistrationRegistered:   "wamp.registration.on_register",
	cluster.RegistrationUnregistered: "wamp.registration.on_unregister",
	cluster.RegistrationDeleted:      "wamp.registration.on_delete",
	control.RegistrationActive:       "wamp.registration.on_active",
	cluster.SubscriptionCreated:      "wamp.subscription.on_create",
	cluster.SubscriptionSubscribed:   "wamp.subscription.on_subscribe",
	cluster.SubscriptionUnsubscribed: "wamp.subscription.on_unsubscribe",
	cluster.SubscriptionDeleted:      "wamp.subscription.on_delete",
}

// NeedsMetaEvents reports whether Event must be called for changes of this kind. It saves work in a realm with many clients,
// where most meta events have no subscriber.
func (m *Meta) NeedsMetaEvents(kind cluster.MetaKind) bool {
	return kind == cluster.TestamentDue || kind == control.RegistrationActive || m.broker.HasSubscribers(topics[kind])
}

// Event publishes a change in the cluster to the subscribers on this replica, or delivers a
// testament to them. It is called in order, from one goroutine.
func (m *Meta) Event(e *cluster.MetaEvent) {
	if e.Kind == cluster.TestamentDue {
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
	if e.Kind == cluster.SessionLeft && m.crossbar() {
		args = args[:1]
	}
	var excluded []wamp.ID
	// Exclude the new session from its own on_join event. It may have subscribed before the event got here.
	if e.Kind == cluster.SessionJoined {
		excluded = []wamp.ID{e.Info.Session}
	}
	if e.ID != 0 {
		excluded = m.publishWithSessionSpecificIDs(topic, e)
	}
	m.broker.PublishLocal(topic, wamp.MustPayload(wamp.MessagePack, args, nil), excluded...)
}

// isMetaSubscription reports whether e is about a subscription to a topic of the meta API itself. Such events are not
// published.
func isMetaSubscription(e *cluster.MetaEvent) bool {
	return e.Kind >= cluster.SubscriptionCreated && strings.HasPrefix(e.URI, "wamp.")
}

// eventArguments returns the positional arguments of the EVENT that subscribers receive for e.
func (m *Meta) eventArguments(e *cluster.MetaEvent) []any {
	switch e.Kind {
	case cluster.SessionJoined:
		return []any{details(e.Info)}
	case cluster.SessionLeft:
		return []any{uint64(e.Info.Session), e.Info.AuthID, e.Info.AuthRole}
	case cluster.RegistrationCreated:
		return []any{uint64(e.Session), registrationDetails(e.ID, e.Created, e.URI, e.Match, e.Invoke)}
	case control.RegistrationActive:
		return []any{uint64(e.Session), uint64(e.ID), m.withService(activeDetails(e.ID, e.URI, e.Match, e.Active), e.Match, e.URI)}
	case cluster.SubscriptionCreated:
		return []any{uint64(e.Session), subscriptionDetails(e.ID, e.Created, e.URI, e.Match)}
	}
	return []any{uint64(e.Session), uint64(e.ID)}
}
