package succession

import (
	"cmp"
	"slices"
)

// Reason is why the active instance ends its term.
type Reason uint8

// The reasons for a handover.
const (
	Regrouped      Reason = iota // an edit has changed which procedures are elected together, or has ended their election
	Requested                    // a switchover names the standby
	Returned                     // the active instance has reconnected to another router
	Left                         // the registration of the active instance has ended
	Drained                      // the active instance is drained, barred or about to stop
	Failed                       // the load or the job of the active instance keeps failing
	Healthier                    // the standby has better health
	MoreComplete                 // the standby has a better set of procedures than the active instance
	Newer                        // the policy is "last", and the standby has registered later
	Ineligible                   // the active instance must not stay active, even without a successor
	SupersededTerm               // another instance has had a larger term, on the other side of a split
	FailoverEdited               // the active callee has no term for new failover settings, or a lease under deleted ones
	Preferred                    // failover.prefer, or a pool's spec.traffic, favors the standby
	reasonCount
)

// Reasons is a set of reasons.
type Reasons [reasonCount]bool

// Wait says how a handover waits for the open calls of the active instance. A larger value is gentler to callers.
type Wait uint8

// The values of Wait.
const (
	NoCalls   Wait = iota // the successor takes over beside the open calls
	OpenCalls             // all new calls wait until the open calls have ended
	LongCalls             // long calls finish first, while short calls and the job go on
)

// Rule says how a handover for one reason proceeds.
type Rule struct {
	// Urgency decides among the reasons that are due: the largest one that has a successor wins.
	Urgency int
	// Reelects is true if the active instance succeeds itself, in a new term.
	Reelects bool
	// NeedsAllProcedures is true if the successor must have registered all required procedures of the active instance (see
	// [Missing]). The other handovers happen regardless, because a user has ordered them, or because restoring service
	// matters more.
	NeedsAllProcedures bool
	// Waits applies to an active instance that can go on serving. One that has failed gets less time.
	Waits Wait
	// Patient is true if the handover waits without limit, so it must be the least urgent. Any other proceeds when a call
	// outlasts failover.finishWithin. A switchover without force fails instead.
	Patient bool
	// Hurries is true if a procedure whose long calls keep arriving is paused early. Other handovers first wait for twice
	// failover.finishWithin for a moment without long calls.
	Hurries bool
	// FollowsPolicy is true if the invocation policy makes the same change without an election. For a procedure without
	// failover, the handover then waits for no call.
	FollowsPolicy bool
}

// rules is the table of handovers, which docs/failover.md summarizes for users.
var rules = [reasonCount]Rule{
	Regrouped:      {Urgency: 13, Waits: LongCalls, Reelects: true},
	Requested:      {Urgency: 12, Waits: LongCalls, NeedsAllProcedures: true},
	Returned:       {Urgency: 11, Waits: OpenCalls},
	Left:           {Urgency: 10, Waits: OpenCalls, FollowsPolicy: true},
	Drained:        {Urgency: 9, Waits: LongCalls},
	Failed:         {Urgency: 8, Waits: LongCalls, NeedsAllProcedures: true},
	Healthier:      {Urgency: 7, Waits: LongCalls, NeedsAllProcedures: true, FollowsPolicy: true},
	MoreComplete:   {Urgency: 6, Waits: LongCalls},
	Newer:          {Urgency: 5, Waits: LongCalls, NeedsAllProcedures: true, FollowsPolicy: true},
	Ineligible:     {Urgency: 4, Waits: LongCalls},
	SupersededTerm: {Urgency: 3, Waits: LongCalls, Reelects: true, Hurries: true},
	FailoverEdited: {Urgency: 2, Waits: LongCalls, Reelects: true},
	Preferred:      {Urgency: 1, Waits: LongCalls, NeedsAllProcedures: true, Patient: true},
}

// Rule returns the row of the table for r.
func (r Reason) Rule() Rule { return rules[r] }

// Handover is a handover that is due. Standby is the zero value for a reason in Active.Due.
type Handover struct {
	Reason  Reason
	Standby Instance
}

// Handovers returns all handovers that are due for the active instance: the most urgent first, and among equally urgent ones
// that with the best standby. standbys must not include instances that are drained or have left.
func Handovers(active *Active, standbys []Instance, last bool) []Handover {
	due := appendHandovers(nil, active.Due, Instance{})
	for _, standby := range standbys {
		due = appendHandovers(due, active.reasonsToYieldTo(standby, last), standby)
	}
	slices.SortFunc(due, func(a, b Handover) int {
		return cmp.Or(cmp.Compare(rules[b.Reason].Urgency, rules[a.Reason].Urgency), Compare(a.Standby, b.Standby, last))
	})
	return due
}

func appendHandovers(due []Handover, reasons Reasons, standby Instance) []Handover {
	for reason, applies := range reasons {
		if applies {
			due = append(due, Handover{Reason: Reason(reason), Standby: standby})
		}
	}
	return due
}

// reasonsToYieldTo returns the reasons for which standby may replace the active instance a.
func (a *Active) reasonsToYieldTo(standby Instance, last bool) Reasons {
	joinedLater := standby.Position > a.MaxPositionAtActivation
	isFit := standby.Health == Healthy && !standby.Failing
	mayChallenge := isFit && (joinedLater || !a.ForcedDespiteMissingProcedures)
	mayOutrank := mayChallenge && (a.Incomplete || !standby.Incomplete) && (joinedLater || !a.ChosenBySwitchover)
	return Reasons{
		Requested:    standby.SwitchoverRequested && standby.Health == Healthy,
		Left:         a.Left,
		Drained:      a.Drained && standby.Health <= Leaving,
		Failed:       a.Failing && isFit,
		Healthier:    standby.Health < a.Health,
		MoreComplete: mayChallenge && standby.SupersedesActive,
		Newer:        mayOutrank && last && standby.Rank == a.Rank && !standby.RankDisputed && standby.Position > a.Position && standby.Stamp > a.MaxPositionAtActivation,
		Preferred:    mayOutrank && standby.Rank > a.Rank && standby.FailbackDelayPassed,
	}
}
