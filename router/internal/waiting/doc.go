// Package waiting has the state of calls that wait for a callee.
//
// A call waits at its caller's replica, in the [Line] of its procedure. The line leaves a ticket at
// the [Gate] of each callee that it waits for, and the gate answers with a [Credit] when the callee
// has room. [Bars] keep calls that are in transit behind one that was returned.
//
// The package does no I/O and reads no clock. Package cluster drives it.
package waiting

import "errors"

// Reason is why a call was not delivered. Its values are part of the protocol between replicas,
// which has further ones.
type Reason uint8

// The reasons that concern one callee.
const (
	Gone   Reason = 1  // the callee has left
	Busy   Reason = 2  // its connection, or the link to its replica, is full
	Limit  Reason = 6  // it is at its concurrency
	Paused Reason = 10 // it takes no calls for now, and keeps its place
)

// ErrPaused is the error of a delivery to a callee that is Paused.
var ErrPaused = errors.New("the callee takes no calls for now")
