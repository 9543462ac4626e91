package load

import (
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/judge"
	"github.com/wamp-operator/wamp-operator/internal/testing/judge/history"
)

// Tally counts how calls ended.
type Tally struct {
	calls, results, lost, resent, late, twice, redelivered atomic.Int64
	longest, longestCut, repeated                          atomic.Int64
	// lastFailure is when the latest call ended without a result, in nanoseconds since the run began.
	lastFailure atomic.Int64

	mu     sync.Mutex
	errors map[string]int64
	failed []history.Op // the first maxFailures calls that ended in each error
	denied []history.Op
}

// Report holds the outcomes of the lanes' calls.
type Report struct {
	// Calls is the total number of calls. Each counts in Results, in Errors by its URI, in Unanswered, or in Lost if the caller's
	// connection broke before an answer.
	Calls, Results, Lost, Unanswered int64
	Errors                           map[string]int64
	// Resent counts the idempotent calls that the caller sent again after losing its connection.
	Resent int64
	// Repeated is how many calls of services were open at GOODBYE, and were made again in the next session.
	Repeated int64
	// Twice counts the calls of non-idempotent procedures that were delivered more than once. Redelivered counts the same for idempotent
	// procedures.
	Twice, Redelivered int64
	// Rotation holds the rotation violations of all lanes.
	Rotation judge.Faults
	// Longest is the longest wait for an answer. LongestCut is the same for callers whose own replica had a fault.
	Longest, LongestCut time.Duration
}

// Failed is how many calls ended in an error.
func (r *Report) Failed() (n int64) {
	for _, count := range r.Errors {
		n += count
	}
	return n
}

// maxFailures is how many calls of each error are kept.
const maxFailures = 50

func (t *Tally) fail(op history.Op) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.errors == nil {
		t.errors = map[string]int64{}
	}
	t.errors[op.Error]++
	if t.errors[op.Error] <= maxFailures {
		t.failed = append(t.failed, op)
	}
}

func (t *Tally) deny(op history.Op) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.denied = append(t.denied, op)
}

// Denied returns the calls that got no_such_procedure although a callee was registered and reachable throughout.
func (w *World) Denied() []history.Op {
	w.Tally.mu.Lock()
	defer w.Tally.mu.Unlock()
	return slices.Clone(w.Tally.denied)
}

// Failures returns the first calls that ended in each error.
func (w *World) Failures() []history.Op {
	w.Tally.mu.Lock()
	defer w.Tally.mu.Unlock()
	return slices.Clone(w.Tally.failed)
}

func (t *Tally) waited(ns int64, cut bool) {
	longest := &t.longest
	if cut {
		longest = &t.longestCut
	}
	for {
		known := longest.Load()
		if ns <= known || longest.CompareAndSwap(known, ns) {
			return
		}
	}
}

// Report finishes the checks of the lanes and returns the totals. Call it when no call is in flight.
func (w *World) Report() Report {
	t := &w.Tally
	t.mu.Lock()
	r := Report{
		Calls: t.calls.Load(), Results: t.results.Load(), Lost: t.lost.Load(), Unanswered: t.late.Load(),
		Resent: t.resent.Load(), Twice: t.twice.Load(), Redelivered: t.redelivered.Load(), Errors: maps.Clone(t.errors),
		Longest: time.Duration(t.longest.Load()), LongestCut: time.Duration(t.longestCut.Load()), Repeated: t.repeated.Load(),
	}
	t.mu.Unlock()
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, l := range w.lanes {
		f := l.finish()
		r.Rotation.Calls += f.Calls
		r.Rotation.Answered += f.Answered
		r.Rotation.PassedOver += f.PassedOver
		r.Rotation.Repeated += f.Repeated
		r.Rotation.Excused += f.Excused
		r.Rotation.First = append(r.Rotation.First, f.First...)
	}
	return r
}

// Evidence returns the operations that led to each lane's first violation, by procedure.
func (w *World) Evidence() map[string][]history.Op {
	w.mu.Lock()
	defer w.mu.Unlock()
	all := map[string][]history.Op{}
	for _, l := range w.lanes {
		l.mu.Lock()
		if l.evidence != nil {
			all[l.uri] = l.evidence
		}
		l.mu.Unlock()
	}
	return all
}

// Calls is how many calls have ended so far.
func (w *World) Calls() int64 { return w.Tally.calls.Load() }

// Lost returns how many calls were lost with their caller's connection.
func (w *World) Lost() int64 { return w.Tally.lost.Load() }

// Harmed reports whether a call of a lane has failed since a time, or has been open for longer than patience.
func (w *World) Harmed(since time.Time, patience time.Duration) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	hangs := func(l *lane) bool { return l.openSince(w.now() - int64(patience)) }
	return w.Tally.lastFailure.Load() > w.at(since) || slices.ContainsFunc(w.lanes, hangs)
}
