package client

import (
	"fmt"
	"slices"
	"sync"

	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// collectedItems holds the progressive results of a call whose caller has not asked for them.
type collectedItems struct {
	limit int

	mu sync.Mutex
	// items holds a wamp.Value for each result, or nil. It is dropped when size exceeds limit. That is no error yet, because the
	// results may be reports of progress, which the handler's return value replaces.
	items []any
	size  int
}

// collect encodes a progressive result, since the handler may change its values afterwards, and keeps it for the final result.
func (i *Invocation) collect(body *outgoingContent) error {
	payload, _, err := body.payload(i.s.format, nil)
	if err != nil {
		return err
	}
	if i.collected.Load() == nil {
		i.collected.CompareAndSwap(nil, &collectedItems{limit: i.s.maxMessageSize()})
	}
	c := i.collected.Load()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.size += max(payload.Size()-1, 1) // without the byte that begins the list of arguments
	if c.size > c.limit {
		c.items = nil
		return nil
	}
	c.items = append(c.items, itemOf(payload))
	return nil
}

// itemOf returns the only value of a payload, or a list if there are several. The keyword arguments are one value, the last.
func itemOf(payload wamp.Payload) any {
	var values []any
	list, _ := wamp.Value{Format: payload.Format, Raw: payload.Args}.Walk()
	for v, ok := list.Next(); ok; v, ok = list.Next() {
		values = append(values, v)
	}
	if payload.Kwargs != nil {
		values = append(values, wamp.Value{Format: payload.Format, Raw: payload.Kwargs})
	}
	switch len(values) {
	case 0:
		return nil
	case 1:
		return values[0]
	}
	return values
}

// result returns the list of the items as a final result.
func (c *collectedItems) result() (outgoingContent, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.size > c.limit {
		return outgoingContent{}, fmt.Errorf("%w: the items have more than %d bytes; ask for progressive results", transport.ErrTooLarge, c.limit)
	}
	return outgoingContent{args: []any{slices.Clip(c.items)}}, nil
}
