package oracle

import (
	"math/rand/v2"
	"slices"
	"time"
)

// maxCopies limits how many calls of a plan are copied as addressed calls.
const maxCopies = 40

// addAddressed adds calls that name their callee. Some are copies of the plan's calls. The rest go to a new procedure
// and are mixed with ordinary calls, whose round-robin order they must not disturb.
func (p *plan) addAddressed() {
	g := &generator{plan: p, rng: rand.New(rand.NewPCG(p.seed, 3))}
	copies := 0
	for _, i := range g.rng.Perm(len(p.jobs)) {
		j := *p.jobs[i]
		if j.caller == nil || j.caller.floods || !j.procedure.shared() || !g.oneIn(3) || copies == maxCopies {
			continue
		}
		j.number = len(p.jobs)
		j.nested = nil
		j.addressee = pick(g, j.procedure.callees...)
		p.jobs = append(p.jobs, &j)
		copies++
	}

	workers := []*program{g.program(), g.program(), g.program()}
	pool := &procedure{uri: "app.addressed", invoke: "roundrobin", callees: workers, idempotent: g.oneIn(2)}
	p.procedures = append(p.procedures, pool)
	for _, worker := range workers {
		worker.offers = []offer{{procedure: pool}}
	}
	for range 40 {
		j := g.job(pick(g, workers...), pool, g.between(0, 2000*ms), pick(g, 0, 20*ms))
		j.addressee = pick(g, nil, nil, workers[0], pick(g, workers...))
	}
}

// addresseeOf returns the session that a job's call addresses: the latest session of the addressed program, which may have
// ended. It returns nil if that program has had no session.
func (s *session) addresseeOf(j *job) *session {
	for _, other := range slices.Backward(s.run.sessions) {
		if other.program == j.addressee {
			return other
		}
	}
	return nil
}

// addresseeLeaves reports whether a drain or another fault may have made the addressed callee unavailable during the
// call.
func (r *run) addresseeLeaves(c *call) bool {
	return c.named != nil && (r.draining(c.named, c.life) || r.broken(c.life))
}

// checkIdleAddressee checks that an addressed call does not wait while its callee has room.
func (r *run) checkIdleAddressee(c *call, lately span) {
	if c.life.from > lately.from || r.delayed(lately, c.from, c.named) || r.draining(c.named, lately) || r.draining(c.from, lately) {
		return
	}
	var left time.Duration
	for _, reg := range r.registrations[c.procedure] {
		if reg.callee != c.named {
			continue
		}
		left = reg.life.to
		if left == forever && reg.roomSince <= lately.from {
			r.failf("idle", "at %v %v has had room since %v for %v", r.now(), reg.callee, reg.roomSince, c)
		}
	}
	if left < lately.from && !c.named.unconfirmed[c.procedure] {
		r.failf("idle", "at %v a call waits for %v, which is no longer registered: %v", r.now(), c.named, c)
	}
}
