package calls

import (
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/waiting"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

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
// must survive when the call is returned, apart from the content, which comes back with it.
//
// It is a value that moves from one holder to the next, so that a call that does not wait costs no
// allocation. At any time one holder may pass it on: whoever has taken it out of openCalls, out of its queue,
// or back from its callee.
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
	// lost is how often the call was lost with a callee.
	lost int32
	// position is registry.Skip.Position. It is drawn once, so the call keeps its group of spec.traffic.
	position uint16
	// described are the flags of callees that describe has been called for.
	described registry.RegistrationFlags
	state     callState
}

// in returns the record for its next holder.
func (c *callRecord) in(state callState) callRecord {
	next := *c
	next.state = state
	return next
}

// waitState is the part of a record that only a call that has waited has. The waiting room guards it.
type waitState struct {
	waiting.Call
	room *waitingRoom
	// number is the one for Realm.Cancel while the call waits and is in waitingRooms.byNumber. Otherwise it is 0.
	number uint64
	// left is closed when the call leaves its queue. It is nil unless a piece waits for that.
	left chan struct{}
}
