package calls

import (
	"cmp"
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/internal/wire"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/waiting"
)

// Receive handles a frame from the link for calls. It never blocks: calls that cannot be delivered
// are returned to the caller's replica. The frame is valid only during the call.
func (x *Router) Receive(from *registry.Member, f *wire.Frame) {
	f.UseLocalID(x.table)
	switch f.Kind {
	case wire.KindCall:
		x.onCall(from, f)
	case wire.KindDeal:
		x.onDeal(from, f)
	case wire.KindTurn:
		x.onTurn(f)
	case wire.KindRouted:
		x.onRouted(from, f.Routed())
	case wire.KindRefused:
		x.onRefused(f.Via, from, f.Refused())
	case wire.KindAnswer:
		x.onAnswer(f.Via, from, f.Answer())
	case wire.KindCancel:
		x.onCancel(f.Via, from, f.Cancel())
	case wire.KindResultsTaken:
		x.onResultsTaken(from, f.ResultsTaken())
	case wire.KindPieceTaken:
		x.onPieceTaken(from, f.PieceTaken())
	case wire.KindLost:
		x.onLost(from, f.Lost())
	case wire.KindOpenCallsQuery:
		x.onOpenCallsQuery(from, f.OpenCallsQuery())
	case wire.KindOpenCalls:
		x.onOpenCalls(from, f.OpenCalls())
	case wire.KindAudit:
		x.onAudit(from, f.Audit())
	case wire.KindOver:
		x.onOver(from, f.Over())
	case wire.KindLoad:
		x.onLoad(from, f.Load())
	case wire.KindTicket:
		x.onTicket(f.Via, from, f.Ticket())
	case wire.KindCredit:
		x.onCredit(f.Via, from, f.Credit())
	case wire.KindRecall:
		x.onRecall(f.Via, from, f.Recall())
	case wire.KindRecalled:
		x.onRecalled(f.Via, f.Recalled())
	case wire.KindPiece:
		x.onPiece(from, f)
	case wire.KindMark:
		x.ordering.OnMark(from, f.Mark())
	}
}

// routingOf returns a call that has arrived, without a record.
func (x *Router) routingOf(via *backlog.Via, request *wire.Request, key uint64) routing {
	r := routing{
		via:       via,
		procedure: request.Procedure.ID,
		uri:       request.URI,
		pattern:   request.URI != "",
		details:   request.Details,
		payload:   request.Payload,
		flags:     CallFlags(request.Flags),
		timeout:   request.Timeout,
		skip:      registry.Skip{Random: x.Random, Key: key},
		role:      request.Role,
		behind:    request.Behind,
		number:    request.Number,
	}
	request.Skips.AddTo(&r.skip)
	return r
}

// refuse returns a whole call to the caller's replica, so that this one need not store it.
func (x *Router) refuse(to *registry.Member, f *wire.Frame, why waiting.Reason) {
	x.reply(to, f.Via, f.Refusal(why))
}

// onCall delivers a call whose callee the caller's router has chosen.
func (x *Router) onCall(from *registry.Member, f *wire.Frame) {
	call := f.Call()
	p, ok := call.Procedure.Find(x.table)
	if !ok {
		x.refuse(from, f, waiting.Gone)
		return
	}
	r := x.routingOf(f.Via, &call.Request, call.Key)
	r.credited = call.Credited
	why := x.deliver(p, call.Callee, &r, from, newRemoteCaller(x, from, r.number, r.flags))
	if why != 0 {
		x.refuse(from, f, why)
	}
}

// deliver delivers a call that has arrived to the callee with this stamp, if that is still connected here. origin is
// the caller's router.
func (x *Router) deliver(p *registry.Procedure, stamp uint64, r *routing, origin *registry.Member, caller Caller) waiting.Reason {
	e := p.Callees().FindAt(x.self, stamp)
	if e == nil {
		return waiting.Gone
	}
	toCallee := waiting.Way{Origin: origin.Hash, Procedure: uint64(p.ID), Callee: e.Stamp}
	toSession := waiting.Way{Origin: origin.Hash, Callee: uint64(e.Session)}
	why := cmp.Or(x.bars.Check(toCallee, r.number), x.bars.Check(toSession, r.number))
	if why == 0 {
		why = x.admit(p, e, r, origin, caller)
		if why == waiting.Busy {
			x.raiseBar(toSession, p.ID, r.number, why)
		}
	}
	if why == 0 {
		x.delivered(caller, calleeOf(e))
	} else if why.LacksRoom() {
		x.raiseBar(toCallee, p.ID, r.number, why)
	}
	return why
}

// delivered notes that a callee here has a call.
func (x *Router) delivered(caller Caller, callee Callee) {
	if c, ok := caller.(*remoteCaller); ok {
		x.invocations.add(c, callee)
		x.auditLater()
		x.startProgress(c, callee)
	}
}

// onDeal chooses the callee for a call of another router, as the owner of its procedure.
func (x *Router) onDeal(from *registry.Member, f *wire.Frame) {
	deal := f.Deal()
	way := waiting.Way{Origin: from.Hash, Procedure: uint64(deal.Procedure.ID)}
	why := x.bars.Check(way, deal.Number)
	if why == 0 {
		why = x.dealFor(f.Via, from, &deal)
	}
	if why == 0 {
		return
	}
	if why != waiting.NoCallee && why != waiting.AllDeclined {
		x.raiseBar(way, deal.Procedure.ID, deal.Number, why)
	}
	x.refuse(from, f, why)
}

// dealFor deals a call of another replica.
func (x *Router) dealFor(via *backlog.Via, from *registry.Member, deal *wire.Deal) waiting.Reason {
	p, ok := deal.Procedure.Find(x.table)
	if !ok {
		// Only the owner can decide that there is no callee.
		if !x.owns(deal.Procedure.ID) {
			return waiting.NotOwner
		}
		return waiting.NoCallee
	}
	r := x.routingOf(via, &deal.Request, deal.Key)
	r.position = deal.Position
	return x.deal(p, from, deal.Number, &r).Reason
}

// onTurn delivers a call whose callee an owner has chosen.
func (x *Router) onTurn(f *wire.Frame) {
	turn := f.Turn()
	origin := x.table.Member(turn.Origin)
	switch origin {
	case nil: // the caller's router is gone, and the caller with it
		x.skipTurn(&turn)
	case x.self:
		x.onOwnTurn(f, &turn)
	default:
		r := x.routingOf(f.Via, &turn.Request, 0)
		why := x.deliverTurn(&turn, &r, origin, newRemoteCaller(x, origin, r.number, r.flags))
		if why != 0 {
			x.refuse(origin, f, why)
		}
	}
}

// onOwnTurn delivers a call of a caller here that an owner has sent back to a callee here.
func (x *Router) onOwnTurn(f *wire.Frame, turn *wire.Turn) {
	c, ok := x.open.remove(turn.Number)
	if !ok { // already answered, because it was canceled or the links to the owner broke
		x.skipTurn(turn)
		return
	}
	// Until the call is delivered, a later CALL or UNREGISTER could overtake it. So it still counts on its path.
	defer c.departure.End()

	// The call is delivered like one of another router: its marks came with the frame, and the link's reader
	// cannot wait for memory.
	r := x.routingOf(f.Via, &turn.Request, 0)
	r.callRecord = c.callRecord
	r.caller = nil
	r.order = nil
	why := x.deliverTurn(turn, &r, x.self, c.caller)
	if why != 0 {
		x.takeRefused(f.Via, x.self, &wire.Refused{Request: turn.Request, Reason: why, Callee: turn.Turn.Stamp}, &c)
	}
}

// deliverTurn delivers a turn, unless this router has promised a later owner to refuse it.
func (x *Router) deliverTurn(turn *wire.Turn, r *routing, origin *registry.Member, caller Caller) waiting.Reason {
	p, ok := turn.Procedure.Find(x.table)
	if !ok {
		return waiting.Gone
	}
	p.RotationMu.Lock()
	defer p.RotationMu.Unlock()
	t := turn.Turn
	if t.Epoch < p.Slot.Promised.Load() && !x.table.Flaw.Is(registry.FlawNoFence) {
		return waiting.Stale
	}
	rotation := p.EnsureRotation()
	newOwner := rotation.Seen.Epoch != t.Epoch
	rotation.Seen = t
	r.reports = turn.WantsLoad
	why := x.deliver(p, t.Stamp, r, origin, caller)
	// The load is reported here if no end of a call will report it, or the owner is new.
	if turn.WantsLoad && (why != 0 || newOwner || x.isIdle(p, t.Stamp)) {
		x.reportLoad(p, t.Stamp, nil)
	}
	if why != 0 {
		return why
	}
	if t.After(rotation.Delivered) {
		rotation.Delivered = t
	}
	if x.Observe != nil {
		x.Observe(p, t, nil, true)
	}
	return 0
}

// onRouted stores where the owner has forwarded a call to.
func (x *Router) onRouted(owner *registry.Member, routed wire.Routed) {
	to := x.table.Member(routed.To)
	if to == x.self {
		return
	}
	open := x.open.update(routed.Number, func(c *openCall) {
		if to != nil {
			c.at = to
			c.forwarder = owner
			c.stamp = routed.Callee
		}
	})
	if !open {
		return
	}
	if to == nil || to != owner && mayHaveLost(to, routed.Number, owner) {
		if c, ok := x.open.take(routed.Number); ok {
			x.answerUnreachable(c.caller, int(c.lost))
		}
	}
}

// lossPause is what each loss of a call adds to the pause of answerUnreachable.
const lossPause = 250 * time.Millisecond

// answerUnreachable answers a call that an owner has forwarded beyond the links of this replica. While a
// split heals, that happens to each attempt of an idempotent call. So the pause grows with its losses.
func (x *Router) answerUnreachable(caller Caller, losses int) {
	answer := func() { answerLost(caller, "the call was lost: the router of its callee cannot be reached") }
	if losses == 0 {
		answer()
		return
	}
	x.clock.AfterFunc(min(time.Duration(losses)*lossPause, waiting.OrderWait), answer)
}

// mayHaveLost reports whether links on the path of the call, or of its answer, broke after the call
// began, and before this replica knew that the member has it. In that case no other replica will
// report the loss.
func mayHaveLost(m *registry.Member, call uint64, owner *registry.Member) bool {
	if !m.Up.Load() || call <= m.LastLostCall.Load() {
		return true
	}
	before, ok := m.LastLostCallVia.Load(owner)
	return ok && call <= before.(uint64)
}

// answers recycles answers. Each one would be allocated otherwise, since Caller is an interface.
var answers = sync.Pool{New: func() any { return new(Answer) }}

// onAnswer passes an answer to its caller. Only the first final answer finds the record.
func (x *Router) onAnswer(via *backlog.Via, from *registry.Member, answer wire.Answer) {
	var c openCall
	var ok bool
	if answer.Progress {
		c, ok = x.open.get(answer.Number)
	} else {
		c, ok = x.open.take(answer.Number)
	}
	if !ok {
		return
	}
	a := answers.Get().(*Answer)
	*a = Answer{
		Via:      via,
		Progress: answer.Progress,
		Error:    answer.Error,
		Lost:     answer.Lost,
		Served:   answer.Served,
		Details:  answer.Details,
		Payload:  answer.Payload,
	}
	c.caller.Answer(a)
	*a = Answer{}
	answers.Put(a)
	if answer.Progress {
		x.countTaken(from, answer.Number, &c, answer.Payload.Size())
	}
}
