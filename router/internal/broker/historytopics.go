package broker

import (
	"math"

	"github.com/wamp-operator/wamp-operator/internal/budget"
	"github.com/wamp-operator/wamp-operator/internal/collections"
	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/events"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// The approximate memory, in bytes, of one list of an eventsByTopic, and of one event in it.
const (
	topicListSize  = 112
	topicEntrySize = 16
)

// topicAtRouter identifies the events of one topic that were published at one router.
type topicAtRouter struct {
	topic  string
	origin uint32
}

// eventsByTopic indexes the events of a history rule for a pattern. With it, a subscriber of one topic resumes without
// examining the events of all others. It is nil for a rule with an exact topic. history.mu guards it.
type eventsByTopic struct {
	// lists are sorted by compareSequence, and none is empty.
	lists map[topicAtRouter][]*events.Event
	peak  collections.MapPeak
	// bytes is charged to memory. It does not count against Limits.HistoryBytes.
	bytes  int
	memory *budget.Budget
}

// newEventsByTopic returns the index for a rule, or nil if the rule needs none.
func newEventsByTopic(rule HistoryRule, memory *budget.Budget) *eventsByTopic {
	if rule.Match == wamp.Exact {
		return nil
	}
	return &eventsByTopic{lists: map[topicAtRouter][]*events.Event{}, memory: memory}
}

func (t *eventsByTopic) add(e *events.Event) {
	if t == nil {
		return
	}
	key := topicAtRouter{e.Topic, e.Origin}
	list := t.lists[key]
	size := topicEntrySize
	if len(list) == 0 {
		size += topicListSize
	}
	t.lists[key] = insertBySequence(list, e)
	t.bytes += size
	t.memory.Force(size)
}

func (t *eventsByTopic) remove(e *events.Event) {
	if t == nil {
		return
	}
	key := topicAtRouter{e.Topic, e.Origin}
	size := topicEntrySize
	if rest := removeBySequence(t.lists[key], e); len(rest) > 0 {
		key.topic = rest[0].Topic // the map's key would keep the topic of the dropped event in memory
		t.lists[key] = rest
	} else {
		collections.DeleteAndShrink(&t.lists, key, &t.peak)
		size += topicListSize
	}
	t.bytes -= size
	t.memory.Give(size)
}

// release returns the memory of an index that is no longer used.
func (t *eventsByTopic) release() {
	if t != nil {
		t.memory.Give(t.bytes)
	}
}

// eventsOf returns the events of a topic that were published at one router, oldest first. t's rule must match the topic.
func (t *topicHistory) eventsOf(topic string, origin uint32) []*events.Event {
	if t.byTopic == nil {
		return t.byOrigin[origin]
	}
	return t.byTopic.lists[topicAtRouter{topic, origin}]
}

// skipOtherTopics returns the position of the events that lie between from and the next event of a topic, or between from and
// until if there is none. A reader of the topic need not examine them. Its position must still pass them, or it would get a
// gap notice when the history drops them.
func (h *history) skipOtherTopics(topic string, from, until wampext.Position) (skipped wampext.Position) {
	h.mu.Lock()
	defer h.mu.Unlock()
	var rules []*topicHistory
	next := uint64(math.MaxUint64)
	for _, t := range h.topics {
		if !t.rule.overlaps(wamp.Exact, topic) {
			continue
		}
		rules = append(rules, t)
		for origin := range t.byOrigin {
			if own := eventsBetween(t.eventsOf(topic, origin), from.Of(origin), until.Of(origin)); len(own) > 0 {
				next = min(next, sequenceOf(own[0]))
			}
		}
	}
	for _, t := range rules {
		for origin, list := range t.byOrigin {
			if others := eventsBetween(list, from.Of(origin), min(next-1, until.Of(origin))); len(others) > 0 {
				skipped = skipped.With(origin, sequenceOf(others[len(others)-1]))
			}
		}
	}
	return skipped
}
