package simulation

import (
	"cmp"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/gossip/member"
)

// This file has the network faults that degrade a link without cutting it cleanly. The simulation only models how package link detects
// them, and checks how the protocols behave until then.

const (
	// simDeadConnectionAfter is how long beyond the link timeout one connection may be silent before package link closes the link.
	simDeadConnectionAfter = 3200 * time.Millisecond
	// simMaxLinkTimeout is the largest value of linkTimeout.
	simMaxLinkTimeout = 5 * time.Second
)

// simConnection is one direction of one of the two connections of a link.
type simConnection struct {
	// arrives is when the last message arrives.
	arrives time.Time
	// stopped is true if no further message arrives, although neither side gets an error.
	stopped bool
}

// simPath holds the network faults on the connections of a simPair. The zero value has none.
type simPath struct {
	delay time.Duration
	// perByte is the time that one byte occupies a connection.
	perByte time.Duration
	// maxSize is the size above which a message is dropped, however often it is repeated.
	maxSize int
	// congestions counts the faults that make messages late. hasStopped reports that a connection has stopped.
	congestions int
	hasStopped  bool
	// onDead, if set, is called when a router closes the link because of a stopped connection.
	onDead func()
}

// isImpaired reports whether the messages of a link are late or lost, although the link is up.
func (p *simPair) isImpaired() bool { return p.hasStopped || p.congestions > 0 }

// linkTimeout returns how long the member keeps its link to a silent peer.
func (n *simNode) linkTimeout() time.Duration { return cmp.Or(n.ownLinkTimeout, member.BreakAfter) }

// withLinkTimeouts is a simOption that varies linkTimeout. A third of the seeds give all routers one value. In the others each run of
// a router has its own, which may be the default, as in a router without that setting.
func withLinkTimeouts(w *simCluster) {
	s := w.net
	draw := func() time.Duration {
		return []time.Duration{member.BreakAfter, s.randomDuration(member.BreakAfter, simMaxLinkTimeout), simMaxLinkTimeout}[s.random.IntN(3)]
	}
	s.drawLinkTimeout = draw
	if w.seed%3 == 0 {
		common := draw()
		s.drawLinkTimeout = func() time.Duration { return common }
	}
	s.lateNotice += simMaxLinkTimeout - member.BreakAfter
}

// withBrokenNetwork is a simOption that adds one or more of this file's faults to those of the seed.
func withBrokenNetwork(w *simCluster) {
	t := &w.faults
	means := []*time.Duration{&t.stop, &t.sizeLimit, &t.resets, &t.outage, &t.delay, &t.narrow}
	for i, mean := range means {
		if int(w.seed%uint64(len(means))) == i || w.net.oneIn(4) {
			*mean = 2 * time.Second
		}
	}
	if t.stop > 0 || t.sizeLimit > 0 {
		w.net.lateNotice += member.BreakAfter + simDeadConnectionAfter
	}
}

// randomLink returns one side of a link that is in use, or nil.
func (w *simCluster) randomLink() *simLink {
	a := w.randomReadyRouter()
	b := w.randomReadyRouter()
	if a == nil {
		return nil
	}
	return a.links[b.id]
}

// stopRandomConnection stops one connection of a link in one or both directions, like a firewall that has dropped the connection's state.
func (w *simCluster) stopRandomConnection() {
	l := w.randomLink()
	if l == nil {
		return
	}
	forCalls := w.net.oneIn(2)
	for _, side := range []*simLink{l, l.rev}[:1+w.net.random.IntN(2)] {
		if forCalls {
			side.stop(&side.frames)
		} else {
			side.stop(&side.control)
		}
	}
}

// stop drops all further messages that this side sends on the connection c, until the peer closes the link.
func (l *simLink) stop(c *simConnection) {
	s := l.from.net
	s.note("a connection from %s to %s stops; it is that for calls: %t", l.from.id, l.to.id, c == &l.frames)
	c.stopped = true
	l.pair.hasStopped = true
	s.updateLinks()
	if s.keepsDeadConnections {
		return
	}
	l.to.later(l.to.linkTimeout()+simDeadConnectionAfter-s.randomDuration(0, time.Second), func() {
		if l.to.links[l.from.id] != l.rev {
			return
		}
		l.rev.closeOwnSide()
		if l.pair.onDead != nil {
			l.pair.onDead()
		}
	})
}

// limitSizeOnRandomLink makes a random link drop large messages. Once the link has broken for that reason, its routers need a relay.
func (w *simCluster) limitSizeOnRandomLink() {
	l := w.randomLink()
	if l == nil {
		return
	}
	s := w.net
	l.pair.maxSize = 40 + s.random.IntN(200) // the limit is low because simulated messages are small
	s.note("messages above %d bytes between %s and %s vanish", l.pair.maxSize, l.from.id, l.to.id)
	s.at(w.end, func() { l.pair.maxSize = 0 })
	l.pair.onDead = func() {
		if s.now.Before(w.end) {
			w.applyCutFor(&simCut{ways: []simWay{{l.from, l.to}}}, w.end.Sub(s.now))
		}
	}
}

// resetRandomLinkRepeatedly resets the link between two routers again and again.
func (w *simCluster) resetRandomLinkRepeatedly() {
	l := w.randomLink()
	if l == nil {
		return
	}
	s := w.net
	end := minTime(s.now.Add(3*time.Second), w.end)
	w.repeatRandomly(s.randomDuration(20*time.Millisecond, 500*time.Millisecond), end, func() { s.sever(l.from, l.to) })
}

// isolateRandomRouter cuts one router off for about its link timeout, so that some links break and others survive.
func (w *simCluster) isolateRandomRouter() {
	n := w.randomReadyRouter()
	if n != nil {
		w.isolate(n, w.net.randomDuration(n.linkTimeout()/4, n.linkTimeout()*5/4))
	}
}

func (w *simCluster) isolate(n *simNode, d time.Duration) {
	w.net.note("%s is cut off for %v", n.id, d)
	c := &simCut{}
	for _, other := range w.net.runningMembers() {
		if other != n {
			c.ways = append(c.ways, simWay{n, other}, simWay{other, n})
		}
	}
	w.applyCutFor(c, d)
}

func (w *simCluster) delayRandomLink() {
	w.congest(w.net.randomDuration(10*time.Millisecond, 200*time.Millisecond), 0)
}

func (w *simCluster) throttleRandomLink() {
	w.congest(0, w.net.randomDuration(10*time.Microsecond, 100*time.Microsecond))
}

// congest slows a link down for a while. It stays impaired until the messages of that time have arrived.
func (w *simCluster) congest(delay, perByte time.Duration) {
	l := w.randomLink()
	if l == nil {
		return
	}
	s := w.net
	s.note("the link between %s and %s takes %v longer, and %v a byte", l.from.id, l.to.id, delay, perByte)
	l.pair.delay += delay
	l.pair.perByte += perByte
	l.pair.congestions++
	s.updateLinks()
	s.at(minTime(s.now.Add(s.randomDuration(500*time.Millisecond, 4*time.Second)), w.end), func() {
		l.pair.delay -= delay
		l.pair.perByte -= perByte
		drained := s.now
		for _, side := range l.pair.sides {
			drained = maxTime(drained, maxTime(side.control.arrives, side.frames.arrives))
		}
		s.at(drained, func() {
			l.pair.congestions--
			s.updateLinks()
		})
	})
}
