package client

import (
	"context"
	"sync"
	"sync/atomic"

	"github.com/wamp-operator/wamp-operator/internal/wampext"
)

// candidacy follows the election of a Service across its sessions, and passes the results to its timeline.
type candidacy struct {
	timeline *timeline
	// procedures and keeper are set before the service connects. keeper is nil without Service.WhileActive.
	procedures []*leaseCandidate
	keeper     *keeper
	// lastActiveSession is the id of the last session in which the instance was active, or 0.
	lastActiveSession atomic.Uint64

	// mu orders the changes of session, which is nil between two sessions. It may be locked while session.mu is held.
	mu      sync.Mutex
	session atomic.Pointer[session]
}

// beginSession must be called before s sends its first request.
func (c *candidacy) beginSession(s *session) {
	if len(c.procedures) == 0 || s.wasCurrent {
		return
	}
	c.noteSessionEnd()
	c.mu.Lock()
	c.session.Store(s)
	if c.keeper == nil && s.abilities.ReportsActivity {
		c.timeline.change(roleUndecided)
	} else if c.keeper == nil {
		c.timeline.change(roleStandby)
	}
	c.mu.Unlock()
	context.AfterFunc(s.ctx, c.noteSessionEnd)
	if c.keeper != nil {
		c.keeper.beginSession(s)
	}
}

// noteSessionEnd makes the instance inactive if its session has ended. Whatever depends on that calls it first, since a
// context's callback runs later.
func (c *candidacy) noteSessionEnd() {
	s := c.session.Load()
	if s == nil || s.ctx.Err() == nil {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.session.Load() != s {
		return
	}
	if c.keeper != nil {
		c.keeper.endSession()
	} else {
		c.timeline.interrupt()
	}
	c.session.Store(nil)
}

// noteActivity applies the state of the first procedure with an election in s. s.mu must be held.
func (c *candidacy) noteActivity(s *session) {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch state := s.electedActivity(c.procedures); {
	case c.session.Load() != s || !s.abilities.ReportsActivity:
	case c.keeper != nil:
		c.timeline.update(func() {}) // wakes WaitActive, which may have to fail
	case state == wampext.Active:
		c.lastActiveSession.Store(s.ID)
		c.timeline.change(roleActive)
	case state == "", state == undecidedActivity:
		c.timeline.change(roleUndecided)
	default:
		c.timeline.change(roleStandby)
	}
}

// refusal returns why the declared procedures and the jobs must not run, or nil.
func (c *candidacy) refusal() *string {
	if c.keeper == nil {
		return nil
	}
	return c.keeper.refusal.Load()
}

// awaitTurn waits until an event of the period p may be handled, or ctx has ended.
func (c *candidacy) awaitTurn(ctx context.Context, p *period) {
	c.noteSessionEnd()
	c.timeline.awaitBegin(ctx, p)
	c.timeline.beginEvent(p)
}
