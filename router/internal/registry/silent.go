package registry

import (
	"slices"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// SilentSessions is the immutable set of the cluster's callees that have left a ping unanswered for liveness.SkipAfter. nil
// is the empty set.
//
// The set is kept apart from the callee lists, because the workers of a large pool can fall silent with each call that blocks
// them, and every change of a list copies it.
type SilentSessions struct{ sorted []wamp.ID }

// NewSilentSessions returns the set of the given sessions. It keeps and sorts the slice.
func NewSilentSessions(sessions []wamp.ID) *SilentSessions {
	if len(sessions) == 0 {
		return nil
	}
	slices.Sort(sessions)
	return &SilentSessions{sessions}
}

// Has reports whether the callee e is silent.
func (s *SilentSessions) Has(e *Entry) bool {
	if s == nil {
		return false
	}
	_, found := slices.BinarySearch(s.sorted, e.Session)
	return found
}

// avoidsSilent reports whether the call prefers callees that answer pings. A call of a pool does, unless it has a key. So does
// any call that another callee has already got.
func (l *CalleeList) avoidsSilent(s *Skip) bool {
	return s.Silent != nil && (len(s.Tried) > 0 || l.Open() && (l.Selection != ByKey || s.Key == 0))
}

// HasResponsive reports whether a callee that is reachable and answers pings can take the call, now or once it is no longer
// busy.
func (l *CalleeList) HasResponsive(s *Skip) bool {
	index := l.index.Load()
	if index != nil && s.Silent != nil && index.allSilentIn.Load() == s.Silent {
		return false
	}
	allSilent := true
	for i := range l.Entries {
		e := &l.Entries[i]
		if e.Unreachable() || s.Silent.Has(e) {
			continue
		}
		if e.Eligible() && !s.refusedBy(e) && !l.Drained(e) {
			return true
		}
		allSilent = false
	}
	if index != nil && allSilent {
		index.allSilentIn.Store(s.Silent)
	}
	return false
}

// PassesOver reports whether the call must not go to e, because e is silent, ejected or unreachable, and a better callee can
// take the call now or once it is no longer busy.
func (l *CalleeList) PassesOver(e *Entry, s *Skip) bool {
	s.skipSilent = l.avoidsSilent(s) && l.HasResponsive(s)
	passed := s.skipSilent && s.Silent.Has(e) || l.Avoids(e) && l.HasOther(s)
	s.skipSilent = false
	return passed
}
