package eventloop

import (
	"slices"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/internal/backlog"
)

// turnOf runs a turn whose steps take the given time each, and returns the ids of its connections.
func turnOf(s *schedule, each backlog.Moment) (ids []uint64) {
	now := backlog.Moment(1)
	s.beginTurn(now)
	for c := s.next(now); c != nil; c = s.next(now) {
		ids, now = append(ids, c.id), now+each
	}
	return ids
}

func TestSchedule(t *testing.T) {
	var s schedule
	for id := range uint64(10) {
		s.push(&Conn{id: 100 + id}, Later)
	}
	for _, c := range []struct {
		what    string
		arrived []uint64
		each    backlog.Moment
		want    []uint64
	}{
		{"busy connections get one step between two polls", nil, 50, []uint64{100}},
		{"new input overtakes them", []uint64{1}, 5, []uint64{1}},
		{"they get a step after a short turn", []uint64{2, 3, 4}, 50, []uint64{101}},
		{"all new input shares a turn", nil, 40, []uint64{2, 3, 4}},
		{"busy connections get as much time", []uint64{5}, 50, []uint64{102, 103, 104}},
	} {
		for _, id := range c.arrived {
			s.push(&Conn{id: id}, OnInput)
		}
		if got := turnOf(&s, c.each); !slices.Equal(got, c.want) {
			t.Fatalf("%s: steps of %v, want %v", c.what, got, c.want)
		}
	}
}
