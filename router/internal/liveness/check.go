package liveness

import (
	"fmt"
	"time"
)

const (
	// pingAfter is how long a callee with Limits.Unresponsive may be quiet before it is pinged. The limit
	// counts from the ping, so a handler may block for all of it.
	pingAfter = interval * 3 / 2
	// limitsEvery is how often the limits of a callee are read again.
	limitsEvery = 500 * time.Millisecond
	// probesPerLimit is how many keep-alive probes are sent in Limits.Unreachable, at most one a second.
	probesPerLimit = 10
)

// check is the state of a Watch that is not resting. It belongs to the goroutine of the Monitor.
type check struct {
	*Watch
	limits    Limits
	limitsAge time.Duration
	acks      acks
	received  uint32 // see socket.TCPState
	pinged    bool
	quiet     time.Duration // since the ping, or else since the last input
}

// run checks the callee once, and reports whether it needs another check.
func (c *check) run(elapsed time.Duration) bool {
	if c.conn.Watch() != c.Watch {
		c.setLimits(Limits{}) // the connection may get another session
		return false
	}
	// The order matters: output that the next lines miss wakes the Watch again.
	wasWoken := c.state.Swap(checked) == woken
	queued := c.conn.Queued()
	state, isTCP := c.conn.TCPState()
	pending := wasWoken || isTCP && (queued || state.InFlight || state.Unsent)
	if c.limitsAge += elapsed; c.limitsAge >= limitsEvery || !pending && c.limits == (Limits{}) {
		c.setLimits(c.callee.Limits())
	}
	if isTCP {
		before := c.acks.unreachable
		if c.acks.observe(state, elapsed); c.acks.unreachable != before {
			c.callee.SetUnreachable(c.acks.unreachable)
		}
	}
	if c.acks.unreachable {
		c.callee.PassOver()
	}
	c.ping(state.Received, elapsed)
	if why := c.exceeded(); why != "" {
		if !c.acks.unreachable {
			c.callee.SetUnreachable(true) // other replicas report that as the cause of the take-over
		}
		c.conn.Drop(why)
		return false
	}
	return pending || c.acks.unreachable || c.limits != (Limits{}) || !c.state.CompareAndSwap(checked, resting)
}

func (c *check) setLimits(next Limits) {
	if next.Unreachable != c.limits.Unreachable {
		c.conn.ProbeEvery(next.Unreachable / probesPerLimit)
	}
	c.limits, c.limitsAge = next, 0
}

// ping pings a quiet callee, and measures how long the answer takes. Bytes that the kernel has received
// count as an answer, since a busy router may not have read them yet.
func (c *check) ping(received uint32, elapsed time.Duration) {
	if c.limits.Unresponsive == 0 || c.input.Swap(false) || received != c.received || !c.conn.CanPing() {
		c.received, c.pinged, c.quiet = received, false, 0
		return
	}
	if c.conn.Reading() {
		c.quiet += elapsed
	}
	if !c.pinged && c.quiet >= pingAfter {
		c.pinged, c.quiet = true, 0
		c.conn.Ping()
	}
}

// exceeded returns why the session must end, or "".
func (c *check) exceeded() string {
	switch l := c.limits; {
	case l.Unreachable > 0 && c.acks.unreachable && c.acks.silence >= l.Unreachable:
		return fmt.Sprintf("the callee's host acknowledged nothing for %v (failover.unreachableAfter)", l.Unreachable)
	case c.pinged && c.quiet >= l.Unresponsive:
		return fmt.Sprintf("the callee did not answer a ping within %v (failover.unresponsiveAfter)", l.Unresponsive)
	}
	return ""
}
