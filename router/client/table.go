package client

import (
	"slices"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	minBuckets = 16
	maxBuckets = 1 << 16
)

// table maps the ids of open requests or invocations to values. Ids are sequential, so most entries fit into a slice indexed
// by the id's low bits, which avoids a map lookup.
type table[V any] struct {
	buckets  []bucket[V]
	overflow map[wamp.ID]V // entries whose bucket was occupied
	n        int
}

type bucket[V any] struct {
	id wamp.ID // 0 if the bucket is free
	v  V
}

func (t *table[V]) bucketFor(id wamp.ID) *bucket[V] { return &t.buckets[int(id)&(len(t.buckets)-1)] }

func (t *table[V]) put(id wamp.ID, v V) {
	if 2*t.n >= len(t.buckets) && len(t.buckets) < maxBuckets {
		t.grow()
	}
	t.n++
	if s := t.bucketFor(id); s.id == 0 {
		*s = bucket[V]{id, v}
		return
	}
	if t.overflow == nil {
		t.overflow = map[wamp.ID]V{}
	}
	t.overflow[id] = v
}

func (t *table[V]) grow() {
	old, rest := t.buckets, t.overflow
	t.buckets, t.overflow, t.n = make([]bucket[V], max(minBuckets, 2*len(old))), nil, 0
	for i := range old {
		if old[i].id != 0 {
			t.put(old[i].id, old[i].v)
		}
	}
	for id, v := range rest {
		t.put(id, v)
	}
}

func (t *table[V]) get(id wamp.ID) (v V, ok bool) {
	if t.n == 0 || id == 0 {
		return v, false
	}
	if s := t.bucketFor(id); s.id == id {
		return s.v, true
	}
	v, ok = t.overflow[id]
	return v, ok
}

// take removes the value for id and returns it. ok is false if there is none.
func (t *table[V]) take(id wamp.ID) (v V, ok bool) {
	if v, ok = t.get(id); !ok {
		return v, false
	}
	t.n--
	if s := t.bucketFor(id); s.id == id {
		*s = bucket[V]{}
	} else {
		delete(t.overflow, id)
	}
	return v, true
}

// all yields the values, in no order.
func (t *table[V]) all(yield func(V) bool) {
	t.entries(func(_ wamp.ID, v V) bool { return yield(v) })
}

// entries yields the values with their ids, in no order.
func (t *table[V]) entries(yield func(wamp.ID, V) bool) {
	for i := range t.buckets {
		if t.buckets[i].id != 0 && !yield(t.buckets[i].id, t.buckets[i].v) {
			return
		}
	}
	for id, v := range t.overflow {
		if !yield(id, v) {
			return
		}
	}
}

// takeAll empties the table and returns its values.
func (t *table[V]) takeAll() []V {
	all := slices.Collect(t.all)
	*t = table[V]{}
	return all
}
