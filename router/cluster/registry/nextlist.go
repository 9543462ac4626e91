package registry

import "slices"

// This file makes the next list of a procedure from the last one.
//
// A new callee usually has the latest stamp. A long list has spare room behind its entries for such callees, and its
// successor uses the same memory with a greater length. Readers of the older list see nothing of that. So the start of
// a pool takes linear time. Any other change copies the list.

// spareShare is the length of a long list divided by the spare room that it gets when it grows.
const spareShare = 4

// with returns a list with one more callee, and without those that drop selects. Both add and drop
// may be nil.
func (v *CalleeList) with(add *Entry, drop func(*Entry) bool, declared *Declaration) *CalleeList {
	var next *CalleeList
	if add != nil && drop == nil {
		next = v.adding(add)
	} else {
		next = v.copying(add, drop, 0)
	}
	next.created = len(v.Entries) == 0
	next.derive(effectivePolicy(next.Entries, declared), declared)
	return next
}

// adding returns a list with one more callee, and without derived fields.
func (v *CalleeList) adding(add *Entry) *CalleeList {
	index := v.index.Load()
	if index == nil {
		return v.copying(add, nil, 0)
	}
	n := len(v.Entries)
	if compareEntries(v.Entries[n-1], *add) >= 0 {
		// Records from several routers overtake each other. The next one that does so will leave the room unused.
		return v.copying(add, nil, shortList)
	}
	if len(index.memory) <= n {
		return v.copying(add, nil, n/spareShare)
	}
	index.memory[n] = *add
	next := &CalleeList{Entries: index.memory[: n+1 : n+1]}
	next.index.Store(index.handOver(next.Entries))
	return next
}

// extends reports whether the list is before with one more callee at its end, in the same memory.
func (v *CalleeList) extends(before *CalleeList) bool {
	n := len(before.Entries)
	return n > 0 && len(v.Entries) == n+1 && &v.Entries[0] == &before.Entries[0]
}

// copying is like with, but derives no fields. The list has memory of its own, with spare room for some callees.
func (v *CalleeList) copying(add *Entry, drop func(*Entry) bool, spare int) *CalleeList {
	size := len(v.Entries) + spare
	if add != nil {
		size++
	}
	next := newCalleeList(size)
	kept := 0 // the start of the callees that stay and are not copied yet
	for i := 0; drop != nil && i < len(v.Entries); i++ {
		if drop(&v.Entries[i]) {
			next.Entries = append(next.Entries, v.Entries[kept:i]...)
			kept = i + 1
		}
	}
	next.Entries = append(next.Entries, v.Entries[kept:]...)
	if add != nil {
		at, _ := slices.BinarySearchFunc(next.Entries, *add, compareEntries)
		next.Entries = slices.Insert(next.Entries, at, *add)
	}
	next.buildIndex()
	return next
}

// replacing returns a list in which changed replaces the callee of the same session. Both have the same stamp.
func (v *CalleeList) replacing(changed *Entry, declared *Declaration) *CalleeList {
	next := newCalleeList(len(v.Entries))
	next.Entries = append(next.Entries, v.Entries...)
	*next.FindSession(changed.Member, changed.Session) = *changed
	next.buildIndex()
	next.derive(effectivePolicy(next.Entries, declared), declared)
	return next
}

// newCalleeList returns an empty list with room for some callees.
func newCalleeList(size int) *CalleeList {
	if size != 1 {
		return &CalleeList{Entries: make([]Entry, 0, size)}
	}
	// Most procedures have one callee, which this makes a single allocation.
	one := &struct {
		CalleeList
		entry [1]Entry
	}{}
	one.Entries = one.entry[:0]
	return &one.CalleeList
}
