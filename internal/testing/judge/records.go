package judge

import (
	"fmt"
	"slices"
	"time"
)

// Forever is the time of an event that has not happened. Times are measured from the start of a run.
const Forever = 1000 * time.Hour

// Span is an interval that includes both ends.
type Span struct{ From, To time.Duration }

// Since returns the span that begins at a time and has not ended.
func Since(from time.Duration) Span { return Span{From: from, To: Forever} }

// Around returns the span from margin before a time until margin after it.
func Around(t, margin time.Duration) Span { return Span{From: t - margin, To: t + margin} }

// Widen returns the span with a margin added at both ends.
func (s Span) Widen(margin time.Duration) Span { return Span{From: s.From - margin, To: s.To + margin} }

// Overlaps reports whether two spans have a moment in common.
func (s Span) Overlaps(other Span) bool { return s.From <= other.To && other.From <= s.To }

// Covers reports whether the span begins before another one and ends after it.
func (s Span) Covers(other Span) bool { return s.From < other.From && s.To > other.To }

// These constants are the outcomes of calls and the answers of callees. Any other outcome is an error URI of the application.
const (
	Succeeded = "ok"
	// Declined is the answer of a callee that leaves the call to another one.
	Declined = "declined"

	Canceled          = "wamp.error.canceled"
	TimedOut          = "wamp.error.timeout"
	Unavailable       = "wamp.error.unavailable"
	NoSuchProcedure   = "wamp.error.no_such_procedure"
	NoAvailableCallee = "wamp.error.no_available_callee"
)

// Session is a caller or a callee.
type Session struct {
	// Of links to the test's own state for the session, for use in its Exceptions. The other record types have the same field.
	Of any
	// Ended is when the session ended, or 0 while it is open.
	Ended time.Duration
	// Frozen is the span in which a callee that routers can ping answered no ping, or zero.
	Frozen Span

	// latest has, for each queue and for each callee, the latest call of this session that has arrived there.
	latest map[destination]*Call
}

// Procedure is a URI or a pattern with its policy and its declaration.
type Procedure struct {
	URI string
	// Invoke is the invocation policy, as in REGISTER.Options.
	Invoke     string
	Hold       time.Duration
	Idempotent bool
	// Failover reports that only the active callee gets calls.
	Failover bool
	// ByKey reports whether calls with the same key go to the same callee. KeyWaits reports whether they also wait for that callee while it
	// is at its concurrency limit.
	ByKey    bool
	KeyWaits bool
	// Registrations has the confirmed registrations. A test may remove those that have ended.
	Registrations []*Registration

	// latestByKey holds, for each key, the first invocation of the latest call with that key.
	latestByKey map[string]*Invocation
}

// Registration is the registration of a procedure by a callee.
type Registration struct {
	Of        any
	Callee    *Session
	Procedure *Procedure
	// Position is smaller for a callee that registered earlier.
	Position uint64
	// Concurrency is the limit of open invocations, or 0.
	Concurrency int
	// Life lasts from REGISTERED until the callee sends UNREGISTER or its session ends.
	Life Span
	// Unregistered reports that the callee has received UNREGISTERED.
	Unregistered bool

	open int
}

// Call is what the clients saw of one call.
type Call struct {
	Of any
	// Number is larger for later calls of a caller.
	Number    int
	Caller    *Session
	Procedure *Procedure
	Key       string
	// Addressee is the only callee that may get the call, or nil.
	Addressee *Session
	// Timeout is the shorter of the caller's timeout and the declared one, or 0.
	Timeout time.Duration
	// Pieces is the number of CALL messages that follow the first one in a progressive call.
	Pieces int
	// Streams reports that the caller accepts progressive results.
	Streams bool
	// Life lasts from CALL until its answer.
	Life Span
	// CancelMode is empty unless the caller sent CANCEL, at CanceledAt.
	CancelMode string
	CanceledAt time.Duration

	// The judge sets the remaining fields. Outcome is empty until the answer. Results counts the progressive results.
	Outcome     string
	Results     int
	Invocations []*Invocation
}

// Ended returns when the caller stopped waiting for the answer, or Forever.
func (c *Call) Ended() time.Duration {
	if c.Caller.Ended != 0 {
		return min(c.Life.To, c.Caller.Ended)
	}
	return c.Life.To
}

// WasDeclined reports whether a callee has declined the call.
func (c *Call) WasDeclined() bool { return c.wasAnswered(Declined) }

func (c *Call) wasAnswered(answer string) bool {
	return slices.ContainsFunc(c.Invocations, func(inv *Invocation) bool { return inv.Answer == answer })
}

func (c *Call) String() string {
	if described, ok := c.Of.(fmt.Stringer); ok {
		return described.String()
	}
	return fmt.Sprintf("call %d of %s, sent at %v", c.Number, c.Procedure.URI, c.Life.From)
}

// Invocation is one delivery of a call.
type Invocation struct {
	Of           any
	Call         *Call
	Registration *Registration
	// Life lasts until the callee answers, is interrupted or leaves.
	Life Span
	// Answer is empty unless the callee completed or declined the call.
	Answer string

	// earlier has the deliveries of the call before this one.
	earlier []*Invocation
	pieces  int
	// overtakenInQueue and overtakenAtCallee are later calls of the caller that arrived first: with the same registration
	// and key, and with the same callee.
	overtakenInQueue  *Call
	overtakenAtCallee *Call
	// previousOfKey is the first delivery of the previous call with the same key.
	previousOfKey *Invocation
}

// End records that the callee has stopped working on the invocation. It returns false if the invocation had already ended.
func (inv *Invocation) End(now time.Duration, answer string) bool {
	if inv.Life.To != Forever {
		return false
	}
	inv.Life.To = now
	inv.Answer = answer
	inv.Registration.open--
	return true
}

// isRerouted reports whether the callee of the call's previous invocation declined it. Earlier declines do not count, because the router
// chooses from all callees again after a call is lost.
func (inv *Invocation) isRerouted() bool {
	return len(inv.earlier) > 0 && inv.earlier[len(inv.earlier)-1].Answer == Declined
}

// followsDecline reports whether another callee declined the call before this delivery.
func (inv *Invocation) followsDecline() bool {
	return slices.ContainsFunc(inv.earlier, func(earlier *Invocation) bool { return earlier.Answer == Declined })
}
