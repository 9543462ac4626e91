package client

import (
	"context"
	"errors"
	"fmt"

	"github.com/wamp-operator/wamp-operator/internal/wampext"
)

// Service.Active cannot wait for a router, so each declared procedure asks for notices in its REGISTER. Package wampext
// describes them.

// ErrNoElection is the error of [Service.Active] if the routers elect no instance for the service's procedures.
var ErrNoElection = errors.New("the service has no election: declare one of its procedures in a WampService, " +
	"or in a WampProcedure with failover whose invoke is single, first or last")

var errNoActivityNotices = fmt.Errorf("%w: Service.Active needs a router of wamp-operator 0.16.0 or later", errors.ErrUnsupported)

// Active reports whether the routers have chosen this instance, in the WampService whose lease a job would take. It needs no
// lease and no permission, and does not block. It is false without a connection. A connected instance of a pool is active.
//
// Two instances can be active for a moment, or none. Work that must never overlap or be missed belongs in a [Service.Job].
//
// The error is [ErrNoElection], or matches [errors.ErrUnsupported] at a router that does not report the state.
func (s *Service) Active() (bool, error) {
	return s.activeIn(s.client.current.Load())
}

// WaitActive waits until [Service.Active] returns active, or an error. It also returns an error when ctx ends, and
// [ErrClosed] if the service stops without reaching that state.
func (s *Service) WaitActive(ctx context.Context, active bool) error {
	c := s.client
	for {
		c.mu.Lock()
		connected := c.changed
		c.mu.Unlock()
		var changed, ended <-chan struct{}
		on := c.current.Load()
		if on != nil && on.ctx.Err() == nil {
			changed = on.nextActivityChange()
			ended = on.ctx.Done()
		}
		closed := c.ctx.Err() != nil
		if now, err := s.activeIn(on); err != nil || now == active {
			return err
		}
		if closed {
			return ErrClosed
		}
		select {
		case <-connected:
		case <-changed:
		case <-ended:
		case <-c.ctx.Done():
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// activeIn returns the state of the first procedure with an election. on is nil without a session.
func (s *Service) activeIn(on *session) (bool, error) {
	s.mu.Lock()
	candidates := s.leaseCandidates.all
	started := s.started
	s.mu.Unlock()
	switch {
	case started && len(candidates) == 0:
		return false, ErrNoElection
	case on == nil || on.ctx.Err() != nil || s.client.ctx.Err() != nil:
		return false, nil
	case !on.abilities.ReportsActivity:
		return false, errNoActivityNotices
	}
	on.mu.Lock()
	defer on.mu.Unlock()
	for _, candidate := range candidates {
		if state := on.activity[candidate.key]; state != wampext.NoElection {
			return state == wampext.Active, nil
		}
	}
	return false, ErrNoElection
}

func (s *session) nextActivityChange() <-chan struct{} {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.activityChanged == nil {
		s.activityChanged = make(chan struct{})
	}
	return s.activityChanged
}

func (s *session) handleActivityNotice(n wampext.ActivityNotice) {
	// Store constants, because the notice's strings share the memory of the message.
	state := wampext.Unregistered
	for _, known := range [...]wampext.Activity{wampext.Active, wampext.Standby, wampext.NoElection} {
		if n.Activity == known {
			state = known
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.setActivity(patternKey(n.Procedure, Options{"match": n.Match}), state)
}

// noteRegisterAnswer records the answer to the REGISTER of a declared procedure. s.mu must be held.
func (s *session) noteRegisterAnswer(key string, err error) {
	_, notified := s.activity[key] // for a procedure with an election, a notice precedes REGISTERED
	switch {
	case err == nil && !notified, isRefusalWithoutLease(err):
		s.setActivity(key, wampext.NoElection)
	case err != nil:
		s.setActivity(key, wampext.Unregistered)
	}
}

// setActivity records the state of a procedure, and wakes the callers of Service.WaitActive. s.mu must be held.
func (s *session) setActivity(key string, state wampext.Activity) {
	if s.activity == nil {
		s.activity = map[string]wampext.Activity{}
	}
	if state == wampext.Unregistered {
		delete(s.activity, key)
	} else {
		s.activity[key] = state
	}
	if s.activityChanged != nil {
		close(s.activityChanged)
		s.activityChanged = nil
	}
}
