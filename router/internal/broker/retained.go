package broker

import (
	"container/list"
	"slices"
	"sync"

	"github.com/wamp-operator/wamp-operator/internal/budget"
	"github.com/wamp-operator/wamp-operator/internal/pattern"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/events"
	"github.com/wamp-operator/wamp-operator/router/internal/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// retained holds the events that publishers asked to be retained (WAMP advanced profile, "Event Retention"). For each topic
// it keeps the last event for all subscribers and, if newer, the last event for each selection of subscribers (audience).
// Every router holds a copy.
//
// Publishers hold mu while they store and deliver a retained event. Subscribers hold it while they read the stored events
// and become active. So each subscriber gets an event exactly once.
type retained struct {
	mu         sync.RWMutex
	limits     Limits
	onDropped  func(e *events.Event, cause string) // called for each event that is dropped for lack of room
	byTopic    map[string][]*list.Element          // maps a topic to its elements of order, the oldest first
	byAudience map[audienceKey]*list.Element       // indexes the events that are for selected subscribers
	order      list.List                           // all events (*events.Event), sorted by compareEvents
	byTenant   retainedByTenant
	index      retainedIndex
	bytes      int
	memory     *budget.Budget // the budget to which the events are charged
}

func (r *retained) init(l Limits, lost func(*events.Event, string), memory *budget.Budget) {
	r.limits = l
	r.onDropped = lost
	r.memory = memory
	r.byTopic = map[string][]*list.Element{}
	r.byAudience = map[audienceKey]*list.Element{}
	r.order.Init()
	r.byTenant.init(l)
	r.index = newRetainedIndex(memory)
}

// maxPerTopic is the maximum number of retained events of one topic. A topic has several if they are for different
// selections of subscribers.
const maxPerTopic = 256

// put stores e, unless a newer event has already superseded it. An event for all subscribers replaces all earlier events of
// its topic. An event for selected subscribers replaces the event with the same selection. The routers' clocks differ, so
// the publisher's router assigns a Stamp greater than those that it stores for the topic. Called with mu held.
func (r *retained) put(e *events.Event) {
	key, restricted := audienceKeyOf(e)
	if same := r.byAudience[key]; same != nil {
		if compareEvents(eventAt(same), e) >= 0 {
			return
		}
		r.drop(same)
	}
	known := r.byTopic[e.Topic]
	older := len(known)
	for ; older > 0; older-- {
		at := known[older-1].Value.(*events.Event)
		order := compareEvents(at, e)
		if order < 0 {
			break
		}
		if order == 0 || !isRestricted(at) {
			return
		}
	}
	switch {
	case older > 0 && !restricted:
		r.drop(known[:older]...)
		older = 0
	case len(known) >= maxPerTopic:
		oldest := 0
		if !isRestricted(known[0].Value.(*events.Event)) {
			oldest = 1
		}
		if older <= oldest {
			r.onDropped(e, topicFull)
			return
		}
		r.onDropped(eventAt(known[oldest]), topicFull)
		r.drop(known[oldest])
		older--
	}
	if eventSize(e) > r.limits.RetainedBytes || !r.limits.storable(e) {
		r.onDropped(e, eventTooLarge)
		return
	}
	own := cloneEvent(e)
	at := r.insert(own)
	r.byTopic[own.Topic] = slices.Insert(r.byTopic[own.Topic], older, at)
	if restricted {
		key.topic = own.Topic // e.Topic points into the publisher's reusable buffer
		r.byAudience[key] = at
	}
	r.byTenant.add(at)
	r.index.add(own)
	r.memory.Force(eventSize(own))
	for r.bytes += eventSize(own); r.order.Len() > r.limits.Retained || r.bytes > r.limits.RetainedBytes; {
		r.dropOldest(realmFull)
	}
}

// isRestricted reports whether e is for selected subscribers. An event that excludes only its publisher through exclude_me
// is not restricted.
func isRestricted(e *events.Event) bool {
	o, _ := parseForwarded(e.Options)
	return o.audience != nil
}

// dropOldest drops one retained event to make room. That is normally the oldest event of the client or tenant that stores
// most. It can also be the realm's oldest event or, if most events are testaments, the oldest testament; see
// retainedByTenant.nextToDrop. r must not be empty. Called with mu held.
func (r *retained) dropOldest(cause string) {
	at := r.byTenant.nextToDrop(&r.order)
	r.onDropped(eventAt(at), cause)
	r.drop(at)
}

// oldest returns the timestamp of the oldest retained event, or false if there is none. Called with mu held.
func (r *retained) oldest() (stamp uint64, ok bool) {
	if at := r.order.Front(); at != nil {
		return at.Value.(*events.Event).Stamp, true
	}
	return 0, false
}

// insert inserts e into the sorted list r.order. It searches from the back, where new events usually belong.
func (r *retained) insert(e *events.Event) *list.Element {
	for at := r.order.Back(); at != nil; at = at.Prev() {
		if compareEvents(at.Value.(*events.Event), e) < 0 {
			return r.order.InsertAfter(e, at)
		}
	}
	return r.order.PushFront(e)
}

// drop removes the given retained events from r.order and all indexes, and releases their memory.
func (r *retained) drop(all ...*list.Element) {
	for _, at := range slices.Clone(all) { // all may alias the r.byTopic slice that this loop modifies
		r.byTenant.remove(at)
		e := r.order.Remove(at).(*events.Event)
		r.index.remove(e)
		if key, restricted := audienceKeyOf(e); restricted {
			delete(r.byAudience, key)
		}
		left := slices.DeleteFunc(r.byTopic[e.Topic], func(other *list.Element) bool { return other == at })
		if r.byTopic[e.Topic] = left; len(left) == 0 {
			delete(r.byTopic, e.Topic)
		}
		r.bytes -= eventSize(e)
		r.memory.Give(eventSize(e))
	}
}

// newest returns the timestamp of the last retained event of topic, or 0. Called with mu held.
func (r *retained) newest(topic string) uint64 {
	if last := r.last(topic); last != nil {
		return last.Stamp
	}
	return 0
}

// last returns the last event that is stored for a topic, or nil. Called with mu held.
func (r *retained) last(topic string) *events.Event {
	if known := r.byTopic[topic]; len(known) > 0 {
		return known[len(known)-1].Value.(*events.Event)
	}
	return nil
}

// timestampOf returns the timestamp of the retained event with e's topic and publication id, or 0. Called with mu held.
func (r *retained) timestampOf(e *events.Event) uint64 {
	for _, at := range r.byTopic[e.Topic] {
		if known := at.Value.(*events.Event); known.Publication == e.Publication {
			return known.Stamp
		}
	}
	return 0
}

// matching returns the retained events of a topic or pattern, the oldest first. It examines at most Limits.Retained events. It
// checks neither permissions nor audiences, because publishers are blocked meanwhile. Called with mu held.
func (r *retained) matching(match wamp.Match, uri string) (found []*events.Event) {
	if match == wamp.Exact {
		for _, at := range r.byTopic[uri] {
			found = append(found, at.Value.(*events.Event))
		}
		return found
	}
	for at := r.order.Front(); at != nil; at = at.Next() {
		if e := at.Value.(*events.Event); pattern.Matches(match, uri, e.Topic) {
			found = append(found, e)
		}
	}
	return found
}

// A search in the index gives way to a scan when it has found more than minSortedEvents, and more than one in sortedShare of
// the realm's retained events. Sorting them would cost more than the scan.
const (
	minSortedEvents = 256
	sortedShare     = 8
)

// candidates returns retained events that match a topic or pattern, the oldest first. They include all that are addressed to
// the session. Called with mu held.
func (r *retained) candidates(to *session.Session, match wamp.Match, uri string) []*events.Event {
	if match == wamp.Exact {
		return r.matching(match, uri)
	}
	if found, ok := r.index.search(to, match, uri, max(minSortedEvents, r.order.Len()/sortedShare)); ok {
		return found
	}
	return r.matching(match, uri)
}

func (r *retained) all() []*events.Event {
	r.mu.RLock()
	defer r.mu.RUnlock()
	all := make([]*events.Event, 0, r.order.Len())
	for at := r.order.Front(); at != nil; at = at.Next() {
		all = append(all, at.Value.(*events.Event))
	}
	return all
}

func (r *retained) size() (events, bytes int) {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return r.order.Len(), r.bytes
}
