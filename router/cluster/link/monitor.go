package link

import (
	"fmt"
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/linkhealth"
	"github.com/wamp-operator/wamp-operator/router/cluster/member"
	"github.com/wamp-operator/wamp-operator/router/internal/base/backlog"
)

// A replica that is short of CPU cannot send its heartbeats in time. It announces that in those that it does
// send. The other side then waits longer for the next one, but only while the kernel of the slow replica
// acknowledges what is sent to it. So the loss of a process, a node or a network is detected as fast as ever.

const (
	// lateCheck is the time between two checks from which on this replica itself was held up.
	lateCheck = 4 * CheckInterval
	// starvedWithin is the time within which two late checks show a lack of CPU. A single one may be a pause.
	starvedWithin = 2 * time.Second
	// slowPatience is the additional time that a slow replica may be silent.
	slowPatience = 5 * time.Second
)

// starvation detects from the delays of the links' checks that this replica lacks CPU, as on an overloaded node.
type starvation struct {
	mu       sync.Mutex
	lastLate time.Time
	until    time.Time
}

// observe records a link's check and the time of its previous one, and reports whether the replica is starved. A pause counts
// once, although it delays the checks of all links.
func (s *starvation) observe(previous, now time.Time) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if now.Sub(previous) > lateCheck && !previous.Before(s.lastLate) {
		if now.Sub(s.lastLate) < starvedWithin {
			s.until = now.Add(starvedWithin)
		}
		s.lastLate = now
	}
	return now.Before(s.until)
}

// absence measures the other side's silence across the pauses of this replica. Each pause restarts [Link.silence], so a
// replica that pauses often would otherwise keep its link to a lost one, and its votes for that one's callees.
type absence struct {
	// beat is the last heartbeat of the other side, and checks counts the checks since it arrived.
	beat   uint64
	checks int
}

// exceeded counts a check, and reports whether the other side has been silent for longer than even a slow replica may be.
// This replica must have run for a part of that time, since a pause of its whole machine also stops its kernel.
func (a *absence) exceeded(l *Link, timeout time.Duration) bool {
	beat := l.peerSent.Load()
	if beat != a.beat || l.handling.Load() {
		*a = absence{beat: beat}
	}
	a.checks++
	if a.checks <= int(member.BreakAfter/CheckInterval) {
		return false
	}
	state, ok := l.control.tcpState()
	return ok && state.SinceData > slowPatience+timeout
}

// monitor sends heartbeats and pings, and each change of the other side's silence to silences. It returns when the link
// is closed, the other side is silent for too long, a connection is dead, or a write does not end. If this replica
// itself was paused, starved of CPU or busy, it must not mistake that for silence of the other side.
func (l *Link) monitor(user *Handler, silences chan bool) error {
	timeout := max(user.Timeout, member.BreakAfter)
	// A silent member is replaced in elections that are not exclusive, so that has to wait longer too.
	silentAfter := SilentAfter + timeout - member.BreakAfter
	errSilence := fmt.Errorf("%w for %v", linkhealth.ErrSilence, timeout)
	ticker := time.NewTicker(CheckInterval)
	defer ticker.Stop()
	var (
		via            backlog.Via
		control, calls stall
		absent         absence
		dead           deadConnections
		silent         bool
		announced      bool // beat.slow of the last heartbeat
		lastBeat       time.Time
	)
	lastCheck := time.Now()
	lastPing := lastCheck
	for {
		select {
		case <-l.Done:
			return ErrClosed
		case <-ticker.C:
		}
		now := time.Now()
		late := now.Sub(lastCheck) > lateCheck
		starved := l.starvation.observe(lastCheck, now)
		lastCheck = now
		if absent.exceeded(l, timeout) && late {
			return errSilence
		}
		if late || l.handling.Load() {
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
				// Another sender may have promised the flush, and be waiting for a lock.
				l.calls.Flush(true)
				lastPing = now
			}
		}
		if user.Ping != nil {
			if err := dead.check(l, timeout, slow || l.peerSlow.Load()); err != nil {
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
			replace(silences, silent)
		}
	}
}

// silence returns for how long the other side counts as silent.
func (l *Link) silence(now time.Time) time.Duration {
	quiet := now.Sub(l.UpSince) - time.Duration(l.lastReceived.Load())
	if quiet <= SilentAfter {
		return quiet
	}
	state, ok := l.control.tcpState()
	if !ok {
		return quiet
	}
	// Heartbeats count when they have reached the kernel: the reader may be waiting for a processor.
	quiet = min(quiet, state.SinceData)
	// On a relayed link the acknowledgements are those of the relay.
	if l.peerSlow.Load() && l.Direct() {
		return max(min(quiet, state.SinceAck), quiet-slowPatience)
	}
	return quiet
}

// replace puts a value into a channel with room for one, in place of one that was not received yet. The
// channel has no other sender.
func replace(latest chan bool, value bool) {
	select {
	case <-latest:
	default:
	}
	latest <- value
}
