package calls

import (
	"fmt"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/internal/peer"
	"github.com/wamp-operator/wamp-operator/router/cluster/internal/wire"
	"github.com/wamp-operator/wamp-operator/router/cluster/member"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/base/flaw"
	"github.com/wamp-operator/wamp-operator/router/internal/shared/waiting"
)

// LinkDown answers the calls that a member had when the links to it broke, up to the call
// last. Whether a callee has received them is not known. Turns that one of the two members dealt to
// the other may be lost as well, even for callers on third members. These members are informed,
// with the numbers of their open calls that were delivered here.
func (x *Router) LinkDown(m *registry.Member, last uint64) {
	m.LastLostCall.Store(last)
	x.dropProgress(m)
	x.dropLoads(m)
	x.answerLostWhere(m, func(call uint64, c *openCall) bool { return c.at == m && call <= last })
	delivered := x.deliveredHere()
	for _, other := range x.table.AllMembers() {
		peer.Send(other, nil, wire.Lost{Router: m.Hash, Calls: delivered[other]})
	}
	x.askForOpenCalls(m, last)
	x.audit()
}

// askForOpenCalls asks the members to which a lost owner forwarded calls made here whether they
// have these calls. They report it themselves when their own links to the owner break. But on their
// side the links may have been down before, while the owner still forwarded calls on them.
func (x *Router) askForOpenCalls(owner *registry.Member, last uint64) {
	at := map[*registry.Member]bool{}
	x.open.each(func(call uint64, c openCall) {
		if c.forwarder == owner && call <= last {
			at[c.at] = true
		}
	})
	if len(at) == 0 {
		return
	}
	for _, other := range x.table.AllMembers() {
		if at[other] {
			peer.Send(other, nil, wire.OpenCallsQuery{Owner: owner.Hash, Last: last, LaterIfLinked: true})
		}
	}
}

// LinkUp handles that the links to a member are new. What it sent on the old ones may be lost.
// So a call that was made until now may have been answered already, even if an owner reports only
// later where it is.
func (x *Router) LinkUp(m *registry.Member) {
	m.LastLostCall.Store(x.last.Load())
	x.ordering.LinkUp(m)
}

// deliveredHere returns the numbers of the open calls that were delivered here, by the member of
// their caller.
func (x *Router) deliveredHere() map[*registry.Member]wire.Numbers {
	delivered := map[*registry.Member]wire.Numbers{}
	x.pending(func(_ Callee, caller Caller) {
		c, ok := caller.(*remoteCaller)
		if ok {
			delivered[c.to] = delivered[c.to].Add(c.call)
		}
	})
	return delivered
}

// onLost handles that the links between two other members broke. Calls made here that one of them
// forwarded to the other are lost if the other does not have them. The sender has included the
// calls that it has. The other member is asked, since it may have sent its report before the sender
// noticed.
func (x *Router) onLost(from *registry.Member, report wire.Lost) {
	lost := x.table.Member(report.Router)
	if lost == nil {
		return
	}
	from.LastLostCallVia.Store(lost, x.last.Load())
	x.cancelMissing(from, lost, report.Calls, x.last.Load())
	peer.Send(lost, nil, wire.OpenCallsQuery{Owner: from.Hash, Last: x.last.Load()})
}

// onOpenCallsQuery answers with the sender's open calls that were delivered here.
func (x *Router) onOpenCallsQuery(from *registry.Member, query wire.OpenCallsQuery) {
	answer := func() {
		peer.Send(from, nil, wire.OpenCalls{Owner: query.Owner, Last: query.Last, Calls: x.deliveredHere()[from]})
	}
	owner := x.table.Member(query.Owner)
	if query.LaterIfLinked && owner != nil && owner.Up.Load() {
		x.clock.AfterFunc(member.BreakAfter, answer)
		return
	}
	answer()
}

// onOpenCalls handles that answer, for the calls up to the last one at the time of the query.
func (x *Router) onOpenCalls(from *registry.Member, open wire.OpenCalls) {
	owner := x.table.Member(open.Owner)
	if owner != nil {
		x.cancelMissing(from, owner, open.Calls, open.Last)
	}
}

// cancelMissing answers the calls that an owner forwarded to a member that does not have them.
func (x *Router) cancelMissing(at, owner *registry.Member, present wire.Numbers, last uint64) {
	delivered := map[uint64]bool{}
	for call := range present.All {
		delivered[call] = true
	}
	x.answerLostWhere(owner, func(call uint64, c *openCall) bool {
		return c.at == at && c.forwarder == owner && call <= last && !delivered[call]
	})
}

// answerLostWhere answers the calls that which selects, because they were lost with a member.
func (x *Router) answerLostWhere(m *registry.Member, which func(uint64, *openCall) bool) {
	if flaw.Is(flaw.NoLostAnswers) {
		return
	}
	x.open.each(func(call uint64, c openCall) {
		if !which(call, &c) {
			return
		}
		taken, open := x.open.take(call)
		if !open {
			return
		}
		text := fmt.Sprintf("the call was lost: router %s, which had it, cannot be reached", m.Replica)
		if taken.asks && taken.forwarder == nil && taken.lost == 0 && x.Settings(taken.realm, taken.name, nil).Idempotent {
			x.answerLostQuestion(taken.callRecord, text)
			return
		}
		answerLost(taken.caller, text)
	})
}

// answerLostQuestion answers an idempotent call that went to the owner only because this router knew no callee. It
// counts as lost if there is a registration that the owner may have known. That is known here after OrderWait.
func (x *Router) answerLostQuestion(c callRecord, text string) {
	x.clock.AfterFunc(waiting.OrderWait, func() {
		p := x.Serving(c.realm, c.name)
		if p != nil && p.Key.Match == registry.Exact {
			answerLost(c.caller, text)
			return
		}
		x.failNoProcedure(&routing{callRecord: c, uri: c.name})
	})
}

// lossPause is what each loss of a call adds to the pause of answerUnreachable.
const lossPause = 250 * time.Millisecond

// answerUnreachable answers a call that an owner has forwarded beyond the links of this router. While a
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
// began, and before this router knew that the member has it. In that case no other router will
// report the loss.
func mayHaveLost(m *registry.Member, call uint64, owner *registry.Member) bool {
	if !m.Up.Load() || call <= m.LastLostCall.Load() {
		return true
	}
	before, ok := m.LastLostCallVia.Load(owner)
	return ok && call <= before.(uint64)
}
