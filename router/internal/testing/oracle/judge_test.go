package oracle

import (
	"slices"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/judge"
	"github.com/wamp-operator/wamp-operator/internal/testing/judge/history"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// judge checks the recorded history of a run against the guarantees.
func (r *run) judge() {
	for _, c := range r.calls {
		r.rules.CheckCall(c.record, r.now())
	}
	for _, s := range r.sessions {
		for _, ping := range s.pings {
			if !s.floods && r.late(ping.from, min(ping.to, s.life.to), s) {
				r.failf("ping", "the ping of %v at %v was answered too late, at %v", s, ping.from, ping.to)
			}
		}
	}
	for _, p := range r.procedures {
		r.checkRotation(p)
	}
	r.checkReaders()
	r.checkTraffic()
}

// newJudge returns the judge of the run, with the exceptions that follow from its faults and its plan.
func (r *run) newJudge() *judge.Judge {
	exceptions := judge.Exceptions{
		Unreachable: func(c *judge.Call, reg *judge.Registration, during judge.Span) bool {
			return r.unreachable(callOf(c), reg.Of.(*registration), spanOf(during))
		},
		Avoided:        func(inv *judge.Invocation, _ *judge.Registration) bool { return !r.steady(callOf(inv.Call).procedure) },
		CalleesChanged: func(p *judge.Procedure, _ judge.Span) bool { return !r.steady(r.procedureOf(p.URI)) },
		Delayed: func(during judge.Span, records ...*judge.Session) bool {
			var sessions []*session
			for _, s := range records {
				sessions = append(sessions, s.Of.(*session))
			}
			return r.delayed(spanOf(during), sessions...)
		},
		Throttled:  func(c *judge.Call) bool { return callOf(c).from.floods },
		CallerLost: func(c *judge.Call) bool { return r.callerLost(callOf(c)) },
		CallLost:   func(c *judge.Call) bool { return r.mayBeLost(callOf(c)) },
		InvocationLost: func(inv *judge.Invocation) bool {
			callee := inv.Registration.Callee.Of.(*session)
			return callee.left || callee.expired || r.broken(callOf(inv.Call).life)
		},
		GivenUp: func(c *judge.Call) bool { return r.answeredInMinority(callOf(c)) },
		Refused: func(c *judge.Call) bool {
			return r.unexecutedInDrain(callOf(c)) || r.refusedForMemory(callOf(c)) || r.answeredInMinority(callOf(c))
		},
		NoRoute:    func(c *judge.Call) bool { return r.addresseeLeaves(callOf(c)) },
		Redirected: func(inv *judge.Invocation, later *judge.Call) bool { return r.crossed(callOf(inv.Call), callOf(later)) },
		OrderGivenUp: func(inv *judge.Invocation, later *judge.Call) bool {
			onOnePath := r.hasOnePath(callOf(inv.Call).procedure) && r.hasOnePath(callOf(later).procedure)
			return !onOnePath && r.during(span{inv.Call.Life.From, inv.Life.From}, pause, split)
		},
		Waited: func(inv *judge.Invocation, later *judge.Call) bool {
			return r.mayStillWait(callOf(inv.Call), callOf(later)) && !r.overtakenAfterOutage(callOf(inv.Call))
		},
	}
	return &judge.Judge{
		Exceptions: exceptions, Slack: slack, Transit: transit,
		Report: func(v judge.Violation) { r.failf(v.Rule, "%s: %s", v.Promise, v.Text) },
	}
}

func callOf(c *judge.Call) *call { return c.Of.(*call) }

func spanOf(s judge.Span) span { return span{s.From, s.To} }

func (p *plan) procedureOf(uri string) *procedure {
	return p.procedures[slices.IndexFunc(p.procedures, func(p *procedure) bool { return p.uri == uri })]
}

// recordOf returns the judge's record of a procedure.
func (r *run) recordOf(p *procedure) *judge.Procedure {
	if r.records[p] == nil {
		r.records[p] = &judge.Procedure{
			URI: p.uri, Invoke: p.invoke, Hold: p.hold, Idempotent: p.idempotent, Failover: p.failover,
			ByKey: p.selection == "Key", KeyWaits: p.keyWaits,
		}
	}
	return r.records[p]
}

// late reports whether an effect took longer than slack, not counting faults and stalls of a session.
func (r *run) late(cause, effect time.Duration, s *session) bool {
	return r.rules.Late(cause, effect, r.now(), &s.record)
}

// callerLost reports whether the session of a caller ended in a way that leaves a call without an answer.
func (r *run) callerLost(c *call) bool {
	killed := r.during(span{c.life.from, c.ended()}, kill)
	crossed := r.unexecutedInDrain(c) && (c.from.floods || !r.late(c.life.from, c.from.life.to, c.from))
	return !c.from.open() && (c.from.left || c.from.expired || killed || crossed || r.missedGoodbye(c))
}

// unreachable reports whether the caller's replica may have been unable to reach a callee at some time in a span.
func (r *run) unreachable(c *call, reg *registration, when span) bool {
	s := reg.callee
	unaware := s.stalls.overlaps(when) && s.life.to < s.stalls.to+slack
	// The other routers may notice that the callee's router was killed before the callee does.
	killed := slices.ContainsFunc(r.outages, func(o *outage) bool {
		return o.kind == kill && o.replica == s.at && s.life.from <= o.from && o.from <= when.to
	})
	return unaware || killed || s.at != c.from.at && r.during(when, pause, split)
}

// steady reports whether the routers chose from the same callees of a procedure during the whole run.
func (r *run) steady(p *procedure) bool {
	return len(r.outages) == 0 && p.stable() && !r.ejected[p]
}

// fillsConnections reports whether the workload can fill the connection of a callee that stalls, which is then skipped as busy.
func (r *run) fillsConnections() bool {
	return slices.ContainsFunc(r.calls, func(c *call) bool { return c.size > 20_000 || c.stream > 0 || c.from.floods })
}

// checkRotation checks that the calls without a key are spread evenly while the callees do not change.
func (r *run) checkRotation(p *procedure) {
	rotates := p.invoke == "roundrobin" && !p.localRotation && p.concurrency == 0 && (p.selection == "" || p.selection == "Key")
	if !rotates || !r.steady(p) || r.calleeStalled(p, span{0, forever}) && r.fillsConnections() {
		return
	}
	var ops []history.Op
	callees := r.registrations[p]
	for i, reg := range callees {
		id := int64(i + 1)
		ops = append(ops, history.Op{Kind: history.Register, Callee: id, Start: -2, End: -1})
		if skipped, mayBe := reg.callee.record.MayBeSkipped(); mayBe {
			from, to := int64(skipped.From), int64(skipped.To)
			ops = append(ops, history.Op{Kind: history.Unregister, Callee: id, Start: from, End: from})
			ops = append(ops, history.Op{Kind: history.Register, Callee: id, Start: to, End: to})
		}
	}
	for _, c := range r.calls {
		switch {
		case c.procedure != p, c.named != nil: // These calls do not advance the rotation of p.
		case len(c.invocations) == 0 || c.size > 20_000 || c.declines > 0:
			return // The rotation cannot be checked: this call may have advanced it unobserved, or skipped a callee with a full connection.
		case c.key == "":
			inv := c.invocations[0]
			callee := slices.Index(callees, inv.registration) + 1
			ops = append(ops, history.Op{Kind: history.Call, Callee: int64(callee), Start: int64(c.life.from), End: int64(inv.life.from)})
		}
	}
	if difference, _ := judge.Spread(ops); difference > 1 {
		r.failf("rotation", "P2: one callee of %s got %d more calls without a key than another", p.uri, difference)
	}
}

// unexecutedInDrain reports whether a call was not executed because a drain was about to end its session.
func (r *run) unexecutedInDrain(c *call) bool {
	when := span{c.life.from, c.from.life.to}
	// A call may wait for busy or missing callees until the drain runs out of time. checkIdleCallees checks that none had room.
	queuedUntilTimeout := c.from.expired && (c.procedure.concurrency > 0 || r.heldWithoutCallee(c))
	return len(c.invocations) == 0 && !c.from.open() && (r.draining(c.from, when) || c.from.stalls.has(c.life.from)) &&
		(c.from.floods || queuedUntilTimeout || !r.late(c.life.from+drainPause, c.from.life.to, c.from))
}

// heldWithoutCallee reports whether a call ended within its procedure's hold, and no callee was registered all that time.
func (r *run) heldWithoutCallee(c *call) bool {
	stayed := func(reg *registration) bool { return reg.life.from <= c.life.from && reg.life.to >= c.ended() }
	return c.ended()-c.life.from <= c.procedure.hold+slack && !slices.ContainsFunc(r.registrations[c.procedure], stayed)
}

// refusedForMemory reports whether a busy callee's own call was refused while a flood had used up its router's memory, or its
// flow's share of that memory. Other callers wait for memory, but the router has to go on reading a callee's answers.
func (r *run) refusedForMemory(c *call) bool {
	usedUp := strings.Contains(c.message, "(limits.memory) is used up") || strings.Contains(c.message, "used up their share of the memory")
	if len(c.invocations) > 0 || !usedUp {
		return false
	}
	flooded := slices.ContainsFunc(r.calls, func(other *call) bool {
		return other.from.floods && other.from.at == c.from.at && other.life.overlaps(c.life)
	})
	busy := slices.ContainsFunc(r.invocations, func(inv *invocation) bool {
		return inv.callee == c.from && inv.life.overlaps(c.life.widen(transit))
	})
	return flooded && busy
}

// missedGoodbye reports whether the caller stopped reading for at least a second while its router was draining,
// and its connection was closed meanwhile.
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
	for _, s := range r.calleesOf(c.procedure) {
		end := around(s.life.to, slack)
		// A waiting call is also sent to a new callee that leaves before it has read REGISTERED.
		wasNew := s.unconfirmed[c.procedure] && c.life.overlaps(end)
		if (s.left || s.expired) && (wasNew || r.mayBeSent(c, end) || r.leftBehindUnregister(s, c)) {
			return true
		}
	}
	return slices.ContainsFunc(r.outages, func(o *outage) bool {
		when := o.widen(slack)
		return o.kind != drain && (r.mayBeSent(c, when) || r.lostLastCallee(c, when))
	})
}

// leftBehindUnregister reports whether a callee sent GOODBYE while its UNREGISTER of c's procedure had no answer, and its router may
// have handled both only after c was sent. UNREGISTER waits up to a second for the session's own calls of the procedure, and those
// may wait for a killed router to be replaced.
func (r *run) leftBehindUnregister(s *session, c *call) bool {
	if s.crashes || !r.awaitsReplacement(around(s.life.to, 0)) {
		return false
	}
	for _, reg := range s.registrations {
		unanswered := reg.procedure == c.procedure && reg.life.to < s.life.to
		if unanswered && r.mayBeSent(c, span{s.life.to, reg.life.to + time.Second}) {
			return true
		}
	}
	return false
}

// lostLastCallee reports whether the last callee of a procedure left within a span, while a call waited for it. Like a new
// call, the waiting call then goes to the owner, which may know a callee that has just registered.
func (r *run) lostLastCallee(c *call, when span) bool {
	all := r.registrations[c.procedure]
	return len(c.invocations) == 0 && slices.ContainsFunc(all, func(left *registration) bool {
		end := around(left.life.to, transit)
		stays := func(other *registration) bool { return other.life.from < end.from && other.life.to > end.to }
		return when.has(left.life.to) && c.life.has(left.life.to) && !slices.ContainsFunc(all, stays)
	})
}

// calleesOf returns the sessions that have registered a procedure, including those that have not read REGISTERED.
func (r *run) calleesOf(p *procedure) (callees []*session) {
	for _, reg := range r.registrations[p] {
		callees = append(callees, reg.callee)
	}
	for _, s := range r.sessions {
		if s.unconfirmed[p] {
			callees = append(callees, s)
		}
	}
	return callees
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

// crossed reports whether a later call may overtake an earlier one, because the earlier call was being returned from
// another router. A call is returned if its callee is at its concurrency limit, has left, or does not read,
// or if its rotation has moved.
func (r *run) crossed(earlier, later *call) bool {
	p := earlier.procedure
	if r.newCalleeLeft(earlier, span{later.life.from, later.invocations[0].life.from}) || r.passedMovingRotation(earlier, later) {
		return true
	}
	if !p.shared() || len(p.callees) <= 1 {
		return false
	}
	waited := span{earlier.life.from, earlier.invocations[0].life.from}
	leaves := r.newCalleeLeft(earlier, waited) || slices.ContainsFunc(r.registrations[p], func(reg *registration) bool {
		return waited.widen(transit).has(reg.life.to) || r.draining(reg.callee, waited) || r.routerKilled(reg.callee, waited)
	})
	if r.cluster.Size() == 1 {
		return false
	}
	overtook := later.invocations[0].life.from
	sentOn := around(overtook, transit)
	// Calls that have waited for a killed router's rotation, or for their session's REGISTER, go on together, and may find their
	// first callee full. A call that is returned for that reason then waits until any callee has room.
	released := r.awaitsRotation(earlier, sentOn) || r.waitedForOwnRegister(earlier, sentOn)
	if p.concurrency > 0 && released && r.otherCalleeLackedRoom(earlier, sentOn) {
		return true
	}
	if r.late(later.life.from, overtook, later.invocations[0].callee) {
		// Both calls have waited, so they can have crossed only when the router sent them on.
		return waited.to-overtook < transit && r.calleeLeft(p, span{overtook, waited.to}.widen(transit))
	}
	if waited.to-waited.from >= time.Second && r.otherCalleeStalled(earlier) {
		return r.followedAtOnce(earlier)
	}
	return (p.concurrency > 0 || leaves) && later.life.from-earlier.life.from < transit
}

// otherCalleeLackedRoom reports whether a callee other than the final receiver of c may have been at its concurrency limit, stalled or
// leaving within a span. The receiver itself cannot cause a crossing, because its router also returns the calls behind a returned one.
func (r *run) otherCalleeLackedRoom(c *call, when span) bool {
	p := c.procedure
	return slices.ContainsFunc(r.registrations[p], func(reg *registration) bool {
		open := 0
		for _, inv := range r.invocations {
			if inv.registration == reg && inv.life.overlaps(when) {
				open++
			}
		}
		unavailable := reg.callee.stalls.overlaps(when.widen(slack)) || when.has(reg.life.to) || r.draining(reg.callee, when)
		return reg != c.invocations[0].registration && (open >= p.concurrency || unavailable)
	})
}

// waitedForOwnRegister reports whether c was sent behind a REGISTER of its session that a killed router delayed until the given span.
func (r *run) waitedForOwnRegister(c *call, until span) bool {
	return r.awaitsReplacement(until) && slices.ContainsFunc(r.registrations[c.procedure], func(reg *registration) bool {
		return reg.callee == c.from && reg.requested <= c.life.from && until.has(reg.life.from)
	})
}

// newCalleeLeft reports whether a callee to which c may have been sent left within a span, while it still waited for REGISTERED.
// Its router keeps calls until it has written REGISTERED, which takes a second after a router is lost, and then returns them.
func (r *run) newCalleeLeft(c *call, when span) bool {
	return slices.ContainsFunc(r.sessions, func(s *session) bool {
		return s.unconfirmed[c.procedure] && s.left && s.life.from <= c.life.from && when.has(s.life.to)
	})
}

// calleeLeft reports whether a registration of a procedure ended within a span.
func (r *run) calleeLeft(p *procedure, when span) bool {
	return slices.ContainsFunc(r.registrations[p], func(reg *registration) bool { return when.has(reg.life.to) })
}

// routerKilled reports whether the router of a session was killed within a span. A client that does not read notices the
// end of its session only later.
func (r *run) routerKilled(s *session, when span) bool {
	return slices.ContainsFunc(r.outages, func(o *outage) bool {
		return o.kind == kill && o.replica == s.at && when.has(o.from) && s.life.has(o.from)
	})
}

// otherCalleeStalled reports whether a call may first have been sent to a stalled callee other than its final receiver.
func (r *run) otherCalleeStalled(c *call) bool {
	sent := span{c.life.from, c.life.from + transit}.widen(slack)
	receiver := c.invocations[0].callee.program
	return slices.ContainsFunc(c.procedure.callees, func(o *program) bool { return o != receiver && o.stalls.overlaps(sent) })
}

// followedAtOnce reports whether the caller made another call of the procedure before the callee's router could have
// returned c. In that case, a call that is returned because of a full connection waits a second for its callee, and
// later calls to other callees may overtake it.
func (r *run) followedAtOnce(c *call) bool {
	return slices.ContainsFunc(r.calls[c.id+1:], func(next *call) bool {
		return next.from == c.from && next.procedure == c.procedure && next.life.from-c.life.from < transit
	})
}

// checkTraffic checks that payloads are not resent repeatedly between replicas. A payload may pass through an owner, be refused
// once, and be lost in a fault. If its last callee leaves while it waits, it goes to the owner and back once more.
func (r *run) checkTraffic() {
	const idlePerSecond = 30_000
	most := (4+len(r.outages))*r.payloadBytes + int(r.now().Seconds()+2)*idlePerSecond
	for _, c := range r.calls {
		if r.lostLastCallee(c, c.life) {
			most += 2 * (c.size + frameOverhead)
		}
	}
	if sent := r.cluster.LinkBytes(); sent > most {
		r.failf("traffic", "the replicas exchanged %d bytes for %d bytes of messages in %v, want at most %d", sent, r.payloadBytes, r.now(), most)
	}
}
