package dealer

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/internal/tracing"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// callExtras holds the state that only some calls need, such as calls with a timeout, progressive calls, traced calls and
// calls that name their callee.
type callExtras struct {
	// mu keeps the answers in order: no progressive result follows the final one.
	mu                sync.Mutex
	progress          bool // the caller accepts progressive results
	sentInChunks      bool // the caller sends the call in several CALL messages
	stopped           bool
	stream            streamPermission // for rechecking the permission of a progressive call
	timeout           time.Duration    // maximum time until the first result, and between results
	timeoutMillis     uint32           // the timeout in milliseconds, without timeoutGrace
	timeoutIsDeclared bool             // the timeout comes from the declaration, not from CALL.Options
	// hasOwnTimeout is true if CALL.Options has a timeout, even if the declared one is shorter.
	hasOwnTimeout bool

	timer   *time.Timer
	started backlog.Moment // when the timeout began
	// sentAt is when the call was last queued or sent to another router, as a backlog.Moment.
	sentAt   atomic.Int64
	streamed atomic.Bool   // a progressive result was sent
	lag      callerLag     // how far the caller is behind in reading progressive results
	backlog  *chunkBacklog // queued messages of a progressive call, or nil
	span     *tracing.Span // nil if the call is not traced
	// onEnd is called when the call ends. It cancels a wait for memory, or a running meta procedure.
	onEnd   context.CancelFunc
	traceID [16]byte // zero if the call carries no trace context
	// originalStartTime is when the call began at the client's previous router. It is nil unless the client repeats the call
	// after a move. It never changes.
	originalStartTime *time.Time
	// targetCallee is the session that the call names as its callee, or 0. It never changes.
	targetCallee wamp.ID
	// targetCalleeWithdrawn is true if the call is refused because the callee that it names is drained, is leaving or has left.
	targetCalleeWithdrawn atomic.Bool
	// resent is set once the call was lost with a callee and is sent again.
	resent atomic.Bool
	// calleeEnforces is true if the callee enforces the timeout itself, until the timeout is extended by timeoutGrace.
	calleeEnforces atomic.Bool
}

// timeoutGrace is added to the timeout of a call whose callee enforces the timeout itself: the call
// must end even if the callee does not.
const timeoutGrace = time.Second

func millis(n uint32) time.Duration { return time.Duration(n) * time.Millisecond }

// SetHasTimeouts sets whether any procedure of the realm has a declared timeout. If none has, calls skip looking up their
// timeout.
func (d *Dealer) SetHasTimeouts(timed bool) { d.hasTimeouts.Store(timed) }

// applyDeclaredTimeout sets cl.call.Timeout to the procedure's declared timeout, if the call has no timeout or a longer one.
// It reports whether it did so.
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

// TimeoutLeft returns the remaining timeout in milliseconds, for a callee that enforces it. The call must have a timeout.
// For a stream it returns the full timeout, which restarts with each result.
func (c *call) TimeoutLeft() uint32 {
	x := c.extras
	if x.progress {
		return x.timeoutMillis
	}
	return uint32(max(1, int64(x.timeoutMillis)-time.Duration(backlog.Now()-x.started).Milliseconds()))
}

// expire ends a call whose timeout is over, and interrupts its callee.
func (c *call) expire() {
	if !c.Open() || c.extendForCallee() {
		return
	}
	withdrawn := c.withdraw()
	// explainTimeout locks the callee's mutex, so it must run before the call's mutex is locked.
	explanation := c.explainTimeout(withdrawn)
	c.extras.mu.Lock()
	ended := c.end()
	if ended {
		c.extras.stop()
		text := fmt.Sprintf("no result within %v", c.extras.timeout)
		if c.extras.timeoutIsDeclared {
			text += ", the declared timeout of the procedure"
		}
		c.finishAs(c.client.session.TimeoutURI(), c.client.timeoutAnswer(text+": "+explanation, withdrawn))
		c.client.callEnded()
	}
	c.extras.mu.Unlock()
	if ended {
		dealer := c.client.dealer
		dealer.counts.timedOut.Add(1)
		c.interrupt(dealer.realm, &calls.Interruption{Caller: c, Mode: calls.KillNoWait, Reason: wamp.ErrTimeout})
	}
}

// timeoutAnswer returns the error for a call that has timed out. unsent is true if the call has certainly reached no callee.
func (cl *callerSide) timeoutAnswer(text string, unsent bool) *calls.Answer {
	if unsent && cl.session.MarksTimeouts() {
		return &calls.Answer{Error: wamp.ErrTimeout, Payload: wampext.TimeoutPayload(text)}
	}
	return failure(wamp.ErrTimeout, text)
}

// extendForCallee restarts the expired timer once for a grace period, so that a callee that enforces the timeout can answer
// first. It reports whether it did. A call that still waits gets no grace period, since it would run after its timeout.
func (c *call) extendForCallee() bool {
	x := c.extras
	if !x.calleeEnforces.Swap(false) {
		return false
	}
	running, _ := c.stateAtTimeout()
	x.mu.Lock()
	defer x.mu.Unlock()
	if !running || x.stopped {
		return false
	}
	grace := timeoutGrace + x.timeout/10
	x.timeout += grace
	x.timer.Reset(grace)
	return true
}

// setOnEnd sets a function to call when the call ends. If the call has already ended, it calls wake at once.
func (e *callExtras) setOnEnd(wake context.CancelFunc) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.onEnd = wake
	if e.stopped {
		wake()
	}
}

// stop stops the timeout timer and the goroutine that sends queued progressive messages, and runs the onEnd callback. It is
// called when the call ends, with mu held.
func (e *callExtras) stop() {
	e.stopped = true
	if e.timer != nil {
		e.timer.Stop()
	}
	if e.backlog != nil {
		e.backlog.stop()
	}
	if e.onEnd != nil {
		e.onEnd()
	}
}

// stateAtTimeout reports whether a timed-out call was running at a callee. since is how long the call has run, or else how
// long it has waited. It must be called before the call is interrupted.
func (c *call) stateAtTimeout() (running bool, since time.Duration) {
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
	// The call is at another router, possibly after its callee on this router was lost.
	if c.client.dealer.realm.InFlight(c.clusterCallID.Load()) {
		return true, time.Duration(now - backlog.Moment(c.extras.sentAt.Load()))
	}
	return false, time.Duration(now - c.since)
}

// explainTimeout returns the part of a timeout's error text that says whether the call ran or waited, and for how long. It
// logs a call that waited. A call that ran is logged by its callee's router.
func (c *call) explainTimeout(withdrawn bool) string {
	running, since := c.stateAtTimeout()
	since = since.Round(time.Millisecond)
	if running {
		return fmt.Sprintf("the call ran at a callee for %v", since)
	}
	procedure := "(not declared)"
	if c.stats != nil {
		procedure = c.stats.URI
	}
	c.client.dealer.logTimeout("call timed out while it waited for a callee", procedure, "waited", since, "caller", uint64(c.client.session.ID))
	if c.extras.resent.Load() {
		return "the call waited for another callee, and may have run at one that was lost"
	}
	if !withdrawn { // the call or its answer may be in transit, so the call may have run
		return fmt.Sprintf("the call waited for a callee for %v", since)
	}
	return fmt.Sprintf("the call waited for a callee for %v and did not run", since)
}
