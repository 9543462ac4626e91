// Package linkhealth records the breaks and the round trips of one router's links, for the status and the metrics.
//
// A link also ends when the other router stops or crashes, which is no fault of the link. So a break counts only when
// the other process is known to have outlived it: when that process is linked again, or at once if one connection of
// the link was still working. If another process follows one that had not begun to stop, that counts as a loss of the router.
package linkhealth

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"time"
)

const (
	// RecentFor is the time without a break that ends a series of breaks.
	RecentFor = 15 * time.Minute
	// SlowRoundTrip is the round trip above which a ping is late. A majority has to answer within 0.8 s.
	SlowRoundTrip = 500 * time.Millisecond
	// SlowAfter is how long pings must have been late, all of them or again and again, for a link to be slow.
	SlowAfter = 10 * time.Second
	// lateAgainWithin is how soon a late answer must follow another one. A router that is short of CPU answers in time
	// between its pauses, and so does a narrow link between large messages.
	lateAgainWithin = 6 * time.Second
	// keptFor is how long a router without a link is remembered.
	keptFor = time.Hour
)

// Breaks is a series of breaks, each within RecentFor of the one before.
type Breaks struct {
	Count uint64    `json:"count"`
	First time.Time `json:"first"`
	Last  time.Time `json:"last"`
	// Reason is that of the last break.
	Reason Reason `json:"reason"`
}

func (b *Breaks) add(at time.Time, reason Reason) {
	if at.Sub(b.Last) > RecentFor {
		*b = Breaks{First: at}
	}
	b.Count++
	b.Last = at
	b.Reason = reason
}

// Peer describes the links to one other router.
type Peer struct {
	Replica string
	// Total counts all breaks, and Latest is their latest series.
	Total  uint64
	Latest Breaks
	// Losses is the latest series of links that ended because the router was lost.
	Losses Breaks
	// SlowSince is zero unless the link is slow.
	SlowSince time.Time
}

// Tracker follows the links of one router. The zero value is empty. It is safe for concurrent use.
type Tracker struct {
	mu    sync.Mutex
	peers map[string]*peerState // by replica
}

type peerState struct {
	// member is the process that was linked last. Reports about other processes are ignored.
	member string
	total  uint64
	latest Breaks
	losses Breaks
	// stopping reports that member has announced its stop.
	stopping bool
	// brokeAt is zero while the link is up. uncounted is the reason of that break until it counts.
	brokeAt   time.Time
	uncounted Reason
	// lastPrompt is when a ping was last answered in time, or the link came up.
	lastPrompt time.Time
	// firstLate and lastLate span the latest series of late answers, each within lateAgainWithin of the one before.
	firstLate, lastLate time.Time
}

// Linked records that a link has come up. The end of the previous link to that member must have been recorded.
func (t *Tracker) Linked(replica, member string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.peers == nil {
		t.peers = map[string]*peerState{}
	}
	p := cmp.Or(t.peers[replica], &peerState{})
	t.peers[replica] = p
	if p.member == member && p.uncounted != "" {
		p.countBreak()
	}
	if p.member != member && p.uncounted != "" && !p.stopping {
		p.losses.add(p.brokeAt, p.uncounted)
	}
	p.member = member
	p.stopping = false
	p.brokeAt = time.Time{}
	p.uncounted = ""
	p.lastPrompt = time.Now()
}

// Stopping records that a member has announced its stop. It is called before Broke.
func (t *Tracker) Stopping(replica, member string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	p := t.peers[replica]
	if p != nil && p.member == member {
		p.stopping = true
	}
}

// Broke records the end of a link.
func (t *Tracker) Broke(replica, member string, reason Reason) {
	t.mu.Lock()
	defer t.mu.Unlock()
	p := t.peers[replica]
	if p == nil || p.member != member {
		return
	}
	p.brokeAt = time.Now()
	p.uncounted = reason
	if reason == DeadConnection {
		p.countBreak()
	}
}

func (p *peerState) countBreak() {
	p.total++
	p.latest.add(p.brokeAt, p.uncounted)
	p.uncounted = ""
}

// Answered records the round trip of a ping.
func (t *Tracker) Answered(replica string, roundTrip time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	p := t.peers[replica]
	if p == nil {
		return
	}
	now := time.Now()
	if roundTrip <= SlowRoundTrip {
		p.lastPrompt = now
		return
	}
	if now.Sub(p.lastLate) > lateAgainWithin {
		p.firstLate = now
	}
	p.lastLate = now
}

// slowSince returns the value of Peer.SlowSince.
func (p *peerState) slowSince() time.Time {
	since := p.lastPrompt
	if time.Since(p.lastLate) <= lateAgainWithin && p.firstLate.Before(since) {
		since = p.firstLate
	}
	if !p.brokeAt.IsZero() || time.Since(since) <= SlowAfter {
		return time.Time{}
	}
	return since
}

// Peers returns the routers that are linked or were recently, sorted by name. It forgets the others.
func (t *Tracker) Peers() []Peer {
	t.mu.Lock()
	defer t.mu.Unlock()
	maps.DeleteFunc(t.peers, func(_ string, p *peerState) bool { return !p.brokeAt.IsZero() && time.Since(p.brokeAt) > keptFor })
	var all []Peer
	for _, replica := range slices.Sorted(maps.Keys(t.peers)) {
		p := t.peers[replica]
		all = append(all, Peer{Replica: replica, Total: p.total, Latest: p.latest, Losses: p.losses, SlowSince: p.slowSince()})
	}
	return all
}
