package broker

import (
	"cmp"
	"math"
	"slices"
	"sort"

	"github.com/wamp-operator/wamp-operator/router/cluster"
	"github.com/wamp-operator/wamp-operator/router/internal/base/cursor"
	"github.com/wamp-operator/wamp-operator/router/pattern"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// maxScan bounds the events of each origin and rule that one page examines. Publishers wait meanwhile.
const maxScan = 256

// originIndex has the events of a rule by origin, in the order of their places.
type originIndex map[uint32][]*cluster.Event

func comparePlaces(a, b *cluster.Event) int {
	return cmp.Or(cmp.Compare(place(a), place(b)), compareEvents(a, b))
}

func (x originIndex) add(e *cluster.Event) {
	at, _ := slices.BinarySearchFunc(x[e.Origin], e, comparePlaces)
	x[e.Origin] = slices.Insert(x[e.Origin], at, e)
}

func (x originIndex) remove(e *cluster.Event) {
	list := x[e.Origin]
	if len(list) == 1 {
		delete(x, e.Origin)
		return
	}
	at := 0
	if list[0] != e { // without an origin, places and stamps have different orders
		at, _ = slices.BinarySearchFunc(list, e, comparePlaces)
	}
	copy(list[1:], list[:at])
	list[0], x[e.Origin] = nil, list[1:]
}

// between returns the events of one origin with a place above after, and not above until.
func between(list []*cluster.Event, after, until uint64) []*cluster.Event {
	list = list[sort.Search(len(list), func(i int) bool { return place(list[i]) > after }):]
	return list[:sort.Search(len(list), func(i int) bool { return place(list[i]) > until })]
}

// scan returns the first events of a topic or pattern between two positions, in the order of their places. end
// is behind all that it examined, and more reports whether it stopped early.
func (h *history) scan(match wamp.Match, uri string, from, until cursor.Position) (events []*cluster.Event, end cursor.Position, more bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	var lists [][]*cluster.Event
	horizon := uint64(math.MaxUint64)
	for _, t := range h.topics {
		if !t.rule.overlaps(match, uri) {
			continue
		}
		for origin, list := range t.byOrigin {
			if list = between(list, from.Of(origin), until.Of(origin)); len(list) > maxScan {
				horizon, more = min(horizon, place(list[maxScan-1])), true
			}
			lists = append(lists, list)
		}
	}
	for _, list := range lists {
		if list = between(list, 0, horizon); len(list) > 0 {
			end = end.With(list[0].Origin, place(list[len(list)-1]))
		}
		for _, e := range list {
			if pattern.Matches(match, uri, e.Topic) {
				events = append(events, e)
			}
		}
	}
	slices.SortFunc(events, comparePlaces)
	return slices.CompactFunc(events, func(a, b *cluster.Event) bool { return compareEvents(a, b) == 0 }), end, more // rules may overlap
}

// arrivedNear reports whether an event without an origin arrived within clockMargin of a time.
func (h *history) arrivedNear(match wamp.Match, uri string, at uint64) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.ContainsFunc(h.topics, func(t *topicHistory) bool {
		near := between(t.byOrigin[0], at-min(at, clockMargin), at+clockMargin-1)
		return slices.ContainsFunc(near, func(e *cluster.Event) bool { return pattern.Matches(match, uri, e.Topic) })
	})
}
