// Package succession decides which instance of a service is active.
//
// Routers use [Choose] for every change: take-over, return, failback, drain and switchover. The status uses it to name
// the instance that would take over. [Missing] is the rule for what an instance must have registered, for these changes
// and for the readiness gate. Both are pure, so all who know the same instances get the same answer.
package succession

import (
	"cmp"
	"iter"
	"slices"
)

// Health is how well an instance can serve. A smaller value is better.
type Health int

// The degrees of health.
const (
	Healthy     Health = iota
	Leaving            // it is drained, or its router stops and it is not expected to return
	Ejected            // it has failed several calls in a row
	Unreachable        // its host is silent
	Lost               // its router is out of reach
)

// Instance is a session that has registered procedures of a service, or a callee of a single procedure.
type Instance struct {
	// ID is the caller's number for the instance. It decides between instances that are otherwise equal.
	ID int
	// Stamp orders the registrations. Place is the stamp of the instance's first registration, which it keeps when it
	// returns in another session.
	Stamp, Place uint64
	Health       Health
	// Incomplete reports that another instance, which is at least as healthy, has more of the required procedures that
	// the manifest lists, or else of those that the latest active instance has served.
	Incomplete bool
	// Listed and Served count those two kinds of procedures. They order incomplete instances, and may be 0 for all.
	Listed, Served int
	// Supersedes reports that the procedures of a standby are a reason to replace the active instance now.
	Supersedes bool
	// Rank is higher for an instance that is preferred more. Settled reports that failbackAfter is over.
	Rank    int
	Settled bool
	// Requested reports that a switchover names the instance.
	Requested bool
}

// Active is the active instance.
type Active struct {
	Instance
	// Left reports that its registration has ended, and Drained that spec.traffic gives it no calls.
	Left, Drained bool
	// Pinned reports that a switchover chose it. Then only a newcomer replaces it by preference.
	Pinned bool
	// Forced reports that it was incomplete at that switchover. Then only a newcomer replaces it for that reason.
	Forced bool
	// Horizon is the latest place that was known at its activation. An instance behind it is a newcomer.
	Horizon uint64
}

// Reason is why a standby becomes active.
type Reason uint8

// The reasons.
const (
	Stay         Reason = iota // no standby becomes active
	Vacant                     // no instance is active, or the active one has left
	Requested                  // a switchover names the standby
	Drained                    // the active instance is drained
	Healthier                  // the standby has better health
	MoreComplete               // the standby supersedes the active instance
	Preferred                  // the standby has a higher rank
	Newer                      // the policy is last, and the standby has registered later
)

// Compare orders instances by health, then by completeness, then by rank, then by place. The first one should be active.
// last reports that the policy prefers a later place.
func Compare(a, b Instance, last bool) int {
	order := cmp.Or(cmp.Compare(a.Place, b.Place), cmp.Compare(a.Stamp, b.Stamp), cmp.Compare(a.ID, b.ID))
	if last {
		order = -order
	}
	completeness := cmp.Or(trueFirst(!a.Incomplete, !b.Incomplete), cmp.Compare(b.Listed, a.Listed), cmp.Compare(b.Served, a.Served))
	return cmp.Or(cmp.Compare(a.Health, b.Health), completeness, cmp.Compare(b.Rank, a.Rank), order)
}

func trueFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return -1
	}
	return 1
}

// Choose returns the standby that should become active and the reason, or Stay. active is nil if no instance is active.
// standbys must not include instances that are drained or have left.
func Choose(active *Active, standbys iter.Seq[Instance], last bool) (Instance, Reason) {
	var best Instance
	reason := Stay
	for standby := range standbys {
		why := active.yieldsTo(standby, last)
		if why == Stay {
			continue
		}
		if reason == Stay || cmp.Or(trueFirst(why == Requested, reason == Requested), Compare(standby, best, last)) < 0 {
			best = standby
			reason = why
		}
	}
	return best, reason
}

// yieldsTo returns why a standby may replace the active instance, which may be nil.
func (a *Active) yieldsTo(standby Instance, last bool) Reason {
	switch {
	case a == nil:
		return Vacant
	case standby.Requested && standby.Health == Healthy:
		return Requested
	case a.Left:
		return Vacant
	case a.Drained && a.Health == Leaving && standby.Health <= Leaving:
		return Drained
	case standby.Health < a.Health:
		return Healthier
	case standby.Health != Healthy, a.Forced && standby.Place <= a.Horizon:
		return Stay
	case standby.Supersedes:
		return MoreComplete
	case standby.Incomplete && !a.Incomplete, a.Pinned && standby.Place <= a.Horizon:
		return Stay
	case standby.Rank > a.Rank && standby.Settled:
		return Preferred
	case last && standby.Rank == a.Rank && standby.Place > a.Place && standby.Stamp > a.Horizon:
		return Newer
	}
	return Stay
}

// NeedsAll reports whether a change for this reason is left undone while [Missing] finds a procedure that the standby
// lacks. The other changes are carried out, because they are orders or restore what matters more.
func (r Reason) NeedsAll() bool {
	return r == Requested || r == Healthier || r == Preferred || r == Newer
}

// Missing returns, sorted and each once, the wanted procedures that an instance has not registered and that are not
// optional. A successor is wanted to have the procedures of its predecessor. A new pod is wanted to have those as well
// as the ones that the manifest lists. optional may be nil.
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

// Difference counts what a change from one instance to another would do to some procedures.
type Difference struct {
	// Gained are those that only the second instance has, and Lost those that only the first one has.
	Gained, Lost int
}

// Differ returns the Difference between two instances for some procedures.
func Differ[P any](procedures []P, from, to func(P) bool) (d Difference) {
	for _, procedure := range procedures {
		had := from(procedure)
		has := to(procedure)
		if has && !had {
			d.Gained++
		}
		if had && !has {
			d.Lost++
		}
	}
	return d
}
