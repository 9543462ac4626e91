package cluster

import (
	"fmt"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Counting callees must not allocate for each procedure: every metrics scrape does it, and a fleet can have a million procedures.
func TestCalleeCountsAllocateNothingForAProcedure(t *testing.T) {
	const procedures = 3000
	node := startNodes(t, 1)[0]
	realm := node.Realm("realm1")
	for i := range procedures {
		for session := range wamp.ID(1 + i%3) {
			if err := register(t, realm, fmt.Sprint("com.p", i), registry.RoundRobin, session+1, &echo{}); err != nil {
				t.Fatal(err)
			}
		}
	}
	var counted, callees int
	allocations := testing.AllocsPerRun(5, func() {
		counted = 0
		callees = 0
		for _, n := range node.CalleeCounts {
			counted++
			callees += n
		}
	})
	if counted != procedures || callees != 2*procedures || allocations > procedures/3 {
		t.Errorf("counted %d procedures and %d callees in %.0f allocations, want %d and %d in at most %d", counted, callees, allocations, procedures, 2*procedures, procedures/3)
	}
}

func TestCalleeCountsStopWithTheLoop(t *testing.T) {
	const procedures = 2*calleeCountBatchSize + 1
	node := startNodes(t, 1)[0]
	realm := node.Realm("realm1")
	for i := range procedures {
		if err := register(t, realm, fmt.Sprint("com.p", i), registry.First, 1, &echo{}); err != nil {
			t.Fatal(err)
		}
	}
	for _, wanted := range []int{1, calleeCountBatchSize, calleeCountBatchSize + 1, procedures} {
		yielded := 0
		node.CalleeCounts(func(string, int) bool {
			yielded++
			return yielded < wanted
		})
		if yielded != wanted {
			t.Errorf("%d procedures were yielded to a loop that ended after %d", yielded, wanted)
		}
	}
}
