package session

import (
	"runtime"
	"sync/atomic"
)

// gateClosed is the bit of sendGate.state that is set once no more messages may be sent.
const gateClosed = 1 << 30

// sendGate ensures that ABORT or GOODBYE is the last message of a session. Client libraries treat a later message as a
// protocol violation, but many goroutines send answers and events until the connection's reader has removed the session.
//
// A sender calls enter, sends its message, and calls leave. The sender of the last message calls close first.
type sendGate struct {
	// state holds the flag gateClosed and, in its lower bits, the number of senders between enter and leave.
	state atomic.Int32
}

// enter reports whether a message may be sent. If so, leave must follow, and nothing between the two may block.
func (g *sendGate) enter() bool {
	for {
		state := g.state.Load()
		if state&gateClosed != 0 {
			return false
		}
		if g.state.CompareAndSwap(state, state+1) {
			return true
		}
	}
}

func (g *sendGate) leave() { g.state.Add(-1) }

// close rejects new senders, and waits until all current senders have called leave.
func (g *sendGate) close() {
	g.state.Or(gateClosed)
	for g.state.Load() != gateClosed {
		runtime.Gosched()
	}
}
