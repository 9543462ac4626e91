package simulation

import (
	"fmt"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/namehash"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// An owner grants no registration while its peers reach a member that it has no link to, as after a split, because it lacks that
// member's registrations. The wait is bounded.
func TestRegistrationWaitsBrieflyForARouterThatIsNotConnectedYet(t *testing.T) {
	t.Parallel()
	for name, met := range map[string]bool{
		"the registration is granted when the missing router connects":             true,
		"the registration is granted after a timeout if the router never connects": false,
	} {
		t.Run(name, func(t *testing.T) {
			s := newSimNet(1)
			a, b, c := s.start("a"), s.start("b"), s.start("c")
			s.run(s.now.Add(2 * time.Second))
			if !b.m.Peer(c.id).Linked || !a.m.Peer(b.id).Reaches[c.id] {
				t.Fatal("b has no link to c, or a does not know of that link; the test needs both")
			}
			k := registry.RecordKey{Realm: "realm1", Session: 7}
			for i := 0; k.URI == ""; i++ {
				uri := fmt.Sprintf("com.example.p%d", i)
				if a.m.Table.Slots[registry.SlotOf(namehash.RegistrationID("realm1", wamp.Exact, uri))].Active.Load() != 0 {
					k.URI = uri
				}
			}
			a.step(func(m *control.Machine) { m.LinkDown(c.id) })
			a.step(func(m *control.Machine) { registerCallee(m, k, registry.RoundRobin, &echo{}, func(wamp.ID, error) {}) })
			s.run(s.now.Add(control.MergeWait / 2))
			if a.listsCallee(k.URI, k.Session) {
				t.Fatal("the owner granted the registration without the list of c, want it to wait")
			}
			if met {
				a.step(func(m *control.Machine) { m.LinkUp(c.id, "c") })
				if !a.m.Merging() {
					t.Error("Merging = false before the list of c has arrived, want true")
				}
				s.run(s.now.Add(2 * control.AskRetry))
			} else {
				s.run(s.now.Add(control.MergeWait))
			}
			if !a.listsCallee(k.URI, k.Session) {
				t.Error("the registration is missing after the wait, want it granted")
			}
		})
	}
}
