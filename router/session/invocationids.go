package session

import (
	"slices"
	"sort"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// skippedIDs are the ids of deferred INVOCATIONs that were refused. The dealer may have used later ids by then, and strict
// clients abort at a gap (WAMP basic profile, "IDs"). So the client knows an invocation by the dealer's id minus the number
// of skipped ids below it.
type skippedIDs struct {
	// old counts the skipped ids below all ids that are still in use.
	old wamp.ID
	// recent has the others, in ascending order.
	recent []wamp.ID
}

func (s *skippedIDs) empty() bool { return s.old == 0 && len(s.recent) == 0 }

// add records an id above all earlier skipped ones. No id below oldest is in use any more.
func (s *skippedIDs) add(id, oldest wamp.ID) {
	s.recent = append(s.recent, id)
	below, _ := slices.BinarySearch(s.recent, oldest)
	s.old += wamp.ID(below)
	s.recent = slices.Delete(s.recent, 0, below)
}

// toClient returns the client's id for an id of the dealer that is in use.
func (s *skippedIDs) toClient(id wamp.ID) wamp.ID {
	below, _ := slices.BinarySearch(s.recent, id)
	return id - s.old - wamp.ID(below)
}

// toDealer is the inverse of toClient. For any other id it returns one that is not in use.
func (s *skippedIDs) toDealer(id wamp.ID) wamp.ID {
	id += s.old
	below := sort.Search(len(s.recent), func(i int) bool { return s.recent[i] > id+wamp.ID(i) })
	return id + wamp.ID(below)
}

// InvocationID returns the dealer's id for the invocation that a YIELD or ERROR of the client names.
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

// withClientID returns the message with the id by which the client knows its invocation. q may be nil.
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

// skipInvocation records that the client never gets an invocation. The dealer has no open one below oldest.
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
