package opencalls

import (
	"container/list"
	"hash/maphash"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/base/fair"
)

const (
	// maxSubjects is the size of each half of a subjectSet, which remembers the clients or requests whose last call got no
	// answer. So at least that many can be remembered, and at most twice as many.
	maxSubjects = 1 << 14
	// minCompacted is the number of removed requests below which a queue is not compacted.
	minCompacted = 64
)

var subjectSeed = maphash.MakeSeed()

// request is a call from Begin to its end. The lock of its procedure guards it.
type request struct {
	group string
	// subjectHash is the hash of Call.Subject, and proofHash the hash of subject and proof. subject is whichever of the two
	// is used to recognize retries; see Call.Proof.
	subject, subjectHash, proofHash uint64
	// retry is true if, when this call arrived, the previous call for the same client or request had got no answer.
	retry bool
	// number is the call's sequence number at its procedure, assigned when it is admitted.
	number uint64

	// waits is true while the request is queued. admitted is closed when a queued request may proceed; it is nil if the
	// request was never queued.
	waits    bool
	admitted chan struct{}
	// inArrivals and inBacklog are the request's elements in queue.arrivals and procedure.backlog, or nil.
	inArrivals, inBacklog *list.Element

	// began is when the call was admitted. position is the length of procedure.backlog at that time, including the call, and
	// limit is the backlog's limit at that time.
	began           time.Time
	position, limit int
}

func newRequest(c *Call) *request {
	named := maphash.String(subjectSeed, c.Subject)
	r := &request{group: c.Group, subject: named, subjectHash: named, proofHash: named}
	if c.Proof != "" {
		r.proofHash = maphash.Comparable(subjectSeed, [2]string{c.Subject, c.Proof})
	}
	return r
}

// requestList is a list whose values are *request.
type requestList struct{ list.List }

func (l *requestList) first() *request { return l.Front().Value.(*request) }
func (l *requestList) last() *request  { return l.Back().Value.(*request) }

// queue holds the waiting calls of a procedure. A retry is dequeued only when no first attempt is waiting, so clients whose
// calls hang cannot delay the others.
type queue struct {
	// unanswered holds the clients or requests (Call.Subject) whose last call got no answer.
	unanswered subjectSet
	// fresh holds the first attempts, and repeated the retries. Removed requests stay in both until they are popped or
	// compacted away.
	fresh, repeated fair.Queues[*request]
	// arrivals lists the waiting first attempts, oldest first.
	arrivals requestList
	// waiting counts the live requests in fresh and repeated, and removed counts the removed requests still stored there.
	waiting, removed int
	// probeInOrder is true if popProbe next returns the head of the queue, and false if it returns the newest call.
	probeInOrder bool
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

// pop removes and returns the next call, preferring first attempts to retries. The queue must not be empty.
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

// hasProbe reports whether a first attempt is waiting. Only first attempts may be sent beyond the limit, as probes.
func (q *queue) hasProbe() bool { return q.arrivals.Len() > 0 }

// popProbe removes and returns a first attempt; hasProbe must be true. It alternates between the head of the queue and the
// newest call, which is the least likely to resemble the hanging calls.
func (q *queue) popProbe() *request {
	inOrder := q.probeInOrder
	q.probeInOrder = !inOrder
	if inOrder {
		return q.pop()
	}
	r := q.arrivals.last()
	q.remove(r)
	return r
}

// remove marks the waiting call r as removed, and compacts the queue once many such calls have accumulated.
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
