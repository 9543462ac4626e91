package longcalls

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	// RunOutAge is the age from which on a handover lets a call run out before it pauses other calls.
	RunOutAge = 250 * time.Millisecond
	// QuickCall is the longest duration of a call that other calls can wait for without harm.
	QuickCall = time.Second
	// AffordablePause is how long calls can wait and still end within the default timeout of the packages.
	AffordablePause = 8 * time.Second
	// EndlessAfter is the age from which on a stream counts as endless, as a multiple of the time that open calls get.
	EndlessAfter = 3
)

// Procedure identifies a registration of a session.
type Procedure struct {
	Match wamp.Match
	URI   string
}

// Gap describes the time after a long call has ended; see contract.SlowCallee.AwaitGap.
type Gap struct {
	// Procedure is the registration that takes no call at this moment, or nil.
	Procedure *Procedure
	// Trailed reports that a short pause is likely to end all long calls: they are of the same registration, which also answers
	// quickly, and began at most AffordablePause after the call that ended. Trailed is set for AffordablePause and a
	// moment. Overdue is set for that moment, so that the pause is given up.
	Trailed, Overdue bool
}

// Call is an unanswered invocation.
type Call struct {
	ID  wamp.ID
	Age time.Duration
	Procedure
	// Stream reports that the callee may send progressive results, and Streamed that it has.
	Stream, Streamed bool
	// Overtaken reports that the callee has answered a later call of the procedure.
	Overtaken bool
	History   Summary
}

// Summary describes the last calls of a registration.
type Summary struct {
	// Shorter and Longer are the durations of the last two calls that have ended. Both are 0 until a call has ended.
	Shorter, Longer time.Duration
	// Timeout is that of the last call that has begun, or 0.
	Timeout time.Duration
	// ShortestTimeout is the shortest timeout of that call and of the calls in about the minute before it, or 0 if none had one.
	ShortestTimeout time.Duration
	// Unanswered reports that both have timed out or were given up, without a progressive result.
	Unanswered bool
	// FinishesStreams reports that the callee has ever sent the final result of a stream.
	FinishesStreams bool
}

// Quick reports whether one of the last two calls was quick.
func (h Summary) Quick() bool { return h.Shorter != 0 && h.Shorter < QuickCall }

// Slow reports whether calls have ended, and neither of the last two was quick.
func (h Summary) Slow() bool { return h.Shorter >= QuickCall }

// EndlessStreams returns the streams that no handover needs to wait for: those that have reached an age, and their
// younger siblings if the procedure has never finished a stream.
func EndlessStreams(calls []Call, age time.Duration) map[wamp.ID]bool {
	endless := map[wamp.ID]bool{}
	neverFinishes := map[Procedure]bool{}
	for _, call := range calls {
		if call.Stream && call.Age >= age {
			endless[call.ID] = true
			neverFinishes[call.Procedure] = call.Streamed && !call.History.FinishesStreams || neverFinishes[call.Procedure]
		}
	}
	for _, call := range calls {
		if call.Stream && neverFinishes[call.Procedure] {
			endless[call.ID] = true
		}
	}
	return endless
}
