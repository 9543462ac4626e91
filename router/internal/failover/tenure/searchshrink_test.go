package tenure

import (
	"math/rand/v2"
	"slices"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// shrink removes one router after the other, until only the first is left. Each router learns the sizes at different times, may skip
// some, and need not have noticed that any link is broken.
func (w *testCluster) shrink(m stepWeights, random *rand.Rand) {
	const maxSteps = 40
	if random.IntN(2) == 0 { // in half of the runs, routers act as if frozen: they neither notice broken links nor reconnect
		m.notice = 0
		m.connect = 0
	}
	for _, n := range w.nodes {
		n.table = &registry.Table{}
		n.table.Quorum.Store(int64(len(w.nodes)))
	}
	for len(w.nodes) > 1 {
		w.removeLast()
		for range 2 * len(w.nodes) {
			w.learnSize(w.nodes[random.IntN(len(w.nodes))])
			for range random.IntN(maxSteps) {
				w.step(m, random)
			}
		}
	}
}

// removeLast removes the last router, and waits until the leases that it knew have expired, since P8 does not cover their loss.
func (w *testCluster) removeLast() {
	last := w.nodes[len(w.nodes)-1]
	w.addTraceLine("r%d is removed", last.index)
	w.crashedAt = w.now
	w.nodes = w.nodes[:last.index]
	w.removed = append(w.removed, last)
	w.candidates = slices.DeleteFunc(w.candidates, func(c *candidate) bool { return c.node == last })
	for _, n := range w.nodes {
		w.cut(n, last)
	}
	w.advanceTime(honoredLease)
}

func (w *testCluster) learnSize(n *node) {
	w.addTraceLine("r%d learns that there are %d routers", n.index, len(w.nodes))
	n.table.Quorum.Store(int64(len(w.nodes)))
	w.judge() // check before the ledger is updated too, since calls are routed meanwhile
	n.UpdateElectorates()
	w.judge()
}
