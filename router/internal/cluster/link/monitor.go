package link

import (
	"fmt"
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/internal/view/linkhealth"
	"github.com/wamp-operator/wamp-operator/router/internal/gossip/member"
)

// A replica that is short of CPU cannot send its heartbeats in time. It announces that in the heartbeats that it does send.
// The other side then waits longer for the next heartbeat, but only while the slow replica's kernel still acknowledges TCP
// data. So the loss of a process, a node or a network is detected as fast as ever.

const (
	// lateTickThreshold is the gap between two ticks of Link.monitor above which this process is assumed to have been stalled.
	lateTickThreshold = 4 * CheckInterval
	// starvationWindow is the time within which two late ticks of Link.monitor show a lack of CPU. A single late tick may be a
	// one-off pause.
	starvationWindow = 2 * time.Second
	// slowGracePeriod is the additional time that a replica may be silent after announcing that it is short of CPU.
	slowGracePeriod = 5 * time.Second
)

// starvationDetector detects from late ticks of the links' monitors that this replica lacks CPU, as on an overloaded node.
type starvationDetector struct {
	mu       sync.Mutex
	lastLate time.Time
	until    time.Time
}

// observe records the times of two consecutive ticks of a link's monitor, and reports whether the replica is starved of CPU.
// One pause is counted once, although it delays the ticks of all links.
func (s *starvationDetector) observe(previous, now time.Time) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if now.Sub(previous) > lateTickThreshold && !previous.Before(s.lastLate) {
		if now.Sub(s.lastLate) < starvationWindow {
			s.until = now.Add(starvationWindow)
		}
		s.lastLate = now
	}
	return now.Before(s.until)
}

// silenceDetector measures for how long the other router has sent no heartbeat, even across pauses of this process. The
// normal link timeout restarts after each pause. With that timeout alone, a router that pauses often would keep its link to
// a lost router, and keep voting for that router's callees to stay active.
type silenceDetector struct {
	// beat is the timestamp of the last heartbeat received, and checks is the number of monitor ticks since it arrived.
	beat   uint64
	checks int
}

// exceeded counts one monitor tick, and reports whether the other side has been silent for longer than timeout plus
// slowGracePeriod. This process must also have run for a part of that time: while its whole machine is paused, not even the
// kernel receives heartbeats.
func (d *silenceDetector) exceeded(l *Link, timeout time.Duration) bool {
	beat := l.peerHeartbeatTime.Load()
	if beat != d.beat || l.handlingControl.Load() {
		*d = silenceDetector{beat: beat}
	}
	d.checks++
	if d.checks <= int(member.BreakAfter/CheckInterval) {
		return false
	}
	state, ok := l.control.tcpState()
	return ok && state.SinceData > slowGracePeriod+timeout
}

// monitor sends heartbeats and pings. It sends true to silences when the other side falls silent, and false when it
// recovers. It returns when the link is closed, the other side is silent for too long, a connection is dead, or a write
// hangs. If this replica itself was paused, starved of CPU or busy, it must not mistake that for silence of the other side.
func (l *Link) monitor(user *Handler, silences chan bool) error {
	timeout := max(user.Timeout, member.BreakAfter)
	// Reporting a router as silent makes standbys replace its active callees, unless failover.exclusive is set. So a longer
	// link timeout must also delay that report.
	silentAfter := SilentAfter + timeout - member.BreakAfter
	errSilence := fmt.Errorf("%w for %v", linkhealth.ErrSilence, timeout)
	tick := user.Grid.Next(CheckInterval)
	var (
		via            backlog.Via
		control, calls writeStallDetector
		absent         silenceDetector
		dead           deadConnDetector
		silent         bool
		announced      bool // true if the last heartbeat announced a lack of CPU
		lastBeat       time.Time
	)
	lastCheck := time.Now()
	lastPing := lastCheck
	for {
		select {
		case <-l.Done:
			return ErrClosed
		case <-tick:
			tick = user.Grid.Next(CheckInterval)
		}
		now := time.Now()
		late := now.Sub(lastCheck) > lateTickThreshold
		starved := l.starvation.observe(lastCheck, now)
		lastCheck = now
		if absent.exceeded(l, timeout) && late {
			return errSilence
		}
		if late || l.handlingControl.Load() {
			l.noteReceived()
		}
		slow := user.Throttled != nil && user.Throttled() || starved
		if slow != announced || now.Sub(lastBeat) > HeartbeatInterval-CheckInterval/2 {
			if err := l.sendBeat(&via, slow); err != nil {
				return err
			}
			announced = slow
			lastBeat = now
			large := l.largePingDue.Swap(false)
			if user.Ping != nil && (large || now.Sub(lastPing) > pingInterval-CheckInterval/2) {
				user.Ping(&via, large)
				via.Flush()
				// Write the ping from this goroutine. via.Flush may have left the write to another goroutine, which may be
				// blocked on a lock.
				l.calls.Flush(true)
				lastPing = now
			}
		}
		if user.Ping != nil {
			if err := dead.check(l, timeout, slow || l.peerCPUStarved.Load()); err != nil {
				return err
			}
		}
		quiet := l.silence(now)
		switch {
		case control.exceeded(l.control, now), calls.exceeded(l.calls, now):
			return errStreamStalled
		case quiet > timeout:
			return errSilence
		case (quiet > silentAfter) != silent:
			silent = !silent
			sendLatest(silences, silent)
		}
	}
}

// silence returns for how long the other side has been silent. If that side is short of CPU, TCP acknowledgements count as
// signs of life for up to slowGracePeriod.
func (l *Link) silence(now time.Time) time.Duration {
	quiet := now.Sub(l.UpSince) - time.Duration(l.lastReceived.Load())
	if quiet <= SilentAfter {
		return quiet
	}
	state, ok := l.control.tcpState()
	if !ok {
		return quiet
	}
	// Count a heartbeat as received once it has reached the kernel, because the goroutine that reads it may be waiting for
	// CPU time.
	quiet = min(quiet, state.SinceData)
	// TCP acknowledgements show that the other router is alive only on a direct link. On a link through a third router, they
	// come from that router.
	if l.peerCPUStarved.Load() && l.Direct() {
		return max(min(quiet, state.SinceAck), quiet-slowGracePeriod)
	}
	return quiet
}

// sendLatest sends value on a channel with capacity 1, and discards any value that was not received yet. The channel must have
// no other sender.
func sendLatest(latest chan bool, value bool) {
	select {
	case <-latest:
	default:
	}
	latest <- value
}
