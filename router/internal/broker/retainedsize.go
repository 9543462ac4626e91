package broker

import (
	"errors"
	"fmt"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A subscriber gets all its retained events in one burst, or its SUBSCRIBE is refused. The burst may fill half of the
// connection's hard limit, so that the other half remains for live messages.

// maxConversionGrowth is an upper bound on the factor by which a payload grows in another serialization.
const maxConversionGrowth = 8

var (
	errRetainedTooLarge = errors.New("the retained events exceed half of limits.outboundHard")
	errRetainedMustWait = errors.New("the retained events do not fit beside the client's unread messages: subscribe again later")
)

// reserveRetained reserves room in the client's send buffer for the retained events of a SUBSCRIBE, and sets r.reservedBytes.
// Without the reservation, several requests that wait for their answers together could overflow the buffer.
func (c *Client) reserveRetained(match wamp.Match, uri string, r *subscribeRequest) error {
	b := c.broker
	if match != wamp.Exact {
		b.readPermits.acquire()
		defer b.readPermits.release()
	}
	b.retained.mu.RLock()
	candidates := b.retained.candidates(c.session, match, uri)
	b.retained.mu.RUnlock()
	events := c.selectRetained(candidates, r.authorizerAnswer, nil)
	if len(events) == 0 {
		return nil
	}
	out := c.session.Output()
	limit := out.HardLimit / 2
	waiting := out.Unread + int(c.reservedBytes.Load())
	size := storedSize(events)
	if waiting+size*maxConversionGrowth > limit {
		size = c.convertedSize(events, limit)
	}
	switch {
	case size > limit && len(events) > 1: // the hard limit admits any single message
		return fmt.Errorf("%w (%d bytes): subscribe to narrower patterns, or raise that limit", errRetainedTooLarge, limit)
	case waiting > 0 && waiting+size > limit:
		return errRetainedMustWait
	}
	r.reservedBytes = size
	c.reservedBytes.Add(int64(size))
	return nil
}

// releaseReserved ends the reservation of a request that has been answered or given up.
func (c *Client) releaseReserved(r subscribeRequest) { c.reservedBytes.Add(-int64(r.reservedBytes)) }

// storedSize returns an upper bound on the size of the EVENT messages for events, if none has to be converted.
func storedSize(events []*cluster.Event) (size int) {
	for _, e := range events {
		size += entryOverhead + eventSize(e) - eventOverhead
	}
	return size
}

// convertedSize returns an upper bound on the size of the EVENT messages for events in the client's serialization. It stops
// counting above limit.
func (c *Client) convertedSize(events []*cluster.Event, limit int) (size int) {
	for _, e := range events {
		content, _ := contentSize(c.session, e) // an event that cannot be converted takes no room
		size += entryOverhead + len(e.Topic) + content + customSizeFor(c.session, e)
		if size > limit {
			break
		}
	}
	return size
}
