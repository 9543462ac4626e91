// Package linkhealth records the failures and round-trip times of one router's links to other routers, for the status and
// the metrics.
//
// A link also ends when the other router stops or crashes, which is not a failure of the link. So a break is counted only
// once the other process is known to have survived it: when that process reconnects, or immediately if one of the link's two
// connections still worked. If a new process connects instead, and the old one had not announced a shutdown, a loss of the
// router is counted.
package linkhealth

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"time"
)

const (
	// MaxFailureGap is the longest gap between two link failures that belong to the same series.
	MaxFailureGap = 15 * time.Minute
	// SlowRoundTrip is the round-trip time above which a ping counts as late. It is below the 0.8 s within which a majority
	// of the routers must confirm a router's heartbeat under partitionPolicy Majority.
	SlowRoundTrip = 500 * time.Millisecond
	// SlowAfter is how long pings must have been late, continuously or repeatedly, before a link is reported as slow.
	SlowAfter = 10 * time.Second
	// maxLatePingGap is the longest gap between two late pings of one series. Prompt pings in between do not end the
	// series, since a router that is short of CPU answers promptly between its pauses, as does a low-bandwidth link between
	// large messages.
	maxLatePingGap = 6 * time.Second
	// peerRetention is how long a Tracker keeps the record of a router whose link is down.
	peerRetention = time.Hour
)

// FailureSeries is a series of link failures, each within MaxFailureGap of the previous one.
type FailureSeries struct {
	Count uint64    `json:"count"`
	First time.Time `json:"first"`
	Last  time.Time `json:"last"`
	// Reason is the cause of the latest failure.
	Reason Reason `json:"reason"`
}

func (s *FailureSeries) add(at time.Time, reason Reason) {
	if at.Sub(s.Last) > MaxFailureGap {
		*s = FailureSeries{First: at}
	}
	s.Count++
	s.Last = at
	s.Reason = reason
}

// Peer describes the health of the link to one other router.
type Peer struct {
	Replica string
	// Total is the number of times that the link has broken. Latest is the most recent series of those breaks.
	Total  uint64
	Latest FailureSeries
	// RouterLosses is the most recent series of times that the other router was lost and restarted.
	RouterLosses FailureSeries
	// SlowSince is when pings to the other router became slow, or zero if they are not slow.
	SlowSince time.Time
}

// Tracker records the health of one router's links to other routers. The zero value is ready to use. It is safe for
// concurrent use.
type Tracker struct {
	mu    sync.Mutex
	peers map[string]*peerState // by the other router's name
}

type peerState struct {
	// member identifies the other router's most recently linked process. Reports about its other processes are ignored.
	member       string
	total        uint64
	latest       FailureSeries
	routerLosses FailureSeries
	// stopping is true if the linked process has announced its shutdown.
	stopping bool
	// brokeAt is when the link broke, or zero while it is up. pendingBreakReason holds the reason until the break is
	// counted, which happens only once the other router is known to have survived it.
	brokeAt            time.Time
	pendingBreakReason Reason
	// lastTimelyPing is when a ping was last answered in time, or the link came up.
	lastTimelyPing time.Time
	// firstLate and lastLate are the start and end of the latest series of late pings, each within maxLatePingGap of the
	// previous one.
	firstLate, lastLate time.Time
}

// RecordLinkUp records that a link to another router has come up. replica is that router's name, and member identifies its
// process. RecordLinkDown must have been called for any previous link to that process.
func (t *Tracker) RecordLinkUp(replica, member string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.peers == nil {
		t.peers = map[string]*peerState{}
	}
	p := cmp.Or(t.peers[replica], &peerState{})
	t.peers[replica] = p
	if p.member == member && p.pendingBreakReason != "" {
		p.countBreak()
	}
	if p.member != member && p.pendingBreakReason != "" && !p.stopping {
		p.routerLosses.add(p.brokeAt, p.pendingBreakReason)
	}
	p.member = member
	p.stopping = false
	p.brokeAt = time.Time{}
	p.pendingBreakReason = ""
	p.lastTimelyPing = time.Now()
}

// RecordShutdown records that another router's process has announced its shutdown. It must be called before RecordLinkDown.
func (t *Tracker) RecordShutdown(replica, member string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	p := t.peers[replica]
	if p != nil && p.member == member {
		p.stopping = true
	}
}

// RecordLinkDown records that the link to another router has ended, and why.
func (t *Tracker) RecordLinkDown(replica, member string, reason Reason) {
	t.mu.Lock()
	defer t.mu.Unlock()
	p := t.peers[replica]
	if p == nil || p.member != member {
		return
	}
	p.brokeAt = time.Now()
	p.pendingBreakReason = reason
	if reason == DeadConnection {
		p.countBreak()
	}
}

func (p *peerState) countBreak() {
	p.total++
	p.latest.add(p.brokeAt, p.pendingBreakReason)
	p.pendingBreakReason = ""
}

// RecordRoundTrip records the round-trip time of a ping to the router replica.
func (t *Tracker) RecordRoundTrip(replica string, roundTrip time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	p := t.peers[replica]
	if p == nil {
		return
	}
	now := time.Now()
	if roundTrip <= SlowRoundTrip {
		p.lastTimelyPing = now
		return
	}
	if now.Sub(p.lastLate) > maxLatePingGap {
		p.firstLate = now
	}
	p.lastLate = now
}

// slowSince returns the time since which pings have been late. It returns zero if the link is down, or has not been late for
// more than SlowAfter.
func (p *peerState) slowSince() time.Time {
	since := p.lastTimelyPing
	if time.Since(p.lastLate) <= maxLatePingGap && p.firstLate.Before(since) {
		since = p.firstLate
	}
	if !p.brokeAt.IsZero() || time.Since(since) <= SlowAfter {
		return time.Time{}
	}
	return since
}

// Peers returns the link health for each other router, sorted by name. It first removes routers whose link has been down for
// more than peerRetention.
func (t *Tracker) Peers() []Peer {
	t.mu.Lock()
	defer t.mu.Unlock()
	maps.DeleteFunc(t.peers, func(_ string, p *peerState) bool { return !p.brokeAt.IsZero() && time.Since(p.brokeAt) > peerRetention })
	var all []Peer
	for _, replica := range slices.Sorted(maps.Keys(t.peers)) {
		p := t.peers[replica]
		all = append(all, Peer{
			Replica: replica, Total: p.total, Latest: p.latest, RouterLosses: p.routerLosses, SlowSince: p.slowSince(),
		})
	}
	return all
}
