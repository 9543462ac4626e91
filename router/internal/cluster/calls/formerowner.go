package calls

import (
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Some calls pass through their procedure's owner, the router that chooses its callees for the whole cluster. Their path
// changes when another router becomes the owner. It also changes when the first callee registers while calls are on their
// way to the owner to look for one.
//
// A call on the old path is likely to be refused, and later calls could then overtake it: a refusal blocks only the calls
// behind it on the same path, and package ordering delays the others only until the refusal. So the first call after such a
// change opens a queue, which sends nothing until the calls on the old path have been delivered or returned.

// ownerLookup records that this router knew no callee of a procedure, and so sent its calls to owner, the router responsible
// for the procedure.
type ownerLookup struct {
	procedure wamp.ID
	owner     *registry.Member
	// stale is true if the entry has not been used since the last periodic cleanup, so that the next cleanup deletes it.
	stale bool
}

// noteOwnerLookup records that this router knows no callee of procedure, and is about to send a call to owner, the router
// responsible for it.
func (rt *Router) noteOwnerLookup(procedure wamp.ID, owner *registry.Member) {
	last := &rt.ownerLookups[registry.SlotOf(procedure)]
	known := last.Load()
	if known == nil || *known != (ownerLookup{procedure: procedure, owner: owner}) {
		last.Store(&ownerLookup{procedure: procedure, owner: owner})
	}
}

// ExpireOwnerLookups is a periodic cleanup. A call without a known callee is sent to the router responsible for its
// procedure, and that router is remembered to keep later calls in order. The method deletes the entries that were not used
// since its previous run, or they would keep departed routers in memory. The interval between runs must be long enough for
// those calls to have arrived.
func (rt *Router) ExpireOwnerLookups() {
	for i := range rt.ownerLookups {
		last := &rt.ownerLookups[i]
		switch asked := last.Load(); {
		case asked == nil:
		case asked.stale:
			last.CompareAndSwap(asked, nil)
		default:
			last.CompareAndSwap(asked, &ownerLookup{procedure: asked.procedure, owner: asked.owner, stale: true})
		}
	}
}

// noteOwner remembers the router that is about to choose a callee of p, which may be this one, so that a later change of the
// calls' path is noticed. It does not replace a router that is already remembered.
func noteOwner(p *registry.Procedure, owner *registry.Member) {
	if p.LastOwner.Load() == nil {
		p.LastOwner.CompareAndSwap(nil, owner)
	}
}

// formerOwner returns a router that was asked to choose the callees for earlier calls of p, and that new calls bypass, or
// nil. Calls may be in flight on that path until a queue has confirmed that they were delivered or returned.
func (rt *Router) formerOwner(p *registry.Procedure) *registry.Member {
	last := p.LastOwner.Load()
	if last != nil && last != p.Slot.Owner.Load() {
		return last
	}
	asked := rt.ownerLookups[registry.SlotOf(p.ID)].Load()
	if asked != nil && asked.procedure == p.ID {
		return asked.owner
	}
	return nil
}

// ownerDiffers reports whether a router other than the given one is now responsible for procedure.
func (rt *Router) ownerDiffers(procedure wamp.ID, from *registry.Member) bool {
	owner := rt.table.Slots[registry.SlotOf(procedure)].Owner.Load()
	return owner != nil && owner != from
}

// TakeFormerOwner returns and forgets a router that may still be forwarding calls of p although new calls bypass it, or nil.
// It implements waiting.Router.
func (queues *realmQueues) TakeFormerOwner(p *registry.Procedure) *registry.Member {
	owner := queues.x.formerOwner(p)
	if owner == nil {
		return nil
	}
	p.LastOwner.CompareAndSwap(owner, nil)
	last := &queues.x.ownerLookups[registry.SlotOf(p.ID)]
	asked := last.Load()
	if asked != nil && asked.procedure == p.ID && asked.owner == owner {
		last.CompareAndSwap(asked, nil)
	}
	return owner
}
