package realms

import (
	"context"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/router/auth"
)

const (
	// expiryLead is how long before its token expires a callee gets its last invocation, at most a tenth of
	// the time that the token is valid. A random part of as much again is added.
	expiryLead = 30 * time.Second
	// lastPart divides that time: sessions without registrations end in the last tenth of it.
	lastPart = 10
	// tokenExpired is the message for the client.
	tokenExpired = "the token has expired: connect again with a new one"
)

// expiry ends a session with its token, unless the client renews that in time. See renewal.go.
type expiry struct {
	// renewing is true while a renewal waits for the authorizer.
	renewing atomic.Bool

	mu sync.Mutex
	// identity is that of the newest token. It is replaced as a whole, so a timer recognizes that its token is outdated.
	identity *auth.Identity
	timer    *time.Timer
	// ending is true once the session is being ended, which cannot be undone.
	ending bool
}

// watchExpiry ends the session when the client's token expires. Its open calls can end before, and the
// client is to connect again with a new token.
func (h *handler) watchExpiry() {
	if h.expiry == nil {
		return
	}
	h.expiry.mu.Lock()
	defer h.expiry.mu.Unlock()
	h.scheduleExpiry()
}

// newExpiry returns nil for a session without a token.
func newExpiry(identity *auth.Identity) *expiry {
	if identity.Expires.IsZero() {
		return nil
	}
	return &expiry{identity: identity}
}

// scheduleExpiry starts the timer for the newest token. Called with expiry.mu held.
func (h *handler) scheduleExpiry() {
	e := h.expiry
	token := e.identity
	left := time.Until(token.Expires)
	lead := min(expiryLead, left/10)
	lead += rand.N(max(lead, 1)) // the tokens of a callee and its standbys often expire together
	e.timer = time.AfterFunc(left-lead, func() {
		if h.dealer.Registered() {
			h.expire(token)
			return
		}
		e.mu.Lock()
		defer e.mu.Unlock()
		if e.identity == token && !e.ending {
			e.timer = time.AfterFunc(time.Until(token.Expires)-lead/lastPart, func() { h.expire(token) })
		}
	})
}

// expire ends the session when it has no open calls, and at the latest when the token expires.
func (h *handler) expire(token *auth.Identity) {
	if !h.expiry.beginEnd(token) {
		return
	}
	ctx, cancel := context.WithDeadline(h.session.Context(), token.Expires)
	defer cancel()
	h.retire(ctx)
	h.session.Expire(tokenExpired)
}

// beginEnd reports whether the session is to be ended for a token. No renewal succeeds afterwards.
func (e *expiry) beginEnd(token *auth.Identity) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.identity != token || e.ending {
		return false
	}
	e.ending = true
	return true
}

// stop ends the timer of a session that has ended.
func (e *expiry) stop() {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.ending = true
	e.timer.Stop()
}

// identity returns the session's identity as its newest token proves it. Only the expiry and the checks for new rules
// are to be taken from it.
func (h *handler) identity() auth.Identity {
	if h.expiry == nil {
		return h.session.Identity
	}
	h.expiry.mu.Lock()
	defer h.expiry.mu.Unlock()
	return *h.expiry.identity
}
