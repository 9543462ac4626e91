package oracle

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// Steady callers keep their order through faults that last about as long as the routers' timeouts. Generated applications rarely
// have calls on several paths just then.
func TestSteadyCallersKeepTheirOrderThroughShortOutages(t *testing.T) {
	for _, seed := range testrun.Seeds(t, 4, 4, 60) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			p := generateSteadyCallers(seed)
			found := execute(t, p, 3, p.faults).report("faults")
			if found != "" {
				t.Errorf("guarantees were violated; %s\n%s%v", testrun.Replay(t, seed), found, p)
			}
		})
	}
}

// generateSteadyCallers returns an application with a caller at each replica. All call an elected procedure, two plain ones of the same
// callee, and the pools of a callee at another replica.
func generateSteadyCallers(seed uint64) *plan {
	g := &generator{plan: &plan{seed: seed}, rng: rand.New(rand.NewPCG(seed, 0))}
	instance, worker := g.program(), g.program()
	worker.replica = (instance.replica + 1 + g.rng.IntN(2)) % 3
	add := func(callee *program, p procedure) {
		p.uri = fmt.Sprintf("app.steady%dx%d", len(g.procedures), seed)
		p.callees = []*program{callee}
		callee.offers = append(callee.offers, offer{procedure: &p})
		g.procedures = append(g.procedures, &p)
	}
	add(instance, procedure{invoke: "first", failover: true})
	for range 2 {
		add(instance, procedure{invoke: "first"})
		add(worker, procedure{invoke: "roundrobin"})
	}
	for replica := range 3 {
		caller := g.program()
		caller.replica = replica
		for at := time.Duration(0); at < 3000*ms; at += g.between(5*ms, 30*ms) {
			g.job(caller, pick(g, g.procedures...), at, 0)
		}
	}
	f := fault{kind: split, replica: instance.replica, after: g.between(200*ms, 500*ms), lasts: g.between(550*ms, 1000*ms)}
	switch seed % 4 {
	case 1:
		f.oneLink = true
		f.lasts = 2500 * ms
	case 2:
		f.kind = pause
		f.replica = g.rng.IntN(3)
	case 3:
		f.kind = kill
		f.replica = 3 - instance.replica - worker.replica
	}
	g.faults = []fault{f}
	return g.plan
}

// split cuts the replica of a fault off. Only routers in virtual time can lose one link alone.
func (r *run) split(f fault) {
	if !f.oneLink {
		r.cluster.Split(f.replica)
		return
	}
	c := r.cluster.(virtualCluster)
	c.Net.Split([]string{c.IP(f.replica)}, []string{c.IP((f.replica + 1) % 3)})
}
