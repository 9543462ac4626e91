// Package succession decides which instance of a service is active.
//
// [Compare] orders the instances. The router of the active instance uses [Handovers] for every change: take-over, return,
// failback, drain, switchover and new term. One table, in reasons.go, says how each reason for a change is treated.
// [Missing] finds the required procedures that an instance has not registered, for these changes, for the status and for the
// readiness gate. All are pure functions, so all callers with the same instances get the same answer.
package succession

import (
	"cmp"
	"iter"
	"slices"
)

// Health is how well an instance can serve. A smaller value is better.
type Health int

// The values of Health, from best to worst.
const (
	Healthy     Health = iota
	Leaving            // drained, or its router is stopping and it is not expected to reconnect
	Ejected            // has failed several calls in a row
	Unreachable        // its host does not respond
	Lost               // its router cannot be reached
)

// Instance is a session that has registered procedures of a service, or a callee of a single procedure.
type Instance struct {
	// ID is a number that the user of this package assigns. It breaks ties between otherwise equal instances.
	ID int
	// Stamp is the sequence number of the instance's current registration. Position is that of its first registration, and
	// decides which of several equal instances becomes active. The instance keeps its Position when it reconnects.
	Stamp, Position uint64
	Health          Health
	// Failing is true while the instance backs off after failures of its load or its job, or its state is refused.
	Failing bool
	// Incomplete is true if another, at least equally healthy instance has registered more of the required procedures. The
	// procedures that the manifest lists are compared first, then those that the latest active instance served.
	Incomplete bool
	// ManifestProcedures is how many of the manifest's required procedures the instance has registered, and
	// PredecessorProcedures how many of the latest active instance's. They rank the instances that lack some procedures, and
	// may be 0 for all instances.
	ManifestProcedures, PredecessorProcedures int
	// SupersedesActive is true if this standby should replace the active instance now, because of the procedures that it has
	// registered.
	SupersedesActive bool
	// Rank is higher for an instance that failover.prefer favors more. FailbackDelayPassed is true once
	// failover.failbackAfter has passed for the instance.
	Rank                int
	FailbackDelayPassed bool
	// RankDisputed is true if the router of the active instance ranks this standby higher than its own router does.
	RankDisputed bool
	// SwitchoverRequested is true if a switchover to this instance has been requested.
	SwitchoverRequested bool
}

// Active describes the active instance, and the circumstances of its activation.
type Active struct {
	Instance
	// Left is true if the instance's registration has ended. Drained is true if spec.traffic assigns it 0 percent.
	Left, Drained bool
	// ChosenBySwitchover is true if a switchover chose the instance. A preferred instance then replaces it only if it joined after the
	// switchover.
	ChosenBySwitchover bool
	// ForcedDespiteMissingProcedures is true if a switchover chose the instance although it lacked procedures. A more complete instance then
	// replaces it only if it joined after the switchover.
	ForcedDespiteMissingProcedures bool
	// MaxPositionAtActivation is the highest registration sequence number (Position) of any instance at the time when this
	// one became active. Instances with a higher number joined afterwards.
	MaxPositionAtActivation uint64
	// Due holds the reasons for a handover that do not depend on a standby.
	Due Reasons
}

// Compare orders instances by health, completeness, rank and then Position. The instance that sorts first should be active.
// last is true for the invocation policy "last", which prefers the later Position.
func Compare(a, b Instance, last bool) int {
	order := cmp.Or(cmp.Compare(a.Position, b.Position), cmp.Compare(a.Stamp, b.Stamp), cmp.Compare(a.ID, b.ID))
	if last {
		order = -order
	}
	completeness := cmp.Or(cmp.Compare(b.ManifestProcedures, a.ManifestProcedures), cmp.Compare(b.PredecessorProcedures, a.PredecessorProcedures))
	switch {
	case a.Incomplete && !b.Incomplete:
		completeness = 1
	case b.Incomplete && !a.Incomplete:
		completeness = -1
	}
	return cmp.Or(cmp.Compare(a.Health, b.Health), completeness, cmp.Compare(b.Rank, a.Rank), order)
}

// Missing returns the procedures in wanted that are neither registered nor optional, sorted and without duplicates. For an
// instance that is to replace another, wanted holds the procedures of the replaced instance. For a new pod, it also holds
// those that the manifest lists. optional may be nil.
func Missing[P any](wanted iter.Seq[P], registered, optional func(P) bool, compare func(a, b P) int) []P {
	var missing []P
	for procedure := range wanted {
		if !registered(procedure) && (optional == nil || !optional(procedure)) {
			missing = append(missing, procedure)
		}
	}
	slices.SortFunc(missing, compare)
	return slices.CompactFunc(missing, func(a, b P) bool { return compare(a, b) == 0 })
}
