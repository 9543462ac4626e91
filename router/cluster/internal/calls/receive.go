package calls

import (
	"github.com/wamp-operator/wamp-operator/router/cluster/internal/wire"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/shared/waiting"
)

// Receive handles a frame from the link for calls. It never blocks: calls that cannot be delivered
// are returned to the caller's router. The frame is valid only during the call.
func (x *Router) Receive(from *registry.Member, f *wire.Frame) {
	f.UseLocalID(x.table)
	switch f.Kind {
	case wire.KindCall:
		x.onCall(from, f)
	case wire.KindDispatchRequest:
		x.onDispatchRequest(from, f)
	case wire.KindDispatchedCall:
		x.onDispatchedCall(f)
	case wire.KindRouted:
		x.onRouted(from, f.Routed())
	case wire.KindRefused:
		x.onRefused(f.Via, from, f.Refused())
	case wire.KindAnswer:
		x.onAnswer(f.Via, from, f.Answer())
	case wire.KindCancel:
		x.onCancel(f.Via, from, f.Cancel())
	case wire.KindResultsAck:
		x.onResultsAck(from, f.ResultsAck())
	case wire.KindPieceAck:
		x.onPieceAck(from, f.PieceAck())
	case wire.KindLinkLost:
		x.onLinkLost(from, f.LinkLost())
	case wire.KindOpenCallsQuery:
		x.onOpenCallsQuery(from, f.OpenCallsQuery())
	case wire.KindOpenCalls:
		x.onOpenCalls(from, f.OpenCalls())
	case wire.KindEndedCallsQuery:
		x.onEndedCallsQuery(from, f.EndedCallsQuery())
	case wire.KindEndedCalls:
		x.onEndedCalls(from, f.EndedCalls())
	case wire.KindLoad:
		x.onLoad(from, f.Load())
	case wire.KindCreditRequest:
		x.onCreditRequest(f.Via, from, f.CreditRequest())
	case wire.KindCredit:
		x.onCredit(f.Via, from, f.Credit())
	case wire.KindPathProbe:
		x.onPathProbe(f.Via, from, f.PathProbe())
	case wire.KindPathProbeAck:
		x.onPathProbeAck(f.Via, f.PathProbeAck())
	case wire.KindPiece:
		x.onPiece(from, f)
	case wire.KindOrderMarker:
		x.ordering.OnMarker(from, f.OrderMarker())
	}
}

// refuse sends the call in f back to the caller's router, with its payload and the reason why, so that this router need not
// store it.
func (x *Router) refuse(to *registry.Member, f *wire.Frame, why waiting.Reason) {
	x.reply(to, f.Via, f.Refusal(why))
}
