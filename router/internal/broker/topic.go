package broker

import (
	"slices"
	"sync/atomic"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// topic is a topic or a pattern with at least one subscriber on this replica.
type topic struct {
	uri   string
	match wamp.Match
	id    wamp.ID // the cluster-wide subscription id; a client may have received a different id

	// subscribers is read without a lock. Elements within the length of a published slice never
	// change. Broker.mu guards appends.
	subscribers      atomic.Pointer[[]*subscription]
	endedSubscribers int // number of ended subscriptions still in subscribers; guarded by Broker.mu
}

// topicSize is the approximate memory, in bytes, that a topic uses in the broker. Its URI is not included, because a
// subscription shares that string.
const topicSize = 220

// eagerCompactionLimit is the length up to which a topic's subscriber list is compacted whenever a subscriber leaves. Longer lists
// are compacted when half of their subscribers have left, so that the cost of many departures stays linear.
const eagerCompactionLimit = 32

func (t *topic) list() []*subscription {
	if s := t.subscribers.Load(); s != nil {
		return *s
	}
	return nil
}

// addSubscriber makes a subscription visible to publishers.
func (b *Broker) addSubscriber(s *subscription) {
	b.mu.Lock()
	defer b.mu.Unlock()
	t := b.topic(s.name())
	if t == nil {
		t = &topic{uri: s.uri, match: s.match, id: s.publicID}
		b.limits.Lasting.Force(topicSize)
		if s.match == wamp.Exact {
			b.topics.Store(t.uri, t)
		} else {
			b.byPattern[s.name()] = t
			b.patterns.Add(t.match, t.uri, t)
			b.patternCount.Add(1)
		}
	}
	list := append(t.list(), s)
	t.subscribers.Store(&list)
	s.topic = t
}

// removeSubscriber removes s from its topic, and deletes the topic if s was its last subscription.
func (b *Broker) removeSubscriber(s *subscription) {
	b.mu.Lock()
	defer b.mu.Unlock()
	t := s.topic
	if t == nil {
		return
	}
	s.topic = nil
	list := t.list()
	switch t.endedSubscribers++; {
	case t.endedSubscribers == len(list):
		b.limits.Lasting.Give(topicSize)
		if t.match == wamp.Exact {
			b.topics.Delete(t.uri)
		} else {
			delete(b.byPattern, s.name())
			b.patterns.Remove(t.match, t.uri)
			b.patternCount.Add(-1)
		}
	case len(list) <= eagerCompactionLimit || t.endedSubscribers > len(list)/2:
		left := slices.DeleteFunc(slices.Clone(list), func(o *subscription) bool { return o.topic == nil })
		t.subscribers.Store(&left)
		t.endedSubscribers = 0
	}
}

// topic returns the topic or pattern with a name, if it has subscribers. Called with mu held.
func (b *Broker) topic(name topicName) *topic {
	if name.match == wamp.Exact {
		return b.exact(name.uri)
	}
	return b.byPattern[name]
}

func (b *Broker) exact(uri string) *topic {
	if t, ok := b.topics.Load(uri); ok {
		return t.(*topic)
	}
	return nil
}

// find appends to found the subscribed topic and patterns that match uri, and returns the result.
func (b *Broker) find(uri string, found []*topic) []*topic {
	if t := b.exact(uri); t != nil {
		found = append(found, t)
	}
	if b.patternCount.Load() > 0 {
		found = b.findPatterns(uri, found)
	}
	return found
}

func (b *Broker) findPatterns(uri string, found []*topic) []*topic {
	b.patterns.Each(uri, func(t *topic) { found = append(found, t) })
	return found
}

// Topics returns the number of topics and patterns with a subscriber on this replica.
func (b *Broker) Topics() int {
	n := int(b.patternCount.Load())
	for range b.topics.Range {
		n++
	}
	return n
}

// HasSubscribers reports whether an event on the topic has a subscriber on this replica.
func (b *Broker) HasSubscribers(topic string) bool { return len(b.find(topic, nil)) > 0 }
