package cluster

import (
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A long step, such as that which loads a thousand services, costs no holder its majority. This test runs on the real clock,
// because virtual time stands still while goroutines wait for the lock of a step.
func TestHolderIsBackedDuringALongStep(t *testing.T) {
	t.Parallel()
	nodes := startNodes(t, 3)
	for _, n := range nodes {
		n.SetQuorum(3)
	}
	here := nodes[0]
	eventually(t, func() error { return unless(here.table.HasLease(time.Now()), "the router reaches the majority") })
	votes := func() (all []registry.Vote) {
		for _, m := range here.table.AllMembers() {
			if m != here.self {
				all = append(all, registry.Vote{Member: m, Links: m.LinkCount.Load()})
			}
		}
		return all
	}

	var registering sync.WaitGroup
	here.step(func(*control.Machine) {
		for i, n := range nodes[1:] { // the heartbeats of each other router wait behind its messages
			registering.Go(func() {
				_ = register(t, n.Realm("realm1"), fmt.Sprint("com.example.p", i), registry.First, wamp.ID(i+1), &echo{})
			})
		}
		eventually(t, func() error {
			now := time.Now()
			return unless(!here.table.HasLease(now) && here.table.Backed(votes(), now), "a holder is backed without confirmed heartbeats")
		})
	})
	registering.Wait()

	before := votes()
	nodes[1].shutdown()
	nodes[2].shutdown()
	eventually(t, func() error { return unless(!here.table.Backed(before, time.Now()), "the backing ends with the links") })
}
