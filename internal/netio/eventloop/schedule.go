package eventloop

import (
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
)

// schedule decides which connection gets the next step, a call of Reader.Step. The event loop's passes alternate between
// fresh connections, which have new input, and busy connections, whose last step left input. A pass over busy connections
// lasts as long as the preceding pass, and has at least one step. So a client with an occasional call waits for only one
// step of the flooding clients, however many there are. A busy callee is not starved by its callers either.
type schedule struct {
	newInput, leftoverInput queue
	// closedByPeer queues the connections that their peers have closed. Ending a session costs much more than a message, and
	// thousands can end at once. So only a few of these connections join each pass, and new input overtakes the rest.
	closedByPeer queue

	pass      *queue // the queue that the event loop's current pass serves; nil between passes
	stepsLeft int    // calls of Reader.Step left in the event loop's current pass
	began     backlog.Moment
	// busyPassTime is the time allowed for the next pass over the connections with leftover input. It is 0 after such a pass.
	busyPassTime time.Duration

	delayWritesUntil backlog.Moment // output may be held back until then, to share one write
}

// maxWriteDelay is how long output may be held back, so that a burst of input shares one write.
const maxWriteDelay = 150 * time.Microsecond

// closedConnsPerPass is how many connections that their peers have closed are served in one pass of the event loop.
const closedConnsPerPass = 2

// recordStep updates how long output may be held back to share a write, after a call of Reader.Step that began at now and
// returned next. first is true if no output was waiting before that call.
func (s *schedule) recordStep(next NextStep, first bool, now backlog.Moment) {
	switch {
	case next != AfterOthers:
		s.delayWritesUntil = 0
	case first:
		s.delayWritesUntil = now + backlog.Moment(maxWriteDelay)
	}
}

// mayDelayWrites reports whether output may be held back for another pass of the event loop. It may if all readers that ran since
// the last write had input left, and so will produce more output. A write costs as much as dozens of small messages.
func (s *schedule) mayDelayWrites(now backlog.Moment) bool {
	return s.leftoverInput.n > 0 && now < s.delayWritesUntil
}

func (s *schedule) push(c *Conn, next NextStep) {
	switch {
	case next == AfterOthers:
		s.leftoverInput.push(c)
	case c.PeerClosed():
		s.closedByPeer.push(c)
	default:
		s.newInput.push(c)
	}
}

func (s *schedule) empty() bool { return s.newInput.n+s.leftoverInput.n+s.closedByPeer.n == 0 }

// beginPass chooses the connections for the next pass of the loop.
func (s *schedule) beginPass(now backlog.Moment) {
	for range min(s.closedByPeer.n, closedConnsPerPass) {
		s.newInput.push(s.closedByPeer.pop())
	}
	s.pass = &s.newInput
	if s.leftoverInput.n > 0 && (s.busyPassTime > 0 || s.newInput.n == 0) {
		s.pass = &s.leftoverInput
	}
	s.stepsLeft, s.began = s.pass.n, now
}

// next returns the next connection of the current pass, or nil when the pass is over.
func (s *schedule) next(now backlog.Moment) *Conn {
	if s.pass == nil {
		return nil
	}
	took := time.Duration(now - s.began)
	if s.stepsLeft > 0 && (s.pass == &s.newInput || took <= s.busyPassTime) {
		s.stepsLeft--
		return s.pass.pop()
	}
	if s.busyPassTime = 0; s.pass == &s.newInput {
		s.busyPassTime = max(took, 1)
	}
	s.pass, s.stepsLeft = nil, 0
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
		q.last.nextInQueue = c
	}
	q.last = c
}

func (q *queue) pop() *Conn {
	c := q.first
	q.first, c.nextInQueue = c.nextInQueue, nil
	if q.n--; q.n == 0 {
		q.last = nil
	}
	return c
}
