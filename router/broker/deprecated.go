package broker

import (
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Peer is the former name of Client.
//
// Deprecated: Use Client.
type Peer = Client

// Local is the former name of PublishLocal.
//
// Deprecated: Use PublishLocal.
func (b *Broker) Local(topic string, payload wamp.Payload) { b.PublishLocal(topic, payload) }

// RememberedBy is the former name of HistoryTopic.
//
// Deprecated: Use HistoryTopic.
func (b *Broker) RememberedBy(subscription wamp.ID) (match wamp.Match, uri string, ok bool) {
	return b.HistoryTopic(subscription)
}

// Remembers is the former name of HistoryID.
//
// Deprecated: Use HistoryID.
func (b *Broker) Remembers(match wamp.Match, uri string) (wamp.ID, bool) {
	return b.HistoryID(match, uri)
}

// Wanted is the former name of HasSubscribers.
//
// Deprecated: Use HasSubscribers.
func (b *Broker) Wanted(topic string) bool { return b.HasSubscribers(topic) }
