package opencalls

import (
	"container/list"
	"hash/maphash"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/base/fair"
)

const (
	// maxSubjects is how many unanswered subjects are remembered at least. At most twice as many are.
	maxSubjects = 1 << 14
	// minCompacted is the number of removed requests below which a queue is not compacted.
	minCompacted = 64
)

var subjectSeed = maphash.MakeSeed()

// request is a call from Begin to its end. The lock of its procedure guards it.
type request struct {
	group string
	// named is the hash of Call.Subject, and proven that of subject and proof. subject is one of them; see Call.Proof.
	subject, named, proven uint64
	// retry reports that the last call about the subject had got no answer when this one arrived.
	retry bool
	// number orders the calls of a procedure as they were opened.
	number uint64

	// waits is set while the request is in the queue. admitted is nil unless it has been there.
	waits    bool
	admitted chan struct{}
	// inArrivals and inBacklog are its places in queue.arrivals and procedure.backlog, or nil.
	inArrivals, inBacklog *list.Element

	// began, position and limit are set when the call is opened; see window.
	began           time.Time
	position, limit int
}

func newRequest(c *Call) *request {
	named := maphash.String(subjectSeed, c.Subject)
	r := &request{group: c.Group, subject: named, named: named, proven: named}
	if c.Proof != "" {
		r.proven = maphash.Comparable(subjectSeed, [2]string{c.Subject, c.Proof})
	}
	return r
}

// requestList is a list whose values are *request.
type requestList struct{ list.List }

func (l *requestList) first() *request { return l.Front().Value.(*request) }
func (l *requestList) last() *request  { return l.Back().Value.(*request) }

// queue has the waiting calls of a procedure. A retry is taken from it only when no other call waits, so
// clients whose calls hang cannot delay the others.
type queue struct {
	// unanswered has the subjects whose last call got no answer.
	unanswered subjectSet
	// fresh and repeated have the calls about other subjects and about those. They also have removed requests.
	fresh, repeated fair.Queues[*request]
	// arrivals has the waiting calls of fresh, the oldest first.
	arrivals requestList
	// waiting and removed count the requests in fresh and repeated.
	waiting, removed int
	// probeInTurn is set if the next probe is the call whose turn it is, and not the newest.
	probeInTurn bool
}

func (q *queue) len() int { return q.waiting }

func (q *queue) push(r *request) {
	r.waits = true
	q.waiting++
	if r.retry {
		q.repeated.Push(r.group, r)
		return
	}
	q.fresh.Push(r.group, r)
	r.inArrivals = q.arrivals.PushBack(r)
}

// pop removes the call whose turn it is. The queue must not be empty.
func (q *queue) pop() *request {
	for {
		r, found := q.fresh.Pop()
		if !found {
			r, _ = q.repeated.Pop()
		}
		if r.waits {
			q.release(r)
			return r
		}
		q.removed--
	}
}

// hasProbe reports whether a call waits whose subject is not known to go unanswered.
func (q *queue) hasProbe() bool { return q.arrivals.Len() > 0 }

// popProbe removes a call for which hasProbe holds. Every second one is the newest call, which is the least likely to
// be of the same kind as those that hang.
func (q *queue) popProbe() *request {
	inTurn := q.probeInTurn
	q.probeInTurn = !inTurn
	if inTurn {
		return q.pop()
	}
	r := q.arrivals.last()
	q.remove(r)
	return r
}

// remove removes a waiting call out of turn.
func (q *queue) remove(r *request) {
	q.release(r)
	q.removed++
	if q.removed > max(q.waiting, minCompacted) {
		isRemoved := func(r *request) bool { return !r.waits }
		q.fresh.Remove(isRemoved)
		q.repeated.Remove(isRemoved)
		q.removed = 0
	}
}

func (q *queue) release(r *request) {
	r.waits = false
	q.waiting--
	if r.inArrivals != nil {
		q.arrivals.Remove(r.inArrivals)
		r.inArrivals = nil
	}
}

// subjectSet is a set of hashed subjects that drops its older half when it is full.
type subjectSet struct{ newer, older map[uint64]struct{} }

func (s *subjectSet) add(subject uint64) {
	if s.newer == nil || len(s.newer) == maxSubjects {
		s.older = s.newer
		s.newer = map[uint64]struct{}{}
	}
	s.newer[subject] = struct{}{}
}

func (s *subjectSet) remove(subject uint64) {
	delete(s.newer, subject)
	delete(s.older, subject)
}

func (s *subjectSet) has(subject uint64) bool {
	_, isNewer := s.newer[subject]
	_, isOlder := s.older[subject]
	return isNewer || isOlder
}
