package simulation

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/internal/gossip/founding"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/flaw"
)

// This file models memberlist with the timing of gossip.go. A silent member is declared dead after 1.2 to 1.9 s. When it returns, the
// rejoin loop finds it within 2 s, or it refutes the report of its death at once.

// join introduces a member to all members that it can reach. The member may become ready once it knows all others, or after
// founding.JoinWait.
func (s *simNet) join(n *simNode) {
	started := s.now
	for _, other := range s.nodes {
		switch {
		case other == n || other.dead:
		case s.cannotGossip(n, other):
			s.recordSeparation(n, other, s.now)
		default:
			s.introduce(n, other, 0, 15*time.Millisecond)
		}
	}
	var try func()
	try = func() {
		for _, other := range s.nodes {
			if other != n && !other.dead && !n.knows[other] && other.replica != n.replica {
				if s.now.Sub(started) < founding.JoinWait {
					n.later(200*time.Millisecond, try)
					return
				}
			}
		}
		n.step((*control.Machine).AllowReady)
	}
	n.later(s.randomDuration(20*time.Millisecond, 300*time.Millisecond), try)
}

// introduce makes gossip report two members to each other as alive, after a delay between from and to.
func (s *simNet) introduce(a, b *simNode, from, to time.Duration) {
	for _, way := range [2]simWay{{a, b}, {b, a}} {
		s.after(s.randomDuration(from, to), func() {
			if !a.dead && !b.dead && !s.cannotGossip(a, b) {
				way.from.receiveGossip(way.to, true)
			}
		})
	}
}

// receiveGossip delivers a gossip report that another member is alive or dead.
func (n *simNode) receiveGossip(of *simNode, alive bool) {
	if n.dead || n.knows[of] == alive {
		return
	}
	n.knows[of] = alive
	n.input(func() {
		n.net.note("%s hears that %s is alive: %v", n.id, of.id, alive)
		if !alive {
			n.step(func(m *control.Machine) { m.MemberLeft(of.id) })
			return
		}
		n.step(func(m *control.Machine) { m.MemberJoined(of.id, of.replica) })
		if n.id < of.id {
			n.dial(of, n.net.randomDuration(time.Millisecond, 60*time.Millisecond))
		}
	})
}

// gossipDeath reports the death of a member to all others after a delay, unless the member was only paused and has resumed by then.
func (s *simNet) gossipDeath(n *simNode, pauses int, from, to time.Duration) {
	at := s.randomDuration(from, to)
	for _, other := range s.nodes {
		if other == n || other.dead {
			continue
		}
		s.after(at+s.randomDuration(0, 300*time.Millisecond), func() {
			if n.restartedAs != nil && flaw.Is(flaw.ReusedName) {
				return // memberlist mistakes the new run for the old one
			}
			if n.dead || n.paused && n.pauses == pauses {
				other.receiveGossip(n, false)
			}
		})
	}
}

// cannotGossip reports whether two members cannot reach each other even through other members, so that gossip fails between them.
func (s *simNet) cannotGossip(a, b *simNode) bool {
	if a.dead || b.dead || a.paused || b.paused {
		return true
	}
	if !s.isCut(a, b) {
		return false
	}
	reached := map[*simNode]bool{a: true}
	todo := []*simNode{a}
	for len(todo) > 0 {
		x := todo[0]
		todo = todo[1:]
		for _, y := range s.nodes {
			if !y.dead && !y.paused && !reached[y] && !s.isCut(x, y) {
				reached[y] = true
				todo = append(todo, y)
			}
		}
	}
	return !reached[b]
}

// declareUnreachableDead makes members that cannot reach each other declare each other dead, if they are still apart after gossip's
// detection time.
func (s *simNet) declareUnreachableDead() {
	at := s.randomDuration(1200*time.Millisecond, 1700*time.Millisecond)
	for _, a := range s.runningMembers() {
		for _, b := range s.runningMembers() {
			if a == b {
				continue
			}
			if s.unreachable(a, b) && (a.links[b.id] == nil || b.links[a.id] == nil) {
				s.recordSeparation(a, b, s.now)
			}
			if !s.cannotGossip(a, b) {
				continue
			}
			if !a.paused && !b.paused {
				before := s.together[simWay{a, b}]
				s.after(at+s.randomDuration(0, 200*time.Millisecond), func() {
					if s.together[simWay{a, b}] == before && s.cannotGossip(a, b) {
						a.receiveGossip(b, false)
					}
				})
			}
		}
	}
}

// rejoin reintroduces members that have declared each other dead and can reach each other again.
func (s *simNet) rejoin(from, to time.Duration) {
	live := s.runningMembers()
	for i, a := range live {
		for _, b := range live[i+1:] {
			if s.cannotGossip(a, b) {
				continue
			}
			s.together[simWay{a, b}]++
			s.together[simWay{b, a}]++
			if !a.knows[b] || !b.knows[a] {
				s.introduce(a, b, from, to)
			}
		}
	}
}

// spreadVersions sends the version of each member's list to all other members, as gossip eventually does. Only the version reveals the
// loss of a list's last change, and the digests between random members can miss a pair until the lists are judged.
func (s *simNet) spreadVersions() {
	for _, from := range s.runningMembers() {
		version := from.m.Own.Flushed
		for _, to := range s.runningMembers() {
			if to != from {
				s.after(s.randomDuration(0, 3*time.Second), func() { s.deliverVersion(from, to, version) })
			}
		}
	}
}

func (s *simNet) deliverVersion(from, to *simNode, version uint64) {
	if !s.cannotGossip(from, to) {
		to.input(func() { to.step(func(m *control.Machine) { m.CheckVersion(from.id, version) }) })
	}
}

// sendDigest carries the version of a member's list to another member, late, twice, or not at all.
func (s *simNet) sendDigest(from, to *simNode) {
	version := from.m.Own.Flushed
	if version == 0 {
		return
	}
	for range s.random.IntN(3) {
		s.after(s.randomDuration(0, 3*time.Second), func() { s.deliverVersion(from, to, version) })
	}
}
