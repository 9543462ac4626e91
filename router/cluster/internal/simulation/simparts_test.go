package simulation

import (
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/control"
)

// simPart is a time in which two members could not reach one another, for so long that they gave
// their links up.
type simPart struct{ from, to time.Time }

func sortedWay(a, b *simNode) simWay {
	if a.id < b.id {
		return simWay{a, b}
	}
	return simWay{b, a}
}

// unreachable says that two members cannot be linked, not through a third one either.
func (s *simNet) unreachable(a, b *simNode) bool {
	return a.paused || b.paused || s.cut(a, b) && a.relay(b) == nil
}

// part notes that two members are separate from one another.
func (s *simNet) part(a, b *simNode, since time.Time) {
	way := sortedWay(a, b)
	if parts := s.parts[way]; len(parts) == 0 || !parts[len(parts)-1].to.IsZero() {
		s.parts[way] = append(parts, simPart{from: since})
	}
}

// abandoned notes who may be isolated after a link with a member broke: itself, and whom only it had links with, when it
// is dead or paused.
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
		if !o.toils() || l.pair.broken.IsZero() || !l.rev.closed {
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
func (n *simNode) mute() bool { return n.toils() && n.toiling == toilMute }

// givenUp reports whether a member is mute, and only other mute ones still have a link to it.
func (s *simNet) givenUp(n *simNode) bool {
	return n.mute() && !slices.ContainsFunc(s.nodes, func(o *simNode) bool {
		l := o.links[n.id]
		return l != nil && l.to == n && !o.dead && !o.paused && !o.mute()
	})
}

// joined notes that they are not any more.
func (s *simNet) joined(a, b *simNode) {
	if parts := s.parts[sortedWay(a, b)]; len(parts) > 0 && parts[len(parts)-1].to.IsZero() {
		parts[len(parts)-1].to = s.now
	}
}

// separate says that two members were separate at some moment between two times, or settle what
// came of it.
func (s *simNet) separate(a, b *simNode, from, to time.Time) bool {
	return slices.ContainsFunc(s.parts[sortedWay(a, b)], func(p simPart) bool {
		return !p.from.After(to) && (p.to.IsZero() || p.to.Add(settling).After(from))
	})
}

// separateThroughout says that two members were separate all the time between two times.
func (s *simNet) separateThroughout(a, b *simNode, from, to time.Time) bool {
	return slices.ContainsFunc(s.parts[sortedWay(a, b)], func(p simPart) bool {
		return !p.from.After(from) && (p.to.IsZero() || !p.to.Before(to))
	})
}
