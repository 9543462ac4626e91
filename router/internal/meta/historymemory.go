package meta

import (
	"context"
	"fmt"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/budget"
	"github.com/wamp-operator/wamp-operator/router/internal/broker"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/events"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A small get_events call can cause a large answer, and many clients call it at once after a restart. So each large answer
// waits until the router's memory budget has room for it. Answers that are still queued for clients are charged to the same
// budget.

const (
	// largeHistory is the smallest estimated size, in bytes, at which a get_events answer reserves memory from the budget.
	largeHistory = 256 << 10
	// eventOverhead estimates the bytes that each event needs besides its payload, in the get_events answer and while the
	// answer is built.
	eventOverhead = 256
	// maxExpansion is the largest factor by which a payload grows in another serialization: one byte may become "false," in
	// JSON.
	maxExpansion         = 6
	historyMemoryTimeout = 10 * time.Second
)

// historyEncodingSemaphore limits how many get_events answers are encoded at once, because each growing buffer leaves garbage for
// the GC.
var historyEncodingSemaphore budget.Semaphore

// withEventSizes returns r with the estimated size of events filled in, and whether any of them must be converted to the
// caller's serialization.
func (a *arguments) withEventSizes(events []*events.Event, r result) result {
	for _, e := range events {
		size := e.Payload.Size()
		r.eventBytes += size + len(e.Details.Raw) + broker.CustomSize(e.Options) + eventOverhead
		r.needsConversion = r.needsConversion || size > 0 && e.Payload.Format != a.caller.Format()
	}
	return r
}

// answerHistory answers a call of wamp.subscription.get_events synchronously. The memory for the answer stays reserved until
// done has put the answer into the caller's send queue.
func (m *Meta) answerHistory(caller *session.Session, p wamp.Payload, done func(wamp.Payload, error)) {
	r, err := m.run(caller, getEvents, p)
	if err != nil {
		done(wamp.Payload{}, err)
		return
	}
	size := r.eventBytes
	if r.needsConversion {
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
	releasePermit := historyEncodingSemaphore.Take(size)
	payload, err := m.encode(caller, r)
	releasePermit()
	done(payload, err)
}

// reserve reserves memory for encoding an answer of size bytes. It waits up to historyMemoryTimeout until the budget also has room to
// queue the answer. It returns the number of bytes that the caller must release.
func (m *Meta) reserve(ctx context.Context, size int) (int, error) {
	memory := m.memory
	if memory.Limit() == 0 {
		return 0, nil
	}
	// Three times the answer's size is acquired below: two parts for encoding, and one for the send queue. Cap that total at
	// half of the budget.
	size = min(size, int(memory.Limit()/6))
	ctx, cancel := context.WithTimeout(ctx, historyMemoryTimeout)
	defer cancel()
	err := memory.Acquire(ctx, 3*size)
	if err != nil {
		return 0, &registry.Error{URI: wamp.ErrUnavailable, Message: fmt.Sprintf(
			"the router had no memory for this history within %v (limits.memory): try again, or ask for fewer events with limit", historyMemoryTimeout)}
	}
	// Release the third that was acquired for the send queue, which reserves its own memory when the answer is queued.
	memory.Give(size)
	return 2 * size, nil
}
