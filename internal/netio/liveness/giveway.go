package liveness

import (
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/socket"
)

const (
	// SkipAfter is how long a worker of a pool may leave a ping unanswered before new calls go to the workers that answer.
	SkipAfter = 2 * time.Second
	// GiveWayAfter is how long a callee may be frozen, or its host unreachable, before other callees take over its work.
	// failover.unresponsiveAfter and failover.unreachableAfter replace it.
	GiveWayAfter = 10 * time.Second
	// RepeatProbeAfter is how often a REGISTER that waits for a single procedure has the host of its callee probed.
	RepeatProbeAfter = 500 * time.Millisecond
	// hostQueryLifetime is how long a ProbeHost lasts, so that no session ends for a REGISTER that has stopped waiting.
	hostQueryLifetime = RepeatProbeAfter * 5 / 2
	// rivalCheckInterval is how often the Monitor checks that a callee still has a rival.
	rivalCheckInterval = 5 * time.Second
)

// Silence is the degree to which a callee has to give way to other callees. It is zero for a callee that answers.
type Silence struct {
	// Silent is true if the callee has a rival, and has left a ping unanswered for SkipAfter.
	Silent bool
	// Frozen is true if the callee has left a ping unanswered for GiveWayAfter.
	Frozen bool
	// HostLost is true if the callee's host has acknowledged nothing for GiveWayAfter.
	HostLost bool
}

// NoteRival records that another callee has registered one of the callee's procedures. The callee is pinged from then on,
// even while it is idle.
func (w *Watch) NoteRival() {
	if w != nil {
		w.mayHaveRival.Store(true)
		w.Wake()
	}
}

// ProbeHost probes the callee's host, because another callee asks for its single procedure. It calls reachable, or the
// callback of a later ProbeHost, when the host acknowledges anything. It ends the session instead once the host is lost, if it
// is repeated every RepeatProbeAfter until then. It returns false, and does neither, if acknowledgements cannot be observed.
func (w *Watch) ProbeHost(reachable func()) bool {
	if _, isTCP := w.conn.TCPState(); !isTCP {
		return w.dropped.Load()
	}
	w.hostReachable.Store(&reachable)
	w.Wake()
	return true
}

// hostQuery is a ProbeHost that awaits its verdict.
type hostQuery struct {
	reachable func() // nil if there is no query
	age       time.Duration
}

func (q *hostQuery) isOpen() bool { return q.reachable != nil }

// updateHostQuery answers or expires the open query, and then adopts a new one. In that order, only an acknowledgement that
// has arrived after a query can answer it.
func (c *calleeChecker) updateHostQuery(state socket.TCPState, elapsed time.Duration) {
	q := &c.hostQuery
	q.age += elapsed
	// The probes of a full receive window are up to two minutes apart, so the last one has to count.
	windowIsFull := isWindowFull(state) && state.Probes == 0
	switch {
	case !q.isOpen():
	case c.ackTracker.answered || windowIsFull:
		go q.reachable()
		*q = hostQuery{}
	case q.age > hostQueryLifetime:
		*q = hostQuery{}
	}
	if reachable := c.hostReachable.Swap(nil); reachable != nil {
		*q = hostQuery{reachable: *reachable}
	}
}

// updateRival finds out whether the callee has a rival. It searches the callee's registrations only now and then, since a
// session may have thousands.
func (c *calleeChecker) updateRival() {
	c.hasRival = c.mayHaveRival.Load()
	if !c.hasRival || c.rivalAge < rivalCheckInterval {
		return
	}
	c.rivalAge = 0
	c.mayHaveRival.Store(false) // before the search, so that a concurrent NoteRival is not lost
	c.hasRival = c.callee.HasRival()
	if c.hasRival {
		c.mayHaveRival.Store(true)
	}
}

func (c *calleeChecker) isHostLost() bool {
	return c.ackTracker.unreachable && c.ackTracker.silence >= GiveWayAfter
}

// giveWay reports a change of the callee's silence, and a lasting silence if again is true. It returns whether the callee
// blocks a standby.
func (c *calleeChecker) giveWay(again bool) (blocksStandby bool) {
	s := Silence{
		Silent:   c.pinged && c.quietTime >= SkipAfter && c.hasRival,
		Frozen:   c.pinged && c.quietTime >= GiveWayAfter,
		HostLost: c.isHostLost(),
	}
	if s == c.silence && (s == Silence{} || !again) {
		return false
	}
	c.silence = s
	return c.callee.GiveWay(s)
}
