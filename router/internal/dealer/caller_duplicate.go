package dealer

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A frozen callee may only be computing. So its idempotent calls stay open, and a duplicate of each goes to a callee that
// answers pings. The first result, progressive result or error of either callee wins, and the other callee is interrupted. If
// one of the two deliveries is lost, the call waits for the other. Only if both are lost does the call count as lost.
//
// The frozen callee's router repeats its request while the callee is frozen and another one answers pings. So a duplicate that
// has ended without an answer is followed by another, within maxAttempts.

// duplicate is the second delivery of a call. It implements calls.Caller, so the cluster routes it like a call of its own.
type duplicate struct {
	calls.Caller // the original call
	tracker      callTracker
	original     *callTracker
	// answer passes an answer to the original call.
	answer func(*calls.Answer)
	dealer *Dealer
	// failed is true once the delivery has ended without a callee's answer, so that another duplicate may follow.
	failed atomic.Bool

	// mu guards these fields, and the change of tracker.ended.
	mu           sync.Mutex
	won          bool // the second callee has answered first
	originalLost bool // the first delivery has ended without an answer
}

// Duplicate sends the call to a second callee. It implements calls.Caller.
func (c *call) Duplicate(frozen uint64) { c.sendDuplicate(c.client.dealer, c, c.answer, frozen) }

// Duplicate sends the call to a second callee. It implements calls.Caller.
func (c *internalCall) Duplicate(frozen uint64) { c.sendDuplicate(c.dealer, c, c.finish, frozen) }

// sendDuplicate sends the copy of the call original to another callee than the frozen one, unless the call has a
// duplicate already, has no copy or may not be delivered again.
func (c *callTracker) sendDuplicate(d *Dealer, original calls.Caller, answer func(*calls.Answer), frozen uint64) {
	d.resending.Lock()
	defer d.resending.Unlock()
	previous := c.duplicate.Load()
	if previous != nil && !previous.failed.Load() {
		return
	}
	s := c.copy.Swap(nil)
	if s == nil {
		return
	}
	defer c.storeCopy(s)
	if !c.deliverable() || s.calleesLost+1 >= s.maxAttempts() || time.Now().Before(s.duplicateAfter) {
		return
	}
	dup := &duplicate{Caller: original, original: c, answer: answer, dealer: d}
	c.duplicate.Store(dup)
	s.calleesLost++ // the loss of one of the two deliveries is counted in advance
	d.counts.resent.Add(1)
	call := s.nextAttempt()
	call.Caller = dup
	go d.realm.Retry(&call, frozen)
}

// isCalleeAnswer reports whether a comes from a callee, and is no error of a router.
func isCalleeAnswer(a *calls.Answer) bool { return a.Error == "" || a.Served != 0 }

// admitsOriginal reports whether the caller gets a, an answer to the first delivery or an error of its own router. d may be
// nil.
func (d *duplicate) admitsOriginal(a *calls.Answer) bool {
	if d == nil {
		return true
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	switch {
	case d.won && a.Error == "":
		return false
	case d.tracker.ended.Load():
		return true
	case a.Lost || a.Declined:
		d.originalLost = true
		return false
	case d.won && isCalleeAnswer(a):
		return false
	}
	d.interruptLocked(wamp.ErrCanceled)
	return true
}

// interrupt ends the second delivery, because the call has ended or was canceled. d may be nil.
func (d *duplicate) interrupt(reason string) {
	if d != nil {
		d.mu.Lock()
		defer d.mu.Unlock()
		d.interruptLocked(reason)
	}
}

func (d *duplicate) interruptLocked(reason string) {
	if !d.tracker.ended.Swap(true) {
		// Use a new goroutine, since an answer must not call the cluster.
		go d.tracker.interrupt(d.dealer.realm, &calls.Interruption{Caller: d, Mode: calls.KillNoWait, Reason: reason})
	}
}

// Answer handles an answer to the second delivery. It implements calls.Caller.
func (d *duplicate) Answer(a *calls.Answer) {
	d.mu.Lock()
	if d.tracker.ended.Load() {
		d.mu.Unlock()
		return
	}
	d.tracker.ended.Store(!a.Progress)
	answered := isCalleeAnswer(a)
	if answered && !d.won && !d.originalLost {
		go d.original.interruptDelivery(d.dealer.realm, &calls.Interruption{Caller: d.Caller, Mode: calls.KillNoWait, Reason: wamp.ErrCanceled})
	}
	d.won = d.won || answered
	isLast := d.won || d.originalLost
	d.mu.Unlock()
	if !answered {
		d.recordFailure(a, isLast)
	}
	switch {
	case !isLast:
	case answered || a.Lost:
		d.answer(a)
	default: // no callee has taken the duplicate, so the loss of the first delivery counts
		d.answer(lostCallee())
	}
}

// recordFailure updates the call's copy after the second delivery has ended with the router's error a. isLast is true if no
// other delivery is open.
func (d *duplicate) recordFailure(a *calls.Answer, isLast bool) {
	d.dealer.resending.Lock()
	defer d.dealer.resending.Unlock()
	d.failed.Store(true)
	s := d.original.copy.Swap(nil)
	if s == nil {
		return
	}
	switch {
	case !a.Lost: // no callee has taken the duplicate, so it is no attempt
		s.calleesLost--
	case !isLast: // otherwise the resend counts the crash
		why := takeDisconnectCause(a)
		delay, again := s.countSuspectedCrash(why)
		if !again {
			s.memory.release()
			d.dealer.reportPoisonCall(s, why)
			return
		}
		s.duplicateAfter = time.Now().Add(delay)
	}
	d.original.storeCopy(s)
}

// Open reports whether an answer to the second delivery is still wanted. It implements calls.Caller.
func (d *duplicate) Open() bool { return d.tracker.Open() && d.original.Open() }

// Sent records the id that the cluster has assigned to the second delivery. It implements calls.Caller.
func (d *duplicate) Sent(number uint64) { d.tracker.Sent(number) }

// Duplicate does nothing, because a long computation would otherwise occupy one callee after the other. It implements
// calls.Caller.
func (*duplicate) Duplicate(uint64) {}

// RefuseOverloaded leaves the refusal to the cluster, since it must not end the original call. It implements calls.Caller.
func (*duplicate) RefuseOverloaded(*backlog.Via, wamp.Payload) bool { return false }

// clientCall returns the client's call that c is, or is the duplicate of. It returns false for any other caller.
func clientCall(c calls.Caller) (*call, bool) {
	if d, ok := c.(*duplicate); ok {
		c = d.Caller
	}
	found, ok := c.(*call)
	return found, ok
}
