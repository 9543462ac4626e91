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

// mostEjected returns how many of some callees may be ejected before all ejections are ignored. One caller's bad
// arguments can cause an application's error at every callee. If half of them stayed ejected, that would halve the pool.
func (d *Declaration) mostEjected(callees int) int {
	if d.Pool.Errors != nil {
		return callees / 2
	}
	return callees - 1
}

// Avoids reports whether calls avoid the callee because it is ejected or unreachable.
func (v *CalleeList) Avoids(e *Entry) bool {
	return v.avoidsEjected && e.EjectedUntil != 0 || e.Unreachable()
}

// HasOther reports whether a callee that is not avoided can take the call now or as soon as it has
// room. If there is none, the avoided ones get the call.
func (v *CalleeList) HasOther(s *Skip) bool {
	for i := range v.Entries {
		if e := &v.Entries[i]; !v.Avoids(e) && e.Eligible() && !s.refusedBy(e) {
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
