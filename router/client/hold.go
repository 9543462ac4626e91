package client

import (
	"context"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A callee may rely on what a session does first: its registrations, its subscriptions and OnConnect. So after a move, the
// repeats wait for these. Later calls of the same procedures wait behind the repeats, unless OnConnect makes them. All
// other requests pass, since OnConnect may depend on them. A call that cannot wait any longer releases itself and all earlier
// ones, which keeps their order.
//
// The repeats from a router before 0.10.0 have the empty prefix, so a later call of another URI may or may not belong to
// their procedure. Such a call releases the repeats and follows them: it neither waits for OnConnect nor overtakes them.

const (
	// maxHold is how long the repeats of a move wait at most.
	maxHold = time.Second
	// holdShare is the inverse of the part of its remaining time that a call waits at most.
	holdShare = 4
)

// hold delays the repeats in the session that follows a move.
type hold struct {
	// uris and prefixes have the procedures of the repeats. They do not change once listed is closed.
	uris     map[string]bool
	prefixes []string
	listed   chan struct{}

	mu      sync.Mutex
	changed sync.Cond
	// released is the highest request id of the old session whose repeat may be sent. It never decreases.
	released wamp.ID
}

// holdAfter returns the hold for the session that follows old, or nil if its repeats have nothing to wait for.
func (c *Client) holdAfter(old *session) *hold {
	old.mu.Lock()
	moved := old.moved
	old.mu.Unlock()
	if !moved || c.cfg.OnConnect == nil && len(c.bindings()) == 0 {
		return nil
	}
	h := &hold{uris: map[string]bool{}, listed: make(chan struct{})}
	h.changed.L = &h.mu
	time.AfterFunc(maxHold, h.end)
	return h
}

// list records the procedures of the repeats. It is called once.
func (h *hold) list(repeats []*repeat) {
	for _, r := range repeats {
		h.uris[r.uri] = true
		if r.hasPrefix && !slices.Contains(h.prefixes, r.prefix) {
			h.prefixes = append(h.prefixes, r.prefix)
		}
	}
	close(h.listed)
}

// covers reports whether a call of a URI may be for the procedure of a repeat.
func (h *hold) covers(uri string) bool {
	return h.uris[uri] || slices.ContainsFunc(h.prefixes, func(prefix string) bool { return strings.HasPrefix(uri, prefix) })
}

// mayBeUnrelated reports whether the empty prefix covers a URI that no repeat has.
func (h *hold) mayBeUnrelated(uri string) bool {
	return !h.uris[uri] && slices.Contains(h.prefixes, "")
}

// await returns when the repeat of a request may be sent.
func (h *hold) await(request wamp.ID) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for h.released < request {
		h.changed.Wait()
	}
}

// release lets the repeats go up to that of a request.
func (h *hold) release(request wamp.ID) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.released = max(h.released, request)
	h.changed.Signal()
}

// end releases all repeats.
func (h *hold) end() { h.release(wamp.MaxID) }

// limit releases the repeats up to that of a request when a call with ctx has waited for its share, unless stop is called first.
func (h *hold) limit(ctx context.Context, request wamp.ID) (stop func()) {
	deadline, ok := ctx.Deadline()
	if !ok {
		return func() {}
	}
	timer := time.AfterFunc(time.Until(deadline)/holdShare, func() { h.release(request) })
	return func() { timer.Stop() }
}

// callOnConnect calls Config.OnConnect. Its frame is what inOnConnect looks for.
func (c *Client) callOnConnect(s *session) { c.cfg.OnConnect(s.Session) }

// inOnConnect reports whether repeats wait, and the calling goroutine runs Config.OnConnect. That function gets no context
// which could mark its calls, so only the stack shows it.
func (c *Client) inOnConnect() bool {
	s := c.live.Load()
	if s == nil || !s.repeating.Load() || c.cfg.OnConnect == nil {
		return false
	}
	name := runtime.FuncForPC(reflect.ValueOf((*Client).callOnConnect).Pointer()).Name()
	var stack [256]uintptr
	frames := runtime.CallersFrames(stack[:runtime.Callers(0, stack[:])])
	for {
		frame, more := frames.Next()
		if frame.Function == name {
			return true
		}
		if !more {
			return false
		}
	}
}
