package calls

import (
	"cmp"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/base/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/base/contract"
	"github.com/wamp-operator/wamp-operator/router/internal/shared/waiting"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Package contract defines the methods that the dealer implements in addition to Callee and Caller. The adapters in this
// file supply defaults for other implementations.

var _ contract.RemoteCaller = (*remoteCaller)(nil)

// sessionOf returns the local callee e as a contract.Callee, using an adapter if it does not implement that interface.
func sessionOf(e *registry.Entry) contract.Callee {
	complete, ok := e.Handle.(contract.Callee)
	if ok {
		return complete
	}
	return basicCallee{calleeOf(e)}
}

// basicCallee implements contract.Callee with defaults, for a callee that implements only Callee.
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

func (basicCallee) Usage(wamp.ID, string) contract.Usage { return contract.Usage{} }

func (basicCallee) Conversion(from wamp.Format) (to wamp.Format, limit int) { return from, 0 }

func (basicCallee) OpenCalls() (calls, invocations int) { return 0, 0 }

func (basicCallee) WhenResponsive(f func()) { f() }

// dealerCall returns c.caller as a contract.Caller, or a no-op implementation if it does not implement that interface.
func (c *callRecord) dealerCall() contract.Caller {
	complete, ok := c.caller.(contract.Caller)
	if ok {
		return complete
	}
	return basicCaller{}
}

// basicCaller implements contract.Caller with no-ops, for a caller that implements only Caller, such as the router itself.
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

func (basicCaller) FairnessGroup(_, _ string) contract.FairnessGroup { return contract.FairnessGroup{} }

func (basicCaller) WhenEnded(f func()) { f() }

func (basicCaller) RefuseOverloaded(*backlog.Via, wamp.Payload) bool { return false }
