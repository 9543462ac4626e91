package link

import (
	"fmt"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/view/linkhealth"
	"github.com/wamp-operator/wamp-operator/router/internal/gossip/member"
)

// A firewall that forgets one connection, or a path that drops large packets, stops one connection of a link while the other
// keeps the link alive. The receiver detects that. Heartbeats and pings leave neither connection idle, so a connection is
// dead if its reader waits in vain for seconds while the other connection delivers. Any received byte resets the wait, so a
// backlog on a slow path causes no false alarm. Neither does a busy reader that lets the TCP window fill up. This needs no
// TCP state from the kernel, and so works through relays and sidecars.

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

// exceeded reports whether s has delivered nothing for so long that it is dead.
func (d *idleReadDetector) exceeded(s *stream, limit time.Duration) bool {
	if d.overdue < limit {
		return false
	}
	if d.cpuStarved && d.overdue < limit+slowGracePeriod {
		return false
	}
	state, ok := s.tcpState()
	// The connection is not dead if the kernel has recently received data on it. The reader may only be waiting for a CPU,
	// or for the rest of a TLS record.
	return !ok || state.SinceData > longestIdle
}

// deadConnDetector detects that one of a link's two connections has stopped delivering. Only the goroutine of Link.monitor
// uses it.
type deadConnDetector struct {
	control, calls idleReadDetector
}

// check returns an error if a connection is dead. slow is whether either side is short of CPU.
func (d *deadConnDetector) check(l *Link, timeout time.Duration, slow bool) error {
	d.control.observe(l.control, &d.calls, slow)
	d.calls.observe(l.calls, &d.control, slow)
	limit := deadAfter + timeout - member.BreakAfter
	switch {
	case d.control.exceeded(l.control, limit):
		return errControlDead
	case d.calls.exceeded(l.calls, limit):
		return errCallsDead
	}
	return nil
}
