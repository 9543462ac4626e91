package waiting

import "errors"

// Reason is why a call was not delivered. The callee has received nothing, so the call can be sent to
// another one. The zero value means that nothing was refused.
type Reason uint8

// The reasons that routers send to each other. Their values are part of the protocol; 9 is no longer used.
const (
	Gone        Reason = 1  // the callee has left
	Busy        Reason = 2  // the callee's connection, or the link to its router, is full
	Stale       Reason = 3  // the router that chose the callee has lost that role, or the callee list was outdated
	NotOwner    Reason = 4  // the receiving router is not the one that chooses the procedure's callees
	NoCallee    Reason = 5  // the procedure has no callee
	Limit       Reason = 6  // the callee is at its concurrency limit
	Unavailable Reason = 7  // the callee answered wamp.error.unavailable
	AllDeclined Reason = 8  // every callee answered wamp.error.unavailable
	Paused      Reason = 10 // the callee accepts no calls for now, but stays registered
	Unreachable Reason = 11 // no callee can be reached
)

// The reasons that stay within a router.
const (
	NoMemory       Reason = 254 // there is no memory for a copy of the call
	CalleesChanged Reason = 255 // the callee list has changed during the attempt
)

// LacksCapacity reports whether r means that a callee exists but is full or paused, so that the call has to wait for capacity.
func (r Reason) LacksCapacity() bool { return r == Busy || r == Limit || r == Paused }

// ErrPaused is the error of a delivery to a callee that is Paused.
var ErrPaused = errors.New("the callee takes no calls for now")
