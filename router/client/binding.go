package client

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"strings"
	"sync"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// binding is what registrations and subscriptions have in common: it is in place in one session after the other.
type binding struct {
	c       *Client
	what    wamp.MessageType
	uri     string
	options Options
	// resumeOptions, if set, returns the options for the next session.
	resumeOptions func() Options
	// bound adds it to the tables of a session, and unbind removes it. Both are called with s.mu held.
	bound, unbind func(s *session, id wamp.ID)

	turn chan struct{} // held by who asks the router
	done chan struct{}

	mu    sync.Mutex
	on    *session
	id    wamp.ID
	ended bool
	err   error
}

func (b *binding) init(c *Client, what wamp.MessageType, uri string, options []Options) {
	b.c, b.what, b.uri, b.turn, b.done = c, what, uri, make(chan struct{}, 1), make(chan struct{})
	for _, o := range options {
		if b.options == nil {
			b.options = Options{}
		}
		maps.Copy(b.options, o)
	}
}

// Done is closed when the end has come: it was asked for, the router revoked it, or the client was closed.
func (b *binding) Done() <-chan struct{} { return b.done }

// Err returns why it ended, after Done was closed: nil when that was asked for, [ErrClosed] with the client, else the
// router's reason.
func (b *binding) Err() error {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.err
}

// key names a topic with the way in which it matches.
func (b *binding) key() string {
	match, _ := b.options["match"].(string)
	typed, _ := b.options["match"].(Match)
	return cmp.Or(match, string(typed), "exact") + " " + b.uri
}

// hasTypedPattern reports whether the option match is a [Match] for a pattern, rather than a string.
func (b *binding) hasTypedPattern() bool {
	match := b.options["match"]
	return match == MatchPrefix || match == MatchWildcard
}

// end reports whether it had not ended before.
func (b *binding) end(err error) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.ended {
		return false
	}
	b.ended, b.err = true, err
	close(b.done)
	return true
}

// place is where it is, and its id there.
func (b *binding) place() (on *session, id wamp.ID, ended bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.on, b.id, b.ended
}

// claim waits for the turn to ask the router. It takes a free turn even if ctx has ended, as in a deferred Unsubscribe.
func (b *binding) claim(ctx context.Context) error {
	select {
	case b.turn <- struct{}{}:
		return nil
	default:
	}
	select {
	case b.turn <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// ensure puts it in place in a session, unless it is there already.
func (b *binding) ensure(ctx context.Context, s *session) error {
	if err := b.claim(ctx); err != nil {
		return err
	}
	defer func() { <-b.turn }()
	if on, _, ended := b.place(); on == s || ended {
		return nil
	}
	s.beginAsking(b.target())
	defer s.endAsking(b.target())
	options := b.options
	if b.resumeOptions != nil {
		options = b.resumeOptions()
	}
	asking, stop := s.whileCurrent(ctx) // a router answers no REGISTER of a session that is about to move
	defer stop()
	w, err := s.ask(asking, order{what: b.what, uri: b.uri}, &content{options: options}, func(s *session, id wamp.ID, abandoned bool) {
		if abandoned {
			s.giveUp(b.target(), id, nil)
			return
		}
		s.mu.Lock()
		defer s.mu.Unlock()
		b.mu.Lock()
		b.on, b.id = s, id
		b.mu.Unlock()
		b.bound(s, id)
	})
	if errors.Is(err, context.Canceled) && ctx.Err() == nil {
		return errGone
	}
	if err != nil {
		return err
	}
	w.free()
	return nil
}

// keep puts a new binding in place, where the client is connected, and has it restored from then on.
func (c *Client) keep(ctx context.Context, b *binding) error {
	c.mu.Lock()
	if c.conflicts(b) {
		c.mu.Unlock()
		return errFollowed
	}
	c.kept[b] = struct{}{}
	c.mu.Unlock()
	for {
		s, err := c.joined(ctx)
		if err == nil {
			err = b.ensure(ctx, s)
		}
		switch {
		case err == nil:
			return nil
		case errors.Is(err, errGone), errors.Is(err, ErrLost):
			if c.ctx.Err() == nil {
				continue
			}
			err = ErrClosed // joined returns the same session while Close waits for OnConnect
		}
		_ = b.release(ctx) // a restore may have put it in place meanwhile
		return err
	}
}

// drop ends a binding in the client, and reports whether it had not ended before.
func (c *Client) drop(b *binding) bool {
	c.mu.Lock()
	delete(c.kept, b)
	c.mu.Unlock()
	return b.end(nil)
}

// release ends a binding: it is restored no more, and removed where it is in place. ctx limits only the wait for that.
func (b *binding) release(ctx context.Context) error {
	if err := b.claim(ctx); err != nil {
		if b.c.drop(b) {
			go b.removeInTurn(ctx)
		}
		return err
	}
	defer func() { <-b.turn }()
	if !b.c.drop(b) {
		return nil
	}
	return b.remove(ctx)
}

// removeInTurn removes a binding after the request that is restoring it, which ends with its session at the latest.
func (b *binding) removeInTurn(ended context.Context) {
	b.turn <- struct{}{}
	_ = b.remove(ended) // the program has got the context's error
	<-b.turn
}

// remove takes a binding out of its session. The caller has the turn.
func (b *binding) remove(ctx context.Context) error {
	on, id, _ := b.place()
	if on == nil {
		return nil
	}
	err := on.giveUp(b.target(), id, b.unbind).wait(ctx)
	if errors.Is(err, errGone) || errors.Is(err, ErrLost) {
		return nil // it ended with the session
	}
	return err
}

// revoked takes an UNREGISTERED or UNSUBSCRIBED that nobody asked for.
func (s *session) revoked(m *wamp.Message) {
	why := &Error{URI: wamp.ErrCanceled}
	if reason, _ := m.Dict.Str("reason"); reason != "" {
		why.URI = strings.Clone(reason)
	}
	var ended []*binding
	s.mu.Lock()
	if id, ok := m.Dict.Uint("registration"); ok {
		for _, r := range s.procedures[wamp.ID(id)] {
			ended = append(ended, &r.binding)
		}
		delete(s.procedures, wamp.ID(id))
		delete(s.leaving, wamp.ID(id))
	}
	if id, ok := m.Dict.Uint("subscription"); ok {
		for _, sub := range s.topics[wamp.ID(id)] {
			ended = append(ended, &sub.binding)
		}
		delete(s.topics, wamp.ID(id))
	}
	s.mu.Unlock()
	for _, b := range ended {
		if on, _, _ := b.place(); on == s {
			s.c.mu.Lock()
			delete(s.c.kept, b)
			s.c.mu.Unlock()
			b.end(why)
		}
	}
}
