package calls

import (
	"sync/atomic"

	"github.com/wamp-operator/wamp-operator/internal/budget"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/wire"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// RemoteCaller is a caller on another router. Only that router knows the caller's role, and checks its permission to call.
type RemoteCaller struct {
	CallerDefaults
	x            *Router
	callerRouter *registry.Member
	call         uint64
	progressive  bool // true for a progressive call, of which further CALL messages may arrive
	ended        atomic.Bool
	// stream orders and throttles the answers. It is nil unless the caller accepts progressive results.
	stream     *answerStream
	invocation wamp.ID // the id of the call's INVOCATION, set by the callee
}

func (c *RemoteCaller) key() remoteCall { return remoteCall{c.callerRouter, c.call} }

// Invocation returns a pointer through which the callee stores and reads the id of the call's INVOCATION. The callee's
// lock guards that id.
func (c *RemoteCaller) Invocation() *wamp.ID { return &c.invocation }

func newRemoteCaller(x *Router, to *registry.Member, call uint64, flags CallFlags) *RemoteCaller {
	c := &RemoteCaller{x: x, callerRouter: to, call: call, progressive: flags&Progress != 0}
	if flags&ReceiveProgress != 0 {
		c.stream = &answerStream{}
	}
	return c
}

// Open always returns true, because only the caller's router knows whether an answer is still expected.
func (c *RemoteCaller) Open() bool { return true }

// Sent does nothing, because a call from another router is not sent any further.
func (c *RemoteCaller) Sent(uint64) {}

// Duplicate asks the caller's router, which has the copy of the call, to send it to a second callee.
func (c *RemoteCaller) Duplicate(frozen uint64) {
	c.x.reply(c.callerRouter, nil, wire.CalleeFrozen{Number: c.call, Callee: frozen}.Frame())
}

// Memory returns this router's budget for copies of frames. The caller's own budget is at the caller's router.
func (c *RemoteCaller) Memory() *budget.Budget { return c.x.Memory }

// Room returns nil if the callee may send more progressive results, and otherwise a Waiter that blocks until it may.
func (c *RemoteCaller) Room() Waiter {
	if c.callerRouter.Full() {
		return *c.callerRouter.Link.Load()
	}
	if c.stream != nil {
		return c.stream.backpressure()
	}
	return nil
}

// Answer sends a result or an error to the caller's router.
func (c *RemoteCaller) Answer(a *Answer) {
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
func (c *RemoteCaller) forget() {
	c.x.invocations.remove(c)
	if c.stream != nil {
		c.x.streams.Delete(c.key())
	}
	if c.progressive {
		c.ended.Store(true)
		c.x.progressive.Delete(c.key())
	}
}
