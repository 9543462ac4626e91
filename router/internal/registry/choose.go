package registry

import "slices"

// This file decides which callees may get a call. Among those, the invocation policy picks one (policies.go).

// Choose returns the callee for one call by the list's invocation policy, or nil if there is none. For roundrobin, cursor is
// the registration sequence number of the callee that got the previous call. The order of preference is: healthy callees,
// callees on draining routers, callees that were ejected for failing calls, silent callees (silent.go), and unreachable
// callees. The call may have to wait for the chosen callee; see [CalleeList.Paused].
func (l *CalleeList) Choose(cursor uint64, s *Skip) *Entry {
	if l.Held {
		s.skipDraining, s.allowReconnecting = false, true
		e := l.Target()
		if e != nil && !s.allows(e) {
			e = nil
		}
		s.allowReconnecting = false
		return e
	}
	e := l.chooseReachable(cursor, s)
	if e != nil && l.avoidsSilent(s) && s.Silent.Has(e) && l.HasResponsive(s) {
		s.skipSilent = true
		e = l.chooseReachable(cursor, s)
		s.skipSilent = false
	}
	return e
}

// chooseReachable chooses a callee that s does not exclude. It returns a callee that is unreachable or reconnecting only if no
// other callee could take the call.
func (l *CalleeList) chooseReachable(cursor uint64, s *Skip) *Entry {
	if !l.Guarded && !l.hasUnreachable {
		return l.chooseHealthy(cursor, s)
	}
	present := func(e *Entry) bool { return e.Eligible() && !s.refusedBy(e) }
	s.skipUnreachable = l.Find(func(e *Entry) bool { return present(e) && !e.Unreachable() }) != nil
	s.allowReconnecting = l.Find(present) == nil
	s.skipDrained = l.skipsDrained
	e := l.chooseHealthy(cursor, s)
	s.skipUnreachable, s.allowReconnecting = false, false
	s.skipDrained = false
	return e
}

// chooseHealthy chooses a callee that s does not exclude. It returns a callee that was ejected for failing calls only if no
// other callee could take the call.
func (l *CalleeList) chooseHealthy(cursor uint64, s *Skip) *Entry {
	if l.avoidsEjected == noEjections {
		return l.choose(cursor, s)
	}
	s.skipEjected = l.avoidsEjected
	e := l.choose(cursor, s)
	s.skipEjected = noEjections
	if e == nil && !l.HasOther(s) {
		return l.choose(cursor, s)
	}
	return e
}

// choose chooses among the callees that s allows. It prefers local callees under LocalFirst, and avoids callees on draining
// replicas.
func (l *CalleeList) choose(cursor uint64, s *Skip) *Entry {
	s.skipDraining = true
	if l.Selection == LocalFirst && l.hasLocal() {
		s.skipRemote = true
		e := l.pick(cursor, s)
		if s.skipRemote = false; e != nil {
			return e
		}
	}
	if e := l.pick(cursor, s); e != nil {
		return e
	}
	s.skipDraining = false
	return l.pick(cursor, s)
}

// Skip holds the inputs for choosing the callee of one call: the callees to skip, the call's key, and a source of random
// numbers. Callees are identified by their stamps, the sequence numbers of their registrations.
type Skip struct {
	Random  func(n int) int
	Gone    []uint64 // callees that no longer existed when the call reached their router
	Busy    []uint64 // callees whose queue is full
	Limited []uint64 // callees that are at their concurrency limit
	Tried   []uint64 // callees that answered wamp.error.unavailable
	Key     uint64   // the hash of the call's key, for ByKey; 0 if it has none
	// Silent holds the callees that answer no ping. It may be nil.
	Silent *SilentSessions
	// Position determines which spec.traffic group gets a call without a key. It is 0 until GroupFor assigns it.
	Position uint16
	// Load returns the load of a callee, for LeastBusy. If it is nil, the policy alone chooses.
	Load func(*Entry) Load
	// Order keeps the callees sorted by load, so that LeastBusy need not compare them all. It may be nil.
	Order *LoadOrder
	// Full is set to true if LeastBusy has skipped a callee that is at its concurrency limit.
	Full              bool
	skipDraining      bool           // skip callees on draining replicas
	skipRemote        bool           // skip callees on other replicas
	skipEjected       ejectionFilter // which of the callees ejected for failing calls to skip
	skipUnreachable   bool           // skip callees whose host does not respond
	skipDrained       bool           // skip callees that must not become active
	skipSilent        bool           // skip callees in Silent
	allowReconnecting bool           // allow callees that are reconnecting

	busyCallees *busyCalleeSet // the callees in Busy and Limited as a set, built on demand
}

// allows reports whether the callee may get the call.
func (s *Skip) allows(e *Entry) bool {
	return e.Member.Up.Load() &&
		!s.refusedBy(e) && !s.isBusyOrAtLimit(e.Stamp) &&
		(!s.skipDraining || !e.Member.Draining.Load() || s.allowReconnecting && e.Standing().Returns) && (!s.skipRemote || e.Handle != nil) &&
		!s.skipEjected.include(e) && (!s.skipSilent || !s.Silent.Has(e)) &&
		(e.state == nil || (s.allowReconnecting || !e.Left()) && (!s.skipUnreachable || !e.Unreachable()) && (!s.skipDrained || !e.state.Drained))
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
	if v.Held { // only the elected callee matters, since standbys get no calls
		e := v.Holder()
		return e != nil && !v.Paused(e) && slices.Contains(s.Tried, e.Stamp)
	}
	for i := range v.Entries {
		e := &v.Entries[i]
		drained := v.Drained(e) || v.skipsDrained && e.Standing().Drained
		if !slices.Contains(s.Tried, e.Stamp) && !drained {
			return false
		}
	}
	return true
}
