package broker

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/events"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A revocation is a session kill (Eviction), or an event on a watched topic, which clears the answers of authorizers. Both travel as
// events, so a router that pauses or is cut off misses them. It catches up in this way:
//
//   - Every router keeps the revocations that it knows (revocationLog), and applies each only once.
//   - It passes copies along with its retained events, which the routers request of each other on every new link.
//   - It forwards each revocation that it learns from another router, which may not have reached all others before it crashed.
//   - The caller gets an error unless a majority of the routers keep the revocation, and the absent ones can catch up.
//
// So only a router that has missed a revocation asks the authorizers again. A copy states its age instead of a time, since the routers'
// clocks may differ.

const (
	// revocationTopic is the internal topic of the copies of revocations. No subscriber is eligible for its events.
	revocationTopic = "wamp.router.revocation"
	// absenceMargin is how long before a link broke the other router may have begun to miss events.
	absenceMargin = time.Minute
)

var errRevocationLogFull = errors.New("a router is out of reach, and too many revocations wait for it")

// revocation is an entry of a revocationLog. It is immutable.
type revocation struct {
	id wamp.ID // the publication id of the original event
	at time.Time
	// topic is the watched topic. If it is empty, the revocation is the session kill eviction.
	topic    string
	eviction Eviction
}

// copyEvent returns the event that carries a copy of r to another router.
func (r *revocation) copyEvent() *events.Event {
	options := r.eviction.options()
	options["topic"] = r.topic
	options["age"] = uint64(max(time.Since(r.at), 0))
	return &events.Event{
		Topic: revocationTopic, Publication: r.id, Everywhere: true,
		Payload: wamp.Payload{Format: wamp.CBOR}, Options: wamp.MustDict(wamp.CBOR, options),
	}
}

// receiveRevocationCopy handles an event of revocation.copyEvent.
func (b *Broker) receiveRevocationCopy(e *events.Event) {
	age, _ := e.Options.Uint("age")
	at := time.Now().Add(-time.Duration(age))
	if b.revocations.hasSeen(e.Publication, at) {
		return
	}
	topic, _ := e.Options.Str("topic")
	r := &revocation{id: e.Publication, at: at, topic: strings.Clone(topic), eviction: parseEviction(e.Options)}
	r.eviction.At = at
	b.revoke(r, true)
}

// revoke keeps and applies r, unless this router has it already. If remote is true, it also forwards r. It does not block.
func (b *Broker) revoke(r *revocation, remote bool) {
	keepSince := time.Now()
	if since := b.realm.AbsentSince(); !since.IsZero() {
		keepSince = since.Add(-absenceMargin)
	}
	isNew, kept := b.revocations.add(r, keepSince)
	if !isNew || r.at.Before(b.began) { // an earlier revocation concerns no client of this router
		return
	}
	if r.topic == "" && b.evict != nil {
		b.evict(r.eviction)
	} else if w := b.topicWatch.Load(); w != nil && w.topics[r.topic] {
		w.call()
	}
	if remote && kept {
		go b.realm.Publish(r.copyEvent())
	}
}

// watches reports whether topic was passed to Watch.
func (b *Broker) watches(topic string) bool {
	w := b.topicWatch.Load()
	return w != nil && w.topics[topic]
}

// confirmRevocation waits until the other routers have the revocation with this publication id. It returns an error if a router might
// never get it.
func (b *Broker) confirmRevocation(id wamp.ID) *registry.Error {
	isKept := b.revocations.contains(id)
	err := b.realm.ConfirmRevocation()
	if err == nil && !isKept && !b.realm.AbsentSince().IsZero() {
		err = errRevocationLogFull
	}
	if err != nil {
		return &registry.Error{URI: wamp.ErrUnavailable, Message: fmt.Sprintf("the revocation may not reach all routers, so repeat it later: %v", err)}
	}
	return nil
}
