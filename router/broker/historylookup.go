package broker

import (
	"slices"

	"github.com/wamp-operator/wamp-operator/router/cluster"
	"github.com/wamp-operator/wamp-operator/router/pattern"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// eventLookup indexes the events of a rule for the testaments of a lost replica, of which there can be thousands. The
// first testament builds it, so that publications do not pay for it at other times. It is guarded by history.mu.
type eventLookup struct {
	newestByTopic map[string]*cluster.Event
	// byPublication has several events for a testament that was published twice.
	byPublication map[wamp.ID][]*cluster.Event
	addedSinceUse int
}

// useLookup returns the lookup of a rule, and builds it if necessary.
func (t *topicHistory) useLookup() *eventLookup {
	if t.lookup == nil {
		t.lookup = &eventLookup{
			newestByTopic: map[string]*cluster.Event{},
			byPublication: make(map[wamp.ID][]*cluster.Event, len(t.events)),
		}
		for _, e := range t.events {
			t.lookup.add(e)
		}
	}
	t.lookup.addedSinceUse = 0
	return t.lookup
}

// addToLookup indexes a new event. It drops an unused lookup once its upkeep has cost as much as a new one would.
func (t *topicHistory) addToLookup(e *cluster.Event) {
	if t.lookup == nil {
		return
	}
	t.lookup.add(e)
	if t.lookup.addedSinceUse > len(t.events) {
		t.lookup = nil
	}
}

func (l *eventLookup) add(e *cluster.Event) {
	l.addedSinceUse++
	l.byPublication[e.Publication] = append(l.byPublication[e.Publication], e)
	newest := l.newestByTopic[e.Topic]
	if newest == nil || compareEvents(newest, e) < 0 {
		l.newestByTopic[e.Topic] = e
	}
}

// remove removes the oldest event of the rule. l may be nil.
func (l *eventLookup) remove(oldest *cluster.Event) {
	if l == nil {
		return
	}
	if l.newestByTopic[oldest.Topic] == oldest {
		delete(l.newestByTopic, oldest.Topic)
	}
	copies := slices.DeleteFunc(l.byPublication[oldest.Publication], func(e *cluster.Event) bool { return e == oldest })
	if len(copies) == 0 {
		delete(l.byPublication, oldest.Publication)
		return
	}
	l.byPublication[oldest.Publication] = copies
}

// find returns the largest stamp among the stored events on the topic of e, and the stored copies of e.
func (h *history) find(e *cluster.Event) (newest uint64, copies []*cluster.Event) {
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
	return newest, slices.DeleteFunc(copies, func(other *cluster.Event) bool { return other.Topic != e.Topic })
}

// newest returns the largest stamp among the stored events on the event's topic, and the stamp of
// the event itself if it is stored.
func (h *history) newest(e *cluster.Event) (newest, own uint64) {
	newest, copies := h.find(e)
	for _, known := range copies {
		own = max(own, known.Stamp)
	}
	return newest, own
}

// hasCopy reports whether an event without an origin, which another replica has stored, is stored here too. Each replica
// may have given it another stamp.
func (h *history) hasCopy(kept *cluster.Event) bool {
	arrival, _ := kept.Options.Uint(previousOption)
	_, copies := h.find(kept)
	return slices.ContainsFunc(copies, func(e *cluster.Event) bool {
		return e.Origin == 0 && max(place(e), arrival)-min(place(e), arrival) < clockMargin
	})
}
