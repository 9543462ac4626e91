package client

import (
	"slices"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	leastSlots = 16
	mostSlots  = 1 << 16
)

// table maps the ids of open requests or invocations to values. Ids are sequential, so most entries fit into a slice indexed
// by the id's low bits, which avoids a map lookup.
type table[V any] struct {
	slots []slot[V]
	rest  map[wamp.ID]V // entries whose bucket was occupied
	n     int
}

type slot[V any] struct {
	id wamp.ID // 0 if the bucket is free
	v  V
}

func (t *table[V]) slot(id wamp.ID) *slot[V] { return &t.slots[int(id)&(len(t.slots)-1)] }

func (t *table[V]) put(id wamp.ID, v V) {
	if 2*t.n >= len(t.slots) && len(t.slots) < mostSlots {
		t.grow()
	}
	t.n++
	if s := t.slot(id); s.id == 0 {
		*s = slot[V]{id, v}
		return
	}
	if t.rest == nil {
		t.rest = map[wamp.ID]V{}
	}
	t.rest[id] = v
}

func (t *table[V]) grow() {
	old, rest := t.slots, t.rest
	t.slots, t.rest, t.n = make([]slot[V], max(leastSlots, 2*len(old))), nil, 0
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
	if s := t.slot(id); s.id == id {
		return s.v, true
	}
	v, ok = t.rest[id]
	return v, ok
}

// take removes the value for id and returns it. ok is false if there is none.
func (t *table[V]) take(id wamp.ID) (v V, ok bool) {
	if v, ok = t.get(id); !ok {
		return v, false
	}
	t.n--
	if s := t.slot(id); s.id == id {
		*s = slot[V]{}
	} else {
		delete(t.rest, id)
	}
	return v, true
}

// all yields the values, in no order.
func (t *table[V]) all(yield func(V) bool) {
	t.entries(func(_ wamp.ID, v V) bool { return yield(v) })
}

// entries yields the values with their ids, in no order.
func (t *table[V]) entries(yield func(wamp.ID, V) bool) {
	for i := range t.slots {
		if t.slots[i].id != 0 && !yield(t.slots[i].id, t.slots[i].v) {
			return
		}
	}
	for id, v := range t.rest {
		if !yield(id, v) {
			return
		}
	}
}

// takeAll empties the table and returns its values.
func (t *table[V]) empty() []V {
	all := slices.Collect(t.all)
	*t = table[V]{}
	return all
}
