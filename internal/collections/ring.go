package collections

import (
	"cmp"
	"iter"
	"slices"
)

// This file stores requests in progress by their ids, which mostly increase by one.

const (
	minEntries     = 8    // the size of a ring's first allocation
	maxIdleEntries = 1024 // an empty ring with more entries frees them
)

// Ring maps ids to values, for ids that mostly increase by one, as a session's request ids do. An id's entry is at the id
// modulo the ring's size, so access needs no hash and no allocation. When two ids need the same entry, the ring grows if it
// is at least half full. Otherwise the older id is moved to a map: it is a straggler, like a call that takes hours among
// thousands of short ones. Other orders of ids work as well, at the cost of a map. The zero Ring is empty. Ids are at least
// 1.
type Ring[K ~uint64, V any] struct {
	entries        []ringEntry[K, V] // its length is a power of two
	overflow       map[K]V
	maxOverflowID  K   // an upper bound of the ids that were moved from the ring to the map
	count          int // number of used entries
	putsSinceSweep int // calls of Put since obsolete values were last removed
	sweepAfterPuts int // calls of Put after which obsolete values are removed again
	// IsObsolete reports whether a value is no longer needed. Such values need not be removed, because their entries are
	// reused. The field may be nil.
	IsObsolete func(V) bool
}

type ringEntry[K ~uint64, V any] struct {
	id    K // 0 if the entry is free
	value V
}

// Put stores v under id. The id must be unused, or r.IsObsolete must be true for its value.
func (r *Ring[K, V]) Put(id K, v V) {
	r.putsSinceSweep++
	for {
		if len(r.entries) > 0 {
			if s := &r.entries[int(id)&(len(r.entries)-1)]; s.id == 0 {
				s.id, s.value = id, v
				r.count++
				return
			} else if r.IsObsolete != nil && r.IsObsolete(s.value) {
				s.id, s.value = id, v
				return
			}
		}
		r.makeRoom(id)
	}
}

// makeRoom frees the entry that id needs, or grows the ring.
func (r *Ring[K, V]) makeRoom(id K) {
	swept := r.IsObsolete == nil || r.putsSinceSweep >= r.sweepAfterPuts
	if r.IsObsolete != nil && swept {
		r.sweep()
	}
	if swept && 2*r.count >= len(r.entries) {
		r.grow()
		return
	}
	s := &r.entries[int(id)&(len(r.entries)-1)]
	if s.id == 0 {
		return
	}
	if r.overflow == nil {
		r.overflow = make(map[K]V)
	}
	r.overflow[s.id] = s.value
	r.maxOverflowID = max(r.maxOverflowID, s.id)
	*s = ringEntry[K, V]{}
	r.count--
}

// sweep removes the obsolete values. It visits all entries, so the next sweep is due only after a proportional number of
// calls of Put.
func (r *Ring[K, V]) sweep() {
	for i := range r.entries {
		if s := &r.entries[i]; s.id != 0 && r.IsObsolete(s.value) {
			*s = ringEntry[K, V]{}
			r.count--
		}
	}
	for id, v := range r.overflow {
		if r.IsObsolete(v) {
			delete(r.overflow, id)
		}
	}
	if len(r.overflow) == 0 {
		r.overflow, r.maxOverflowID = nil, 0
	}
	r.putsSinceSweep, r.sweepAfterPuts = 0, len(r.entries)/2+len(r.overflow)
}

// grow doubles the ring. Ids that had different entries cannot collide in the larger ring.
func (r *Ring[K, V]) grow() {
	old := r.entries
	r.entries = make([]ringEntry[K, V], max(minEntries, 2*len(old)))
	for _, s := range old {
		if s.id != 0 {
			r.entries[int(s.id)&(len(r.entries)-1)] = s
		}
	}
}

// Find returns the value of an id; ok is false when there is none. It does not change the ring.
func (r *Ring[K, V]) Find(id K) (v V, ok bool) {
	if len(r.entries) > 0 && id != 0 {
		if s := &r.entries[int(id)&(len(r.entries)-1)]; s.id == id {
			return s.value, true
		}
	}
	if id <= r.maxOverflowID {
		v, ok = r.overflow[id]
	}
	return v, ok
}

// Get returns a pointer to a value, valid until the ring changes, or nil.
func (r *Ring[K, V]) Get(id K) *V {
	if len(r.entries) > 0 && id != 0 {
		if s := &r.entries[int(id)&(len(r.entries)-1)]; s.id == id {
			return &s.value
		}
	}
	if v, ok := r.overflow[id]; ok {
		// Move the value from the map back into the ring, because a map's values have no address.
		delete(r.overflow, id)
		r.Put(id, v)
		return r.Get(id)
	}
	return nil
}

// Take removes and returns a value.
func (r *Ring[K, V]) Take(id K) (v V, ok bool) {
	if len(r.entries) > 0 && id != 0 {
		if s := &r.entries[int(id)&(len(r.entries)-1)]; s.id == id {
			v = s.value
			*s = ringEntry[K, V]{}
			if r.count--; r.count == 0 && len(r.entries) > maxIdleEntries {
				r.entries = nil
			}
			return v, true
		}
	}
	if v, ok = r.overflow[id]; ok {
		delete(r.overflow, id)
	}
	return v, ok
}

// Oversized reports whether the ring has grown beyond the size that it may keep while idle.
func (r *Ring[K, V]) Oversized() bool {
	return len(r.entries) > maxIdleEntries || len(r.overflow) > maxIdleEntries
}

// Len returns the number of values, including obsolete values that have not been removed yet.
func (r *Ring[K, V]) Len() int { return r.count + len(r.overflow) }

// All iterates over the values in no particular order. The ring must not change meanwhile.
func (r *Ring[K, V]) All() iter.Seq2[K, V] {
	return func(yield func(K, V) bool) {
		for i := range r.entries {
			if s := &r.entries[i]; s.id != 0 && !yield(s.id, s.value) {
				return
			}
		}
		for id, v := range r.overflow {
			if !yield(id, v) {
				return
			}
		}
	}
}

// Ascending iterates over the values in ascending order of their ids. It copies them first.
func (r *Ring[K, V]) Ascending() iter.Seq2[K, V] {
	return func(yield func(K, V) bool) {
		sorted := make([]ringEntry[K, V], 0, r.Len())
		for id, v := range r.All() {
			sorted = append(sorted, ringEntry[K, V]{id, v})
		}
		slices.SortFunc(sorted, func(a, b ringEntry[K, V]) int { return cmp.Compare(a.id, b.id) })
		for _, s := range sorted {
			if !yield(s.id, s.value) {
				return
			}
		}
	}
}
