package scaling

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

// router is a pod of the model.
type router struct {
	runs, stopping bool
	// count is that of the snapshot that it has read.
	count int
}

// model is a StatefulSet whose pods start, stop and read the snapshot in any order.
type model struct {
	desired, size, count int
	// room is the number of routers that can run. The router with the number broken never starts.
	room, broken int
	routers      map[int]*router
	steps        []string
}

func newModel(size int) *model {
	m := &model{desired: size, size: size, count: size, room: 64, broken: -1, routers: map[int]*router{}}
	for number := range size {
		m.routers[number] = &router{runs: true, count: size}
	}
	return m
}

// running returns the numbers of the routers that run, in order.
func (m *model) running() []int {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(m.routers)), func(number int) bool { return !m.routers[number].runs })
}

// decides reports whether a router takes a side for the majority, by the rule of router/cluster/control/quorum.go.
func (m *model) decides(number int, side []int) bool {
	count := m.routers[number].count
	if number >= count || count > 1 && slices.Max(side) >= count {
		count++
	}
	return 2*len(side) > count
}

func (m *model) operate() Wait {
	state := State{Desired: m.desired, Size: m.size, Count: m.count, Announcing: true}
	for _, number := range slices.Sorted(maps.Keys(m.routers)) {
		r := m.routers[number]
		state.Pods = append(state.Pods, Pod{
			Name: fmt.Sprint(number), Number: number, Runs: r.runs, Joined: r.runs, Stopping: r.stopping,
			Serves: r.runs && !r.stopping && m.decides(number, m.running()), Current: r.runs && r.count == m.count,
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

// advance lets Kubernetes do the next thing for one pod.
func (m *model) advance(number int) {
	switch r := m.routers[number]; {
	case r == nil && number < m.size:
		m.routers[number] = &router{}
	case r == nil:
	case r.stopping:
		delete(m.routers, number)
	case number >= m.size:
		r.stopping = true
	case r.runs || len(m.running()) < m.room && number != m.broken:
		r.runs = true
		r.count = m.count
	}
}

func (m *model) settle() (wait Wait) {
	for range 100 {
		wait = m.operate()
		for number := range 10 {
			m.advance(number)
		}
	}
	return wait
}

// violation returns how the routers have lost their majority, or how a split could leave two.
func (m *model) violation() string {
	running := m.running()
	for _, number := range running {
		if !m.routers[number].stopping && !m.decides(number, running) {
			return fmt.Sprintf("router %d has no majority among %v", number, running)
		}
	}
	for split := 1; split < 1<<(len(running)-1); split++ {
		var sides [2][]int
		for i, number := range running {
			sides[split>>i&1] = append(sides[split>>i&1], number)
		}
		majority := func(side []int) bool {
			return slices.ContainsFunc(side, func(number int) bool { return m.decides(number, side) })
		}
		if majority(sides[0]) && majority(sides[1]) {
			return fmt.Sprintf("%v are two majorities", sides)
		}
	}
	return ""
}

func TestSteps(t *testing.T) {
	for _, test := range []struct {
		name     string
		from, to int
		change   func(*model)
		// want has each size and count.
		want string
		wait Wait
	}{
		{name: "a new cluster", from: 0, to: 5, want: "5/5"},
		{name: "growing", from: 1, to: 3, want: "2/1 2/2 3/2 3/3"},
		{name: "shrinking", from: 3, to: 1, want: "2/3 2/2 2/1 1/1"},
		{name: "to zero", from: 3, to: 0, want: "0/3 0/0"},
		{name: "no room", from: 3, to: 6, change: func(m *model) { m.room = 3 }, want: "4/3", wait: Join},
		{name: "pods that never ran", from: 6, to: 3, want: "3/6 3/3", change: func(m *model) {
			for number := 3; number < 6; number++ {
				m.routers[number].runs = false
			}
		}},
		{name: "the router that would remain is down", from: 3, to: 1, wait: Majority, change: func(m *model) {
			m.broken = 0
			m.routers[0].runs = false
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

// spec.replicas changes at any moment, also back, and new pods may lack room.
func TestOneMajorityAtEachMoment(t *testing.T) {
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
			if violation := m.violation(); violation != "" {
				t.Fatalf("seed %d, after %v: %s", seed, m.steps, violation)
			}
		}
		wait := m.settle()
		if len(m.running()) != min(m.desired, m.room) || (wait == Done) != (m.desired <= m.room) {
			t.Fatalf("seed %d: %v run, %d are desired and %d have room; wait %d", seed, m.running(), m.desired, m.room, wait)
		}
	}
}
