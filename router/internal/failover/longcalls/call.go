package longcalls

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	// LongCallAge is the age from which a call is considered long: a handover lets it finish before it pauses the other calls.
	LongCallAge = 250 * time.Millisecond
	// MaxQuickDuration is the longest duration of a call for which a handover can pause other calls without harm.
	MaxQuickDuration = time.Second
	// MaxSafePause is how long a handover can keep calls waiting, so that they still end within a timeout of 10 s.
	MaxSafePause = 8 * time.Second
	// EndlessStreamFactor sets the age from which a call with progressive results is assumed never to end. That age is
	// EndlessStreamFactor times the time allowed for finishing open calls (failover.finishWithin or drainTimeout).
	EndlessStreamFactor = 3
)

// Procedure identifies a registration of a session.
type Procedure struct {
	Match wamp.Match
	URI   string
}

// Gap describes the short pause that the dealer makes after a long call has ended, so that a waiting handover can proceed;
// see election.Callee.AwaitGap.
type Gap struct {
	// Procedure is the registration that the dealer is pausing at this moment, or nil.
	Procedure *Procedure
	// A handover needs a moment without long calls. Trailed is true if one long call has ended and the others are close
	// behind it, so that briefly pausing new calls should let them all end. They must belong to the same registration and
	// have begun at most MaxSafePause after the ended call, and the registration must also answer some calls quickly.
	// Trailed stays true for slightly longer than MaxSafePause. Overdue is true during that extra time, and means that the
	// pause should be given up.
	Trailed, Overdue bool
}

// Call is an unanswered invocation.
type Call struct {
	ID  wamp.ID
	Age time.Duration
	Procedure
	// Stream is true if the callee may send progressive results, and Streamed if it has sent one.
	Stream, Streamed bool
	// Overtaken is true if the callee has answered a later call of the same procedure.
	Overtaken bool
	History   Summary
}

// mayBeEndless reports whether the call is a stream of a procedure that has never finished one. A call that allows progressive
// results but has had none counts too, like a watch without events, if the callee has so far answered only other kinds of calls.
func (c Call) mayBeEndless() bool {
	if c.Streamed {
		return !c.History.FinishesStreams
	}
	return c.Stream && c.History.Longer > 0 && !c.History.AnswersStreamCalls
}

// Summary holds the durations and timeouts of a registration's recent calls.
type Summary struct {
	// Shorter and Longer are the durations of the last two calls that have ended. Both are 0 until a call has ended.
	Shorter, Longer time.Duration
	// Timeout is the timeout of the most recently delivered call, or 0.
	Timeout time.Duration
	// ShortestTimeout is the shortest timeout among the most recent call and the calls of about the minute before it, or 0
	// if none had a timeout.
	ShortestTimeout time.Duration
	// Unanswered is true if the last two calls both timed out or were canceled, without a progressive result.
	Unanswered bool
	// FinishesStreams is true if the callee has ever sent the final result of a stream.
	FinishesStreams bool
	// AnswersStreamCalls is true if the callee has ever answered a call that allowed progressive results, even without any.
	AnswersStreamCalls bool
}

// Quick reports whether one of the last two calls took less than MaxQuickDuration.
func (s Summary) Quick() bool { return s.Shorter != 0 && s.Shorter < MaxQuickDuration }

// Slow reports whether the last two calls both took at least MaxQuickDuration. It is false until a call has ended.
func (s Summary) Slow() bool { return s.Shorter >= MaxQuickDuration }

// EndlessStreams returns the ids of the streams that no handover needs to wait for, because they are at least age old.
// Younger streams of the same procedure are included if that procedure has streamed but has never finished a stream.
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
