package registry

import (
	"cmp"
	"slices"
	"sync/atomic"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// maxUnindexedCallees is the length up to which a linear search of a list is cheaper than an index.
const maxUnindexedCallees = 8

// listIndex holds precomputed results for a long callee list, to avoid linear searches.
type listIndex struct {
	// These fields are computed when the list is built, since package control reads them after each change.
	summary     calleeSummary
	nonStandbys []*Entry  // the callees that are being elected, are active or are handing over
	publicIDs   []wamp.ID // the distinct registration ids that clients see, except 0
	services    []string  // the distinct services that the callees belong to
	members     []*Member // the distinct routers of the callees
	bySession   sessionTable
	// backingArray holds the list's entries, including spare capacity. The next version of the list can append a callee
	// there without copying. Only one list may do so, so extend sets backingArray to nil. Only the goroutine that changes
	// the table uses it.
	backingArray []Entry

	// allSilentIn is a set in which every callee is silent unless it is unreachable, or nil. It saves HasResponsive a search.
	allSilentIn atomic.Pointer[SilentSessions]

	byInstance lazyCalleeMap[string]
	// local indexes the local callees by session. It is built on first use, so that a burst of registrations does not
	// rebuild it each time.
	local atomic.Pointer[sessionIndex]
}

// sessionIndex maps a local session to its entries in a callee list.
type sessionIndex map[wamp.ID][]*Entry

// buildIndex creates the search index of a new callee list, if the list is long. The index takes over the unused capacity of
// l.Entries, so that the next version of the list can append a callee without copying.
func (l *CalleeList) buildIndex() {
	if len(l.Entries) <= maxUnindexedCallees {
		return
	}
	index := &listIndex{backingArray: l.Entries[:cap(l.Entries)], bySession: newSessionTable(l.Entries)}
	l.Entries = slices.Clip(l.Entries)
	for i := range l.Entries {
		index.add(&l.Entries[i])
	}
	l.index.Store(index)
}

// extend returns the index for entries, which are the indexed entries plus one new entry at the end. The new index takes
// over the backing array. So an index is extended at most once, which makes it safe to append to its slices.
func (index *listIndex) extend(entries []Entry) *listIndex {
	next := &listIndex{
		summary: index.summary, nonStandbys: index.nonStandbys, publicIDs: index.publicIDs, services: index.services,
		members: index.members, bySession: index.bySession, backingArray: index.backingArray,
	}
	index.backingArray = nil
	next.add(&entries[len(entries)-1])
	next.bySession.add(entries)
	return next
}

// add adds e, the next callee of the list, to the index.
func (index *listIndex) add(e *Entry) {
	index.summary.add(e)
	index.members = appendNew(index.members, e.Member)
	index.publicIDs = appendNew(index.publicIDs, e.PublicID)
	if e.state == nil {
		return
	}
	index.services = appendNew(index.services, e.state.Service)
	if e.state.Phase != Standby {
		index.nonStandbys = append(index.nonStandbys, e)
	}
}

// appendNew appends a value unless it is zero or in the slice already.
func appendNew[T comparable](values []T, value T) []T {
	var zero T
	if value == zero || slices.Contains(values, value) {
		return values
	}
	return append(values, value)
}

// searchesBeforeIndexing is roughly the number of linear searches of a list that cost as much as building a map of its callees.
const searchesBeforeIndexing = 32

// lazyCalleeMap is a lazily built map from a key to the callees of one list. It is built only after searchesBeforeIndexing searches,
// because most lists are replaced after a few searches.
type lazyCalleeMap[K comparable] struct {
	searches atomic.Int32
	callees  atomic.Pointer[map[K][]*Entry]
}

// get returns the callees with a key, in the order of the list. It reports false if the caller has to search the list.
func (l *lazyCalleeMap[K]) get(v *CalleeList, key K, keyOf func(*Entry) K) ([]*Entry, bool) {
	built := l.callees.Load()
	if built != nil {
		return (*built)[key], true
	}
	if l.searches.Add(1) <= searchesBeforeIndexing {
		return nil, false
	}
	callees := make(map[K][]*Entry, len(v.Entries))
	for i := range v.Entries {
		e := &v.Entries[i]
		callees[keyOf(e)] = append(callees[keyOf(e)], e)
	}
	l.callees.Store(&callees)
	return callees[key], true
}

// FindSession returns the callee with the given router and session, or nil.
func (l *CalleeList) FindSession(at *Member, session wamp.ID) *Entry {
	if index := l.index.Load(); index != nil {
		return index.bySession.find(l.Entries, at, session)
	}
	for i := range l.Entries {
		e := &l.Entries[i]
		if e.Session == session && e.Member == at {
			return e
		}
	}
	return nil
}

// Named returns the callees with the given instance name. The result must not be modified.
func (l *CalleeList) Named(instance string) []*Entry {
	if index := l.index.Load(); index != nil {
		callees, ok := index.byInstance.get(l, instance, func(e *Entry) string { return e.Standing().Instance })
		if ok {
			return callees
		}
	}
	var callees []*Entry
	for i := range l.Entries {
		e := &l.Entries[i]
		if e.Standing().Instance == instance {
			callees = append(callees, e)
		}
	}
	return callees
}

func findAmong(callees []*Entry, which func(*Entry) bool) *Entry {
	for _, e := range callees {
		if which(e) {
			return e
		}
	}
	return nil
}

// bySession returns the session index of the list, or nil if the list is short.
func (l *CalleeList) bySession() sessionIndex {
	index := l.index.Load()
	if index == nil {
		return nil
	}
	built := index.local.Load()
	if built != nil {
		return *built
	}
	local := sessionIndex{}
	for i := range l.Entries {
		e := &l.Entries[i]
		if e.Handle != nil {
			local[e.Session] = append(local[e.Session], e)
		}
	}
	index.local.Store(&local)
	return local
}

// Members returns the routers that have a callee in the list. The result must not be modified.
func (l *CalleeList) Members() []*Member {
	if index := l.index.Load(); index != nil {
		return slices.Clip(index.members)
	}
	var members []*Member
	for i := range l.Entries {
		members = appendNew(members, l.Entries[i].Member)
	}
	return members
}

// HasDropped reports whether any callee belongs to a router that is gone (Member.Dropped).
func (l *CalleeList) HasDropped() bool {
	if index := l.index.Load(); index != nil {
		return slices.ContainsFunc(index.members, func(m *Member) bool { return m.Dropped.Load() })
	}
	return l.Find(func(e *Entry) bool { return e.Member.Dropped.Load() }) != nil
}

// EachLocal calls f for the entries of a session that is connected here. A session that has registered
// again has two, until the calls of its first registration have ended.
func (l *CalleeList) EachLocal(session wamp.ID, f func(*Entry)) {
	if local := l.bySession(); local != nil {
		for _, e := range local[session] {
			f(e)
		}
		return
	}
	for i := range l.Entries {
		if e := &l.Entries[i]; e.Handle != nil && e.Session == session {
			f(e)
		}
	}
}

// eachNonStandby calls f for each callee that is being elected, has been elected or is handing over.
func (l *CalleeList) eachNonStandby(f func(*Entry)) {
	if index := l.index.Load(); index != nil {
		for _, e := range index.nonStandbys {
			f(e)
		}
		return
	}
	for i := range l.Entries {
		e := &l.Entries[i]
		if e.Standing().Phase != Standby {
			f(e)
		}
	}
}

// FindTenured returns a callee that satisfies the predicate and is being elected, has been elected or is handing over. It
// returns nil if there is none.
func (l *CalleeList) FindTenured(which func(*Entry) bool) *Entry {
	index := l.index.Load()
	if index == nil {
		return l.Find(func(e *Entry) bool { return e.Standing().Phase != Standby && which(e) })
	}
	return findAmong(index.nonStandbys, which)
}

// HasStamp reports whether the list has a callee with the given stamp.
func (l *CalleeList) HasStamp(stamp uint64) bool { return len(l.withStamp(stamp)) > 0 }

// withStamp returns the callees with the given stamp, the sequence number of a registration. There can be several, because
// the sides of a split cluster can assign equal stamps.
func (l *CalleeList) withStamp(stamp uint64) []Entry {
	first, _ := slices.BinarySearchFunc(l.Entries, stamp, func(e Entry, stamp uint64) int { return cmp.Compare(e.Stamp, stamp) })
	end := first
	for end < len(l.Entries) && l.Entries[end].Stamp == stamp {
		end++
	}
	return l.Entries[first:end]
}

// FindAt returns the given router's callee whose registration has the sequence number stamp, or nil. The number alone is not
// unique, because both sides of a network partition can assign it.
func (l *CalleeList) FindAt(at *Member, stamp uint64) *Entry {
	i, _ := slices.BinarySearchFunc(l.Entries, stamp, func(e Entry, stamp uint64) int { return cmp.Compare(e.Stamp, stamp) })
	for ; i < len(l.Entries) && l.Entries[i].Stamp == stamp; i++ {
		if l.Entries[i].Member == at {
			return &l.Entries[i]
		}
	}
	return nil
}

// busyCalleeSet is the set of callees that a call skips because their queue is full or they are at their concurrency limit. Its
// sources, Skip.Busy and Skip.Limited, only grow while a callee is chosen, so the set is extended incrementally.
type busyCalleeSet struct {
	stamps        map[uint64]struct{}
	busy, limited int // how many elements of Skip.Busy and Skip.Limited are in the set
}

// isBusyOrAtLimit reports whether the callee with the registration sequence number stamp is skipped, because its queue is full or
// it is at its concurrency limit.
func (s *Skip) isBusyOrAtLimit(stamp uint64) bool {
	if len(s.Busy)+len(s.Limited) <= maxUnindexedCallees {
		return slices.Contains(s.Busy, stamp) || slices.Contains(s.Limited, stamp)
	}
	set := s.busyCallees
	if set == nil || set.busy > len(s.Busy) || set.limited > len(s.Limited) {
		set = &busyCalleeSet{stamps: make(map[uint64]struct{}, len(s.Busy)+len(s.Limited))}
		s.busyCallees = set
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
