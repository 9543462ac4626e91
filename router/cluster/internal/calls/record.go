package calls

import (
	"cmp"

	"github.com/wamp-operator/wamp-operator/internal/callsettings"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/base/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/shared/waiting"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// This file has the forms in which the caller's router keeps a call: the Call that the dealer passes, the record
// that lasts until the answer, and the part of the record that a queue sorts by.

// Call is a CALL from a client of this router.
type Call struct {
	// Via is the connection that the call came in on, if Realm.Call is called by the goroutine that
	// reads it. Then messages may be sent with the next flush of Via. If Realm.Call returns a
	// Waiter, Via must be flushed before waiting.
	Via    *backlog.Via
	URI    string
	Caller Caller
	// Details are the part of INVOCATION.Details that the caller's router determines: everything
	// except procedure and timeout, which the callee's router adds.
	Details wamp.Dict
	Payload wamp.Payload
	Flags   CallFlags
	// Must allows copies of the call even if Caller.Memory has no room, because there is a copy
	// already, or the call cannot wait in its connection.
	Must bool
	// MaxAttempts is that of Settings.
	MaxAttempts uint8
	described   registry.RegistrationFlags // see callRecord
	// Timeout is CALL.Options.timeout, or the declared timeout, in milliseconds. 0 means none. It
	// is sent to callees that handle timeouts themselves.
	Timeout uint32
	// Describe is called, if it is not nil, when a callee of the procedure has flags that the
	// caller's dealer must know. It returns the Details to use instead, or what the call must wait
	// for before it can be sent. If the call has to wait, it is called again with the flags that new
	// callees add, possibly from another goroutine.
	Describe func(c *Call, flags registry.RegistrationFlags) (wamp.Dict, Waiter)
	// Key is the KeyHash of CALL.Options.rkey, for procedures that select the callee by key. If it
	// is 0, the caller named no key, and the arguments may contain one.
	Key uint64
	// Lost is how often the call was lost with a callee before; for Realm.Retry.
	Lost int
	// Order preserves the order of the calls of a session. If it is nil, the order does not matter.
	// Only the goroutine that makes the calls of the session may pass it, except to Realm.Retry.
	Order *Order
	// Settings are what is declared for the call, if it is idempotent. They are set when Describe is called, and
	// must not be modified.
	Settings *callsettings.Settings

	wait *memoryWait // nil until it has to wait; each session has a Call, so this is kept small
}

// callState is where a call of a caller here is, and so what holds its record.
//
//	routed ──► inFlight, delivered ──► answered
//	  │ ▲          │
//	  ▼ │          │ refused, declined or lost: requeue.go
//	queued ◄───────┘
type callState uint8

const (
	// stateRouted is a call for which a callee is being chosen. A routing holds the record.
	stateRouted callState = iota
	// stateQueued is a call that waits. The routing is the request of a waiting.Call.
	stateQueued
	// stateInFlight is a call that is at another router, or on its way there. An openCall holds the record.
	stateInFlight
	// stateDelivered is a call that a callee here has. Its Delivery holds the record.
	stateDelivered
)

// callRecord is what the caller's router knows about a call from CALL to the answer. It has everything that
// must survive when the call is returned, apart from the content, which comes back with it. A call that is lost with
// its callee has had its answer here. If the dealer sends it again, it gets a new record: see Call.CopyForRetry.
//
// It is a value that moves from one holder to the next, so that a call that does not wait costs no
// allocation. At any time one holder may pass it on: whoever has taken it out of openCalls, out of its queue,
// or back from its callee. Its size counts for the memory of a waiting call: see waitOverhead.
type callRecord struct {
	caller Caller
	realm  string
	// name is the URI that was called, in memory that outlives the message. It may be empty for a call of a
	// pattern, whose frames and deliveries have the URI.
	name string
	// order is that of the caller's session. It is nil if the order does not matter.
	order *Order
	// describe is Call.Describe.
	describe func(*Call, registry.RegistrationFlags) (wamp.Dict, Waiter)
	// progress is set once a progressive call was sent to another router.
	progress *progressiveCall
	// wait is nil until the call has waited.
	wait *waitState
	// key is Call.Key. A wire.Turn has no key, so a call that is returned from there does not bring it back.
	key uint64
	// lost is how often the call was lost with a callee.
	lost int32
	// trafficPosition is registry.Skip.Position. It is drawn once, so a call that is returned keeps its group of
	// spec.traffic.
	trafficPosition uint16
	// described are the flags of callees that describe has been called for.
	described registry.RegistrationFlags
	state     callState
}

// newRecord returns the record of a new call. It copies from the Call what must outlast Router.Call.
func newRecord(realm string, c *Call) callRecord {
	return callRecord{
		caller:    c.Caller,
		realm:     realm,
		order:     c.Order,
		describe:  c.Describe,
		described: c.described,
		key:       c.Key,
		lost:      int32(c.Lost),
	}
}

// rebuildCall returns the Call of a call that has waited or was returned. The dealer may keep it for a resend, so it
// must have every field that routes or orders a call.
func (r *routing) rebuildCall() *Call {
	return &Call{
		URI: r.uri, Caller: r.caller, Details: r.details, Payload: r.payload, Flags: r.flags, Timeout: r.timeout,
		Describe: r.describe, Order: r.order, Key: r.skip.Key, Must: true, Lost: int(r.lost),
	}
}

// CopyForRetry sets the fields of an empty Call that a call needs to be sent again. They refer to the memory of c.
//
// A retry gets a new record from this copy alone, so it must have every field that routes or orders a call.
func (c *Call) CopyForRetry(to *Call) {
	to.URI = c.URI
	to.Caller = c.Caller
	to.Details = c.Details
	to.Payload = c.Payload
	to.Flags = c.Flags
	to.Timeout = c.Timeout
	to.Describe = c.Describe
	to.Order = c.Order
	to.Key = c.Key
}

// in returns the record for its next holder.
func (c *callRecord) in(state callState) callRecord {
	next := *c
	next.state = state
	return next
}

// waitState is the part of a record that only a call that has waited has. The lock of queues guards it.
type waitState struct {
	waiting.Call
	queues *realmQueues
	// cancelNumber is the number for Realm.Cancel while the call waits and is in allQueues.byNumber. Otherwise it is 0.
	cancelNumber uint64
	// left is closed when the call leaves its queue. It is nil unless a piece waits for that.
	left chan struct{}
	// timeout is what was left of Call.Timeout when the call first waited.
	timeout uint32
}

// newWaitState returns the state of a call that waits for the first time.
//
// Everything that the machine sorts by is set here and never changes, so a call that comes back gets its old
// position. The rules that depend on the order are at compare in waiting/call.go.
func (queues *realmQueues) newWaitState(r *routing) *waitState {
	s := &waitState{queues: queues, timeout: r.timeout}
	s.Position = cmp.Or(r.number, queues.x.last.Add(1))
	s.Redelivery = r.lost > 0 || len(r.skip.Tried) > 0 && r.number == 0
	s.Since = r.dealerCall().InheritedSince()
	s.AddAbsent(r.holdUsed)
	// A call that was lost stays behind its caller's marks, but holds up none of the caller's waiting calls.
	if r.order != nil && r.lost == 0 {
		s.Caller = &r.order.queued
	}
	return s
}
