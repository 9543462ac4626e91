package waiting

import "errors"

// Reason is why a call was not delivered. The callee has received nothing, so the call can be sent to
// another one. The zero value means that nothing was refused.
type Reason uint8

// The reasons that routers send to each other. Their values are part of the protocol; 9 is no longer used.
const (
	Gone        Reason = 1  // the callee has left
	Busy        Reason = 2  // its connection, or the link to its router, is full
	Stale       Reason = 3  // the owner that dealt the turn was replaced, or the call was sent by an outdated list
	NotOwner    Reason = 4  // the receiver is not the owner
	NoCallee    Reason = 5  // the procedure has no callee
	Limit       Reason = 6  // the callee is at its concurrency
	Unavailable Reason = 7  // the callee answered wamp.error.unavailable
	AllDeclined Reason = 8  // every callee did
	Paused      Reason = 10 // the callee takes no calls for now, and stays listed
	Unreachable Reason = 11 // no callee can be reached
)

// The reasons that stay within a router.
const (
	NoMemory Reason = 254 // there is no memory for a copy of the call
	Changed  Reason = 255 // the callee list has changed during the attempt
)

// LacksRoom reports whether a callee exists, and the call has to wait for its credit.
func (r Reason) LacksRoom() bool { return r == Busy || r == Limit || r == Paused }

// ErrPaused is the error of a delivery to a callee that is Paused.
var ErrPaused = errors.New("the callee takes no calls for now")
