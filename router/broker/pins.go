package broker

import (
	"slices"
	"sync"
	"sync/atomic"

	"github.com/wamp-operator/wamp-operator/router/cluster"
	"github.com/wamp-operator/wamp-operator/router/internal/base/cursor"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Publishers continue while a reader replays the history. So that the router's own slowness causes no gap, the reader
// registers its position, and a full history keeps the reader's unread events beyond its limits. Publishers wait for a
// replay only if it would otherwise never end, or if there is no memory for those events. They never wait here for a slow
// client.

const (
	// maxReplayLag is the number of bytes by which a history replay may fall behind before publishers wait for it.
	maxReplayLag = 8 << 20
	// maxBytesOverLimit is the maximum number of bytes that a history rule keeps beyond its limits for replays, even if new
	// readers still need its oldest event.
	maxSurplus = 4 * maxReplayLag
)

// historyReplay holds the position of a reader that replays the history, so that its unread events are not dropped.
// historyReplays.mu guards it.
type pin struct {
	match wamp.Match
	uri   string
	at    cursor.Position
	// paused is true while the replay waits for room in its client's send buffer.
	paused bool
	// lagBytes measures how far the replay falls behind the publishers. It grows by the bytes that are stored while the
	// replay is not paused, and shrinks by half of the bytes that the replay sends. So a replay with a bounded lag
	// eventually reaches the end of the history.
	lagBytes int
	// slack is the number of bytes beyond its limits that the history keeps for this reader while the replay is paused. It
	// grows by the bytes that are stored while the replay is not paused, and becomes 0 when the history drops an event that
	// the reader needs.
	slack int
}

// needs reports whether e lies after the reader's position in a history that it reads, so that dropping e would cause a gap
// notice.
func (p *pin) needs(rule HistoryRule, e *cluster.Event) bool {
	return sequenceOf(e) > p.at.Of(e.Origin) && rule.overlaps(p.match, p.uri)
}

// pins holds the positions of all readers that are replaying a realm's history.
type pins struct {
	// count is len(all), so that a publication needs no lock while there is no replay.
	count atomic.Int32
	// mu is locked after history.mu.
	mu      sync.Mutex
	all     []*pin
	changed sync.Cond // signaled when a history replay has advanced, paused or ended
}

// registerReplay registers a reader of a topic or pattern, so that the history keeps the events after the given position.
// The caller must call unregisterReplay.
func (b *Broker) pinAt(match wamp.Match, uri string, at cursor.Position) *pin {
	p := &pin{match: match, uri: uri, at: at}
	b.changePins(func() { b.pins.all = append(b.pins.all, p) })
	return p
}

func (b *Broker) unpin(p *pin) {
	b.changePins(func() {
		b.pins.all = slices.DeleteFunc(b.pins.all, func(other *pin) bool { return other == p })
	})
}

func (b *Broker) movePin(p *pin, to cursor.Position, sentBytes int) {
	b.changePins(func() {
		p.at = to
		p.lagBytes = max(0, p.lagBytes-sentBytes/2)
	})
}

// updateReplays calls change with historyReplays.mu held. It then drops the events beyond the history's limits that no
// reader needs any more, and wakes the waiting publishers.
func (b *Broker) changePins(change func()) {
	b.pins.mu.Lock()
	change()
	b.pins.count.Store(int32(len(b.pins.all)))
	b.pins.mu.Unlock()
	b.history.Load().trim()
	b.pins.changed.Broadcast()
}

// charge accounts for the newly stored event e in each running history replay that still has to read it. The size of e is
// added to the replay's lag, and to the extra bytes that the history keeps for it.
func (x *pins) charge(rule HistoryRule, e *cluster.Event) {
	if x.count.Load() == 0 {
		return
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	for _, p := range x.all {
		if !p.paused && p.needs(rule, e) {
			p.lagBytes += eventSize(e)
			p.slack = min(p.slack+eventSize(e), 2*maxReplayLag)
		}
	}
}

// mustKeep reports whether a replay requires rule's history to keep its oldest event, although the history exceeds its
// limits by surplus bytes.
func (x *pins) mustKeep(rule HistoryRule, oldest *cluster.Event, surplus int) bool {
	if x.count.Load() == 0 || surplus > maxSurplus {
		return false
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	if slices.ContainsFunc(x.all, func(p *pin) bool { return p.needs(rule, oldest) && (!p.paused || surplus <= p.slack) }) {
		return true
	}
	for _, p := range x.all {
		if p.slack > 0 && p.needs(rule, oldest) {
			p.slack = 0
		}
	}
	return false
}

// anyRunning reports whether condition is true for any reader that is replaying the history and is not paused.
func (x *pins) anyRunning(condition func(*pin) bool) bool {
	if x.count.Load() == 0 {
		return false
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	return slices.ContainsFunc(x.all, func(p *pin) bool { return !p.paused && condition(p) })
}

func (p *pin) fallsBehind() bool { return p.lagBytes > maxReplayLag }

// awaitChange blocks until a replay advances, pauses or ends. It returns at once if no replay is running.
func (x *pins) awaitChange() {
	x.mu.Lock()
	defer x.mu.Unlock()
	if slices.ContainsFunc(x.all, func(p *pin) bool { return !p.paused }) {
		x.changed.Wait()
	}
}

// oldestIsPinned reports whether a running replay still has to read the oldest event of any history rule.
func (h *history) oldestIsPinned() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.ContainsFunc(h.topics, func(t *topicHistory) bool {
		return len(t.events) > 0 && t.pins.anyRunning(func(p *pin) bool { return p.needs(t.rule, t.events[0]) })
	})
}

// trim drops the events that exceed the history's limits and that no replay needs any more.
func (h *history) trim() {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, t := range h.topics {
		if t.surplus > 0 {
			before := t.bytes
			t.trim()
			h.memory.Give(before - t.bytes)
		}
	}
}

func (t *topicHistory) trim() {
	for t.surplus > 0 && !t.pins.mustKeep(t.rule, t.events[0], t.surplusBytes) {
		t.dropFirst(1)
	}
}
