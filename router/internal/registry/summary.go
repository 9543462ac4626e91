package registry

import "github.com/wamp-operator/wamp-operator/internal/rules/callsettings"

// calleeSummary aggregates the properties of a list's callees, independently of policy and declaration. A long list caches its
// summary, so that a callee can be added without a scan of the others.
type calleeSummary struct {
	flags RegistrationFlags // the union of the callees' flags
	// namedPolicy is the policy of the oldest callee that has named one. hasNamedPolicy is false if there is no such callee.
	namedPolicy    Policy
	hasNamedPolicy bool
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
	hasDrained          bool
	hasObsoleteTenure   bool
	exclusive           bool
	hasElectedExclusive bool
	paused              bool
	unreachable         bool
}

func (s *calleeSummary) add(e *Entry) {
	s.flags |= e.Flags &^ InvokeAsDeclared
	if !s.hasNamedPolicy && e.Flags&InvokeAsDeclared == 0 {
		s.namedPolicy = e.Invoke
		s.hasNamedPolicy = true
	}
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
	s.needsElection = s.needsElection || state.Declared || state.Pinned || state.Switching || state.Drained && state.Obsolete
	s.hasDrained = s.hasDrained || state.Drained
	s.hasObsoleteTenure = s.hasObsoleteTenure || state.Obsolete
	s.exclusive = s.exclusive || state.Exclusive
	s.hasElectedExclusive = s.hasElectedExclusive || state.Exclusive && state.Phase.Holds()
	s.paused = s.paused || state.Left || state.Deferring
	s.unreachable = s.unreachable || state.Unreachable
	if state.Drained && !state.Phase.Holds() {
		s.drained++
	}
}

// summary returns the aggregated properties of l's callees, from the index if l has one.
func (l *CalleeList) summary() calleeSummary {
	if index := l.index.Load(); index != nil {
		return index.summary
	}
	var s calleeSummary
	for i := range l.Entries {
		s.add(&l.Entries[i])
	}
	return s
}

// LatestPlace returns the largest sort key of any callee, in either the order of registration or the order in which standbys
// take over. It is 0 for an empty list. A callee with a larger key counts as the newest.
func (l *CalleeList) LatestPlace() uint64 { return l.summary().maxPosition }

// computeDerivedFields sets the fields of a new list that depend on its callees, the invocation policy and the declared
// settings, which may be nil.
func (l *CalleeList) computeDerivedFields(invoke Policy, declared *Declaration) {
	s := l.summary()
	l.Invoke = invoke
	l.Settings = callsettings.None
	l.Flags |= s.flags
	l.applySelectionSettings(declared)
	l.DetectsOutliers = declared != nil && declared.Outliers != nil
	l.avoidsEjected = declared.effectiveEjections(&s, len(l.Entries))
	// No term can begin before an obsolete tenure has ended, so all calls would wait for an election. A drained standby is not
	// worth that: the policy goes on choosing meanwhile, among the other callees.
	l.Held = (s.needsElection || s.hasDrained && !s.hasObsoleteTenure) && !l.Open()
	l.skipsDrained = s.hasDrained && !l.Held && !l.Open()
	l.Exclusive = s.hasElectedExclusive || s.exclusive && !l.Open()
	l.NeedsMajority = l.Exclusive || !l.Open() && !declared.allowsCalleeOnEachSide()
	l.Guarded = l.Held || l.skipsDrained || s.paused
	l.hasUnreachable = s.unreachable
	l.allDrained = l.Held && s.drained == len(l.Entries)
}

// allowsCalleeOnEachSide reports whether d has failover settings that are not exclusive. d may be nil.
func (d *Declaration) allowsCalleeOnEachSide() bool {
	return d != nil && d.Failover != nil && !d.Failover.Exclusive && !d.Failover.ExclusiveUnlessPooled
}

// effectivePolicy returns the invocation policy of l under the given settings, which may be nil. The declared policy applies if
// it overrides the callees' own, or if no callee has named one. Otherwise the oldest callee that has named one decides, so that
// an edit under enforcement Require sends no call to a callee that has registered as a standby. If the declaration is
// deleted and no callee has named a policy, the newest callee decides, since it was admitted under the latest one.
func (l *CalleeList) effectivePolicy(declared *Declaration) Policy {
	switch {
	case declared != nil && declared.Override:
		return declared.Invoke
	case len(l.Entries) == 0:
		return Single
	}
	if s := l.summary(); s.hasNamedPolicy {
		return s.namedPolicy
	}
	if declared == nil {
		return l.Entries[len(l.Entries)-1].Invoke
	}
	return declared.Invoke
}
