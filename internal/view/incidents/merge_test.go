package incidents

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

var (
	start   = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	orders  = view.Subject{Realm: "shop", Service: "orders"}
	billing = view.Subject{Realm: "shop", Service: "billing"}
)

func at(seconds float64) time.Time { return start.Add(time.Duration(seconds * float64(time.Second))) }

func router(seconds float64, kind Kind, name string) Change {
	return Change{At: at(seconds), Kind: kind, Router: name, ID: name}
}

func instance(seconds float64, kind Kind, subject view.Subject, name string) Change {
	return Change{At: at(seconds), Kind: kind, Subject: subject, Instance: name, ID: name}
}

func session(seconds float64, kind Kind, subject view.Subject, name, router string) Change {
	return Change{At: at(seconds), Kind: kind, Subject: subject, Instance: name, Router: router, ID: name + " at " + router}
}

func move(seconds float64, subject view.Subject, from, to string, cause v1alpha1.ActiveCause) Change {
	return Change{At: at(seconds), Kind: ActiveInstanceChanged, Subject: subject, From: from, Instance: to, Cause: cause, ID: to}
}

func crash(seconds float64, session string) Change {
	return Change{At: at(seconds), Kind: SessionEnded, ID: session, ExitKind: Crashed}
}

// seenBy returns the histories of routers that saw the same changes. Their clocks are a second apart.
func seenBy(routers string, changes ...Change) []*History {
	var all []*History
	for i, name := range strings.Fields(routers) {
		history := &History{Router: name, Member: name}
		for _, change := range changes {
			change.At = change.At.Add(time.Duration(i) * time.Second)
			history.Changes = append(history.Changes, change)
		}
		all = append(all, history)
	}
	return all
}

func summaries(histories []*History) []string {
	var out []string
	for _, incident := range slices.Backward(Merge(histories)) {
		out = append(out, string(incident.Severity)+": "+incident.Summary)
	}
	return out
}

func TestMerge(t *testing.T) {
	for name, c := range map[string]struct {
		histories []*History
		want      []string
	}{
		"a start is not a part of the loss that follows it": {
			seenBy("r1 r2",
				instance(0, InstanceJoined, orders, "o1"), instance(1, InstanceJoined, orders, "o2"),
				instance(6, InstanceLeft, orders, "o1"), move(6, orders, "o1", "o2", v1alpha1.CauseRouterLost), router(6.2, RouterLost, "r0")),
			[]string{"routine: orders gained o1 and o2", "failure: r0 lost; orders moved from o1 to o2"},
		},
		"a router's return belongs to the incident of its loss, however late": {
			seenBy("r1 r2", router(0, RouterLost, "r0"), instance(100, InstanceJoined, billing, "b1"), router(600, RouterJoined, "r0")),
			[]string{"failure: r0 lost for 10 min", "routine: billing gained b1"},
		},
		"a later restart is no part of the time of a loss": {
			seenBy("r1 r2", router(0, RouterLost, "r0"), router(3, RouterJoined, "r0"), router(12, RouterStopped, "r0"), router(19, RouterJoined, "r0")),
			[]string{"failure: r0 lost for 3.0 s, then restarted"},
		},
		"a router stops after its return": {
			seenBy("r1 r2", router(0, RouterLost, "r0"), router(3, RouterJoined, "r0"), router(12, RouterStopped, "r0")),
			[]string{"failure: r0 lost for 3.0 s, then stopped"},
		},
		"an instance is back before its router is found lost": {
			seenBy("r1 r2",
				session(0.2, InstanceJoined, orders, "o1", "r1"), session(0.3, InstanceJoined, billing, "b2", "r2"), router(5, RouterLost, "r0"),
				session(6, InstanceLeft, orders, "o1", "r0"), session(6, InstanceLeft, billing, "b1", "r0")),
			[]string{"failure: r0 lost; orders briefly lost o1; billing lost b1", "routine: billing gained b2"},
		},
		"a restart is routine": {
			seenBy("r1 r2", router(0, RouterStopped, "r0"), instance(1, InstanceLeft, orders, "o1"), instance(2, InstanceJoined, orders, "o1"), router(40, RouterJoined, "r0")),
			[]string{"routine: r0 restarted; orders briefly lost o1"},
		},
		"a service without an instance comes before a restart": {
			seenBy("r1 r2", router(0, RouterStopped, "r0"), router(2, RouterJoined, "r0"), instance(8, OutageBegan, orders, "")),
			[]string{"failure: orders lost all instances; r0 restarted"},
		},
		"a lost router comes before the service that it left without an instance": {
			seenBy("r1 r2", router(0, RouterLost, "r0"), instance(0, OutageBegan, orders, "")),
			[]string{"failure: r0 lost; orders lost all instances"},
		},
		"services that fail at the same time by themselves are two incidents": {
			seenBy("r1 r2", move(0, orders, "o1", "o2", v1alpha1.CauseCalleeLeft), move(1, billing, "b1", "b2", v1alpha1.CauseSwitchover)),
			[]string{"failure: orders moved from o1 to o2 (the instance left)", "routine: billing moved from b1 to b2 (switchover)"},
		},
		"an outage that has ended, and one that has not": {
			seenBy("r1", instance(0, OutageBegan, orders, ""), instance(45, OutageEnded, orders, ""), instance(300, OutageBegan, orders, "")),
			[]string{"failure: orders had no instance for 45 s", "failure: orders lost all instances"},
		},
		"a take-over soon after an outage": {
			seenBy("r1", instance(0, OutageBegan, orders, ""), instance(12, OutageEnded, orders, ""), move(20, orders, "o1", "o2", v1alpha1.CauseCalleeLeft)),
			[]string{"failure: orders had no instance for 12 s, then moved from o1 to o2"},
		},
		"flapping is one incident": {
			seenBy("r1 r2",
				move(0, orders, "o1", "o2", v1alpha1.CauseEjected), move(4, orders, "o2", "o1", v1alpha1.CauseEjected), move(8, orders, "o1", "o2", v1alpha1.CauseEjected)),
			[]string{"failure: orders moved 3 times, last from o1 to o2 (the instance failed its calls)"},
		},
		"a crash soon after a switchover, while the lease lasts": {
			seenBy("r1", move(0, orders, "o1", "o2", v1alpha1.CauseSwitchover), session(2, InstanceLeft, orders, "o2", "r1"), crash(2, "o2 at r1")),
			[]string{"failure: orders moved from o1 to o2 (switchover); o2 left orders at r1 without GOODBYE"},
		},
		"a crash soon after a switchover, with its take-over": {
			seenBy("r1", move(0, orders, "o1", "o2", v1alpha1.CauseSwitchover), session(2, InstanceLeft, orders, "o2", "r1"), crash(2, "o2 at r1"),
				move(7, orders, "o2", "o1", v1alpha1.CauseCalleeLeft)),
			[]string{"failure: orders moved 2 times, last from o2 to o1 (the instance crashed or lost its connection)"},
		},
		"a problem does not stand in for a crash": {
			seenBy("r1", move(0, orders, "o1", "o2", v1alpha1.CauseSwitchover), session(2, InstanceLeft, orders, "o2", "r1"), crash(2, "o2 at r1"),
				Change{At: at(3), Kind: ProblemFound, Subject: orders, ID: string(view.CallsFail), Detail: "calls fail"}),
			[]string{"failure: orders moved from o1 to o2 (switchover); orders: calls fail; o2 left orders at r1 without GOODBYE"},
		},
		"a failback soon after a take-over": {
			seenBy("r1", move(0, orders, "o1", "o2", v1alpha1.CauseUnreachable), move(5, orders, "o2", "o1", v1alpha1.CauseFailback)),
			[]string{"failure: orders moved 2 times, last from o2 to o1; o2 took over orders from o1 (the instance went silent)"},
		},
		"the view of a router that was cut off is not in the summary": {
			append(
				seenBy("r1 r2", router(0, RouterLost, "r0"), router(30, RouterJoined, "r0")),
				seenBy("r0", router(0, RouterLost, "r1"), router(0, RouterLost, "r2"), instance(0, OutageBegan, orders, ""),
					router(30, RouterJoined, "r1"), router(30, RouterJoined, "r2"), instance(30, OutageEnded, orders, ""))...),
			[]string{"failure: r0 lost for 30 s"},
		},
		"an unknown kind of change from a later release": {seenBy("r1", instance(0, "Renamed", orders, "o1")), []string{"routine: orders: Renamed"}},
	} {
		if got := summaries(c.histories); !slices.Equal(got, c.want) {
			t.Errorf("%s: summaries:\ngot  %q\nwant %q", name, got, c.want)
		}
	}
}

// For any three changes of a service, the summary of an incident that counts as a failure describes the failure.
func TestSummaryNamesWhatMadeTheFailure(t *testing.T) {
	leaves := func(ending ExitKind) func(float64, string) []Change {
		return func(seconds float64, name string) []Change {
			return []Change{instance(seconds, InstanceLeft, orders, name), {At: at(seconds), Kind: SessionEnded, ID: name, ExitKind: ending}}
		}
	}
	moves := func(kind Kind, cause v1alpha1.ActiveCause) func(float64, string) []Change {
		return func(seconds float64, name string) []Change {
			change := move(seconds, orders, "other", name, cause)
			change.Kind = kind
			return []Change{change}
		}
	}
	happens := func(kind Kind) func(float64, string) []Change {
		return func(seconds float64, name string) []Change { return []Change{instance(seconds, kind, orders, name)} }
	}
	steps := []func(float64, string) []Change{
		leaves(Stopped), leaves(Crashed), happens(InstanceJoined), happens(OutageBegan), happens(OutageEnded),
		moves(ActiveInstanceChanged, v1alpha1.CauseSwitchover), moves(ActiveInstanceChanged, v1alpha1.CauseUnreachable),
		moves(LeaseMoved, v1alpha1.CauseSwitchover), moves(LeaseMoved, v1alpha1.CauseUnreachable),
	}
	failure := regexp.MustCompile(`lost|no instance|without GOODBYE|went silent`)
	for _, first := range steps {
		for _, second := range steps {
			for _, third := range steps {
				for _, incident := range Merge(seenBy("r1", slices.Concat(first(0, "a"), second(2, "b"), third(4, "c"))...)) {
					if incident.Severity == Failure && !failure.MatchString(incident.LocalSummary()) {
						t.Errorf("%q names no failure", incident.LocalSummary())
					}
				}
			}
		}
	}
}

func TestMergeAddsTheCallersOfAllRouters(t *testing.T) {
	histories := seenBy("r1 r2", router(0, RouterLost, "r0"), move(0, orders, "o1", "o2", v1alpha1.CauseRouterLost))
	histories[0].Impacts = []Impact{{At: at(0), Subject: orders, Calls: 100, Failed: 1, WaitedSeconds: 1.2}}
	histories[1].Impacts = []Impact{
		{At: at(1), Calls: 50, Failed: 2, WaitedSeconds: 0.3},
		{At: at(500), Subject: billing, Calls: 7, Failed: 7}, // the history no longer has the change that caused this impact
	}
	incident := Merge(histories)[0]
	if want := "r0 lost; orders moved from o1 to o2; calls waited up to 1.2 s; 3 calls failed, not counting callers at r0"; incident.Summary != want || incident.Callers.Calls != 150 {
		t.Errorf("got %q with %d calls, want %q with 150", incident.Summary, incident.Callers.Calls, want)
	}
	if len(incident.Events) != 2 || !slices.Equal(incident.Events[0].SeenBy, []string{"r1", "r2"}) {
		t.Errorf("events = %+v, want 2, the first seen by r1 and r2", incident.Events)
	}
}

func TestCrashingInstanceDoesNotDisplaceALostRouter(t *testing.T) {
	var log Log
	log.Add(router(0, RouterLost, "r0"))
	for i := range 10 * MaxEntries {
		log.Add(instance(float64(100+i), InstanceLeft, orders, fmt.Sprint("o", i)))
		log.AddImpact(Impact{At: at(float64(100 + i)), Subject: orders})
	}
	var history History
	log.CopyTo(&history)
	changes, impacts := history.Changes, history.Impacts
	if len(changes) != 1+MaxEntries || len(impacts) != MaxEntries {
		t.Errorf("the log has %d changes and %d impacts, want %d and %d", len(changes), len(impacts), 1+MaxEntries, MaxEntries)
	}
	found := Merge([]*History{{Changes: changes}})
	if len(found) != 2 || found[1].Summary != "r0 lost" || len(found[0].Events) != maxEvents || found[0].Omitted != MaxEntries-maxEvents {
		t.Errorf("incidents = %q, want one with truncated events, followed by \"r0 lost\"", summaries([]*History{{Changes: changes}}))
	}
}

func TestSummaryOfManyProblemsHasTheFirstAndTheLatest(t *testing.T) {
	var events []*Event
	for _, name := range []string{"a", "b", "c", "d"} {
		events = append(events, &Event{Kind: ProblemFound, ID: name, Detail: name})
	}
	if got := strings.Join(problemClauses(events), "; "); got != "a; c; d; 1 more problem" {
		t.Errorf("problemClauses = %q, want \"a; c; d; 1 more problem\"", got)
	}
}
