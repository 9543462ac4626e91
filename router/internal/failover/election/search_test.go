package election

import (
	"fmt"
	"slices"
	"strings"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// The search runs the real machines of two to four routers through the events of a scenario, and checks P8 and Check
// after each step. The events are ticks, faults, their repairs, and the arrival of one edit at each router. They are tried
// in every order, whenever no packet is in flight. Packets arrive in the order in which they were sent, except for a
// deviation: it lets an event happen between two packets, or delays all packets on one link in one direction, for any number
// of steps and at most one tick. A window bounds the depth: the faults, the deviations and the whole edit then fall into that
// many consecutive units of time. Repairs can come at any later time.
//
// States that differ only in the absolute time count once. The search is breadth-first, so the trace of a violation has
// the fewest events. At the end it checks that each repaired state leads to one instance that serves and runs the job.

// event is an action that the search can choose.
type event struct {
	name  string
	fault bool
	// harmless is true for a fault after which the checks still forbid a lost lease, and a new term beside open calls.
	harmless bool
	possible func(w *clusterState) bool
	happen   func(w *clusterState)
}

var tickEvent = event{
	name: "tick",
	possible: func(w *clusterState) bool {
		lacksEdit := func(r router) bool { return r.version == 0 }
		if slices.ContainsFunc(w.scenarioRouters(), func(r router) bool { return r.slowTicks > 0 }) {
			return false
		}
		return w.isQuiet() && w.delayedTicks == 0 && (w.window != 1 || !slices.ContainsFunc(w.scenarioRouters(), lacksEdit))
	},
	happen: func(w *clusterState) {
		if w.window == 1 {
			w.faults = 0
			w.deviations = 0
		}
		w.window = max(w.window-1, 0)
		w.tick()
	},
}

// routerEvents returns the events of one router.
func routerEvents(i int) []event {
	runs := func(w *clusterState) bool { return w.routers[i].machine != nil }
	return []event{{
		name:     fmt.Sprintf("the edit reaches r%d", i),
		possible: func(w *clusterState) bool { return w.routers[i].version == 0 },
		happen: func(w *clusterState) {
			w.routers[i].version = 1
			if runs(w) {
				w.routers[i].step(w.routers[i].declare)
			}
		},
	}, {
		name: fmt.Sprintf("r%d crashes", i), fault: true, possible: runs,
		happen: func(w *clusterState) { w.crash(i) },
	}, {
		name:     fmt.Sprintf("r%d starts again", i),
		possible: func(w *clusterState) bool { return !runs(w) },
		happen: func(w *clusterState) {
			w.routers[i].start()
			w.connectRouters()
		},
	}, {
		name: fmt.Sprintf("r%d is isolated, and notices that late", i), fault: true,
		possible: func(w *clusterState) bool { return runs(w) && w.canCutOff(i) },
		happen:   func(w *clusterState) { w.cutOff(i) },
	}}
}

// starvationEvents returns the events of a router that is short of CPU for at most one tick, which is too short for a lease to expire.
func starvationEvents(i int) []event {
	return []event{{
		name: fmt.Sprintf("r%d becomes slow", i), fault: true, harmless: true,
		possible: func(w *clusterState) bool { return !w.routers[i].slow },
		happen:   func(w *clusterState) { w.setSlow(i, true) },
	}, {
		name:     fmt.Sprintf("r%d catches up", i),
		possible: func(w *clusterState) bool { return w.routers[i].slow },
		happen:   func(w *clusterState) { w.setSlow(i, false) },
	}}
}

func linkEvent(i, j int) event {
	return event{
		name: fmt.Sprintf("the link between r%d and r%d is cut", i, j), fault: true,
		possible: func(w *clusterState) bool { return !w.cut[i][j] },
		happen:   func(w *clusterState) { w.cutLink(i, j, false) },
	}
}

// splitInHalvesEvent splits four routers into two halves, each with one instance.
var splitInHalvesEvent = event{
	name: "r0 and r2 are cut off from the other half, and notice that late", fault: true,
	possible: func(w *clusterState) bool { return w.canCutOff(0, 2) },
	happen:   func(w *clusterState) { w.cutOff(0, 2) },
}

func instanceEvents(i int) []event {
	name := string(rune('A' + i))
	return []event{{
		name: name + " loses its connection", fault: true,
		possible: func(w *clusterState) bool { return w.instances[i].session != 0 },
		happen:   func(w *clusterState) { w.disconnect(i) },
	}, {
		name:     name + " can connect again",
		possible: func(w *clusterState) bool { return w.instances[i].offline },
		happen:   func(w *clusterState) { w.instances[i].offline = false },
	}}
}

var switchoverEvent = event{
	name: "a switchover of svc.b away from A is ordered", fault: true, harmless: true,
	possible: func(w *clusterState) bool {
		_, serves := w.wouldGetCall(0, procedures[1])
		return serves && !w.switched
	},
	happen: func(w *clusterState) {
		r := &w.routers[0]
		w.switched = true
		r.step(func() {
			r.machine.Switch(Switchover{Election: r.machine.ElectionOf(procedures[1], w.instances[0].session)})
		})
	},
}

func (s *scenario) events() []event {
	events := []event{tickEvent, switchoverEvent, failingLoadsEvent, {
		name:     "all links heal",
		possible: func(w *clusterState) bool { return w.cut != [maxRouters][maxRouters]bool{} },
		happen: func(w *clusterState) {
			w.cut = [maxRouters][maxRouters]bool{}
			w.connectRouters()
		},
	}, {
		name:     "the delayed packets go on",
		possible: func(w *clusterState) bool { return w.delayed != 0 && w.isQuiet() },
		happen: func(w *clusterState) {
			w.delayed = 0
			w.delayedTicks = 0
		},
	}}
	for i := range s.size() {
		events = append(events, routerEvents(i)...)
		if s.hasSlowRouters {
			events = append(events, starvationEvents(i)...)
		}
		for j := range i {
			events = append(events, linkEvent(j, i))
		}
	}
	if s.size() == maxRouters {
		events = append(events, splitInHalvesEvent)
	}
	return slices.Concat(events, instanceEvents(0), instanceEvents(1))
}

// allows reports whether the search may choose an event.
func (s *scenario) allows(e event) bool {
	return !e.fault || s.allowedFaults == nil || slices.ContainsFunc(s.allowedFaults, func(part string) bool { return strings.Contains(e.name, part) })
}

// These choices of the search are negative, because all other choices are indexes into search.events.
const (
	chooseNext  = -1 // the next packet arrives, or an instance acts
	chooseDelay = -2 // the link of the next packet is delayed
)

// state is a node of the search graph. It records how the search first reached a clusterState.
type state struct {
	parent int32
	choice int8
	// unfinished is true if all faults are repaired but the cluster has not recovered yet. after is the state that follows if only
	// time passes, or 0.
	unfinished bool
	after      int32
}

type search struct {
	*scenario
	shared     *sharedTables
	events     []event
	reflection *reflection
	states     []state
	seen       map[uint64]int32
}

func newSearch(s *scenario) *search {
	st := &sharedTables{scenario: s, members: map[[3]int]*registry.Member{}}
	for i := range st.tables {
		st.tables[i] = registry.New()
		if s.majority {
			st.tables[i].Quorum.Store(int64(s.size()))
		}
	}
	return &search{scenario: s, shared: st, events: s.events(), reflection: newReflection(), seen: map[uint64]int32{}}
}

// start returns the initial state of the search. trace may be nil.
func (s *search) start(trace *[]string) *clusterState {
	w := newClusterState(s.shared)
	s.shared.trace = trace
	w.addTraceLine("%v: A is at r0 and B at r1; the edit turns %q into %q", w.now.Sub(epoch), s.edit.versions[0], s.edit.versions[1])
	if s.edit.versions[0] == s.edit.versions[1] {
		for i := range w.scenarioRouters() {
			w.routers[i].version = 1
		}
	}
	for _, name := range s.initialEvents {
		at := slices.IndexFunc(s.events, func(e event) bool { return strings.Contains(e.name, name) })
		s.apply(w, int8(at))
	}
	w.bound = s.bound
	return w
}

// choices returns the possible next steps from w, which must be loaded.
func (s *search) choices(w *clusterState) (choices []int8) {
	quiet := w.isQuiet()
	if !quiet {
		choices = append(choices, chooseNext)
	}
	if !quiet && w.delayed == 0 && len(w.packets) > 0 {
		choices = append(choices, chooseDelay)
	}
	for i, e := range s.events {
		if (!e.fault || w.faults > 0) && s.allows(e) && e.possible(w) {
			choices = append(choices, int8(i))
		}
	}
	return choices
}

// apply executes a choice, and continues until the next choice is needed.
func (s *search) apply(w *clusterState, choice int8) {
	if choice != chooseNext && !w.isQuiet() {
		w.deviations--
	}
	switch choice {
	case chooseNext:
		w.takeNextStep()
	case chooseDelay:
		w.delayed = w.packets[0].link()
		w.addTraceLine("the packets from r%d to r%d are delayed", w.packets[0].from, w.packets[0].to)
	default:
		e := s.events[choice]
		if e.name != tickEvent.name {
			w.addTraceLine("%s", e.name)
		}
		if e.fault {
			w.faults--
			w.disturbed = w.disturbed || !e.harmless
		}
		e.happen(w)
	}
	if w.deviations == 0 {
		w.settle()
	}
}

// run explores all states, and returns the trace of the first violation, or "".
func (s *search) run() (trace string) {
	type open struct {
		id      int32
		cluster *clusterState
	}
	s.states = []state{{}, {}} // state 0 is unused, and means none
	queue := []open{{1, s.start(nil)}}
	if queue[0].cluster.failure != "" {
		return s.traceOf(nil, 0)
	}
	for len(queue) > 0 {
		from := queue[0]
		queue[0] = open{}
		queue = queue[1:]
		from.cluster.load()
		repaired := from.cluster.isRepaired()
		s.states[from.id].unfinished = repaired && from.cluster.isQuiet() && from.cluster.describeUnrecovered() != ""
		choices := s.choices(from.cluster)
		for i, choice := range choices {
			w := from.cluster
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
	return s.findLivelock()
}

func (s *search) visit(w *clusterState, parent int32, choice int8) (id int32, added bool) {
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

// findLivelock looks for a livelock: a repaired but unfinished state that recurs when only time passes. It returns the trace, or "".
func (s *search) findLivelock() string {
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
	var lines []string
	w := s.start(&lines)
	for _, choice := range choices {
		s.apply(w, choice)
	}
	for range ticks {
		w.tick()
		w.settle()
	}
	if w.failure == "" {
		w.fail("the cluster never recovers: %s", w.describeUnrecovered())
	}
	return strings.Join(lines, "\n")
}
