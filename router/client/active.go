package client

import (
	"context"
	"fmt"
	"time"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	onActive  = "wamp.registration.on_active"
	getActive = "wamp.registration.get_active"
	// activeTimeout is how long a callee keeps its state while the router does not confirm it.
	activeTimeout = 5 * time.Second
)

// Activation is the state of a callee of a single, first or last procedure.
type Activation struct {
	// Active reports whether this callee gets the calls.
	Active bool
	// Term identifies the activation, if the WampProcedure has spec.failover. With failover.exclusive it
	// is a fencing token. It is 0 for a standby.
	Term uint64
}

// OnActive calls f with the state of this callee, and again at each change until the registration ends.
// A callee without a session or a registration is a standby. The first call of the procedure can arrive
// before f runs, and a callee that is cut off learns it late: this is a notification, not a lock.
//
// f runs in one goroutine. Close waits for it, so it must not call Close. The context is for the setup alone.
// The role has to subscribe to wamp.registration.on_active and call wamp.registration.get_active.
func (r *Registration) OnActive(ctx context.Context, f func(Activation)) error {
	w := &activeWatch{r: r, notify: f, changed: make(chan struct{}, 1)}
	if _, err := r.c.Call(ctx, getActive, r.uri, w.match()); err != nil {
		return fmt.Errorf("%s: %w", getActive, err)
	}
	var err error
	if w.events, err = r.c.Subscribe(ctx, onActive, w.event); err != nil {
		return fmt.Errorf("%s: %w", onActive, err)
	}
	r.c.mu.Lock()
	defer r.c.mu.Unlock()
	if r.c.ctx.Err() != nil {
		return ErrClosed
	}
	r.c.running.Go(w.run)
	return nil
}

// activeWatch follows the active callee of one registration. An event only triggers a new query, so
// the order of events and results does not matter.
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

func (w *activeWatch) match() Kwargs {
	if match, ok := w.r.options["match"]; ok {
		return Kwargs{"match": match}
	}
	return nil
}

func (w *activeWatch) event(e *Event) {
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
		s, err := c.joined(c.ctx)
		again := err == nil && w.follow(s)
		w.set(Activation{})
		if !again {
			_ = w.events.Unsubscribe(c.ctx) // fails only if the client is closed
			return
		}
	}
}

// follow reports the state in one session. It returns true if the watch goes on in the next one.
func (w *activeWatch) follow(s *session) bool {
	for {
		state, err := w.query(s)
		w.set(state)
		var retry <-chan time.Time
		revoked := w.events.Done()
		if err != nil || w.events.Err() != nil { // without the subscription, polling is all that is left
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
	// The deadline does not apply here: a canceled REGISTER would be undone.
	for _, b := range []*binding{&w.events.binding, &w.r.binding} {
		if err := b.ensure(s.ctx, s); err != nil {
			return Activation{}, err
		}
	}
	answer, err := s.ask(ctx, order{what: wamp.Call, uri: getActive}, &content{args: []any{w.r.uri}, kwargs: w.match()}, nil)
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
