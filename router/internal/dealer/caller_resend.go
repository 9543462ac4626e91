package dealer

import (
	"cmp"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/rules/callsettings"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
)

// defaultMaxAttempts is how many callees may be lost while they run an idempotent call before its caller gets an error,
// unless maxAttempts is declared. The call fails earlier if it seems to crash or disconnect its callees; see suspect.go.
const defaultMaxAttempts = 16

// callCopy is a copy of a call to an idempotent procedure. It is sent to another callee when the
// first callee is lost.
type callCopy struct {
	call        calls.Call
	bytes       arena // backs the payload and the details of call
	memory      reservation
	calleesLost int
	// settings are the procedure's declared settings at the time of the copy.
	settings *callsettings.Settings
	// suspectedCrashes counts the lost callees that this call may itself have crashed or disconnected.
	suspectedCrashes int
	// outageSince is when the call was first lost in the outage of an HTTP service, or zero. See caller_outage.go.
	outageSince time.Time
	// duplicateAfter is the earliest time for another duplicate, after one that may have crashed its callee.
	duplicateAfter time.Time
	// resent is true once the cluster has got the copy.
	resent bool
}

// callCopies recycles copies that were never resent. A resent copy is not recycled, since the cluster then owns it.
var callCopies = sync.Pool{New: func() any { return new(callCopy) }}

// copyForResend copies an idempotent call before it is first sent. It returns a Waiter if there is no memory for the copy.
// Progressive calls are not copied, since more messages follow. Nor are calls that name their callee, since no other callee
// may get them.
func copyForResend(c *calls.Call) calls.Waiter {
	tracker := trackerOf(c.Caller)
	if tracker == nil || c.Lost > 0 || c.Flags&(calls.Progress|calls.Addressed) != 0 || tracker.copy.Load() != nil {
		return nil
	}
	reserved := reservation{c.Caller.Memory(), copyOverhead + len(c.URI) + len(c.Details.Raw) + c.Payload.Size()}
	if c.Must {
		reserved.budget.Force(reserved.bytes)
	} else {
		room := reserved.budget.Take(reserved.bytes)
		if room != nil {
			return room
		}
	}
	c.Must = true // further copies of this call must not wait for memory
	s := callCopies.Get().(*callCopy)
	uri := s.call.URI
	if uri != c.URI {
		uri = strings.Clone(c.URI)
	}
	s.bytes = s.bytes[:0]
	s.memory = reserved
	s.settings = c.Settings
	c.CopyForRetry(&s.call)
	s.call.URI = uri
	s.call.Payload = s.bytes.copyPayload(c.Payload)
	s.call.Details.Raw = s.bytes.copy(c.Details.Raw)
	tracker.storeCopy(s)
	return nil
}

// storeCopy keeps s for a resend, or releases s if the call has ended.
func (c *callTracker) storeCopy(s *callCopy) {
	c.copy.Store(s)
	if c.ended.Load() {
		c.dropCopy()
	}
}

// dropCopy releases the copy that was kept for a resend. It is called when the call ends or its first result arrives.
func (c *callTracker) dropCopy() {
	if c.copy.Load() == nil {
		return
	}
	s := c.copy.Swap(nil)
	if s == nil {
		return
	}
	s.memory.release()
	if !s.resent && cap(s.bytes) <= maxRecycled {
		uri := s.call.URI // keep the string: the next call probably has the same URI
		s.call = calls.Call{}
		s.call.URI = uri
		callCopies.Put(s)
	}
}

// forbidResend drops the copy of a call that goes on, even if a duplicate is just using that copy.
func (c *call) forbidResend() {
	if c.duplicate.Load() != nil {
		c.client.dealer.resending.Lock()
		defer c.client.dealer.resending.Unlock()
	}
	c.dropCopy()
}

// resend sends a call that was lost with its callee to another callee. It returns false if the call has no copy, was
// canceled or was lost too often. The caller must then get the answer a, whose text resend may have changed.
func (c *callTracker) resend(d *Dealer, a *calls.Answer) bool {
	why := takeDisconnectCause(a)
	outage := takeOutageDetail(a)
	d.resending.Lock()
	defer d.resending.Unlock()
	s := c.copy.Swap(nil)
	if s == nil {
		return false
	}
	if !c.deliverable() {
		s.memory.release()
		return false
	}
	s.calleesLost++
	if s.calleesLost >= s.maxAttempts() {
		s.memory.release()
		a.Payload = textPayload(fmt.Sprintf("the call was lost with its callee %d times, and is not sent again (failover.maxAttempts)", s.calleesLost))
		return false
	}
	delay, again := s.countSuspectedCrash(why)
	if !again {
		s.memory.release()
		a.Payload = textPayload(d.reportPoisonCall(s, why))
		return false
	}
	if outage && s.outageSince.IsZero() {
		s.outageSince = time.Now()
	}
	d.counts.resent.Add(1)
	c.sendCopy(d, s, delay)
	return true
}

// maxAttempts returns how many callees may be lost while they run the call before the call fails.
func (c *callCopy) maxAttempts() int { return cmp.Or(c.settings.MaxAttempts, defaultMaxAttempts) }

// nextAttempt returns the call for its next delivery.
func (c *callCopy) nextAttempt() calls.Call {
	c.resent = true
	call := c.call
	call.Lost = c.calleesLost
	call.Must = true
	if c.calleesLost+1 == c.maxAttempts() {
		call.Flags |= calls.LastAttempt
	}
	return call
}

// sendCopy resends the call in s after delay, and keeps s for a further attempt.
func (c *callTracker) sendCopy(d *Dealer, s *callCopy, delay time.Duration) {
	call := s.nextAttempt()
	c.storeCopy(s)
	time.AfterFunc(delay, func() { d.realm.Retry(&call) }) // on a new goroutine, since the one that reported the lost callee must not block
}

// countSuspectedCrash records that the call may have ended its callee's session, unless the given cause is empty. It returns
// the delay before the call is resent, or false if the call must not be resent.
func (c *callCopy) countSuspectedCrash(why disconnectCause) (delay time.Duration, again bool) {
	if why == "" {
		return 0, true
	}
	c.suspectedCrashes++
	tooOften := c.suspectedCrashes >= maxSuspectedCrashes || why == causeOversizedCall && c.suspectedCrashes >= maxOversizeDisconnects
	switch {
	case tooOften && c.settings.MaxAttempts == 0:
		return 0, false
	case c.suspectedCrashes == maxSuspectedCrashes-1:
		return lastAttemptDelay, true
	}
	return 0, true
}

// reportPoisonCall logs that a call is not resent because it seems to crash or disconnect its callees, and returns the error text for
// its caller.
func (d *Dealer) reportPoisonCall(s *callCopy, why disconnectCause) string {
	size := s.call.Payload.Size()
	cause := "it may crash them"
	if why == causeOversizedCall {
		cause = "it may be larger than their library accepts"
	}
	d.log.logPoisonCall(d.name, s.call.URI, size, s.suspectedCrashes, cause)
	return fmt.Sprintf("the call of %s with %d bytes is not sent again: the sessions of %d callees ended when they got it, and %s",
		s.call.URI, size, s.suspectedCrashes, cause)
}
