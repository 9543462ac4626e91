package calls

import (
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/wire"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// A held call may need a credit, and then goes straight to the callee that has granted it. The rotation still stands at a callee
// that has left, so the next call could go to the same callee as the held one. Therefore a queue's first such call moves the
// rotation to its callee. It does not move a rotation that other calls have resumed meanwhile, since their callees would get
// a second turn.

// countHeldTurn moves the rotation of p to the callee that has granted a credit for the held call r. It must precede the
// delivery, so that the caller's next call cannot reach the rotation first.
func (rt *Router) countHeldTurn(p *registry.Procedure, v *registry.CalleeList, r *routing) {
	stamp := r.creditFrom.Stamp
	switch rt.chooser(p, v, r) {
	case registry.Caller:
	case registry.LocalRotation:
		p.RotationMu.Lock()
		defer p.RotationMu.Unlock()
		rotation := p.EnsureRotation()
		if !v.HasStamp(rotation.LocalStamp) {
			rotation.LocalStamp = stamp
		}
	case registry.Owner:
		owner := p.Slot.Owner.Load()
		if owner == rt.self {
			rt.resumeRotation(p, stamp)
		} else if owner != nil {
			wire.Send(owner, r.writeBatch, wire.TurnTaken{Procedure: wire.Procedure{ID: p.ID, Name: p.Key}, Callee: stamp})
		}
	}
}

// onTurnTaken handles the notice that another router has sent a held call straight to a callee.
func (rt *Router) onTurnTaken(turn wire.TurnTaken) {
	p, ok := turn.Procedure.Find(rt.table)
	if ok {
		rt.resumeRotation(p, turn.Callee)
	}
}

// resumeRotation moves the cluster's rotation of p to the callee with the given stamp. It does nothing if the rotation stands at
// a registered callee, or if this router does not run it.
func (rt *Router) resumeRotation(p *registry.Procedure, stamp uint64) {
	p.RotationMu.Lock()
	defer p.RotationMu.Unlock()
	epoch := rt.table.DealingEpoch(p.Slot, rt.clock.Now())
	rotation := p.EnsureRotation()
	v := p.Callees()
	if epoch == 0 || v.HasStamp(rotation.Dealt.Stamp) {
		return
	}
	rotation.Dealt = rt.nextTurn(rotation, epoch)
	rotation.Dealt.Stamp = stamp
	if rt.Observe != nil {
		var passed []uint64 // the credit has chosen the callee, so any other may have been skipped
		for i := range v.Entries {
			passed = append(passed, v.Entries[i].Stamp)
		}
		rt.Observe(p, rotation.Dealt, passed, true)
	}
}
