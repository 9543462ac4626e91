package simulation

import (
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/control"
)

// simPart is a period in which two members could not reach each other, for long enough that they gave their links up.
type simPart struct{ from, to time.Time }

func sortedWay(a, b *simNode) simWay {
	if a.id < b.id {
		return simWay{a, b}
	}
	return simWay{b, a}
}

// unreachable reports whether two members cannot be linked, even through a relay.
func (s *simNet) unreachable(a, b *simNode) bool {
	return a.paused || b.paused || s.cut(a, b) && a.relay(b) == nil
}

// part records that two members have been separated since a time.
func (s *simNet) part(a, b *simNode, since time.Time) {
	way := sortedWay(a, b)
	if parts := s.parts[way]; len(parts) == 0 || !parts[len(parts)-1].to.IsZero() {
		s.parts[way] = append(parts, simPart{from: since})
	}
}

// abandoned checks which members are isolated after a link to n broke. That may be n, or, if n is dead or paused, a member whose only
// link was to n.
func (s *simNet) abandoned(n *simNode) {
	s.isolated(n)
	for _, o := range s.nodes {
		if l := n.links[o.id]; l != nil && l.to == o {
			s.isolated(o)
		}
	}
}

// isolated records that a member counts as gone because no other member reaches it. Two kinds of links do not count:
// those of a paused or given-up member, which answers no query, and broken ones that a busy member has not removed yet.
func (s *simNet) isolated(n *simNode) {
	if n.dead {
		return
	}
	for _, o := range s.nodes {
		l := o.links[n.id]
		if l == nil || l.to != n || o.dead || o.paused || s.givenUp(o) {
			continue
		}
		if !o.isBusy() || l.pair.broken.IsZero() || !l.rev.closed {
			return
		}
	}
	for _, o := range s.nodes {
		if o != n && !o.dead {
			s.part(n, o, s.now.Add(-control.GoneAfter))
		}
	}
}

// mute reports whether a member is so busy that it sends no heartbeats.
func (n *simNode) mute() bool { return n.isBusy() && n.busyMode == busyWithoutHeartbeats }

// givenUp reports whether a member is mute, and only other mute ones still have a link to it.
func (s *simNet) givenUp(n *simNode) bool {
	return n.mute() && !slices.ContainsFunc(s.nodes, func(o *simNode) bool {
		l := o.links[n.id]
		return l != nil && l.to == n && !o.dead && !o.paused && !o.mute()
	})
}

// joined records the end of the separation of two members.
func (s *simNet) joined(a, b *simNode) {
	if parts := s.parts[sortedWay(a, b)]; len(parts) > 0 && parts[len(parts)-1].to.IsZero() {
		parts[len(parts)-1].to = s.now
	}
}

// separate reports whether two members were separated, or were still settling after a separation, at some moment between two times.
func (s *simNet) separate(a, b *simNode, from, to time.Time) bool {
	return slices.ContainsFunc(s.parts[sortedWay(a, b)], func(p simPart) bool {
		return !p.from.After(to) && (p.to.IsZero() || p.to.Add(settling).After(from))
	})
}

// separateThroughout reports whether two members were separated for the whole period between two times.
func (s *simNet) separateThroughout(a, b *simNode, from, to time.Time) bool {
	return slices.ContainsFunc(s.parts[sortedWay(a, b)], func(p simPart) bool {
		return !p.from.After(from) && (p.to.IsZero() || !p.to.Before(to))
	})
}
