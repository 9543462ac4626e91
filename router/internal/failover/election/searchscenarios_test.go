package election

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/flaw"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// edit is a change of the declarations. Each version lists the elections: "name:ab" is a service with the procedures svc.a
// and svc.b, "name:*" one with the prefix "svc.", and ":a" is svc.a on its own. A trailing "!" drains the instance A.
type edit struct {
	name     string
	versions [2]string
}

var edits = []edit{
	{"rename a service", [2]string{"svc:ab", "new:ab"}},
	{"divide a service into two", [2]string{"svc:ab", "one:a two:b"}},
	{"move a procedure to another service", [2]string{"svc:ab", "svc:b two:a"}},
	{"merge two services", [2]string{"svc:b two:a", "svc:ab"}},
	{"replace a service by WampProcedures", [2]string{"svc:ab", ":a :b"}},
	{"put a WampProcedure into a service", [2]string{":a :b", ":a svc:b"}},
	{"delete a service", [2]string{"svc:ab", ""}},
	{"create a service", [2]string{"", "svc:ab"}},
	{"drain the active instance", [2]string{"svc:ab", "svc:ab!"}},
	{"rename a service with a prefix", [2]string{"svc:*", "new:*"}},
	{"divide a service with a prefix into two", [2]string{"svc:*", "one:a two:b"}},
	{"merge two services into one with a prefix", [2]string{"one:a two:b", "svc:*"}},
}

// These edits change nothing, and have reached all routers. In twoServices, svc.b has no lease that would hide a flaw of
// its election.
var (
	twoServices = edit{"two services without an edit", [2]string{"one:a two:b", "one:a two:b"}}
	onePrefix   = edit{"a service with a prefix without an edit", [2]string{"svc:*", "svc:*"}}
)

func editNamed(name string) edit {
	return edits[slices.IndexFunc(edits, func(e edit) bool { return e.name == name })]
}

// bound limits a search. A window of 0 is unlimited.
type bound struct{ faults, deviations, window int }

// scenario describes one search.
type scenario struct {
	edit edit
	// routers is 3 unless it is set. majority selects partitionPolicy Majority and exclusive, in place of the defaults.
	routers  int
	majority bool
	// invoke is the policy of all procedures. prefersA sets failover.prefer, so that a failback follows the return of A.
	invoke   registry.Policy
	prefersA bool
	// slowJob makes a recalled job, a load and a save run until the next tick.
	slowJob bool
	// keepsState makes the instances load and save state; see searchkeeper_test.go.
	keepsState bool
	// releasesOwnLease makes an instance stop its job with its session, and release that lease in its next session.
	releasesOwnLease bool
	// streams gives A two streams of svc.b at the start: an endless one, and one whose duringHandover is End.
	streams bool
	// hasSlowRouters adds the fault that a router is slow.
	hasSlowRouters bool
	// extraLinkTicks has, for each router, how many ticks longer than by default it keeps a silent link.
	extraLinkTicks [maxRouters]int
	// quickRestart tests the wait of a restarted router for its earlier votes. The wait for forgotten leases is longer, and
	// would hide it. So no job runs, leases are shorter than a tick, and a router has been up for most of a tick when it links.
	quickRestart bool

	// initialEvents selects events, by substrings of their names, that happen in this order before the search begins.
	initialEvents []string
	bound
	// allowedFaults, unless it is nil, restricts the faults to those whose names contain one of its elements.
	allowedFaults []string
	// finds lists the planted flaws that this scenario must detect: with any one of them planted, the search must report a
	// violation.
	finds []flaw.Flaw

	declared [2]map[Key]*registry.Declaration
}

// gateScenarios returns the scenarios that every test run searches. They pass on the real code, and each flaw fails one of them.
func gateScenarios() []*scenario {
	first := scenario{invoke: registry.First}
	return slices.Concat(first.forEdits(bothPolicies), stateScenarios(), []*scenario{
		// Each of these scenarios finds one planted flaw.
		{finds: flawList(flaw.NoElectionOverlapCheck), invoke: registry.First, majority: true, edit: editNamed("rename a service with a prefix")},
		{finds: flawList(flaw.NewTermWithOpenCalls), invoke: registry.Last, majority: true, edit: editNamed("merge two services into one with a prefix")},
		{
			finds: flawList(flaw.StaleLeaseRequest), invoke: registry.First, majority: true, edit: editNamed("move a procedure to another service"),
			faults: 1, allowedFaults: []string{"switchover"},
		},
		{
			finds: flawList(flaw.IgnoredLease), invoke: registry.RoundRobin, majority: true, edit: onePrefix,
			faults: 1, window: 1,
		},
		{
			finds: flawList(flaw.EndlessTerm), invoke: registry.First, majority: true, edit: twoServices,
			initialEvents: []string{"r0 is isolated"},
		},
		{
			finds: flawList(flaw.HalfIsMajority), invoke: registry.First, majority: true, edit: twoServices, routers: 4,
			initialEvents: []string{"other half"},
		},
		{
			finds: flawList(flaw.HalfIsMajority), invoke: registry.First, majority: true, edit: twoServices, routers: 2,
			faults: 1, window: 1,
		},
		{
			finds: flawList(flaw.EarlyVote), invoke: registry.First, majority: true, edit: twoServices, quickRestart: true,
			initialEvents: []string{"r0 is isolated", "r1 crashes", "r2 crashes", "r1 starts"},
		},
		{
			finds: flawList(flaw.VoteDespiteActiveCallee), invoke: registry.First, majority: true, edit: twoServices,
			initialEvents: []string{"r0 and r1", "r1 crashes"},
		},
		{
			finds: flawList(flaw.NoLeaseForwarding), invoke: registry.First, majority: true, edit: twoServices,
			initialEvents: []string{"r0 and r1", "tick", "tick", "tick", "tick", "r0 crashes"},
		},
		{
			finds: flawList(flaw.ForgottenLease), invoke: registry.First, majority: true, edit: twoServices,
			initialEvents: []string{"r0 and r1", "tick", "tick", "tick", "tick", "r0 is isolated", "r2 crashes"},
		},
		{
			finds: flawList(flaw.UnconfirmedLease), invoke: registry.First, majority: true, edit: editNamed("rename a service"),
			initialEvents: []string{"reaches r0", "reaches r1", "reaches r2"},
			faults:        1, deviations: 1, window: 2, allowedFaults: []string{"r0 crashes"},
		},
		{
			finds: flawList(flaw.OldTerm), invoke: registry.First, majority: true, edit: editNamed("put a WampProcedure into a service"),
			initialEvents: []string{"reaches r0", "reaches r1", "r0 and r1", "tick", "r0 crashes"},
		},
		{
			finds: flawList(flaw.NoSuspension), invoke: registry.First, majority: true, edit: twoServices, hasSlowRouters: true,
			faults: 1, allowedFaults: []string{"slow"},
		},

		// Any one fault happens while the holder is suspended because its router is slow.
		{
			invoke: registry.First, majority: true, edit: onePrefix, hasSlowRouters: true,
			initialEvents: []string{"r0 becomes slow"}, faults: 1, window: 1,
		},

		// The routers have different timeouts for a silent peer. The holder's router is the first to notice the isolation, or the
		// last.
		{invoke: registry.First, majority: true, edit: twoServices, extraLinkTicks: [maxRouters]int{maxExtraLinkTicks}, initialEvents: []string{"r0 is isolated"}},
		{invoke: registry.First, majority: true, edit: twoServices, extraLinkTicks: [maxRouters]int{0, 1, maxExtraLinkTicks}, initialEvents: []string{"r0 is isolated"}},

		// Each invocation policy meets a fault under the default partition policy.
		{invoke: registry.First, edit: onePrefix, faults: 1, window: 1},
		{invoke: registry.First, edit: onePrefix, prefersA: true, initialEvents: []string{"A loses"}},
		{invoke: registry.Last, edit: onePrefix, routers: 2, faults: 1, window: 1},
		{invoke: registry.Single, edit: onePrefix, routers: 2, faults: 1, window: 1},
		{invoke: registry.RoundRobin, edit: editNamed("rename a service with a prefix"), routers: 2, faults: 1, window: 1},

		// An instance releases the lease of its earlier session.
		{invoke: registry.First, majority: true, edit: onePrefix, releasesOwnLease: true, faults: 1, window: 1, allowedFaults: []string{"A loses", "r0 crashes"}},

		// Streams are open during a drain, during a switchover, and when the active instance loses its term.
		{invoke: registry.First, majority: true, edit: editNamed("drain the active instance"), streams: true},
		{invoke: registry.First, majority: true, edit: onePrefix, streams: true, faults: 1, allowedFaults: []string{"switchover"}},
		{invoke: registry.First, majority: true, edit: onePrefix, streams: true, initialEvents: []string{"r0 is isolated"}},
		{invoke: registry.First, edit: onePrefix, streams: true, initialEvents: []string{"r0 is isolated"}},

		// An edit coincides with a fault or with reordered packets.
		{invoke: registry.First, majority: true, edit: editNamed("move a procedure to another service"), faults: 1, window: 1},
		{invoke: registry.First, majority: true, edit: editNamed("merge two services"), deviations: 1},
		{invoke: registry.First, edit: editNamed("create a service"), faults: 1, allowedFaults: []string{"switchover"}},
	}, withSecondProcedureAtB(bound{faults: 1, window: 1}).forEdits(majorityOnly, "merge two services"))
}

// longScenarios returns the scenarios that LEVEL=long adds.
func longScenarios() []*scenario {
	oneFault := bound{faults: 1}
	all := slices.Concat(
		scenario{invoke: registry.First, bound: oneFault}.forEdits(bothPolicies),
		scenario{invoke: registry.First, deviations: 1}.forEdits(bothPolicies),
		scenario{invoke: registry.First, faults: 2, window: 1}.forEdits(majorityOnly, "move a procedure to another service"),
		scenario{invoke: registry.First, faults: 1, deviations: 1, window: 1}.forEdits(majorityOnly, "merge two services"),
		scenario{invoke: registry.First, faults: 2, window: 2, allowedFaults: []string{"r0 and r1", "r0 crashes"}}.
			forEdits(majorityOnly, "put a WampProcedure into a service"),
		scenario{invoke: registry.First, hasSlowRouters: true, initialEvents: []string{"r0 becomes slow"}}.forEdits(majorityOnly),
		linkTimeoutScenarios(),
		longStateScenarios(),
		[]*scenario{{invoke: registry.First, majority: true, edit: onePrefix, releasesOwnLease: true, faults: 2, window: 1}},
		withSecondProcedureAtB(oneFault).forEdits(bothPolicies, "merge two services"),
		withSecondProcedureAtB(bound{faults: 2, window: 1}).forEdits(majorityOnly, "merge two services"),
	)
	for _, majority := range bothPolicies {
		for _, invoke := range []registry.Policy{registry.Last, registry.Single, registry.RoundRobin} {
			all = append(all, &scenario{invoke: invoke, majority: majority, edit: onePrefix, bound: oneFault})
		}
		all = append(all,
			&scenario{invoke: registry.First, majority: majority, edit: onePrefix, routers: 4, bound: oneFault},
			&scenario{invoke: registry.First, majority: majority, edit: onePrefix, prefersA: true, bound: oneFault},
		)
	}
	return all
}

// maxExtraLinkTicks is the largest element of scenario.extraLinkTicks: the router gives up a silent link after 5 s.
const maxExtraLinkTicks = 4

// linkTimeoutScenarios returns a scenario for each combination of the waits of three routers, in which any of them is isolated.
func linkTimeoutScenarios() (scenarios []*scenario) {
	const values = maxExtraLinkTicks + 1
	for i := range values * values * values {
		scenarios = append(scenarios, &scenario{
			invoke: registry.First, majority: true, edit: twoServices,
			extraLinkTicks: [maxRouters]int{i % values, i / values % values, i / values / values},
			faults:         1, window: 1, allowedFaults: []string{"isolated"},
		})
	}
	return scenarios
}

// withSecondProcedureAtB returns a scenario in which B holds svc.b at the start. In a merge, the tenure of A can then outlast that of
// B, so that A takes over temporarily.
func withSecondProcedureAtB(b bound) scenario {
	return scenario{invoke: registry.First, slowJob: true, initialEvents: []string{"switchover", "tick", "tick", "tick"}, bound: b}
}

func flawList(flaws ...flaw.Flaw) []flaw.Flaw { return flaws }

var (
	majorityOnly = []bool{true}
	bothPolicies = []bool{true, false}
)

// forEdits returns a copy of the scenario for each given value of majority and each named edit. Without names, it uses all edits.
func (s scenario) forEdits(policies []bool, names ...string) (scenarios []*scenario) {
	for _, e := range edits {
		if len(names) > 0 && !slices.Contains(names, e.name) {
			continue
		}
		for _, majority := range policies {
			s.edit = e
			s.majority = majority
			scenarios = append(scenarios, new(s))
		}
	}
	return scenarios
}

func (s *scenario) size() int { return cmp.Or(s.routers, 3) }

func (s *scenario) isPool() bool { return isPoolPolicy(s.invoke) }

// expectedActive returns the instance that must be active under a version of the declarations. insists is true if that also holds after
// faults. A switchover overrides the preference.
func (s *scenario) expectedActive(version int, switched bool) (name string, insists bool) {
	switch {
	case strings.HasSuffix(s.edit.versions[version], "!"):
		return "B", true
	case s.invoke == registry.Last:
		return "B", false
	}
	return "A", s.prefersA && !switched
}

func (s *scenario) String() string {
	policy := "AllSides"
	if s.majority {
		policy = "Majority"
	}
	if s.extraLinkTicks != [maxRouters]int{} {
		policy += fmt.Sprintf(",waits=%v", s.extraLinkTicks[:s.size()])
	}
	if s.streams {
		policy += ",streams"
	}
	if s.keepsState {
		policy += ",state"
	}
	if s.releasesOwnLease {
		policy += ",own lease"
	}
	return fmt.Sprintf("%s,%v,%s,routers=%d,given=%s,faults=%d,deviations=%d,window=%d",
		s.edit.name, s.invoke, policy, s.size(), strings.Join(s.initialEvents, "+"), s.faults, s.deviations, s.window)
}

func (s *scenario) declarations(version int) map[Key]*registry.Declaration {
	if s.declared[version] != nil {
		return s.declared[version]
	}
	failover := &registry.Failover{Exclusive: s.majority, LeaseDuration: searchLease, FinishWithin: searchLease}
	if s.quickRestart {
		failover.LeaseDuration = quickRestartLease
	}
	if s.prefersA {
		failover.Prefer = []string{"A"}
		failover.FailbackAfter = tick
	}
	all := map[Key]*registry.Declaration{}
	for election := range strings.FieldsSeq(s.edit.versions[version]) {
		name, members, _ := strings.Cut(election, ":")
		members, drains := strings.CutSuffix(members, "!")
		d := &registry.Declaration{Invoke: s.invoke, Override: true, Service: name, Failover: failover}
		if drains {
			d.Traffic = &registry.Traffic{Rules: []registry.TrafficRule{{Instances: "A"}}}
		}
		if name != "" {
			all[registry.ServiceKey(realm, name)] = d
		}
		if members == "*" {
			prefix := *d
			prefix.Covers = d
			all[Key{Realm: realm, Match: wamp.Prefix, URI: "svc."}] = &prefix
			continue
		}
		for _, letter := range members {
			all[procedures[letter-'a']] = d
		}
	}
	s.declared[version] = all
	return all
}

func TestSearchOfAllEventOrdersNeverFindsTwoActiveInstances(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	scenarios := gateScenarios()
	if testrun.AtLeast(testrun.Long) {
		scenarios = append(scenarios, longScenarios()...)
	}
	var total atomic.Int64
	t.Cleanup(func() { t.Logf("%d states in all", total.Load()) })
	for _, s := range scenarios {
		t.Run(s.String(), func(t *testing.T) {
			t.Parallel()
			search := newSearch(s)
			trace := search.run()
			total.Add(int64(len(search.seen)))
			t.Logf("%v: %d states", s, len(search.seen))
			if trace != "" {
				t.Error(s.String() + "\n" + trace)
			}
		})
	}
}
