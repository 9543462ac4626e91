package broker

import (
	"github.com/wamp-operator/wamp-operator/internal/namehash"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/events"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// topicName identifies a topic or a pattern in its realm.
type topicName struct {
	match wamp.Match
	uri   string
}

func (s *subscription) name() topicName { return topicName{s.match, s.uri} }

// assignIDs sets the public id of the new subscription s, and the id that its client receives. Called with c.mu held.
func (c *Client) assignIDs(s *subscription) {
	s.publicID = c.broker.publicID(s.name())
	s.id = c.session.GivenID(s.publicID)
	for c.byID[s.id] != nil { // hash collision with another subscription of this session
		s.publicID = wamp.RandomID()
		s.id = c.session.GivenID(s.publicID)
	}
}

// publicID returns the cluster-wide id for a new subscription to name. The id of a topic with a history rule never changes,
// because clients use it to read the history, also while the topic has no subscribers.
func (b *Broker) publicID(name topicName) wamp.ID {
	if id, known := b.knownPublicID(name); known {
		return id
	}
	if id := b.realm.NewSubscriptionID(name.match, name.uri); id != 0 {
		return id
	}
	return namehash.SubscriptionID(b.name, name.match, name.uri)
}

// knownPublicID returns the cluster-wide id of a subscription to name, if name has a history rule or a subscriber on this router.
func (b *Broker) knownPublicID(name topicName) (wamp.ID, bool) {
	if id, ok := b.HistoryID(name.match, name.uri); ok {
		return id, true
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if t := b.topic(name); t != nil {
		return t.id, true
	}
	return 0, false
}

// GivenID returns the id by which the client knows its subscription to a topic or pattern, or 0 if it has none.
// It may be called from any goroutine.
func (c *Client) GivenID(match wamp.Match, uri string) wamp.ID {
	if s := c.subscriptionTo(match, uri); s != nil {
		return s.id
	}
	return 0
}

// SubscribersWithOwnIDs returns the local sessions that receive the events of topic and use session-specific registration
// and subscription ids (Session.OwnIDs).
func (b *Broker) SubscribersWithOwnIDs(topic string) map[wamp.ID]struct{} {
	sessions := map[wamp.ID]struct{}{}
	for _, t := range b.find(topic, nil) {
		for _, s := range t.list() {
			if s.client.session.OwnIDs {
				sessions[s.client.session.ID] = struct{}{}
			}
		}
	}
	return sessions
}

// PublishLocalTo is like PublishLocal, but delivers the event only to the given session.
func (b *Broker) PublishLocalTo(session wamp.ID, topic string, payload wamp.Payload) {
	event := &events.Event{Topic: topic, Publication: wamp.RandomID(), Payload: payload}
	b.deliver(event, &options{audience: &audience{eligible: []wamp.ID{session}}}, nil)
}

// historyIDs are the subscription ids of the topics and patterns with a history rule.
type historyIDs struct {
	byName map[topicName]wamp.ID
	byID   map[wamp.ID]topicName
}

// newHistoryIDs assigns each rule a subscription id: the hash of its topic or, after a collision, the next free number. So
// the ids are the same on every router.
func newHistoryIDs(realm string, rules []HistoryRule) *historyIDs {
	ids := &historyIDs{byName: map[topicName]wamp.ID{}, byID: map[wamp.ID]topicName{}}
	for _, rule := range rules {
		name := topicName{rule.Match, rule.URI}
		if ids.byName[name] != 0 {
			continue
		}
		id := namehash.SubscriptionID(realm, rule.Match, rule.URI)
		for _, taken := ids.byID[id]; taken; _, taken = ids.byID[id] {
			id = id%wamp.MaxID + 1
		}
		ids.byName[name] = id
		ids.byID[id] = name
	}
	return ids
}

// HistoryID returns the subscription id of a topic or pattern with its own history rule. Its
// history can be read even when it has no subscribers.
func (b *Broker) HistoryID(match wamp.Match, uri string) (wamp.ID, bool) {
	id, ok := b.historyIDs.Load().byName[topicName{match, uri}]
	return id, ok
}

// HistoryTopic returns the topic or pattern of the history rule with this subscription id. It is the inverse of HistoryID.
func (b *Broker) HistoryTopic(subscription wamp.ID) (match wamp.Match, uri string, ok bool) {
	name, ok := b.historyIDs.Load().byID[subscription]
	return name.match, name.uri, ok
}
