package registry

import "github.com/wamp-operator/wamp-operator/internal/callsettings"

// calleeSummary aggregates the properties of a list's callees, independently of policy and declaration. A long list caches its
// summary, so that a callee can be added without a scan of the others.
type calleeSummary struct {
	flags RegistrationFlags // the union of the callees' flags
	// local counts the callees at this router, and ejected the callees that were ejected for failing calls. drained counts
	// the callees that are not active and must not become active.
	local, ejected, drained int
	// unavailable counts the callees that were ejected for timeouts or unavailability alone, without the errors in
	// outlierDetection.errors.
	unavailable int
	// maxPosition is the largest sort key of any callee, in either the order of registration or the order in which standbys
	// take over.
	maxPosition uint64
	// Each of the following fields is true if at least one callee has the property.
	needsElection       bool
	exclusive           bool
	hasElectedExclusive bool
	paused              bool
	unreachable         bool
}

func (s *calleeSummary) add(e *Entry) {
	s.flags |= e.Flags
	s.maxPosition = max(s.maxPosition, e.Stamp, e.Place())
	if e.Handle != nil {
		s.local++
	}
	if e.EjectedUntil != 0 {
		s.ejected++
	}
	if e.EjectedAsUnavailable {
		s.unavailable++
	}
	state := e.state
	if state == nil {
		return
	}
	s.needsElection = s.needsElection || state.Declared || state.Pinned || state.Switching || state.Drained
	s.exclusive = s.exclusive || state.Exclusive
	s.hasElectedExclusive = s.hasElectedExclusive || state.Exclusive && state.Phase.Holds()
	s.paused = s.paused || state.Left || state.Deferring
	s.unreachable = s.unreachable || state.Unreachable
	if state.Drained && !state.Phase.Holds() {
		s.drained++
	}
}

// summary returns the aggregated properties of v's callees, from the index if v has one.
func (v *CalleeList) summary() calleeSummary {
	if index := v.index.Load(); index != nil {
		return index.summary
	}
	var s calleeSummary
	for i := range v.Entries {
		s.add(&v.Entries[i])
	}
	return s
}

// LatestPlace returns the largest sort key of any callee, in either the order of registration or the order in which standbys
// take over. It is 0 for an empty list. A callee with a larger key counts as the newest.
func (v *CalleeList) LatestPlace() uint64 { return v.summary().maxPosition }

// computeDerivedFields sets the fields of a new list that depend on its callees, the invocation policy and the declared
// settings, which may be nil.
func (v *CalleeList) computeDerivedFields(invoke Policy, declared *Declaration) {
	s := v.summary()
	v.Invoke = invoke
	v.Settings = callsettings.None
	v.Flags |= s.flags
	v.applySelectionSettings(declared)
	v.DetectsOutliers = declared != nil && declared.Outliers != nil
	v.avoidsEjected = declared.effectiveEjections(&s, len(v.Entries))
	v.Held = s.needsElection && !v.Open()
	v.Exclusive = s.hasElectedExclusive || s.exclusive && !v.Open()
	v.Guarded = v.Held || s.paused
	v.hasUnreachable = s.unreachable
	v.allDrained = v.Held && s.drained == len(v.Entries)
}

// effectivePolicy returns the invocation policy of a callee list: the configured policy if it overrides the callees' own, or
// else the policy that the oldest callee registered with.
func effectivePolicy(entries []Entry, declared *Declaration) Policy {
	switch {
	case declared != nil && declared.Override:
		return declared.Invoke
	case len(entries) > 0:
		return entries[0].Invoke
	}
	return Single
}
