package broker

import (
	"math"
	"slices"

	"github.com/wamp-operator/wamp-operator/internal/pattern"
	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/events"
)

// A testament that a newer session has made obsolete (successors.go) may already be in the event history of its router. Other
// routers must store it too, or they would report a gap in that router's events. So each router stores it as a placeholder:
// an event that keeps the testament's position, and for which no subscriber is eligible.

// placeholderFor returns a shallow copy of e that reaches no subscriber.
func placeholderFor(e *events.Event) *events.Event {
	placeholder := *e
	placeholder.Options = (&audience{eligibleAuthID: []string{}}).withStandardNames(e.Options)
	return &placeholder
}

// successorOfStored is like successorOf, for an event of a history. Called with recentPublishers.mu held.
func (b *Broker) successorOfStored(e *events.Event) (recentPublisher, bool) {
	by, named := publisherIdentityOf(e)
	if !named || !by.publishedByRouter {
		return recentPublisher{}, false
	}
	return b.successorOf(by, e.Topic, copied)
}

// recordCopied adds an event from another router's copy of the history to this router's history. It stores a placeholder for
// a testament that subscribers would get after an event of the client's newer session.
func (b *Broker) recordCopied(e *events.Event) {
	by, named := publisherIdentityOf(e)
	switch {
	case named && by.publishedByRouter:
		b.recentPublishers.mu.Lock()
		defer b.recentPublishers.mu.Unlock()
		if successor, found := b.successorOfStored(e); found && b.mayFollow(e, successor) {
			e = placeholderFor(e)
		}
	case named && b.history.Load().storesTopic(e.Topic) && b.mayBeOpen(by, e):
		b.recordPublisher(e, by, false)
	}
	b.recordReplicated(e)
}

// mayBeOpen reports whether the session by, which published the copied event e, may still be open. A history also holds events
// of sessions that have ended, and those must suppress no testament. A router that returns from a pause or a split can get the
// events that it has missed before the registry entries of their sessions.
func (b *Broker) mayBeOpen(by publisherIdentity, e *events.Event) bool {
	origin, _ := e.Options.Uint(originOption)
	missed := b.ranAtJoinOf(by) && e.Stamp > b.acceptedPosition().Of(uint32(origin))
	return missed || b.isSessionOpen(by.session)
}

// mayFollow reports whether a subscriber could get the copied testament e after the latest event of successor. If not, the testament
// was true at its time, and a replay of the history delivers it.
func (b *Broker) mayFollow(e *events.Event, successor recentPublisher) bool {
	origin, sequenced := e.Options.Uint(originOption)
	if sequenced && origin == 0 {
		// The testament of a lost router's session is only replayed, in the order of its arrival at the router that published it.
		arrivedAt, _ := e.Options.Uint(previousOption)
		return successor.publishedAt < arrivedAt
	}
	if successor.publishedAt < e.Stamp {
		return true
	}
	return b.ranAtJoinOf(successor.publisherIdentity) && !b.history.Load().holdsBackLaterEvents(e, b.acceptedPosition())
}

// ranAtJoinOf reports whether this router ran when a session joined. Only then can its subscribers get the session's events
// live. A router that started later copies them for replays, which are sorted by time.
func (b *Broker) ranAtJoinOf(session publisherIdentity) bool {
	return uint64(b.sequencer.began.UnixMicro()) < session.joinedAt
}

// holdsBackLaterEvents reports whether the history has events on e's topic that are later than e, and all of them lie beyond
// the position accepted. No subscriber with positions has received those yet.
func (h *history) holdsBackLaterEvents(e *events.Event, accepted wampext.Position) (found bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, t := range h.topics {
		if !pattern.Matches(t.rule.Match, t.rule.URI, e.Topic) {
			continue
		}
		for origin := range t.byOrigin {
			later := eventsBetween(t.eventsOf(e.Topic, origin), e.Stamp, math.MaxUint64)
			if len(later) == 0 {
				continue
			}
			if origin == 0 || later[0].Stamp <= accepted.Of(origin) { // an event without a publishing router never waits
				return false
			}
			found = true
		}
	}
	return found
}

// withdrawTestamentsAfter replaces obsolete testaments in the history by placeholders, if subscribers would get them after e,
// an event of their successor by that is about to be recorded. Those are the testaments with a later timestamp, and those that
// wait for a missing event. Only the last event of each router on e's topic is examined, so that a topic that many clients
// share stays cheap. Called with recentPublishers.mu held.
func (b *Broker) withdrawTestamentsAfter(e *events.Event, by publisherIdentity) {
	if !b.history.Load().storesTopic(e.Topic) {
		return
	}
	b.sequencer.mu.Lock()
	defer b.sequencer.mu.Unlock()
	h := b.history.Load()
	for _, stored := range h.lastOfEachRouter(e.Topic) {
		pending := b.sequencer.findPending(stored)
		isLater := e.Stamp != 0 && sequenceOf(stored) > e.Stamp // a local event has no timestamp yet, and will be the last
		// At a new router, all copied events of a full history wait, since their predecessors were dropped.
		isOvertaken := pending != nil && b.ranAtJoinOf(by)
		if !isLater && !isOvertaken {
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
func (h *history) lastOfEachRouter(topic string) (last []*events.Event) {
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
func (h *history) replace(e *events.Event) {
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
