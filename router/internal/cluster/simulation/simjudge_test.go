package simulation

import (
	"fmt"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/internal/gossip/member"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/flaw"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	// recoveryTime is the time after the last fault by which all members must have the same lists. It allows 2 s for the rejoin loop, 1 s
	// for links, and two attempts to revoke conflicting registrations.
	recoveryTime = 4 * time.Second
	// disagreementWindow is how long after their links are back two members may disagree on what they did
	// while they were apart.
	disagreementWindow = time.Second
	// maxRoutingToDeadRouter is how long after its death a silent member may get calls. maxListingOfDeadCallees is how long its callees
	// may stay listed.
	maxRoutingToDeadRouter  = 2 * time.Second
	maxListingOfDeadCallees = 4 * time.Second
)

// simSeen holds a member's list versions and promised epochs at the previous check. They must never decrease.
type simSeen struct {
	versions map[member.ID]uint64
	promised map[registry.SlotID]uint64
}

// simSlotEpoch is an epoch of a slot, in which one member acts as its owner.
type simSlotEpoch struct {
	slot  registry.SlotID
	epoch uint64
}

// simSlots holds the ownership slot of each simulated procedure.
var simSlots = func() (slots []registry.SlotID) {
	for _, what := range simProcedures {
		slots = append(slots, registry.SlotOf(simID(what.uri)))
	}
	return slots
}()

// checkInvariants checks the invariants that must hold at every moment.
func (w *simCluster) checkInvariants() {
	s := w.net
	ready := w.readyRouters()
	for _, n := range ready {
		if err := calls.CheckRecords(n.calls); err != nil {
			s.fail("P5 (records): at %s: %v", n.id, err)
		}
		seen := w.versions[n]
		if seen == nil {
			n.served = s.now
			seen = &simSeen{map[member.ID]uint64{}, map[registry.SlotID]uint64{}}
			w.versions[n] = seen
		}
		for _, p := range n.m.Peers {
			if p.Version != 0 && p.Version < seen.versions[p.ID] && !flaw.Is(flaw.ReusedName) {
				s.fail("at %s, the list version fell from %d for %s to %d, want no decrease", n.id, seen.versions[p.ID], p.ID, p.Version)
			}
			seen.versions[p.ID] = p.Version
		}
		for _, slot := range simSlots {
			promised := n.m.Table.Slots[slot].Promised.Load()
			if active := n.m.Table.Slots[slot].Active.Load(); promised < seen.promised[slot] || active > promised {
				s.fail("%s promised epoch %d of slot %d, before %d, and acts in %d; want no decrease, and no active epoch above the promise", n.id, promised, slot, seen.promised[slot], active)
			}
			seen.promised[slot] = promised
			if active := n.m.Table.Slots[slot].Active.Load(); active != 0 {
				act := simSlotEpoch{slot, active}
				o := w.acted[act]
				if o != nil && o != n && !o.dead && !s.wereSeparated(o, n, s.now, s.now) {
					s.fail("P2: %s and %s both act as owners of slot %d in epoch %d", o.id, n.id, slot, active)
				}
				w.acted[act] = n
			}
		}
	}
	for i, a := range ready {
		for _, b := range ready[i+1:] {
			w.checkPairInvariants(a, b)
		}
	}
}

func (w *simCluster) checkPairInvariants(a, b *simNode) {
	s := w.net
	for _, slot := range simSlots {
		x, y := &a.m.Table.Slots[slot], &b.m.Table.Slots[slot]
		if a.m.Table.DealingEpoch(x, a.Now()) != 0 && b.m.Table.DealingEpoch(y, b.Now()) != 0 && !w.mayBothDeal(a, b) {
			s.fail("P2: slot %d has two owners: %s in epoch %d, %s in epoch %d; separate: %v", slot, a.id, x.Active.Load(), b.id, y.Active.Load(), s.parts[orderedPair(a, b)])
		}
	}
	if s.hasStableLink(a, b, disagreementWindow) {
		for _, way := range [2]simWay{{a, b}, {b, a}} {
			if p := way.from.m.Peer(way.to.id); p == nil || p.Gone || !p.Up.Load() {
				s.fail("P1: %s and %s are linked, but the first treats the second as down: %+v", way.from.id, way.to.id, p)
			}
		}
	}
}

// mayBothDeal reports whether two members may both run the same rotation now. In Majority mode, one of them must be starved.
func (w *simCluster) mayBothDeal(a, b *simNode) bool {
	now := w.net.now
	if w.net.quorum == 0 {
		return w.net.wereSeparated(a, b, now, now)
	}
	return w.isStarvedAndCutOff(a, b, now) || w.isStarvedAndCutOff(b, a, now)
}

// mayActAsOwner reports whether a member may act as an owner in Majority mode.
func (w *simCluster) mayActAsOwner(n *simNode) bool {
	return w.net.quorum > 0 && n.m.Table.HasLease(n.Now())
}

// checkReplicated checks P1: when a change is confirmed, every ready member lists the callee if has is true, and no longer lists it
// otherwise. Members that were unreachable, or did not answer within a second, are exempt.
func (w *simCluster) checkReplicated(c *simCallee, has bool, waited time.Duration, what string) {
	s := w.net
	for _, n := range w.readyRouters() {
		if n == c.node || n.listsCallee(c.uri, c.session) == has {
			continue
		}
		switch {
		case s.wereSeparated(c.node, n, c.asked, s.now):
			continue // n may have dropped the change with all other records of that replica
		case waited >= control.AckTimeout*98/100 && !s.hasStableLink(c.node, n, control.AckTimeout):
			if has {
				n.unheardOf = append(n.unheardOf, c)
			}
			continue // the wait for an acknowledgment has timed out on a disturbed link
		}
		p := c.node.m.Peer(n.id)
		s.fail("P1: session %d of %s at %s is %s, %s does not have that; after %v, separate %v, gone %v live %v sees %v", c.session, c.uri, c.node.id, what, n.id, waited, s.parts[orderedPair(c.node, n)], p != nil && p.Gone, p != nil && p.Live(), p != nil && c.node.m.ReachedByOthers(p))
	}
}

// judgeRegistered checks P1 and P3 at the moment of REGISTERED.
func (w *simCluster) judgeRegistered(c *simCallee, err error) {
	if c.node.dead {
		return
	}
	s := w.net
	if err != nil {
		w.stats.Refused++
		w.judgeRefusal(c, err)
		c.refused = err.(*registry.Error).URI != wamp.ErrUnavailable // it may have been granted without reaching a majority
		c.end()
		return
	}
	w.stats.Registrations++
	c.confirmed = s.now
	for _, e := range c.node.calleeList(c.uri).Entries {
		if e.Session == c.session {
			c.stamp = e.Stamp
		}
	}
	c.confirm()
	s.note("registered %s session %d at %s stamp %d", c.uri, c.session, c.node.id, c.stamp)
	if !c.ended.IsZero() {
		return
	}
	w.checkReplicated(c, true, s.now.Sub(c.asked), "REGISTERED")
	w.judge.CheckSingle(&c.record)
	var oldest *simCallee
	for _, o := range w.of[c.uri] {
		if o != c && o.isRegistered() && !w.mayNotHaveKnown(c, o) && (oldest == nil || o.stamp < oldest.stamp) {
			oldest = o
		}
	}
	// The sides of a split may settle on different policies. The policy of the oldest callee wins.
	agrees := slices.ContainsFunc(w.of[c.uri], func(o *simCallee) bool {
		// The router of c cannot know that a callee on the other side of a split has left.
		listed := o.ended.IsZero() || o.ended.After(c.asked) || s.wereSeparatedThroughout(o.node, c.node, o.ended, c.asked)
		return o != c && o.stamp != 0 && o.stamp < c.stamp && o.invoke == c.invoke && listed
	}) || slices.ContainsFunc(c.node.calleeList(c.uri).Entries, func(e registry.Entry) bool { // an older callee that is not confirmed yet can also have set the policy
		return e.Stamp < c.stamp && e.Invoke == c.invoke
	})
	if oldest != nil && oldest.stamp < c.stamp && oldest.invoke != c.invoke && !agrees {
		s.fail("P3: sessions %d and %d have %s as %v and as %v", oldest.session, c.session, c.uri, oldest.invoke, c.invoke)
	}
}

// mayNotHaveKnown reports whether the router of a newly confirmed callee, or the owner that granted it, may not have known the other callee.
func (w *simCluster) mayNotHaveKnown(c, other *simCallee) bool {
	s := w.net
	owner := w.ownerOf(c)
	return s.wereSeparated(other.node, c.node, c.asked, s.now) || owner != nil && s.wereSeparated(other.node, owner, c.asked, s.now)
}

// mayBothBeSingle is like mayNotHaveKnown, but returns false if the routers of both callees belong to a majority. A router paused during
// the request was lost, even if it has a lease again: by P3 one of the callees loses its registration afterwards.
func (w *simCluster) mayBothBeSingle(c, other *simCallee) bool {
	lost := other.node.paused || other.node.woke.After(c.asked)
	inMajority := !lost && w.mayActAsOwner(other.node) && w.mayActAsOwner(c.node)
	return w.mayNotHaveKnown(c, other) && !inMajority
}

// ownerOf returns the member that granted a registration that has just been confirmed.
func (w *simCluster) ownerOf(c *simCallee) *simNode {
	if m := c.node.m.Table.Slots[registry.SlotOf(simID(c.uri))].Owner.Load(); m != nil {
		return w.nodeOf(m.ID)
	}
	return nil
}

// nodeOf returns the latest member with an id, or nil.
func (w *simCluster) nodeOf(id member.ID) *simNode {
	for _, n := range slices.Backward(w.net.nodes) {
		if n.id == id {
			return n
		}
	}
	return nil
}

// judgeRefusal checks that a registration was refused only because another session had the procedure, or with wamp.error.unavailable.
func (w *simCluster) judgeRefusal(c *simCallee, err error) {
	e, ok := err.(*registry.Error)
	if !ok {
		w.net.fail("a registration failed: %v", err)
		return
	}
	switch e.URI {
	case wamp.ErrProcedureAlreadyExists, wamp.ErrInvocationPolicyMismatch:
		for _, o := range w.of[c.uri] {
			if o != c && !o.refused && (o.ended.IsZero() || !o.ended.Before(c.asked.Add(-control.OwnerTimeout))) {
				return
			}
		}
		w.net.fail("P3: session %d was refused %s: %v; want success, since no other session has had the procedure recently", c.session, c.uri, err)
	case wamp.ErrUnavailable:
	default:
		w.net.fail("a registration failed: %v", err)
	}
}

// judgeRevocation checks that a revoked callee of a single procedure is the younger of two, or in Majority mode the older.
func (w *simCluster) judgeRevocation(n *simNode, k registry.RecordKey) {
	for _, c := range w.of[k.URI] {
		if c.session != k.Session || !c.ended.IsZero() {
			continue
		}
		e, ok := n.m.OwnRecord(k)
		if !ok {
			continue
		}
		w.stats.Revoked++
		w.net.note("session %d of %s at %s is revoked", c.session, c.uri, n.id)
		stays := func(stamp uint64) bool { return stamp != e.Stamp && stamp < e.Stamp == (w.net.quorum == 0) }
		// A paused replica learns of a decision only when it resumes.
		decided := w.net.now.Add(-disagreementWindow)
		if n.woke.After(decided) {
			decided = n.stopped
		}
		if !slices.ContainsFunc(w.of[k.URI], func(o *simCallee) bool {
			return o != c && o.stamp != 0 && stays(o.stamp) && (o.ended.IsZero() || o.ended.After(decided))
		}) && !slices.ContainsFunc(w.net.runningMembers(), func(o *simNode) bool { // a rival that is not confirmed yet can also have precedence
			return slices.ContainsFunc(o.calleeList(k.URI).Entries, func(rival registry.Entry) bool { return rival.Handle != nil && stays(rival.Stamp) })
		}) {
			for _, o := range w.net.runningMembers() { // add all routers' lists to the trace, to explain the revocation
				for _, e := range o.calleeList(k.URI).Entries {
					w.net.note("revocation of %d: %s knows session %d stamp %d at %s", c.session, o.id, e.Session, e.Stamp, e.Member.ID)
				}
			}
			w.net.fail("P6: session %d of %s was revoked, no other one has precedence", c.session, c.uri)
		}
		if c.client.dealer.Revoke(simID(c.uri), "") {
			c.end()
		}
	}
}

// judgeUnregistered checks P1 at the moment of UNREGISTERED.
func (w *simCluster) judgeUnregistered(c *simCallee) {
	if !c.node.dead {
		w.stats.Unregistered++
		w.checkReplicated(c, false, w.net.now.Sub(c.ended), "UNREGISTERED")
	}
}

// watchDeath checks P4: the callees of a dead member are removed from all lists in time.
func (w *simCluster) watchDeath(n *simNode) {
	s := w.net
	died := s.now
	pauses := map[*simNode]int{}
	for _, o := range s.nodes {
		pauses[o] = o.pauses
	}
	s.after(maxRoutingToDeadRouter+s.lateNotice, func() { w.judgeDeath(n, died, pauses, false) })
	s.after(maxListingOfDeadCallees+s.lateNotice, func() { w.judgeDeath(n, died, pauses, true) })
}

func (w *simCluster) judgeDeath(n *simNode, died time.Time, pauses map[*simNode]int, gone bool) {
	s := w.net
	if n.restartedAs != nil && n.restartedAs.id == n.id {
		return
	}
	// A starved router notices late that another one is silent, and its link keeps that one listed; see the exceptions of P4.
	latest := died.Add(maxListingOfDeadCallees + simStarvedLinkTimeout + s.lateNotice)
	starved := slices.ContainsFunc(s.nodes, func(x *simNode) bool { return x != n && x.starvedUntil.After(died) })
	if gone && starved && s.now.Before(latest) {
		s.at(latest, func() { w.judgeDeath(n, died, pauses, true) })
		return
	}
	for _, o := range w.readyRouters() {
		if pauses[o] != o.pauses || o.slow > 0 || o.longStep.After(died) || o.born.After(died) || slices.ContainsFunc(s.nodes, func(x *simNode) bool {
			return x != o && x != n && (!x.dead || x.died.After(died)) && s.wereSeparated(o, x, died, s.now)
		}) {
			continue
		}
		for _, what := range simProcedures {
			for _, e := range o.calleeList(what.uri).Entries {
				if e.Member.ID == n.id && (gone || e.Member.Up.Load()) {
					s.fail("P4: %s died %v ago, %s still has its session %d for %s", n.id, s.now.Sub(died), o.id, e.Session, what.uri)
				}
			}
		}
	}
}

// judgeLists checks P1, P3 and P6 once the routers have had time to recover from the last fault.
func (w *simCluster) judgeLists() {
	s := w.net
	ready := w.readyRouters()
	for _, n := range s.runningMembers() {
		if n.m.State == control.Joining {
			s.fail("P1: %s is still joining after quiet", n.id)
		}
	}
	if len(ready) == 0 || s.failed != nil {
		return
	}
	for _, n := range ready[1:] {
		if n.m.ListHash() != ready[0].m.ListHash() {
			s.fail("P1: after the quiet phase, %s and %s hold different lists", ready[0].id, n.id)
		}
	}
	majority := s.quorum == 0 || 2*len(ready) > s.quorum
	for _, n := range ready {
		if !n.m.Settled() && majority {
			s.fail("after the quiet phase, %s does not own the slots that are assigned to it", n.id)
		}
		for _, what := range simProcedures {
			v := n.calleeList(what.uri)
			var live []*simCallee
			for _, c := range w.of[what.uri] {
				if c.isRegistered() {
					live = append(live, c)
				}
			}
			if len(v.Entries) != len(live) {
				s.fail("P1: %s lists %d callees of %s, want %d", n.id, len(v.Entries), what.uri, len(live))
			}
			if len(live) > 1 && live[0].invoke == registry.Single {
				s.fail("P6: %s is single, and %d callees have it after quiet", what.uri, len(live))
			}
		}
	}
	for i := range registry.SlotCount {
		owners := 0
		for _, n := range ready {
			if n.m.Table.Slots[i].Active.Load() != 0 {
				owners++
			}
		}
		if owners != 1 && majority {
			s.fail("after the quiet phase, slot %d has %d owners, want 1", i, owners)
		}
	}
}

// judgeEnd checks at the end of a run that each REGISTER was answered, and that each round-robin rotation was kept.
func (w *simCluster) judgeEnd() {
	s := w.net
	for _, c := range w.callees {
		if c.confirmed.IsZero() && c.ended.IsZero() && !c.node.dead {
			s.fail("P5: the registration of session %d for %s at %s has no answer", c.session, c.uri, c.node.id)
		}
	}
	for _, what := range simProcedures {
		if what.invoke == registry.RoundRobin && what.declared.Selection == registry.ByPolicy {
			w.judgeRotation(what.uri)
		}
	}
}

// describeFailure describes a failed run, with its seed and faults.
func (w *simCluster) describeFailure() string {
	return fmt.Sprintf("seed %d (%d members, quorum %d, faults %+v): %v", w.seed, w.size, w.net.quorum, w.faults, w.net.failed)
}
