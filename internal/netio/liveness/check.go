package liveness

import (
	"fmt"
	"time"
)

const (
	// pingAfter is how long a callee may send nothing before it is pinged, if it has a ping timeout (Limits.Unresponsive).
	// That timeout runs from the ping, so a handler may block for its full length. After a new call the ping is sent sooner.
	pingAfter = interval * 3 / 2
	// A callee without an open call keeps no caller waiting, so it is pinged less often: after a silence of its ping timeout
	// divided by idlePingsPerLimit, but at most maxIdlePingAfter. A callee that renews a lease at the default rate is never
	// silent for that long.
	idlePingsPerLimit = 8
	maxIdlePingAfter  = 1250 * time.Millisecond
	// rivalPingAfter is how long a callee with a rival may send nothing before it is pinged. A callee that answers a call
	// every second is never pinged. Idle callees are pinged less often if that would take more than maxIdlePingRate pings a
	// second.
	rivalPingAfter  = time.Second
	maxIdlePingRate = 1000
	// lonePingAfter replaces rivalPingAfter for a callee that has an open call and no rival. That ping serves only the status.
	lonePingAfter = 5 * time.Second
	// probeAfter is how long a callee's host may have no TCP data to acknowledge before the router probes it. It applies if
	// the callee's open calls could go to another callee. With one and a half check intervals, the second periodic check
	// sends the probe, even if it runs a little early. So the failure of a host is noticed within three intervals plus
	// minSilence, and the take-over ends within 1.5 s.
	probeAfter = interval * 3 / 2
	// limitsRefreshInterval is how often a callee's timeouts for silence are read again.
	limitsRefreshInterval = 500 * time.Millisecond
	// probesPerLimit is how many TCP keep-alive probes are sent within the timeout for an unreachable host, but at most one
	// a second.
	probesPerLimit = 10
	// firstProbeAfter is the earliest time at which the kernel sends a keep-alive probe, measured from the check that
	// noticed the last input.
	firstProbeAfter = time.Second - interval
	// These intervals apply to an idle callee whose host is probed, but which has no timeout after which it is disconnected.
	// It gets a TCP keep-alive probe every idleProbeEvery, and its TCP state is read once for each probe: sampleAfterAck after the
	// host's last acknowledgement, but at most every idleSampleEvery.
	// While its host is unreachable it is probed every unreachableProbeInterval, so that the kernel ends the connection no
	// sooner than with the default keep-alive.
	idleProbeEvery           = time.Second
	sampleAfterAck           = idleProbeEvery * 5 / 4
	idleSampleEvery          = 500 * time.Millisecond
	unreachableProbeInterval = 2 * time.Second
)

// calleeChecker holds the state of the periodic liveness checks of one callee. It belongs to the Monitor's goroutine.
type calleeChecker struct {
	*Watch
	lastRunAt         time.Time // when run was last called
	limits            Limits
	limitsAge         time.Duration
	ackTracker        tcpAckTracker
	received          uint32        // TCPState.Received of the previous sample
	idle              time.Duration // time without data to acknowledge, for a callee whose open calls could go to another callee
	keepAliveInterval time.Duration // the current interval of TCP keep-alive; 0 for the default
	pinged            bool
	quietTime         time.Duration // time since the ping if pinged, and otherwise since the last input
	// sinceInput is the time since the last input, even for a callee that is never pinged.
	sinceInput time.Duration
	// sinceSample is the time since the last sample of the TCP state.
	sinceSample time.Duration
	// sampleAfter is the value of sinceSample at which a quiet callee needs its next sample.
	sampleAfter time.Duration
	// nothingUnanswered is true if the callee's host had acknowledged all output and probes when its TCP state was last read,
	// and nothing else called for a sample at each check.
	nothingUnanswered bool
	// hasCall is true if the callee had an unanswered call at the last sample.
	hasCall   bool
	hasRival  bool
	rivalAge  time.Duration // time since Callee.HasRival was last called
	hostQuery hostQuery
	suspicion suspectState
	// unreachable is true if the callee was last reported as unreachable.
	unreachable bool
	// silence is the last argument of Callee.GiveWay.
	silence Silence
}

// run checks the callee once, and reports whether it needs another check.
func (c *calleeChecker) run(elapsed time.Duration) bool {
	if c.conn.Watch() != c.Watch {
		c.ackTracker = tcpAckTracker{}
		c.setKeepAliveInterval(0) // restore the default keep-alive, since the connection may get another session
		return false
	}
	c.advanceClocks(elapsed)
	input := c.hasNewInput.Swap(false)
	if input {
		c.sinceInput = 0
	}
	if c.needsNoSample(elapsed) {
		c.measureQuietTime(input, elapsed)
		return true
	}
	c.sinceSample = 0
	// Clear the wake-up flag before reading the TCP state, so that any later output triggers another check.
	wasWoken := c.state.Swap(watchChecked) == watchWoken
	queued := c.conn.Queued()
	state, isTCP := c.conn.TCPState()
	unacknowledged := isTCP && (queued || state.InFlight || state.Unsent)
	pending := wasWoken || unacknowledged
	if c.limitsChanged.Swap(false) || c.limitsAge >= limitsRefreshInterval || !pending && c.limits == (Limits{}) && !c.hasRival {
		c.limits = c.callee.Limits()
		c.limitsAge = 0
	}
	c.updateRival()
	c.hasCall = c.callee.HasUnansweredCall()
	resendable := isTCP && !pending && c.hasCall && c.callee.HasResendableCall()
	if isTCP {
		c.ackTracker.observe(state, elapsed)
		c.updateHostQuery(state, elapsed)
		c.sendProbe(resendable, elapsed)
	}
	c.sampleAfter = rivalCheckInterval
	if c.keepAliveInterval != 0 {
		c.sampleAfter = max(idleSampleEvery, sampleAfterAck-state.SinceAck)
	}
	// Bytes that the kernel has received count as an answer, since a busy router may not have read them yet.
	answered := input || state.Received != c.received
	c.received = state.Received
	c.updateSuspicion(answered, elapsed)
	c.setUnreachable(c.ackTracker.unreachable || c.suspicion.isUnreachable())
	if c.unreachable {
		c.callee.ResendCallsElsewhere()
	}
	c.measureQuietTime(input || answered && c.pinged, elapsed)
	c.pingIfDue(wasWoken)
	why := c.disconnectReason()
	if why == "" && c.giveWay(c.limitsAge == 0) {
		why = fmt.Sprintf("the callee has a standby, and did not answer a ping within %v (failover.unresponsiveAfter)", GiveWayAfter)
	}
	if why != "" {
		c.setUnreachable(true) // so that other routers report unreachability as the cause of the take-over
		c.dropped.Store(true)
		c.conn.Drop(why)
		return false
	}
	urgent := unacknowledged || resendable || c.suspicion.level != NotSuspected || c.hostQuery.isOpen()
	watched := c.limits != (Limits{}) || c.hasRival || c.hasCall || c.pinged
	// Whether a call can be resent is not known until a check finds no new output.
	c.nothingUnanswered = watched && !urgent && !c.ackTracker.waiting && (!pending || !c.hasCall)
	return pending || urgent || watched || c.ackTracker.unreachable || c.keepAliveInterval != 0 || !c.state.CompareAndSwap(watchChecked, watchIdle)
}

// skipCheck only lets the time pass for a quiet callee whose next ping is not due, and reports whether that is enough. It does
// not touch the connection, whose memory is rarely cached in a large pool.
func (c *calleeChecker) skipCheck(now time.Time) bool {
	if c.pinged || c.quietTime == 0 || c.limits.endSession() || c.hasNewInput.Load() {
		return false
	}
	elapsed := min(now.Sub(c.lastRunAt), maxElapsed)
	if c.sinceSample+elapsed >= c.sampleAfter || !c.needsNoSample(elapsed) {
		return false
	}
	c.lastRunAt = now
	c.advanceClocks(elapsed)
	c.quietTime += elapsed
	return true
}

func (c *calleeChecker) advanceClocks(elapsed time.Duration) {
	c.sinceInput += elapsed
	c.sinceSample += elapsed
	c.limitsAge += elapsed
	c.rivalAge += elapsed
}

func (c *calleeChecker) setUnreachable(unreachable bool) {
	if c.unreachable != unreachable {
		c.unreachable = unreachable
		c.callee.SetUnreachable(unreachable)
	}
}

// needsNoSample reports whether this liveness check can skip reading the TCP state, because the kernel has sent nothing
// since the last reading and no ping is due. That saves most system calls for a callee that is idle, or only renews its
// lease. If no timeout ends the callee's session, the state is read less often, since it does no harm to notice an
// unanswered probe a little later.
func (c *calleeChecker) needsNoSample(elapsed time.Duration) bool {
	quietTime := c.quietTime + elapsed
	switch {
	case !c.nothingUnanswered || c.state.Load() != watchChecked:
		return false
	case c.limits.endSession():
		return !c.hasCall && !c.pinged && c.sinceInput > 0 && c.sinceInput < firstProbeAfter && !c.isQuietTooLong(c.sinceInput)
	case c.pinged: // SkipAfter and GiveWayAfter are multiples of idleSampleEvery
		return c.sinceInput > 0 && c.sinceSample < idleSampleEvery && quietTime/idleSampleEvery == c.quietTime/idleSampleEvery
	}
	return c.sinceSample < c.sampleAfter && !c.isQuietTooLong(quietTime)
}

// sendProbe pings the callee or adjusts TCP keep-alive, so that the callee's host has something to acknowledge. Otherwise
// the host could fail unnoticed while the callee is idle or works on a long call.
func (c *calleeChecker) sendProbe(resendable bool, elapsed time.Duration) {
	probes := c.idleProbeInterval()
	switch c.idle += elapsed; {
	case !resendable:
		c.idle = 0
	case c.idle < probeAfter:
	// Unlike a keep-alive probe, a ping is retransmitted quickly. But pings would pile up at a callee that computes, and some
	// libraries then close the connection.
	case c.conn.CanPing() && !c.silence.Silent:
		c.idle = 0
		c.conn.Ping()
		c.ackTracker.waiting = true // time the wait for the TCP ACK from now, not from the next check
	default:
		probes = probeAfter
	}
	c.setKeepAliveInterval(probes)
}

// idleProbeInterval returns the interval of TCP keep-alive probes for an idle callee, or 0 for the default keep-alive. The
// host of a callee with a rival needs them only if it gets no pings to acknowledge.
func (c *calleeChecker) idleProbeInterval() time.Duration {
	probed := c.limits.Probed || c.hasRival && (c.silence.Silent || !c.conn.CanPing())
	switch {
	case c.hostQuery.isOpen() && !c.ackTracker.unreachable:
		return idleProbeEvery
	case c.limits.Unreachable != 0 || !probed:
		return c.limits.Unreachable / probesPerLimit
	case c.ackTracker.unreachable:
		return unreachableProbeInterval
	}
	return idleProbeEvery
}

func (c *calleeChecker) setKeepAliveInterval(interval time.Duration) {
	// Do not restore the default keep-alive while probes are unanswered. With the default probe count, the kernel would
	// close a connection that has just missed many probes.
	if interval != c.keepAliveInterval && (interval != 0 || !c.ackTracker.waiting) {
		c.keepAliveInterval = interval
		c.conn.ProbeEvery(interval)
	}
}

// measureQuietTime adds elapsed to the time for which the callee has sent nothing, or resets that time.
func (c *calleeChecker) measureQuietTime(answered bool, elapsed time.Duration) {
	switch {
	case answered || !c.conn.CanPing():
		if c.pinged {
			c.pingedAt.Store(0)
		}
		c.pinged = false
		c.quietTime = 0
	case c.conn.Reading():
		c.quietTime += elapsed
	case c.pinged: // the answer may be waiting to be read
		c.pingedAt.Add(int64(elapsed))
	}
}

// pingIfDue pings a quiet callee, unless an earlier ping is unanswered. output is true if output was queued since the last
// check.
func (c *calleeChecker) pingIfDue(output bool) {
	urgent := c.limits.Unresponsive != 0 && output && c.hasCall || c.hostQuery.isOpen()
	if c.pinged || c.quietTime == 0 || !urgent && !c.isQuietTooLong(c.quietTime) {
		return
	}
	c.pinged = true
	c.quietTime = 0
	c.pingedAt.Store(time.Now().UnixNano())
	c.conn.Ping()
}

// isQuietTooLong reports whether the callee is due for a ping after it has sent nothing for quietTime.
func (c *calleeChecker) isQuietTooLong(quietTime time.Duration) bool {
	switch {
	case c.limits.Unresponsive != 0:
		return quietTime >= pingAfter && (c.hasCall || quietTime >= min(c.limits.Unresponsive/idlePingsPerLimit, maxIdlePingAfter))
	case c.hasRival:
		return quietTime >= rivalPingAfter && (c.hasCall || quietTime >= c.monitor.idlePingAfter)
	}
	return c.hasCall && quietTime >= lonePingAfter
}

// timeUntilLimit returns how long after the last check the callee's silence will reach a limit, or 0 if no limit is approaching.
func (c *calleeChecker) timeUntilLimit() time.Duration {
	due := c.ackTracker.untilUnreachable
	if c.ackTracker.unreachable {
		due = max(0, c.limits.Unreachable-c.ackTracker.silence)
	}
	if c.pinged && c.limits.Unresponsive != 0 && c.conn.Reading() {
		due = stricter(due, c.limits.Unresponsive-c.quietTime)
	}
	return due
}

// disconnectReason returns the reason for ending the session if the callee's silence has exceeded a limit, and otherwise "".
func (c *calleeChecker) disconnectReason() string {
	switch l := c.limits; {
	case l.Unreachable > 0 && c.ackTracker.unreachable && c.ackTracker.silence >= l.Unreachable:
		return fmt.Sprintf("the callee's host acknowledged nothing for %v (failover.unreachableAfter)", l.Unreachable)
	case c.pinged && l.Unresponsive != 0 && c.quietTime >= l.Unresponsive:
		return fmt.Sprintf("the callee did not answer a ping within %v (failover.unresponsiveAfter)", l.Unresponsive)
	case l.Unreachable == 0 && c.hostQuery.isOpen() && c.isHostLost():
		return fmt.Sprintf("the callee's host acknowledged nothing for %v, and another callee asks for its procedure", GiveWayAfter)
	}
	return c.suspicion.disconnectReason(c.limits)
}
