package client

import (
	"context"
	"sync"
	"time"
)

// callContext is the context that a procedure's handler receives. To save allocations, it is stored inside the Invocation,
// and creates its channel only when Done is called. Most handlers never call Done.
type callContext struct {
	// call is the INVOCATION, whose details carry the trace context. Value returns it for callKey.
	call *Message

	mu   sync.Mutex
	done chan struct{}
	err  error
}

var _ context.Context = (*callContext)(nil)

func (c *callContext) Deadline() (time.Time, bool) { return time.Time{}, false }

func (c *callContext) Value(key any) any {
	if key == (callKey{}) {
		return c.call
	}
	return nil
}

func (c *callContext) Done() <-chan struct{} {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.done == nil {
		c.done = make(chan struct{})
		if c.err != nil {
			close(c.done)
		}
	}
	return c.done
}

func (c *callContext) Err() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.err
}

func (c *callContext) cancel(err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.err != nil {
		return
	}
	c.err = err
	if c.done != nil {
		close(c.done)
	}
}
