package oracle

import (
	"fmt"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Calls keep their order as far as P7 promises while a third router restarts, which moves rotations. Generated applications rarely
// have a call in flight at that moment, so this caller always has one on each path to its callee.
func TestCallsOnAllPathsWhileRotationsMove(t *testing.T) {
	for _, seed := range testrun.Seeds(t, 1, 2, 24) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			caller := &program{number: 0, replica: 0, format: wamp.MessagePack}
			callee := &program{number: 1, replica: 1, format: wamp.MessagePack}
			direct := &procedure{uri: "app.direct", invoke: "first", callees: []*program{callee}}
			pool := &procedure{uri: fmt.Sprint("app.pool", seed), invoke: "roundrobin", callees: []*program{callee}}
			if seed%2 == 0 {
				pool.invoke = "random"
				pool.selection = "LeastBusy"
			}
			callee.offers = []offer{{procedure: direct}, {procedure: pool}}
			g := &generator{plan: &plan{
				seed: seed, allSides: seed%3 == 0, programs: []*program{caller, callee}, procedures: []*procedure{direct, pool},
			}}
			for at := time.Duration(0); at < 2500*ms; at += 2 * ms {
				g.job(caller, pool, at, 0)
				g.job(caller, pool, at, 0).addressee = callee
				g.job(caller, direct, at, 0)
			}
			found := execute(t, g.plan, 3, []fault{{kind: drain, replica: 2, after: 100 * ms}}).report("faults")
			if found != "" {
				t.Errorf("guarantees were violated; %s\n%s%v", testrun.Replay(t, seed), found, g.plan)
			}
		})
	}
}
