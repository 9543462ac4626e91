package session

import (
	"slices"
	"sort"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// skippedIDs holds the ids of queued INVOCATIONs that could not be sent. The dealer may have assigned later ids by then, and
// strict clients abort at a gap in the ids (WAMP basic profile, "IDs"). So the id that the client sees is the dealer's id
// minus the number of skipped ids below it.
type skippedIDs struct {
	// oldCount counts the ids of unsent INVOCATIONs that are below all ids still in use.
	oldCount wamp.ID
	// recent lists, in ascending order, the ids of unsent INVOCATIONs that are not yet included in oldCount.
	recent []wamp.ID
}

func (s *skippedIDs) empty() bool { return s.oldCount == 0 && len(s.recent) == 0 }

// add records a skipped id, which must be above all earlier skipped ids. The caller guarantees that no id below oldest is
// still in use.
func (s *skippedIDs) add(id, oldest wamp.ID) {
	s.recent = append(s.recent, id)
	below, _ := slices.BinarySearch(s.recent, oldest)
	s.oldCount += wamp.ID(below)
	s.recent = slices.Delete(s.recent, 0, below)
}

// toClient translates the dealer's id of an open invocation to the id that the client sees.
func (s *skippedIDs) toClient(id wamp.ID) wamp.ID {
	below, _ := slices.BinarySearch(s.recent, id)
	return id - s.oldCount - wamp.ID(below)
}

// toDealer translates the invocation id that the client sees to the dealer's id. If id belongs to no open invocation,
// neither does the result.
func (s *skippedIDs) toDealer(id wamp.ID) wamp.ID {
	id += s.oldCount
	below := sort.Search(len(s.recent), func(i int) bool { return s.recent[i] > id+wamp.ID(i) })
	return id + wamp.ID(below)
}

// InvocationID translates the request id in a client's YIELD or ERROR to the dealer's id of the invocation. The two differ
// once a queued INVOCATION could not be sent.
func (s *Session) InvocationID(request wamp.ID) wamp.ID {
	q := s.queue.Load()
	if q == nil {
		return request
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.skipped.toDealer(request)
}

func namesInvocation(m *wamp.Message) bool {
	return m.Type == wamp.Invocation || m.Type == wamp.Interrupt
}

// withClientID returns a copy of an INVOCATION or INTERRUPT with the dealer's id translated to the client's. It returns
// other messages unchanged. q may be nil.
func (q *sendQueue) withClientID(m *wamp.Message) *wamp.Message {
	if q == nil || !namesInvocation(m) {
		return m
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	own := *m
	own.Request = q.skipped.toClient(m.Request)
	return &own
}

// skipInvocation records that the INVOCATION with this id is never sent. The dealer has no open invocation with an id below
// oldest.
func (q *sendQueue) skipInvocation(id, oldest wamp.ID) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for _, e := range q.messages {
		if namesInvocation(&e.Message) {
			oldest = min(oldest, e.Request)
		}
	}
	q.skipped.add(id, oldest)
}
