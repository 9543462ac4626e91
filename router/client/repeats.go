package client

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/wamp-operator/wamp-operator/router/internal/base/move"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A router that ends a session hands back the calls that have reached no callee: with an ERROR, or by leaving them
// without an answer at GOODBYE. The goroutine that reads the connection lists each as a repeat of that session. The next
// session gives the repeats their turns, one at a time and in the order of their request ids. New calls and events wait
// until that is over (P7), unless the session has a hold.

// repeatPolicy selects the calls that are repeated in the next session.
type repeatPolicy uint8

const (
	// noRepeat is for requests that concern one session, or whose order does not matter.
	noRepeat repeatPolicy = iota
	// repeatInMove does not repeat a call that is refused outside a move, since no other router may be left.
	repeatInMove
	repeatAlways
)

// repeat is the position of a call that a session has handed back. The call must end it with content.endRepeat.
type repeat struct {
	from    *session
	request wamp.ID
	uri     string
	// prefix is what all URIs of the called procedure begin with, if hasPrefix is set.
	prefix    string
	hasPrefix bool
	// turn gets the next session when the earlier repeats have been sent.
	turn chan *session
	done chan struct{}
}

// handsBack reports whether a call that has ended in err is to be repeated in the next session. m may be nil.
func (s *session) handsBack(m *wamp.Message, err error, policy repeatPolicy) bool {
	if policy == noRepeat || err == nil {
		return false
	}
	if m == nil {
		return errors.Is(err, errGone)
	}
	if m.URI != wamp.ErrUnavailable || !errors.Is(err, ErrNotExecuted) {
		return false
	}
	marked, _ := m.Dict.Bool(move.HandedBackKey)
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.moved || marked && policy == repeatAlways
}

// addRepeat lists a call that the session has handed back. It returns nil if the next session has already taken the list.
// The call is then repeated like a new one. refusal is the router's ERROR, or nil.
func (s *session) addRepeat(request wamp.ID, uri string, refusal *wamp.Message) *repeat {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.repeatsTaken {
		return nil
	}
	r := &repeat{from: s, request: request, uri: uri, turn: make(chan *session, 1), done: make(chan struct{})}
	if !s.abilities.AddressedCalls { // routers before 0.10.0 name no prefix, so any URI may belong to the procedure
		r.hasPrefix = true
	} else if refusal != nil {
		if prefix, ok := refusal.Dict.Str(move.PrefixKey); ok {
			r.prefix = strings.Clone(prefix)
			r.hasPrefix = true
		}
	}
	s.repeats = append(s.repeats, r)
	return r
}

// takeRepeats returns the repeats of a session that is no longer current, in their order.
func (s *session) takeRepeats() []*repeat {
	if s.repeating.Load() {
		<-s.repeated
	}
	s.mu.Lock()
	incomplete := s.stops && !s.moved && (s.open.n > 0 || s.over)
	s.mu.Unlock()
	if incomplete {
		<-s.ended // only the router's second GOODBYE shows which calls it has not begun
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	repeats := s.repeats
	s.repeats = nil
	s.repeatsTaken = true
	slices.SortStableFunc(repeats, func(a, b *repeat) int { return cmp.Compare(a.request, b.request) })
	return repeats
}

// replace makes requests go to the session next, beginning with the repeats of old.
func (c *Client) replace(old, next *session) {
	next.hold = c.holdAfter(old)
	next.repeated = make(chan struct{})
	next.repeating.Store(true)
	c.use(next)
	go func() {
		repeats := old.takeRepeats()
		if next.hold != nil {
			next.hold.list(repeats)
		}
		for _, r := range repeats {
			if next.hold != nil {
				next.hold.await(r.request)
			}
			r.turn <- next
			<-r.done
		}
		next.repeating.Store(false)
		close(next.repeated)
	}()
}

// sessionFor returns the session for a call or an event, when all that must precede it has been sent. connecting limits
// the wait for a connection, and must end with ctx. Unless there is an error, session.ship or endRepeat must follow.
func (c *Client) sessionFor(ctx, connecting context.Context, o order, what *content) (*session, error) {
	if what.repeat != nil {
		s, err := what.repeat.awaitTurn(ctx, connecting)
		if err != nil {
			what.endRepeat()
		}
		return s, err
	}
	s, err := c.joined(connecting)
	if err != nil || !s.repeating.Load() {
		return s, err
	}
	return s, s.awaitRepeats(ctx, o, what)
}

// awaitRepeats returns when a new request may be sent in a session that has repeats.
func (s *session) awaitRepeats(ctx context.Context, o order, what *content) error {
	if s.hold != nil {
		if err := s.c.await(ctx, s.hold.listed); err != nil {
			return err
		}
		if o.what != wamp.Call || !s.hold.covers(o.uri) || what.ofOnConnect || s.c.inOnConnect() {
			return nil
		}
		if s.hold.mayBeUnrelated(o.uri) {
			s.hold.end()
		}
		stop := s.hold.limit(ctx, wamp.MaxID)
		defer stop()
	}
	return s.c.await(ctx, s.repeated)
}

// await waits until done is closed. It returns an error if ctx ends first, or the client is closed.
func (c *Client) await(ctx context.Context, done <-chan struct{}) error {
	select {
	case <-done:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	case <-c.ctx.Done():
		return ErrClosed
	}
}

func (r *repeat) awaitTurn(ctx, connecting context.Context) (*session, error) {
	c := r.from.c
	select {
	case <-r.from.ctx.Done():
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	next, err := c.joined(connecting)
	if err != nil {
		return nil, err
	}
	if next.hold != nil {
		stop := next.hold.limit(ctx, r.request)
		defer stop()
	}
	select {
	case s := <-r.turn:
		return s, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	case <-c.ctx.Done():
		return nil, ErrClosed
	}
}

// shipRepeat is ship for a repeat that has its turn.
func (s *session) shipRepeat(ctx context.Context, o order, what *content, r receiver) (wamp.ID, error) {
	defer close(what.repeat.done)
	what.repeat = nil // beforehand, since the answer may come before ship returns
	id, err := s.ship(ctx, o, what, r)
	if errors.Is(err, errGone) {
		what.repeat = s.addRepeat(wamp.MaxID, o.uri, nil) // behind the repeats that this session has sent
	}
	return id, err
}

// endRepeat gives up the position of a call that is not sent again, if it has one.
func (c *content) endRepeat() {
	if c.repeat != nil {
		close(c.repeat.done)
		c.repeat = nil
	}
}
