package client

import (
	"slices"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	leastSlots = 16
	mostSlots  = 1 << 16
)

// table holds what is open by its id. Ids follow one another, so that most have a slot of their own, without
// a map.
type table[V any] struct {
	slots []slot[V]
	rest  map[wamp.ID]V // whose slot is taken
	n     int
}

type slot[V any] struct {
	id wamp.ID // 0: free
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

// take removes what get returns.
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

// empty removes everything and returns it.
func (t *table[V]) empty() []V {
	all := slices.Collect(t.all)
	*t = table[V]{}
	return all
}
