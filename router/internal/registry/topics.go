package registry

import (
	"cmp"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/wamp-operator/wamp-operator/internal/namehash"
	"github.com/wamp-operator/wamp-operator/internal/pattern"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// topics contains the subscribers of the whole cluster. Package control writes it. Publications
// read which other replicas need an event, and lookups read the subscribers.
type topics struct {
	byName     Shards[ProcedureKey, *Topic]
	ByID       Shards[wamp.ID, *Topic] // indexed by Topic.ID and by each of Topic.otherIDs
	patterns   sync.Map                // maps a realm to its *pattern.Index[*Topic]
	idAttempts uint64                  // how many substitute ids were tried for topics whose subscription id was in use

	// remoteSubscribers is the number of subscribers at other replicas, and patternCount the number of subscribed patterns.
	// While a count is 0, events skip the corresponding lookup.
	remoteSubscribers, patternCount atomic.Int64

	mu sync.Mutex
	// perSession has the number of subscriptions of each session that has any.
	perSession map[realmSession]int
}

type realmSession struct {
	realm   string
	session wamp.ID
}

// HasSubscriber reports whether session has a subscription in realm.
func (tp *topics) HasSubscriber(realm string, session wamp.ID) bool {
	tp.mu.Lock()
	defer tp.mu.Unlock()
	return tp.perSession[realmSession{realm, session}] > 0
}

func (tp *topics) countSubscriptions(of realmSession, change int) {
	tp.mu.Lock()
	defer tp.mu.Unlock()
	if tp.perSession == nil {
		tp.perSession = map[realmSession]int{}
	}
	tp.perSession[of] += change
	if tp.perSession[of] == 0 {
		delete(tp.perSession, of)
	}
}

// Topic is a topic, or a pattern of topics, with its subscribers on all replicas.
type Topic struct {
	Realm string
	URI   string
	Match wamp.Match
	// ID is the subscription id that clients see, taken from the first subscription to the topic that this replica learned
	// of. It is unique among topics.
	ID wamp.ID
	// otherIDs holds further subscription ids of the topic. They arise when its first subscribers arrive at several replicas
	// at once, and each replica picks an id. Only package control uses it.
	otherIDs []wamp.ID

	// remote are the other replicas with subscribers. The slice is replaced and never modified.
	remote atomic.Pointer[[]Receiver]
	// table is the index of all topics that contains this topic, or nil.
	table *topics

	mu sync.Mutex
	// subscribers is sorted by time of subscription, then by session. Thousands can leave at once, so a removed subscriber
	// stays as a tombstone with a nil Member until half of the elements are tombstones. The field tombstones counts them.
	subscribers []Subscriber
	tombstones  int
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
	// Subscribers is the number of matching subscriptions at the replica.
	Subscribers int
}

// addReceiver adds r's subscriber count to the element of list with the same member, or appends r. It modifies list.
func addReceiver(list []Receiver, r Receiver) []Receiver {
	i := slices.IndexFunc(list, func(o Receiver) bool { return o.Member == r.Member })
	if i < 0 {
		return append(list, r)
	}
	list[i].Subscribers += r.Subscribers
	return list
}

// Find returns the topic or pattern with the given name, and reports whether it exists.
func (tp *topics) Find(name ProcedureKey) (*Topic, bool) { return tp.byName.Get(name) }

// Each calls f for each topic and pattern, in no order.
func (tp *topics) Each(f func(*Topic)) { tp.byName.Each(func(_ ProcedureKey, t *Topic) { f(t) }) }

// FindOrAdd returns the topic of a subscription, and adds it if there is none.
func (tp *topics) FindOrAdd(k RecordKey) *Topic {
	if t, ok := tp.byName.Get(k.Procedure()); ok {
		return t
	}
	return tp.add(k, namehash.SubscriptionID(k.Realm, k.Match, k.URI))
}

// AddRecord returns the topic of the new subscription e, and adds the topic if there is none. From then on the topic is also
// found by e's public id.
func (tp *topics) AddRecord(e *Record) *Topic {
	id := e.PublicID
	if id == 0 {
		id = namehash.SubscriptionID(e.Key.Realm, e.Key.Match, e.Key.URI)
	}
	t, ok := tp.byName.Get(e.Key.Procedure())
	if !ok {
		return tp.add(e.Key, id)
	}
	if !tp.isIDInUse(id) {
		t.otherIDs = append(t.otherIDs, id)
		tp.ByID.Set(id, t)
	}
	return t
}

func (tp *topics) isIDInUse(id wamp.ID) bool {
	_, ok := tp.ByID.Get(id)
	return ok
}

// add creates the topic of k with the given id, or with a generated id if that one is in use.
func (tp *topics) add(k RecordKey, id wamp.ID) *Topic {
	for tp.isIDInUse(id) {
		tp.idAttempts++
		id = wamp.ID(mix(tp.idAttempts))%wamp.MaxID + 1
	}
	t := &Topic{Realm: k.Realm, URI: k.URI, Match: k.Match, ID: id, table: tp}
	tp.byName.Set(k.Procedure(), t)
	tp.ByID.Set(id, t)
	if k.Match != wamp.Exact {
		tp.patternCount.Add(1)
		tp.patternsOf(k.Realm).Add(k.Match, k.URI, t)
	}
	return t
}

func (tp *topics) patternsOf(realm string) *pattern.Index[*Topic] {
	if p, ok := tp.patterns.Load(realm); ok {
		return p.(*pattern.Index[*Topic])
	}
	p, _ := tp.patterns.LoadOrStore(realm, &pattern.Index[*Topic]{})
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
	if t.table != nil {
		t.table.countSubscriptions(realmSession{t.Realm, s.Session}, 1)
	}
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
func (tp *topics) Remove(t *Topic, who *Member, session wamp.ID) (last bool) {
	return tp.RemoveSubscriber(t, Subscriber{Session: session, Member: who})
}

// RemoveSubscriber removes a subscriber, and reports whether it was the last, in which case the topic is removed too. It
// avoids a linear search if subscriber.Stamp is set.
func (tp *topics) RemoveSubscriber(t *Topic, subscriber Subscriber) (last bool) {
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
	tp.countSubscriptions(realmSession{t.Realm, subscriber.Session}, -removed)
	t.tombstones += removed
	if 2*t.tombstones >= len(t.subscribers) {
		t.subscribers = slices.DeleteFunc(t.subscribers, func(o Subscriber) bool { return o.Member == nil })
		t.tombstones = 0
	}
	if slices.ContainsFunc(t.receivers(), func(r Receiver) bool { return r.Member == who }) {
		t.countRemote(who, -removed)
	}
	last = len(t.subscribers) == 0
	t.mu.Unlock()
	if last {
		_, listed := tp.byName.Take(ProcedureKey{Realm: t.Realm, Match: t.Match, URI: t.URI})
		if listed && t.Match != wamp.Exact {
			tp.patternCount.Add(-1)
		}
		tp.ByID.Delete(t.ID)
		for _, id := range t.otherIDs {
			tp.ByID.Delete(id)
		}
		if t.Match != wamp.Exact {
			tp.patternsOf(t.Realm).Remove(t.Match, t.URI)
		}
	}
	return last
}

// countRemote changes the number of subscribers at another replica. Called with mu held.
func (t *Topic) countRemote(m *Member, change int) {
	list := addReceiver(slices.Clone(t.receivers()), Receiver{m, change})
	list = slices.DeleteFunc(list, func(r Receiver) bool { return r.Subscribers == 0 })
	t.remote.Store(&list)
	if t.table != nil {
		t.table.remoteSubscribers.Add(int64(change))
	}
}

// receivers returns the other replicas with subscribers.
func (t *Topic) receivers() []Receiver {
	if list := t.remote.Load(); list != nil {
		return *list
	}
	return nil
}

// Audience returns the other replicas that have subscribers for an event on uri, each with its number of matching
// subscriptions. The result must not be modified.
func (tp *topics) Audience(realm, uri string) []Receiver {
	if tp.remoteSubscribers.Load() == 0 {
		return nil
	}
	var to []Receiver
	if t, ok := tp.byName.Get(ProcedureKey{Realm: realm, Match: wamp.Exact, URI: uri}); ok {
		to = t.receivers()
	}
	shared := true
	tp.EachPattern(realm, uri, func(t *Topic) {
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

// Receivers returns the other replicas that have subscribers for an event on uri.
func (tp *topics) Receivers(realm, uri string) []*Member {
	var to []*Member
	for _, r := range tp.Audience(realm, uri) {
		to = append(to, r.Member)
	}
	return to
}

// EachPattern calls f for each pattern that matches a topic.
func (tp *topics) EachPattern(realm, uri string, f func(*Topic)) {
	if tp.patternCount.Load() == 0 {
		return
	}
	if found, ok := tp.patterns.Load(realm); ok {
		found.(*pattern.Index[*Topic]).Each(uri, f)
	}
}

// Info returns a description of the topic with its current subscribers.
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
