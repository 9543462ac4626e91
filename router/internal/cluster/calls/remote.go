package calls

import (
	"sync/atomic"

	"github.com/wamp-operator/wamp-operator/internal/budget"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/wire"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// remoteCaller is a caller on another router.
type remoteCaller struct {
	x            *Router
	callerRouter *registry.Member
	call         uint64
	progressive  bool // true for a progressive call, of which further CALL messages may arrive
	ended        atomic.Bool
	// stream orders and throttles the answers. It is nil unless the caller accepts progressive results.
	stream     *answerStream
	invocation wamp.ID // the id of the call's INVOCATION, set by the callee
}

func (c *remoteCaller) key() remoteCall { return remoteCall{c.callerRouter, c.call} }

// Invocation returns a pointer through which the callee stores and reads the id of the call's INVOCATION.
func (c *remoteCaller) Invocation() *wamp.ID { return &c.invocation }

func newRemoteCaller(x *Router, to *registry.Member, call uint64, flags CallFlags) *remoteCaller {
	c := &remoteCaller{x: x, callerRouter: to, call: call, progressive: flags&Progress != 0}
	if flags&ReceiveProgress != 0 {
		c.stream = &answerStream{}
	}
	return c
}

// Open always returns true, because only the caller's router knows whether an answer is still expected.
func (c *remoteCaller) Open() bool { return true }

// Sent does nothing, because a call from another router is not sent any further.
func (c *remoteCaller) Sent(uint64) {}

// Memory returns this router's budget for copies of frames. The caller's own budget is at the caller's router.
func (c *remoteCaller) Memory() *budget.Budget { return c.x.Memory }

// Role implements Caller. It returns nil, since only the caller's router knows the role.
func (c *remoteCaller) Role() []byte { return nil }

// Refusal always returns nil, because the caller's router checks the permission to call.
func (c *remoteCaller) Refusal(string) *registry.Error { return nil }

// Room returns nil if the callee may send more progressive results, and otherwise a Waiter that blocks until it may.
func (c *remoteCaller) Room() Waiter {
	if c.callerRouter.Full() {
		return *c.callerRouter.Link.Load()
	}
	if c.stream != nil {
		return c.stream.backpressure()
	}
	return nil
}

// Answer sends a result or an error to the caller's router.
func (c *remoteCaller) Answer(a *Answer) {
	answer := wire.Answer{
		Number:         c.call,
		Progress:       a.Progress,
		Error:          a.Error,
		Lost:           a.Lost,
		CalleeDuration: a.Served,
		Details:        a.Details,
		Payload:        a.Payload,
	}
	if !a.Progress {
		c.forget()
	} else if c.stream != nil {
		c.stream.count(c, a)
	}
	if c.stream != nil {
		f := answer.Frame()
		c.stream.send(c, a.Via, &f)
		return
	}
	f := wire.NewFrame()
	answer.Fill(f)
	if !wire.SendFrame(c.callerRouter, a.Via, f) {
		c.x.replyLater(c.callerRouter, answer.Frame())
	}
}

// forget frees this router's state for a call that is no longer open at its callee.
func (c *remoteCaller) forget() {
	c.x.invocations.remove(c)
	if c.stream != nil {
		c.x.streams.Delete(c.key())
	}
	if c.progressive {
		c.ended.Store(true)
		c.x.progressive.Delete(c.key())
	}
}
