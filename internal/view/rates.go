package view

import (
	"slices"
	"time"
)

// outcomeOK is the outcome of a call that ended with a result.
const outcomeOK = "ok"

// Tally counts calls that have ended.
//
// Errors counts every call that ended without a result, including application errors and canceled calls. All figures and
// charts labeled "errors" use this definition. Problems use the narrower Cause.IsFailedCall.
type Tally struct{ Calls, Errors uint64 }

// TallyOf sums up a map from outcomes to numbers of calls. Every outcome but "ok" is an error.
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

// Since returns the counts that were added since an earlier tally. If the counters were reset in between, it returns t.
func (t Tally) Since(before Tally) Tally {
	if before.Calls > t.Calls {
		return t
	}
	return Tally{Calls: t.Calls - before.Calls, Errors: t.Errors - min(before.Errors, t.Errors)}
}

// Rates holds calls per second and errors per second. Calls includes the errors.
type Rates struct{ Calls, Errors float64 }

// Rates converts the counts to calls and errors per second, for an interval of the given length.
func (t Tally) Rates(seconds float64) Rates {
	return Rates{Calls: float64(t.Calls) / seconds, Errors: float64(t.Errors) / seconds}
}

// Point converts the tally to a time-series point for the interval that ends at the Unix time at.
func (t Tally) Point(at int64) Point {
	return Point{At: at, Calls: uint32(t.Calls), Errors: uint32(t.Errors)}
}

// Sample is a value with the time at which it was read.
type Sample[T any] struct {
	At    time.Time
	Value T
}

// Window is a sliding window of samples for computing rates, the oldest first.
type Window[T any] []Sample[T]

// Add returns the window with value appended. It keeps only as many old samples as are needed to cover the duration span.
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

// From returns the rest of the window, starting at the first sample for which match is true. It returns nil if there is
// none.
func (w Window[T]) From(match func(T) bool) Window[T] {
	at := slices.IndexFunc(w, func(s Sample[T]) bool { return match(s.Value) })
	if at < 0 {
		return nil
	}
	return w[at:]
}
