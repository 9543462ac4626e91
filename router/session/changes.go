package session

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/base/flaw"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// changesWait bounds how long a CALL or PUBLISH waits for its session's earlier registrations and subscriptions to take
// effect.
const changesWait = time.Second

// changes tracks a session's pending changes to the routing state: its unanswered REGISTERs, UNREGISTERs and SUBSCRIBEs, and
// its on_join event. They must be in effect on every router before the client's later calls and publications are handled,
// even if the client does not wait for the answers.
type changes struct {
	open atomic.Int32
	// timedOut is true if the last wait for the session's pending registrations and subscriptions timed out.
	timedOut atomic.Bool

	mu   sync.Mutex
	wait *changeWait // nil unless a message waits for pending registrations or subscriptions
}

type changeWait struct {
	done    chan struct{}
	timeout *time.Timer
}

// BeginChange records that the session is about to request a change to the routing state, such as a registration. Its later
// calls and publications wait for the matching EndChange.
func (s *Session) BeginChange() {
	if s.changes.open.Add(1) == 1 {
		s.changes.timedOut.Store(false)
	}
}

// EndChange records that a change to the routing state, such as a registration, has completed. It pairs with BeginChange,
// and may be called from any goroutine.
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
		c.wait.timeout.Stop()
		close(c.wait.done)
		c.wait = nil
		s.Wake()
	}
}

// beginChangeWait starts or joins the wait for the session's pending registrations and subscriptions. It returns nil if none
// is pending, or if the wait has already timed out.
func (s *Session) beginChangeWait() *changeWait {
	c := &s.changes
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.open.Load() == 0 || c.timedOut.Load() || flaw.Is(flaw.NoInbox) {
		return nil
	}
	if c.wait == nil {
		c.wait = &changeWait{done: make(chan struct{}), timeout: time.AfterFunc(changesWait, func() {
			c.timedOut.Store(true)
			s.endChangeWait()
		})}
	}
	return c.wait
}

// changesInEffect reports whether m can be handled without waiting for the session's pending registrations and
// subscriptions. After a false result, Wake is called when the wait ends.
func (s *Session) changesInEffect(m *wamp.Message) bool {
	return s.changes.open.Load() == 0 || m.Type != wamp.Call && m.Type != wamp.Publish || s.beginChangeWait() == nil
}

// AwaitChanges waits up to a second until the client's pending registrations and subscriptions are in effect. For CALL and
// PUBLISH, the session has already waited before it calls Handler.Handle.
func (s *Session) AwaitChanges() {
	if w := s.beginChangeWait(); w != nil {
		s.conn.Via().BeforeWait()
		select {
		case <-w.done:
		case <-s.ctx.Done():
		}
	}
}
