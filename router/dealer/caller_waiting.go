package dealer

import (
	"slices"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/cluster"
	"github.com/wamp-operator/wamp-operator/router/internal/base/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/base/contract"
	"github.com/wamp-operator/wamp-operator/router/internal/base/refusals"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Calls wait in the cluster. This file has what the cluster and their caller ask each other about them.

var _ contract.Caller = (*call)(nil)

// CallsWait reports whether a call of this session waits at this replica for a callee. It may be called from any goroutine.
func (cl *callerSide) CallsWait() bool {
	return cl.CallsWaitUntil(time.Time{})
}

// CallsWaitUntil is like CallsWait, but leaves out the calls whose wait spec.queue ends before a time.
func (cl *callerSide) CallsWaitUntil(t time.Time) bool {
	var open []uint64
	cl.mu.Lock()
	for _, c := range cl.calls.Ascending() {
		if c.Open() {
			open = append(open, c.sentNumber.Load())
		}
	}
	cl.mu.Unlock()
	return slices.ContainsFunc(open, func(call uint64) bool {
		deadline, limited := cl.dealer.realm.QueueDeadline(call)
		if limited {
			return !deadline.Before(t)
		}
		return cl.dealer.realm.Waits(call)
	})
}

// Serving implements contract.Caller.
func (c *call) Serving() bool {
	_, invocations := c.client.whole.OpenCalls()
	return invocations > 0
}

// Flow implements contract.Caller.
func (c *call) Flow(by, attribute string) contract.Flow {
	s := c.client.session
	switch {
	case v1alpha1.FlowSource(by) == v1alpha1.FlowByAuthID:
		return contract.Flow{Value: s.Identity.ProvenAuthID()}
	case v1alpha1.FlowSource(by) == v1alpha1.FlowByAttribute:
		all := s.Identity.Attributes.Value()
		value, _ := wamp.Dict(all).Str(attribute)
		return contract.Flow{Value: value}
	case s.Info().Protocol == transport.HTTP:
		return contract.Flow{} // each request has a session, and would get a turn of its own
	}
	return contract.Flow{Session: s.ID}
}

// RefuseOverloaded implements contract.Caller.
func (c *call) RefuseOverloaded(via *backlog.Via, payload wamp.Payload) bool {
	if !c.endSilently() {
		return true
	}
	s := c.client.session
	uri := wamp.ErrTimeout
	if s.Crossbar() && s.Info().Protocol != transport.HTTP {
		uri = refusals.CrossbarOverloaded
	}
	c.figures.countQueueRefusal()
	c.finishAs(uri, &cluster.Answer{Via: via, Error: wamp.ErrTimeout, Payload: payload})
	c.client.callEnded()
	return true
}

// Is reports whether the caller's session has this id.
func (c *call) Is(session wamp.ID) bool { return session == c.client.session.ID }

// Waited adds the wait to the trace of the call.
func (c *call) Waited(uri string, details wamp.Dict, since time.Time) {
	d := c.client.dealer
	if d.tracer != nil {
		_, parent := traceOf(details)
		d.tracerFor(details).Queued(parent, d.name, strings.Clone(uri), since)
	}
}

// Copy returns the payload of the copy that is kept of an idempotent call.
func (c *call) Copy() (wamp.Payload, bool) {
	s := c.copy.Swap(nil)
	if s == nil {
		return wamp.Payload{}, false
	}
	payload := s.call.Payload
	s.bytes = nil // the cluster refers to them, so they are not recycled
	c.storeCopy(s)
	return payload, true
}
