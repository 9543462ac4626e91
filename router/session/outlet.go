package session

import (
	"runtime"
	"sync/atomic"
)

// The flags of outlet.state.
const (
	// outletClosed is set once the outlet is closed.
	outletClosed = 1 << 30
	// outletEvicted is set by Session.Evict, before the session ceases to be open. It decides what the last messages
	// say. A field of its own would move Session to the allocator's next size class.
	outletEvicted = 1 << 29
)

// outlet makes ABORT or GOODBYE the last message of a session. Libraries take a later one for a protocol violation, and
// answers and events are sent from many goroutines until the reading one has removed the session.
//
// A sender enters the outlet, sends, and leaves. The sender of the last message first closes the outlet.
type outlet struct {
	// state counts the senders that have entered, below the flags.
	state atomic.Int32
}

// enter reports whether a message may be sent. If so, leave must follow, and nothing between the two may block.
func (o *outlet) enter() bool {
	for {
		state := o.state.Load()
		if state&outletClosed != 0 {
			return false
		}
		if o.state.CompareAndSwap(state, state+1) {
			return true
		}
	}
}

func (o *outlet) leave() { o.state.Add(-1) }

// close returns when all senders have left. No further one can enter.
func (o *outlet) close() {
	o.state.Or(outletClosed)
	for o.state.Load()&^outletEvicted != outletClosed {
		runtime.Gosched()
	}
}

func (o *outlet) markEvicted() { o.state.Or(outletEvicted) }

func (o *outlet) isEvicted() bool { return o.state.Load()&outletEvicted != 0 }
