package simulation

import (
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
)

// simPart is a period in which two members could not reach each other, for long enough that they gave their links up.
type simPart struct{ from, to time.Time }

func orderedPair(a, b *simNode) simWay {
	if a.id < b.id {
		return simWay{a, b}
	}
	return simWay{b, a}
}

// unreachable reports whether two members cannot be linked, even through a relay.
func (s *simNet) unreachable(a, b *simNode) bool {
	return a.paused || b.paused || s.isCut(a, b) && a.findRelay(b) == nil
}

// recordSeparation records that two members have been separated since a time.
func (s *simNet) recordSeparation(a, b *simNode, since time.Time) {
	way := orderedPair(a, b)
	if parts := s.parts[way]; len(parts) == 0 || !parts[len(parts)-1].to.IsZero() {
		s.parts[way] = append(parts, simPart{from: since})
	}
}

// checkIsolation checks which members are isolated after a link to n broke. That may be n, or, if n is dead or paused, a member whose only
// link was to n.
func (s *simNet) checkIsolation(n *simNode) {
	s.recordIsolation(n)
	for _, o := range s.nodes {
		if l := n.links[o.id]; l != nil && l.to == o {
			s.recordIsolation(o)
		}
	}
}

// recordIsolation records that a member counts as gone because no other member reaches it. Two kinds of links do not count:
// those of a paused or given-up member, which answers no query, and broken ones that a busy member has not removed yet.
func (s *simNet) recordIsolation(n *simNode) {
	if n.dead {
		return
	}
	for _, o := range s.nodes {
		l := o.links[n.id]
		if l == nil || l.to != n || o.dead || o.paused || s.isDeclaredDead(o) {
			continue
		}
		if !o.isBusy() || l.pair.broken.IsZero() || !l.rev.closed {
			return
		}
	}
	for _, o := range s.nodes {
		if o != n && !o.dead {
			s.recordSeparation(n, o, s.now.Add(-control.GoneAfter))
		}
	}
}

// sendsNoHeartbeats reports whether a member is so busy that it sends no heartbeats.
func (n *simNode) sendsNoHeartbeats() bool { return n.isBusy() && n.busyMode == busyWithoutHeartbeats }

// isDeclaredDead reports whether a member is mute, and only other mute ones still have a link to it.
func (s *simNet) isDeclaredDead(n *simNode) bool {
	return n.sendsNoHeartbeats() && !slices.ContainsFunc(s.nodes, func(o *simNode) bool {
		l := o.links[n.id]
		return l != nil && l.to == n && !o.dead && !o.paused && !o.sendsNoHeartbeats()
	})
}

// recordReunion records the end of the separation of two members.
func (s *simNet) recordReunion(a, b *simNode) {
	if parts := s.parts[orderedPair(a, b)]; len(parts) > 0 && parts[len(parts)-1].to.IsZero() {
		parts[len(parts)-1].to = s.now
	}
}

// wereSeparated reports whether two members were separated, or were still settling after a separation, at some moment between two times.
func (s *simNet) wereSeparated(a, b *simNode, from, to time.Time) bool {
	return slices.ContainsFunc(s.parts[orderedPair(a, b)], func(p simPart) bool {
		return !p.from.After(to) && (p.to.IsZero() || p.to.Add(disagreementWindow).After(from))
	})
}

// wereSeparatedThroughout reports whether two members were separated for the whole period between two times.
func (s *simNet) wereSeparatedThroughout(a, b *simNode, from, to time.Time) bool {
	return slices.ContainsFunc(s.parts[orderedPair(a, b)], func(p simPart) bool {
		return !p.from.After(from) && (p.to.IsZero() || !p.to.Before(to))
	})
}
