package oracle

import (
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

var (
	callGauges    = []string{"calls_in_flight", "calls_queued", "calls_held", "procedure_calls_in_flight", "procedure_calls_waiting"}
	sessionGauges = []string{"sessions", "connections", "callees", "procedures", "topics"}
)

// drainPause is how long a callee may get no calls before a drain ends its session.
const drainPause = 3 * time.Second

// observe checks the rules that concern the current state rather than the history.
func (r *run) observe(tick int, faultless bool) {
	r.do(func() {
		r.checkIdleCallees()
		if tick%5 == 0 {
			for _, s := range r.current {
				s.ping()
			}
		}
	})
	if tick%5 == 0 {
		r.checkEjections()
	}
	if faultless && tick == 14 {
		r.checkAccounting()
	}
}

func (c *call) waiting() bool { return c.ended() == forever && len(c.invocations) == 0 }

// checkIdleCallees checks that no call waits while a callee that may take it has room.
func (r *run) checkIdleCallees() {
	checked := map[*procedure]bool{}
	for _, c := range r.calls {
		p, lately := c.procedure, span{r.now() - 2*slack, r.now()}
		if c.waiting() && c.named != nil {
			r.checkIdleAddressee(c, lately)
			continue
		}
		if !c.waiting() || checked[p] || c.from.floods {
			continue
		}
		callees := slices.DeleteFunc(slices.Clone(r.registrations[p]), func(reg *registration) bool { return !reg.life.overlaps(lately) })
		draining := slices.ContainsFunc(callees, func(reg *registration) bool { return r.draining(reg.callee, lately) })
		if draining || r.draining(c.from, lately) {
			lately.from = r.now() - drainPause
		}
		if c.life.from > lately.from || r.delayed(lately, c.from) || r.calleeStalled(p, lately) || r.handsOver(p, lately) {
			continue
		}
		checked[p] = true
		idle := slices.DeleteFunc(slices.Clone(callees), func(reg *registration) bool {
			return reg.roomSince > lately.from || reg.life.to != forever || r.finishesLongCalls(reg, lately)
		})
		anyCallee := p.shared() && !p.keyWaits && !draining && (!p.outliers || r.healthy(p))
		if len(idle) > 0 && (anyCallee || len(idle) == len(callees)) {
			r.failf("idle", "at %v %v has had room since %v for %v", r.now(), idle[0].callee, idle[0].roomSince, c)
		}
	}
}

// handsOver reports whether a callee of a procedure with failover is finishing its calls, because it has unregistered or its
// router is stopping. The next callee becomes active only after that.
func (r *run) handsOver(p *procedure, when span) bool {
	return p.failover && slices.ContainsFunc(r.invocations, func(inv *invocation) bool {
		hasStandby := len(p.callees) > 1
		leaves := inv.registration.life.to <= when.to || hasStandby && r.draining(inv.callee, when)
		return inv.procedure == p && inv.life.overlaps(when) && leaves
	})
}

// finishesLongCalls reports whether a callee got a long call while its router was draining. Further calls may wait for its next
// session, since they would outlast the drain.
func (r *run) finishesLongCalls(reg *registration, when span) bool {
	return r.draining(reg.callee, when) && slices.ContainsFunc(r.invocations, func(inv *invocation) bool {
		return inv.registration == reg && r.draining(reg.callee, around(inv.life.from, 0)) &&
			inv.life.overlaps(when) && min(inv.life.to, r.now())-inv.life.from > drainPause/2
	})
}

// calleeStalled reports whether an INVOCATION may have been written and not read.
func (r *run) calleeStalled(p *procedure, when span) bool {
	return slices.ContainsFunc(p.callees, func(callee *program) bool { return callee.stalls.overlaps(when.widen(slack)) })
}

// healthy reports whether the callees of a procedure answer every call well within its declared timeout.
func (r *run) healthy(p *procedure) bool {
	always := span{0, forever}
	return !r.calleeStalled(p, always) && !r.during(always, pause, split) && !slices.ContainsFunc(r.jobs, func(j *job) bool {
		return j.procedure == p && (j.nested != nil || j.pieces > 0 || j.work > 500*ms)
	})
}

// checkEjections checks that no healthy callee is ejected. It reads the routers without the lock, since clients
// must go on while a router is slow to answer.
func (r *run) checkEjections() {
	for _, i := range r.cluster.Running() {
		for _, state := range r.cluster.Procedures(i) {
			if slices.ContainsFunc(state.Callees, func(c v1alpha1.RouterCalleeState) bool { return c.EjectedUntil != 0 }) {
				r.do(func() { r.noteEjection(r.procedureOf(state.URI)) })
			}
		}
	}
}

func (r *run) noteEjection(p *procedure) {
	if !r.ejected[p] && r.healthy(p) {
		r.failf("ejected", "at %v a healthy callee of %s is ejected", r.now(), p.uri)
	}
	r.ejected[p] = true
}

// checkAccounting checks that waiting calls are counted once, and stay within the memory limit.
func (r *run) checkAccounting() {
	began, counted := r.now(), map[*procedure]int{}
	for i := range r.cluster.Size() {
		metrics := r.scrape(i)
		for _, p := range r.procedures {
			counted[p] += int(metrics.Sum("procedure_calls_waiting", `"`+p.uri+`"`))
		}
		// Small allocations may exceed the limit by a quarter.
		if used := int64(metrics.Sum("client_memory_bytes")); r.memory > 0 && used > r.memory*5/4 {
			r.do(func() { r.failf("memory", "replica %d keeps %d bytes with a limit of %d", i, used, r.memory) })
		}
	}
	when := span{began, r.now()}.widen(transit)
	time.Sleep(transit)
	r.do(func() {
		for p, n := range counted {
			if least, most := r.waitingCalls(p, when); n < least || n > most {
				r.failf("counted", "at %v procedure_calls_waiting of %s is %d, want %d to %d", began, p.uri, n, least, most)
			}
		}
	})
}

// waitingCalls returns how many calls waited in a router during all of a span, and during any of it.
func (r *run) waitingCalls(p *procedure, when span) (least, most int) {
	for _, c := range r.calls {
		if c.procedure != p {
			continue
		}
		waited := span{c.life.from, c.ended()}
		if len(c.invocations) > 0 && c.declines == 0 && (!p.idempotent || p.stable()) {
			waited.to = c.invocations[0].life.from
		}
		if waited.overlaps(when) {
			most++
		}
		if c.waiting() && r.authorizedBy(c) < when.from && !c.from.floods && !r.delayed(when, c.from) && !r.calleeStalled(p, when) {
			least++
		}
	}
	return least, most
}

// authorizedBy returns the latest time at which a call has passed the authorizer, which decides on a session's calls in turn.
func (r *run) authorizedBy(c *call) time.Duration {
	if !r.has(slowAuthorizer) {
		return c.life.from
	}
	// Each decision also takes a round trip to the authorizer.
	decision := r.authorizerDelay + 5*ms
	at := time.Duration(0)
	for _, earlier := range r.calls[:c.id+1] {
		if earlier.from == c.from {
			at = max(at, earlier.life.from) + decision
		}
	}
	return at
}

// checkGauges checks that gauges return to 0.
func (r *run) checkGauges(names ...string) {
	for wait := slack; ; wait *= 3 {
		time.Sleep(wait)
		metrics := r.scrape(r.cluster.Running()...)
		at := slices.IndexFunc(names, func(name string) bool { return metrics.Sum(name) != 0 })
		if at < 0 {
			return
		}
		if wait > recovery {
			r.do(func() { r.failf("gauges", "%s stays at %v, want 0", names[at], metrics.Sum(names[at])) })
			return
		}
	}
}

// A router keeps the rotation of a procedure for a minute after its last callee has left, and counts that memory in
// client_memory_bytes.
const (
	savedRotationSize = 200 // bytes, not counting the URI
	savedRotationFor  = time.Minute + 2*time.Second
)

// checkMemoryReturned checks that routers without sessions keep no more than saved rotations, and nothing once
// these have expired.
func (r *run) checkMemoryReturned() {
	most := 0
	for _, p := range r.procedures {
		most += r.cluster.Size() * (savedRotationSize + len(p.uri))
	}
	used := int(r.scrape(r.cluster.Running()...).Sum("client_memory_bytes"))
	for wait := slack; used > most && wait <= 3*recovery; wait *= 3 {
		time.Sleep(wait)
		used = int(r.scrape(r.cluster.Running()...).Sum("client_memory_bytes"))
	}
	if used > most {
		r.do(func() {
			r.failf("gauges", "client_memory_bytes stays at %d, saved rotations take at most %d", used, most)
		})
		return
	}
	if used != 0 {
		time.Sleep(savedRotationFor)
		r.checkGauges("client_memory_bytes")
	}
}
