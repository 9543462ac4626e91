package session

import (
	"testing"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Each set of refusals among ten invocations is tried, with each distance at which earlier invocations end.
func TestSkippedIDsAreConsecutiveForTheClient(t *testing.T) {
	const last wamp.ID = 10
	for refused := range 1 << last {
		for distance := range last {
			var skipped skippedIDs
			var delivered []wamp.ID
			var oldest wamp.ID
			for id := wamp.ID(1); id <= last; id++ {
				if refused>>(id-1)&1 == 0 {
					delivered = append(delivered, id)
					continue
				}
				oldest = id - min(id, distance)
				skipped.add(id, oldest)
			}
			for i, id := range delivered {
				seen := wamp.ID(i + 1)
				right := skipped.toDealer(seen) < oldest
				if id >= oldest {
					right = skipped.toClient(id) == seen && skipped.toDealer(seen) == id
				}
				if !right || len(skipped.recent) > int(distance)+1 {
					t.Fatalf("refusals %b, distance %d: %+v is wrong for id %d", refused, distance, skipped, id)
				}
			}
		}
	}
}
