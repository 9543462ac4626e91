package link

import (
	"fmt"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/linkhealth"
	"github.com/wamp-operator/wamp-operator/router/cluster/member"
)

// A firewall that forgets one connection, or a path that drops large packets, stops one connection of a link while the other
// keeps the link alive. The receiver detects that. Heartbeats and pings leave neither connection idle, so a connection is
// dead if its reader waits in vain for seconds while the other connection delivers. Any received byte resets the wait, so a
// backlog on a slow path causes no false alarm. Neither does a busy reader that lets the TCP window fill up. This needs no
// TCP state from the kernel, and so works through relays and sidecars.
//
// A router before 0.9.0 sends no pings, so this router depends on the answers to its own pings. These can be late on a
// working connection for two reasons. The ping may be queued behind other data, which only the kernel's TCP state can rule
// out, and only on a direct link. Or the old router's reader may be waiting for a lock, so the timeout is extended by
// slowGracePeriod unless the kernel is retransmitting.

const (
	// pingInterval is the interval between pings. A shorter interval would raise an idle replica's traffic above 10 kB/s.
	pingInterval = 7 * HeartbeatInterval
	// longestIdle is the longest time without data on a connection that works.
	longestIdle = pingInterval + HeartbeatInterval
	// deadAfter is how long one of a link's two connections may deliver nothing before it is considered dead. TCP has then
	// transmitted a ping at least four times. If the link's timeout exceeds member.BreakAfter, the excess is added, because
	// the link then survives longer outages. TCP doubles its retransmission delay, so one connection can resume later than
	// the other by the length of the outage.
	deadAfter = 4 * time.Second
)

var (
	errControlDead = fmt.Errorf("control connection: %w", linkhealth.ErrDeadConnection)
	errCallsDead   = fmt.Errorf("connection for calls: %w", linkhealth.ErrDeadConnection)
)

// idleReadDetector measures how long one connection has delivered no data. Its durations are sums of CheckInterval, so a pause of
// this process does not add to them.
type idleReadDetector struct {
	// reads is the connection's read counter at the last check, and idle is how long the counter has not changed.
	reads uint64
	idle  time.Duration
	// overdue is how long this connection's reader has waited in vain while the link's other connection delivered data.
	overdue time.Duration
	// cpuStarved is true if either side was short of CPU while the connection was idle.
	cpuStarved bool
}

func (d *idleReadDetector) observe(s *stream, other *idleReadDetector, slow bool) {
	reads := s.in.reads.Load()
	if reads != d.reads {
		*d = idleReadDetector{reads: reads}
		return
	}
	d.idle += CheckInterval
	d.cpuStarved = d.cpuStarved || slow
	waiting := reads%2 == 1
	if waiting && other.idle <= longestIdle {
		d.overdue += CheckInterval
	}
}

// exceeded reports whether s has delivered nothing for so long that it is dead. onlyAnswers is true if the other side sends
// no pings of its own.
func (d *idleReadDetector) exceeded(s *stream, limit time.Duration, onlyAnswers bool) bool {
	if d.overdue < limit {
		return false
	}
	state, ok := s.tcpState()
	mayBeBusy := d.cpuStarved || onlyAnswers && state.Timeouts == 0
	if mayBeBusy && d.overdue < limit+slowGracePeriod {
		return false
	}
	// The connection is not dead if the kernel has recently received data on it. The reader may only be waiting for a CPU,
	// or for the rest of a TLS record.
	return !ok || state.SinceData > longestIdle
}

// deadConnDetector detects that one of a link's two connections has stopped delivering. Only the goroutine of Link.monitor
// uses it.
type deadConnDetector struct {
	control, calls idleReadDetector
	// acked is the number of bytes that the peer's kernel had acknowledged on the connection for calls, as of the last
	// check.
	acked uint64
}

// check returns an error if a connection is dead. slow is whether either side is short of CPU.
func (d *deadConnDetector) check(l *Link, timeout time.Duration, slow bool) error {
	d.control.observe(l.control, &d.calls, slow)
	d.calls.observe(l.calls, &d.control, slow)
	if !l.calls.peerPings && !d.answerIsDue(l) {
		d.calls.overdue = 0
	}
	limit := deadAfter + timeout - member.BreakAfter
	switch {
	case d.control.exceeded(l.control, limit, false):
		return errControlDead
	case d.calls.exceeded(l.calls, limit, !l.calls.peerPings):
		return errCallsDead
	}
	return nil
}

// answerIsDue reports whether the kernel rules out the two harmless causes of a late answer to a ping: the peer's receive
// window is full, or the ping is queued behind other data that the peer is still acknowledging.
func (d *deadConnDetector) answerIsDue(l *Link) bool {
	state, ok := l.calls.tcpState()
	if !ok || !l.Direct() {
		return false
	}
	backlogMoves := state.Unsent && state.Acked != d.acked
	d.acked = state.Acked
	windowFull := !state.WindowOpen || state.Unsent && !state.InFlight
	return !windowFull && !backlogMoves
}
