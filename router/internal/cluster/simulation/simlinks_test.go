package simulation

import (
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/link"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/wire"
	"github.com/wamp-operator/wamp-operator/router/internal/gossip/member"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/idle"
)

// simPair is the connections between two members: one for control, one for calls in each direction.
type simPair struct {
	sides [2]*simLink
	slow  time.Duration
	// via is the member that relays; nil for direct links.
	via    *simNode
	begun  time.Time
	broken time.Time // no message arrives after this time; zero while the connections work
	ended  time.Time // when the first side stopped using the connections
	simPath
}

// simLink is one side of a simPair: it carries the messages of its member, and tracks whether the peer's messages arrive. Both
// directions are FIFO.
type simLink struct {
	idle.Link
	calls    int // call frames that wait for the process; later frames must not overtake them
	from, to *simNode
	member   *registry.Member // the sender's record of the receiver
	pair     *simPair
	rev      *simLink  // the same link in the opposite direction
	upSince  time.Time // when the link came up, by the sender's clock
	control  simConnection
	frames   simConnection
	// foundSilent is when the sender last reported the receiver as silent.
	foundSilent time.Time

	// stalled is true while the network drops packets. As with TCP, the messages wait and are retransmitted when the path works again.
	stalled bool
	since   time.Time // when the path began to drop packets
	change  int       // counts the changes of the path's state
	held    []simArrival
	read    []control.Message // messages that have arrived, and that the receiver has not read yet

	closed bool // this side has closed the link, and ignores further messages
	// deaf is when the peer fell silent, or zero. masked is true once the silence has been reported to the state machine.
	deaf   time.Time
	deafs  int
	masked bool
	// absent is when the peer fell silent. Unlike deaf, it is not reset when this side's member is paused.
	absent time.Time
	// good is the time since which the link has worked in both directions, or zero.
	good time.Time

	beats simBeats
}

type simArrival struct{ arrived, take func() }

func (s *simNet) isCut(a, b *simNode) bool {
	return s.cuts[simWay{a, b}] > 0 || s.cuts[simWay{b, a}] > 0
}

// addPacketDrops adds to the number of faults that drop packets from one member to another. A negative number ends faults.
func (s *simNet) addPacketDrops(from, to *simNode, causes int) { s.cuts[simWay{from, to}] += causes }

// updateLinks applies changes of the network and the processes to the links.
func (s *simNet) updateLinks() {
	for _, n := range s.nodes {
		if n.dead {
			continue
		}
		for _, o := range s.nodes {
			l := n.links[o.id]
			if l == nil || l.to != o {
				continue
			}
			l.updateStall()
			l.checkForSilence()
			l.rev.checkForSilence()
		}
	}
}

// dropsMessages reports whether the messages of l are dropped. later is true if only the return path is cut, so that the sender stalls once
// it runs out of acknowledgments.
func (l *simLink) dropsMessages() (impeded, later bool) {
	s := l.from.net
	if v := l.pair.via; v != nil {
		return v.dead || v.paused || s.isCut(l.from, v) || s.isCut(v, l.to), false
	}
	if s.cuts[simWay{l.from, l.to}] > 0 {
		return true, false
	}
	back := s.cuts[simWay{l.to, l.from}] > 0
	return back, back
}

func (l *simLink) updateStall() {
	s := l.from.net
	impeded, later := l.dropsMessages()
	if impeded == !l.since.IsZero() {
		return
	}
	l.change++
	change := l.change
	if impeded {
		l.since = s.now
		if !later {
			l.stalled = true
			return
		}
		s.after(s.randomDuration(0, time.Second), func() {
			if l.change == change {
				l.stalled = true
				l.rev.checkForSilence()
			}
		})
		return
	}
	outage := min(s.now.Sub(l.since), time.Second)
	l.since = time.Time{}
	if !l.stalled {
		return
	}
	// TCP's next retransmission comes later after a longer outage.
	s.after(s.randomDuration(time.Millisecond, 2*time.Millisecond+outage), func() {
		if l.change != change {
			return
		}
		l.stalled = false
		held := l.held
		l.held = nil
		for _, a := range held {
			l.handToReceiver(a)
		}
		l.rev.checkForSilence()
	})
}

// checkForSilence checks whether the peer's messages arrive. If not, the member soon reports the peer as silent, and later closes the link. A
// paused member does neither, since its own pause explains the silence.
func (l *simLink) checkForSilence() {
	s, n := l.from.net, l.from
	if l.closed || n.dead || n.links[l.to.id] != l {
		return
	}
	hears := !l.rev.stalled && !l.rev.closed && !l.to.dead && (!l.to.paused || l.toleratesStarvedPeer()) && (!l.to.isBusy() || l.to.busyMode != busyWithoutHeartbeats)
	if fine := hears && !l.pair.isImpaired() && !l.stalled && l.since.IsZero() && l.rev.since.IsZero() && !n.paused && !l.to.paused && l.to.links[n.id] == l.rev; !fine {
		l.good, l.rev.good = time.Time{}, time.Time{}
	} else if l.good.IsZero() {
		l.good, l.rev.good = s.now, s.now
		s.recordReunion(n, l.to)
	}
	if hears {
		l.absent = time.Time{}
		if !l.deaf.IsZero() {
			l.deaf = time.Time{}
			l.deafs++
		}
		if l.masked {
			deafs := l.deafs
			n.later(s.randomDuration(0, link.HeartbeatInterval), func() {
				if l.deafs == deafs && n.links[l.to.id] == l && l.masked {
					l.masked = false
					n.step(func(m *control.Machine) { m.SetLinkSilent(l.to.id, false) })
				}
			})
		}
		return
	}
	if l.absent.IsZero() {
		l.absent = s.now
	}
	if n.paused {
		l.deaf = time.Time{} // the timeout restarts when the member resumes
		l.deafs++
		return
	}
	if !l.deaf.IsZero() {
		return
	}
	l.deaf = s.now
	l.to.awaitedSince = s.now
	l.deafs++
	deafs := l.deafs
	heard := s.now.Add(-s.randomDuration(0, link.HeartbeatInterval))
	check := func(after time.Duration, f func()) {
		s.at(maxTime(s.now, heard.Add(after+s.randomDuration(0, link.HeartbeatInterval/2))), func() {
			if l.deafs == deafs && !n.paused {
				n.input(func() {
					if n.links[l.to.id] == l && l.deafs == deafs {
						f()
					}
				})
			}
		})
	}
	check(n.linkTimeout()-(member.BreakAfter-link.SilentAfter), func() {
		l.masked = true
		l.reportSilence()
	})
	check(l.breakAfter(), func() {
		s.note("%s gives up the link to %s: silent", n.id, l.to.id)
		if s.unreachable(n, l.to) || !s.isCut(n, l.to) {
			s.recordSeparation(n, l.to, heard)
		}
		l.closeOwnSide()
	})
}

// reportSilence reports to the member of a link that the other side is silent.
func (l *simLink) reportSilence() {
	n := l.from
	n.net.note("%s finds %s silent", n.id, l.to.id)
	n.foundSilent = n.net.now
	l.foundSilent = n.net.now
	n.step(func(m *control.Machine) { m.SetLinkSilent(l.to.id, true) })
}

func maxTime(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

// closeOwnSide closes this side of the link. The peer notices that if the network delivers packets.
func (l *simLink) closeOwnSide() {
	l.closed = true
	l.from.unlink(l)
	if impeded, _ := l.dropsMessages(); !impeded && !l.stalled {
		l.rev.noticeAt(l.from.net.now.Add(l.pair.slow + l.from.net.randomDuration(0, l.pair.slow)))
	}
	l.rev.checkForSilence()
}

// noticeAt lets a member notice that its link was closed by the other side.
func (l *simLink) noticeAt(t time.Time) {
	l.from.net.at(t, func() {
		l.from.handleInput(simInput{broken: true, do: func() { l.from.unlink(l) }})
	})
}

// unlink takes a link out of use.
func (n *simNode) unlink(l *simLink) {
	if n.dead || n.links[l.to.id] != l {
		return
	}
	n.net.note("%s has no link to %s any more", n.id, l.to.id)
	l.closed = true
	if l.pair.ended.IsZero() {
		l.pair.ended = n.net.now
	}
	delete(n.links, l.to.id)
	n.unlinked = n.net.now
	if n.net.unreachable(n, l.to) {
		n.net.recordSeparation(n, l.to, n.net.now)
	}
	n.net.after(control.GoneAfter*9/10, func() { n.net.checkIsolation(l.to) })
	n.core.LinkDown(l.to.id, l)
	if n.id < l.to.id {
		n.dial(l.to, 3*time.Millisecond)
	}
}

// dial retries connecting to a member as long as gossip considers it alive. Of two members, the one with the smaller id dials.
func (n *simNode) dial(to *simNode, pause time.Duration) {
	s := n.net
	if n.dialing[to.id] {
		return
	}
	n.dialing[to.id] = true
	var try func(pause time.Duration)
	try = func(pause time.Duration) {
		wait := pause/2 + s.randomDuration(0, pause)
		if s.redialEvery > 0 && s.isCut(n, to) {
			wait = s.redialEvery
		}
		n.later(wait, func() {
			if !n.knows[to] || to.dead || n.links[to.id] != nil {
				n.dialing[to.id] = false
				return
			}
			switch via := n.findRelay(to); {
			case !s.isCut(n, to) && !to.paused:
				s.connect(n, to, nil)
				n.dialing[to.id] = false
			case via != nil && pause > 200*time.Millisecond:
				s.connect(n, to, via)
				n.dialing[to.id] = false
			default:
				try(min(2*pause, 500*time.Millisecond))
			}
		})
	}
	try(pause)
}

// findRelay returns a member that can relay between two members without a direct path, or nil.
func (n *simNode) findRelay(to *simNode) *simNode {
	s := n.net
	if to.paused || !s.isCut(n, to) {
		return nil
	}
	for _, v := range s.nodes {
		if v != n && v != to && !v.dead && !v.paused && !s.isCut(n, v) && !s.isCut(v, to) && n.links[v.id] != nil && v.links[to.id] != nil {
			return v
		}
	}
	return nil
}

// connect brings a link up, first at b, which is the dialed side.
func (s *simNet) connect(a, b, via *simNode) {
	pair := &simPair{slow: s.randomDuration(50*time.Microsecond, 3*time.Millisecond), via: via, begun: s.now}
	if via != nil {
		pair.slow += s.randomDuration(50*time.Microsecond, 3*time.Millisecond)
	}
	there := s.now.Add(pair.slow)
	here := there.Add(pair.slow)
	fresh := simConnection{arrives: here}
	la := &simLink{from: a, to: b, pair: pair, control: fresh, frames: fresh}
	lb := &simLink{from: b, to: a, pair: pair, control: fresh, frames: fresh}
	la.rev, lb.rev = lb, la
	pair.sides = [2]*simLink{la, lb}
	s.at(there, func() { b.input(func() { b.useLink(lb) }) })
	s.at(here, func() { a.input(func() { a.useLink(la) }) })
	if via != nil {
		s.replaceRelayedLink(la)
	}
}

// replaceRelayedLink replaces a relayed link by a direct one some time after that has become possible.
func (s *simNet) replaceRelayedLink(l *simLink) {
	s.after(s.randomDuration(200*time.Millisecond, 2*time.Second), func() {
		switch {
		case l.from.dead || l.from.links[l.to.id] != l:
		case s.isCut(l.from, l.to) || l.to.paused || l.from.paused:
			s.replaceRelayedLink(l)
		default:
			l.from.input(func() { l.closeOwnSide() })
		}
	})
}

// useLink makes l the member's current link to the peer.
func (n *simNode) useLink(l *simLink) {
	if old := n.links[l.to.id]; old != nil {
		old.closeOwnSide() // the peer noticed first that the old link broke
	}
	n.net.note("%s has a link to %s, via %v", n.id, l.to.id, l.pair.via != nil)
	n.links[l.to.id] = l
	l.upSince = n.Now()
	l.member, _ = n.core.LinkUp(l.to.id, l.to.replica, l)
	if l.to.dead || l.rev.closed || !l.pair.broken.IsZero() { // the link may have broken before this side began to use it
		l.noticeAt(maxTime(l.pair.broken, n.net.now.Add(l.pair.slow)))
	}
	l.updateStall()
	l.checkForSilence()
}

// updateHeartbeatConfirmations updates the time at which each peer last confirmed the member's heartbeat. A confirmation comes with the
// peer's next heartbeat.
func (n *simNode) updateHeartbeatConfirmations() {
	if n.paused || n.isBusy() && n.busyMode != busyWithHeartbeats {
		return
	}
	for _, o := range n.net.nodes {
		l := n.links[o.id]
		if l != nil && l.to == o && l.simulatesHeartbeats() {
			l.sendHeartbeat()
			continue
		}
		if l == nil || l.to != o || l.stalled || l.rev.stalled || !l.since.IsZero() || o.dead || o.paused || o.links[n.id] != l.rev {
			continue
		}
		age := n.net.randomDuration(link.HeartbeatInterval, 2*link.HeartbeatInterval)
		if !l.good.IsZero() && n.net.now.Sub(l.good) > age {
			l.member.LastConfirmed.Store(max(l.member.LastConfirmed.Load(), registry.MonotonicNanos(n.Now().Add(-age))))
		}
	}
}

// sever breaks the link between two members, which notice that at different times. It reports whether there was a link to break.
func (s *simNet) sever(a, b *simNode) bool {
	l := a.links[b.id]
	if l == nil || l.to != b || !l.pair.broken.IsZero() {
		return false
	}
	s.note("sever %s %s", a.id, b.id)
	l.pair.broken = s.now.Add(s.randomDuration(0, 2*time.Millisecond))
	for _, side := range l.pair.sides {
		side.noticeAt(l.pair.broken.Add(s.randomDuration(0, 5*time.Millisecond)))
	}
	return true
}

// deliver sends a message behind the earlier ones of the same connection. It calls arrived when the message reaches the peer, and take
// when the peer's process reads it. The two moments differ only if that process is slow or paused.
func (l *simLink) deliver(c *simConnection, size int, arrived, take func()) {
	s := l.from.net
	if !c.stopped && l.pair.maxSize > 0 && size > l.pair.maxSize {
		l.stop(c)
	}
	if c.stopped {
		return
	}
	latency := l.pair.delay + l.pair.slow + s.randomDuration(0, l.pair.slow)
	c.arrives = maxTime(c.arrives, s.now.Add(latency)).Add(time.Duration(size) * l.pair.perByte)
	s.at(c.arrives, func() {
		a := simArrival{arrived, take}
		if l.stalled || len(l.held) > 0 {
			l.held = append(l.held, a)
			return
		}
		l.handToReceiver(a)
	})
}

// handToReceiver hands an arrived message to the receiving process, which ignores it if the link is no longer in use.
func (l *simLink) handToReceiver(a simArrival) {
	if !l.pair.broken.IsZero() && !l.from.net.now.Before(l.pair.broken) {
		return
	}
	if a.arrived != nil {
		a.arrived()
	}
	call := a.arrived == nil
	free := call && l.to.links[l.from.id] == l.rev && l.calls == 0
	if call {
		l.calls++
	}
	l.to.handleInput(simInput{call: call, free: free, do: func() {
		if call {
			l.calls--
		}
		if l.to.links[l.from.id] == l.rev {
			a.take()
		}
	}})
}

// Version implements core.Link.
func (l *simLink) Version() int { return member.CurrentProtocol }

// SendMessage implements core.Link.
func (l *simLink) SendMessage(m control.Message) { l.sendControl(l.from.encode(m)) }

// PushList leaves the list to the link. The receiver's state machine cannot tell the two ways apart.
func (*simLink) PushList([]byte) *control.PushedList { return nil }

// FlushControl implements core.Link.
func (*simLink) FlushControl(bool) {}

// sendControl sends a control message.
func (l *simLink) sendControl(b []byte) {
	s := l.from.net
	if s.loses > 0 && control.MessageKind(b[0]) == control.KindListChange && s.random.IntN(1_000_000) < s.loses {
		return
	}
	msg, err := control.Parse(b)
	if err != nil {
		s.fail("parsing a control message: %v", err)
		return
	}
	l.deliver(&l.control, len(b), func() {
		l.read = append(l.read, msg)
	}, func() {
		msgs := l.read
		l.read = nil
		l.to.core.ReceiveMessages(l.from.id, msgs)
	})
}

func (l *simLink) Send(f *wire.Frame) bool {
	s := l.from.net
	if l.from.links[l.to.id] != l {
		return false
	}
	if s.sent != nil {
		s.sent(l, f)
	}
	f.AddName(l.from.m.Table)
	b := wire.Append(nil, f)
	l.deliver(&l.frames, len(b), nil, func() {
		var f wire.Frame
		if err := wire.Parse(b, &f); err != nil {
			s.fail("parsing a frame: %v", err)
			return
		}
		s.bubble.advanceClock()
		if s.arriving != nil {
			s.arriving(l, &f)
		}
		s.note("%s gets from %s: %s", l.to.id, l.from.id, &f)
		l.to.onFrame(l.rev, &f)
	})
	return true
}

// recordDisturbance restarts the period for which the links of a member count as good.
func (s *simNet) recordDisturbance(n *simNode) {
	for _, o := range s.nodes {
		if l := n.links[o.id]; l != nil && !l.good.IsZero() {
			l.good, l.rev.good = s.now, s.now
		}
	}
}

// hasStableLink reports whether two members have used the same link without a disturbance for at least d.
func (s *simNet) hasStableLink(a, b *simNode, d time.Duration) bool {
	l := a.links[b.id]
	return l != nil && l.to == b && b.links[a.id] == l.rev && !a.paused && !b.paused && a.slow == 0 && b.slow == 0 && !a.isBusy() && !b.isBusy() &&
		!l.good.IsZero() && !l.rev.good.IsZero() && s.now.Sub(l.good) >= d && s.now.Sub(l.rev.good) >= d
}

// hasKeptLink reports whether two members have both used the same links since a time, however slowly.
func (n *simNode) hasKeptLink(other *simNode, since time.Time) bool {
	l := n.links[other.id]
	return l != nil && l.to == other && other.links[n.id] == l.rev && l.pair.begun.Before(since)
}

// runningMembers returns the running members, in the order of their start.
func (s *simNet) runningMembers() []*simNode {
	return slices.DeleteFunc(slices.Clone(s.nodes), func(n *simNode) bool { return n.dead })
}
