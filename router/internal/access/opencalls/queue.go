package opencalls

import (
	"container/list"
	"hash/maphash"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/collections"
)

const (
	// maxSubjects is the size limit of each of the two maps in a subjectSet. The set remembers the clients or requests for
	// which the last call to an authenticator or authorizer got no answer.
	maxSubjects = 1 << 14
	// compactionThreshold is the number of removed requests below which a queue is not compacted.
	compactionThreshold = 64
)

var subjectSeed = maphash.MakeSeed()

// request is the state of one waiting or open call to an authenticator or authorizer. The procedure's mutex guards it.
type request struct {
	group string
	// subjectHash identifies the client or request that the call is about, and proofHash also covers the client's
	// credential. subject is whichever of the two is used to recognize retries; see Call.Proof.
	subject, subjectHash, proofHash uint64
	// retry is true if, when this call arrived, the previous call for the same client or request had got no answer.
	retry bool
	// number is the call's sequence number at its procedure, assigned when it is admitted.
	number uint64

	// isQueued is true while the request is queued. admitted is closed when a queued request may proceed; it is nil if the
	// request was never queued.
	isQueued bool
	admitted chan struct{}
	// inArrivals and inBacklog are the request's elements in queue.arrivals and procedure.backlog, or nil.
	inArrivals, inBacklog *list.Element

	// began is when the call was allowed to proceed. position was then the length of procedure.backlog: the calls, including
	// this one, that may be queued at the callee. limit was the adaptive limit on that length.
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
	// firstAttempts and retries hold the waiting calls. Removed requests stay in both until they are popped or compacted
	// away.
	firstAttempts, retries collections.FairQueues[*request]
	// arrivals lists the waiting first attempts, oldest first.
	arrivals requestList
	// waiting counts the live requests in the queue, and removed counts those that were removed but are still stored.
	waiting, removed int
	// probeInOrder is true if popProbe next returns the head of the queue, and false if it returns the newest call.
	probeInOrder bool
}

func (q *queue) len() int { return q.waiting }

func (q *queue) push(r *request) {
	r.isQueued = true
	q.waiting++
	if r.retry {
		q.retries.Push(r.group, r)
		return
	}
	q.firstAttempts.Push(r.group, r)
	r.inArrivals = q.arrivals.PushBack(r)
}

// pop removes and returns the next call, preferring first attempts to retries. The queue must not be empty.
func (q *queue) pop() *request {
	for {
		r, found := q.firstAttempts.Pop()
		if !found {
			r, _ = q.retries.Pop()
		}
		if r.isQueued {
			q.release(r)
			return r
		}
		q.removed--
	}
}

// hasProbe reports whether a call other than a retry is waiting. Only such a call may be sent beyond the concurrency limit,
// to test whether the procedure still answers.
func (q *queue) hasProbe() bool { return q.arrivals.Len() > 0 }

// popProbe removes and returns a call with which to test a procedure whose open calls all hang. It alternates between the
// head of the queue and the newest call, which is the least likely to resemble the hanging calls. It never returns a retry;
// hasProbe must be true.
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
	if q.removed > max(q.waiting, compactionThreshold) {
		isRemoved := func(r *request) bool { return !r.isQueued }
		q.firstAttempts.Remove(isRemoved)
		q.retries.Remove(isRemoved)
		q.removed = 0
	}
}

func (q *queue) release(r *request) {
	r.isQueued = false
	q.waiting--
	if r.inArrivals != nil {
		q.arrivals.Remove(r.inArrivals)
		r.inArrivals = nil
	}
}

// subjectSet is a set of hashes that identify clients or requests. It drops its older half when it is full.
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
