package meta

import (
	"fmt"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/broker"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func subscriptionDetails(id wamp.ID, created time.Time, uri string, match wamp.Match) map[string]any {
	return map[string]any{"id": uint64(id), "created": formatTime(created), "uri": uri, "match": match.String()}
}

func (m *Meta) subscriptionList(a *arguments) (result, error) {
	subscriber, err := m.crossbarSession(a)
	if err != nil {
		return result{}, err
	}
	list := newIDsByMatchPolicy()
	for s := range m.realm.Subscriptions {
		if subscriber == 0 || slices.Contains(s.Sessions, subscriber) {
			list.add(s.Match, m.listedID(a, subscriber, s.ID, func(of wamp.ID) wamp.ID { return m.subscriptionID(of, &s) }))
		}
	}
	return singleResult(list.sorted()), nil
}

// subscriptionLookup returns the subscription id of a topic or pattern. A topic with an event history has an id even without
// subscribers, so that clients can pass it to get_events.
func (m *Meta) subscriptionLookup(a *arguments) (result, error) {
	match, err := a.match(1)
	if err != nil {
		return result{}, err
	}
	uri, err := a.uri("topic", match)
	if err != nil {
		return result{}, err
	}
	if s, ok := m.realm.SubscriptionOf(match, uri); ok {
		return singleResult(m.subscriptionID(a.caller.ID, &s)), nil
	}
	if id, ok := m.broker.HistoryID(match, uri); ok {
		return singleResult(id), nil
	}
	return singleResult(nil), nil
}

func (m *Meta) subscriptionMatch(a *arguments) (result, error) {
	uri, err := a.uri("topic", wamp.Exact)
	if err != nil {
		return result{}, err
	}
	if ids := m.realm.MatchSubscriptions(uri); len(ids) > 0 {
		for i, id := range ids {
			if s, ok := m.realm.Subscription(id); ok {
				ids[i] = m.subscriptionID(a.caller.ID, &s)
			}
		}
		return singleResult(ids), nil
	}
	return singleResult(nil), nil
}

// subscription looks up the subscription whose id is the call's first argument. It fails if there are no subscribers.
func (m *Meta) subscription(a *arguments) (registry.SubscriptionInfo, error) {
	id, err := a.id(0, "subscription", true)
	if err != nil {
		return registry.SubscriptionInfo{}, err
	}
	s, ok := m.findSubscription(a, id)
	if !ok || len(s.Sessions) == 0 {
		return s, noSuchSubscription(id)
	}
	return s, nil
}

func noSuchSubscription(id wamp.ID) error {
	return &registry.Error{URI: wamp.ErrNoSuchSubscription, Message: fmt.Sprintf("the realm has no subscription %d", id)}
}

func (m *Meta) subscriptionGet(a *arguments) (result, error) {
	s, err := m.subscription(a)
	return singleResult(subscriptionDetails(m.subscriptionID(a.caller.ID, &s), s.Created, s.Topic, s.Match)), err
}

func (m *Meta) listSubscribers(a *arguments) (result, error) {
	s, err := m.subscription(a)
	return singleResult(append([]wamp.ID{}, s.Sessions...)), err
}

func (m *Meta) countSubscribers(a *arguments) (result, error) {
	s, err := m.subscription(a)
	return singleResult(len(s.Sessions)), err
}

// removeSubscriber removes a subscription from a session (WAMP advanced profile, "Subscription
// Revocation").
func (m *Meta) removeSubscriber(a *arguments) (result, error) {
	s, err := m.subscription(a)
	if err != nil {
		return result{}, err
	}
	subscriber, err := a.id(1, "session", true, "subscriber_id")
	if err != nil {
		return result{}, err
	}
	reason, err := a.reason(2)
	if err != nil {
		return result{}, err
	}
	if _, listed := m.realm.Session(subscriber); !listed && slices.Contains(s.Sessions, subscriber) { // an HTTP event stream
		return result{}, m.removeStream(s, subscriber)
	}
	stayedInReach := m.realm.WatchRouterOf(subscriber)
	o := command{Do: doUnsubscribe, Match: s.Match, URI: s.Topic, Reason: reason}
	if !slices.Contains(s.Sessions, subscriber) || !m.realm.SendToSession(subscriber, o.encode()) {
		return result{}, &registry.Error{URI: m.notAttachedErrorURI(subscriber, wamp.ErrNoSuchSubscription), Message: fmt.Sprintf("the session %d is not a subscriber of %s", subscriber, s.Topic)}
	}
	return result{}, awaitRemoval(stayedInReach, func() bool { return m.hasSubscriber(s, subscriber) })
}

// removeStream ends the HTTP event stream with this id, which subscribes to s.
func (m *Meta) removeStream(s registry.SubscriptionInfo, stream wamp.ID) error {
	if err := m.broker.Evict(broker.Eviction{Session: stream}); err != nil {
		return err
	}
	// An eviction also reaches a router that returns.
	return awaitRemoval(func() bool { return true }, func() bool { return m.hasSubscriber(s, stream) })
}

func (m *Meta) hasSubscriber(s registry.SubscriptionInfo, subscriber wamp.ID) bool {
	current, _ := m.realm.SubscriptionOf(s.Match, s.Topic)
	return slices.Contains(current.Sessions, subscriber)
}
