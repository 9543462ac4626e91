package link

import (
	"time"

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

// starvation detects from the delays of a goroutine that it lacks CPU, as on an overloaded node.
type starvation struct {
	lastLate time.Time
	until    time.Time
}

// observe records whether a check was late, and reports whether the replica is starved.
func (s *starvation) observe(now time.Time, late bool) bool {
	if late {
		if now.Sub(s.lastLate) < starvedWithin {
			s.until = now.Add(starvedWithin)
		}
		s.lastLate = now
	}
	return now.Before(s.until)
}

// monitor sends heartbeats, and each change of the other side's silence to silences. It returns when the link
// is closed, the other side is silent for too long, or a write does not end. If this replica itself was paused,
// starved of CPU or busy, it must not mistake that for silence of the other side.
func (l *Link) monitor(throttled func() bool, silences chan bool) error {
	ticker := time.NewTicker(CheckInterval)
	defer ticker.Stop()
	var (
		via            backlog.Via
		control, calls stall
		starved        starvation
		silent         bool
		announced      bool // beat.slow of the last heartbeat
		lastBeat       time.Time
	)
	lastCheck := time.Now()
	for {
		select {
		case <-l.Done:
			return ErrClosed
		case <-ticker.C:
		}
		now := time.Now()
		late := now.Sub(lastCheck) > lateCheck
		lastCheck = now
		if late || l.handling.Load() {
			l.noteReceived()
		}
		slow := starved.observe(now, late) || throttled != nil && throttled()
		if slow != announced || now.Sub(lastBeat) > HeartbeatInterval-CheckInterval/2 {
			if err := l.sendBeat(&via, slow); err != nil {
				return err
			}
			announced = slow
			lastBeat = now
		}
		quiet := l.silence(now)
		switch {
		case control.exceeded(l.control, now), calls.exceeded(l.calls, now):
			return errStreamStalled
		case quiet > member.BreakAfter:
			return errSilence
		case (quiet > SilentAfter) != silent:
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
