package oracle

import (
	"cmp"
	"math/rand/v2"
	"slices"

	"github.com/wamp-operator/wamp-operator/internal/testing/judge"
)

// addQueues sets spec.queue on some procedures.
func (p *plan) addQueues() {
	g := &generator{rng: rand.New(rand.NewPCG(p.seed, 2))}
	for _, procedure := range p.procedures {
		if g.oneIn(3) {
			procedure.fairBy = pick(g, "Session", "Session", "AuthID")
			procedure.queueTimeout = pick(g, 0, 0, ms, 400*ms)
			procedure.share = []string{"Calls", "Time"}[p.seed%2]
		}
	}
}

func (p *procedure) queueField() string {
	timeout := ""
	if p.queueTimeout > 0 {
		timeout = ", timeout: " + p.queueTimeout.String()
	}
	return "queue: {share: " + p.share + ", fairness: {by: " + p.fairBy + "}" + timeout + "}"
}

// mayBeRefused reports whether spec.queue bounds the wait of a call.
func (c *call) mayBeRefused() bool {
	p := c.procedure
	return p.fairBy != "" && p.concurrency > 0 && (p.queueTimeout > 0 || c.deadline() != forever)
}

// checkRefusal checks a call that spec.queue has refused. The judge treats the refusal as the call's timeout.
func (c *call) checkRefusal() {
	r := c.from.run
	waited := r.now() - c.life.from
	allowed := min(cmp.Or(c.procedure.queueTimeout, forever), c.deadline()/2)
	ran := slices.ContainsFunc(c.invocations, func(inv *invocation) bool { return inv.answer != judge.Declined })
	if !c.mayBeRefused() || ran || waited < allowed-ms {
		r.failf("queue", "refused without cause: %v", c)
	}
	c.record.Timeout = waited
}
