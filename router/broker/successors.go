package broker

import (
	"maps"
	"math/bits"
	"sync"
	"time"

	"github.com/cespare/xxhash/v2"

	"github.com/wamp-operator/wamp-operator/router/cluster"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A device can be back, and have published "online", before the routers know that its earlier session has ended. The
// testament of that session would then overwrite the newer state. So such a late event is dropped if its session has a
// successor on the topic. That is a younger session with the same authid, or likewise anonymous, which is still open and
//
//   - has left the same testament, and has published on its topic, or
//   - is the same instance, and has retained an event on the topic that the testament would replace, or
//   - has replaced the retained event of the earlier session, or has retained the first event of the topic.
//
// Replicas of one program log in alike. A session whose instance and testament both differ is such a sibling, and no
// successor. Its state still remains the retained one (newerstate.go).
//
// A testament that is not retained may be a message rather than a state, such as "one user less". It is dropped only if
// no other session has the authid.
//
// Events name their author (author.go), and each replica decides by the events that it has delivered. So a subscriber
// gets the testament before the successor's publication, or not at all.

const (
	// successionTime is for how long a new session can be a successor. It is longer than routers need to notice a dead
	// connection. Sessions that are open together for longer are not one device.
	successionTime = 5 * time.Minute
	// listedWithin is how long the record of a session may arrive behind its events.
	listedWithin = 2 * time.Second
	// sweepEvery is how often entries that no longer count are removed.
	sweepEvery = time.Minute
	// maxSuccessors bounds the entries of one realm.
	maxSuccessors = 1 << 19
)

// sessionLister is a Realm that knows the sessions of all replicas.
type sessionLister interface {
	Session(id wamp.ID) (cluster.SessionInfo, bool)
	SessionsOf(authID string, yield func(*cluster.SessionInfo) bool)
}

var _ sessionLister = (*cluster.Realm)(nil)

// successors has the youngest publisher for each author.testament, instanceKey, stateKey, replacedKey and firstKey.
type successors struct {
	// mu is held while a late event is delivered. It is locked before retained.mu.
	mu    sync.Mutex
	byKey map[uint64]successor
	sweep *time.Timer // nil while byKey is empty
}

type successor struct {
	author
	noted int64 // in microseconds since 1970
}

// replacedKey stands for the retained events of a session on a topic.
func replacedKey(topic string, session wamp.ID) uint64 {
	return xxhash.Sum64String(topic) ^ uint64(session)
}

// instanceKey stands for the publications of a named instance on a topic.
func instanceKey(topic string, by author) uint64 {
	return xxhash.Sum64String(topic) ^ by.client ^ bits.Reverse64(by.instance)
}

// stateKey stands for the retained events of a named instance on a topic. Its other publications make no successor, since
// the processes of one pod share its name.
func stateKey(topic string, by author) uint64 { return ^instanceKey(topic, by) }

// firstKey stands for a client that has retained an event on a topic without one.
func firstKey(topic string, client uint64) uint64 { return ^xxhash.Sum64String(topic) ^ client }

// listed reports whether a session is open at any replica.
func (b *Broker) listed(session wamp.ID) bool {
	realm, ok := b.realm.(sessionLister)
	if ok {
		_, ok = realm.Session(session)
	}
	return ok
}

// current reports whether a successor is still young and open.
func (b *Broker) current(s successor) bool {
	young := time.Since(time.UnixMicro(int64(s.joined))) < successionTime
	return young && (time.Since(time.UnixMicro(s.noted)) < listedWithin || b.listed(s.session))
}

// isSibling reports whether a successor is another client than the author of a late event. A successor that published
// before it left its testament was noted without it. Called with successors.mu held.
func (b *Broker) isSibling(s successor, by author, topic string) bool {
	if latest := b.successors.byKey[instanceKey(topic, s.author)]; latest.session == s.session {
		s = latest
	}
	return s.isSiblingOf(by)
}

// onlySessions reports whether the authid of a successor has no further session than that of the author.
func (b *Broker) onlySessions(s successor, by author) bool {
	realm, ok := b.realm.(sessionLister)
	if !ok || by.client == 0 {
		return false
	}
	only := true
	if info, listed := realm.Session(s.session); listed {
		realm.SessionsOf(info.AuthID, func(other *cluster.SessionInfo) bool {
			only = other.Session == s.session || other.Session == by.session
			return only
		})
	}
	return only
}

// noteAuthor records a publication before it is stored and delivered. If a late event that it succeeds is retained, that
// event is removed, since it can have the newer stamp.
func (b *Broker) noteAuthor(e *cluster.Event, by author, retain bool) {
	b.successors.mu.Lock()
	defer b.successors.mu.Unlock()
	if by.testament != 0 {
		b.addSuccessor(by.testament, by)
	}
	if by.instance != 0 && (retain || by.testament != 0) {
		b.addSuccessor(instanceKey(e.Topic, by), by)
	}
	if !retain {
		return
	}
	if by.instance != 0 {
		b.addSuccessor(stateKey(e.Topic, by), by)
	}
	b.retained.mu.Lock()
	defer b.retained.mu.Unlock()
	last := b.retained.last(e.Topic)
	if last == nil {
		b.addSuccessor(firstKey(e.Topic, by.client), by)
	}
	before, ok := authorOf(last)
	if !ok || before.client != by.client || before.joined >= by.joined {
		return
	}
	if !before.isSiblingOf(by) {
		b.addSuccessor(replacedKey(e.Topic, before.session), by)
	}
	if stored := b.retained.byTopic[e.Topic]; before.late {
		b.retained.drop(stored[len(stored)-1])
	}
}

// addSuccessor is called with successors.mu held.
func (b *Broker) addSuccessor(key uint64, by author) {
	all := &b.successors
	known, ok := all.byKey[key]
	if !ok && len(all.byKey) >= maxSuccessors || ok && known.joined > by.joined && b.current(known) {
		return
	}
	if all.sweep == nil {
		all.byKey = map[uint64]successor{}
		all.sweep = time.AfterFunc(sweepEvery, b.sweepSuccessors)
	}
	all.byKey[key] = successor{author: by, noted: time.Now().UnixMicro()}
}

func (b *Broker) sweepSuccessors() {
	all := &b.successors
	all.mu.Lock()
	defer all.mu.Unlock()
	maps.DeleteFunc(all.byKey, func(_ uint64, s successor) bool { return !b.current(s) })
	if len(all.byKey) > 0 {
		all.sweep.Reset(sweepEvery)
		return
	}
	all.byKey = nil
	all.sweep = nil
}

// unlessSucceeded calls store for an event, and reports whether it did. It does not for a late event whose session has a
// successor.
func (b *Broker) unlessSucceeded(e *cluster.Event, retain bool, store func()) bool {
	by, ok := authorOf(e)
	if ok && by.late {
		b.successors.mu.Lock()
		defer b.successors.mu.Unlock()
		keys := []uint64{by.testament, replacedKey(e.Topic, by.session), firstKey(e.Topic, by.client)}
		if retain && by.instance != 0 {
			keys = append(keys, stateKey(e.Topic, by))
		}
		for _, key := range keys {
			s, found := b.successors.byKey[key]
			if found && s.joined > by.joined && b.current(s) && !b.isSibling(s, by, e.Topic) && (retain || b.onlySessions(s, by)) {
				return false
			}
		}
	} else if ok {
		b.noteAuthor(e, by, retain)
	}
	store()
	return true
}

// publishForSession publishes an event that the router makes for a session here, unless the session has a successor.
func (b *Broker) publishForSession(e *cluster.Event, except *Client) {
	o, err := parseForDelivery(e.Options, b.rules())
	var repeated *repetition
	if err == nil && b.unlessSucceeded(e, o.retain, func() { _, repeated = b.deliverKeepingState(e, &o, except) }) {
		b.realm.Publish(e)
		b.export(e, o.audience)
		b.exportRepetition(repeated)
	}
}
