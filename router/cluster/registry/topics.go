package registry

import (
	"cmp"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/wamp-operator/wamp-operator/router/pattern"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// topics contains the subscribers of the whole cluster. Package control writes it. Publications
// read which other replicas need an event, and lookups read the subscribers.
type topics struct {
	byName   Shards[ProcedureKey, *Topic]
	ByID     Shards[wamp.ID, *Topic] // by Topic.ID and Topic.otherIDs
	patterns sync.Map                // by realm: *pattern.Index[*Topic]
	attempts uint64                  // counts the ids that were tried for topics whose own id was taken

	// remoteSubscribers is the number of subscribers at other replicas, and patternCount that of the patterns. While they
	// are 0, they save each event a lookup.
	remoteSubscribers, patternCount atomic.Int64
}

// Topic is a topic, or a pattern of topics, with its subscribers on all replicas.
type Topic struct {
	Realm string
	URI   string
	Match Match
	// ID is the public id in the first record that this replica got. No other topic has it.
	ID wamp.ID
	// otherIDs are the public ids of subscribers that came at the same time at other replicas. Only package
	// control uses it.
	otherIDs []wamp.ID

	// remote are the other replicas with subscribers. The slice is replaced and never modified.
	remote atomic.Pointer[[]Receiver]
	// all contains the topic. It is nil for a topic that is in no table.
	all *topics

	mu sync.Mutex
	// subscribers is sorted. One that has left keeps its place without a Member until half of them have, since thousands
	// can leave at once. left is their number.
	subscribers []Subscriber
	left        int
}

// Subscriber is a session that subscribed to a topic.
type Subscriber struct {
	Stamp   uint64
	Session wamp.ID
	Member  *Member
}

// Receiver is another replica that an event must reach.
type Receiver struct {
	Member *Member
	// Subscribers is the number of its subscriptions that match.
	Subscribers int
}

// addReceiver adds subscribers of a member to a list, which it modifies.
func addReceiver(list []Receiver, r Receiver) []Receiver {
	i := slices.IndexFunc(list, func(o Receiver) bool { return o.Member == r.Member })
	if i < 0 {
		return append(list, r)
	}
	list[i].Subscribers += r.Subscribers
	return list
}

// Find returns the topic or pattern with a name.
func (s *topics) Find(name ProcedureKey) (*Topic, bool) { return s.byName.Get(name) }

// Each calls f for each topic and pattern, in no order.
func (s *topics) Each(f func(*Topic)) { s.byName.Each(func(_ ProcedureKey, t *Topic) { f(t) }) }

// FindOrAdd returns the topic of a subscription, and adds it if there is none.
func (s *topics) FindOrAdd(k RecordKey) *Topic {
	if t, ok := s.byName.Get(k.Procedure()); ok {
		return t
	}
	return s.add(k, SubscriptionID(k.Realm, k.Match, k.URI))
}

// AddRecord is FindOrAdd for a new record. From then on the topic is also found by the record's public id.
func (s *topics) AddRecord(e *Record) *Topic {
	id := e.PublicID
	if id == 0 {
		id = SubscriptionID(e.Key.Realm, e.Key.Match, e.Key.URI)
	}
	t, ok := s.byName.Get(e.Key.Procedure())
	if !ok {
		return s.add(e.Key, id)
	}
	if !s.taken(id) {
		t.otherIDs = append(t.otherIDs, id)
		s.ByID.Set(id, t)
	}
	return t
}

func (s *topics) taken(id wamp.ID) bool {
	_, ok := s.ByID.Get(id)
	return ok
}

// add adds a topic with an id, or with another one if that is taken.
func (s *topics) add(k RecordKey, id wamp.ID) *Topic {
	for s.taken(id) {
		s.attempts++
		id = wamp.ID(mix(s.attempts))%wamp.MaxID + 1
	}
	t := &Topic{Realm: k.Realm, URI: k.URI, Match: k.Match, ID: id, all: s}
	s.byName.Set(k.Procedure(), t)
	s.ByID.Set(id, t)
	if k.Match != Exact {
		s.patternCount.Add(1)
		s.patternsOf(k.Realm).Add(k.Match, k.URI, t)
	}
	return t
}

func (s *topics) patternsOf(realm string) *pattern.Index[*Topic] {
	if p, ok := s.patterns.Load(realm); ok {
		return p.(*pattern.Index[*Topic])
	}
	p, _ := s.patterns.LoadOrStore(realm, &pattern.Index[*Topic]{})
	return p.(*pattern.Index[*Topic])
}

// Add adds a subscriber and reports whether it is the first one. remote means that it is connected
// to another replica.
func (t *Topic) Add(s Subscriber, remote bool) (first bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	first = len(t.subscribers) == 0
	at, _ := slices.BinarySearchFunc(t.subscribers, s, compareSubscribers)
	t.subscribers = slices.Insert(t.subscribers, at, s)
	if remote {
		t.countRemote(s.Member, 1)
	}
	return first
}

func compareSubscribers(a, b Subscriber) int {
	return cmp.Or(cmp.Compare(a.Stamp, b.Stamp), cmp.Compare(a.Session, b.Session))
}

// Remove removes a subscriber and reports whether it was the last one. The topic is removed with
// its last subscriber.
func (s *topics) Remove(t *Topic, who *Member, session wamp.ID) (last bool) {
	return s.RemoveSubscriber(t, Subscriber{Session: session, Member: who})
}

// RemoveSubscriber is Remove. It needs no linear search if the subscriber has its stamp.
func (s *topics) RemoveSubscriber(t *Topic, subscriber Subscriber) (last bool) {
	who := subscriber.Member
	t.mu.Lock()
	removed := 0
	at, found := slices.BinarySearchFunc(t.subscribers, subscriber, compareSubscribers)
	if found && t.subscribers[at] == subscriber {
		t.subscribers[at].Member = nil
		removed++
	} else {
		for i, o := range t.subscribers {
			if o.Member == who && o.Session == subscriber.Session {
				t.subscribers[i].Member = nil
				removed++
			}
		}
	}
	t.left += removed
	if 2*t.left >= len(t.subscribers) {
		t.subscribers = slices.DeleteFunc(t.subscribers, func(o Subscriber) bool { return o.Member == nil })
		t.left = 0
	}
	if slices.ContainsFunc(t.receivers(), func(r Receiver) bool { return r.Member == who }) {
		t.countRemote(who, -removed)
	}
	last = len(t.subscribers) == 0
	t.mu.Unlock()
	if last {
		_, listed := s.byName.Take(ProcedureKey{Realm: t.Realm, Match: t.Match, URI: t.URI})
		if listed && t.Match != Exact {
			s.patternCount.Add(-1)
		}
		s.ByID.Delete(t.ID)
		for _, id := range t.otherIDs {
			s.ByID.Delete(id)
		}
		if t.Match != Exact {
			s.patternsOf(t.Realm).Remove(t.Match, t.URI)
		}
	}
	return last
}

// countRemote changes the number of subscribers at another replica. Called with mu held.
func (t *Topic) countRemote(m *Member, change int) {
	list := addReceiver(slices.Clone(t.receivers()), Receiver{m, change})
	list = slices.DeleteFunc(list, func(r Receiver) bool { return r.Subscribers == 0 })
	t.remote.Store(&list)
	if t.all != nil {
		t.all.remoteSubscribers.Add(int64(change))
	}
}

// receivers returns the other replicas with subscribers.
func (t *Topic) receivers() []Receiver {
	if list := t.remote.Load(); list != nil {
		return *list
	}
	return nil
}

// Audience returns the other replicas with subscribers that an event on the topic must reach, with the
// number of these. The result must not be modified.
func (s *topics) Audience(realm, uri string) []Receiver {
	if s.remoteSubscribers.Load() == 0 {
		return nil
	}
	var to []Receiver
	if t, ok := s.byName.Get(ProcedureKey{Realm: realm, Match: Exact, URI: uri}); ok {
		to = t.receivers()
	}
	shared := true
	s.EachPattern(realm, uri, func(t *Topic) {
		for _, r := range t.receivers() {
			if shared {
				to = slices.Clone(to)
				shared = false
			}
			to = addReceiver(to, r)
		}
	})
	return to
}

// Receivers returns the members of Audience.
func (s *topics) Receivers(realm, uri string) []*Member {
	var to []*Member
	for _, r := range s.Audience(realm, uri) {
		to = append(to, r.Member)
	}
	return to
}

// EachPattern calls f for each pattern that matches a topic.
func (s *topics) EachPattern(realm, uri string, f func(*Topic)) {
	if s.patternCount.Load() == 0 {
		return
	}
	if found, ok := s.patterns.Load(realm); ok {
		found.(*pattern.Index[*Topic]).Each(uri, f)
	}
}

// Info describes the topic for lookups.
func (t *Topic) Info() SubscriptionInfo {
	t.mu.Lock()
	defer t.mu.Unlock()
	info := SubscriptionInfo{Topic: t.URI, Match: t.Match, ID: t.ID}
	for _, s := range t.subscribers {
		if s.Member == nil {
			continue
		}
		if info.Sessions == nil {
			info.Created = StampTime(s.Stamp)
		}
		info.Sessions = append(info.Sessions, s.Session)
	}
	return info
}
