package dealer

import (
	"slices"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/waiting"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Calls that wait for a callee are queued in package cluster. This file contains the dealer's queries about those queues,
// and the methods that the queues call on a waiting call.

// CallsWait reports whether a call of this session is queued at this router for a callee. It may be called from any
// goroutine.
func (cl *callerSide) CallsWait() bool {
	return cl.CallsWaitUntil(time.Time{})
}

// CallsWaitUntil reports whether a call of this session is queued at this router for a callee. It ignores calls whose
// deadline from spec.queue is before t.
func (cl *callerSide) CallsWaitUntil(t time.Time) bool {
	var open []uint64
	cl.mu.Lock()
	for _, c := range cl.calls.Ascending() {
		if c.Open() {
			open = append(open, c.clusterCallID.Load())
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

// MayBeNested reports whether the caller's session is handling an invocation, so that this may be a nested call. It implements
// calls.Caller.
func (c *call) MayBeNested() bool {
	_, invocations := c.client.parent.OpenCalls()
	return invocations > 0
}

// FairnessGroup returns the key by which a fair queue groups this call with others. The queue shares the callees' capacity among the
// groups. It implements calls.Caller.
func (c *call) FairnessGroup(by, attribute string) waiting.FairnessGroup {
	s := c.client.session
	switch {
	case v1alpha1.FlowSource(by) == v1alpha1.FlowByAuthID:
		return waiting.FairnessGroup{Value: s.Identity.ProvenAuthID()}
	case v1alpha1.FlowSource(by) == v1alpha1.FlowByAttribute:
		all := s.Identity.Attributes.Value()
		value, _ := wamp.Dict(all).Str(attribute)
		return waiting.FairnessGroup{Value: value}
	case s.Info().Protocol == transport.HTTP:
		// The fair queue treats all HTTP callers as one caller. Each request has its own session, and would otherwise get a
		// full share of its own.
		return waiting.FairnessGroup{}
	}
	return waiting.FairnessGroup{Session: s.ID}
}

// RefuseOverloaded sends the error for a call that has waited as long as spec.queue allows. It always returns true, so that
// the cluster sends no answer itself. It implements calls.Caller.
func (c *call) RefuseOverloaded(via *backlog.Via, payload wamp.Payload) bool {
	if !c.endSilently() {
		return true
	}
	s := c.client.session
	uri := wamp.ErrTimeout
	if s.Crossbar() && s.Info().Protocol != transport.HTTP {
		uri = wampext.CrossbarOverloaded
	}
	c.stats.countQueueRefusal()
	c.finishAs(uri, &calls.Answer{Via: via, Error: wamp.ErrTimeout, Payload: payload})
	c.client.callEnded()
	return true
}

// IsFromSession reports whether the caller's session has this id.
func (c *call) IsFromSession(session wamp.ID) bool { return session == c.client.session.ID }

// RecordWait adds a span for the time in the queue to the call's trace.
func (c *call) RecordWait(uri string, details wamp.Dict, since time.Time) {
	d := c.client.dealer
	if d.tracer != nil {
		_, parent := traceOf(details)
		d.tracerFor(details).Queued(parent, d.name, strings.Clone(uri), since)
	}
}

// RetainedPayload returns the payload that is kept for resending an idempotent call, or false if there is none.
func (c *call) RetainedPayload() (wamp.Payload, bool) {
	s := c.copy.Swap(nil)
	if s == nil {
		return wamp.Payload{}, false
	}
	payload := s.call.Payload
	s.bytes = nil // the cluster now refers to this buffer, so it must not be recycled
	c.storeCopy(s)
	return payload, true
}
