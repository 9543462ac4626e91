package broker

import (
	"cmp"
	"math"
	"slices"
	"sort"

	"github.com/wamp-operator/wamp-operator/internal/pattern"
	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/events"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// maxScan is the maximum number of events per publishing router and rule that are examined for one page of the history.
// Publishers are blocked during the scan.
const maxScan = 256

// eventsByRouter maps a publishing router's id to its stored events under one history rule, oldest first.
type eventsByRouter map[uint32][]*events.Event

func compareSequence(a, b *events.Event) int {
	return cmp.Or(cmp.Compare(sequenceOf(a), sequenceOf(b)), compareEvents(a, b))
}

func (r eventsByRouter) add(e *events.Event) { r[e.Origin] = insertBySequence(r[e.Origin], e) }

func (r eventsByRouter) remove(e *events.Event) {
	if rest := removeBySequence(r[e.Origin], e); len(rest) > 0 {
		r[e.Origin] = rest
	} else {
		delete(r, e.Origin)
	}
}

// insertBySequence adds e to a list that is sorted by compareSequence.
func insertBySequence(list []*events.Event, e *events.Event) []*events.Event {
	if len(list) == 0 || compareSequence(list[len(list)-1], e) < 0 { // the usual case
		return append(list, e)
	}
	at, _ := slices.BinarySearchFunc(list, e, compareSequence)
	return slices.Insert(list, at, e)
}

// removeBySequence removes e from a list that is sorted by compareSequence and contains it.
func removeBySequence(list []*events.Event, e *events.Event) []*events.Event {
	at := 0
	// Events without the id of a publishing router are sorted by arrival, so the event with the oldest timestamp may not be
	// first.
	if list[0] != e {
		at, _ = slices.BinarySearchFunc(list, e, compareSequence)
	}
	copy(list[1:], list[:at])
	list[0] = nil
	return list[1:]
}

// replaceBySequence stores e instead of its equal in a list that is sorted by compareSequence.
func replaceBySequence(list []*events.Event, e *events.Event) {
	if at, found := slices.BinarySearchFunc(list, e, compareSequence); found {
		list[at] = e
	}
}

// eventsBetween returns the events of list whose history timestamp (sequenceOf) is in the interval (after, until]. list must
// be sorted by that timestamp.
func eventsBetween(list []*events.Event, after, until uint64) []*events.Event {
	list = list[sort.Search(len(list), func(i int) bool { return sequenceOf(list[i]) > after }):]
	return list[:sort.Search(len(list), func(i int) bool { return sequenceOf(list[i]) > until })]
}

// scan returns the oldest stored events of a topic or pattern between two history positions, in order. It examines a limited
// number of events (maxScan). end is the position after the examined events, and more is true if the scan stopped at that
// limit.
func (h *history) scan(match wamp.Match, uri string, from, until wampext.Position) (found []*events.Event, end wampext.Position, more bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	var lists [][]*events.Event
	horizon := uint64(math.MaxUint64)
	for _, t := range h.topics {
		if !t.rule.overlaps(match, uri) {
			continue
		}
		for origin, list := range t.byOrigin {
			if list = eventsBetween(list, from.Of(origin), until.Of(origin)); len(list) > maxScan {
				horizon, more = min(horizon, sequenceOf(list[maxScan-1])), true
			}
			lists = append(lists, list)
		}
	}
	for _, list := range lists {
		if list = eventsBetween(list, 0, horizon); len(list) > 0 {
			end = end.With(list[0].Origin, sequenceOf(list[len(list)-1]))
		}
		for _, e := range list {
			if pattern.Matches(match, uri, e.Topic) {
				found = append(found, e)
			}
		}
	}
	slices.SortFunc(found, compareSequence)
	return slices.CompactFunc(found, func(a, b *events.Event) bool { return compareEvents(a, b) == 0 }), end, more // overlapping rules yield duplicates
}

// arrivedNear reports whether a matching event without the id of a publishing router arrived within clockMargin of the given
// time. Such events are ordered by their arrival, which differs between routers.
func (h *history) arrivedNear(match wamp.Match, uri string, at uint64) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.ContainsFunc(h.topics, func(t *topicHistory) bool {
		near := eventsBetween(t.byOrigin[0], at-min(at, clockMargin), at+clockMargin-1)
		return slices.ContainsFunc(near, func(e *events.Event) bool { return pattern.Matches(match, uri, e.Topic) })
	})
}
