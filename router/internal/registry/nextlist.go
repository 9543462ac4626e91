package registry

import "slices"

// This file builds a new version of a procedure's immutable callee list from the previous version.
//
// A new callee usually sorts last. A long list has spare capacity for such callees, and the next version of the list uses
// the same backing array with a greater length, which does not affect readers of the older version. So registering all
// workers of a pool takes linear time. Any other change copies the list.

// spareCapacityDivisor sets the spare capacity that a long list gets when it grows: 1/spareCapacityDivisor of its length.
const spareCapacityDivisor = 4

// withChanges returns a new list that includes the entry passed as add, and omits the callees for which drop returns true.
// Both add and drop may be nil.
func (l *CalleeList) withChanges(add *Entry, drop func(*Entry) bool, declared *Declaration) *CalleeList {
	var next *CalleeList
	if add != nil && drop == nil {
		next = l.withAdded(add)
	} else {
		next = l.copyWithChanges(add, drop, 0)
	}
	next.isFirstVersion = len(l.Entries) == 0
	next.computeDerivedFields(next.effectivePolicy(declared), declared)
	return next
}

// withAdded returns a new list that includes the given callee, and reuses l's backing array if possible. The caller must
// call computeDerivedFields on the result.
func (l *CalleeList) withAdded(add *Entry) *CalleeList {
	index := l.index.Load()
	if index == nil {
		return l.copyWithChanges(add, nil, 0)
	}
	n := len(l.Entries)
	if compareEntries(l.Entries[n-1], *add) >= 0 {
		// Registrations from several routers are arriving out of order. Reserve little capacity, since the next such
		// registration forces another copy.
		return l.copyWithChanges(add, nil, maxUnindexedCallees)
	}
	if len(index.backingArray) <= n {
		return l.copyWithChanges(add, nil, n/spareCapacityDivisor)
	}
	index.backingArray[n] = *add
	next := &CalleeList{Entries: index.backingArray[: n+1 : n+1]}
	next.index.Store(index.extend(next.Entries))
	return next
}

// extends reports whether l was made by appending one callee to the given earlier list, in the same backing array.
func (l *CalleeList) extends(before *CalleeList) bool {
	n := len(before.Entries)
	return n > 0 && len(l.Entries) == n+1 && &l.Entries[0] == &before.Entries[0]
}

// copyWithChanges returns a copy of l that includes the entry passed as add, and omits the callees for which drop returns
// true. spare is the extra capacity to allocate. The caller must call computeDerivedFields on the result.
func (l *CalleeList) copyWithChanges(add *Entry, drop func(*Entry) bool, spare int) *CalleeList {
	size := len(l.Entries) + spare
	if add != nil {
		size++
	}
	next := newCalleeList(size)
	kept := 0 // index of the first entry that has been neither copied nor dropped
	for i := 0; drop != nil && i < len(l.Entries); i++ {
		if drop(&l.Entries[i]) {
			next.Entries = append(next.Entries, l.Entries[kept:i]...)
			kept = i + 1
		}
	}
	next.Entries = append(next.Entries, l.Entries[kept:]...)
	if add != nil {
		at, _ := slices.BinarySearchFunc(next.Entries, *add, compareEntries)
		next.Entries = slices.Insert(next.Entries, at, *add)
	}
	next.buildIndex()
	return next
}

// withReplaced returns a copy of l in which the changed entry replaces the entry of the same session. Both must have the
// same Stamp, by which the list is sorted.
func (l *CalleeList) withReplaced(changed *Entry, declared *Declaration) *CalleeList {
	next := newCalleeList(len(l.Entries))
	next.Entries = append(next.Entries, l.Entries...)
	*next.FindSession(changed.Member, changed.Session) = *changed
	next.buildIndex()
	next.computeDerivedFields(next.effectivePolicy(declared), declared)
	return next
}

// newCalleeList returns an empty list with capacity for size callees.
func newCalleeList(size int) *CalleeList {
	if size != 1 {
		return &CalleeList{Entries: make([]Entry, 0, size)}
	}
	// Most procedures have one callee, so allocate the list and its entry together.
	one := &struct {
		CalleeList
		entry [1]Entry
	}{}
	one.Entries = one.entry[:0]
	return &one.CalleeList
}
