package calls

import (
	"fmt"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/waiting"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/wire"
	"github.com/wamp-operator/wamp-operator/router/internal/gossip/member"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// LinkDown fails the calls that were at the router m when the links to m broke; last is the highest call number at that
// time. Whether a callee has received them is unknown. Calls that this router and m forwarded to each other may be lost as
// well, even if their callers are on other routers. So LinkDown notifies all routers, and sends each the numbers of its open
// calls that were delivered here.
func (rt *Router) LinkDown(m *registry.Member, last uint64) {
	m.LastLostCall.Store(last)
	rt.dropProgress(m)
	rt.dropLoads(m)
	rt.open.each(func(call uint64, c openCall) {
		if c.currentRouter == m && call <= last {
			rt.answerLostWith(m, call)
		}
	})
	delivered := rt.deliveredHere()
	for _, other := range rt.table.AllMembers() {
		wire.Send(other, nil, wire.LinkLost{Router: m.Hash, Calls: delivered[other]})
	}
	rt.askForOpenCalls(m, last)
	rt.checkOrphanedInvocations()
}

// askForOpenCalls is called after the links to the router owner broke. It finds the local callers' calls, up to the number
// last, that owner has forwarded, and asks the callees' routers which of them have arrived. Those routers also send such a
// report when their own links to owner break. But that report may be too early, because owner keeps forwarding calls until
// it notices the break too.
func (rt *Router) askForOpenCalls(owner *registry.Member, last uint64) {
	at := map[*registry.Member]bool{}
	rt.open.each(func(call uint64, c openCall) {
		if c.forwarder == owner && call <= last {
			at[c.currentRouter] = true
		}
	})
	if len(at) == 0 {
		return
	}
	for _, other := range rt.table.AllMembers() {
		if at[other] {
			wire.Send(other, nil, wire.OpenCallsQuery{Owner: owner.Hash, LastCall: last, DelayIfLinked: true})
		}
	}
}

// LinkUp is called when new links to the router m are established. Answers that m sent on the old links may be lost. So any
// call made until now is treated as lost if another router reports later that it has forwarded the call to m.
func (rt *Router) LinkUp(m *registry.Member) {
	m.LastLostCall.Store(rt.lastNumber.Load())
	rt.ordering.LinkUp(m)
}

// deliveredHere maps each other router to the numbers of its calls that are open at local callees.
func (rt *Router) deliveredHere() map[*registry.Member]wire.CallNumbers {
	delivered := map[*registry.Member]wire.CallNumbers{}
	rt.eachOpenInvocation(func(_ Callee, caller Caller) {
		c, ok := caller.(*RemoteCaller)
		if ok {
			delivered[c.callerRouter] = delivered[c.callerRouter].Add(c.call)
		}
	})
	return delivered
}

// onLinkLost handles a report that the links between the sender and a third router broke. A local call that one of them
// forwarded to the other is lost unless it has arrived. The report lists the calls that have arrived at the sender. The
// third router is asked for its list, since it may have sent its own report before the sender noticed the break.
func (rt *Router) onLinkLost(from *registry.Member, report wire.LinkLost) {
	lost := rt.table.Member(report.Router)
	if lost == nil {
		return
	}
	from.LastLostCallVia.Store(lost, rt.lastNumber.Load())
	rt.cancelMissing(from, lost.Hash, report.Calls, rt.lastNumber.Load())
	wire.Send(lost, nil, wire.OpenCallsQuery{Owner: from.Hash, LastCall: rt.lastNumber.Load()})
}

// onOpenCallsQuery answers with the sender's open calls that were delivered here.
func (rt *Router) onOpenCallsQuery(from *registry.Member, query wire.OpenCallsQuery) {
	answer := func() {
		wire.Send(from, nil, wire.OpenCalls{Owner: query.Owner, LastCall: query.LastCall, Calls: rt.deliveredHere()[from]})
	}
	owner := rt.table.Member(query.Owner)
	if query.DelayIfLinked && owner != nil && owner.Up.Load() {
		rt.clock.AfterFunc(member.BreakAfter, answer)
		return
	}
	answer()
}

// onOpenCalls handles another router's list of this router's calls that are open there, which was requested after a link
// broke. It fails the calls made before the request that have not arrived.
func (rt *Router) onOpenCalls(from *registry.Member, open wire.OpenCalls) {
	rt.cancelMissing(from, open.Owner, open.Calls, open.LastCall)
}

// cancelMissing fails the calls that one router (owner) has forwarded to another (at), but that are not in present, the list
// of the calls that have arrived. It ignores call numbers above last. owner is a hash, since that router may be no member any more.
func (rt *Router) cancelMissing(at *registry.Member, owner uint64, present wire.CallNumbers, last uint64) {
	delivered := map[uint64]bool{}
	for call := range present.All {
		delivered[call] = true
	}
	rt.open.each(func(call uint64, c openCall) {
		if c.currentRouter == at && c.forwarder != nil && c.forwarder.Hash == owner && call <= last && !delivered[call] {
			rt.answerLostWith(c.forwarder, call)
		}
	})
}

// answerLostWith fails a call in flight as lost with the router m, unless the call has ended.
func (rt *Router) answerLostWith(m *registry.Member, call uint64) {
	taken, open := rt.open.take(call)
	if !open {
		return
	}
	text := fmt.Sprintf("the call was lost: router %s, which had it, cannot be reached", m.Replica)
	if taken.calleeUnknown && taken.forwarder == nil && taken.lostAttempts == 0 && rt.Settings(taken.realm, taken.name, nil).Idempotent {
		rt.answerLostLookup(taken.callRecord, text)
		return
	}
	answerLost(taken.caller, text)
}

// answerLostLookup fails an idempotent call for which this router knew no callee, and which was lost after being sent to
// another router to find one. It first waits for OrderWait, by which time any registration known to that router has arrived
// here. If the URI is registered then, the call is reported as lost, and otherwise as having no callee.
func (rt *Router) answerLostLookup(c callRecord, text string) {
	rt.clock.AfterFunc(waiting.OrderWait, func() {
		p := rt.ProcedureFor(c.realm, c.name)
		if p != nil && p.Key.Match == wamp.Exact {
			answerLost(c.caller, text)
			return
		}
		rt.failNoProcedure(&routing{callRecord: c, uri: c.name})
	})
}

// backoffPerLoss slows the retries of a call whose callee's router is unreachable. The error is delayed by this much for
// each earlier attempt that was lost.
const backoffPerLoss = 250 * time.Millisecond

// answerUnreachable fails a call that was forwarded to a router which this router cannot reach. While a network partition
// heals, that happens to each retry of an idempotent call. So as a back-off, the answer is delayed in proportion to losses,
// the number of attempts lost so far.
func (rt *Router) answerUnreachable(caller Caller, losses int) {
	answer := func() { answerLost(caller, "the call was lost: the router of its callee cannot be reached") }
	if losses == 0 {
		answer()
		return
	}
	rt.clock.AfterFunc(min(time.Duration(losses)*backoffPerLoss, waiting.OrderWait), answer)
}

// mayHaveLost reports whether a forwarded call, or its answer, may have been lost without any other router reporting it.
// That is the case if a link on its route broke after the call began, but before this router learned the route. owner is the
// forwarding router, and m the callee's router.
func mayHaveLost(m *registry.Member, call uint64, owner *registry.Member) bool {
	if !m.Up.Load() || call <= m.LastLostCall.Load() {
		return true
	}
	before, ok := m.LastLostCallVia.Load(owner)
	return ok && call <= before.(uint64)
}
