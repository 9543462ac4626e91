package broker

import (
	"container/list"
	"slices"
	"sync"

	"github.com/wamp-operator/wamp-operator/router/cluster"
	"github.com/wamp-operator/wamp-operator/router/internal/base/budget"
	"github.com/wamp-operator/wamp-operator/router/pattern"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// retained holds the events that publishers asked to be retained (WAMP advanced profile, "Event
// Retention"): for each topic the last event for everyone, and the last later one for each audience.
// They are on every replica.
//
// Publishers of such events hold mu while they store and deliver them, and subscribers while they
// read the stored events and become active. So each subscriber gets an event exactly once.
type retained struct {
	mu         sync.RWMutex
	limits     Limits
	lost       func(e *cluster.Event, cause string) // called for an event that finds no room
	byTopic    map[string][]*list.Element           // of *cluster.Event, the oldest first
	byAudience map[audienceKey]*list.Element        // the events for selected subscribers
	order      list.List                            // ordered by compareEvents, the oldest first
	owners     owners
	bytes      int
	memory     *budget.Budget // the budget of the events
}

func (r *retained) init(l Limits, lost func(*cluster.Event, string), kept *budget.Budget) {
	r.limits = l
	r.lost = lost
	r.memory = kept
	r.byTopic = map[string][]*list.Element{}
	r.byAudience = map[audienceKey]*list.Element{}
	r.order.Init()
	r.owners.init(l)
}

// maxPerTopic is how many events a topic may have when the newer ones are for selected subscribers.
const maxPerTopic = 256

// put stores an event, if it is newer than the stored ones of its topic. An event for everyone
// replaces all earlier ones; one for selected subscribers replaces that with the same audience. The
// clocks of the replicas differ, so the publisher's replica gives each event a stamp that is newer
// than all stamps it knows. Called with mu held.
func (r *retained) put(e *cluster.Event) {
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
		at := known[older-1].Value.(*cluster.Event)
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
		if !isRestricted(known[0].Value.(*cluster.Event)) {
			oldest = 1
		}
		if older <= oldest {
			r.lost(e, topicFull)
			return
		}
		r.lost(eventAt(known[oldest]), topicFull)
		r.drop(known[oldest])
		older--
	}
	if eventSize(e) > r.limits.RetainedBytes || !r.limits.storable(e) {
		r.lost(e, eventTooLarge)
		return
	}
	own := cloneEvent(e)
	at := r.insert(own)
	r.byTopic[own.Topic] = slices.Insert(r.byTopic[own.Topic], older, at)
	if restricted {
		key.topic = own.Topic // that of e is in its publisher's buffer
		r.byAudience[key] = at
	}
	r.owners.add(at)
	r.memory.Force(eventSize(own))
	for r.bytes += eventSize(own); r.order.Len() > r.limits.Retained || r.bytes > r.limits.RetainedBytes; {
		r.forgetOldest(realmFull)
	}
}

// isRestricted reports whether an event is for selected subscribers. The exclusion of its publisher
// does not count.
func isRestricted(e *cluster.Event) bool {
	o, _ := parseForwarded(e.Options)
	return o.audience != nil
}

// forgetOldest drops the oldest event of the realm, of an owner (owners.go) or among the testaments
// (retainedtestaments.go). There must be one. Called with mu held.
func (r *retained) forgetOldest(cause string) {
	at := r.owners.dispensable(&r.order)
	r.lost(eventAt(at), cause)
	r.drop(at)
}

// oldest returns the stamp of the oldest event, or false when there is none. Called with mu held.
func (r *retained) oldest() (stamp uint64, ok bool) {
	if at := r.order.Front(); at != nil {
		return at.Value.(*cluster.Event).Stamp, true
	}
	return 0, false
}

// insert inserts an event in order, which is at the end or close to it.
func (r *retained) insert(e *cluster.Event) *list.Element {
	for at := r.order.Back(); at != nil; at = at.Prev() {
		if compareEvents(at.Value.(*cluster.Event), e) < 0 {
			return r.order.InsertAfter(e, at)
		}
	}
	return r.order.PushFront(e)
}

// drop drops events of one topic.
func (r *retained) drop(all ...*list.Element) {
	for _, at := range slices.Clone(all) { // it may be the list that changes
		r.owners.remove(at)
		e := r.order.Remove(at).(*cluster.Event)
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

// newest returns the stamp of the last event that is stored for a topic. Called with mu held.
func (r *retained) newest(topic string) uint64 {
	if last := r.last(topic); last != nil {
		return last.Stamp
	}
	return 0
}

// last returns the last event that is stored for a topic, or nil. Called with mu held.
func (r *retained) last(topic string) *cluster.Event {
	if known := r.byTopic[topic]; len(known) > 0 {
		return known[len(known)-1].Value.(*cluster.Event)
	}
	return nil
}

// stampOf returns the stamp of an event if it is stored. Called with mu held.
func (r *retained) stampOf(e *cluster.Event) uint64 {
	for _, at := range r.byTopic[e.Topic] {
		if known := at.Value.(*cluster.Event); known.Publication == e.Publication {
			return known.Stamp
		}
	}
	return 0
}

// matching returns the stored events of a topic or, for a pattern, the newest ones up to a limit, in their order. It
// compares at most Limits.Retained topics. It checks neither permissions nor audiences, since publishers wait for it.
// Called with mu held.
func (r *retained) matching(match wamp.Match, uri string, limit int) (found []*cluster.Event) {
	if match == wamp.Exact {
		for _, at := range r.byTopic[uri] {
			found = append(found, at.Value.(*cluster.Event))
		}
		return found
	}
	for at := r.order.Back(); at != nil && len(found) < limit; at = at.Prev() {
		if e := at.Value.(*cluster.Event); pattern.Matches(match, uri, e.Topic) {
			found = append(found, e)
		}
	}
	slices.Reverse(found)
	return found
}

func (r *retained) all() []*cluster.Event {
	r.mu.RLock()
	defer r.mu.RUnlock()
	all := make([]*cluster.Event, 0, r.order.Len())
	for at := r.order.Front(); at != nil; at = at.Next() {
		all = append(all, at.Value.(*cluster.Event))
	}
	return all
}

func (r *retained) size() (events, bytes int) {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return r.order.Len(), r.bytes
}
