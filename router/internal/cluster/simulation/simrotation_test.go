package simulation

import (
	"cmp"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/judge"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/waiting"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/wire"
	"github.com/wamp-operator/wamp-operator/router/internal/gossip/member"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// simTurn records one round-robin choice of a callee (a turn), from the owner's decision to the delivery of the call.
type simTurn struct {
	registry.Turn
	passed           []uint64 // callees that the call has tried, that accept no calls, or that the owner does not know yet
	dealt, delivered time.Time
	arrived          time.Time // when the call reached the callee's replica, even if it was not delivered
	by, at           *simNode  // the members that dealt and delivered the turn
	link             *simLink  // the link that carried the turn; nil for a local delivery
	deposedBy        *simNode  // the slot's new owner, as the callee's replica knew it on arrival
	call             *simCall
	gated            bool       // the call arrived while earlier calls were still waiting for the callee
	unreachable      []*simNode // replicas that were leaving, or that the owner had no link to
}

// recordSentTurn records the link on which a turn is sent.
func (w *simCluster) recordSentTurn(l *simLink, f *wire.Frame) {
	if f.Kind == wire.KindDispatchedCall {
		w.via, w.carried = l, w.calls[callNumber(f.DispatchedCall().Payload.Args)]
	}
}

// recordArrivedTurn records that a round-robin call has reached the callee's replica.
func (w *simCluster) recordArrivedTurn(l *simLink, f *wire.Frame) {
	if f.Kind != wire.KindDispatchedCall {
		return
	}
	for _, what := range simProcedures {
		turns := w.turns[what.uri]
		for _, t := range slices.Backward(turns) {
			if t.link == l && t.Turn == f.DispatchedCall().Turn {
				t.arrived = w.net.now
				t.gated = wouldOvertakeWaitingCalls(l.to, f)
				slot := &l.to.m.Table.Slots[registry.SlotOf(simID(what.uri))]
				if o := slot.Owner.Load(); t.Epoch < slot.Promised.Load() && o != nil {
					t.deposedBy = w.nodeOf(o.ID)
				}
				return
			}
		}
	}
}

// wouldOvertakeWaitingCalls reports whether a turn would overtake calls that wait for its callee.
func wouldOvertakeWaitingCalls(n *simNode, f *wire.Frame) bool {
	turn := f.DispatchedCall()
	if n.calls.Overtakes(turn.Origin, turn.Procedure.ID, turn.Turn.Stamp, turn.Number) {
		return true
	}
	// A full connection also bars the calls of the callee's other procedures.
	p, ok := n.m.Table.Procedures.Get(turn.Procedure.ID)
	if !ok {
		return false
	}
	e := p.Callees().FindLocal(turn.Turn.Stamp)
	return e != nil && n.calls.Overtakes(turn.Origin, 0, uint64(e.Session), turn.Number)
}

// recordTurn records a turn that was dealt or delivered.
func (w *simCluster) recordTurn(n *simNode, p *registry.Procedure, t registry.Turn, passed []uint64, delivered bool) {
	turns := w.turns[p.Key.URI]
	var known *simTurn
	for i := len(turns) - 1; i >= 0 && known == nil; i-- {
		if turns[i].Turn == t && (turns[i].by == n || turns[i].link != nil && turns[i].link.to == n) {
			known = turns[i]
		}
	}
	if known == nil {
		known = &simTurn{Turn: t, dealt: w.net.now, passed: slices.Clone(passed), by: n}
		if !delivered {
			known.link, known.call = w.via, w.carried
		}
		for _, other := range w.net.nodes {
			if other.m.State == control.Draining || other != n && (!n.reaches(other) || w.net.wereSeparated(n, other, w.net.now, w.net.now)) {
				known.unreachable = append(known.unreachable, other)
			}
		}
		n.unheardOf = slices.DeleteFunc(n.unheardOf, func(c *simCallee) bool { return n.listsCallee(c.uri, c.session) })
		for _, c := range n.unheardOf {
			if c.uri == p.Key.URI {
				known.passed = append(known.passed, c.stamp)
			}
		}
		w.turns[p.Key.URI] = append(turns, known)
		w.net.note("%s deals %+v of %s", n.id, t, p.Key.URI)
	}
	if delivered {
		if promised := p.Slot.Promised.Load(); t.Epoch < promised {
			w.net.fail("P2: %s delivers a turn of epoch %d of %s, and has promised epoch %d to another owner", n.id, t.Epoch, p.Key.URI, promised)
		}
		w.stats.Turns++
		known.delivered, known.at = w.net.now, n
		w.net.note("%s delivers %+v of %s", n.id, t, p.Key.URI)
	}
}

// reaches reports whether a member sends calls to another.
func (n *simNode) reaches(o *simNode) bool {
	p := n.m.Peer(o.id)
	return p != nil && n.links[o.id] != nil && p.Up.Load() && p.Synced
}

// judgeRotation checks P2: of two consecutive delivered turns, the second went to the next callee in the list. A callee may be skipped
// only if it was not registered, if the owner could not reach it, or if its turn was lost because the caller, the callee or the link
// ended.
//
// That rule applies to the turns of one owner. A new owner continues after the last turn that a reachable member knows. It cannot know
// turns that only dead or separated members knew.
func (w *simCluster) judgeRotation(uri string) {
	s := w.net
	var turns []*simTurn
	for _, t := range w.turns[uri] {
		if !t.delivered.IsZero() {
			turns = append(turns, t)
		}
	}
	slices.SortStableFunc(turns, func(a, b *simTurn) int {
		return cmp.Or(cmp.Compare(a.Epoch, b.Epoch), cmp.Compare(a.Seq, b.Seq))
	})
	if s.quorum > 0 {
		w.judgeOwnerEpochs(uri, turns)
	}
	last := map[*simNode]*simTurn{}
	for i, b := range turns {
		before := last[b.by]
		last[b.by] = b
		if before != nil && before.Epoch == b.Epoch {
			if passed := w.skippedCallee(uri, before, b); passed != nil {
				w.failRotation(uri, before, b, passed)
			}
			continue
		}
		var passed *simCallee
		var after *simTurn
		for j := i - 1; j >= 0; j-- {
			a := turns[j]
			if b.dealt.Before(a.dealt) {
				if !s.wereSeparated(a.by, b.by, b.dealt, a.dealt) && w.hasSurvivingWitness(b, a) {
					s.fail("P2: %s: %+v was dealt by %s before %+v by %s", uri, b.Turn, b.by.id, a.Turn, a.by.id)
				}
				continue
			}
			if a.Epoch == b.Epoch {
				if !s.wereSeparated(a.by, b.by, a.dealt, b.dealt) && w.hasSurvivingWitness(a, b) {
					s.fail("P2: %s: %s and %s both deal in epoch %d", uri, a.by.id, b.by.id, a.Epoch)
				}
				continue
			}
			over := w.skippedCallee(uri, a, b)
			if over == nil {
				passed = nil
				break
			}
			if passed == nil {
				passed, after = over, a
			}
			if w.mustHaveKnownTurn(a, b) {
				break
			}
			if j == 0 {
				passed = nil // no member knew the position of the rotation
			}
		}
		if passed != nil && !w.isExplainedByHealedSplit(uri, turns[:i], after, b) {
			w.failRotation(uri, after, b, passed)
		}
	}
}

// judgeOwnerEpochs checks that in Majority mode no member dealt a turn between two turns of another owner, even during a split.
// The exception is a starved owner that was cut off, and had been replaced.
func (w *simCluster) judgeOwnerEpochs(uri string, turns []*simTurn) {
	turns = slices.SortedStableFunc(slices.Values(turns), func(a, b *simTurn) int { return a.dealt.Compare(b.dealt) })
	var newest *simTurn
	turns = slices.DeleteFunc(turns, func(t *simTurn) bool {
		if newest == nil || t.Epoch >= newest.Epoch {
			newest = t
			return false
		}
		return w.isStarvedAndCutOff(t.by, newest.by, t.dealt)
	})
	over := map[simOwnerEpoch]*simTurn{}
	for i, t := range turns {
		if before := over[simOwnerEpoch{t.by, t.Epoch}]; before != nil {
			w.net.fail("P6: %s: %+v was dealt by %s at %s, between turns of %s in epoch %d", uri, before.Turn, before.by.id, before.dealt.Format("05.000000"), t.by.id, t.Epoch)
		}
		if i > 0 && (turns[i-1].by != t.by || turns[i-1].Epoch != t.Epoch) {
			over[simOwnerEpoch{turns[i-1].by, turns[i-1].Epoch}] = t
		}
	}
}

// simOwnerEpoch identifies an epoch in which one member deals the turns.
type simOwnerEpoch struct {
	by    *simNode
	epoch uint64
}

// isExplainedByHealedSplit reports whether a healed split explains why turn b does not follow on from the preceding turn, the parameter
// after. Each side of a split has its own roundrobin rotation, and either may continue once the split heals. In Majority mode only one
// side has a rotation, so merged returns false.
func (w *simCluster) isExplainedByHealedSplit(uri string, turns []*simTurn, after, b *simTurn) bool {
	s := w.net
	if s.quorum > 0 {
		return false
	}
	return slices.ContainsFunc(s.nodes, func(n *simNode) bool {
		if n.dead && n.died.Before(after.dealt) || !s.wereSeparated(n, after.by, after.dealt, after.dealt) && !s.wereSeparated(n, b.by, after.dealt, b.dealt) {
			return false
		}
		for _, a := range slices.Backward(turns) {
			knew := func(o *simNode) bool { return o == n || !s.wereSeparated(o, n, a.dealt, a.dealt) }
			if a.Epoch < b.Epoch && !b.dealt.Before(a.dealt) && (knew(a.by) || knew(a.at)) {
				return w.skippedCallee(uri, a, b) == nil
			}
		}
		return false
	})
}

func (w *simCluster) failRotation(uri string, a, b *simTurn, passed *simCallee) {
	w.net.fail("P2: %s: after %+v (%s, by %s at %s) came %+v (%s, by %s at %s), callee %d of session %d at %s was passed over",
		uri, a.Turn, a.dealt.Format("05.000000"), a.by.id, a.at.id, b.Turn, b.dealt.Format("05.000000"), b.by.id, b.at.id, passed.stamp, passed.session, passed.node.id)
}

// mustHaveKnownTurn reports whether the owner that dealt b must have known of a, because it could reach a member that dealt or delivered a.
func (w *simCluster) mustHaveKnownTurn(a, b *simTurn) bool {
	for _, n := range [2]*simNode{a.by, a.at} {
		if n == b.by || (!n.dead || n.died.After(b.dealt)) && !w.net.wereSeparated(n, b.by, a.dealt, b.dealt) {
			return true
		}
	}
	return false
}

// hasSurvivingWitness reports whether a member that served at the first turn was still alive at the later turn, and connected to the
// owner that dealt it. Such a member has promised the epoch of the first turn, or has learned it after a split. If no such member is
// left, epochs may start over.
func (w *simCluster) hasSurvivingWitness(first, later *simTurn) bool {
	end := later.dealt
	if first.by.dead && first.by.died.Before(end) {
		// After a split an owner announces only the epochs that it still has.
		end = first.dealt
		for _, turns := range w.turns {
			for _, t := range turns {
				if t.by == first.by && t.Epoch == first.Epoch {
					end = maxTime(end, t.dealt)
				}
			}
		}
	}
	return slices.ContainsFunc(w.net.nodes, func(n *simNode) bool {
		return n != first.by && !n.served.IsZero() && n.served.Before(first.dealt) && (!n.dead || n.died.After(later.dealt)) &&
			!w.net.wereSeparated(n, later.by, first.dealt, later.dealt) && !w.net.wereSeparatedThroughout(n, first.by, first.dealt, end)
	})
}

// skippedCallee returns a callee that should have had a turn between a and b, or nil.
func (w *simCluster) skippedCallee(uri string, a, b *simTurn) *simCallee {
	for _, c := range w.of[uri] {
		if c.stamp == 0 || !isBetweenOnRing(a.Stamp, c.stamp, b.Stamp) {
			continue
		}
		there := !c.confirmed.IsZero() && c.confirmed.Before(a.dealt) && (c.ended.IsZero() || c.ended.After(b.delivered))
		if there && !c.ejectedBetween(a.dealt, b.dealt) && !c.silentBetween(a.dealt, b.dealt) && !w.wasUnreachableBetween(c, a, b) && !w.missedTurn(c, a, b) {
			return c
		}
	}
	return nil
}

// wasUnreachableBetween reports whether the owner could not reach the callee, or the call had to skip it, at any turn from a to b,
// delivered or not.
func (w *simCluster) wasUnreachableBetween(c *simCallee, a, b *simTurn) bool {
	return slices.ContainsFunc(w.turns[c.uri], func(t *simTurn) bool {
		return (slices.Contains(t.passed, c.stamp) || slices.Contains(t.unreachable, c.node)) && !a.After(t.Turn) && !t.After(b.Turn)
	})
}

// missedTurn reports whether the callee had no room for its turn between a and b, or that turn was lost for an accepted reason.
func (w *simCluster) missedTurn(c *simCallee, a, b *simTurn) bool {
	if slices.ContainsFunc(c.busy, func(at time.Time) bool {
		return !at.Before(a.dealt) && !at.After(b.dealt)
	}) {
		return true
	}
	return slices.ContainsFunc(w.turns[c.uri], func(t *simTurn) bool {
		return t.delivered.IsZero() && t.Stamp == c.stamp && t.After(a.Turn) && b.After(t.Turn) && w.isAcceptedLoss(c, t)
	})
}

// isAcceptedLoss reports whether there is an accepted reason why a dealt turn was not delivered.
func (w *simCluster) isAcceptedLoss(c *simCallee, t *simTurn) bool {
	s := w.net
	switch {
	case !t.arrived.IsZero() && !c.ended.IsZero() && !c.ended.After(t.arrived): // the callee had left when the call arrived
	case t.deposedBy != nil && s.wereSeparated(t.by, t.deposedBy, t.dealt, t.arrived): // the owner had been replaced without knowing it
	case c.turned[t.call], t.gated, t.call.record.CancelMode != "":
	case t.endedBeforeDelivery():
	case t.arrived.IsZero() && !t.link.pair.ended.IsZero(): // the call was lost with the link
	case t.arrived.IsZero() && t.link.from.dead && t.link.to.dead: // both ends died, so neither closed the link
	case t.link.endedSoonAfter(t.dealt):
	case s.wereSeparated(t.call.node, c.node, t.dealt, s.now): // the replicas of the caller and the callee were separated
	default:
		return false
	}
	return true
}

// endedBeforeDelivery reports whether the call timed out, or its caller left, while the turn was on its way or held
// back for the order of calls.
func (t *simTurn) endedBeforeDelivery() bool {
	record := t.call.record
	if record.Outcome != judge.TimedOut && t.call.client.record.Ended == 0 {
		return false
	}
	return t.arrived.IsZero() || !simEpoch.Add(record.Ended()).After(t.arrived.Add(waiting.OrderWait))
}

// endedSoonAfter reports whether a link ended soon after a time, or ended at all if its receiver has been paused.
func (l *simLink) endedSoonAfter(t time.Time) bool {
	return !l.pair.ended.IsZero() && l.pair.ended.Sub(t) < member.BreakAfter+500*time.Millisecond || l.to.pauses > 0 && !l.pair.ended.IsZero()
}

// isBetweenOnRing reports whether x is strictly after a and before b on the ring of stamps. If a equals b, all other stamps are between them.
func isBetweenOnRing(a, x, b uint64) bool {
	if a < b {
		return a < x && x < b
	}
	return x > a || x < b
}
