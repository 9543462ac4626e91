package session

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/base/flaw"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// changesWait bounds how long a message waits for earlier changes of its session.
const changesWait = time.Second

// changes are the REGISTERs, UNREGISTERs and SUBSCRIBEs of a session without an answer, and its on_join.
// They must be in effect on every replica for the calls and events that the client sends after them,
// even when the client does not wait for the answers.
type changes struct {
	open     atomic.Int32
	timedOut atomic.Bool // the last wait took too long

	mu   sync.Mutex
	wait *changeWait // nil while no message waits
}

type changeWait struct {
	over chan struct{}
	late *time.Timer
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
	if s.changes.open.Add(-1) == 0 {
		s.endChangeWait()
	}
}

func (s *Session) endChangeWait() {
	c := &s.changes
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.wait != nil {
		c.wait.late.Stop()
		close(c.wait.over)
		c.wait = nil
		s.Wake()
	}
}

// beginChangeWait returns nil if there is nothing to wait for.
func (s *Session) beginChangeWait() *changeWait {
	c := &s.changes
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.open.Load() == 0 || c.timedOut.Load() || flaw.Is(flaw.NoInbox) {
		return nil
	}
	if c.wait == nil {
		c.wait = &changeWait{over: make(chan struct{}), late: time.AfterFunc(changesWait, func() {
			c.timedOut.Store(true)
			s.endChangeWait()
		})}
	}
	return c.wait
}

// inEffect reports whether the changes that a request depends on are in effect. After false, Wake follows.
func (s *Session) inEffect(m *wamp.Message) bool {
	return s.changes.open.Load() == 0 || m.Type != wamp.Call && m.Type != wamp.Publish || s.beginChangeWait() == nil
}

// AwaitChanges waits until the changes that the client requested are in effect, for at most a
// second. For CALL and PUBLISH they are when Handler.Handle is called.
func (s *Session) AwaitChanges() {
	if w := s.beginChangeWait(); w != nil {
		s.conn.Via().BeforeWait()
		select {
		case <-w.over:
		case <-s.ctx.Done():
		}
	}
}
