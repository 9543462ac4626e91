package broker

import (
	"slices"

	"github.com/wamp-operator/wamp-operator/internal/pattern"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/events"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// eventLookup indexes the events of one history rule by topic and by publication id. It speeds up publishing the testaments
// of a lost router, of which there can be thousands. It is built on first use, so that ordinary publications do not pay for
// it. history.mu guards it.
type eventLookup struct {
	newestByTopic map[string]*events.Event
	// byPublication maps a publication id to its stored events. There are several if a testament was published twice.
	byPublication map[wamp.ID][]*events.Event
	addedSinceUse int
}

// useLookup returns the index of t's events, building it if necessary, and marks it as recently used.
func (t *topicHistory) useLookup() *eventLookup {
	if t.lookup == nil {
		t.lookup = &eventLookup{
			newestByTopic: map[string]*events.Event{},
			byPublication: make(map[wamp.ID][]*events.Event, len(t.events)),
		}
		for _, e := range t.events {
			t.lookup.add(e)
		}
	}
	t.lookup.addedSinceUse = 0
	return t.lookup
}

// addToLookup adds e to t.lookup, if that index exists. It discards an unused index once updating it has cost as much as
// rebuilding it would.
func (t *topicHistory) addToLookup(e *events.Event) {
	if t.lookup == nil {
		return
	}
	t.lookup.add(e)
	if t.lookup.addedSinceUse > len(t.events) {
		t.lookup = nil
	}
}

func (l *eventLookup) add(e *events.Event) {
	l.addedSinceUse++
	l.byPublication[e.Publication] = append(l.byPublication[e.Publication], e)
	newest := l.newestByTopic[e.Topic]
	if newest == nil || compareEvents(newest, e) < 0 {
		l.newestByTopic[e.Topic] = e
	}
}

// remove removes an event from the index. It must be the oldest event of its history rule, unless the caller then adds its
// replacement. l may be nil.
func (l *eventLookup) remove(oldest *events.Event) {
	if l == nil {
		return
	}
	if l.newestByTopic[oldest.Topic] == oldest {
		delete(l.newestByTopic, oldest.Topic)
	}
	copies := slices.DeleteFunc(l.byPublication[oldest.Publication], func(e *events.Event) bool { return e == oldest })
	if len(copies) == 0 {
		delete(l.byPublication, oldest.Publication)
		return
	}
	l.byPublication[oldest.Publication] = copies
}

// find returns the latest timestamp among the stored events on e's topic, and the stored events with e's topic and
// publication id.
func (h *history) find(e *events.Event) (newest uint64, copies []*events.Event) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, t := range h.topics {
		if !pattern.Matches(t.rule.Match, t.rule.URI, e.Topic) {
			continue
		}
		lookup := t.useLookup()
		if last := lookup.newestByTopic[e.Topic]; last != nil {
			newest = max(newest, last.Stamp)
		}
		copies = append(copies, lookup.byPublication[e.Publication]...)
	}
	return newest, slices.DeleteFunc(copies, func(other *events.Event) bool { return other.Topic != e.Topic })
}

// newest returns the latest timestamp among the stored events on e's topic. own is the timestamp under which e itself is
// stored, or 0.
func (h *history) newest(e *events.Event) (newest, own uint64) {
	newest, copies := h.find(e)
	for _, known := range copies {
		own = max(own, known.Stamp)
	}
	return newest, own
}

// hasCopy reports whether this history already contains kept, an event received from another router's history. It is for
// events that do not name their publishing router. Each router may have given such an event a different timestamp, so two
// events count as the same if they have the same topic and publication id, and arrived within clockMargin of each other.
func (h *history) hasCopy(kept *events.Event) bool {
	arrival, _ := kept.Options.Uint(previousOption)
	_, copies := h.find(kept)
	return slices.ContainsFunc(copies, func(e *events.Event) bool {
		return e.Origin == 0 && max(sequenceOf(e), arrival)-min(sequenceOf(e), arrival) < clockMargin
	})
}
