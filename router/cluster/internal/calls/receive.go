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
	case wire.KindCreditRequest:
		x.onCreditRequest(f.Via, from, f.CreditRequest())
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

// refuse sends the call in f back to the caller's router, with its payload and the reason why, so that this router need not
// store it.
func (x *Router) refuse(to *registry.Member, f *wire.Frame, why waiting.Reason) {
	x.reply(to, f.Via, f.Refusal(why))
}
