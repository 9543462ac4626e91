package view

import (
	"slices"
	"time"
)

// outcomeOK is the outcome of a call that ended with a result.
const outcomeOK = "ok"

// Tally counts calls that have ended.
//
// An error is a call that ended without a result, whatever the reason: the application's own errors and canceled calls
// are errors too. All figures and charts of that name use this definition. Problems count only the calls that have
// failed; see Cause.IsFailedCall.
type Tally struct{ Calls, Errors uint64 }

// TallyOf returns the tally of calls that are counted by their outcome.
func TallyOf(outcomes map[string]uint64) Tally {
	var t Tally
	for outcome, n := range outcomes {
		t.Calls += n
		if outcome != outcomeOK {
			t.Errors += n
		}
	}
	return t
}

// Since returns the calls after an earlier tally. If the count has begun anew, those are all calls.
func (t Tally) Since(before Tally) Tally {
	if before.Calls > t.Calls {
		return t
	}
	return Tally{Calls: t.Calls - before.Calls, Errors: t.Errors - min(before.Errors, t.Errors)}
}

// Rates are calls a second, and the errors among them.
type Rates struct{ Calls, Errors float64 }

// Per returns the rates of calls that ended within some seconds.
func (t Tally) Per(seconds float64) Rates {
	return Rates{Calls: float64(t.Calls) / seconds, Errors: float64(t.Errors) / seconds}
}

// Point returns the point of a series for the calls of the step that ends at a time, in seconds since 1970.
func (t Tally) Point(at int64) Point {
	return Point{At: at, Calls: uint32(t.Calls), Errors: uint32(t.Errors)}
}

// Sample is what was read at a time.
type Sample[T any] struct {
	At    time.Time
	Value T
}

// Window has the samples from which rates are computed, the oldest first.
type Window[T any] []Sample[T]

// Add returns the window with a further sample. It drops the samples that are not needed to cover a span of time.
func (w Window[T]) Add(at time.Time, value T, span time.Duration) Window[T] {
	for len(w) > 1 && at.Sub(w[1].At) >= span {
		w = w[1:]
	}
	return append(slices.Clip(w), Sample[T]{At: at, Value: value})
}

// First returns the oldest value. The window must not be empty.
func (w Window[T]) First() T { return w[0].Value }

// Last returns the newest value. The window must not be empty.
func (w Window[T]) Last() T { return w[len(w)-1].Value }

// Seconds returns the time from the oldest sample to the newest one, or 0 if that is less than atLeast.
func (w Window[T]) Seconds(atLeast time.Duration) float64 {
	if len(w) < 2 || w[len(w)-1].At.Sub(w[0].At) < atLeast {
		return 0
	}
	return w[len(w)-1].At.Sub(w[0].At).Seconds()
}

// From returns the samples from the first one on whose value matches, or none.
func (w Window[T]) From(match func(T) bool) Window[T] {
	at := slices.IndexFunc(w, func(s Sample[T]) bool { return match(s.Value) })
	if at < 0 {
		return nil
	}
	return w[at:]
}
