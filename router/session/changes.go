package session

import (
	"sync"
	"sync/atomic"
	"time"
)

// changesWait bounds how long a message waits for earlier changes of its session.
const changesWait = time.Second

// changes are the REGISTERs, UNREGISTERs and SUBSCRIBEs of a session without an answer. They must
// be in effect on every replica for the calls and events that the client sends after them, even
// when the client does not wait for the answers.
type changes struct {
	open     atomic.Int32
	timedOut atomic.Bool // the last wait took too long

	mu      sync.Mutex
	none    chan struct{} // closed when none is open; nil when nothing waits
	reading bool          // the waiting goroutine is in ReadMessage
}

// BeginChange records a change before it is requested. EndChange records its answer, and may be
// called from any goroutine.
func (s *Session) BeginChange() {
	if s.changes.open.Add(1) == 1 {
		s.changes.timedOut.Store(false)
	}
}

// EndChange ends what BeginChange began.
func (s *Session) EndChange() {
	c := &s.changes
	if c.open.Add(-1) > 0 {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.none != nil {
		close(c.none)
		c.none = nil
		if c.reading {
			s.conn.Wake()
		}
	}
}

// wait returns a channel that is closed when no change is open.
func (c *changes) wait() <-chan struct{} {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.none == nil {
		c.none = make(chan struct{})
	}
	return c.none
}

// waiting reports whether something waits for open changes.
func (c *changes) waiting() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.none != nil
}

// wake sets whether the end of the open changes wakes the connection, and returns the same as
// waiting.
func (c *changes) wake(yes bool) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.reading = yes
	return c.none != nil
}

// AwaitChanges waits until the changes that the client requested are in effect, for at most a
// second. Handler.Handle calls it before it reads its message.
func (s *Session) AwaitChanges() {
	if s.changes.open.Load() > 0 {
		s.awaitOpenChanges()
	}
}

func (s *Session) awaitOpenChanges() {
	c := &s.changes
	if c.timedOut.Load() {
		return
	}
	none := c.wait()
	if c.open.Load() == 0 { // it may have ended before there was a channel
		return
	}
	s.conn.Via().BeforeWait()
	until := time.Now().Add(changesWait)
	if !s.readAhead(until) {
		late := time.NewTimer(time.Until(until))
		defer late.Stop()
		select {
		case <-none:
		case <-late.C:
		case <-s.ctx.Done():
		}
	}
	if c.open.Load() > 0 && !time.Now().Before(until) {
		c.timedOut.Store(true)
	}
}
