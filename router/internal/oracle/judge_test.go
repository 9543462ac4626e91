package oracle

import (
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// judge checks the history of a run.
func (r *run) judge() {
	for _, c := range r.calls {
		r.checkOutcome(c)
		r.checkPromptness(c)
		r.checkInvocations(c)
	}
	for _, s := range r.sessions {
		for _, ping := range s.pings {
			if !s.floods && r.late(ping.from, min(ping.to, s.life.to), s) {
				r.failf("ping", "the ping of %v at %v is answered at %v", s, ping.from, ping.to)
			}
		}
	}
	r.checkOrder()
	r.checkSelection()
	r.checkTraffic()
}

// late reports whether an effect took longer than slack, not counting faults and stalls of the sessions.
func (r *run) late(cause, effect time.Duration, sessions ...*session) bool {
	for ; cause+slack < min(effect, r.now()); cause += slack {
		if !r.delayed(span{cause, cause + slack}, sessions...) {
			return true
		}
	}
	return false
}

// checkOutcome checks that a call is answered, and that an error has a cause.
func (r *run) checkOutcome(c *call) {
	explained, rule := false, c.outcome
	switch c.outcome {
	case "":
		killed := r.during(span{c.life.from, c.ended()}, kill)
		crossed := r.sentAway(c) && (c.from.floods || !r.late(c.life.from, c.from.life.to, c.from))
		explained, rule = !c.from.open() && (c.from.left || c.from.expired || killed || crossed || r.missedGoodbye(c)), "unanswered"
	case succeeded, failed:
		explained = slices.ContainsFunc(c.invocations, func(inv *invocation) bool { return inv.answer == c.outcome })
	case wamp.ErrTimeout:
		explained = c.life.to-c.life.from >= c.deadline()
	case wamp.ErrCanceled:
		resent := c.procedure.idempotent && c.pieces == 0 && c.results == 0
		explained = c.canceled != forever || r.mayBeLost(c) && (!resent || r.withoutCallee(c) > resendWait || r.declinedByAll(c))
	case wamp.ErrNoSuchProcedure:
		explained = r.withoutCallee(c) > c.procedure.hold
	case wamp.ErrUnavailable:
		explained = r.sentAway(c) || c.wasDeclined() && c.canceled != forever && c.mode == "kill" // the answer of its callee
	case wamp.ErrNoAvailableCallee:
		explained = r.declinedByAll(c)
	}
	if !explained {
		r.failf(rule, "%v", c)
	}
}

// declinedByAll reports whether each callee that may get a call has declined it.
func (r *run) declinedByAll(c *call) bool {
	return c.wasDeclined() && (c.procedure.failover || !r.hasOtherCallee(c))
}

// hasOtherCallee reports whether a callee that never got a call could be reached when the call ended.
func (r *run) hasOtherCallee(c *call) bool {
	when := around(c.life.to, slack)
	return !r.delayed(when, c.from) && slices.ContainsFunc(r.registrations[c.procedure], func(reg *registration) bool {
		return r.reaches(c, reg, when) && !slices.ContainsFunc(c.invocations, func(inv *invocation) bool { return inv.registration == reg })
	})
}

// sentAway reports whether a call was not executed because a drain was about to end its session.
func (r *run) sentAway(c *call) bool {
	when := span{c.life.from, c.from.life.to}
	return len(c.invocations) == 0 && !c.from.open() && (r.draining(c.from, when) || c.from.stalls.has(c.life.from)) &&
		(c.from.floods || !r.late(c.life.from+drainPause, c.from.life.to, c.from))
}

// missedGoodbye reports whether the caller did not read for a second of a drain, and its connection was
// closed meanwhile.
func (r *run) missedGoodbye(c *call) bool {
	s := c.from
	return slices.ContainsFunc(r.outages, func(o *outage) bool {
		unread := min(s.stalls.to, o.to+slack) - max(s.stalls.from, o.from)
		return o.kind == drain && o.replica == s.at && unread >= time.Second && around(s.stalls.to, slack).has(s.life.to)
	})
}

// mayBeLost reports whether a call was at a callee, or on its way there, when the callee or a link was lost.
func (r *run) mayBeLost(c *call) bool {
	for _, inv := range c.invocations {
		s := inv.callee
		if (s.left || s.expired) && s.life.to <= c.life.to+slack || r.broken(span{min(inv.life.from, c.life.to), c.life.to}) {
			return true
		}
	}
	for _, reg := range r.registrations[c.procedure] {
		if s := reg.callee; (s.left || s.expired) && r.mayBeSent(c, around(s.life.to, slack)) {
			return true
		}
	}
	return slices.ContainsFunc(r.outages, func(o *outage) bool { return o.kind != drain && r.mayBeSent(c, o.widen(slack)) })
}

// mayBeSent reports whether a call may have been sent to a callee within a span. A call that waits is
// sent only when a callee gets room.
func (r *run) mayBeSent(c *call, when span) bool {
	p := c.procedure
	return c.life.overlaps(when) && (when.has(c.life.from) || r.calleeStalled(p, when) || c.from.floods || c.from.stalls.overlaps(when) ||
		slices.ContainsFunc(r.registrations[p], func(reg *registration) bool {
			return when.has(reg.life.from) || when.has(reg.life.to) && reg.life.to != reg.callee.life.to
		}) ||
		slices.ContainsFunc(r.invocations, func(inv *invocation) bool {
			return inv.procedure == p && (when.has(inv.life.to) && inv.life.to != inv.callee.life.to || inv.call.outcome == wamp.ErrTimeout && when.has(inv.call.life.to))
		}))
}

// reaches reports whether the replica of a caller could reach a callee during all of a span.
func (r *run) reaches(c *call, reg *registration, when span) bool {
	s := reg.callee
	unaware := s.stalls.overlaps(when) && s.life.to < s.stalls.to+slack
	return reg.life.from < when.from && reg.life.to > when.to && !unaware && (s.at == c.from.at || !r.during(when, pause, split))
}

// withoutCallee returns how long the procedure of a call may have had no reachable callee.
func (r *run) withoutCallee(c *call) (without time.Duration) {
	const step = 10 * ms
	for t := c.life.from; t < c.life.to+step; t += step {
		when := around(t, 3*step)
		if !slices.ContainsFunc(r.registrations[c.procedure], func(reg *registration) bool { return r.reaches(c, reg, when) }) {
			without += step
		}
	}
	return without
}

// checkPromptness checks that nothing holds up a timeout, a CANCEL or an answer.
func (r *run) checkPromptness(c *call) {
	involved := []*session{c.from}
	for _, reg := range r.registrations[c.procedure] {
		involved = append(involved, reg.callee)
	}
	if n := len(c.invocations); n > 0 {
		if inv := c.invocations[n-1]; inv.answer != "" && c.outcome == inv.answer && r.late(inv.life.to, c.ended(), c.from) {
			r.failf("slow answer", "%v", c)
		}
	}
	if c.from.floods {
		return
	}
	if r.late(c.canceled, c.ended(), involved...) {
		r.failf("slow cancel", "%v", c)
	}
	sending := around(c.life.from, 0)
	if c.stream+c.pieces == 0 && !r.delayed(sending, c.from) && r.late(c.life.from+c.deadline(), c.ended(), c.from) {
		r.failf("slow timeout", "%v", c)
	}
}

// checkInvocations checks that a call is executed once, and not after its caller has stopped waiting.
func (r *run) checkInvocations(c *call) {
	for i, inv := range c.invocations {
		lost := inv.callee.left || inv.callee.expired || r.broken(c.life)
		if i < len(c.invocations)-1 && inv.answer != declined && (!c.procedure.idempotent || !lost) {
			r.failf("twice", "%v", c)
		}
		skipped := c.mode == "skip" && c.canceled != forever
		if !skipped && r.late(c.ended(), inv.life.to, inv.callee) {
			r.failf("no interrupt", "%v", c)
		}
	}
}

// checkOrder checks that the calls of a caller to a procedure arrive at each callee in order.
func (r *run) checkOrder() {
	type pair struct {
		from *session
		to   *registration
		key  string // a key that waits holds up no other
	}
	latest := map[pair]*call{}
	for _, inv := range r.invocations {
		c, between := inv.call, pair{inv.call.from, inv.registration, inv.call.key}
		later := latest[between]
		switch {
		case later == nil || later.id <= c.id:
			latest[between] = c
		case c.procedure.idempotent && r.mayBeLost(c), c.wasDeclined() && inv != c.invocations[0]: // it is sent again
		case c.procedure.shared() && len(c.procedure.callees) > 1 && r.crossed(c, later):
		case !r.during(span{c.life.from, inv.life.from}, pause, split):
			r.failf("order", "%v; arrived behind %v", c, later)
		}
	}
}

// crossed reports whether a later call was sent to one callee while another may have been returning the
// earlier one: at its concurrency, because it left, or after a second without reading.
func (r *run) crossed(earlier, later *call) bool {
	p, waited := earlier.procedure, span{earlier.life.from, earlier.invocations[0].life.from}
	leaves := slices.ContainsFunc(r.registrations[p], func(reg *registration) bool {
		return waited.widen(transit).has(reg.life.to) || r.draining(reg.callee, waited)
	})
	if p.concurrency == 0 && !leaves && waited.to-waited.from < time.Second {
		return false
	}
	return r.cluster.Size() > 1 && later.life.from-earlier.life.from < transit &&
		!r.late(later.life.from, later.invocations[0].life.from, later.invocations[0].callee)
}

// checkSelection checks first, last, keys and rotations while the callees do not change.
func (r *run) checkSelection() {
	for _, p := range r.procedures {
		callees := r.registrations[p]
		if len(r.outages) > 0 || !p.stable() || r.ejected[p] {
			continue
		}
		homes, turns := map[string]*registration{}, make([]int, len(callees))
		exact := p.invoke == "roundrobin" && !p.localRotation && p.concurrency == 0 && (p.selection == "" || p.selection == "Key")
		for _, c := range r.calls {
			if c.procedure != p {
				continue
			}
			if len(c.invocations) == 0 || c.size > 10_000 || c.declines > 0 {
				exact = false // it may have used a turn, or passed over a full connection
			}
			for _, inv := range c.invocations[:min(1, len(c.invocations))] {
				at := slices.Index(callees, inv.registration)
				if p.invoke == "first" && at != 0 || p.invoke == "last" && at != len(callees)-1 {
					r.failf("policy", "%v", c)
				}
				if home := homes[c.key]; c.key == "" {
					turns[at]++
				} else if home != nil && home != inv.registration && (p.concurrency == 0 || p.keyWaits) {
					r.failf("key", "the key was at %v: %v", home.callee, c)
				}
				homes[c.key] = inv.registration
			}
		}
		if exact && !r.calleeStalled(p, span{0, forever}) && slices.Max(turns)-slices.Min(turns) > 1 {
			r.failf("rotation", "the callees of %s got %v calls without a key", p.uri, turns)
		}
	}
}

// checkTraffic checks that payloads are not sent again and again. One may pass an owner, be refused
// once, and be lost in a fault.
func (r *run) checkTraffic() {
	const idlePerSecond = 30_000
	if sent, most := r.cluster.LinkBytes(), (4+len(r.outages))*r.payloadBytes+int(r.now().Seconds()+2)*idlePerSecond; sent > most {
		r.failf("traffic", "the replicas exchanged %d bytes for %d bytes of messages in %v", sent, r.payloadBytes, r.now())
	}
}
