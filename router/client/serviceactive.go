package client

import (
	"context"
	"errors"
	"fmt"

	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Service.Active cannot wait for a router, so each declared procedure asks for notices in its REGISTER. Package wampext
// describes them.

// ErrNoElection is the error of [Service.Active] if the routers elect no instance for the service's procedures.
var ErrNoElection = errors.New("the service has no election: declare one of its procedures in a WampService, " +
	"or in a WampProcedure with failover whose invoke is single, first or last")

var errNoActivityNotices = fmt.Errorf("%w: Service.Active needs a router of wamp-operator 0.16.0 or later", errors.ErrUnsupported)

// Active reports whether the routers have chosen this instance, in the WampService whose lease a job would take. It needs no
// lease and no permission, and does not block. It is false without a connection. A connected instance of a pool is active.
// A planned change waits for the handlers of earlier events.
//
// Two instances can be active for a moment, or none. Work that must never overlap or be missed belongs in a [Service.Job].
//
// The error is [ErrNoElection], or matches [errors.ErrUnsupported] at a router that does not report the state.
func (s *Service) Active() (bool, error) {
	s.mu.Lock()
	candidates := s.leaseCandidates.all
	started := s.started
	s.mu.Unlock()
	s.candidacy.timeline.noteRead()
	s.candidacy.noteSessionEnd()
	switch on := s.client.current.Load(); {
	case started && len(candidates) == 0:
		return false, ErrNoElection
	case s.client.ctx.Err() != nil:
		return false, nil
	case on == nil || on.ctx.Err() != nil:
	case !on.abilities.ReportsActivity:
		return false, errNoActivityNotices
	case !on.hasElection(candidates):
		return false, ErrNoElection
	}
	return s.candidacy.timeline.active.Load(), nil
}

// WaitActive waits until [Service.Active] returns active, or an error. It also returns an error when ctx ends, and
// [ErrClosed] if the service stops without reaching that state.
func (s *Service) WaitActive(ctx context.Context, active bool) error {
	c := s.client
	if active {
		defer s.candidacy.timeline.beginWaitForActivation()()
	}
	for {
		c.mu.Lock()
		connected := c.changed
		c.mu.Unlock()
		changed := s.candidacy.timeline.nextChange()
		closed := c.ctx.Err() != nil
		if now, err := s.Active(); err != nil || now == active {
			return err
		}
		if closed {
			return ErrClosed
		}
		select {
		case <-connected:
		case <-changed:
		case <-c.ctx.Done():
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// These values of session.activity complete those of package wampext.
const (
	undecidedActivity wampext.Activity = "undecided"
	refusedActivity   wampext.Activity = "refused"
)

func (s *session) hasElection(candidates []*leaseCandidate) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.electedActivity(candidates) != wampext.NoElection
}

// electedActivity returns the state of the first procedure with an election, or "" while its REGISTER has no answer. s.mu must
// be held.
func (s *session) electedActivity(candidates []*leaseCandidate) wampext.Activity {
	for ; s.unelected < len(candidates); s.unelected++ {
		if state := s.activity[candidates[s.unelected].key]; state != wampext.NoElection {
			return state
		}
	}
	return wampext.NoElection
}

func (s *session) handleActivityNotice(n wampext.ActivityNotice) {
	// Store constants, because the notice's strings share the memory of the message.
	state := wampext.Unregistered
	for _, known := range [...]wampext.Activity{wampext.Active, wampext.Standby, wampext.NoElection} {
		if n.Activity == known {
			state = known
		}
	}
	if n.Undecided {
		state = undecidedActivity
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.setActivity(patternKey(n.Procedure, Options{"match": n.Match}), state)
}

// handleStateNotice passes the EVENT m to the service's keeper, and reports whether it is a notice about state.
func (s *session) handleStateNotice(m *wamp.Message) bool {
	notice, ok := wampext.ReadStateNotice(m)
	if ok && s.c.candidacy != nil && s.c.candidacy.keeper != nil {
		s.c.candidacy.keeper.handleNotice(s, notice)
	}
	return ok
}

// noteRegisterAnswer records the answer to the REGISTER of a declared procedure. s.mu must be held.
func (s *session) noteRegisterAnswer(key string, err error) {
	state := s.activity[key]
	notified := state != "" && state != refusedActivity // for a procedure with an election, a notice precedes REGISTERED
	_, refused := errors.AsType[*Error](err)
	switch {
	case err == nil && !notified, isRefusalWithoutLease(err):
		s.setActivity(key, wampext.NoElection)
	case refused:
		s.setActivity(key, refusedActivity)
	}
}

// setActivity records the state of a procedure. s.mu must be held.
func (s *session) setActivity(key string, state wampext.Activity) {
	if s.activity == nil {
		s.activity = map[string]wampext.Activity{}
	}
	if s.activity[key] == wampext.NoElection {
		s.unelected = 0
	}
	if state == wampext.Unregistered {
		delete(s.activity, key)
	} else {
		s.activity[key] = state
	}
	if s.c.candidacy != nil {
		s.c.candidacy.noteActivity(s)
	}
}
