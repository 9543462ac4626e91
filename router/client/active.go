package client

import (
	"context"
	"fmt"
	"time"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	onActiveTopic      = "wamp.registration.on_active"
	getActiveProcedure = "wamp.registration.get_active"
	// activeTimeout limits a get_active call. If the router does not answer in time, the callee is reported as a standby.
	activeTimeout = 5 * time.Second
)

// Activation says whether a callee is active or a standby. It applies to the invocation policies single, first and last.
type Activation struct {
	// Active is true if the routers send the procedure's calls to this callee.
	Active bool
	// Term is a number that grows with each change of the active callee, if the WampProcedure has spec.failover. With
	// failover.exclusive it is a fencing token. It is 0 for a standby.
	Term uint64
}

// OnActive calls f with the state of this callee, and again at each change until the registration ends. A callee without a
// session or a registration is a standby. This is a notification, not a lock: the first call of the procedure can arrive
// before f runs, and a callee that is cut off from its router learns of its replacement late.
//
// All calls of f run in one goroutine. Close waits for f, so f must not call Close. ctx limits only the setup. The client's
// role needs permission to subscribe to wamp.registration.on_active and to call wamp.registration.get_active.
// [Service.Active] needs neither.
func (r *Registration) OnActive(ctx context.Context, f func(Activation)) error {
	w := &activeWatch{r: r, notify: f, changed: make(chan struct{}, 1)}
	if _, err := r.c.Call(ctx, getActiveProcedure, r.uri, w.matchKwargs()); err != nil {
		return fmt.Errorf("%s: %w", getActiveProcedure, err)
	}
	w.events = r.c.newSubscription(onActiveTopic, eventHandlers{handler: w.handleEvent}, []Options{{resumeOption: false}})
	w.events.queue.hooks = nil // the handler is not the program's
	w.events.queue.candidacy = nil
	if err := r.c.addBinding(ctx, &w.events.binding); err != nil {
		return fmt.Errorf("%s: %w", onActiveTopic, err)
	}
	r.c.mu.Lock()
	defer r.c.mu.Unlock()
	if r.c.ctx.Err() != nil {
		return ErrClosed
	}
	r.c.running.Go(w.run)
	return nil
}

// activeWatch tracks whether one registration is the active callee, for OnActive. An on_active event only triggers a new
// get_active call, so the order of events and results does not matter.
type activeWatch struct {
	r       *Registration
	events  *Subscription
	changed chan struct{}
	notify  func(Activation)
	last    *Activation
}

// activeCallee is the result of get_active, and the third argument of on_active.
type activeCallee struct {
	URI           string
	Session, Term uint64
}

func (w *activeWatch) matchKwargs() Kwargs {
	if match, ok := w.r.options["match"]; ok {
		return Kwargs{"match": match}
	}
	return nil
}

func (w *activeWatch) handleEvent(e *Event) {
	var active activeCallee
	if e.Decode(nil, nil, &active) == nil && active.URI == w.r.uri {
		select {
		case w.changed <- struct{}{}:
		default:
		}
	}
}

func (w *activeWatch) set(state Activation) {
	if w.last == nil || *w.last != state {
		w.last = &state
		w.notify(state)
	}
}

func (w *activeWatch) run() {
	c := w.r.c
	for {
		s, err := c.awaitSession(c.ctx)
		again := err == nil && w.watchSession(s)
		w.set(Activation{})
		if !again {
			_ = w.events.Unsubscribe(c.ctx) // fails only if the client is closed
			return
		}
	}
}

// watchSession passes each change of the Activation to w.notify, until s or the registration ends. It returns true if the
// watch should continue in the next session.
func (w *activeWatch) watchSession(s *session) bool {
	for {
		state, err := w.query(s)
		w.set(state)
		var retry <-chan time.Time
		revoked := w.events.Done()
		if err != nil || w.events.Err() != nil { // poll get_active if it has failed, or the subscription to on_active has ended
			retry, revoked = time.After(time.Second), nil
		}
		select {
		case <-w.changed:
		case <-retry:
		case <-revoked:
		case <-w.r.Done():
			return false
		case <-s.ctx.Done():
			return s.c.ctx.Err() == nil
		}
	}
}

func (w *activeWatch) query(s *session) (Activation, error) {
	ctx, cancel := context.WithTimeout(s.ctx, activeTimeout)
	defer cancel()
	// Wait until the on_active subscription and the registration exist in this session. Use s.ctx, which has no timeout,
	// because canceling the wait would undo the REGISTER.
	for _, b := range []*binding{&w.events.binding, &w.r.binding} {
		if err := b.ensureEstablished(s.ctx, s); err != nil {
			return Activation{}, err
		}
	}
	answer, err := s.roundTrip(ctx, requestHead{msgType: wamp.Call, uri: getActiveProcedure}, &outgoingContent{args: []any{w.r.uri}, kwargs: w.matchKwargs()})
	if err != nil {
		return Activation{}, err
	}
	defer answer.free()
	var active activeCallee
	if err := answer.result.Decode(&active); err != nil || active.Session != s.ID {
		return Activation{}, err
	}
	return Activation{Active: true, Term: active.Term}, nil
}
