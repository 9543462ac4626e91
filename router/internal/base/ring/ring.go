// Package ring stores requests in progress by their ids, which mostly increase by one.
package ring

import (
	"cmp"
	"iter"
	"slices"
)

const (
	least = 8    // slots of a ring that holds anything
	idle  = 1024 // slots that an empty ring keeps
)

// Ring stores values by ids that mostly increase by one, as the requests of a session do. The slot
// of an id is its remainder, so that access costs no hash and no allocation. When two ids need the
// same slot, the ring grows if it is at least half full. Otherwise the older id is moved to a map:
// it is a straggler, like a call that takes hours among thousands of short ones. Other orders of
// ids work as well, at the cost of a map. The zero Ring is empty. Ids are at least 1.
type Ring[K ~uint64, V any] struct {
	slots      []slot[K, V] // a power of two
	stragglers map[K]V
	newest     K   // no straggler has a larger id
	count      int // in slots
	puts       int // since the last sweep,
	due        int // and how many trigger the next one
	// Forget reports whether a value can be dropped. Such values need not be removed: their slots
	// are reused.
	Forget func(V) bool
}

type slot[K ~uint64, V any] struct {
	id    K // 0: free
	value V
}

// Put adds a value under an unused id, or under one whose value can be dropped.
func (r *Ring[K, V]) Put(id K, v V) {
	r.puts++
	for {
		if len(r.slots) > 0 {
			if s := &r.slots[int(id)&(len(r.slots)-1)]; s.id == 0 {
				s.id, s.value = id, v
				r.count++
				return
			} else if r.Forget != nil && r.Forget(s.value) {
				s.id, s.value = id, v
				return
			}
		}
		r.makeRoom(id)
	}
}

// makeRoom frees the slot of id, or grows the ring.
func (r *Ring[K, V]) makeRoom(id K) {
	swept := r.Forget == nil || r.puts >= r.due
	if r.Forget != nil && swept {
		r.sweep()
	}
	if swept && 2*r.count >= len(r.slots) {
		r.grow()
		return
	}
	s := &r.slots[int(id)&(len(r.slots)-1)]
	if s.id == 0 {
		return
	}
	if r.stragglers == nil {
		r.stragglers = make(map[K]V)
	}
	r.stragglers[s.id] = s.value
	r.newest = max(r.newest, s.id)
	*s = slot[K, V]{}
	r.count--
}

// sweep removes values that can be dropped. It visits all slots, so it runs once for about as many
// values that were added.
func (r *Ring[K, V]) sweep() {
	for i := range r.slots {
		if s := &r.slots[i]; s.id != 0 && r.Forget(s.value) {
			*s = slot[K, V]{}
			r.count--
		}
	}
	for id, v := range r.stragglers {
		if r.Forget(v) {
			delete(r.stragglers, id)
		}
	}
	if len(r.stragglers) == 0 {
		r.stragglers, r.newest = nil, 0
	}
	r.puts, r.due = 0, len(r.slots)/2+len(r.stragglers)
}

// grow doubles the slots. Ids in different slots stay in different slots.
func (r *Ring[K, V]) grow() {
	old := r.slots
	r.slots = make([]slot[K, V], max(least, 2*len(old)))
	for _, s := range old {
		if s.id != 0 {
			r.slots[int(s.id)&(len(r.slots)-1)] = s
		}
	}
}

// Find returns the value of an id; ok is false when there is none. It does not change the ring.
func (r *Ring[K, V]) Find(id K) (v V, ok bool) {
	if len(r.slots) > 0 && id != 0 {
		if s := &r.slots[int(id)&(len(r.slots)-1)]; s.id == id {
			return s.value, true
		}
	}
	if id <= r.newest {
		v, ok = r.stragglers[id]
	}
	return v, ok
}

// Get returns a pointer to a value, valid until the ring changes, or nil.
func (r *Ring[K, V]) Get(id K) *V {
	if len(r.slots) > 0 && id != 0 {
		if s := &r.slots[int(id)&(len(r.slots)-1)]; s.id == id {
			return &s.value
		}
	}
	if v, ok := r.stragglers[id]; ok {
		// Move the straggler back into the ring, so that it has an address.
		delete(r.stragglers, id)
		r.Put(id, v)
		return r.Get(id)
	}
	return nil
}

// Take removes and returns a value.
func (r *Ring[K, V]) Take(id K) (v V, ok bool) {
	if len(r.slots) > 0 && id != 0 {
		if s := &r.slots[int(id)&(len(r.slots)-1)]; s.id == id {
			v = s.value
			*s = slot[K, V]{}
			if r.count--; r.count == 0 && len(r.slots) > idle {
				r.slots = nil
			}
			return v, true
		}
	}
	if v, ok = r.stragglers[id]; ok {
		delete(r.stragglers, id)
	}
	return v, ok
}

// Long reports whether the ring is larger than an empty one may be.
func (r *Ring[K, V]) Long() bool { return len(r.slots) > idle || len(r.stragglers) > idle }

// Len returns the number of values, including those that can be dropped.
func (r *Ring[K, V]) Len() int { return r.count + len(r.stragglers) }

// All iterates over the values in no particular order. The ring must not change meanwhile.
func (r *Ring[K, V]) All() iter.Seq2[K, V] {
	return func(yield func(K, V) bool) {
		for i := range r.slots {
			if s := &r.slots[i]; s.id != 0 && !yield(s.id, s.value) {
				return
			}
		}
		for id, v := range r.stragglers {
			if !yield(id, v) {
				return
			}
		}
	}
}

// Ascending is All in the order of the ids. It copies the values first.
func (r *Ring[K, V]) Ascending() iter.Seq2[K, V] {
	return func(yield func(K, V) bool) {
		sorted := make([]slot[K, V], 0, r.Len())
		for id, v := range r.All() {
			sorted = append(sorted, slot[K, V]{id, v})
		}
		slices.SortFunc(sorted, func(a, b slot[K, V]) int { return cmp.Compare(a.id, b.id) })
		for _, s := range sorted {
			if !yield(s.id, s.value) {
				return
			}
		}
	}
}
