package meta

import (
	"context"
	"fmt"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster"
	"github.com/wamp-operator/wamp-operator/router/internal/base/semaphore"
	"github.com/wamp-operator/wamp-operator/router/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A short request for a history causes a large answer, and many clients ask at once after a restart. So each answer
// waits until the router's budget has room for it. The answers that clients have not read count in the same budget.

const (
	// largeHistory is the size of an answer from which on it waits for memory.
	largeHistory = 256 << 10
	// eventOverhead is about what an event adds to its payload, in the answer and while that is built.
	eventOverhead = 256
	// maxExpansion bounds how a payload grows in another serialization: one byte may become "false," in JSON.
	maxExpansion = 6
	historyWait  = 10 * time.Second
)

// encodingHistories bounds the answers that are encoded at once, since a growing buffer leaves garbage.
var encodingHistories semaphore.Turns

// withEvents returns a result with the size of the events that it contains.
func (a *arguments) withEvents(events []*cluster.Event, r result) result {
	for _, e := range events {
		size := e.Payload.Size()
		r.stored += size + len(e.Details.Raw) + eventOverhead
		r.converts = r.converts || size > 0 && e.Payload.Format != a.caller.Format()
	}
	return r
}

// answerHistory answers a call of wamp.subscription.get_events before it returns. Its memory stays reserved until
// done has put the answer into the caller's queue.
func (m *Meta) answerHistory(caller *session.Session, p wamp.Payload, done func(wamp.Payload, error)) {
	r, err := m.run(caller, getEvents, p)
	if err != nil {
		done(wamp.Payload{}, err)
		return
	}
	size := r.stored
	if r.converts {
		size *= maxExpansion
	}
	size = min(size, caller.SendLimit())
	if size >= largeHistory {
		reserved, err := m.reserve(caller.Context(), size)
		if err != nil {
			done(wamp.Payload{}, err)
			return
		}
		defer m.memory.Give(reserved)
	}
	endTurn := encodingHistories.Take(size)
	payload, err := m.encode(caller, r)
	endTurn()
	done(payload, err)
}

// reserve takes the memory to encode an answer of a size, once there is room to queue it too. It returns the bytes taken.
func (m *Meta) reserve(ctx context.Context, size int) (int, error) {
	memory := m.memory
	if memory.Limit() == 0 {
		return 0, nil
	}
	size = min(size, int(memory.Limit()/6)) // with the room for the queue, half of the budget
	ctx, cancel := context.WithTimeout(ctx, historyWait)
	defer cancel()
	err := memory.Acquire(ctx, 3*size)
	if err != nil {
		return 0, &cluster.Error{URI: wamp.ErrUnavailable, Message: fmt.Sprintf(
			"the router had no memory for this history within %v (limits.memory): try again, or ask for fewer events with limit", historyWait)}
	}
	memory.Give(size) // the queue counts the answer by itself
	return 2 * size, nil
}
