package simulation

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/link"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// A starved member pauses repeatedly, as under a CPU limit. It announces that it is slow, so its peers keep their direct links. The
// delay of each confirmation matters then, so its links carry real heartbeats and link checks instead of the estimate of
// simNode.updateHeartbeatConfirmations.

const (
	// simSlowGracePeriod equals slowGracePeriod of package link. Each pause of a starved member is shorter.
	simSlowGracePeriod = 5 * time.Second
	// simStarvedLinkTimeout is how much longer a starved member keeps its link to a silent peer: simSlowGracePeriod plus one cycle of
	// running and pausing.
	simStarvedLinkTimeout = simSlowGracePeriod + 2*time.Second
	// simCheckLinkAfter is checkLinkAfter of package cluster.
	simCheckLinkAfter = 2*link.HeartbeatInterval + link.CheckInterval
	// simHeartbeatSize is about the size of a heartbeat or a link check.
	simHeartbeatSize = 20
	// simStarvationLeadTime is the time from the announcement of a starvation to its first pause.
	simStarvationLeadTime = 3 * link.HeartbeatInterval
)

// simBeats is the state of the heartbeats at one side of a link. Each time is by the clock of the heartbeat's sender.
type simBeats struct {
	// sent is the time of this side's last heartbeat, and confirmed the time of the last one that the peer has confirmed.
	sent, confirmed time.Time
	// slowSince is the time of the first heartbeat that announced the current starvation, or zero.
	slowSince time.Time
	// peerSent and peerSlow are from the last heartbeat of the other side.
	peerSent time.Time
	peerSlow bool
}

// simulatesHeartbeats reports whether the link simulates individual heartbeats. It does so once a member has been starved or the link
// impaired.
func (l *simLink) simulatesHeartbeats() bool {
	return l.pair.isImpaired() || l.from.starved || l.to.starved || !l.beats.sent.IsZero() || !l.beats.peerSent.IsZero()
}

// toleratesStarvedPeer reports whether this side keeps the link while the other side is in a pause of its starvation.
func (l *simLink) toleratesStarvedPeer() bool {
	return l.beats.peerSlow && l.to.starved && l.pair.via == nil && !l.from.net.isCut(l.from, l.to)
}

// breakAfter returns how long from now the member keeps a silent link. It mirrors absence in package link.
func (l *simLink) breakAfter() time.Duration {
	if l.from.starved && l.from.net.now.Sub(l.absent) > simSlowGracePeriod+l.from.linkTimeout() {
		return 0
	}
	return l.from.linkTimeout()
}

// PatientUntil mirrors link.Link.PatientUntil.
func (l *simLink) PatientUntil() time.Time {
	b := &l.beats
	if b.slowSince.IsZero() || b.confirmed.Before(b.slowSince) || l.pair.via != nil || !l.from.starved {
		return time.Time{}
	}
	return b.confirmed.Add(simSlowGracePeriod)
}

// sendHeartbeat sends the heartbeat and the link check that are due.
func (l *simLink) sendHeartbeat() {
	now := l.from.Now()
	late := time.Duration(registry.MonotonicNanos(now)-l.member.LastConfirmed.Load()) > simCheckLinkAfter
	if late && l.from.m.Table.Quorum.Load() != 0 {
		answered := func() { l.member.LastLinkCheck.Store(registry.MonotonicNanos(now)) }
		l.deliver(&l.frames, simHeartbeatSize, nil, func() {
			if l.to.core.MayAnswerLinkCheck(l.rev.member, l.rev.upSince) {
				l.rev.deliver(&l.rev.frames, simHeartbeatSize, nil, answered)
			}
		})
	}
	b := &l.beats
	if now.Sub(b.sent) < link.HeartbeatInterval-link.CheckInterval/2 {
		return
	}
	b.sent = now
	slow := l.from.starved
	switch {
	case !slow:
		b.slowSince = time.Time{}
	case b.slowSince.IsZero():
		b.slowSince = now
	}
	echo := b.peerSent
	l.deliver(&l.control, simHeartbeatSize, func() {}, func() { l.rev.onHeartbeat(now, echo, slow) })
}

func (l *simLink) onHeartbeat(sent, echo time.Time, slow bool) {
	l.beats.peerSent = sent
	l.beats.peerSlow = slow
	if echo.After(l.beats.confirmed) {
		l.beats.confirmed = echo
		l.member.LastConfirmed.Store(registry.MonotonicNanos(echo))
	}
	l.checkForSilence()
}

// simStarvation is a pattern of pauses.
type simStarvation struct {
	// offset delays the first pause. Then the member stops and runs in turn.
	offset, stop, run time.Duration
	// varies multiplies each stop and run by a random factor between 0.5 and 1.5.
	varies bool
}

// starve pauses a member again and again until a time.
func (n *simNode) starve(pattern simStarvation, end time.Time) {
	s := n.net
	s.note("%s is starved: %+v", n.id, pattern)
	n.starved = true
	n.starvedUntil = end
	n.starvations = append(n.starvations, simPart{s.now, end})
	about := func(d time.Duration) time.Duration {
		if pattern.varies {
			return s.randomDuration(d/2, d*3/2)
		}
		return d
	}
	var stop func()
	stop = func() {
		if n.dead || !s.now.Before(end) {
			n.starved = false
			return
		}
		n.pause()
		s.at(minTime(s.now.Add(about(pattern.stop)), end), func() {
			n.wake()
			s.after(about(pattern.run), stop)
		})
	}
	s.after(simStarvationLeadTime+pattern.offset, stop)
}

func (w *simCluster) starveRandomRouter() {
	n := w.randomIdleRouter()
	if n == nil || n.starved {
		return
	}
	s := w.net
	pattern := simStarvation{stop: s.randomDuration(500*time.Millisecond, time.Second), run: 300 * time.Millisecond, varies: true}
	n.starve(pattern, minTime(s.now.Add(s.randomDuration(2*time.Second, 6*time.Second)), w.end))
}
