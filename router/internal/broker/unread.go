package broker

import (
	"bytes"
	"math"
	"slices"

	"github.com/wamp-operator/wamp-operator/internal/pattern"
	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/internal/access"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/events"
	"github.com/wamp-operator/wamp-operator/router/internal/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Unread returns how many stored events of a topic or pattern lie after the reader's history position, and what fraction of
// the history's capacity is used from the oldest of them on. Its cost grows with the number of stored events after that
// position.
func (b *Broker) Unread(reader *session.Session, match wamp.Match, uri string, from wampext.Position) Unread {
	h := b.history.Load()
	wanted := topicFilter(reader, match, uri, nil)
	addressed := audienceFilter(reader)
	dropped, _ := h.bounds(match, uri)
	unread := Unread{Evicted: b.droppedEvents.anyBetween(reader, from, dropped, wanted)}
	for _, t := range h.topics {
		if !t.rule.overlaps(match, uri) {
			continue
		}
		// Count all events from the reader's oldest unread event on, because events of other topics use the history's
		// capacity too.
		var own, events, size int
		for _, e := range h.tail(t, from) {
			if sequenceOf(e) > from.Of(e.Origin) && wanted(e.Topic) && addressed(e.Options) {
				own++
			}
			if own > 0 {
				events++
				size += eventSize(e)
			}
		}
		unread.Events = max(unread.Events, own) // not a sum, because overlapping history rules store the same events
		unread.Share = max(unread.Share, float64(events)/float64(t.rule.Limit), float64(size)/float64(max(h.maxBytesPerRule, 1)))
	}
	if unread.Evicted {
		unread.Share = 1
	}
	return unread
}

// topicFilter returns a function that reports whether a subscription gets the events of a topic.
func topicFilter(reader *session.Session, match wamp.Match, uri string, answer *access.Answer) func(topic string) bool {
	return func(topic string) bool {
		return pattern.Matches(match, uri, topic) && (match == wamp.Exact || access.Receives(reader.Role(), topic, answer))
	}
}

// audienceFilter returns a function that reports whether the eligible and exclude options of a stored event admit reader. It
// caches its results, because the reader's session is blocked during a scan. The cache key omits the ordering options that
// [Broker.record] appends, which differ for each event.
func audienceFilter(reader *session.Session) func(stored wamp.Dict) bool {
	const maxKnown = 1024
	known := map[string]bool{}
	return func(stored wamp.Dict) bool {
		if !mayHaveAudience(stored) {
			return true
		}
		key := stored.Raw
		if at := bytes.LastIndex(key, []byte(originOption)); at >= 0 {
			key = key[:at]
		}
		admitted, found := known[string(key)]
		if found {
			return admitted
		}
		admitted = isAddressedTo(reader, stored)
		if len(known) < maxKnown {
			known[string(key)] = admitted
		}
		return admitted
	}
}

func isAddressedTo(reader *session.Session, given wamp.Dict) bool {
	o, err := parseForDelivery(given, reader.Access.Load())
	return err == nil && o.audience.admits(reader)
}

// tail returns a copy of t's events, starting at the first event after the given history position.
func (h *history) tail(t *topicHistory, from wampext.Position) []*events.Event {
	var oldest []*events.Event // the first unread event from each publishing router
	h.mu.Lock()
	for origin, list := range t.byOrigin {
		if later := eventsBetween(list, from.Of(origin), math.MaxUint64); len(later) > 0 {
			oldest = append(oldest, later[0])
		}
	}
	h.mu.Unlock()
	if len(oldest) == 0 {
		return nil
	}
	events, _ := h.copyFrom(t, slices.MinFunc(oldest, compareEvents))
	return events
}

// notifySkip warns s that it may have missed events, because its history position has jumped forward. The argument is the
// position before the jump. The warning states whether an event was certainly lost. Called with s.mu held.
func (b *Broker) notifySkip(s *subscription, from wampext.Position) {
	reader := s.client.session
	lost := b.droppedEvents.anyBetween(reader, from, s.resumeState.position, topicFilter(reader, s.match, s.uri, s.authorizerAnswer.Load()))
	s.sendNotice(wampext.GapNotice, lost)
}
