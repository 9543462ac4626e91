package registry

import (
	"cmp"
	"slices"
	"sync/atomic"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// shortList is the length up to which a search of a list is cheaper than an index.
const shortList = 8

// listIndex answers questions about a long callee list without a search.
type listIndex struct {
	// holders and away are collected when the list is made, since control asks for them after each change.
	holders []*Entry // the callees whose phase holds the procedure
	away    []*Entry // the callees that are away
	// sessions is built when the first call needs it, so a burst of registrations builds none.
	sessions atomic.Pointer[sessionIndex]
}

// sessionIndex has the locations of the callees of a list.
type sessionIndex struct {
	members []*Member
	local   map[wamp.ID][]*Entry // the callees that are connected here, by session
}

// newIndex gives a long list an empty index and returns it. It returns nil for a short list.
func (v *CalleeList) newIndex() *listIndex {
	if len(v.Entries) <= shortList {
		return nil
	}
	index := &listIndex{}
	v.index.Store(index)
	return index
}

// addStanding adds a callee that has a standing. The index may be nil.
func (index *listIndex) addStanding(e *Entry) {
	if index == nil {
		return
	}
	if e.state.Away {
		index.away = append(index.away, e)
	}
	if e.state.Phase.Holds() {
		index.holders = append(index.holders, e)
	}
}

// bySession returns the session index of the list, or nil if the list is short.
func (v *CalleeList) bySession() *sessionIndex {
	index := v.index.Load()
	if index == nil {
		return nil
	}
	sessions := index.sessions.Load()
	if sessions != nil {
		return sessions
	}
	sessions = &sessionIndex{members: v.appendMembers(nil), local: map[wamp.ID][]*Entry{}}
	for i := range v.Entries {
		e := &v.Entries[i]
		if e.Handle != nil {
			sessions.local[e.Session] = append(sessions.local[e.Session], e)
		}
	}
	index.sessions.Store(sessions)
	return sessions
}

// Members returns the members that have a callee in the list. The result must not be modified.
func (v *CalleeList) Members() []*Member {
	if index := v.bySession(); index != nil {
		return index.members
	}
	return v.appendMembers(nil)
}

func (v *CalleeList) appendMembers(members []*Member) []*Member {
	for i := range v.Entries {
		if m := v.Entries[i].Member; !slices.Contains(members, m) {
			members = append(members, m)
		}
	}
	return members
}

// EachLocal calls f for the entries of a session that is connected here. A session that has registered
// again has two, until the calls of its first registration have ended.
func (v *CalleeList) EachLocal(session wamp.ID, f func(*Entry)) {
	if index := v.bySession(); index != nil {
		for _, e := range index.local[session] {
			f(e)
		}
		return
	}
	for i := range v.Entries {
		if e := &v.Entries[i]; e.Handle != nil && e.Session == session {
			f(e)
		}
	}
}

// FindAway is Find among the callees that are away.
func (v *CalleeList) FindAway(which func(*Entry) bool) *Entry {
	index := v.index.Load()
	if index == nil {
		return v.Find(func(e *Entry) bool { return e.Standing().Away && which(e) })
	}
	for _, e := range index.away {
		if which(e) {
			return e
		}
	}
	return nil
}

// FindAt returns the callee with a stamp at a member, or nil. The parts of a split cluster can grant
// equal stamps.
func (v *CalleeList) FindAt(at *Member, stamp uint64) *Entry {
	i, _ := slices.BinarySearchFunc(v.Entries, stamp, func(e Entry, stamp uint64) int { return cmp.Compare(e.Stamp, stamp) })
	for ; i < len(v.Entries) && v.Entries[i].Stamp == stamp; i++ {
		if v.Entries[i].Member == at {
			return &v.Entries[i]
		}
	}
	return nil
}

// passedSet has the first stamps of Skip.Busy and Skip.Limited. These only grow during a choice.
type passedSet struct {
	stamps        map[uint64]struct{}
	busy, limited int // how many of each are in stamps
}

// passedOver reports whether a stamp is in Busy or Limited.
func (s *Skip) passedOver(stamp uint64) bool {
	if len(s.Busy)+len(s.Limited) <= shortList {
		return slices.Contains(s.Busy, stamp) || slices.Contains(s.Limited, stamp)
	}
	set := s.passed
	if set == nil || set.busy > len(s.Busy) || set.limited > len(s.Limited) {
		set = &passedSet{stamps: make(map[uint64]struct{}, len(s.Busy)+len(s.Limited))}
		s.passed = set
	}
	for ; set.busy < len(s.Busy); set.busy++ {
		set.stamps[s.Busy[set.busy]] = struct{}{}
	}
	for ; set.limited < len(s.Limited); set.limited++ {
		set.stamps[s.Limited[set.limited]] = struct{}{}
	}
	_, passed := set.stamps[stamp]
	return passed
}
