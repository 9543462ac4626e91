package election

import (
	"flag"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/base/flaw"
)

// The search runs the real machines of three routers through every order of events within a bound, and checks P8 and
// Machine.Check after each step. The events are ticks, faults, their repairs, and the arrival of one edit at each router.
// Any of them can happen whenever no packet is in flight, after any number of ticks. A deviation lets one happen between two
// packets, or delays all packets on one link in one direction, for any number of steps and at most one tick. A window bounds
// the depth: the faults, the deviations and the whole edit then fall into that many consecutive units of time. Repairs can
// come at any later time.
//
// States that differ only in the absolute time count once. The search is breadth-first, so the trace of a violation has
// the fewest events. At the end it checks that each repaired state leads to one instance that serves and runs the job.

var searchLarge = flag.Bool("search.large", false, "search the larger bound")

// edit is a change of the declarations. Each version lists the elections: "name:ab" is a service with the procedures svc.a
// and svc.b, and ":a" is svc.a on its own. A trailing "!" drains the instance A.
type edit struct {
	name     string
	versions [2]string
	// holders has the instance that each version must lead to.
	holders [2]string
}

var edits = []edit{
	{"rename", [2]string{"svc:ab", "new:ab"}, [2]string{"A", "A"}},
	{"split", [2]string{"svc:ab", "one:a two:b"}, [2]string{"A", "A"}},
	{"move", [2]string{"svc:ab", "svc:b two:a"}, [2]string{"A", "A"}},
	{"merge", [2]string{"svc:b two:a", "svc:ab"}, [2]string{"A", "A"}},
	{"to procedures", [2]string{"svc:ab", ":a :b"}, [2]string{"A", "A"}},
	{"join", [2]string{":a :b", ":a svc:b"}, [2]string{"A", "A"}},
	{"delete", [2]string{"svc:ab", ""}, [2]string{"A", "A"}},
	{"create", [2]string{"", "svc:ab"}, [2]string{"A", "A"}},
	{"drain", [2]string{"svc:ab", "svc:ab!"}, [2]string{"A", "B"}},
}

// noEdit changes nothing, and has reached all routers. svc.b has no lease that would hide a flaw of its election.
var noEdit = edit{"no edit", [2]string{"one:a two:b", "one:a two:b"}, [2]string{"A", "A"}}

func editNamed(name string) edit {
	return edits[slices.IndexFunc(edits, func(e edit) bool { return e.name == name })]
}

// scenario is an edit with a partition policy and a bound.
type scenario struct {
	edit     edit
	majority bool
	bound
	// only restricts the faults to those whose names contain one of its elements, unless it is nil.
	only []string
	flaw flaw.Flaw
	// divided makes B the holder of svc.b at the start, and makes a recalled job run until the next tick. The tenure of A
	// can then outlast that of B in a merge, so that A stands in.
	divided bool

	declared [2]map[Key]*registry.Declaration
}

func (s *scenario) String() string {
	policy := "Available"
	if s.majority {
		policy = "Majority"
	}
	if s.divided {
		policy += ",divided"
	}
	return fmt.Sprintf("%s,%s,faults=%d,deviations=%d,window=%d", s.edit.name, policy, s.faults, s.deviations, s.window)
}

func (s *scenario) declarations(version int) map[Key]*registry.Declaration {
	if s.declared[version] != nil {
		return s.declared[version]
	}
	all := map[Key]*registry.Declaration{}
	for election := range strings.FieldsSeq(s.edit.versions[version]) {
		name, members, _ := strings.Cut(election, ":")
		members, drains := strings.CutSuffix(members, "!")
		d := &registry.Declaration{
			Invoke: registry.First, Override: true, Service: name,
			Failover: &registry.Failover{Exclusive: s.majority, LeaseDuration: searchLease, FinishWithin: searchLease},
		}
		if drains {
			d.Traffic = &registry.Traffic{Rules: []registry.TrafficRule{{Instances: "A"}}}
		}
		if name != "" {
			all[registry.ServiceKey(realm, name)] = d
		}
		for _, letter := range members {
			all[procedures[letter-'a']] = d
		}
	}
	s.declared[version] = all
	return all
}

// event is something that the search lets happen.
type event struct {
	name     string
	fault    bool
	possible func(w *world) bool
	happen   func(w *world)
}

var tickEvent = event{
	possible: func(w *world) bool {
		lacksEdit := func(r router) bool { return r.version == 0 }
		return w.isQuiet() && w.delayedTicks == 0 && (w.window != 1 || !slices.ContainsFunc(w.routers[:], lacksEdit))
	},
	happen: func(w *world) {
		if w.window == 1 {
			w.faults = 0
			w.deviations = 0
		}
		w.window = max(w.window-1, 0)
		w.tick()
	},
}

// routerEvents returns the events of one router, and of the link between the other two.
func routerEvents(i int) []event {
	j := (i + 1) % routers
	k := (i + 2) % routers
	runs := func(w *world) bool { return w.routers[i].machine != nil }
	return []event{{
		name:     fmt.Sprintf("the edit reaches r%d", i),
		possible: func(w *world) bool { return w.routers[i].version == 0 },
		happen: func(w *world) {
			w.routers[i].version = 1
			if runs(w) {
				w.routers[i].step(w.routers[i].declare)
			}
		},
	}, {
		name: fmt.Sprintf("r%d crashes", i), fault: true, possible: runs,
		happen: func(w *world) { w.crash(i) },
	}, {
		name:     fmt.Sprintf("r%d starts again", i),
		possible: func(w *world) bool { return !runs(w) },
		happen: func(w *world) {
			w.routers[i].start()
			w.connectRouters()
		},
	}, {
		name: fmt.Sprintf("r%d is isolated, and notices that at the next tick", i), fault: true,
		possible: func(w *world) bool { return runs(w) && (!w.cut[j] || !w.cut[k]) },
		happen: func(w *world) {
			w.split = true
			w.cut[j] = true
			w.cut[k] = true
			w.breakLink(j, i, true)
			w.breakLink(k, i, true)
		},
	}, {
		name: fmt.Sprintf("the link between r%d and r%d is cut", min(j, k), max(j, k)), fault: true,
		possible: func(w *world) bool { return !w.cut[i] },
		happen: func(w *world) {
			w.split = true
			w.cut[i] = true
			w.breakLink(j, k, false)
		},
	}}
}

func instanceEvents(i int) []event {
	name := string(rune('A' + i))
	return []event{{
		name: name + " loses its connection", fault: true,
		possible: func(w *world) bool { return w.instances[i].session != 0 },
		happen:   func(w *world) { w.disconnect(i) },
	}, {
		name:     name + " can connect again",
		possible: func(w *world) bool { return w.instances[i].offline },
		happen:   func(w *world) { w.instances[i].offline = false },
	}}
}

// switchoverEvent counts as a fault, but excuses nothing.
var switchoverEvent = event{
	name: "a switchover of svc.b away from A is ordered", fault: true,
	possible: func(w *world) bool {
		_, serves := w.admitted(0, procedures[1])
		return serves && !w.switched
	},
	happen: func(w *world) {
		r := &w.routers[0]
		w.switched = true
		r.step(func() {
			r.machine.Switch(Switchover{Election: r.machine.ElectionOf(procedures[1], w.instances[0].session)})
		})
	},
}

func (s *scenario) events() []event {
	events := []event{tickEvent, switchoverEvent, {
		name:     "all links heal",
		possible: func(w *world) bool { return w.cut != [routers]bool{} },
		happen: func(w *world) {
			w.cut = [routers]bool{}
			w.connectRouters()
		},
	}, {
		name:     "the delayed packets go on",
		possible: func(w *world) bool { return w.delayed != 0 && w.isQuiet() },
		happen: func(w *world) {
			w.delayed = 0
			w.delayedTicks = 0
		},
	}}
	for i := range routers {
		events = append(events, routerEvents(i)...)
	}
	events = slices.Concat(events, instanceEvents(0), instanceEvents(1))
	return slices.DeleteFunc(events, func(e event) bool {
		return e.fault && s.only != nil && !slices.ContainsFunc(s.only, func(part string) bool { return strings.Contains(e.name, part) })
	})
}

// The choices that are not events.
const (
	chooseNext  = -1 // the next packet arrives, or an instance acts
	chooseDelay = -2 // the link of the next packet is delayed
)

// state is a world that the search has seen.
type state struct {
	parent int32
	choice int8
	// unfinished reports that the world is repaired and has not reached its goal. after is the state that follows when
	// only time passes, or 0.
	unfinished bool
	after      int32
}

type search struct {
	*scenario
	stage      *stage
	events     []event
	reflection *reflection
	states     []state
	seen       map[uint64]int32
}

func newSearch(s *scenario) *search {
	st := &stage{scenario: s, members: map[[3]int]*registry.Member{}}
	for i := range st.tables {
		st.tables[i] = registry.New()
		st.tables[i].Flaw = s.flaw
		if s.majority {
			st.tables[i].Quorum.Store(routers)
		}
	}
	return &search{scenario: s, stage: st, events: s.events(), reflection: newReflection(), seen: map[uint64]int32{}}
}

func (s *search) start() *world {
	w := newWorld(s.stage)
	if s.divided {
		switchoverEvent.happen(w)
		for range 3 {
			w.settle()
			w.tick()
		}
		w.settle()
	}
	w.bound = s.bound
	for i := range w.routers {
		if s.edit == noEdit {
			w.routers[i].version = 1
		}
	}
	return w
}

// choices returns what can happen next in a world that is loaded.
func (s *search) choices(w *world) (choices []int8) {
	quiet := w.isQuiet()
	if !quiet {
		choices = append(choices, chooseNext)
	}
	if !quiet && w.delayed == 0 && len(w.packets) > 0 {
		choices = append(choices, chooseDelay)
	}
	for i, e := range s.events {
		if (!e.fault || w.faults > 0) && e.possible(w) {
			choices = append(choices, int8(i))
		}
	}
	return choices
}

// apply makes a choice, and goes on until there is another one.
func (s *search) apply(w *world, choice int8) {
	if choice != chooseNext && !w.isQuiet() {
		w.deviations--
	}
	switch choice {
	case chooseNext:
		w.next()
	case chooseDelay:
		w.delayed = w.packets[0].from*routers + w.packets[0].to
		w.note("the packets from r%d to r%d are delayed", w.packets[0].from, w.packets[0].to)
	default:
		e := s.events[choice]
		if e.name != "" {
			w.note("%s", e.name)
		}
		if e.fault {
			w.faults--
			w.disturbed = w.disturbed || e.name != switchoverEvent.name
		}
		e.happen(w)
	}
	if w.deviations == 0 {
		w.settle()
	}
}

// run returns the trace of a violation, or "".
func (s *search) run() (trace string) {
	type open struct {
		id    int32
		world *world
	}
	s.states = []state{{}, {}} // 0 stands for none
	queue := []open{{1, s.start()}}
	if queue[0].world.failure != "" {
		return "before the first event: " + queue[0].world.failure
	}
	for len(queue) > 0 {
		from := queue[0]
		queue[0] = open{}
		queue = queue[1:]
		from.world.load()
		repaired := from.world.isRepaired()
		s.states[from.id].unfinished = repaired && from.world.isQuiet() && from.world.unfinished() != ""
		choices := s.choices(from.world)
		for i, choice := range choices {
			w := from.world
			if i < len(choices)-1 {
				w = s.reflection.copyOf(w)
			}
			if len(choices) > 1 {
				w.load()
			}
			s.apply(w, choice)
			if w.failure != "" {
				return s.traceOf(append(s.pathTo(from.id), choice), 0)
			}
			id, added := s.visit(w, from.id, choice)
			if added {
				queue = append(queue, open{id, w})
			}
			if repaired && i == 0 {
				s.states[from.id].after = id
			}
		}
	}
	return s.findStuck()
}

func (s *search) visit(w *world, parent int32, choice int8) (id int32, added bool) {
	hash := s.reflection.hashOf(w)
	id, known := s.seen[hash]
	if known {
		return id, false
	}
	id = int32(len(s.states))
	s.seen[hash] = id
	s.states = append(s.states, state{parent: parent, choice: choice})
	return id, true
}

// findStuck returns the trace of a repaired state that is unfinished and to which the mere passing of time returns, or "".
func (s *search) findStuck() string {
	walkedFrom := make([]int32, len(s.states))
	for first := range int32(len(s.states)) {
		id := first
		for id != 0 && walkedFrom[id] == 0 {
			walkedFrom[id] = first
			id = s.states[id].after
		}
		if id == 0 || walkedFrom[id] != first {
			continue
		}
		for cycle := s.states[id].after; ; cycle = s.states[cycle].after {
			if s.states[cycle].unfinished {
				return s.traceOf(s.pathTo(cycle), 3)
			}
			if cycle == id {
				break
			}
		}
	}
	return ""
}

func (s *search) pathTo(id int32) (choices []int8) {
	for ; s.states[id].parent != 0; id = s.states[id].parent {
		choices = append(choices, s.states[id].choice)
	}
	slices.Reverse(choices)
	return choices
}

// traceOf replays choices and some further ticks, and returns what happens as a transcript.
func (s *search) traceOf(choices []int8, ticks int) string {
	w := s.start()
	lines := []string{fmt.Sprintf("%v: A is active at r0 and B stands by at r1; the edit turns %q into %q",
		w.now.Sub(epoch), s.edit.versions[0], s.edit.versions[1])}
	if s.divided {
		lines = append(lines, "  svc.b has been switched over to B")
	}
	s.stage.trace = &lines
	for _, choice := range choices {
		s.apply(w, choice)
	}
	for range ticks {
		w.tick()
		w.settle()
	}
	if w.failure == "" {
		w.fail("this goes on for ever: %s", w.unfinished())
	}
	return strings.Join(lines, "\n")
}

// bound limits a search. A window of 0 is unlimited.
type bound struct{ faults, deviations, window int }

// combine returns the scenarios of a bound for some edits, or for all.
func combine(b bound, policies []bool, names ...string) (scenarios []*scenario) {
	for _, e := range edits {
		for _, majority := range policies {
			if len(names) == 0 || slices.Contains(names, e.name) {
				scenarios = append(scenarios, &scenario{edit: e, majority: majority, bound: b})
			}
		}
	}
	return scenarios
}

// divide sets scenario.divided.
func divide(scenarios []*scenario) []*scenario {
	for _, s := range scenarios {
		s.divided = true
	}
	return scenarios
}

var (
	majorityOnly = []bool{true}
	bothPolicies = []bool{true, false}
)

func TestSearch(t *testing.T) {
	scenarios := slices.Concat(
		combine(bound{}, bothPolicies),
		combine(bound{faults: 1, window: 1}, majorityOnly, "move"),
		combine(bound{deviations: 1}, majorityOnly, "merge"),
		[]*scenario{{edit: editNamed("create"), bound: bound{faults: 1}, only: []string{"switchover"}}},
		divide(combine(bound{faults: 1, window: 1}, majorityOnly, "merge")),
	)
	if *searchLarge {
		scenarios = slices.Concat(
			combine(bound{faults: 2, window: 1}, majorityOnly, "move"),
			combine(bound{faults: 1}, bothPolicies),
			combine(bound{faults: 1, deviations: 1, window: 1}, majorityOnly, "merge"),
			combine(bound{deviations: 1}, bothPolicies),
			divide(combine(bound{faults: 1}, bothPolicies, "merge")),
			divide(combine(bound{faults: 2, window: 1}, majorityOnly, "merge")),
		)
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

func TestSearchFindsFlaws(t *testing.T) {
	if !flaw.BlindVote.Is(flaw.BlindVote) {
		t.Skip("needs -tags flaws")
	}
	for name, s := range map[string]*scenario{
		"a lease request stays when its procedure moves":  {flaw: flaw.RequestStays, edit: editNamed("move"), bound: bound{faults: 1}, only: []string{"switchover"}},
		"a merge does not wait for open calls":            {flaw: flaw.RegroupAtOnce, edit: editNamed("merge")},
		"only tenures of one election exclude each other": {flaw: flaw.NoOverlap, edit: editNamed("rename")},
		"a router votes for a rival":                      {flaw: flaw.BlindVote, edit: noEdit, bound: bound{faults: 2}, only: []string{"r0 and r1", "r1 crashes"}},
		"a claim does not wait for a lease":               {flaw: flaw.IgnoredLease, edit: noEdit, bound: bound{faults: 1}, only: []string{"A loses"}},
		"a voter does not forward leases":                 {flaw: flaw.NoLeaseForwarding, edit: noEdit, bound: bound{faults: 2}, only: []string{"r0 and r1", "r0 crashes"}},
		"a lease is granted without a majority":           {flaw: flaw.UnconfirmedLease, edit: editNamed("rename"), bound: bound{faults: 1, deviations: 1, window: 2}, only: []string{"r0 crashes"}},
		"a holder needs no majority":                      {flaw: flaw.EndlessTerm, edit: noEdit, bound: bound{faults: 1}, only: []string{"r0 is isolated"}},
		"a claim keeps an old term":                       {flaw: flaw.OldTerm, edit: editNamed("join"), bound: bound{faults: 2, window: 2}, only: []string{"r0 and r1", "r0 crashes"}},
		"a restarted router assumes that it knows all leases": {
			flaw: flaw.ForgottenLease, edit: noEdit, bound: bound{faults: 3}, only: []string{"r0 and r1", "r0 is isolated", "r2 crashes"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s.majority = true
			search := newSearch(s)
			trace := search.run()
			if trace == "" {
				t.Fatalf("%s: not found in %d states", name, len(search.seen))
			}
			t.Logf("%s: found after %d states:\n%s", name, len(search.seen), trace)
		})
	}
}
