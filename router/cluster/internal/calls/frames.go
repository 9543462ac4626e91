package calls

import (
	"cmp"
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/internal/peer"
	"github.com/wamp-operator/wamp-operator/router/cluster/internal/wire"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/waiting"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Receive handles a frame from the link for calls. It never blocks: calls that cannot be delivered
// are returned to the caller's replica. The frame is valid only during the call.
func (x *Router) Receive(from *registry.Member, f *wire.Frame) {
	x.useLocalID(f)
	switch f.Kind {
	case wire.KindCall:
		x.onCall(from, f)
	case wire.KindDeal:
		x.onDeal(from, f)
	case wire.KindTurn:
		x.onTurn(f)
	case wire.KindRouted:
		x.onRouted(from, f)
	case wire.KindRefused:
		x.onRefused(from, f)
	case wire.KindLost:
		x.onLost(from, f)
	case wire.KindOpenCallsQuery:
		x.onOpenCallsQuery(from, f)
	case wire.KindOpenCalls:
		x.onOpenCalls(from, f)
	case wire.KindAnswer:
		x.onAnswer(from, f)
	case wire.KindResultsTaken:
		x.onResultsTaken(from, f)
	case wire.KindCancel:
		x.onCancel(from, f)
	case wire.KindPiece:
		x.onPiece(from, f)
	case wire.KindPieceTaken:
		x.onPieceTaken(from, f)
	case wire.KindLoad:
		x.onLoad(from, f)
	case wire.KindTicket:
		x.onCredit(f.Via, x.self, calleeIn(f), x.askArbiter(f.Via, calleeIn(f), from, f.Ticket()))
	case wire.KindCredit:
		x.onCredit(f.Via, from, calleeIn(f), f.Credit())
	case wire.KindRecall:
		x.onRecall(from, f)
	case wire.KindRecalled:
		x.onRecalled(f)
	case wire.KindAudit:
		x.onAudit(from, f)
	case wire.KindOver:
		x.onOver(from, f)
	case wire.KindMark:
		x.onMark(from, f)
	}
}

// routing returns the call in a frame, without its record.
func (x *Router) routing(f *wire.Frame) routing {
	r := routing{
		via: f.Via, procedure: wamp.ID(f.Procedure), uri: f.Text, pattern: f.Text != "", details: f.Details,
		payload: f.Payload, flags: CallFlags(f.Flags), timeout: f.Timeout, skip: registry.Skip{Random: x.Random, Key: f.Key()}, role: f.Role(),
		behind: f.Behind(), number: f.Call, reports: f.WantsLoad(), credited: f.Credited,
	}
	wire.UnpackSkips(&r.skip, f.Skips)
	return r
}

// refuse returns a whole call to the caller's replica, so that this one need not store it.
func (x *Router) refuse(to *registry.Member, f *wire.Frame, why waiting.Reason) {
	back := *f
	back.Kind, back.Reason = wire.KindRefused, why
	x.reply(to, &back)
}

// reply sends a frame that the caller's replica waits for. The links to it may be down for a moment
// although it has not lost the call, if an owner forwarded the call after they broke. Then the
// frame is sent when they are up again.
func (x *Router) reply(to *registry.Member, f *wire.Frame) {
	if !peer.Send(to, f) {
		x.replyLater(to, x.copyFrame(f), x.clock.Now())
	}
}

func (x *Router) replyLater(to *registry.Member, f *wire.Frame, since time.Time) {
	x.clock.AfterFunc(RoutePause, func() {
		if !peer.Send(to, f) && x.clock.Now().Sub(since) < RouteWait && x.table.Member(to.Hash) == to {
			x.replyLater(to, f, since)
			return
		}
		x.freeFrame(f)
	})
}

func (x *Router) onCall(from *registry.Member, f *wire.Frame) {
	if why := x.deliver(from, f, newRemoteCaller(x, from, f.Call, CallFlags(f.Flags)), nil); why != 0 {
		x.refuse(from, f, why)
	}
}

// deliver delivers a call to the callee with this stamp, if it is still connected here. record is nil
// unless the caller is here too.
func (x *Router) deliver(origin *registry.Member, f *wire.Frame, caller Caller, record *callRecord) waiting.Reason {
	p, ok := x.procedureOf(f)
	if !ok {
		return waiting.Gone
	}
	e := p.Callees().FindAt(x.self, f.Stamp)
	if e == nil {
		return waiting.Gone
	}
	toCallee := waiting.Way{Origin: origin.Hash, Procedure: f.Procedure, Callee: e.Stamp}
	toSession := waiting.Way{Origin: origin.Hash, Callee: uint64(e.Session)}
	why := cmp.Or(x.bars.Check(toCallee, f.Call), x.bars.Check(toSession, f.Call))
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
func (x *Router) delivered(caller Caller, callee Callee) {
	if c, ok := caller.(*remoteCaller); ok {
		x.invocations.add(c, callee)
		x.auditLater()
		x.startProgress(c, callee)
	}
}

func (x *Router) onDeal(from *registry.Member, f *wire.Frame) {
	way := waiting.Way{Origin: from.Hash, Procedure: f.Procedure}
	why := x.bars.Check(way, f.Call)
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
func (x *Router) dealFor(from *registry.Member, f *wire.Frame) waiting.Reason {
	p, ok := x.procedureOf(f)
	if !ok {
		// Only the owner can decide that there is no callee.
		if x.OwnedEpoch(&x.table.Slots[registry.SlotOf(wamp.ID(f.Procedure))]) == 0 {
			return waiting.NotOwner
		}
		return waiting.NoCallee
	}
	r := x.routing(f)
	r.position = f.Position()
	return x.deal(p, from, f.Call, &r).Reason
}

// onTurn delivers a turn of a rotation, unless its owner was replaced.
func (x *Router) onTurn(f *wire.Frame) {
	origin := x.table.Member(f.Origin)
	switch origin {
	case nil: // the caller's replica is gone, and the caller with it
		x.skipTurn(f)
	case x.self:
		c, ok := x.open.remove(f.Call)
		// Until it is delivered, a later CALL or UNREGISTER could overtake it.
		defer c.path.ended()
		if !ok { // already answered, because it was canceled or the links to the owner broke
			x.skipTurn(f)
			return
		}
		if why := x.deliverTurn(origin, f, c.caller, &c.callRecord); why != 0 {
			f.Reason = why
			x.takeRefused(x.self, f, &c)
		}
	default:
		if why := x.deliverTurn(origin, f, newRemoteCaller(x, origin, f.Call, CallFlags(f.Flags)), nil); why != 0 {
			x.refuse(origin, f, why)
		}
	}
}

func (x *Router) deliverTurn(origin *registry.Member, f *wire.Frame, caller Caller, record *callRecord) waiting.Reason {
	p, ok := x.procedureOf(f)
	if !ok {
		return waiting.Gone
	}
	p.RotationMu.Lock()
	defer p.RotationMu.Unlock()
	if f.Epoch < p.Slot.Promised.Load() && !x.table.Flaw.Is(registry.FlawNoFence) {
		return waiting.Stale
	}
	last, t := p.EnsureRotation(), f.Turn()
	before := last.Seen
	last.Seen = t
	why := x.deliver(origin, f, caller, record)
	// The load is reported here if no end of a call will report it, or the owner is new.
	if f.WantsLoad() && (why != 0 || before.Epoch != t.Epoch || x.isIdle(p, f.Stamp)) {
		x.reportLoad(p, f.Stamp, nil)
	}
	if why != 0 {
		return why
	}
	if t.After(last.Delivered) {
		last.Delivered = t
	}
	if x.Observe != nil {
		x.Observe(p, t, nil, true)
	}
	return 0
}

// onRouted stores where the owner has forwarded a call to.
func (x *Router) onRouted(owner *registry.Member, f *wire.Frame) {
	to := x.table.Member(f.Origin)
	if to == x.self {
		return
	}
	if !x.open.update(f.Call, func(c *openCall) {
		if to != nil {
			c.at = to
			c.forwarder = owner
			c.stamp = f.Stamp
		}
	}) {
		return
	}
	if to == nil || to != owner && mayHaveLost(to, f.Call, owner) {
		if c, ok := x.open.take(f.Call); ok {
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

func (x *Router) onAnswer(from *registry.Member, f *wire.Frame) {
	var c openCall
	var ok bool
	if f.Progress {
		c, ok = x.open.get(f.Call)
	} else {
		c, ok = x.open.take(f.Call)
	}
	if ok {
		a := answers.Get().(*Answer)
		*a = Answer{Via: f.Via, Progress: f.Progress, Error: f.Text, Lost: f.Lost, Served: f.Served(), Details: f.Details, Payload: f.Payload}
		c.caller.Answer(a)
		*a = Answer{}
		answers.Put(a)
		if f.Progress {
			x.countTaken(from, f.Call, &c, f)
		}
	}
}
