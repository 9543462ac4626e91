package calls

import (
	"context"
	"errors"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/wire"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// progressiveCall is the flow control of a progressive call whose callee is on another router. Each of its CALL messages, or
// pieces, is sent only after the callee has accepted the previous one. So the pieces keep their order, and a slow callee
// slows down its caller.
type progressiveCall struct{ acked chan struct{} }

func newProgressiveCall() *progressiveCall { return &progressiveCall{acked: make(chan struct{}, 1)} }

// markAcked records that the callee has accepted a piece, so that the next piece may be sent.
func (p *progressiveCall) markAcked() {
	select {
	case p.acked <- struct{}{}:
	default:
	}
}

// progressCheckInterval is how often the next part of a progressive call, while it waits to be sent, checks whether the call
// has ended.
const progressCheckInterval = 100 * time.Millisecond

// WaitRoom blocks until the callee has accepted the previous piece of the progressive call, for at most
// progressCheckInterval.
func (p *progressiveCall) WaitRoom(ctx context.Context) error {
	timer := time.NewTimer(progressCheckInterval)
	defer timer.Stop()
	select {
	case <-p.acked:
		p.markAcked() // refill p.acked, from which Router.Continue receives when it is retried
	case <-timer.C:
	case <-ctx.Done():
		return ctx.Err()
	}
	return nil
}

// Continue sends the next piece of a progressive call, or returns a Waiter if it cannot be sent yet. See
// cluster.Realm.Continue.
func (rt *Router) Continue(call uint64, c *Call) Waiter {
	open, ok := rt.open.get(call)
	if !ok || open.progress == nil {
		return rt.waitUntilRouted(call, c)
	}
	if open.currentRouter.Full() {
		return *open.currentRouter.Link.Load()
	}
	select {
	case <-open.progress.acked:
	default:
		return open.progress
	}
	open, ok = rt.open.get(call)
	if !ok {
		return rt.waitUntilRouted(call, c)
	}
	// The acknowledgement of the previous piece has set open.currentRouter to the callee's router.
	wire.Send(open.currentRouter, c.Via, wire.Piece{Number: call, Flags: uint8(c.Flags), Details: c.Details, Payload: c.Payload})
	return nil
}

// waitUntilRouted handles a further message of a progressive call that is not open at another router. It returns nil if the
// call has ended. Otherwise the call is queued or being routed, and it returns a Waiter after which the message can be tried
// again, under the call's new number.
func (rt *Router) waitUntilRouted(call uint64, c *Call) Waiter {
	if !c.Caller.Open() {
		return nil
	}
	var w Waiter = sleepWaiter{clock: rt.clock}
	rt.withQueuedCall(call, func(at *waitState) {
		if at.dequeued == nil {
			at.dequeued = make(chan struct{})
		}
		w = channelWaiter(at.dequeued)
	})
	return w
}

type channelWaiter chan struct{}

// WaitRoom blocks until the channel is closed or ctx is done.
func (c channelWaiter) WaitRoom(ctx context.Context) error {
	select {
	case <-c:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// startProgress records that a local callee has received the first message of a progressive call from another router. It
// asks that router for the next message, unless the callee has already answered.
func (rt *Router) startProgress(c *RemoteCaller, callee Callee) {
	if !c.progressive {
		return
	}
	key := c.key()
	rt.progressive.Set(key, remoteInvocation{callee, c})
	if c.ended.Load() {
		rt.progressive.Delete(key)
		return
	}
	wire.Send(c.callerRouter, nil, wire.PieceAck{Number: c.call})
}

// onPieceAck handles the acknowledgement of a progressive call's piece, which allows the next piece to be sent.
func (rt *Router) onPieceAck(from *registry.Member, taken wire.PieceAck) {
	var progress *progressiveCall
	rt.open.update(taken.Number, func(c *openCall) {
		progress = c.progress
		if progress != nil {
			c.currentRouter = from
		}
	})
	if progress != nil {
		progress.markAcked()
	}
}

// onPiece passes a piece of a progressive call to its local callee, or retries later if the callee's outbound queue is full.
func (rt *Router) onPiece(from *registry.Member, f *wire.Frame) {
	to, ok := rt.progressive.Get(remoteCall{from, f.Piece().Number})
	if ok && !rt.deliverPiece(from, f, to) {
		rt.deliverPieceLater(from, rt.copyFrame(f), to)
	}
}

// deliverPiece passes a piece of a progressive call to the callee, and acknowledges it. It returns false if the callee's
// outbound queue is full.
func (rt *Router) deliverPiece(from *registry.Member, f *wire.Frame, to remoteInvocation) bool {
	piece := f.Piece()
	flags := CallFlags(piece.Flags)
	err := to.callee.Continue(&Delivery{Caller: to.caller, Details: piece.Details, Payload: piece.Payload, Flags: flags})
	if errors.Is(err, ErrBusy) {
		return false
	}
	if flags&Progress != 0 {
		wire.Send(from, nil, wire.PieceAck{Number: piece.Number})
	}
	return true
}

func (rt *Router) deliverPieceLater(from *registry.Member, f *wire.Frame, to remoteInvocation) {
	rt.clock.AfterFunc(RetryInterval, func() {
		_, open := rt.progressive.Get(remoteCall{from, f.Piece().Number})
		if open && !rt.deliverPiece(from, f, to) {
			rt.deliverPieceLater(from, f, to)
			return
		}
		rt.freeFrame(f)
	})
}

// dropProgress discards the state of progressive calls and progressive results for the callers at the router m, whose links
// broke.
func (rt *Router) dropProgress(m *registry.Member) {
	rt.progressive.Each(func(k remoteCall, _ remoteInvocation) {
		if k.origin == m {
			rt.progressive.Delete(k)
		}
	})
	rt.streams.Each(func(k remoteCall, _ *answerStream) {
		if k.origin == m {
			rt.streams.Delete(k)
		}
	})
}

// sleepWaiter is a Waiter that sleeps for one polling interval.
type sleepWaiter struct{ clock Clock }

func (w sleepWaiter) WaitRoom(ctx context.Context) error {
	over := make(chan struct{})
	w.clock.AfterFunc(RetryInterval, func() { close(over) })
	select {
	case <-over:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
