package cluster

import (
	"slices"

	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
)

// verdict is the result of an attempt to send a call. The zero value means that the call is on its
// way, or was answered.
type verdict struct {
	why refusal
	// callee is the only one that the call may wait for. It is nil if any will do.
	callee *registry.Entry
}

// lacksRoom reports whether a callee exists, and the call has to wait for its credit.
func lacksRoom(why refusal) bool {
	return why == refusedBusy || why == refusedLimit || why == refusedPaused
}

// choose offers a call to callees in the order of the procedure's policy, until send accepts one or
// the call has to wait. cursor is the stamp of the callee that got the previous turn of a rotation.
func (x *calls) choose(p *registry.Procedure, v *registry.CalleeList, r *routing, cursor uint64, send func(*registry.Entry) refusal) verdict {
	l := r.line()
	if l != nil {
		for _, t := range l.tickets {
			r.passOver(v, t.stamp, t.why)
		}
	}
	for {
		e := v.Choose(cursor, &r.skip)
		if e == nil {
			return verdict{why: r.whyNone(v)}
		}
		var why refusal
		if t := l.ticket(e.Stamp); t != nil {
			why = t.why
		} else if x.paused(p, v, e) {
			why = refusedPaused
		} else if l != nil && r.place.needsCredit {
			why = r.assumedReason(v)
		} else if why = send(e); why == 0 {
			return verdict{}
		}
		if !r.passOver(v, e.Stamp, why) {
			return verdict{why, e}
		}
	}
}

// assumedReason returns why a call waits for a callee whose gate has not answered yet. Busy moves no key
// and keeps the order across procedures; the gate corrects it.
func (r *routing) assumedReason(v *registry.CalleeList) refusal {
	if v.Open() && !r.keyed(v) && len(v.Entries) > 1 {
		return refusedLimit
	}
	return refusedBusy
}

// passOver makes a call skip a callee that does not take it. It reports false if the call has to
// wait for that callee.
func (r *routing) passOver(v *registry.CalleeList, stamp uint64, why refusal) bool {
	switch {
	case why == refusedGone:
		r.skip.Gone = append(r.skip.Gone, stamp)
	case why == refusedMemory, !v.Open(), r.keyed(v) && (why != refusedLimit || v.KeyWaits):
		return false
	case why == refusedBusy:
		r.skip.Busy = append(r.skip.Busy, stamp)
	default:
		r.skip.Limited = append(r.skip.Limited, stamp)
	}
	return true
}

// whyNone returns why a call has skipped every callee.
func (r *routing) whyNone(v *registry.CalleeList) refusal {
	switch {
	case r.skip.Exhausted(v):
		return refusedAll
	case len(r.skip.Busy) > 0:
		return refusedBusy
	case len(r.skip.Limited) > 0 || r.skip.Full:
		return refusedLimit
	}
	return refusedUnreachable
}

// keyed reports whether the key of the call selects its callee.
func (r *routing) keyed(v *registry.CalleeList) bool {
	return v.Selection == registry.ByKey && r.skip.Key != 0
}

var undeclared registry.Declaration

// declared returns the declaration of a procedure, or an empty one.
func (x *calls) declared(p *registry.Procedure) *registry.Declaration {
	if d := x.table.Declaration(p.Key); d != nil {
		return d
	}
	return &undeclared
}

// chooser returns the replica that chooses the callee. A call without a key follows the policy.
func (x *calls) chooser(p *registry.Procedure, v *registry.CalleeList, r *routing) registry.Chooser {
	switch {
	case v.Selection != registry.ByKey || r.skip.Key != 0 || v.Invoke != registry.RoundRobin:
		return v.Chooser
	case x.declared(p).LocalRotation:
		return registry.LocalRotation
	}
	return registry.Owner
}

// chooseHere sends a call to a callee that this replica chooses. All replicas choose from the same
// list by the same rule.
func (x *calls) chooseHere(p *registry.Procedure, v *registry.CalleeList, r *routing) verdict {
	return x.choose(p, v, r, 0, func(e *registry.Entry) refusal { return x.sendToCallee(p, e, r) })
}

// rotateLocally gives a call the next turn of this replica's own rotation. A turn that a callee on
// another replica refused is used up.
func (x *calls) rotateLocally(p *registry.Procedure, v *registry.CalleeList, r *routing) verdict {
	p.RotationMu.Lock()
	defer p.RotationMu.Unlock()
	last := &p.EnsureRotation().LocalStamp
	return x.choose(p, v, r, *last, func(e *registry.Entry) refusal {
		why := x.sendToCallee(p, e, r)
		if why == 0 {
			*last = e.Stamp
		}
		return why
	})
}

// sendToCallee sends a call of a caller here to a callee, without an owner.
func (x *calls) sendToCallee(p *registry.Procedure, e *registry.Entry, r *routing) refusal {
	switch {
	case e.Member == x.self:
		return x.admit(p, e, r, x.self, r.caller)
	case e.Member.Full():
		return refusedBusy
	}
	f := x.callFrame(frameCall, p, r)
	f.stamp, f.credited = e.Stamp, r.credited
	if r.credited && !e.Member.SupportsTickets.Load() {
		f.flags |= Queue
	}
	if !x.sendCall(r, e.Member, &f) {
		return refusedGone
	}
	return 0
}

// mayTake reports whether a callee may get a call for which any callee will do.
func (r *routing) mayTake(v *registry.CalleeList, e *registry.Entry) bool {
	return e.Member.Up.Load() && !slices.Contains(r.skip.Tried, e.Stamp) && (!v.Avoids(e) || !v.HasOther(&r.skip))
}

// findCallee returns the callee with a stamp at a member, or nil.
func findCallee(v *registry.CalleeList, at *registry.Member, stamp uint64) *registry.Entry {
	if e := v.FindLocal(stamp); e != nil && e.Member == at {
		return e
	}
	for i := range v.Entries {
		if e := &v.Entries[i]; e.Stamp == stamp && e.Member == at {
			return e
		}
	}
	return nil
}
