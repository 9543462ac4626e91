package liveness

import (
	"fmt"
	"time"
)

const (
	// pingAfter is how long a callee may send nothing before it is pinged, if it has a ping timeout (Limits.pingTimeout).
	// That timeout runs from the ping, so a handler may block for its full length. After a new call the ping is sent sooner.
	pingAfter = interval * 3 / 2
	// A callee without an open call keeps no caller waiting, so it is pinged less often: after a silence of its ping timeout
	// divided by idlePingsPerLimit, but at most maxIdlePingAfter. A callee that renews a lease at the default rate is never
	// silent for that long.
	idlePingsPerLimit = 8
	maxIdlePingAfter  = 1250 * time.Millisecond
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
	// These intervals apply to an idle callee whose host is probed, but which has no timeout after which it is disconnected
	// (Limits.Probed). It gets a TCP keep-alive probe every idleProbeEvery, and its TCP state is read every idleSampleEvery.
	// While its host is unreachable it is probed every unreachableProbeInterval, so that the kernel ends the connection no
	// sooner than with the default keep-alive.
	idleProbeEvery           = time.Second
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
	// nothingUnanswered is true if the callee has liveness limits, and no output, call, ping or probe was unanswered when
	// its TCP state was last read.
	nothingUnanswered bool
	suspicion         suspectState
	// unreachable is true if the callee was last reported as unreachable.
	unreachable bool
	// unresponsive is true if the callee was last reported as unresponsive.
	unresponsive bool
}

// run checks the callee once, and reports whether it needs another check.
func (c *calleeChecker) run(elapsed time.Duration) bool {
	if c.conn.Watch() != c.Watch {
		c.ackTracker = tcpAckTracker{}
		c.setKeepAliveInterval(0) // restore the default keep-alive, since the connection may get another session
		return false
	}
	c.sinceInput += elapsed
	c.sinceSample += elapsed
	input := c.hasNewInput.Swap(false)
	if input {
		c.sinceInput = 0
	}
	if c.needsNoSample() {
		c.quietTime += elapsed
		c.limitsAge += elapsed
		return true
	}
	c.sinceSample = 0
	// Clear the wake-up flag before reading the TCP state, so that any later output triggers another check.
	wasWoken := c.state.Swap(watchChecked) == watchWoken
	queued := c.conn.Queued()
	state, isTCP := c.conn.TCPState()
	unacknowledged := isTCP && (queued || state.InFlight || state.Unsent)
	pending := wasWoken || unacknowledged
	if c.limitsAge += elapsed; c.limitsAge >= limitsRefreshInterval || !pending && c.limits == (Limits{}) {
		c.limits, c.limitsAge = c.callee.Limits(), 0
	}
	replaceable := isTCP && !pending && c.callee.HasResendableCall()
	if isTCP {
		c.ackTracker.observe(state, elapsed)
		c.sendProbe(replaceable, elapsed)
	}
	answered := input || state.Received != c.received
	c.updateSuspicion(answered, elapsed)
	c.setUnreachable(c.ackTracker.unreachable || c.suspicion.isUnreachable())
	if c.unreachable {
		c.callee.ResendCallsElsewhere()
	}
	c.ping(answered, wasWoken, elapsed)
	c.received = state.Received
	if why := c.disconnectReason(); why != "" {
		c.setUnreachable(true) // so that other routers report unreachability as the cause of the take-over
		c.conn.Drop(why)
		return false
	}
	c.reportUnresponsive()
	suspected := c.suspicion.level != NotSuspected
	c.nothingUnanswered = c.limits != (Limits{}) && !suspected && !unacknowledged && !c.pinged && !c.ackTracker.waiting && !c.callee.HasUnansweredCall()
	return pending || replaceable || suspected || c.ackTracker.unreachable || c.limits != (Limits{}) || c.keepAliveInterval != 0 ||
		!c.state.CompareAndSwap(watchChecked, watchIdle)
}

func (c *calleeChecker) setUnreachable(unreachable bool) {
	if c.unreachable != unreachable {
		c.unreachable = unreachable
		c.callee.SetUnreachable(unreachable)
	}
}

// mustGiveWay reports whether the callee has left a ping unanswered for Limits.GiveWay.
func (c *calleeChecker) mustGiveWay() bool {
	return c.pinged && c.limits.GiveWay != 0 && c.quietTime >= c.limits.GiveWay
}

func (c *calleeChecker) reportUnresponsive() {
	unresponsive := c.mustGiveWay()
	if unresponsive || c.unresponsive {
		c.unresponsive = unresponsive
		c.callee.SetUnresponsive(unresponsive)
	}
}

// needsNoSample reports whether this liveness check can skip reading the TCP state, because the kernel has sent nothing
// since the last reading and no ping is due. That saves most system calls for a callee that only renews its lease. If the
// callee is probed but has no timeouts that end its session, the state is read less often, since it does no harm to notice
// an unanswered probe a little later.
func (c *calleeChecker) needsNoSample() bool {
	if !c.nothingUnanswered || c.state.Load() != watchChecked {
		return false
	}
	if c.limits.Unreachable == 0 && c.limits.Unresponsive == 0 && c.sinceSample < idleSampleEvery {
		return true
	}
	until := firstProbeAfter
	if c.limits.pingTimeout() != 0 {
		until = min(until, c.idlePingAfter())
	}
	return c.sinceInput > 0 && c.sinceInput < until
}

// sendProbe pings the callee or adjusts TCP keep-alive, so that the callee's host has something to acknowledge. Otherwise
// the host could fail unnoticed while the callee is idle or works on a long call.
func (c *calleeChecker) sendProbe(replaceable bool, elapsed time.Duration) {
	probes := c.idleProbeInterval()
	switch c.idle += elapsed; {
	case !replaceable:
		c.idle = 0
	case c.idle < probeAfter:
	case c.conn.CanPing(): // unlike a keep-alive probe, a ping is retransmitted quickly
		c.idle = 0
		c.conn.Ping()
		c.ackTracker.waiting = true // time the wait for the TCP ACK from now, not from the next check
	default:
		probes = probeAfter
	}
	c.setKeepAliveInterval(probes)
}

// idleProbeInterval returns the interval of TCP keep-alive probes that c.limits requires for an idle callee, or 0 for the
// default keep-alive.
func (c *calleeChecker) idleProbeInterval() time.Duration {
	switch {
	case c.limits.Unreachable != 0 || !c.limits.Probed:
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

// ping pings a quiet callee, and measures how long the answer takes. Bytes that the kernel has received
// count as an answer, since a busy router may not have read them yet.
func (c *calleeChecker) ping(answered, output bool, elapsed time.Duration) {
	if c.limits.pingTimeout() == 0 || answered || !c.conn.CanPing() {
		c.pinged, c.quietTime = false, 0
		return
	}
	if c.conn.Reading() {
		c.quietTime += elapsed
	}
	if !c.pinged && (output && c.quietTime > 0 && c.callee.HasUnansweredCall() || c.isQuietTooLong()) {
		c.pinged, c.quietTime = true, 0
		c.conn.Ping()
	}
}

func (c *calleeChecker) isQuietTooLong() bool {
	return c.quietTime >= pingAfter && (c.quietTime >= c.idlePingAfter() || c.callee.HasUnansweredCall())
}

func (c *calleeChecker) idlePingAfter() time.Duration {
	return min(c.limits.pingTimeout()/idlePingsPerLimit, maxIdlePingAfter)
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
	case c.mustGiveWay() && c.callee.BlocksStandby():
		return fmt.Sprintf("the callee has a standby, and did not answer a ping within %v (failover.unresponsiveAfter)", l.GiveWay)
	}
	return c.suspicion.disconnectReason(c.limits)
}
