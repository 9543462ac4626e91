package servicetest

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"
)

// These constants are the durations of a scenario's phases, in their order.
const (
	// Warmup is the time in which the instances start.
	Warmup = 3 * time.Second
	// Busy is the phase in which the steps, the calls and the faults happen.
	Busy = 9 * time.Second
	// Quiet is the time from the end of the last fault to World.Probe. It is enough for the last edit to arrive, for routers to merge,
	// and for a lease and returnWithin to expire.
	Quiet = 12 * time.Second
)

const (
	// finishWithin is the declared failover.finishWithin. It is far longer than any call or job of a scenario needs.
	finishWithin = 8 * time.Second
	// overdue is the shortest real duration of finishWithin, as measured by the router with the fastest clock.
	overdue = finishWithin * 99 / 100
)

// Kind says what happens in a scenario. Each kind includes what the previous ones have.
type Kind int

const (
	// Edits only edits the declarations. It does not change their fields traffic and prefer.
	Edits Kind = iota
	// Planned adds drains, switchovers and orderly restarts of instances. The driver restarts routers gracefully.
	Planned
	// Crashes adds instances that are killed. The driver kills routers.
	Crashes
	// Splits adds all other faults of the driver, including network partitions between running routers.
	Splits
)

func (k Kind) String() string { return []string{"edits", "planned", "crashes", "splits"}[k] }

// Scenario describes an application and the edits, switchovers and restarts that it undergoes.
type Scenario struct {
	Kind Kind
	// Majority is true if the cluster has partitionPolicy: Majority.
	Majority bool

	seed uint64
	// programs lists the application's instances in the order in which they start.
	programs []program
	// jobs are the procedures whose lease an instance requests. The instance runs one job for each.
	jobs []string
	// first is the declaration at the start. Instances always register with its invocation policy.
	first declaration
	steps []step
	// mayDelete is true if edits may delete the declaration of a procedure.
	mayDelete bool
	// editsInvoke is true if steps change the declared policy.
	editsInvoke bool
	// longWork is true if callers also open streams and make long calls, and instances call wamp.service.leave before
	// they stop.
	longWork bool
	// keepsState is true if the instances load and save state; see state.go.
	keepsState bool
	// duringHandover maps each procedure that declares duringHandover to its value. No edit changes it.
	duringHandover map[string]string
}

// program is the name of an instance and the procedures that each of its sessions registers.
type program struct {
	name string
	uris []string
}

// step is one action of a user at a given time.
type step struct {
	at     time.Duration
	action action
	// target is the instance of stop and kill, and the procedure of switchOver.
	target string
	// edited is the declaration after an edit, and the field what is the name of the edit. Each router gets the declaration within lag.
	edited declaration
	what   string
	lag    time.Duration
}

type action int

const (
	edit action = iota
	switchOver
	stop
	kill
)

// Generate returns the scenario of a seed.
func Generate(seed uint64) *Scenario {
	random := rand.New(rand.NewPCG(seed, 1))
	s := &Scenario{
		Kind:     pick(random, []Kind{Edits, Planned, Planned, Crashes, Splits, Splits}),
		Majority: random.IntN(3) > 0,
		seed:     seed,
		first:    declaration{invoke: pick(random, []string{"first", "first", "first", "last", "last", "single", "single", "roundrobin", "random"})},
		jobs:     pick(random, [][]string{{"svc.a"}, {"svc.a"}, {"svc.a", "svc.c"}}),
	}
	// Planned scenarios delete no declaration: an undeclared procedure has no hold, so a planned restart would fail its
	// calls.
	s.mayDelete = s.Kind != Planned && random.IntN(2) == 0
	s.generatePrograms(random)
	s.first = declaration{invoke: s.first.invoke, homes: []string{"red", "red", pick(random, []string{"red", "red", "green"})}, byPattern: true, leaseDuration: 2 * time.Second}
	s.generateSteps(random)
	// Each addition has its own random source, so that it does not change the other steps of a seed.
	s.addEditsOfInvoke(rand.New(rand.NewPCG(seed, 51)))
	s.addEditsOfOptional(rand.New(rand.NewPCG(seed, 165156)))
	s.addDrainsOfSingle(rand.New(rand.NewPCG(seed, 165238)))
	s.addEditsOfSettings(rand.New(rand.NewPCG(seed, 167474)))
	s.addLongWorkAndReleases(rand.New(rand.NewPCG(seed, 82987)))
	s.addHandoverPolicies(rand.New(rand.NewPCG(seed, 2)))
	return s
}

func (s *Scenario) generatePrograms(random *rand.Rand) {
	s.programs = []program{{"i0", procedures}, {"i1", procedures}}
	// Planned scenarios with the policy single get no incomplete instances. Such an instance could take a procedure
	// during a restart, and keep the complete instances from registering it.
	if s.first.invoke != "single" || s.Kind != Planned {
		lacking := random.IntN(len(procedures))
		incomplete := program{"incomplete", slices.Delete(slices.Clone(procedures), lacking, lacking+1)}
		stray := program{"stray", []string{pick(random, procedures)}}
		s.programs = append(s.programs, pick(random, [][]program{nil, {incomplete}, {stray}, {incomplete, stray}})...)
	}
	if s.first.invoke == "last" {
		slices.Reverse(s.programs) // Start i0 last, so that it also gets the calls of an undeclared procedure.
	}
}

func (s *Scenario) generateSteps(random *rand.Rand) {
	if s.hasStandbys() && !s.mayDelete && random.IntN(2) == 0 {
		// After these switchovers, the active instance differs from the instance that a new election would choose.
		for _, uri := range slices.Compact([]string{procedures[0], s.first.proceduresOf(s.first.homes[2])[0]}) {
			s.steps = append(s.steps, step{at: Warmup - 1500*time.Millisecond, action: switchOver, target: uri})
		}
	}
	current := s.first
	for at := Warmup + between(random, 0, time.Second); at < Warmup+Busy; {
		next := s.someStep(random, current)
		next.at = at
		s.steps = append(s.steps, next)
		if next.action == edit {
			current = next.edited
		}
		// Half of the steps start while the previous step is still in progress.
		at += between(random, 0, pick(random, []time.Duration{400 * time.Millisecond, 2500 * time.Millisecond}))
	}
}

func (s *Scenario) someStep(random *rand.Rand, d declaration) step {
	instance := pick(random, s.programs).name
	var what string
	switch choice := random.IntN(12); {
	case choice == 0:
		d.leaseDuration = pick(random, []time.Duration{time.Second, 2 * time.Second, 3 * time.Second})
		d.byPattern = random.IntN(2) == 0
		what = "leaseDuration"
	case choice <= 5 || s.Kind == Edits:
		d, what = d.regrouped(random, s.mayDelete)
	case choice <= 7 && s.hasStandbys():
		return step{action: switchOver, target: pick(random, procedures)}
	case choice <= 7 && d.pool():
		d.canary = pick(random, []string{instance, ""})
		what = "canary"
	case choice == 8 && s.hasStandbys() && random.IntN(2) == 0:
		d.preferred = pick(random, []string{instance, ""})
		what = "prefer"
	case choice <= 9 && s.first.invoke != "single":
		d.drained = pick(random, []string{"i0", "i1", instance, ""})
		what = "drain"
	case s.Kind >= Crashes && random.IntN(2) == 0:
		return step{action: kill, target: instance}
	default:
		return step{action: stop, target: instance}
	}
	return step{action: edit, edited: d, what: what, lag: someLag(random)}
}

func someLag(random *rand.Rand) time.Duration {
	return pick(random, []time.Duration{10 * time.Millisecond, 400 * time.Millisecond, 400 * time.Millisecond, 3 * time.Second})
}

// hasStandbys reports whether the invocation policy keeps inactive instances registered as standbys.
func (s *Scenario) hasStandbys() bool { return s.first.invoke == "first" || s.first.invoke == "last" }

// hasIncomplete reports whether a program lacks a procedure.
func (s *Scenario) hasIncomplete() bool {
	return slices.ContainsFunc(s.programs, func(p program) bool { return len(p.uris) < len(procedures) })
}

// Documents returns what the routers serve at the start.
func (s *Scenario) Documents(replicas int) string { return s.documents(s.first, replicas) }

func (s *Scenario) String() string {
	return fmt.Sprintf("%v, invoke %s, Majority %t, instances %v, jobs %v, long work %t, duringHandover %v, state %t",
		s.Kind, s.first.invoke, s.Majority, s.programs, s.jobs, s.longWork, s.duringHandover, s.keepsState)
}
