package calls

import (
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/base/flaw"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A procedure's calls change their path when its slot gets another owner. They also do when it gets its first callee while
// calls are on their way to the owner to look for one. A call on the old path is likely to be refused, and later calls could
// then overtake it: a refusal blocks only the calls behind it on the same path, and package ordering delays the others only
// until the refusal. So the first call after such a change opens a queue, which sends nothing until the calls on the old
// path have been delivered or returned.

// ownerLookup records that calls of a procedure were sent to its owner because this router knew no callee.
type ownerLookup struct {
	procedure wamp.ID
	owner     *registry.Member
	// old is true if no such call has been sent since the last ExpireOwnerLookups.
	old bool
}

// noteOwnerLookup records that a call is about to be sent to owner because this router knows no callee.
func (x *Router) noteOwnerLookup(procedure wamp.ID, owner *registry.Member) {
	last := &x.ownerLookups[registry.SlotOf(procedure)]
	known := last.Load()
	if known == nil || *known != (ownerLookup{procedure: procedure, owner: owner}) {
		last.Store(&ownerLookup{procedure: procedure, owner: owner})
	}
}

// ExpireOwnerLookups drops the entries of x.ownerLookups that have not been used since its previous run, so that they do not
// keep departed members in memory. The interval between runs must be long enough for those calls to have arrived.
func (x *Router) ExpireOwnerLookups() {
	for i := range x.ownerLookups {
		last := &x.ownerLookups[i]
		switch asked := last.Load(); {
		case asked == nil:
		case asked.old:
			last.CompareAndSwap(asked, nil)
		default:
			last.CompareAndSwap(asked, &ownerLookup{procedure: asked.procedure, owner: asked.owner, old: true})
		}
	}
}

// noteOwner sets p.LastOwner, unless it is set, to the owner that is about to choose a callee. That may be this router.
func noteOwner(p *registry.Procedure, owner *registry.Member) {
	if p.LastOwner.Load() == nil {
		p.LastOwner.CompareAndSwap(nil, owner)
	}
}

// formerOwner returns a router that forwarded earlier calls of p as its owner, and that new calls bypass, or nil. Calls may
// be in flight on that path until a queue has confirmed that they were delivered or returned.
func (x *Router) formerOwner(p *registry.Procedure) *registry.Member {
	if flaw.Is(flaw.NoFormerPath) {
		return nil
	}
	last := p.LastOwner.Load()
	if last != nil && last != p.Slot.Owner.Load() {
		return last
	}
	asked := x.ownerLookups[registry.SlotOf(p.ID)].Load()
	if asked != nil && asked.procedure == p.ID {
		return asked.owner
	}
	return nil
}

// ownerDiffers reports whether procedure has an owner, and that owner is not from.
func (x *Router) ownerDiffers(procedure wamp.ID, from *registry.Member) bool {
	owner := x.table.Slots[registry.SlotOf(procedure)].Owner.Load()
	return owner != nil && owner != from
}

// TakeFormerOwner implements waiting.Router.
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
