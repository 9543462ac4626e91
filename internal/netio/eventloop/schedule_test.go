package eventloop

import (
	"slices"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
)

// runPass runs one pass of the schedule in which each step takes the given time. It returns the ids of the connections that got a
// step.
func runPass(s *schedule, each backlog.Moment) (ids []uint64) {
	now := backlog.Moment(1)
	s.beginPass(now)
	for c := s.next(now); c != nil; c = s.next(now) {
		ids, now = append(ids, c.id), now+each
	}
	return ids
}

func TestSchedule(t *testing.T) {
	var s schedule
	for id := range uint64(10) {
		s.push(&Conn{id: 100 + id}, AfterOthers)
	}
	for _, c := range []struct {
		what    string
		arrived []uint64
		each    backlog.Moment
		want    []uint64
	}{
		{"busy connections get one step between two polls", nil, 50, []uint64{100}},
		{"new input overtakes busy connections", []uint64{1}, 5, []uint64{1}},
		{"busy connections get a step after a short pass", []uint64{2, 3, 4}, 50, []uint64{101}},
		{"all new input shares a pass", nil, 40, []uint64{2, 3, 4}},
		{"busy connections get as much time as new input took", []uint64{5}, 50, []uint64{102, 103, 104}},
	} {
		for _, id := range c.arrived {
			s.push(&Conn{id: id}, OnInput)
		}
		if got := runPass(&s, c.each); !slices.Equal(got, c.want) {
			t.Fatalf("%s: steps of %v, want %v", c.what, got, c.want)
		}
	}
}

func TestNewInputOvertakesClosedConnections(t *testing.T) {
	var s schedule
	for id := range uint64(5) {
		c := &Conn{id: 100 + id}
		c.hungUp.Store(true)
		s.push(c, OnInput)
	}
	s.push(&Conn{id: 1}, OnInput)
	for _, want := range [][]uint64{{1, 100, 101}, {102, 103}, {104}} {
		if s.empty() {
			t.Fatalf("the schedule is empty before the steps of %v", want)
		}
		if got := runPass(&s, 1); !slices.Equal(got, want) {
			t.Fatalf("steps of %v, want %v", got, want)
		}
	}
}

func TestOutputWaitsOnlyForTheRestOfABurst(t *testing.T) {
	const late = 1 + backlog.Moment(maxWriteDelay)
	for _, c := range []struct {
		what  string
		steps []NextStep // the results of consecutive steps, all of which produced output
		now   backlog.Moment
		want  bool
	}{
		{"all steps have input left", []NextStep{AfterOthers, AfterOthers}, late - 1, true},
		{"the first output has waited long enough", []NextStep{AfterOthers, AfterOthers}, late, false},
		{"another client's step came before", []NextStep{OnInput, AfterOthers}, 3, false},
		{"another client's step came after", []NextStep{AfterOthers, OnInput}, 3, false},
	} {
		var s schedule
		for i, next := range c.steps {
			s.recordStep(next, i == 0, backlog.Moment(1+i))
		}
		if s.mayDelayWrites(c.now) {
			t.Errorf("%s: output waits although no step will follow", c.what)
		}
		if s.push(&Conn{}, AfterOthers); s.mayDelayWrites(c.now) != c.want {
			t.Errorf("%s: mayDelayWrites() = %v, want %v", c.what, !c.want, c.want)
		}
	}
}
