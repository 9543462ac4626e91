package cluster

import (
	"cmp"
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/waiting"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// receive handles a frame from the link for calls. It never blocks: calls that cannot be delivered
// are returned to the caller's replica. The frame is valid only during the call.
func (x *calls) receive(from *registry.Member, f *frame) {
	x.useLocalID(f)
	switch f.kind {
	case frameCall:
		x.onCall(from, f)
	case frameDeal:
		x.onDeal(from, f)
	case frameTurn:
		x.onTurn(f)
	case frameRouted:
		x.onRouted(from, f)
	case frameRefused:
		x.onRefused(from, f)
	case frameLost:
		x.onLost(from, f)
	case frameOpenCallsQuery:
		x.onOpenCallsQuery(from, f)
	case frameOpenCalls:
		x.onOpenCalls(from, f)
	case frameAnswer:
		x.onAnswer(from, f)
	case frameResultsTaken:
		x.onResultsTaken(from, f)
	case frameCancel:
		x.onCancel(from, f)
	case framePiece:
		x.onPiece(from, f)
	case framePieceTaken:
		x.onPieceTaken(from, f)
	case frameLoad:
		x.onLoad(from, f)
	case frameTicket:
		x.onCredit(f.via, x.self, f.callee(), x.askArbiter(f.via, f.callee(), from, f.ticket()))
	case frameCredit:
		x.onCredit(f.via, from, f.callee(), f.credit())
	case frameRecall:
		x.onRecall(from, f)
	case frameRecalled:
		x.onRecalled(f)
	case frameAudit:
		x.onAudit(from, f)
	case frameOver:
		x.onOver(from, f)
	case frameMark:
		x.onMark(from, f)
	}
}

// routing returns the call in a frame, without its record.
func (x *calls) routing(f *frame) routing {
	r := routing{
		via: f.via, procedure: wamp.ID(f.procedure), uri: f.text, pattern: f.text != "", details: f.details,
		payload: f.Payload, flags: f.flags, timeout: f.timeout, skip: registry.Skip{Random: x.random, Key: f.key()}, role: f.role(),
		behind: f.behind(), number: f.call, reports: f.wantsLoad(), credited: f.credited,
	}
	unpackSkips(&r.skip, f.skips)
	return r
}

// refuse returns a whole call to the caller's replica, so that this one need not store it.
func (x *calls) refuse(to *registry.Member, f *frame, why waiting.Reason) {
	back := *f
	back.kind, back.reason = frameRefused, why
	x.reply(to, &back)
}

// reply sends a frame that the caller's replica waits for. The links to it may be down for a moment
// although it has not lost the call, if an owner forwarded the call after they broke. Then the
// frame is sent when they are up again.
func (x *calls) reply(to *registry.Member, f *frame) {
	if !sendTo(to, f) {
		x.replyLater(to, x.copyFrame(f), x.clock.Now())
	}
}

func (x *calls) replyLater(to *registry.Member, f *frame, since time.Time) {
	x.clock.AfterFunc(routePause, func() {
		if !sendTo(to, f) && x.clock.Now().Sub(since) < routeWait && x.table.Member(to.Hash) == to {
			x.replyLater(to, f, since)
			return
		}
		x.freeFrame(f)
	})
}

func (x *calls) onCall(from *registry.Member, f *frame) {
	if why := x.deliver(from, f, newRemoteCaller(x, from, f.call, f.flags), nil); why != 0 {
		x.refuse(from, f, why)
	}
}

// deliver delivers a call to the callee with this stamp, if it is still connected here. record is nil
// unless the caller is here too.
func (x *calls) deliver(origin *registry.Member, f *frame, caller Caller, record *callRecord) waiting.Reason {
	p, ok := x.procedureOf(f)
	if !ok {
		return waiting.Gone
	}
	e := p.Callees().FindAt(x.self, f.stamp)
	if e == nil {
		return waiting.Gone
	}
	toCallee := waiting.Way{Origin: origin.Hash, Procedure: f.procedure, Callee: e.Stamp}
	toSession := waiting.Way{Origin: origin.Hash, Callee: uint64(e.Session)}
	why := cmp.Or(x.bars.Check(toCallee, f.call), x.bars.Check(toSession, f.call))
	if why == 0 {
		r := x.routing(f)
		if record != nil {
			// The call is delivered like one of another replica: its marks came with the frame, and the link
			// reader cannot wait for memory.
			r.callRecord = *record
			r.caller = nil
			r.order = nil
		}
		why = x.admit(p, e, &r, origin, caller)
		if why == waiting.Busy {
			x.raiseBar(toSession, f, why)
		}
	}
	if why == 0 {
		x.delivered(caller, calleeOf(e))
	} else if why.LacksRoom() {
		x.raiseBar(toCallee, f, why)
	}
	return why
}

// delivered notes that a callee here has a call.
func (x *calls) delivered(caller Caller, callee Callee) {
	if c, ok := caller.(*remoteCaller); ok {
		x.invocations.add(c, callee)
		x.auditLater()
		x.startProgress(c, callee)
	}
}

func (x *calls) onDeal(from *registry.Member, f *frame) {
	way := waiting.Way{Origin: from.Hash, Procedure: f.procedure}
	why := x.bars.Check(way, f.call)
	if why == 0 {
		why = x.dealFor(from, f)
	}
	if why == 0 {
		return
	}
	if why != waiting.NoCallee && why != waiting.AllDeclined {
		x.raiseBar(way, f, why)
	}
	x.refuse(from, f, why)
}

// dealFor deals a call of another replica.
func (x *calls) dealFor(from *registry.Member, f *frame) waiting.Reason {
	p, ok := x.procedureOf(f)
	if !ok {
		// Only the owner can decide that there is no callee.
		if x.ownedEpoch(&x.table.Slots[registry.SlotOf(wamp.ID(f.procedure))]) == 0 {
			return waiting.NotOwner
		}
		return waiting.NoCallee
	}
	r := x.routing(f)
	r.position = f.position()
	return x.deal(p, from, f.call, &r).Reason
}

// onTurn delivers a turn of a rotation, unless its owner was replaced.
func (x *calls) onTurn(f *frame) {
	origin := x.table.Member(f.origin)
	switch origin {
	case nil: // the caller's replica is gone, and the caller with it
		x.skipTurn(f)
	case x.self:
		c, ok := x.open.remove(f.call)
		// Until it is delivered, a later CALL or UNREGISTER could overtake it.
		defer c.path.ended()
		if !ok { // already answered, because it was canceled or the links to the owner broke
			x.skipTurn(f)
			return
		}
		if why := x.deliverTurn(origin, f, c.caller, &c.callRecord); why != 0 {
			f.reason = why
			x.takeRefused(x.self, f, &c)
		}
	default:
		if why := x.deliverTurn(origin, f, newRemoteCaller(x, origin, f.call, f.flags), nil); why != 0 {
			x.refuse(origin, f, why)
		}
	}
}

func (x *calls) deliverTurn(origin *registry.Member, f *frame, caller Caller, record *callRecord) waiting.Reason {
	p, ok := x.procedureOf(f)
	if !ok {
		return waiting.Gone
	}
	p.RotationMu.Lock()
	defer p.RotationMu.Unlock()
	if f.epoch < p.Slot.Promised.Load() && !x.table.Flaw.Is(registry.FlawNoFence) {
		return waiting.Stale
	}
	last, t := p.EnsureRotation(), f.turn()
	before := last.Seen
	last.Seen = t
	why := x.deliver(origin, f, caller, record)
	// The load is reported here if no end of a call will report it, or the owner is new.
	if f.wantsLoad() && (why != 0 || before.Epoch != t.Epoch || x.isIdle(p, f.stamp)) {
		x.reportLoad(p, f.stamp, nil)
	}
	if why != 0 {
		return why
	}
	if t.After(last.Delivered) {
		last.Delivered = t
	}
	if x.observe != nil {
		x.observe(p, t, nil, true)
	}
	return 0
}

// onRouted stores where the owner has forwarded a call to.
func (x *calls) onRouted(owner *registry.Member, f *frame) {
	to := x.table.Member(f.origin)
	if to == x.self {
		return
	}
	if !x.open.update(f.call, func(c *openCall) {
		if to != nil {
			c.at = to
			c.forwarder = owner
			c.stamp = f.stamp
		}
	}) {
		return
	}
	if to == nil || to != owner && mayHaveLost(to, f.call, owner) {
		if c, ok := x.open.take(f.call); ok {
			x.answerUnreachable(c.caller, int(c.lost))
		}
	}
}

// lossPause is what each loss of a call adds to the pause of answerUnreachable.
const lossPause = 250 * time.Millisecond

// answerUnreachable answers a call that an owner has forwarded beyond the links of this replica. While a
// split heals, that happens to each attempt of an idempotent call. So the pause grows with its losses.
func (x *calls) answerUnreachable(caller Caller, losses int) {
	answer := func() { answerLost(caller, "the call was lost: the replica of its callee cannot be reached") }
	if losses == 0 {
		answer()
		return
	}
	x.clock.AfterFunc(min(time.Duration(losses)*lossPause, maxDelay), answer)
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

func (x *calls) onAnswer(from *registry.Member, f *frame) {
	var c openCall
	var ok bool
	if f.progress {
		c, ok = x.open.get(f.call)
	} else {
		c, ok = x.open.take(f.call)
	}
	if ok {
		a := answers.Get().(*Answer)
		*a = Answer{Via: f.via, Progress: f.progress, Error: f.text, Lost: f.lost, Served: f.served(), Details: f.details, Payload: f.Payload}
		c.caller.Answer(a)
		*a = Answer{}
		answers.Put(a)
		if f.progress {
			x.countTaken(from, f.call, &c, f)
		}
	}
}
