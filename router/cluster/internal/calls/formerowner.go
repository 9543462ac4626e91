package calls

import (
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/base/flaw"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// The calls of a procedure change their path when its slot gets another owner, and when it gets its first callee while
// calls are on their way to ask the owner. A call on the former path is likely to be returned. Bars do not stop the
// calls on the new path, and marks delay these only until the earlier call has been refused. So the first call after
// such a change opens a queue, and that queue recalls the calls on the former path before it sends any.

// question is a call that was sent to an owner because this router knew no callee.
type question struct {
	procedure wamp.ID
	owner     *registry.Member
	// old reports that no such call was sent since the last ForgetQuestions.
	old bool
}

// noteQuestion records that a call is about to be sent to an owner that may know a callee.
func (x *Router) noteQuestion(procedure wamp.ID, owner *registry.Member) {
	last := &x.questions[registry.SlotOf(procedure)]
	known := last.Load()
	if known == nil || *known != (question{procedure: procedure, owner: owner}) {
		last.Store(&question{procedure: procedure, owner: owner})
	}
}

// ForgetQuestions drops the questions that were last asked before its previous call, because they refer to members. It
// must run so rarely that those calls have arrived by then.
func (x *Router) ForgetQuestions() {
	for i := range x.questions {
		last := &x.questions[i]
		switch asked := last.Load(); {
		case asked == nil:
		case asked.old:
			last.CompareAndSwap(asked, nil)
		default:
			last.CompareAndSwap(asked, &question{procedure: asked.procedure, owner: asked.owner, old: true})
		}
	}
}

// noteOwner records the owner that is about to choose a callee of a procedure. It may be this router.
func noteOwner(p *registry.Procedure, owner *registry.Member) {
	if p.LastOwner.Load() == nil {
		p.LastOwner.CompareAndSwap(nil, owner)
	}
}

// formerOwner returns the owner on a path that new calls of a procedure no longer take, or nil. Calls may be in flight
// on that path until a queue has recalled them.
func (x *Router) formerOwner(p *registry.Procedure) *registry.Member {
	if flaw.Is(flaw.NoFormerPath) {
		return nil
	}
	last := p.LastOwner.Load()
	if last != nil && last != p.Slot.Owner.Load() {
		return last
	}
	asked := x.questions[registry.SlotOf(p.ID)].Load()
	if asked != nil && asked.procedure == p.ID {
		return asked.owner
	}
	return nil
}

// ownerDiffers reports whether a procedure has an owner other than a member.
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
	last := &queues.x.questions[registry.SlotOf(p.ID)]
	asked := last.Load()
	if asked != nil && asked.procedure == p.ID && asked.owner == owner {
		last.CompareAndSwap(asked, nil)
	}
	return owner
}
