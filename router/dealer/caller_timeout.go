package dealer

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster"
	"github.com/wamp-operator/wamp-operator/router/internal/base/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/base/refusals"
	"github.com/wamp-operator/wamp-operator/router/tracing"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// callExtras is what only calls with a timeout, calls in pieces and addressed calls need.
type callExtras struct {
	// mu keeps the answers in order: no progressive result follows the final one.
	mu       sync.Mutex
	progress bool // the caller accepts progressive results
	pieces   bool // the caller sends the call in pieces
	stopped  bool
	stream   stream        // of a progressive call
	timeout  time.Duration // until the first result, and between results
	allowed  uint32        // the timeout in milliseconds, without timeoutGrace
	declared bool          // the timeout is the declared one, and not that of CALL.Options
	// hasOwnTimeout is true if CALL.Options has a timeout, even if the declared one is shorter.
	hasOwnTimeout bool

	timer    *time.Timer
	started  backlog.Moment     // of the timer
	sent     atomic.Int64       // the backlog.Moment of the last Sent
	streamed atomic.Bool        // a progressive result was sent
	backlog  *pieceBacklog      // nil while no piece waits
	span     *tracing.Span      // nil if the call is not sampled
	wake     context.CancelFunc // wakes the reading goroutine, which waits for memory
	traceID  [16]byte           // zero without one
	// inheritedSince is nil unless the call repeats one that a move has handed back. It never changes.
	inheritedSince *time.Time
	// addressee is the session that the call names as its callee, or 0. It never changes.
	addressee wamp.ID
	// addresseeWithdrawn is set if the call is refused because that session is drained, is leaving or has left.
	addresseeWithdrawn atomic.Bool
	// timedOutWaiting is set if the timeout has withdrawn the call from a queue.
	timedOutWaiting atomic.Bool
	// resent is set once the call was lost with a callee and is sent again.
	resent atomic.Bool
}

// timeoutGrace is added to the timeout of a call whose callee enforces the timeout itself: the call
// must end even if the callee does not.
const timeoutGrace = time.Second

func millis(n uint32) time.Duration { return time.Duration(n) * time.Millisecond }

// SetHasTimeouts sets whether the realm declares timeouts. Without them, calls skip the lookup.
func (d *Dealer) SetHasTimeouts(timed bool) { d.hasTimeouts.Store(timed) }

// applyDeclaredTimeout sets the declared timeout of the procedure on cl.call, when the call has
// none or a longer one.
func (cl *callerSide) applyDeclaredTimeout() (declared bool) {
	if !cl.dealer.hasTimeouts.Load() {
		return false
	}
	most := cl.dealer.realm.Timeout(cl.call.URI)
	if most <= 0 {
		return false
	}
	n := uint32((most + time.Millisecond - 1) / time.Millisecond)
	if cl.call.Timeout > 0 && cl.call.Timeout <= n {
		return false
	}
	cl.call.Timeout = n
	return true
}

// startTimer starts the timeout of a call (WAMP advanced profile, "Call Timeouts").
func (c *call) startTimer() {
	c.extras.mu.Lock()
	defer c.extras.mu.Unlock()
	if c.extras.timeout > 0 {
		c.extras.started = backlog.Now() - backlog.Moment(c.client.session.Waited())
		c.extras.timer = time.AfterFunc(c.extras.timeout-c.client.session.Waited(), c.expire)
	}
}

// TimeoutLeft returns the milliseconds that a callee has if it enforces the timeout. The call must have
// one. That of a stream applies to each result anew.
func (c *call) TimeoutLeft() uint32 {
	x := c.extras
	if x.progress {
		return x.allowed
	}
	return uint32(max(1, int64(x.allowed)-time.Duration(backlog.Now()-x.started).Milliseconds()))
}

// expire ends a call whose timeout is over, and interrupts its callee.
func (c *call) expire() {
	if !c.Open() {
		return
	}
	withdrawn := c.client.dealer.realm.Withdraw(c.sentNumber.Load())
	explanation := c.explainTimeout(withdrawn) // it takes the lock of the callee, so it precedes that of the call
	c.extras.mu.Lock()
	ended := c.end()
	if ended {
		c.extras.stop()
		c.extras.timedOutWaiting.Store(withdrawn)
		text := fmt.Sprintf("no result within %v", c.extras.timeout)
		if c.extras.declared {
			text += ", the declared timeout of the procedure"
		}
		c.finishAs(c.client.session.TimeoutURI(), c.client.timeoutAnswer(text+": "+explanation, withdrawn))
		c.client.callEnded()
	}
	c.extras.mu.Unlock()
	if ended {
		dealer := c.client.dealer
		dealer.counts.timedOut.Add(1)
		c.interrupt(dealer.realm, &cluster.Interruption{Caller: c, Mode: cluster.KillNoWait, Reason: wamp.ErrTimeout})
	}
}

// timeoutAnswer returns the error for a call whose timeout is over. unsent reports that the call has certainly reached no callee.
func (cl *callerSide) timeoutAnswer(text string, unsent bool) *cluster.Answer {
	if unsent && cl.session.MarksTimeouts() {
		return &cluster.Answer{Error: wamp.ErrTimeout, Payload: refusals.TimedOut(text)}
	}
	return failure(wamp.ErrTimeout, text)
}

// extendForCallee extends the timeout, since the callee enforces it.
func (m *callExtras) extendForCallee() {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.timer != nil && !m.stopped {
		m.timeout += timeoutGrace + m.timeout/10
		m.timer.Reset(m.timeout - time.Duration(backlog.Now()-m.started))
	}
}

// setWake sets what to call when the call ends while the reading goroutine waits.
func (m *callExtras) setWake(wake context.CancelFunc) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.wake = wake
	if m.stopped {
		wake()
	}
}

// stop ends the timer and the wait when the call ends. Called with mu held.
func (m *callExtras) stop() {
	m.stopped = true
	if m.timer != nil {
		m.timer.Stop()
	}
	if m.backlog != nil {
		m.backlog.stop()
	}
	if m.wake != nil {
		m.wake()
	}
}

// whereabouts returns whether a call that has timed out was running at a callee, and for how long. Otherwise
// it returns how long the call has waited. It must be called before the call is interrupted.
func (c *call) whereabouts() (running bool, since time.Duration) {
	now := backlog.Now()
	callee := c.callee.Load()
	if callee != nil {
		callee.mu.Lock()
		defer callee.mu.Unlock()
		_, inv := callee.findInvocation(c)
		if inv != nil {
			return true, inv.age()
		}
	}
	if c.client.dealer.realm.InFlight(c.sentNumber.Load()) { // also after a callee here was lost
		return true, time.Duration(now - backlog.Moment(c.extras.sent.Load()))
	}
	return false, time.Duration(now - c.since)
}

// explainTimeout returns what became of a call that has timed out, for its error. It logs a call that waited; one
// that ran is logged by the router of its callee.
func (c *call) explainTimeout(withdrawn bool) string {
	running, since := c.whereabouts()
	since = since.Round(time.Millisecond)
	if running {
		return fmt.Sprintf("the call ran at a callee for %v", since)
	}
	procedure := "(not declared)"
	if c.figures != nil {
		procedure = c.figures.URI
	}
	c.client.dealer.logTimeout("call timed out while it waited for a callee", procedure, "waited", since, "caller", uint64(c.client.session.ID))
	if c.extras.resent.Load() {
		return "the call waited for another callee, and may have run at one that was lost"
	}
	if !withdrawn { // it may be on its way to a callee, or its answer on the way back
		return fmt.Sprintf("the call waited for a callee for %v", since)
	}
	return fmt.Sprintf("the call waited for a callee for %v and did not run", since)
}
