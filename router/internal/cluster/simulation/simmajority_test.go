package simulation

import (
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/internal/gossip/member"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// This file has the faults and the checks that concern only partitionPolicy Majority.

// checkExit models link.Mesh.HasExited. A host refuses connections from the end of a process until its replica listens again.
func (n *simNode) checkExit(id member.ID) {
	s := n.net
	n.later(s.randomDuration(0, 6*time.Millisecond), func() {
		at := slices.IndexFunc(s.nodes, func(o *simNode) bool { return o.id == id })
		if at < 0 {
			return
		}
		target := s.nodes[at]
		listens := slices.ContainsFunc(s.nodes, func(o *simNode) bool { return o.replica == target.replica && !o.dead })
		if target.rejects || !listens && !target.vanished && !s.isCut(n, target) {
			n.step(func(m *control.Machine) { m.MemberExited(id) })
		}
	})
}

// pauseUntilReplaced pauses a router for long enough that its procedures get other callees. Its packets are dropped too, so that
// it finds its links intact when it resumes. The paths to the other routers then heal one by one.
func (w *simCluster) pauseUntilReplaced() {
	s := w.net
	n := w.randomIdleRouter()
	if n == nil || n.starved || !w.canLoseRouter() {
		return
	}
	w.stats.Pauses++
	n.pause()
	paused := s.randomDuration(2*time.Second, 3*time.Second)
	s.after(paused, n.wake)
	for _, other := range s.runningMembers() {
		if other == n {
			continue
		}
		lasts := paused
		if s.oneIn(2) {
			lasts += s.randomDuration(0, 2*time.Second)
		}
		w.applyCutFor(&simCut{ways: []simWay{{n, other}, {other, n}}}, lasts)
	}
}

// resetAllLinksOfRandomRouter resets the links of a router and cuts it off for a while, which the others cannot tell from its death
// by their links. Either a proxy in front of it has exited, or a firewall has reset them. Then the router may notice late.
func (w *simCluster) resetAllLinksOfRandomRouter() {
	s := w.net
	n := w.randomIdleRouter()
	if n == nil || n.starved || n.rejects || n.slow > 0 {
		return
	}
	lasts := s.randomDuration(100*time.Millisecond, 1500*time.Millisecond)
	if s.oneIn(2) {
		n.rejects = true
		s.at(minTime(s.now.Add(lasts), w.end), func() { n.rejects = false })
	} else if s.oneIn(2) {
		n.keepBusy(s.randomDuration(100*time.Millisecond, 500*time.Millisecond), busyWithHeartbeats)
	}
	for _, other := range s.runningMembers() {
		s.sever(n, other)
	}
	w.isolate(n, lasts)
}

// judgeOneServingCallee checks P6 when a call is offered to a callee: a callee of single gets none while its successor can serve.
func (w *simCluster) judgeOneServingCallee(c *simCallee, call *simCall) {
	if w.net.quorum == 0 || c.invoke != registry.Single || c.stamp == 0 {
		return
	}
	for _, successor := range w.of[c.uri] {
		at := successor.node
		if successor.stamp > c.stamp && successor.isRegistered() && !at.dead && !at.paused && at.m.Table.MayServeUnelected(at.Now()) {
			w.net.fail("P6: %v gets a call beside its successor %v: %v", c, successor, call)
		}
	}
}

// isStarvedAndCutOff reports whether the exception of P2 and P6 applies at a time: the owner was starved when it was separated
// from the other member, at most simSlowGracePeriod before.
func (w *simCluster) isStarvedAndCutOff(owner, other *simNode, at time.Time) bool {
	return slices.ContainsFunc(w.net.parts[orderedPair(owner, other)], func(apart simPart) bool {
		return !apart.from.After(at) && at.Sub(apart.from) <= simSlowGracePeriod &&
			slices.ContainsFunc(owner.starvations, func(starved simPart) bool { return starved.from.Before(at) && starved.to.After(apart.from) })
	})
}
