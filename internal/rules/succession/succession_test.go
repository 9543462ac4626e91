package succession

import (
	"slices"
	"strings"
	"testing"
)

func TestChoose(t *testing.T) {
	at := func(place uint64) Instance { return Instance{ID: int(place), Stamp: place, Position: place} }
	with := func(i Instance, change func(*Instance)) Instance {
		change(&i)
		return i
	}
	incomplete := func(i *Instance) { i.Incomplete = true }
	supersedes := func(i *Instance) { i.SupersedesActive = true }
	preferred := func(i *Instance) {
		i.Rank = 1
		i.FailbackDelayPassed = true
	}
	returned := func(i *Instance) { i.Stamp = 9 }
	const none = reasonCount
	vacant := &Active{Left: true}
	drained := &Active{Instance: with(at(1), func(i *Instance) { i.Health = Leaving }), Drained: true}
	for _, test := range []struct {
		name     string
		last     bool
		active   *Active
		standbys []Instance
		want     int
		reason   Reason
	}{
		{"with first, the oldest standby fills a vacancy", false, vacant, []Instance{at(2), at(1)}, 1, Left},
		{"with last, the newest standby fills a vacancy", true, vacant, []Instance{at(2), at(1)}, 2, Left},
		{"a complete standby precedes a preferred, incomplete one", false, vacant, []Instance{with(with(at(1), preferred), incomplete), at(2)}, 2, Left},
		{"an older standby does not replace the active instance", false, &Active{Instance: at(2), MaxPositionAtActivation: 2}, []Instance{at(1)}, 0, none},
		{"a standby with more procedures replaces the active instance", false, &Active{Instance: at(1)}, []Instance{with(at(2), supersedes)}, 2, MoreComplete},
		{"an incomplete instance stays active unless a standby supersedes it", false, &Active{Instance: with(at(1), incomplete)}, []Instance{at(2)}, 0, none},
		{"a drain goes to an incomplete standby", false, drained, []Instance{with(at(2), incomplete)}, 2, Drained},
		{"a drain does not go to an unreachable standby", false, drained, []Instance{with(at(2), func(i *Instance) { i.Health = Unreachable })}, 0, none},
		{"with last, a new instance replaces the active instance", true, &Active{Instance: at(1), MaxPositionAtActivation: 1}, []Instance{at(2)}, 2, Newer},
		{"an old version that returns stays a standby", true, &Active{Instance: at(2), MaxPositionAtActivation: 2}, []Instance{with(at(1), returned)}, 0, none},
		{"a new version that returns becomes active", true, &Active{Instance: at(1), MaxPositionAtActivation: 2}, []Instance{with(at(2), returned)}, 2, Newer},
		{"a reconnecting standby does not undo a switchover", true, &Active{Instance: at(1), MaxPositionAtActivation: 2, ChosenBySwitchover: true}, []Instance{with(at(2), returned)}, 0, none},
		{"a preferred standby takes over after its failback wait", false, &Active{Instance: at(1), MaxPositionAtActivation: 2}, []Instance{with(at(2), preferred)}, 2, Preferred},
		{"a drain of an ejected instance goes to an incomplete standby", false,
			&Active{Instance: with(at(1), func(i *Instance) { i.Health = Ejected }), Drained: true}, []Instance{with(at(2), incomplete)}, 2, Drained},
		{"an added procedure precedes a failback", false, &Active{Instance: at(1)},
			[]Instance{with(at(2), preferred), with(at(3), supersedes)}, 3, MoreComplete},
		{"a new term precedes a failback", false, &Active{Instance: at(1), Due: Reasons{SupersededTerm: true}},
			[]Instance{with(at(2), preferred)}, 0, SupersededTerm},
		{"a switchover precedes a failback", false, &Active{Instance: at(1)},
			[]Instance{with(at(2), preferred), with(at(3), func(i *Instance) { i.SwitchoverRequested = true })}, 3, Requested},
	} {
		got := append(Handovers(test.active, test.standbys, test.last), Handover{Reason: none})[0]
		if got.Standby.ID != test.want || got.Reason != test.reason {
			t.Errorf("%s: got instance %d for reason %d, want %d for reason %d", test.name, got.Standby.ID, got.Reason, test.want, test.reason)
		}
	}
}

// Only the least urgent handover may wait without limit, because such a wait would block every less urgent handover.
func TestOnlyTheLeastUrgentHandoverWaitsWithoutLimit(t *testing.T) {
	for reason, rule := range rules {
		for other, otherRule := range rules {
			if rule.Patient && other != reason && otherRule.Urgency <= rule.Urgency {
				t.Errorf("reason %d waits without limit at urgency %d, and reason %d has urgency %d, want a larger one",
					reason, rule.Urgency, other, otherRule.Urgency)
			}
		}
	}
}

func TestMissingLeavesOutOptionalProcedures(t *testing.T) {
	wanted := slices.Values([]string{"refund", "charge", "export", "refund", "balance"})
	got := Missing(wanted, func(p string) bool { return p == "charge" }, func(p string) bool { return p == "export" }, strings.Compare)
	want := []string{"balance", "refund"}
	if !slices.Equal(got, want) {
		t.Errorf("Missing = %v, want %v", got, want)
	}
}
