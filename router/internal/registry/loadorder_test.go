package registry

import (
	"math/rand/v2"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func TestLoadOrderChoosesAsAComparisonOfAllCallees(t *testing.T) {
	declared := &Declaration{Invoke: RoundRobin, Selection: LeastBusy}
	members := []*Member{testMember(true, false), testMember(true, false), testMember(true, true), testMember(false, false)}
	for seed := range uint64(8) {
		random := rand.New(rand.NewPCG(seed, 0))
		v := NoCallees
		loads := map[uint64]Load{}
		loadOf := func(e *Entry) Load { return loads[e.Stamp] }
		join := func() {
			stamp := uint64(len(loads) + 1)
			loads[stamp] = Load{Limit: random.IntN(4) + int(seed%2)} // with an even seed, some callees have no limit
			added := &Entry{Stamp: stamp, Session: wamp.ID(stamp), Invoke: RoundRobin, Member: members[random.IntN(len(members))]}
			v = v.withChanges(added, nil, declared)
		}
		for range 3 * maxLinearLoadScan {
			join()
		}
		var order LoadOrder
		var cursor uint64
		for step := range 2000 {
			other := v.Entries[random.IntN(len(v.Entries))].Stamp
			load := loads[other]
			switch event := random.IntN(100); {
			case event == 0:
				join()
			case event < 10: // A queued call starts, which raises the load without a call of Choose.
				load.Open++
				loads[other] = load
			case event < 70 && load.Open > 0:
				load.Open--
				loads[other] = load
				order.Update(other, loadOf)
			}
			compared := Skip{Load: loadOf, Tried: []uint64{other}}
			ordered := Skip{Load: loadOf, Tried: []uint64{other}, Order: &order}
			want := v.Choose(cursor, &compared)
			got := v.Choose(cursor, &ordered)
			if got != want || want == nil && ordered.Full != compared.Full {
				t.Fatalf("seed %d, step %d: chose %+v (full: %v), want %+v (full: %v)", seed, step, got, ordered.Full, want, compared.Full)
			}
			if got != nil {
				cursor = got.Stamp
				load = loads[cursor]
				load.Open++
				loads[cursor] = load
			}
		}
	}
}
