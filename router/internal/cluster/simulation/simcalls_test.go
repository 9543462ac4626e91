package simulation

import (
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/judge"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/link"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/waiting"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// Package judge has the rules for calls. This file decides when their exceptions apply, and adds the checks that need the internal
// state of the routers. The checks run at the moment of the delivery or the answer.

const (
	// orphanCleanupTime is how long a callee may keep an invocation whose cancellation was lost. It covers two checks for orphaned
	// invocations.
	orphanCleanupTime = 2 * time.Second
	// maxTransitTime bounds the time that a change or a call needs between routers without faults.
	maxTransitTime = 50 * time.Millisecond
	// fairnessTolerance is by how much a call may be newer than one that it overtakes in the wait for a callee.
	fairnessTolerance = 150 * time.Millisecond
)

func (w *simCluster) newJudge() *judge.Judge {
	exceptions := judge.Exceptions{
		Unreachable: func(c *judge.Call, r *judge.Registration, during judge.Span) bool {
			callee := calleeOf(r)
			from := callOf(c).node
			return from != callee.node && !w.net.hasStableLink(from, callee.node, max(0, w.elapsed()-during.To)+disagreementWindow)
		},
		Avoided: func(inv *judge.Invocation, r *judge.Registration) bool {
			return w.maySkipCallee(invocationOf(inv), calleeOf(r))
		},
		CalleesChanged: func(p *judge.Procedure, during judge.Span) bool {
			return w.calleesChanged(p.URI, simEpoch.Add(during.From))
		},
		Apart: func(a, b *judge.Registration) bool { return w.mayBothBeSingle(calleeOf(a), calleeOf(b)) },
		Delayed: func(during judge.Span, _ ...*judge.Session) bool {
			return !w.faultFreeSince(simEpoch.Add(during.From - orphanCleanupTime))
		},
		CallerLost:     func(c *judge.Call) bool { return c.Caller.Ended != 0 },
		CallLost:       func(c *judge.Call) bool { return w.mayBeLost(callOf(c)) },
		InvocationLost: func(inv *judge.Invocation) bool { return w.wasResent(callOf(inv.Call)) },
		// A call fails when it loses its third callee soon after delivery.
		GivenUp: func(c *judge.Call) bool {
			return callOf(c).lost >= 2 || w.net.quorum > 0 && !w.faultFreeSince(callOf(c).begun)
		},
		Refused: func(c *judge.Call) bool {
			// A router without memory for a copy of the call cannot reroute it, so the error of a callee that declines is final.
			return w.net.quorum > 0 || w.tight && (callOf(c).exceededRouteWait() || c.WasDeclined())
		},
		NoRoute: func(c *judge.Call) bool { return callOf(c).exceededRouteWait() && !w.faultFreeSince(callOf(c).begun) },
		Redirected: func(inv *judge.Invocation, later *judge.Call) bool {
			return w.wasRedirected(invocationOf(inv), callOf(later))
		},
		OrderGivenUp: func(inv *judge.Invocation, later *judge.Call) bool {
			call := callOf(inv.Call)
			if callee := invocationOf(inv).callee; call.wentOnlyTo(callee) && callOf(later).wentOnlyTo(callee) {
				return call.isOverForCaller()
			}
			return w.mayBeOutOfOrder(call)
		},
		Waited: func(inv *judge.Invocation, later *judge.Call) bool {
			return w.mayBeOvertaken(invocationOf(inv), callOf(later))
		},
	}
	return &judge.Judge{
		Exceptions: exceptions, Slack: 150 * time.Millisecond, Drift: 0.02,
		Report: func(v judge.Violation) { w.net.fail("%v", v) },
	}
}

func callOf(c *judge.Call) *simCall { return c.Of.(*simCall) }

func calleeOf(r *judge.Registration) *simCallee { return r.Of.(*simCallee) }

func invocationOf(inv *judge.Invocation) *simInvocation { return inv.Of.(*simInvocation) }

// faultFreeSince reports whether all routers have run and had good links since a time, and had settled by then.
func (w *simCluster) faultFreeSince(t time.Time) bool {
	s := w.net
	since := t.Add(-disagreementWindow)
	for i, a := range s.nodes {
		if a.dead {
			if maxTime(a.died, a.awaitedSince).After(since.Add(-maxRoutingToDeadRouter - s.lateNotice)) {
				return false
			}
			continue
		}
		for _, b := range s.nodes[:i] {
			if !b.dead && !s.hasStableLink(a, b, s.now.Sub(since)) {
				return false
			}
		}
	}
	return true
}

// calleesChanged reports whether the callees that routers choose from may have changed since a time.
func (w *simCluster) calleesChanged(uri string, since time.Time) bool {
	from := since.Add(-maxTransitTime)
	return !w.faultFreeSince(since) || slices.ContainsFunc(w.of[uri], func(c *simCallee) bool {
		pending := c.confirmed.IsZero() && c.ended.IsZero()
		leaves := c.node.m.State != control.Ready && c.ended.IsZero()
		return pending || leaves || c.confirmed.After(from) || c.ended.After(from) || c.ejectedBetween(from, w.net.now)
	})
}

// maySkipCallee reports whether the call of inv was allowed to skip the callee other, which the invocation policy ranks first.
func (w *simCluster) maySkipCallee(inv *simInvocation, other *simCallee) bool {
	c := inv.callee
	call := inv.call
	s := w.net
	// The sides of a split may disagree on the invocation policy, and the call may have been routed before the policy changed.
	view := call.node.calleeList(c.uri)
	disputed := slices.ContainsFunc(view.Entries, func(e registry.Entry) bool { return e.Invoke != c.invoke })
	if disputed || other.invoke != c.invoke || view.Invoke != c.invoke || c.procedure.mixed && call.policy != c.invoke {
		return true
	}
	if c.node.m.State != control.Ready || other.node.m.State != control.Ready || other.ejectedBetween(call.begun, s.now) {
		return true
	}
	// Package judge checks the links only for the last second. For an older call, check them back to the time when it was routed.
	age := s.now.Sub(call.begun)
	return age >= disagreementWindow/2 && call.node != other.node && !s.hasStableLink(call.node, other.node, age+disagreementWindow)
}

// mayBeLost reports whether a router, a link, or a callee of the procedure was lost since a call began.
func (w *simCluster) mayBeLost(call *simCall) bool {
	if !w.faultFreeSince(call.begun) {
		return true
	}
	if slices.ContainsFunc(call.record.Invocations, func(inv *judge.Invocation) bool { return inv.Registration.Callee.Ended != 0 }) {
		return true
	}
	// A progressive call ends with a callee that had accepted it, even before its INVOCATION.
	return call.record.Pieces > 0 && w.calleesChanged(call.procedure.uri, call.begun)
}

// wasResent reports whether the dealer has sent a call again for each delivery that was not declined.
func (w *simCluster) wasResent(call *simCall) bool {
	deliveries := 0
	for _, inv := range call.record.Invocations {
		if inv.Answer != judge.Declined {
			deliveries++
		}
	}
	return deliveries <= 1+call.lost && w.mayBeLost(call)
}

// exceededRouteWait reports whether a call has been open for the maximum wait for a route or for memory.
func (c *simCall) exceededRouteWait() bool {
	return c.w.net.now.Sub(c.begun) >= waiting.RouteWait*98/100
}

// wasRedirected reports whether a call was first sent to another callee, which had just left or become busy, or by
// an owner that had just been replaced.
func (w *simCluster) wasRedirected(inv *simInvocation, later *simCall) bool {
	call := inv.call
	return slices.ContainsFunc(call.returns, func(back simReturn) bool {
		if later.lost > 0 { // a lost call is resent ahead of all waiting calls
			return true
		}
		if back.Callee == inv.callee.stamp {
			// Calls avoid an ejected or silent callee, unless they are rerouted because the other callees have declined them.
			return later.record.WasDeclined() && (inv.callee.ejectedBetween(call.begun, w.net.now) || inv.callee.silentBetween(call.begun, w.net.now))
		}
		switch back.Reason {
		case waiting.Gone, waiting.Limit:
			return !back.at.Before(later.begun)
		case waiting.Stale: // a replaced owner chose the callee, and delivering the call there anyway would break the rotation
			return back.Callee != 0 && !back.at.Before(later.begun)
		case waiting.Busy: // the call waits for that callee while later calls go to other callees
			gaveUp := w.net.now.Sub(call.begun) >= waiting.OrderWait*98/100
			fellSilent := slices.ContainsFunc(w.of[call.procedure.uri], func(c *simCallee) bool {
				return c.stamp == back.Callee && c.silentBetween(call.begun, w.net.now)
			})
			return gaveUp || fellSilent || call.procedure.concurrency > 0 || w.calleesChanged(call.procedure.uri, call.begun)
		}
		return false
	})
}

// mayBeOutOfOrder reports whether the routers were allowed to let later calls overtake a call.
func (w *simCluster) mayBeOutOfOrder(call *simCall) bool {
	if call.isOverForCaller() || w.wasForwardedOnNewLink(call) {
		return true
	}
	// A router that recalls its calls does not wait for a peer that seems paused, even if the peer returns the call a moment later.
	if len(call.returns) > 0 && call.node.foundSilent.After(call.begun) && call.node.foundSilent.Before(call.returns[len(call.returns)-1].at) {
		return true
	}
	// A router on the call's path may have been silent.
	slow := w.net.now.Sub(call.begun) > link.SilentAfter-link.HeartbeatInterval
	return slow && !w.faultFreeSince(call.begun)
}

// wasForwardedOnNewLink reports whether an owner forwarded a call on a link that came up after the call began. A router does not wait for
// calls from a router that it has no link to.
func (w *simCluster) wasForwardedOnNewLink(call *simCall) bool {
	return slices.ContainsFunc(w.turns[call.procedure.uri], func(t *simTurn) bool {
		return t.call == call && t.link != nil && t.link.pair.begun.After(call.begun)
	})
}

// hasStablePath reports whether the links on which a call and its cancellation travel to a callee's router are undisturbed. That
// includes the links of the owner that has forwarded the call last.
func (w *simCluster) hasStablePath(call *simCall, to *simNode) bool {
	isStable := func(a, b *simNode) bool { return w.net.hasStableLink(a, b, disagreementWindow) }
	for _, t := range slices.Backward(w.turns[call.procedure.uri]) {
		if t.call == call {
			isDirect := t.by == call.node || t.by == to
			return isStable(call.node, to) && (isDirect || isStable(call.node, t.by) && isStable(t.by, to))
		}
	}
	return isStable(call.node, to)
}

// mayBeOvertaken reports whether a later call of another procedure may overtake a call. It may not if the call has waited
// only for the connection of its callee, and both calls could go to no other callee.
func (w *simCluster) mayBeOvertaken(inv *simInvocation, later *simCall) bool {
	call := inv.call
	if inv.callee.confirmed.After(call.begun) {
		return true // the call may have waited until the callee got REGISTERED
	}
	if !call.waited && len(call.returns) == 0 {
		return false
	}
	hasChoice := func(c *simCall) bool {
		p := c.procedure
		return p.invoke == registry.RoundRobin || p.invoke == registry.Random || c.tried || c.lost > 0 || w.calleesChanged(p.uri, call.begun)
	}
	return call.procedure.concurrency > 0 || hasChoice(call) || hasChoice(later)
}

// judgeDelivery checks a call when a callee gets it.
func (w *simCluster) judgeDelivery(inv *simInvocation) {
	s := w.net
	c := inv.callee
	call := inv.call
	call.record.Procedure.Invoke = c.invoke.String() // the callees of sim.mixed register with different policies, so use this callee's
	w.judge.CheckDelivery(inv.record)
	if call.waited || len(call.returns) > 0 {
		w.stats.Ordered++
	}
	if since := w.elapsed() - call.record.CanceledAt; call.record.CancelMode != "" && since > time.Second && w.hasStablePath(call, c.node) {
		s.fail("P5: a call was delivered %v after it was canceled: %v", since, call)
	}
	w.judgeOrderAtRouter(inv)
	w.judgeFairness(inv)
	w.judgeEjected(c, call)
	w.judgeSilent(c, call)
}

// judgeOrderAtRouter checks more than P7 promises: calls that never waited keep their order among all callees of a router. Order
// markers ensure that, and this check covers far more pairs of calls.
func (w *simCluster) judgeOrderAtRouter(inv *simInvocation) {
	call := inv.call
	if call.waited || len(call.returns) > 0 || inv.callee.wasRegistering(call.begun) {
		return
	}
	at := inv.callee.node
	later := call.client.arrived[at]
	if later == nil || later.record.Number < call.record.Number {
		call.client.arrived[at] = call
		return
	}
	if !w.mayBeOutOfOrder(call) {
		w.net.fail("P7 (order at a router): %v; arrived behind %v", call, later)
	}
}

// judgeFairness checks that the callers of no router starve: a callee with a backlog gets the oldest calls first.
func (w *simCluster) judgeFairness(inv *simInvocation) {
	c := inv.callee
	call := inv.call
	if c.procedure != simQueued || len(call.record.Invocations) > 1 {
		return
	}
	if c.newest == nil || call.begun.After(c.newest.begun) {
		c.newest = call
		return
	}
	// Fairness is not checked if memory is tight, because a call that waits for memory is in no queue.
	if c.newest.begun.Sub(call.begun) <= fairnessTolerance || w.tight || w.calleesChanged(c.uri, call.begun) {
		return
	}
	w.net.fail("P5 (fairness): %v; was overtaken by %v", call, c.newest)
}

// judgeAnswer checks a call when it is answered.
func (w *simCluster) judgeAnswer(c *simCall) {
	r := &c.record
	switch {
	case r.Outcome == judge.Canceled && r.CancelMode == "":
		w.stats.Canceled++
	case r.Outcome == judge.Unavailable:
		w.stats.Minority++
	case r.Outcome == judge.TimedOut && r.Timeout > 0:
		w.stats.TimedOut++
	case r.Outcome == judge.NoSuchProcedure && r.Procedure.Hold > 0:
		w.stats.Held++
	}
	w.judge.CheckOutcome(r)
	w.judge.CheckPrompt(r, w.elapsed())
	if took := w.net.now.Sub(c.begun); took > c.maxDuration() && c.pauses == c.node.pauses {
		w.net.fail("P5: a call was answered after %v, want at most %v: %v", took, c.maxDuration(), c)
	}
}

// maxDuration returns how long a call may take. The call may wait for a callee once, and again after each callee that it loses.
func (c *simCall) maxDuration() time.Duration {
	return time.Duration(1+c.lost)*waiting.RouteWait + 3*time.Second + c.w.net.lateNotice
}

// judgeCalls checks at the end that each call was answered, and that the routers keep no state of ended calls.
func (w *simCluster) judgeCalls() {
	s := w.net
	open := map[*simNode]bool{}
	for _, c := range w.calls {
		r := &c.record
		if r.Ended() == judge.Forever {
			open[c.node] = true
		}
		if r.Outcome == "" {
			w.judge.CheckOutcome(r)
		}
		for _, inv := range r.Invocations {
			if inv.Life.To == judge.Forever {
				w.judge.CheckInterrupted(inv, w.elapsed())
			}
		}
		w.judgeOwnChange(c)
	}
	for _, n := range s.runningMembers() {
		if used := n.calls.Memory.Used(); used != 0 && !open[n] {
			s.fail("P5 (memory): %s has no open calls but counts %d bytes for calls, want 0", n.id, used)
		}
		if err := calls.CheckIdle(n.calls); err != nil && len(open) == 0 {
			s.fail("P5 (leftovers): at %s: %v", n.id, err)
		}
	}
}

// judgeOwnChange checks that a call finds a registration that the same session requested before it. The call waits up to a second for
// that registration.
func (w *simCluster) judgeOwnChange(call *simCall) {
	c := call.follows
	if c == nil || c.confirmed.IsZero() || c.confirmed.Sub(c.asked) >= time.Second {
		return
	}
	if call.record.Outcome == judge.NoSuchProcedure && c.record.Life.To > call.record.Life.To {
		w.net.fail("P7 (own change): a call did not find the registration before it: %v", call)
	}
}

// judgeMemory checks that a call that has just begun to wait did not exceed the memory limit of its router. Returned calls and calls
// that already have a copy are exempt.
func (w *simCluster) judgeMemory(c *simCall, before int64) {
	// In the same step, an older call can be charged for its queue, whose procedure has lost its callees. That allocates nothing.
	const queueCharge = 1300
	used := c.node.calls.Memory.Used() - w.deliveredBytes
	if w.tight && c.waited && len(c.returns) == 0 && !c.procedure.declared.Idempotent && used > max(before, simCallMemoryLimit)+queueCharge {
		w.net.fail("P5 (memory): %s keeps %d bytes with a limit of %d: %v", c.node.id, used, simCallMemoryLimit, c)
	}
}
