package calls

import (
	"cmp"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/waiting"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// LocalCallee and LocalCaller have the methods that the dealer implements in addition to Callee and Caller. The adapters in
// this file supply defaults for other implementations.

var _ RemoteCaller = (*remoteCaller)(nil)

// sessionOf returns the local callee e as a LocalCallee, using an adapter if it does not implement that interface.
func sessionOf(e *registry.Entry) LocalCallee {
	complete, ok := e.Handle.(LocalCallee)
	if ok {
		return complete
	}
	return basicCallee{calleeOf(e)}
}

// basicCallee implements LocalCallee with defaults, for a callee that implements only Callee.
type basicCallee struct{ callee Callee }

func (c basicCallee) Room(registration wamp.ID) (int, error) {
	open, limit := c.callee.Load(registration)
	limit = cmp.Or(limit, waiting.Unlimited)
	if open >= limit {
		return 0, ErrLimit
	}
	return limit - open, nil
}

func (c basicCallee) SharedRoom(registration wamp.ID) (own, shared int, ok bool) {
	own, _ = c.Room(registration)
	return own, waiting.Unlimited, true
}

func (basicCallee) Usage(wamp.ID, string) waiting.RouterUsage { return waiting.RouterUsage{} }

func (basicCallee) Conversion(from wamp.Format) (to wamp.Format, limit int) { return from, 0 }

func (basicCallee) OpenCalls() (calls, invocations int) { return 0, 0 }

func (basicCallee) WhenResponsive(f func()) { f() }

// dealerCall returns c.caller as a LocalCaller, or a no-op implementation if it does not implement that interface.
func (c *callRecord) dealerCall() LocalCaller {
	complete, ok := c.caller.(LocalCaller)
	if ok {
		return complete
	}
	return basicCaller{}
}

// basicCaller implements LocalCaller with no-ops, for a caller that implements only Caller, such as the router itself.
type basicCaller struct{}

func (basicCaller) RetainedPayload() (wamp.Payload, bool) { return wamp.Payload{}, false }

func (basicCaller) RecordWait(string, wamp.Dict, time.Time) {}

func (basicCaller) InheritedStartTime() time.Time { return time.Time{} }

func (basicCaller) TimeoutLeft() uint32 { return 0 }

func (basicCaller) Addressee() wamp.ID { return 0 }

func (basicCaller) AddresseeWithdrawn() {}

func (basicCaller) IsFromSession(wamp.ID) bool { return false }

func (basicCaller) MayBeNested() bool { return false }

func (basicCaller) RefusedInMinority() {}

func (basicCaller) FairnessGroup(_, _ string) waiting.FairnessGroup { return waiting.FairnessGroup{} }

func (basicCaller) WhenEnded(f func()) { f() }

func (basicCaller) RefuseOverloaded(*backlog.Via, wamp.Payload) bool { return false }
