package longcalls

import (
	"cmp"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
)

// History records the durations and timeouts of a registration's recent calls. It is not safe for concurrent use.
type History struct {
	// durations holds the durations of the last two calls that have ended, newest first. The very first call fills both elements.
	durations [2]time.Duration
	// newestAnswered is the latest start time of any call that the callee has answered.
	newestAnswered     backlog.Moment
	timeouts           timeouts
	finishesStreams    bool
	answersStreamCalls bool
	// unanswered is true for each of the last two calls for which the callee sent no result at all.
	unanswered [2]bool
}

func (h *History) add(took time.Duration, unanswered bool) {
	h.unanswered = [2]bool{unanswered, h.unanswered[0]}
	h.durations[1] = cmp.Or(h.durations[0], took)
	h.durations[0] = took
}

// Summary returns a copy of the recorded durations and timeouts. h may be nil.
func (h *History) Summary() Summary {
	if h == nil {
		return Summary{}
	}
	return Summary{
		Shorter: min(h.durations[0], h.durations[1]), Longer: max(h.durations[0], h.durations[1]), Unanswered: h.unanswered[0] && h.unanswered[1],
		Timeout:            time.Duration(h.timeouts.last) * time.Millisecond,
		ShortestTimeout:    time.Duration(h.timeouts.shortest()) * time.Millisecond,
		FinishesStreams:    h.finishesStreams,
		AnswersStreamCalls: h.answersStreamCalls,
	}
}

// NoteBegun records a call that is being delivered. Its timeout is in milliseconds, or 0.
func (h *History) NoteBegun(now backlog.Moment, timeout uint32, duringHandover bool) {
	h.timeouts.add(now, timeout, duringHandover)
}

// NoteAnswered records a call that the callee has answered. streamCall is true if the call allowed progressive results, and
// finishedStream is true for the final result of a stream.
func (h *History) NoteAnswered(began backlog.Moment, took time.Duration, streamCall, finishedStream bool) {
	h.add(took, false)
	h.newestAnswered = max(h.newestAnswered, began)
	h.finishesStreams = h.finishesStreams || finishedStream
	h.answersStreamCalls = h.answersStreamCalls || streamCall
}

// NoteInterrupted records a call that has ended without an answer. Its age is only a lower bound of the time that the callee
// needs, so a call younger than MaxQuickDuration is ignored.
func (h *History) NoteInterrupted(age time.Duration, streamed bool) {
	if age >= MaxQuickDuration {
		h.add(age, !streamed)
	}
}

// HasAnsweredAfter reports whether the callee has answered a call that started later than began. h may be nil.
func (h *History) HasAnsweredAfter(began backlog.Moment) bool {
	return h != nil && h.newestAnswered > began
}
