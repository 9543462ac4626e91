package broker

import (
	"slices"

	"github.com/wamp-operator/wamp-operator/router/cluster"
	"github.com/wamp-operator/wamp-operator/router/pattern"
)

// A testament that a newer session has made obsolete (successors.go) may already be in the event history of its router. Other
// routers must store it too, or they would report a gap in that router's events. So each router stores it as a placeholder:
// an event that keeps the testament's position, and for which no subscriber is eligible.

// placeholderFor returns a shallow copy of e that reaches no subscriber. Routers of all releases read its options that way.
func placeholderFor(e *cluster.Event) *cluster.Event {
	placeholder := *e
	placeholder.Options = (&audience{eligibleAuthID: []string{}}).withStandardNames(e.Options)
	return &placeholder
}

// successorOfStored is like successorOf, for an event of a history. A history that was copied from another router lacks the
// option retain, but marks retained testaments. Called with recentPublishers.mu held.
func (b *Broker) successorOfStored(e *cluster.Event) (publisherIdentity, bool) {
	by, named := publisherIdentityOf(e)
	if !named || !by.publishedByRouter {
		return publisherIdentity{}, false
	}
	retain, _ := e.Options.Bool("retain")
	retainedTestament, _ := e.Options.Bool(testamentOption)
	return b.successorOf(by, e.Topic, retain || retainedTestament)
}

// recordCopied adds an event from another router's copy of the history to this router's history. It stores a placeholder for
// a testament that subscribers would get after an event of the client's newer session.
func (b *Broker) recordCopied(e *cluster.Event) {
	by, named := publisherIdentityOf(e)
	switch {
	case named && by.publishedByRouter:
		b.recentPublishers.mu.Lock()
		defer b.recentPublishers.mu.Unlock()
		if successor, found := b.successorOfStored(e); found && b.mayFollow(e, successor) {
			e = placeholderFor(e)
		}
	case named && b.history.Load().storesTopic(e.Topic):
		b.recordPublisher(e, by, false)
	}
	b.recordReplicated(e)
}

// mayFollow reports whether a subscriber could get the copied testament e after an event of successor. If not, the testament
// was true at its time, and a replay of the history delivers it.
func (b *Broker) mayFollow(e *cluster.Event, successor publisherIdentity) bool {
	origin, sequenced := e.Options.Uint(originOption)
	if sequenced && origin == 0 {
		// The testament of a lost router's session is only replayed, in the order of its arrival at the router that published it.
		arrival, _ := e.Options.Uint(previousOption)
		return successor.joinedAt < arrival
	}
	// A router that ran when the successor joined may already have delivered its events to live subscribers.
	ranAtJoin := uint64(b.sequencer.began.UnixMicro()) < successor.joinedAt
	return ranAtJoin || successor.joinedAt < e.Stamp
}

// withdrawTestamentsAfter replaces obsolete testaments in the history by placeholders, if subscribers would get them after e,
// an event of their successor by that is about to be recorded. Those are the testaments with a later timestamp, and those that
// wait for a missing event. Only the last event of each router on e's topic is examined, so that a topic that many clients
// share stays cheap. Called with recentPublishers.mu held.
func (b *Broker) withdrawTestamentsAfter(e *cluster.Event, by publisherIdentity) {
	if !b.history.Load().storesTopic(e.Topic) {
		return
	}
	b.sequencer.mu.Lock()
	defer b.sequencer.mu.Unlock()
	h := b.history.Load()
	for _, stored := range h.lastOfEachRouter(e.Topic) {
		pending := b.sequencer.findPending(stored)
		isLater := e.Stamp != 0 && sequenceOf(stored) > e.Stamp // a local event has no timestamp yet, and will be the last
		if !isLater && pending == nil {
			continue
		}
		if successor, found := b.successorOfStored(stored); !found || successor.session != by.session {
			continue
		}
		placeholder := placeholderFor(stored)
		h.replace(placeholder)
		if pending != nil {
			b.sequencer.pendingBytes += eventSize(placeholder) - eventSize(pending.Event)
			pending.Event = placeholder
		}
	}
}

// lastOfEachRouter returns the last stored event on a topic from each publishing router.
func (h *history) lastOfEachRouter(topic string) (last []*cluster.Event) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, t := range h.topics {
		if !pattern.Matches(t.rule.Match, t.rule.URI, topic) {
			continue
		}
		for origin := range t.byOrigin {
			if events := t.eventsOf(topic, origin); len(events) > 0 {
				last = append(last, events[len(events)-1])
			}
		}
	}
	return last
}

// replace stores e instead of the event with the same timestamp and publication id, under each rule that has that event.
func (h *history) replace(e *cluster.Event) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, t := range h.topics {
		at, found := slices.BinarySearchFunc(t.events, e, compareEvents)
		if !found {
			continue
		}
		old := t.events[at]
		t.events[at] = e
		replaceBySequence(t.byOrigin[e.Origin], e)
		replaceBySequence(t.eventsOf(e.Topic, e.Origin), e)
		if t.lookup != nil {
			t.lookup.remove(old)
			t.lookup.add(e)
		}
		h.memory.Force(eventSize(e))
		h.memory.Give(eventSize(old))
		t.bytes += eventSize(e) - eventSize(old)
		if at < t.eventsOverLimit {
			t.bytesOverLimit += eventSize(e) - eventSize(old)
		}
	}
}
