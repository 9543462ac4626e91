package dealer

import (
	"cmp"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/callsettings"
	"github.com/wamp-operator/wamp-operator/router/cluster"
	"github.com/wamp-operator/wamp-operator/router/internal/base/flaw"
)

// maxLosses is how often an idempotent call without a declared maxAttempts may be lost with its callee before its
// caller gets an error. Such a call is given up earlier if it seems to end its callees; see suspect.go.
const maxLosses = 16

// callCopy is a copy of a call to an idempotent procedure. It is sent to another callee when the
// first callee is lost.
type callCopy struct {
	call   cluster.Call
	bytes  arena // holds what call refers to
	memory reservation
	losses int
	// settings are those of the call when the copy was made.
	settings *callsettings.Settings
	// suspicions is how many of the losses the call may have caused itself.
	suspicions int
	// outageSince is when the call was first lost in the outage of an HTTP service, or zero. See caller_outage.go.
	outageSince time.Time
}

// callCopies recycles copies that were never sent. The others belong to the cluster.
var callCopies = sync.Pool{New: func() any { return new(callCopy) }}

// copyForResend copies a call before it is sent for the first time. It returns what to wait for
// when there is no memory for the copy. Progressive calls are not copied, since further pieces
// follow. Nor are addressed calls, which no other callee may get.
func copyForResend(c *cluster.Call) cluster.Waiter {
	at := trackerOf(c.Caller)
	if at == nil || c.Lost > 0 || c.Flags&(cluster.Progress|cluster.Addressed) != 0 || at.copy.Load() != nil {
		return nil
	}
	took := reservation{c.Caller.Memory(), copyHead + len(c.URI) + len(c.Details.Raw) + c.Payload.Size()}
	if c.Must {
		took.budget.Force(took.bytes)
	} else {
		room := took.budget.Take(took.bytes)
		if room != nil {
			return room
		}
	}
	c.Must = true // a copy of it is kept
	s := callCopies.Get().(*callCopy)
	uri := s.call.URI
	if uri != c.URI {
		uri = strings.Clone(c.URI)
	}
	s.bytes = s.bytes[:0]
	s.memory = took
	s.settings = c.Settings
	if s.settings == nil { // a Cluster from outside this module can set only MaxAttempts
		s.settings = &callsettings.Settings{MaxAttempts: int(c.MaxAttempts)}
	}
	c.CopyForRetry(&s.call)
	s.call.URI = uri
	s.call.Payload = s.bytes.copyPayload(c.Payload)
	s.call.Details.Raw = s.bytes.copy(c.Details.Raw)
	at.storeCopy(s)
	return nil
}

// storeCopy stores the copy unless the call has ended.
func (c *callTracker) storeCopy(s *callCopy) {
	c.copy.Store(s)
	if c.over.Load() {
		c.dropCopy()
	}
}

// dropCopy releases the copy when the call ends or its first result has arrived.
func (c *callTracker) dropCopy() {
	if c.copy.Load() == nil {
		return
	}
	s := c.copy.Swap(nil)
	if s == nil {
		return
	}
	s.memory.release()
	if s.losses == 0 && cap(s.bytes) <= maxRecycled {
		uri := s.call.URI // the next copy is likely to have the same one
		s.call = cluster.Call{}
		s.call.URI = uri
		callCopies.Put(s)
	}
}

// resend sends a call that was lost with its callee to another callee. It returns false when the
// call has no copy or was lost too often; then a is the answer.
func (c *callTracker) resend(d *Dealer, a *cluster.Answer) bool {
	why := takeSuspicion(a)
	outage := takeOutage(a)
	s := c.copy.Swap(nil)
	if s == nil {
		return false
	}
	if !c.deliverable() || flaw.Is(flaw.NoResend) {
		s.memory.release()
		return false
	}
	s.losses++
	if s.losses >= s.maxAttempts() {
		s.memory.release()
		a.Payload = textPayload(fmt.Sprintf("the call was lost with its callee %d times, and is not sent again (failover.maxAttempts)", s.losses))
		return false
	}
	delay, again := s.suspect(why)
	if !again {
		s.memory.release()
		a.Payload = textPayload(d.giveUp(s, why))
		return false
	}
	if outage && s.outageSince.IsZero() {
		s.outageSince = time.Now()
	}
	d.counts.resent.Add(1)
	c.sendCopy(d, s, delay)
	return true
}

// maxAttempts returns the number of losses at which the call fails.
func (s *callCopy) maxAttempts() int { return cmp.Or(s.settings.MaxAttempts, maxLosses) }

// sendCopy stores a copy that was taken from the tracker again, and sends its call after a delay.
func (c *callTracker) sendCopy(d *Dealer, s *callCopy, delay time.Duration) {
	call := s.call
	call.Lost = s.losses
	call.Must = true
	if s.losses+1 == s.maxAttempts() {
		call.Flags |= cluster.LastAttempt
	}
	c.storeCopy(s)
	time.AfterFunc(delay, func() { d.realm.Retry(&call) }) // the goroutine of the answer must not block
}

// suspect counts a suspicion. It returns the delay before the call is sent again, or false if it is given up.
func (s *callCopy) suspect(why suspicion) (delay time.Duration, again bool) {
	if why == "" {
		return 0, true
	}
	s.suspicions++
	tooOften := s.suspicions >= maxSuspicions || why == suspectSize && s.suspicions >= maxSizeSuspicions
	switch {
	case tooOften && s.settings.MaxAttempts == 0:
		return 0, false
	case s.suspicions == maxSuspicions-1:
		return lastAttemptDelay, true
	}
	return 0, true
}

// giveUp logs a call that has ended its callees, and returns the text for its caller.
func (d *Dealer) giveUp(s *callCopy, why suspicion) string {
	size := s.call.Payload.Size()
	cause := "it may crash them"
	if why == suspectSize {
		cause = "it may be larger than their library accepts"
	}
	d.log.callGivenUp(d.name, s.call.URI, size, s.suspicions, cause)
	return fmt.Sprintf("the call of %s with %d bytes is not sent again: the sessions of %d callees ended when they got it, and %s",
		s.call.URI, size, s.suspicions, cause)
}
