package registry

import "slices"

// This file decides which callees may get a call. Among those, the invocation policy picks one (policies.go).

// Choose returns the callee for one call by the policy of the list, or nil if there is none. For
// roundrobin, cursor is the stamp of the callee that got the previous turn. Callees on replicas
// that are leaving are chosen only if there are no others, and ejected ones only after these.
// Unreachable callees come last. The callee may be Paused.
func (v *CalleeList) Choose(cursor uint64, s *Skip) *Entry {
	if v.Held {
		s.skipDraining, s.allowLeft = false, true
		e := v.Target()
		if e != nil && !s.allows(e) {
			e = nil
		}
		s.allowLeft = false
		return e
	}
	if !v.Guarded && !v.hasUnreachable {
		return v.chooseHealthy(cursor, s)
	}
	present := func(e *Entry) bool { return e.Eligible() && !s.refusedBy(e) }
	s.skipUnreachable = v.Find(func(e *Entry) bool { return present(e) && !e.Unreachable() }) != nil
	s.allowLeft = v.Find(present) == nil
	e := v.chooseHealthy(cursor, s)
	s.skipUnreachable, s.allowLeft = false, false
	return e
}

// chooseHealthy is Choose among the callees that are reachable, or among all.
func (v *CalleeList) chooseHealthy(cursor uint64, s *Skip) *Entry {
	if v.avoidsEjected == noEjections {
		return v.choose(cursor, s)
	}
	s.skipEjected = v.avoidsEjected
	e := v.choose(cursor, s)
	s.skipEjected = noEjections
	if e == nil && !v.HasOther(s) {
		return v.choose(cursor, s)
	}
	return e
}

// choose is Choose for callees that are not ejected, or for all.
func (v *CalleeList) choose(cursor uint64, s *Skip) *Entry {
	s.skipDraining = true
	if v.Selection == LocalFirst && v.hasLocal() {
		s.skipRemote = true
		e := v.pick(cursor, s)
		if s.skipRemote = false; e != nil {
			return e
		}
	}
	if e := v.pick(cursor, s); e != nil {
		return e
	}
	s.skipDraining = false
	return v.pick(cursor, s)
}

// Skip selects the callees that may not get a call. It also supplies random numbers for the choice.
type Skip struct {
	Random  func(n int) int
	Gone    []uint64 // stamps of callees that their replica did not find
	Busy    []uint64 // stamps of callees whose queue is full
	Limited []uint64 // stamps of callees that are at their concurrency limit
	Tried   []uint64 // stamps of callees that answered wamp.error.unavailable
	Key     uint64   // of the call, for ByKey; 0 if it has none
	// Position decides on the group of a call without a key; see GroupFor. It is 0 until it is drawn.
	Position uint16
	// Load returns the load of a callee, for LeastBusy. If it is nil, the policy alone chooses.
	Load func(*Entry) Load
	// Order saves comparing the loads of all callees. It may be nil.
	Order *LoadOrder
	// Full is set when a callee was skipped because it is full.
	Full            bool
	skipDraining    bool      // skip callees on replicas that are leaving
	skipRemote      bool      // skip callees on other replicas
	skipEjected     ejections // skip ejected callees
	skipUnreachable bool      // skip callees whose host is silent
	allowLeft       bool      // allow callees that are away

	passed *passedSet // see passedOver
}

// allows reports whether the callee may get the call.
func (s *Skip) allows(e *Entry) bool {
	return e.Member.Up.Load() &&
		!s.refusedBy(e) && !s.passedOver(e.Stamp) &&
		(!s.skipDraining || !e.Member.Draining.Load() || s.allowLeft && e.Standing().Returns) && (!s.skipRemote || e.Handle != nil) &&
		!s.skipEjected.include(e) &&
		(e.state == nil || (s.allowLeft || !e.Left()) && (!s.skipUnreachable || !e.Unreachable()))
}

// refusedBy reports whether the callee was not found, or answered wamp.error.unavailable.
func (s *Skip) refusedBy(e *Entry) bool {
	return slices.Contains(s.Gone, e.Stamp) || slices.Contains(s.Tried, e.Stamp)
}

// Exhausted reports whether every callee in the list has answered wamp.error.unavailable.
func (s *Skip) Exhausted(v *CalleeList) bool {
	if len(s.Tried) == 0 {
		return false
	}
	if v.Held { // standbys get no calls
		e := v.Holder()
		return e != nil && !v.Paused(e) && slices.Contains(s.Tried, e.Stamp)
	}
	for i := range v.Entries {
		if e := &v.Entries[i]; !slices.Contains(s.Tried, e.Stamp) && !v.Drained(e) {
			return false
		}
	}
	return true
}
