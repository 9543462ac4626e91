package dealer

import (
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/router/internal/calllog"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// failureRhythms records when the calls of a procedure have gone wrong, separately for each problem that they can raise.
type failureRhythms struct {
	mu                     sync.Mutex
	unserved, failed, slow view.FailureRhythm
	// byURI has a lock of its own. It stays empty for a procedure with exact matching.
	byURI failingURIs
}

// of returns the record for view.CallsUnserved, view.CallsFail or view.CallsSlow. Called with mu held.
func (r *failureRhythms) of(reason view.Reason) *view.FailureRhythm {
	switch reason {
	case view.CallsUnserved:
		return &r.unserved
	case view.CallsSlow:
		return &r.slow
	}
	return &r.failed
}

// noteAnswer records that the application has answered a call of uri at the given time. The call must already be counted.
func (f *Figures) noteAnswer(via *backlog.Via, uri string, at backlog.Moment) {
	f.shards[via.Number()%shardCount].Load().lastAnswer.Store(int64(at))
	if rhythms := f.rhythms.Load(); rhythms != nil {
		rhythms.byURI.noteAnswer(uri)
	}
}

// LastAnswer returns when the application last answered a call with a result or an error of its own, or the zero time.
func (f *Figures) LastAnswer() time.Time {
	var last time.Time
	for i := range f.shards {
		s := f.shards[i].Load()
		if s == nil {
			continue
		}
		if at := backlog.Moment(s.lastAnswer.Load()); at != 0 && at.Time().After(last) {
			last = at.Time()
		}
	}
	return last
}

// countCause counts a call of uri that has failed or was slow.
func (f *Figures) countCause(cause calllog.Cause, uri string) {
	f.causes[cause].Add(1)
	switch cause {
	case calllog.NoCallee, calllog.NoMajority:
		f.noteFailure(view.CallsUnserved)
	case calllog.RuntimeError, calllog.TimedOut, calllog.GivenUp, calllog.Lost, calllog.Refused:
		f.noteFailure(view.CallsFail)
	default:
		return
	}
	// The loss of an instance or of the majority says nothing about a URI, and an answer of any other shows that it is over.
	if f.Match != wamp.Exact && cause != calllog.Lost && cause != calllog.NoMajority {
		f.rhythms.Load().byURI.noteFailure(uri)
	}
}

// noteFailure records a call that counts towards the problem with the given reason.
func (f *Figures) noteFailure(reason view.Reason) {
	if f.rhythms.Load() == nil {
		f.rhythms.CompareAndSwap(nil, &failureRhythms{})
	}
	rhythms := f.rhythms.Load()
	rhythms.mu.Lock()
	defer rhythms.mu.Unlock()
	rhythms.of(reason).Add(time.Now(), f.LastAnswer())
}

// Recovered reports whether the failures behind view.CallsUnserved, view.CallsFail or view.CallsSlow are over, and returns the
// time of the last of them. answeredElsewhere is a time since which a caller at another router was answered, or zero.
func (f *Figures) Recovered(reason view.Reason, answeredElsewhere time.Time) (last time.Time, over bool) {
	rhythms := f.rhythms.Load()
	if rhythms == nil {
		return time.Time{}, false
	}
	rhythms.mu.Lock()
	defer rhythms.mu.Unlock()
	rhythm := rhythms.of(reason)
	return rhythm.Last, rhythm.IsOver(time.Now(), f.LastAnswer(), !answeredElsewhere.Before(rhythm.Last))
}

// FailuresInARow returns how many of the latest calls have just failed or found no callee; see view.FailureRhythm.Run. For a
// pattern, the latest calls of any one URI also count.
func (f *Figures) FailuresInARow() int {
	rhythms := f.rhythms.Load()
	if rhythms == nil {
		return 0
	}
	rhythms.mu.Lock()
	defer rhythms.mu.Unlock()
	now := time.Now()
	lastAnswer := f.LastAnswer()
	return max(rhythms.unserved.Run(now, lastAnswer)+rhythms.failed.Run(now, lastAnswer), rhythms.byURI.longestRun())
}
