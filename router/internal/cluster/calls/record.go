package calls

import (
	"cmp"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/internal/rules/callsettings"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/waiting"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// This file defines how the caller's router represents a call: Call is the dealer's input, callRecord lasts until the
// answer, and waitState orders the call in a queue.

// Call is a CALL from a client of this router.
type Call struct {
	// Via batches the writes of the goroutine that reads the caller's connection. It is set only if that goroutine calls
	// Realm.Call. Messages may then be delayed until Via is flushed, so it must be flushed before blocking on a returned
	// Waiter.
	Via    *backlog.Via
	URI    string
	Caller Caller
	// Details are the part of INVOCATION.Details that the caller's router determines: everything
	// except procedure and timeout, which the callee's router adds.
	Details wamp.Dict
	Payload wamp.Payload
	Flags   CallFlags
	// Must is true if the call may be copied even if that exceeds the caller's memory budget. Normally the router stops
	// reading from the client until memory is free. That is not possible for retries or for the router's own calls, for
	// example.
	Must          bool
	preparedFlags registry.RegistrationFlags // the callees' registration flags for which the call is already prepared
	// Timeout is CALL.Options.timeout, or the declared timeout, in milliseconds. 0 means none. It
	// is sent to callees that handle timeouts themselves.
	Timeout uint32
	// Describe, if not nil, lets the caller's dealer prepare the call for the callees' registration flags, such as
	// DiscloseCaller. It returns the Details to send, or a Waiter if the call cannot be sent yet. While the call waits,
	// Describe is called again for flags that new callees add, possibly from another goroutine.
	Describe func(c *Call, flags registry.RegistrationFlags) (wamp.Dict, Waiter)
	// Key is the KeyHash of CALL.Options.rkey, for procedures that select the callee by key. If it
	// is 0, the caller named no key, and the arguments may contain one.
	Key uint64
	// Lost is the number of earlier attempts of this call whose callee went away without answering. It is used by
	// Realm.Retry.
	Lost int
	// Order preserves the order of the calls of a session. If it is nil, the order does not matter.
	// Only the goroutine that makes the calls of the session may pass it, except to Realm.Retry.
	Order *Order
	// Settings holds the settings that a WampProcedure or WampService declares for an idempotent call. It is set before
	// Describe is called, and must not be modified.
	Settings *callsettings.Settings

	// wait records how long the call has waited for memory. It is nil until the call cannot be sent at once. It is a pointer
	// to keep Call small, since each session has one.
	wait *memoryWait
}

// callState is the stage of a local caller's call. It determines which data structure holds the callRecord.
//
//	routed ──► inFlight, delivered ──► answered
//	  │ ▲          │
//	  ▼ │          │ refused, declined or lost: requeue.go
//	queued ◄───────┘
type callState uint8

const (
	// stateRouted means that a callee is being chosen. The call's callRecord is in a routing struct.
	stateRouted callState = iota
	// stateQueued means that the call waits in a queue. Its callRecord is in the routing struct that the queue refers to.
	stateQueued
	// stateInFlight means that the call is at another router, or on its way there. Its callRecord is in Router.open.
	stateInFlight
	// stateDelivered means that a local callee has received the call. Its callRecord is in the Delivery.
	stateDelivered
)

// callRecord is the state that the caller's router keeps for a call, from CALL to the answer. It holds everything needed to
// route a refused call again, except the content, which comes back with the refusal. When a call is lost with its callee,
// its record ends. A retry by the dealer gets a new record: see Call.CopyForRetry.
//
// A callRecord is passed by value, so that a call that does not wait costs no allocation. Only one goroutine at a time may
// pass it on: the goroutine that has removed it from openCalls or from its queue, or has got it back from the callee. Its
// size is part of waitOverhead.
type callRecord struct {
	caller Caller
	realm  string
	// name is the URI that was called, in memory that outlives the message. It may be empty for a call of a
	// pattern, whose frames and deliveries have the URI.
	name string
	// order keeps the calls of the caller's session in order. It is nil if the order does not matter.
	order *Order
	// describe is the dealer's callback that adapts the call's details to the options with which the callees have
	// registered, such as disclosing the caller; see Call.Describe.
	describe func(*Call, registry.RegistrationFlags) (wamp.Dict, Waiter)
	// progress is the flow control for the pieces of a progressive call. It is nil until such a call is sent to another
	// router.
	progress *progressiveCall
	// wait holds the call's position in its queue and how long it has waited. It is nil until the call is first queued.
	wait *waitState
	// key is the hash of the call's routing key, Call.Key. It is kept here because a call that a third router has forwarded
	// comes back without its key if it is refused.
	key uint64
	// lostAttempts is the number of earlier attempts of this call whose callee went away without answering.
	lostAttempts int32
	// trafficPosition is a number that selects the call's group of callees in the traffic split of spec.traffic; see
	// registry.Skip.Position. It is assigned once, so a refused call keeps its group.
	trafficPosition uint16
	// preparedFlags holds the callees' registration flags, such as DiscloseCaller, for which the call has already been prepared.
	preparedFlags registry.RegistrationFlags
	state         callState
}

// newRecord returns the record of a new call, with the fields of c that are needed after Router.Call returns.
func newRecord(realm string, c *Call) callRecord {
	return callRecord{
		caller:        c.Caller,
		realm:         realm,
		order:         c.Order,
		describe:      c.Describe,
		preparedFlags: c.preparedFlags,
		key:           c.Key,
		lostAttempts:  int32(c.Lost),
	}
}

// rebuildCall returns the Call of a call that has waited or was returned. The dealer may keep it for a resend, so it
// must have every field that routes or orders a call.
func (r *routing) rebuildCall() *Call {
	return &Call{
		URI: r.uri, Caller: r.caller, Details: r.details, Payload: r.payload, Flags: r.flags, Timeout: r.timeout,
		Describe: r.describe, Order: r.order, Key: r.skip.Key, Must: true, Lost: int(r.lostAttempts),
	}
}

// CopyForRetry copies the fields needed for a retry into the empty Call to. The copy is shallow.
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

// withState returns a copy of the record with the given state.
func (c *callRecord) withState(state callState) callRecord {
	next := *c
	next.state = state
	return next
}

// waitState is the additional state of a call that has been queued. queues.mu guards it.
type waitState struct {
	waiting.Call
	queues *realmQueues
	// cancelNumber is the number by which the call can be canceled while it is queued, and its key in allQueues.byNumber. It
	// is 0 while the call is not in that index.
	cancelNumber uint64
	// dequeued is closed when the call leaves its queue. It is nil unless a further piece of a progressive call is waiting for
	// that.
	dequeued chan struct{}
	// timeout is the remainder of Call.Timeout, in milliseconds, when the call was first queued.
	timeout uint32
}

// newWaitState returns the state of a call that waits for the first time.
//
// All fields by which the queue sorts are set here and never change, so a refused call regains its old position. The
// function compare in waiting/call.go documents the rules that depend on this order.
func (queues *realmQueues) newWaitState(r *routing) *waitState {
	s := &waitState{queues: queues, timeout: r.timeout}
	s.Position = cmp.Or(r.number, queues.x.lastNumber.Add(1))
	s.Redelivery = r.lostAttempts > 0 || len(r.skip.Tried) > 0 && r.number == 0
	s.Since = r.caller.InheritedStartTime()
	s.AddUnroutedTime(r.holdUsed)
	// Add the call to its session's ordered list of queued calls, unless it is a retry after the loss of its callee. A retry
	// stays behind the session's calls in flight, but must not block the session's queued calls.
	if r.order != nil && r.lostAttempts == 0 {
		s.Caller = &r.order.queued
	}
	return s
}
