package calls

import (
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/waiting"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/wire"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// Receive handles a frame from the link for calls. It never blocks: calls that cannot be delivered
// are returned to the caller's router. The frame is valid only during the call.
func (rt *Router) Receive(from *registry.Member, f *wire.Frame) {
	f.UseLocalID(rt.table)
	switch f.Kind {
	case wire.KindCall:
		rt.onCall(from, f)
	case wire.KindDispatchRequest:
		rt.onDispatchRequest(from, f)
	case wire.KindDispatchedCall:
		rt.onDispatchedCall(f)
	case wire.KindRouted:
		rt.onRouted(from, f.Routed())
	case wire.KindTurnTaken:
		rt.onTurnTaken(f.TurnTaken())
	case wire.KindRefused:
		rt.onRefused(f.Via, from, f.Refused())
	case wire.KindAnswer:
		rt.onAnswer(f.Via, from, f.Answer())
	case wire.KindCalleeFrozen:
		rt.onCalleeFrozen(f.CalleeFrozen())
	case wire.KindCancel:
		rt.onCancel(f.Via, from, f.Cancel())
	case wire.KindResultsAck:
		rt.onResultsAck(from, f.ResultsAck())
	case wire.KindPieceAck:
		rt.onPieceAck(from, f.PieceAck())
	case wire.KindLinkLost:
		rt.onLinkLost(from, f.LinkLost())
	case wire.KindOpenCallsQuery:
		rt.onOpenCallsQuery(from, f.OpenCallsQuery())
	case wire.KindOpenCalls:
		rt.onOpenCalls(from, f.OpenCalls())
	case wire.KindEndedCallsQuery:
		rt.onEndedCallsQuery(from, f.EndedCallsQuery())
	case wire.KindEndedCalls:
		rt.onEndedCalls(from, f.EndedCalls())
	case wire.KindLoad:
		rt.onLoad(from, f.Load())
	case wire.KindCreditRequest:
		rt.onCreditRequest(f.Via, from, f.CreditRequest())
	case wire.KindCredit:
		rt.onCredit(f.Via, from, f.Credit())
	case wire.KindPathProbe:
		rt.onPathProbe(f.Via, from, f.PathProbe())
	case wire.KindPathProbeAck:
		rt.onPathProbeAck(f.Via, f.PathProbeAck())
	case wire.KindPiece:
		rt.onPiece(from, f)
	case wire.KindOrderMarker:
		rt.ordering.OnMarker(from, f.OrderMarker())
	}
}

// refuse sends the call in f back to the caller's router, with its payload and the reason why, so that this router need not
// store it.
func (rt *Router) refuse(to *registry.Member, f *wire.Frame, why waiting.Reason) {
	rt.reply(to, f.Via, f.Refusal(why))
}
