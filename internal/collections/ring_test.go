package collections

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// A ring behaves like a map for any sequence of insertions and removals.
func TestRingIsAMap(t *testing.T) {
	seed := testrun.Seed(t)
	random := rand.New(rand.NewPCG(seed, 1))
	var r Ring[uint64, int]
	model := map[uint64]int{}
	last := uint64(0)
	for step := range 200_000 {
		window := 1 + step/1000%500
		switch random.IntN(4) {
		case 0, 1:
			if len(model) < window {
				last++
				r.Put(last, step)
				model[last] = step
			}
		case 2:
			id := random.Uint64N(last + 2)
			if random.IntN(3) > 0 && last > 0 { // usually take one of the newest ids
				id = last - random.Uint64N(min(last, 2*uint64(window)))
			}
			got, ok := r.Take(id)
			if want, there := model[id]; got != want || ok != there {
				t.Fatalf("step %d: took %d, %v for %d, want %d, %v", step, got, ok, id, want, there)
			}
			delete(model, id)
		case 3:
			id := random.Uint64N(last + 2)
			got := r.Get(id)
			if want, there := model[id]; there != (got != nil) || there && *got != want {
				t.Fatalf("step %d: got %v for %d, want %d, %v", step, got, id, want, there)
			}
		}
		if r.Len() != len(model) {
			t.Fatalf("step %d: %d values, want %d", step, r.Len(), len(model))
		}
	}
	for id, v := range r.All() {
		if model[id] != v {
			t.Errorf("All() yields the value %d for id %d, want %d", v, id, model[id])
		}
		delete(model, id)
	}
	if len(model) > 0 {
		t.Errorf("All() skipped %d values", len(model))
	}
}

// A ring behaves like a map with random, colliding or reused ids. Its size and its work per call stay bounded.
func TestRingOfRandomIDs(t *testing.T) {
	for name, draw := range map[string]func(*rand.Rand) uint64{
		"random ids":            func(r *rand.Rand) uint64 { return 1 + r.Uint64N(1<<53) },
		"ids that share a slot": func(r *rand.Rand) uint64 { return (1 + r.Uint64N(1<<30)) << 23 },
		"reused ids":            func(r *rand.Rand) uint64 { return 1 + r.Uint64N(100) },
	} {
		t.Run(name, func(t *testing.T) {
			seed := testrun.Seed(t)
			random := rand.New(rand.NewPCG(seed, 1))
			type call struct{ over bool }
			looked := 0
			r := Ring[uint64, *call]{IsObsolete: func(c *call) bool { looked++; return c.over }}
			open, order := map[uint64]*call{}, []uint64{}
			const calls, most = 50_000, 60
			for range calls {
				id := draw(random)
				if c, ok := r.Find(id); (ok && !c.over) != (open[id] != nil) || ok && !c.over && c != open[id] {
					t.Fatalf("found %v, %v for %d, want %v", c, ok, id, open[id])
				}
				if open[id] != nil {
					continue
				}
				c := &call{}
				r.Put(id, c)
				open[id], order = c, append(order, id)
				if len(order) > most {
					end := order[random.IntN(most)]
					order = slices.DeleteFunc(order, func(id uint64) bool { return id == end })
					open[end].over = true
					delete(open, end)
				}
			}
			for id, c := range open {
				if got := r.Get(id); got == nil || *got != c {
					t.Errorf("Get(%d) does not return the open call", id)
				}
			}
			if len(r.entries) > 8*most || r.Len() > 8*most {
				t.Errorf("%d slots and %d values for %d calls, want at most 8 per call", len(r.entries), r.Len(), most)
			}
			if looked > 20*calls {
				t.Errorf("IsObsolete ran %d times for %d calls, want at most 20 per call", looked, calls)
			}
		})
	}
}

// One old call among many short ones must not make the ring grow with the number of calls.
func TestStragglersDoNotGrowARing(t *testing.T) {
	for name, r := range map[string]*Ring[uint64, *bool]{
		"short calls are removed with Take": {},
		"short calls become obsolete":       {IsObsolete: func(done *bool) bool { return *done }},
	} {
		t.Run(name, func(t *testing.T) {
			var stay []*bool
			for id := uint64(1); id <= 100_000; id++ {
				done := new(bool)
				r.Put(id, done)
				switch {
				case id%25_000 == 1:
					stay = append(stay, done)
				case r.IsObsolete != nil:
					*done = true
				default:
					r.Take(id)
				}
			}
			if len(r.entries) > 64 {
				t.Errorf("%d slots for %d values, want at most 64 slots", len(r.entries), len(stay))
			}
			for i, want := range stay {
				if got := r.Get(uint64(i*25_000 + 1)); got == nil || *got != want {
					t.Errorf("straggler %d is lost", i)
				}
			}
		})
	}
}

// An empty ring releases the memory of a burst.
func TestEmptyRingLetsGoOfABurst(t *testing.T) {
	var r Ring[uint64, int]
	for id := uint64(1); id <= 10*maxIdleEntries; id++ {
		r.Put(id, 1)
	}
	for id := uint64(1); id <= 10*maxIdleEntries; id++ {
		r.Take(id)
	}
	if len(r.entries) > maxIdleEntries || r.Len() != 0 {
		t.Errorf("%d slots for %d values, want at most maxIdleEntries slots and no values", len(r.entries), r.Len())
	}
}

// BenchmarkRing compares the ring with a map while 16 calls are in flight.
func BenchmarkRing(b *testing.B) {
	type entry [4]uintptr
	b.Run("ring", func(b *testing.B) {
		var r Ring[uint64, entry]
		for id := uint64(1); b.Loop(); id++ {
			r.Put(id, entry{})
			if id > 16 {
				r.Take(id - 16)
			}
		}
	})
	b.Run("map", func(b *testing.B) {
		m := map[uint64]entry{}
		for id := uint64(1); b.Loop(); id++ {
			m[id] = entry{}
			if id > 16 {
				delete(m, id-16)
			}
		}
	})
}
