package registry

import "time"

// OutlierDetection ejects callees that fail one call after another: calls avoid them for a while.
// A callee fails a call if it does not answer in time, or answers that it is not available.
type OutlierDetection struct {
	// Failures is how many calls in a row a callee must fail.
	Failures int
	// Base is how long a callee is ejected the first time. Each further time doubles it, up to Most.
	Base, Most time.Duration
}

// ejectionFilter selects which of the callees that were ejected for failing calls are really skipped. The others get calls like
// healthy callees.
type ejectionFilter uint8

const (
	noEjections          ejectionFilter = iota
	unavailableEjections                // callees ejected for timeouts or unavailability, not for outlierDetection.errors
	allEjections
)

// include reports whether e is ejected, and its ejection is of a kind that the receiver selects.
func (which ejectionFilter) include(e *Entry) bool {
	return e.EjectedUntil != 0 && (which == allEjections || which == unavailableEjections && e.EjectedAsUnavailable)
}

// effectiveEjections returns which ejected callees calls avoid, given a list's summary s and its number of callees. d may be
// nil.
//
// At least one callee must still get calls. Ejections for outlierDetection.errors are all ignored once more than half of the
// callees are ejected. One caller's bad arguments can cause these errors at every callee, so merely capping the ejections at
// half would let that caller halve the pool.
//
// With spec.traffic, all callees are counted when a call's group is chosen, so an ejected canary loses its share. When a
// callee is chosen within the group, only that group is counted.
func (d *Declaration) effectiveEjections(s *calleeSummary, callees int) ejectionFilter {
	switch {
	case d == nil || d.Outliers == nil || s.ejected == 0:
		return noEjections
	case s.ejected <= callees/2, d.Pool.Errors == nil && s.ejected < callees:
		return allEjections
	case s.unavailable > 0 && s.unavailable < callees && d.Pool.Errors != nil:
		return unavailableEjections
	}
	return noEjections
}

// Avoids reports whether calls avoid the callee because it is ejected or unreachable.
func (l *CalleeList) Avoids(e *Entry) bool {
	return l.avoidsEjected.include(e) || e.Unreachable()
}

// HasOther reports whether a callee that is neither ejected nor unreachable can take the call, now or once it is no longer
// busy. If there is none, an ejected or unreachable callee gets the call.
func (l *CalleeList) HasOther(s *Skip) bool {
	for i := range l.Entries {
		if e := &l.Entries[i]; !l.Avoids(e) && e.Eligible() && !s.refusedBy(e) && (!s.skipSilent || !s.Silent.Has(e)) {
			return true
		}
	}
	return false
}

// ejectedTime returns the time in Entry.EjectedUntil, or the zero time.
func ejectedTime(seconds uint32) time.Time {
	if seconds == 0 {
		return time.Time{}
	}
	return time.Unix(int64(seconds), 0)
}
