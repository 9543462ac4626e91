package broker

import (
	"slices"
	"sync"
	"sync/atomic"

	"github.com/wamp-operator/wamp-operator/router/cluster"
	"github.com/wamp-operator/wamp-operator/router/internal/base/cursor"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Publishers go on while a reader catches up. So that the router's own slowness causes no gap, the reader pins its
// position, and a full history keeps the events behind it as a surplus. Publishers wait for a replay only if it would
// otherwise never end, or if there is no memory for the surplus. They never wait here for a client.

const (
	// maxDebt is the pin.debt above which publishers wait.
	maxDebt = 8 << 20
	// maxSurplus bounds the surplus of a rule, even if new readers keep pinning its oldest event.
	maxSurplus = 4 * maxDebt
)

// pin is the position of a reader that catches up. It is guarded by pins.mu.
type pin struct {
	match wamp.Match
	uri   string
	at    cursor.Position
	// paused is set while the replay waits for its client.
	paused bool
	// debt grows by the bytes that are stored while the replay is not paused, and shrinks by half of the bytes that it
	// sends. So a replay whose debt is bounded reaches the end of the history.
	debt int
	// slack is the surplus that the pin holds while it is paused: the bytes that were stored while it was not. It becomes
	// 0 when the history drops an event that the reader needs.
	slack int
}

// needs reports whether the reader gets a gap notice if a rule drops an event.
func (p *pin) needs(rule HistoryRule, e *cluster.Event) bool {
	return place(e) > p.at.Of(e.Origin) && rule.overlaps(p.match, p.uri)
}

// pins has the pins of a realm.
type pins struct {
	// count is len(all), so that a publication needs no lock while there is no replay.
	count atomic.Int32
	// mu is locked after history.mu.
	mu      sync.Mutex
	all     []*pin
	changed sync.Cond // a pin has moved, paused or ended
}

// pinAt pins a position of a topic or pattern. unpin must follow.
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
		p.debt = max(0, p.debt-sentBytes/2)
	})
}

// changePins calls change with pins.mu held. It then drops the surplus that no pin holds, and wakes waiting publishers.
func (b *Broker) changePins(change func()) {
	b.pins.mu.Lock()
	change()
	b.pins.count.Store(int32(len(b.pins.all)))
	b.pins.mu.Unlock()
	b.history.Load().trim()
	b.pins.changed.Broadcast()
}

// charge records that a rule has stored an event.
func (x *pins) charge(rule HistoryRule, e *cluster.Event) {
	if x.count.Load() == 0 {
		return
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	for _, p := range x.all {
		if !p.paused && p.needs(rule, e) {
			p.debt += eventSize(e)
			p.slack = min(p.slack+eventSize(e), 2*maxDebt)
		}
	}
}

// hold reports whether a rule with a surplus of that many bytes must keep its oldest event.
func (x *pins) hold(rule HistoryRule, oldest *cluster.Event, surplus int) bool {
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

// anyRunning reports whether a pin that is not paused meets a condition.
func (x *pins) anyRunning(condition func(*pin) bool) bool {
	if x.count.Load() == 0 {
		return false
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	return slices.ContainsFunc(x.all, func(p *pin) bool { return !p.paused && condition(p) })
}

func (p *pin) fallsBehind() bool { return p.debt > maxDebt }

// awaitChange waits for the next change of a pin, unless all pins are paused.
func (x *pins) awaitChange() {
	x.mu.Lock()
	defer x.mu.Unlock()
	if slices.ContainsFunc(x.all, func(p *pin) bool { return !p.paused }) {
		x.changed.Wait()
	}
}

// oldestIsPinned reports whether a running replay needs the oldest event of a rule.
func (h *history) oldestIsPinned() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.ContainsFunc(h.topics, func(t *topicHistory) bool {
		return len(t.events) > 0 && t.pins.anyRunning(func(p *pin) bool { return p.needs(t.rule, t.events[0]) })
	})
}

// trim drops the surplus that no pin holds.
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
	for t.surplus > 0 && !t.pins.hold(t.rule, t.events[0], t.surplusBytes) {
		t.forget(1)
	}
}
