package realms

import (
	"math/rand/v2"
	"slices"
	"testing"
)

// The list holds exactly the open sessions. A session missing from it would keep permissions that a reload has revoked.
func TestSessionListHoldsTheSessionsThatHaveNotLeft(t *testing.T) {
	t.Parallel()
	random := rand.New(rand.NewPCG(1, 1))
	var list sessionList
	var want []*handler // ordered from newest to oldest
	for step := range 2000 {
		if len(want) == 0 || random.IntN(2) == 0 {
			want = slices.Insert(want, 0, &handler{})
			list.add(want[0])
		} else {
			at := random.IntN(len(want))
			list.remove(want[at])
			want = slices.Delete(want, at, at+1)
		}
		if got := list.handlers(); !slices.Equal(got, want) || list.count != len(want) {
			t.Fatalf("after step %d, the list counts %d sessions and holds %v, want %v", step, list.count, got, want)
		}
	}
}
