package session

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// routingChangeTimeout bounds how long a CALL or PUBLISH waits for its session's earlier registrations and subscriptions to take
// effect.
const routingChangeTimeout = time.Second

// pendingRoutingChanges tracks a session's pending changes to the routing state: its unanswered REGISTERs, UNREGISTERs and SUBSCRIBEs, and
// its on_join event. They must be in effect on every router before the client's later calls and publications are handled,
// even if the client does not wait for the answers.
type pendingRoutingChanges struct {
	open atomic.Int32
	// timedOut is true if the last wait for the session's pending registrations and subscriptions timed out.
	timedOut atomic.Bool
	// hasSubscription is true if a SUBSCRIBE has been among the changes since open was last 0.
	hasSubscription atomic.Bool

	mu   sync.Mutex
	wait *routingChangeWait // nil unless a message waits for pending registrations or subscriptions
}

type routingChangeWait struct {
	done    chan struct{}
	timeout *time.Timer
}

// BeginChange records that the session is about to request a change to the routing state, such as a registration. Its later
// calls and publications wait for the matching EndChange.
func (s *Session) BeginChange() {
	if s.routingChanges.open.Add(1) == 1 {
		s.routingChanges.timedOut.Store(false)
		s.routingChanges.hasSubscription.Store(false)
	}
}

// BeginSubscription is like BeginChange, for a subscription. The timeout of a call does not run while it waits for one.
func (s *Session) BeginSubscription() {
	s.BeginChange()
	s.routingChanges.hasSubscription.Store(true)
}

// isSubscribing reports whether a new call would wait for a subscription of the session.
func (s *Session) isSubscribing() bool {
	c := &s.routingChanges
	return s.inbox != nil && s.inbox.subscribes > 0 || c.open.Load() > 0 && c.hasSubscription.Load() && !c.timedOut.Load()
}

// EndChange records that a change to the routing state, such as a registration, has completed. It pairs with BeginChange,
// and may be called from any goroutine.
func (s *Session) EndChange() {
	if s.routingChanges.open.Add(-1) == 0 {
		s.endRoutingChangeWait()
	}
}

func (s *Session) endRoutingChangeWait() {
	c := &s.routingChanges
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.wait != nil {
		c.wait.timeout.Stop()
		close(c.wait.done)
		c.wait = nil
		s.Wake()
	}
}

// beginRoutingChangeWait returns the shared, time-limited wait for the session's pending registrations and subscriptions to
// take effect, and starts it if necessary. It returns nil if none is pending, or if waiting for them has already timed out.
func (s *Session) beginRoutingChangeWait() *routingChangeWait {
	c := &s.routingChanges
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.open.Load() == 0 || c.timedOut.Load() {
		return nil
	}
	if c.wait == nil {
		c.wait = &routingChangeWait{done: make(chan struct{}), timeout: time.AfterFunc(routingChangeTimeout, func() {
			c.timedOut.Store(true)
			s.endRoutingChangeWait()
		})}
	}
	return c.wait
}

// routingChangesInEffect reports whether m can be handled without waiting for the session's pending registrations and
// subscriptions. After a false result, Wake is called when the wait ends.
func (s *Session) routingChangesInEffect(m *wamp.Message) bool {
	inEffect := s.routingChanges.open.Load() == 0 || m.Type != wamp.Call && m.Type != wamp.Publish || s.beginRoutingChangeWait() == nil
	return inEffect && !s.awaitsOwnRegister(m)
}

// AwaitChanges waits up to a second until the client's pending registrations and subscriptions are in effect. For CALL and
// PUBLISH, the session has already waited before it calls Handler.Handle.
func (s *Session) AwaitChanges() {
	for {
		w := s.beginRoutingChangeWait()
		if w == nil {
			w = s.beginRegisterWait(func(procedure) bool { return true })
		}
		if w == nil {
			return
		}
		s.conn.Via().BeforeWait()
		select {
		case <-w.done:
		case <-s.ctx.Done():
			return
		}
	}
}
