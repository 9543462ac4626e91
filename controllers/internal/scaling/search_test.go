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
	// judge describes a violation in the given routers, or returns "".
	judge func(routers) string

	// steps caches the results of Next for each view, without the field Wait.
	steps map[view][]Step
}

// view is the part of a state that determines what the operator can observe.
type view struct {
	size, count            uint8
	pods, running, current routerSet
}

// run returns the number of visited states, and the shortest path to a state that judge rejects, or "" if there is none.
func (s *search) run() (states int, way string) {
	s.steps = map[view][]Step{}
	before := map[world]world{{}: {}}
	judged := map[routers]bool{}
	for queue := []world{{}}; len(queue) > 0; queue = queue[1:] {
		w := queue[0]
		if !judged[w.routers] {
			judged[w.routers] = true
			verdict := s.judge(w.routers)
			if verdict != "" {
				return len(before), wayTo(w, before) + verdict
			}
		}
		visit := func(next world) {
			_, seen := before[next]
			if !seen {
				before[next] = w
				queue = append(queue, next)
			}
		}
		s.afterOperator(w, visit)
		s.afterKubernetes(w, visit)
	}
	return len(before), ""
}

func wayTo(w world, before map[world]world) (way string) {
	for ; w != (world{}); w = before[w] {
		way = w.String() + "\n" + way
	}
	return way
}

// afterOperator visits each state to which one scaling step can lead. A snapshot with the previous router count may still
// reach the routers that have not read it.
func (s *search) afterOperator(w world, visit func(world)) {
	lacking := w.where(func(_, count int) bool { return count != int(w.count) })
	for _, step := range s.stepsFrom(s.viewOf(w)) {
		next := w
		next.size = uint8(step.Size)
		next.count = uint8(step.Count)
		visit(next)
		if next.count != w.count && lacking != 0 {
			next.late = w.count
			next.lateFor = lacking
			visit(next)
		}
	}
}

// viewOf returns what the operator can observe of w. A router without a snapshot counts as up to date, because it may have
// reported the latest router count before it restarted.
func (s *search) viewOf(w world) view {
	current := w.where(func(_, count int) bool { return count == int(w.count) || count == 0 })
	if !s.withoutSerial {
		current &^= w.lateFor
	}
	return view{size: w.size, count: w.count, pods: w.pods, running: w.running, current: current}
}

// troubles lists the ways in which a router that does not serve can appear to the operator.
var troubles = []func(*Pod){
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
		for _, trouble := range troubles {
			state.Pods = v.observe(serving, trouble)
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

func (v view) observe(serving routerSet, trouble func(*Pod)) (pods []Pod) {
	for number := range v.pods.numbers() {
		runs := v.running.has(number)
		p := Pod{Ordinal: number, Scheduled: true, Runs: runs, Joined: runs, Serves: serving.has(number), HasLatestClusterSize: v.current.has(number)}
		if !p.Serves {
			trouble(&p)
		}
		pods = append(pods, p)
	}
	return pods
}

// afterKubernetes visits each state that results when one pod is created, is removed, or reads a snapshot.
func (s *search) afterKubernetes(w world, visit func(world)) {
	for number := range s.most {
		if !w.pods.has(number) {
			if number < int(w.size) || s.foreignPods && w.count != 0 {
				next := w
				next.pods |= only(number)
				visit(next)
			}
			continue
		}
		visit(w.without(number))
		visit(w.reading(number, w.count))
		if w.lateFor.has(number) {
			visit(w.reading(number, w.late))
		}
		if !s.allHaveDocuments {
			visit(w.reading(number, 0))
		}
	}
}

func under(decides rule) func(routers) string {
	return func(r routers) string { return r.twoMajorities(decides) }
}

// No reachable state has two majorities. In a cluster mixed with release 0.9.0, two majorities are tolerated only if a router
// has no snapshot and a cluster of 0.9.0 alone would have them too.
func TestSearchFindsNoSecondMajority(t *testing.T) {
	judge := func(r routers) string {
		alone := r.twoMajorities(currentRule)
		if alone != "" {
			return alone
		}
		lacksDocuments := r.where(func(_, count int) bool { return count == 0 }) != 0
		mixed := r.twoMajorities(mixedRule)
		if mixed == "" || lacksDocuments && r.twoMajorities(releasedRule) != "" {
			return ""
		}
		return "beside 0.9.0, " + mixed
	}
	s := search{most: *searchRouters, judge: judge}
	if testing.Short() {
		s.most = 4
	}
	if s.most > mostRouters {
		t.Fatalf("-search.routers is %d, and the limit is %d", s.most, mostRouters)
	}
	states, way := s.run()
	t.Logf("%d states with up to %d routers", states, s.most)
	if way != "" {
		t.Error("\n" + way)
	}
}

func TestSearchNoticesMissingMechanisms(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	for name, s := range map[string]search{
		"the operator ignores left-over pods": {allHaveDocuments: true, overlooksLeftOver: true, judge: under(currentRule)},
		"a router without a snapshot votes":   {judge: under(sideRule(0))},
		"the router count has no serial":      {allHaveDocuments: true, withoutSerial: true, judge: under(currentRule)},
		"another controller adds pods":        {allHaveDocuments: true, foreignPods: true, judge: under(currentRule)},
	} {
		t.Run(name, func(t *testing.T) {
			s.most = 5
			states, way := s.run()
			if way == "" {
				t.Fatalf("the search found no violation in %d states, want one", states)
			}
			t.Log("\n" + way)
		})
	}
}
