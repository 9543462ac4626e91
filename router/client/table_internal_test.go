package client

import (
	"testing"

	"pgregory.net/rapid"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A table behaves like a map, also when old ids stay while many others are added and removed.
func TestTable(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var table table[int]
		model := map[wamp.ID]int{}
		last := wamp.ID(0)
		t.Repeat(map[string]func(*rapid.T){
			"put": func(t *rapid.T) {
				for range rapid.IntRange(1, 40).Draw(t, "n") {
					last++
					table.put(last, int(last))
					model[last] = int(last)
				}
			},
			"skip": func(t *rapid.T) { last += wamp.ID(rapid.IntRange(1, 100).Draw(t, "by")) },
			"take": func(t *rapid.T) {
				for id := range model {
					if rapid.Bool().Draw(t, "this") {
						if v, ok := table.take(id); !ok || v != int(id) {
							t.Fatalf("take(%d) did not return the stored value", id)
						}
						delete(model, id)
					}
				}
			},
			"empty": func(*rapid.T) {
				if all := table.takeAll(); len(all) != len(model) {
					t.Fatalf("takeAll() returned %d entries, want %d", len(all), len(model))
				}
				clear(model)
			},
			"": func(t *rapid.T) {
				if table.n != len(model) {
					t.Fatalf("table.n = %d, want %d", table.n, len(model))
				}
				for id := range last + 2 {
					v, ok := table.get(id)
					if want, there := model[id]; ok != there || v != want {
						t.Fatalf("get(%d) = %d, %v, want %d, %v", id, v, ok, want, there)
					}
				}
			},
		})
	})
}
