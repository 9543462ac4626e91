package calls

import (
	"slices"
	"testing"
	"testing/synctest"

	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// releases is a callee that records the procedures of the calls that are released.
type releases struct {
	Callee
	ids []wamp.ID
}

func (*releases) Deliver(*Delivery) error        { return nil }
func (r *releases) Release(id wamp.ID, _ Caller) { r.ids = append(r.ids, id) }

// A paused owner delays thousands of calls. A router that looks at all of them for each mark never catches up.
func TestMarkWakesOnlyTheCallsThatLackIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const here, paused, other = 1, 2, 3
		x := &Router{self: &registry.Member{Hash: here}, table: &registry.Table{}, clock: newRefusing(0)}
		for _, hash := range []uint64{paused, other} {
			m := &registry.Member{Hash: hash}
			m.Connected.Store(true)
			x.table.Members.Store(hash, m)
		}
		callee := &releases{}
		deliver := func(number uint64, behind ...mark) {
			var encoded []byte
			for _, m := range behind {
				encoded = appendMark(encoded, m)
			}
			if err := x.marks.deliver(x, callee, &registry.Procedure{ID: wamp.ID(number)}, &Delivery{}, string(encoded), number); err != nil {
				t.Fatal(err)
			}
		}
		arrives := func(through, number uint64, want ...wamp.ID) {
			t.Helper()
			callee.ids = nil
			if x.marks.arrived(x, number, markKey{here, through}); !slices.Equal(callee.ids, want) {
				t.Errorf("mark %d releases %v, want %v", number, callee.ids, want)
			}
		}
		deliver(14, mark{true, paused, 9})
		x.marks.delayed[markKey{here, paused}][0].marks = "" // so it is released as soon as it is looked at
		deliver(13, mark{true, paused, 5})
		deliver(12, mark{true, other, 4}, mark{true, paused, 5})
		deliver(11, mark{true, other, 4})
		arrives(other, 4, 11)
		arrives(paused, 5, 12, 13)
		arrives(paused, 9, 14)
	})
}
