package cluster

import (
	"context"
	"errors"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
)

// progressiveCall is a progressive call on another replica. A piece is sent when the callee has
// taken the previous one. So the pieces keep their order, and a slow callee slows down its caller.
type progressiveCall struct{ taken chan struct{} }

func newProgressiveCall() *progressiveCall { return &progressiveCall{taken: make(chan struct{}, 1)} }

// progressCheckInterval is how often a waiting piece checks whether its call is over.
const progressCheckInterval = 100 * time.Millisecond

// WaitRoom implements Waiter.
func (p *progressiveCall) WaitRoom(ctx context.Context) error {
	look := time.NewTimer(progressCheckInterval)
	defer look.Stop()
	select {
	case <-p.taken:
		select {
		case p.taken <- struct{}{}: // for Continue, which will be called again
		default:
		}
	case <-look.C:
	case <-ctx.Done():
		return ctx.Err()
	}
	return nil
}

// Continue sends a further piece of a progressive call (a CALL with the same request) to its callee
// on another replica. call is the last number that Caller.Sent received. If it returns a Waiter,
// the caller must wait for it and call Continue again. A piece of a call that is over is dropped.
func (r *Realm) Continue(call uint64, c *Call) Waiter {
	x := r.node.calls
	open, ok := x.open.get(call)
	if !ok || open.progress == nil {
		return x.waitForNumber(call, c)
	}
	if open.at.Full() {
		return *open.at.Link.Load()
	}
	select {
	case <-open.progress.taken:
	default:
		return open.progress
	}
	if open, ok = x.open.get(call); !ok {
		return x.waitForNumber(call, c)
	}
	// By now it is known where the callee is.
	sendTo(open.at, &frame{via: c.Via, kind: framePiece, call: call, flags: c.Flags, details: c.Details, Payload: c.Payload})
	return nil
}

// waitForNumber handles a piece of a call that is not on another replica. The call is over, or it
// waits and will be sent with another number.
func (x *calls) waitForNumber(call uint64, c *Call) Waiter {
	if !c.Caller.Open() {
		return nil
	}
	var w Waiter = pause{clock: x.clock}
	x.withWaiting(call, func(at *waitState) {
		if at.left == nil {
			at.left = make(chan struct{})
		}
		w = untilClosed(at.left)
	})
	return w
}

type untilClosed chan struct{}

// WaitRoom implements Waiter.
func (c untilClosed) WaitRoom(ctx context.Context) error {
	select {
	case <-c:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// startProgress notes that a callee here has the first piece of a progressive call from another
// replica. It requests the next piece, unless the callee has already answered.
func (x *calls) startProgress(c *remoteCaller, callee Callee) {
	if !c.progressive {
		return
	}
	key := c.key()
	x.progressive.Set(key, remoteInvocation{callee, c})
	if c.over.Load() {
		x.progressive.Delete(key)
		return
	}
	sendTo(c.to, &frame{kind: framePieceTaken, call: c.call})
}

// onPieceTaken handles that the callee has taken a piece.
func (x *calls) onPieceTaken(from *registry.Member, f *frame) {
	var progress *progressiveCall
	x.open.update(f.call, func(c *openCall) {
		if progress = c.progress; progress != nil {
			c.at = from
		}
	})
	if progress != nil {
		select {
		case progress.taken <- struct{}{}:
		default:
		}
	}
}

func (x *calls) onPiece(from *registry.Member, f *frame) {
	to, ok := x.progressive.Get(remoteCall{from, f.call})
	if ok && !x.deliverPiece(from, f, to) {
		x.deliverPieceLater(from, x.copyFrame(f), to)
	}
}

// deliverPiece passes a piece to the callee. It reports false if the callee has no room.
func (x *calls) deliverPiece(from *registry.Member, f *frame, to remoteInvocation) bool {
	err := to.callee.Continue(&Delivery{Caller: to.caller, Details: f.details, Payload: f.Payload, Flags: f.flags})
	if errors.Is(err, ErrBusy) {
		return false
	}
	if f.flags&Progress != 0 {
		sendTo(from, &frame{kind: framePieceTaken, call: f.call})
	}
	return true
}

func (x *calls) deliverPieceLater(from *registry.Member, f *frame, to remoteInvocation) {
	x.clock.AfterFunc(routePause, func() {
		if _, ok := x.progressive.Get(remoteCall{from, f.call}); ok && !x.deliverPiece(from, f, to) {
			x.deliverPieceLater(from, f, to)
			return
		}
		x.freeFrame(f)
	})
}

// dropProgress removes the progressive calls from a member whose links broke.
func (x *calls) dropProgress(m *registry.Member) {
	x.progressive.Each(func(k remoteCall, _ remoteInvocation) {
		if k.origin == m {
			x.progressive.Delete(k)
		}
	})
	x.streams.Each(func(k remoteCall, _ *answerStream) {
		if k.origin == m {
			x.streams.Delete(k)
		}
	})
}
