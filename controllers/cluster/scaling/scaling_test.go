package scaling

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/rules/majority"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// router is the state of one router pod in the simulated StatefulSet.
type router struct {
	runs, stopping bool
	// lost is true if the router reads no new snapshot and does not stop. Other routers may still reach it.
	lost bool
	// count is the router count in the snapshot that this router has read.
	count int
}

// model simulates a StatefulSet whose pods start, stop and read the snapshot in any order.
type model struct {
	desired, size, count int
	// room is the number of routers that can run. broken is the ordinal of a router that never starts.
	room, broken int
	routers      map[int]*router
	steps        []string
	// forgetful is true if the operator does not know which router count the lost routers have read, as after its restart.
	forgetful bool
}

func newModel(size int) *model {
	m := &model{desired: size, size: size, count: size, room: 64, broken: -1, routers: map[int]*router{}}
	for number := range size {
		m.routers[number] = &router{runs: true, count: size}
	}
	return m
}

// running returns the sorted ordinals of the running routers.
func (m *model) running() []int {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(m.routers)), func(number int) bool { return !m.routers[number].runs })
}

// reachable returns the ordinals of the running routers that are not lost.
func (m *model) reachable() []int {
	return slices.DeleteFunc(m.running(), func(number int) bool { return m.routers[number].lost })
}

// decides reports whether the router with the ordinal number considers the given routers a majority.
func (m *model) decides(number int, routers []int) bool {
	side := majority.NewSupporters(int64(m.routers[number].count))
	for _, other := range routers {
		side.Add(majority.Voter{MinSize: int64(other + 1), Size: int64(m.routers[other].count)})
	}
	return side.IsMajority()
}

func (m *model) operate() WaitReason {
	state := State{Desired: m.desired, Size: m.size, Count: m.count, ClusterSizePropagating: true, NewestRouterHasVoted: true}
	for _, number := range slices.Sorted(maps.Keys(m.routers)) {
		r := m.routers[number]
		state.Pods = append(state.Pods, Pod{
			Name: fmt.Sprint(number), Ordinal: number, Runs: r.runs, Joined: r.runs && !r.lost, Stopping: r.stopping, Lost: r.lost,
			Serves:               r.runs && !r.stopping && !r.lost && m.decides(number, m.reachable()),
			HasLatestClusterSize: r.runs && r.count == m.count && (!r.lost || !m.forgetful),
		})
	}
	step := Next(state)
	if step.Size != m.size || step.Count != m.count {
		m.steps = append(m.steps, fmt.Sprintf("%d/%d", step.Size, step.Count))
	}
	m.size = step.Size
	m.count = step.Count
	return step.Wait
}

// advance moves one pod to its next state: it is created, starts, reads the snapshot, stops or is removed.
func (m *model) advance(number int) {
	switch r := m.routers[number]; {
	case r == nil && number < m.size:
		m.routers[number] = &router{}
	case r == nil || r.lost:
	case r.stopping:
		delete(m.routers, number)
	case number >= m.size:
		r.stopping = true
	case r.runs || len(m.running()) < m.room && number != m.broken:
		r.runs = true
		r.count = m.count
	}
}

func (m *model) settle() (wait WaitReason) {
	for range 100 {
		wait = m.operate()
		for number := range 10 {
			m.advance(number)
		}
	}
	return wait
}

// minority describes a reachable router that has no majority, or returns "".
func (m *model) minority() string {
	reachable := m.reachable()
	for _, number := range reachable {
		if !m.routers[number].stopping && !m.decides(number, reachable) {
			return fmt.Sprintf("router %d has no majority among %v", number, reachable)
		}
	}
	return ""
}

// twoMajorities returns a split that would leave two majorities, or "".
func (m *model) twoMajorities() string {
	running := m.running()
	for split := 1; split < 1<<(len(running)-1); split++ {
		var sides [2][]int
		for i, number := range running {
			sides[split>>i&1] = append(sides[split>>i&1], number)
		}
		isMajority := func(side []int) bool {
			return slices.ContainsFunc(side, func(number int) bool { return m.decides(number, side) })
		}
		if isMajority(sides[0]) && isMajority(sides[1]) {
			return fmt.Sprintf("%v are two majorities", sides)
		}
	}
	return ""
}

func lose(numbers ...int) func(*model) {
	return func(m *model) {
		for _, number := range numbers {
			m.routers[number].lost = true
		}
	}
}

func TestSteps(t *testing.T) {
	for _, test := range []struct {
		name     string
		from, to int
		change   func(*model)
		// want lists each step as SIZE/COUNT: the StatefulSet's replicas, and the router count in the snapshot.
		want string
		wait WaitReason
	}{
		{name: "a new cluster", from: 0, to: 5, want: "5/5"},
		{name: "from one to three", from: 1, to: 3, want: "2/1 2/2 3/2 3/3"},
		{name: "from three to one", from: 3, to: 1, want: "2/3 2/2 2/1 1/1"},
		{name: "from one to five", from: 1, to: 5, want: "2/1 2/2 3/2 3/3 4/3 4/4 5/4 5/5"},
		{name: "from five to one", from: 5, to: 1, want: "4/5 4/4 3/4 3/3 2/3 2/2 2/1 1/1"},
		{name: "from three to zero", from: 3, to: 0, want: "0/3 0/0"},
		{name: "no room for a new pod", from: 3, to: 6, change: func(m *model) { m.room = 3 }, want: "4/3", wait: WaitForJoin},
		{name: "pods that never ran", from: 6, to: 3, want: "3/6 3/3", change: func(m *model) {
			for number := 3; number < 6; number++ {
				m.routers[number].runs = false
			}
		}},
		{name: "the router that would remain is down", from: 3, to: 1, wait: WaitForMajority, change: func(m *model) {
			m.broken = 0
			m.routers[0].runs = false
		}},
		{name: "growing with a lost router", from: 3, to: 6, change: lose(1), want: "4/3 4/4 5/4 5/5 6/5 6/6"},
		{name: "half of the routers are lost and have the latest count", from: 4, to: 5, change: lose(0, 1), want: "5/4 5/5"},
		{name: "half of the routers are lost and may have an old count", from: 4, to: 5, wait: WaitForOutdatedRouters, change: func(m *model) {
			lose(0, 1)(m)
			m.forgetful = true
		}},
		{name: "the lost routers are a majority", from: 3, to: 7, change: lose(0, 1), want: "4/3 4/4", wait: WaitForOutdatedRouters},
		{name: "the new router is lost", from: 4, to: 5, want: "4/4 5/4 5/5", change: func(m *model) {
			lose(3)(m)
			m.count = 3
		}},
		{name: "the new router and another are lost", from: 4, to: 5, wait: NewestRouterLost, change: func(m *model) {
			lose(2, 3)(m)
			m.count = 3
		}},
		{name: "from the policy Available", from: 3, to: 4, change: func(m *model) { m.count = 0 }, want: "3/3 4/3 4/4"},
	} {
		m := newModel(test.from)
		m.desired = test.to
		if test.change != nil {
			test.change(m)
		}
		wait := m.settle()
		if got := strings.Join(m.steps, " "); got != test.want || wait != test.wait {
			t.Errorf("%s: steps %q and wait %d, want %q and %d", test.name, got, wait, test.want, test.wait)
		}
	}
}

// There is exactly one majority at every moment, although spec.replicas changes at random times and new pods may lack room.
func TestOneMajorityAtEachMoment(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	for seed := range uint64(200) {
		rng := rand.New(rand.NewPCG(seed, 0))
		m := newModel(1 + rng.IntN(6))
		m.room = m.size + rng.IntN(4)
		for range 600 {
			switch n := rng.IntN(100); {
			case n == 0:
				m.desired = 1 + rng.IntN(7)
			case n < 25:
				m.operate()
			default:
				m.advance(rng.IntN(8))
			}
			if violation := m.minority() + m.twoMajorities(); violation != "" {
				t.Fatalf("seed %d, after %v: %s", seed, m.steps, violation)
			}
		}
		wait := m.settle()
		if len(m.running()) != min(m.desired, m.room) || (wait == Done) != (m.desired <= m.room) {
			t.Fatalf("seed %d: the routers %v run, although %d are desired and %d have room; the wait reason is %d", seed, m.running(), m.desired, m.room, wait)
		}
	}
}

// There are never two majorities, even if routers are lost and return while spec.replicas changes.
func TestOneMajorityWithLostRouters(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	for seed := range uint64(200) {
		rng := rand.New(rand.NewPCG(seed, 1))
		m := newModel(1 + rng.IntN(5))
		m.forgetful = seed%2 == 0
		for range 600 {
			switch n := rng.IntN(100); {
			case n == 0:
				m.desired = 1 + rng.IntN(7)
			case n == 1:
				if r := m.routers[rng.IntN(7)]; r != nil && r.runs {
					r.lost = !r.lost
				}
			case n < 25:
				m.operate()
			default:
				m.advance(rng.IntN(8))
			}
			if violation := m.twoMajorities(); violation != "" {
				t.Fatalf("seed %d, after %v: %s", seed, m.steps, violation)
			}
		}
	}
}

// The router count grows from one to two only after the new router has voted, because a majority of two needs its vote.
func TestNeededRouterCountsWhenItVotes(t *testing.T) {
	state := State{Desired: 2, Size: 2, Count: 1}
	for number := range 2 {
		state.Pods = append(state.Pods, Pod{Ordinal: number, Runs: true, Serves: true, Joined: true, HasLatestClusterSize: true})
	}
	if step := Next(state); step.Count != 1 {
		t.Errorf("before the new router votes, the step is %+v, want Count 1", step)
	}
	state.NewestRouterHasVoted = true
	if step := Next(state); step.Count != 2 {
		t.Errorf("when the new router votes, the step is %+v, want Count 2", step)
	}
}

// Scaling waits for routers that may have an old router count. Routers 0 and 1 are cut off while router 1 restarts,
// so they may still consider themselves a majority of three routers.
func TestRouterThatWasLastSeenWaitingMayLackTheCount(t *testing.T) {
	state := State{Desired: 5, Size: 4, Count: 4, Pods: []Pod{
		{Ordinal: 0, Scheduled: true, Runs: true, Lost: true},
		{Ordinal: 1, Scheduled: true},
		{Ordinal: 2, Scheduled: true, Runs: true, Joined: true, HasLatestClusterSize: true},
		{Ordinal: 3, Scheduled: true, Runs: true, Joined: true, HasLatestClusterSize: true},
	}}
	if step := Next(state); step.Size != 4 || step.Wait != WaitForOutdatedRouters {
		t.Errorf("the step is %+v, want Size 4 and WaitForOutdatedRouters", step)
	}
}

// After scaling to zero and back, the reachable routers have a majority, although the pods on two lost nodes never terminate.
func TestScalingToZeroAndBackWithTwoLostRouters(t *testing.T) {
	for _, lost := range [][]int{{3, 4}, {2, 4}, {0, 1}} {
		m := newModel(5)
		lose(lost...)(m)
		for _, m.desired = range []int{0, 5} {
			m.settle()
		}
		if len(m.reachable()) != 3 || m.minority() != "" {
			t.Errorf("with %v lost, %v run after the steps %v, want three routers with a majority. %s", lost, m.reachable(), m.steps, m.minority())
		}
	}
}

// Three routers are scaled to zero and back while one old router is still stopping. The router count must include that old
// router before a second new router starts.
func TestPodThatStillStopsIsCountedBeforeASecondOneStarts(t *testing.T) {
	stopping := Pod{Ordinal: 2, Scheduled: true, Runs: true, Stopping: true, HasLatestClusterSize: true}
	state := State{Size: 3, Count: 3, NewestRouterHasVoted: true, Pods: []Pod{stopping}}
	var steps []string
	for _, state.Desired = range []int{0, 3, 3, 3} {
		step := Next(state)
		state.Size = step.Size
		state.Count = step.Count
		steps = append(steps, fmt.Sprintf("%d/%d", step.Size, step.Count))
	}
	const want = "0/1 1/2 2/2 3/2"
	if got := strings.Join(steps, " "); got != want {
		t.Errorf("the steps are %q, want %q", got, want)
	}
}

// The StatefulSet has shrunk from three pods to two, and the third is gone. Until its controller has seen the change, it can
// create that pod again, so the cluster size must still include it.
func TestClusterSizeStaysWhileTheStatefulSetIsUnsettled(t *testing.T) {
	state := State{Desired: 2, Size: 2, Count: 3}
	for number := range 2 {
		state.Pods = append(state.Pods, Pod{Ordinal: number, Runs: true, Serves: true, Joined: true, HasLatestClusterSize: true})
	}
	for unsettled, want := range map[int]Step{
		3: {Size: 2, Count: 3, Wait: WaitForStop},
		0: {Size: 2, Count: 2, Wait: WaitForSnapshot},
	} {
		state.MaxPodsDuringResize = unsettled
		if got := Next(state); got != want {
			t.Errorf("with MaxPodsDuringResize %d, the step is %+v, want %+v", unsettled, got, want)
		}
	}
}
