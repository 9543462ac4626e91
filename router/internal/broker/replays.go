package broker

import (
	"slices"
	"sync"
	"sync/atomic"

	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/events"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Publishers continue while a reader replays the history. So that the router's own slowness causes no gap, the reader
// registers its position, and a full history keeps the reader's unread events beyond its limits. Publishers wait for a
// replay only if it would otherwise never end, or if there is no memory for those events. They never wait here for a slow
// client.

const (
	// maxReplayLag is the number of bytes by which a history replay may fall behind before publishers wait for it.
	maxReplayLag = 8 << 20
	// maxBytesOverLimit is how many bytes the event history of one rule may exceed its limits by, to keep events that
	// replaying subscribers have yet to read. Beyond that, the oldest event is dropped even if they need it.
	maxBytesOverLimit = 4 * maxReplayLag
)

// historyReplay holds the position of a reader that replays the history, so that its unread events are not dropped.
// historyReplays.mu guards it.
type historyReplay struct {
	match    wamp.Match
	uri      string
	position wampext.Position
	// paused is true while the replay waits for room in its client's send buffer.
	paused bool
	// lagBytes measures how far the replay falls behind the publishers. It grows by the bytes that are stored while the
	// replay is not paused, and shrinks by half of the bytes that the replay sends. So a replay with a bounded lag
	// eventually reaches the end of the history.
	lagBytes int
	// bytesKeptWhilePaused is how far the history may exceed its limits to keep this reader's unread events while the replay
	// waits for a slow client. It grows by the bytes that are stored while the replay runs, and becomes 0 when the history
	// drops an event that the reader needs.
	bytesKeptWhilePaused int
}

// needs reports whether e lies after the reader's position in a history that it reads, so that dropping e would cause a gap
// notice.
func (r *historyReplay) needs(rule HistoryRule, e *events.Event) bool {
	return sequenceOf(e) > r.position.Of(e.Origin) && rule.overlaps(r.match, r.uri)
}

// historyReplays holds the positions of all readers that are replaying a realm's history.
type historyReplays struct {
	// count is the number of running replays. It is atomic, so that a publication needs no lock while no replay runs.
	count atomic.Int32
	// mu is locked after history.mu.
	mu      sync.Mutex
	all     []*historyReplay
	changed sync.Cond // signaled when a history replay has advanced, paused or ended
}

// registerReplay registers a reader of a topic or pattern, so that the history keeps the events after the given position.
// The caller must call unregisterReplay.
func (b *Broker) registerReplay(match wamp.Match, uri string, at wampext.Position) *historyReplay {
	p := &historyReplay{match: match, uri: uri, position: at}
	b.updateReplays(func() { b.replays.all = append(b.replays.all, p) })
	return p
}

func (b *Broker) unregisterReplay(p *historyReplay) {
	b.updateReplays(func() {
		b.replays.all = slices.DeleteFunc(b.replays.all, func(other *historyReplay) bool { return other == p })
	})
}

func (b *Broker) advanceReplay(p *historyReplay, to wampext.Position, sentBytes int) {
	b.updateReplays(func() {
		p.position = to
		p.lagBytes = max(0, p.lagBytes-sentBytes/2)
	})
}

// updateReplays calls change with historyReplays.mu held. It then drops the events beyond the history's limits that no
// reader needs any more, and wakes the waiting publishers.
func (b *Broker) updateReplays(change func()) {
	b.replays.mu.Lock()
	change()
	b.replays.count.Store(int32(len(b.replays.all)))
	b.replays.mu.Unlock()
	b.history.Load().trim()
	b.replays.changed.Broadcast()
}

// addLag accounts for the newly stored event e in each running history replay that still has to read it. The size of e is
// added to the replay's lag, and to the extra bytes that the history keeps for it.
func (r *historyReplays) addLag(rule HistoryRule, e *events.Event) {
	if r.count.Load() == 0 {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, p := range r.all {
		if !p.paused && p.needs(rule, e) {
			p.lagBytes += eventSize(e)
			p.bytesKeptWhilePaused = min(p.bytesKeptWhilePaused+eventSize(e), 2*maxReplayLag)
		}
	}
}

// mustKeep reports whether a replay requires rule's history to keep its oldest event, although the history exceeds its
// limits by surplus bytes.
func (r *historyReplays) mustKeep(rule HistoryRule, oldest *events.Event, surplus int) bool {
	if r.count.Load() == 0 || surplus > maxBytesOverLimit {
		return false
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if slices.ContainsFunc(r.all, func(p *historyReplay) bool {
		return p.needs(rule, oldest) && (!p.paused || surplus <= p.bytesKeptWhilePaused)
	}) {
		return true
	}
	for _, p := range r.all {
		if p.bytesKeptWhilePaused > 0 && p.needs(rule, oldest) {
			p.bytesKeptWhilePaused = 0
		}
	}
	return false
}

// anyRunning reports whether condition is true for any reader that is replaying the history and is not paused.
func (r *historyReplays) anyRunning(condition func(*historyReplay) bool) bool {
	if r.count.Load() == 0 {
		return false
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.ContainsFunc(r.all, func(p *historyReplay) bool { return !p.paused && condition(p) })
}

func (r *historyReplay) fallsBehind() bool { return r.lagBytes > maxReplayLag }

// awaitChange blocks until a replay of the event history advances, pauses or ends. It returns at once if no replay is
// running.
func (r *historyReplays) awaitChange() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if slices.ContainsFunc(r.all, func(p *historyReplay) bool { return !p.paused }) {
		r.changed.Wait()
	}
}

// replayNeedsOldest reports whether a running replay still has to read the oldest event of any history rule.
func (h *history) replayNeedsOldest() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.ContainsFunc(h.topics, func(t *topicHistory) bool {
		return len(t.events) > 0 && t.replays.anyRunning(func(p *historyReplay) bool { return p.needs(t.rule, t.events[0]) })
	})
}

// trim drops the events that exceed the history's limits and that no replay needs any more.
func (h *history) trim() {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, t := range h.topics {
		if t.eventsOverLimit > 0 {
			before := t.bytes
			t.trim()
			h.memory.Give(before - t.bytes)
		}
	}
}

func (t *topicHistory) trim() {
	for t.eventsOverLimit > 0 && !t.replays.mustKeep(t.rule, t.events[0], t.bytesOverLimit) {
		t.dropFirst(1)
	}
}
