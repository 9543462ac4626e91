package eventloop

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/base/backlog"
)

// schedule decides whose step is next. Connections with new input take turns with those that had
// input left after their last step. A turn of the latter is as long as the turn before, and has at
// least one step. So a client that sends a call now and then waits for one step of the clients that
// flood, however many they are. A busy callee is not starved by its callers either.
type schedule struct {
	fresh, busy queue
	// leaving has the connections whose peer has closed them. The end of a session costs much more than a message,
	// and thousands can end at once. So only a few of them join each turn, and new input overtakes the rest.
	leaving queue

	turn  *queue // fresh or busy; nil between turns
	steps int    // that the turn may still begin
	began backlog.Moment
	share time.Duration // of the next turn of busy; 0 after such a turn

	gatherUntil backlog.Moment // see mayGather
}

// gatherFor is how long the output of a burst waits for the rest of that burst.
const gatherFor = 150 * time.Microsecond

// leavingPerTurn is how many closed connections get a step in one turn.
const leavingPerTurn = 2

// stepped records a step that began at now. first is whether no output was waiting before it.
func (s *schedule) stepped(next Next, first bool, now backlog.Moment) {
	switch {
	case next != Later:
		s.gatherUntil = 0
	case first:
		s.gatherUntil = now + backlog.Moment(gatherFor)
	}
}

// mayGather reports whether output may wait for another turn. It may if all steps since the last write had input
// left, which they will add to it. A write costs as much as dozens of small messages.
func (s *schedule) mayGather(now backlog.Moment) bool { return s.busy.n > 0 && now < s.gatherUntil }

func (s *schedule) push(c *Conn, next Next) {
	switch {
	case next == Later:
		s.busy.push(c)
	case c.PeerClosed():
		s.leaving.push(c)
	default:
		s.fresh.push(c)
	}
}

func (s *schedule) empty() bool { return s.fresh.n+s.busy.n+s.leaving.n == 0 }

// beginTurn chooses the connections of the next turn.
func (s *schedule) beginTurn(now backlog.Moment) {
	for range min(s.leaving.n, leavingPerTurn) {
		s.fresh.push(s.leaving.pop())
	}
	s.turn = &s.fresh
	if s.busy.n > 0 && (s.share > 0 || s.fresh.n == 0) {
		s.turn = &s.busy
	}
	s.steps, s.began = s.turn.n, now
}

// next returns the next connection of the turn, or nil when the turn is over.
func (s *schedule) next(now backlog.Moment) *Conn {
	if s.turn == nil {
		return nil
	}
	took := time.Duration(now - s.began)
	if s.steps > 0 && (s.turn == &s.fresh || took <= s.share) {
		s.steps--
		return s.turn.pop()
	}
	if s.share = 0; s.turn == &s.fresh {
		s.share = max(took, 1)
	}
	s.turn, s.steps = nil, 0
	return nil
}

// queue is a list of connections. A connection is in one queue at most.
type queue struct {
	first, last *Conn
	n           int
}

func (q *queue) push(c *Conn) {
	if q.n++; q.n == 1 {
		q.first = c
	} else {
		q.last.queued = c
	}
	q.last = c
}

func (q *queue) pop() *Conn {
	c := q.first
	q.first, c.queued = c.queued, nil
	if q.n--; q.n == 0 {
		q.last = nil
	}
	return c
}
