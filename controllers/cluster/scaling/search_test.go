package scaling

import (
	"flag"
	"slices"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

var searchRouters = flag.Int("search.routers", 5, "the largest cluster of the search, at most 7; with -short it is 4")

// search visits every state that [Next] can lead to, under any order of these events: spec.replicas is edited; a pod is created
// or terminates; a router starts, restarts with or without documents, reads the current snapshot, or reads an outdated one. It
// checks each state under every network partition.
type search struct {
	// most is the largest value of spec.replicas.
	most int
	// allHaveDocuments excludes states in which a router has started without a snapshot.
	allHaveDocuments bool
	// foreignPods allows pods to be added by something other than the operator.
	foreignPods bool
	// overlooksLeftOver makes the operator ignore pods left over from a larger size. withoutSerial makes it unable to tell
	// two snapshots with the same router count apart. The search must find a violation for each.
	overlooksLeftOver, withoutSerial bool
	// check describes a violation in the given routers, or returns "".
	check func(routers) string

	// steps caches the results of Next for each view, without the field Wait.
	steps map[view][]Step
}

// view is the part of a state that determines what the operator can observe.
type view struct {
	size, count            uint8
	pods, running, current routerSet
}

// run returns the number of visited states, and the shortest path to a state that s.check rejects, or "" if there is none.
func (s *search) run() (states int, path string) {
	s.steps = map[view][]Step{}
	before := map[searchState]searchState{{}: {}}
	checked := map[routers]bool{}
	for queue := []searchState{{}}; len(queue) > 0; queue = queue[1:] {
		state := queue[0]
		if !checked[state.routers] {
			checked[state.routers] = true
			violation := s.check(state.routers)
			if violation != "" {
				return len(before), pathTo(state, before) + violation
			}
		}
		visit := func(next searchState) {
			_, seen := before[next]
			if !seen {
				before[next] = state
				queue = append(queue, next)
			}
		}
		s.afterOperator(state, visit)
		s.afterKubernetes(state, visit)
	}
	return len(before), ""
}

func pathTo(state searchState, before map[searchState]searchState) (path string) {
	for ; state != (searchState{}); state = before[state] {
		path = state.String() + "\n" + path
	}
	return path
}

// afterOperator visits each state to which one scaling step can lead. A snapshot with the previous router count may still
// reach the routers that have not read it.
func (s *search) afterOperator(state searchState, visit func(searchState)) {
	lacking := state.where(func(_, count int) bool { return count != int(state.count) })
	for _, step := range s.stepsFrom(s.viewOf(state)) {
		next := state
		next.size = uint8(step.Size)
		next.count = uint8(step.Count)
		visit(next)
		if next.count != state.count && lacking != 0 {
			next.late = state.count
			next.lateFor = lacking
			visit(next)
		}
	}
}

// viewOf returns what the operator can observe of state. A router without a snapshot counts as up to date, because it may have
// reported the latest router count before it restarted.
func (s *search) viewOf(state searchState) view {
	current := state.where(func(_, count int) bool { return count == int(state.count) || count == 0 })
	if !s.withoutSerial {
		current &^= state.lateFor
	}
	return view{size: state.size, count: state.count, pods: state.pods, running: state.running, current: current}
}

// failureModes lists the ways in which a router that does not serve can appear to the operator.
var failureModes = []func(*Pod){
	func(*Pod) {}, // the router is in a minority
	func(p *Pod) { p.Stopping = true },
	func(p *Pod) {
		p.Joined = false
		p.Lost = true
	},
	func(p *Pod) { *p = Pod{Ordinal: p.Ordinal, Scheduled: true} }, // the kubelet has not reported the router's start
}

// stepsFrom returns every result of Next, for each spec.replicas and each set of routers that appear not to serve.
func (s *search) stepsFrom(v view) []Step {
	steps, known := s.steps[v]
	if known {
		return steps
	}
	state := State{Size: int(v.size), Count: int(v.count), NewestRouterHasVoted: true, ignoreLeftOver: s.overlooksLeftOver}
	for serving := range v.running.subsets() {
		for _, failureMode := range failureModes {
			state.Pods = v.observe(serving, failureMode)
			for state.Desired = range s.most + 1 {
				next := Next(state)
				step := Step{Size: next.Size, Count: next.Count}
				if !slices.Contains(steps, step) {
					steps = append(steps, step)
				}
			}
		}
	}
	s.steps[v] = steps
	return steps
}

func (v view) observe(serving routerSet, failureMode func(*Pod)) (pods []Pod) {
	for number := range v.pods.numbers() {
		runs := v.running.has(number)
		p := Pod{Ordinal: number, Scheduled: true, Runs: runs, Joined: runs, Serves: serving.has(number), HasLatestClusterSize: v.current.has(number)}
		if !p.Serves {
			failureMode(&p)
		}
		pods = append(pods, p)
	}
	return pods
}

// afterKubernetes visits each state that results when one pod is created, is removed, or reads a snapshot.
func (s *search) afterKubernetes(state searchState, visit func(searchState)) {
	for number := range s.most {
		if !state.pods.has(number) {
			if number < int(state.size) || s.foreignPods && state.count != 0 {
				next := state
				next.pods |= only(number)
				visit(next)
			}
			continue
		}
		visit(state.without(number))
		visit(state.reading(number, state.count))
		if state.lateFor.has(number) {
			visit(state.reading(number, state.late))
		}
		if !s.allHaveDocuments {
			visit(state.reading(number, 0))
		}
	}
}

func checkWithRule(decides rule) func(routers) string {
	return func(r routers) string { return r.twoMajorities(decides) }
}

// No reachable state has two majorities.
func TestSearchFindsNoSecondMajority(t *testing.T) {
	s := search{most: *searchRouters, check: checkWithRule(currentRule)}
	if testing.Short() {
		s.most = 4
	}
	if s.most > mostRouters {
		t.Fatalf("-search.routers is %d, and the limit is %d", s.most, mostRouters)
	}
	states, path := s.run()
	t.Logf("%d states with up to %d routers", states, s.most)
	if path != "" {
		t.Error("\n" + path)
	}
}

func TestSearchNoticesMissingMechanisms(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	for name, s := range map[string]search{
		"the operator ignores left-over pods": {allHaveDocuments: true, overlooksLeftOver: true, check: checkWithRule(currentRule)},
		"a router without a snapshot votes":   {check: checkWithRule(sideRule(0))},
		"the router count has no serial":      {allHaveDocuments: true, withoutSerial: true, check: checkWithRule(currentRule)},
		"another controller adds pods":        {allHaveDocuments: true, foreignPods: true, check: checkWithRule(currentRule)},
	} {
		t.Run(name, func(t *testing.T) {
			s.most = 5
			states, path := s.run()
			if path == "" {
				t.Fatalf("the search found no violation in %d states, want one", states)
			}
			t.Log("\n" + path)
		})
	}
}
