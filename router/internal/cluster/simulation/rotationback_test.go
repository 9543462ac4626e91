package simulation

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// recordingCallee is a callee that appends its name to a shared list for each call.
type recordingCallee struct {
	plainCallee
	name string
	got  *[]string
}

func (recordingCallee) WaitRoom(context.Context) error { return nil }

func (c recordingCallee) Deliver(d *calls.Delivery) error {
	*c.got = append(*c.got, c.name)
	d.Caller.Answer(&calls.Answer{})
	return nil
}

// Only the owner knows the turns that went to its own callees. When it returns after being declared dead, the rotation continues after
// those turns, unless another owner has dealt turns meanwhile.
func TestRoundRobinContinuesInOrderWhenARouterReturnsAfterBeingDeclaredDead(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		meanwhile int // the number of calls that another owner routes while the first owner is considered dead
		want      []string
	}{
		{0, []string{"1 at b", "2 at a", "3 at a", "1 at b"}},
		{1, []string{"1 at b", "2 at a", "1 at b", "2 at a", "3 at a"}},
	} {
		for _, quorum := range []int{0, 3} {
			s := newSimNet(1)
			s.quorum = quorum
			a, b := s.start("a"), s.start("b")
			s.start("c")
			s.run(s.now.Add(4 * time.Second))
			k := registry.RecordKey{Realm: "realm1"}
			for i := 0; k.URI == "" || a.calls.OwnedEpoch(&a.m.Table.Slots[registry.SlotOf(k.Registration())]) == 0; i++ {
				k.URI = fmt.Sprintf("com.example.rotate%d", i)
			}
			var got []string
			for i, n := range []*simNode{b, a, a} {
				k.Session = wamp.ID(i + 1)
				callee := recordingCallee{name: fmt.Sprintf("%d at %s", i+1, n.replica), got: &got}
				n.step(func(m *control.Machine) { registerCallee(m, k, registry.RoundRobin, callee, func(wamp.ID, error) {}) })
				s.run(s.now.Add(100 * time.Millisecond))
			}
			answers, failures := 0, 0
			call := func(n *simNode) {
				if w := n.realm.Call(&calls.Call{URI: k.URI, Caller: countedCaller{answers: &answers, failures: &failures}}); w != nil {
					t.Fatalf("quorum %d: Call blocks its caller, want it to return at once", quorum)
				}
				s.run(s.now.Add(100 * time.Millisecond))
			}
			before := s.ownership // excludes the ownership changes of the startup
			call(a)
			call(a)
			a.keepBusy(4*time.Second, busyWithoutHeartbeats)
			s.run(s.now.Add(3 * time.Second))
			if s.ownership == before {
				t.Fatalf("quorum %d: no slot changed its owner, want the silent owner replaced", quorum)
			}
			for range c.meanwhile {
				call(b)
			}
			s.run(s.now.Add(5 * time.Second))
			call(a)
			call(a)
			if !slices.Equal(got, c.want) {
				t.Errorf("quorum %d, %d calls meanwhile: turns went to %q, want %q", quorum, c.meanwhile, got, c.want)
			}
		}
	}
}
