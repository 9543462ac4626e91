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

// A device can reconnect and publish "online" before the routers notice that its earlier session has ended. The testament of
// that session would then overwrite the newer state. So such a late event is dropped if its session has a successor on the
// topic. A successor is a newer session with the same authid (or anonymous like the earlier session) that is still open and
//
//   - has left the same testament, and has published on its topic, or
//   - is the same instance, and has retained an event on the topic that the testament would replace, or
//   - has replaced the retained event of the earlier session, or has retained the first event of the topic.
//
// Several instances of one program share an authid. A session whose instance name and testament both differ from the earlier
// session's is treated as another instance (a sibling), not as a successor. Its retained event is still not replaced
// (newerstate.go).
//
// A testament that is not retained may be a message rather than a state, such as "one user less". It is dropped only if no
// third session uses the same authid.
//
// Events identify their publishing session (publisheridentity.go), and each router decides from the events that it has delivered. So a
// subscriber gets the testament before the new session's publication, or not at all.

const (
	// successionTime is how long after joining a session can suppress the testament of the same client's earlier session. It
	// is longer than routers need to notice a dead connection. Sessions that overlap for longer do not belong to one device.
	successionTime = 5 * time.Minute
	// assumeOpenFor is how long after a session's event the session is assumed to be open, because its registry entry may
	// arrive later than its events.
	assumeOpenFor = 2 * time.Second
	// sweepEvery is the interval between removals of expired entries from the table of sessions that may make a testament
	// obsolete.
	sweepEvery = time.Minute
	// maxSuccessors is the maximum number of entries in a realm's table of sessions that may make an earlier session's
	// testament obsolete.
	maxSuccessors = 1 << 19
)

// sessionLister is implemented by a Realm that can look up the sessions of all routers.
type sessionLister interface {
	Session(id wamp.ID) (cluster.SessionInfo, bool)
	SessionsOf(authID string, yield func(*cluster.SessionInfo) bool)
}

var _ sessionLister = (*cluster.Realm)(nil)

// recentPublishers records the sessions whose recent events may make an earlier session's testament obsolete, as when a
// device has reconnected. It keeps the newest session for each key. A key is the hash of a testament, or of a topic together
// with a client or session.
type successors struct {
	// mu guards the fields, and is held while a testament or another event on a session's behalf is delivered. It is locked
	// before retained.mu.
	mu    sync.Mutex
	byKey map[uint64]successor
	sweep *time.Timer // removes expired entries; nil while byKey is empty
}

type successor struct {
	author
	noted int64 // when the entry was recorded, in Unix microseconds
}

// replacedRetainedKey returns the key, in the table of recent publishers, for the publisher that replaced the given
// session's retained event on topic.
func replacedKey(topic string, session wamp.ID) uint64 {
	return xxhash.Sum64String(topic) ^ uint64(session)
}

// instanceKey returns the key, in the table of recent publishers, for publications on topic with the given publisher's
// authid and instance name.
func instanceKey(topic string, by author) uint64 {
	return xxhash.Sum64String(topic) ^ by.client ^ bits.Reverse64(by.instance)
}

// instanceRetainedKey returns the key, in the table of recent publishers, for retained events on topic with the given
// publisher's authid and instance name. Its other publications do not suppress a testament, because all processes of a pod
// share one instance name.
func stateKey(topic string, by author) uint64 { return ^instanceKey(topic, by) }

// firstRetainedKey returns the key, in the table of recent publishers, for a client that has published the first retained
// event of topic.
func firstKey(topic string, client uint64) uint64 { return ^xxhash.Sum64String(topic) ^ client }

// isSessionOpen reports whether the session is open at any router.
func (b *Broker) isSessionOpen(session wamp.ID) bool {
	realm, ok := b.realm.(sessionLister)
	if ok {
		_, ok = realm.Session(session)
	}
	return ok
}

// isCurrent reports whether the session of s is still open, and joined recently enough to suppress an earlier session's
// testament.
func (b *Broker) isCurrent(s successor) bool {
	young := time.Since(time.UnixMicro(int64(s.joined))) < successionTime
	return young && (time.Since(time.UnixMicro(s.noted)) < assumeOpenFor || b.isSessionOpen(s.session))
}

// isDifferentClient reports whether the recent publisher s is a different client than the one that left a testament (by). It
// uses the latest entry of s's session, because an entry from before that session added its own testament lacks the
// testament's hash. Called with recentPublishers.mu held.
func (b *Broker) isDifferentClient(s successor, by author, topic string) bool {
	if latest := b.successors.byKey[instanceKey(topic, s.author)]; latest.session == s.session {
		s = latest
	}
	return s.isDifferentClient(by)
}

// areOnlySessions reports whether the two given sessions are the only ones with their authid. It returns false for anonymous
// clients.
func (b *Broker) areOnlySessions(s successor, by author) bool {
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

// recordPublisher records the publisher of e, since it may make earlier sessions' testaments obsolete. It runs before e is
// stored and delivered. It also removes the topic's retained event if that was published on behalf of the same client's
// earlier session, as a testament is, because it can have a later timestamp than e.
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
	if !before.isDifferentClient(by) {
		b.addSuccessor(replacedKey(e.Topic, before.session), by)
	}
	if stored := b.retained.byTopic[e.Topic]; before.late {
		b.retained.drop(stored[len(stored)-1])
	}
}

// addRecentPublisher records under key that the given session may make an earlier session's testament obsolete. It does
// nothing if the table is full or a newer open session holds that key. Called with recentPublishers.mu held.
func (b *Broker) addSuccessor(key uint64, by author) {
	all := &b.successors
	known, ok := all.byKey[key]
	if !ok && len(all.byKey) >= maxSuccessors || ok && known.joined > by.joined && b.isCurrent(known) {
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
	maps.DeleteFunc(all.byKey, func(_ uint64, s successor) bool { return !b.isCurrent(s) })
	if len(all.byKey) > 0 {
		all.sweep.Reset(sweepEvery)
		return
	}
	all.byKey = nil
	all.sweep = nil
}

// unlessSuperseded calls store and returns true, unless e is published on a session's behalf, as a testament is, and a newer
// session of the same client has made it obsolete.
func (b *Broker) unlessSuperseded(e *cluster.Event, retain bool, store func()) bool {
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
			if found && s.joined > by.joined && b.isCurrent(s) && !b.isDifferentClient(s, by, e.Topic) && (retain || b.areOnlySessions(s, by)) {
				return false
			}
		}
	} else if ok {
		b.noteAuthor(e, by, retain)
	}
	store()
	return true
}

// publishForSession publishes an event, such as a testament, on behalf of a local session. It does nothing if a newer
// session of the same client has made the event obsolete.
func (b *Broker) publishForSession(e *cluster.Event, except *Client) {
	o, err := parseForDelivery(e.Options, b.rules())
	var repeated *repetition
	if err == nil && b.unlessSuperseded(e, o.retain, func() { _, repeated = b.deliverKeepingState(e, &o, except) }) {
		b.realm.Publish(e)
		b.export(e, o.audience)
		b.exportRepetition(repeated)
	}
}
