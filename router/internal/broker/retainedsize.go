package broker

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/internal/access"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/events"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A subscriber gets all its retained events in one burst, or its SUBSCRIBE is refused. The burst may fill half of the
// connection's hard limit, so that the other half remains for live messages.
//
// Many clients subscribe at once after a router's stop, and a router without memory disconnects those with the most unread
// messages. So a burst above the connection's soft limit first waits until limits.memory has room for it.

const (
	// maxConversionGrowth is an upper bound on the factor by which a payload grows in another serialization.
	maxConversionGrowth = 8
	// retainedMemoryTimeout is how long a burst waits for the router's memory.
	retainedMemoryTimeout = 10 * time.Second
	// headroomDivisor keeps 1/headroomDivisor of the router's memory free of bursts, for live messages.
	headroomDivisor = 8
)

var (
	errRetainedTooLarge = errors.New("the retained events exceed half of limits.outboundHard")
	errRetainedMustWait = errors.New("the retained events do not fit beside the client's unread messages: subscribe again later")
	errOutdatedDecision = errors.New("the permissions changed while the retained events waited for memory: subscribe again")
	errRetainedNoMemory = fmt.Errorf(
		"the router had no memory for the retained events within %v (limits.memory): subscribe again later", retainedMemoryTimeout)
)

// reserveRetained reserves room for the retained events of a SUBSCRIBE, and sets r.reservedBytes and r.chargedBytes. Without
// the reservation, several requests that wait for their answers together could overflow the client's send buffer.
func (c *Client) reserveRetained(asked access.Request, r *subscribeRequest) error {
	out := c.session.Output()
	limit := out.HardLimit / 2
	waiting := out.Unread + int(c.reservedBytes.Load())
	events, size := c.measureRetained(asked.Match, asked.URI, r.authorizerAnswer, waiting, limit)
	switch {
	case events == 0:
		return nil
	case size > limit && events > 1: // the hard limit admits any single message
		return fmt.Errorf("%w (%d bytes): subscribe to narrower patterns, or raise that limit", errRetainedTooLarge, limit)
	case waiting > 0 && waiting+size > limit:
		return errRetainedMustWait
	case size > out.SoftLimit && events > 1:
		if err := c.chargeRetained(asked, r, size); err != nil {
			return err
		}
	}
	r.reservedBytes = size
	c.reservedBytes.Add(int64(size))
	return nil
}

// measureRetained returns the number and the size of the retained events that the client would get. It converts them only if
// they might exceed limit together with the waiting bytes.
func (c *Client) measureRetained(match wamp.Match, uri string, answer *access.Answer, waiting, limit int) (count, size int) {
	b := c.broker
	if match != wamp.Exact {
		b.readPermits.acquire()
		defer b.readPermits.release()
	}
	b.retained.mu.RLock()
	candidates := b.retained.candidates(c.session, match, uri)
	b.retained.mu.RUnlock()
	events := c.selectRetained(candidates, answer, nil)
	size = storedSize(events)
	if waiting+size*maxConversionGrowth > limit {
		size = c.convertedSize(events, limit)
	}
	return len(events), size
}

// chargeRetained waits until the router's memory has room for a burst of size bytes, and charges it.
func (c *Client) chargeRetained(asked access.Request, r *subscribeRequest, size int) error {
	memory := c.broker.limits.Store.router
	headroom := int(memory.Limit() / headroomDivisor)
	size = min(size, int(memory.Limit()/storeBudgetDivisor)) // a conversion must not make the request too large to ever fit
	ctx, cancel := context.WithTimeout(c.session.Context(), retainedMemoryTimeout)
	defer cancel()
	if memory.Acquire(ctx, size+headroom) != nil {
		return errRetainedNoMemory
	}
	memory.Give(headroom)
	// The wait can outlast the router's search for subscriptions that a revocation ends.
	s := c.session
	if s.Outdated(asked, r.authorizerAnswer) || !access.Decide(s.Role(), asked, r.authorizerAnswer).Allows(auth.Subscribe) {
		memory.Give(size)
		return errOutdatedDecision
	}
	r.chargedBytes = size
	return nil
}

// uncharge returns a part of r.chargedBytes to the router's memory.
func (b *Broker) uncharge(r *subscribeRequest, bytes int) {
	if bytes > 0 {
		r.chargedBytes -= bytes
		b.limits.Store.router.Give(bytes)
	}
}

// releaseReserved ends the reservation of a request that has been answered or given up.
func (c *Client) releaseReserved(r subscribeRequest) {
	c.reservedBytes.Add(-int64(r.reservedBytes))
	c.broker.uncharge(&r, r.chargedBytes)
}

// storedSize returns an upper bound on the size of the EVENT messages for events, if none has to be converted.
func storedSize(events []*events.Event) (size int) {
	for _, e := range events {
		size += entryOverhead + eventSize(e) - eventOverhead
	}
	return size
}

// convertedSize returns an upper bound on the size of the EVENT messages for events in the client's serialization. It stops
// counting above limit.
func (c *Client) convertedSize(events []*events.Event, limit int) (size int) {
	for _, e := range events {
		content, _ := contentSize(c.session, e) // an event that cannot be converted takes no room
		size += entryOverhead + len(e.Topic) + content
		if size > limit {
			break
		}
	}
	return size
}
