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
	// expiryLead is how long before a callee's token expires the router begins to close its session. It is capped at a tenth
	// of the token's remaining lifetime, and random jitter of up to the same length is added.
	expiryLead = 30 * time.Second
	// nonCalleeLeadDivisor applies to a session without registrations whose token expires. The router begins to close such a
	// session only a tenth as long before the expiry as it would a callee's.
	nonCalleeLeadDivisor = 10
	// tokenExpired is the GOODBYE message for a session whose token expires.
	tokenExpired = "the token has expired: connect again with a new one"
	// certificateExpired is the GOODBYE message for a session whose client certificate expires.
	certificateExpired = "the certificate has expired: connect again with a new one"
	// secretReplaced is the GOODBYE message for a session whose ticket, password or secret was replaced.
	secretReplaced = "the secret of this log-in was replaced: connect again with the new one"
)

// tokenExpiry holds the timer that ends a session when its token expires, unless the client renews the token in time. See
// renewal.go. A client certificate is treated as a token that cannot be renewed.
type tokenExpiry struct {
	// renewing is true while a renewal waits for the authorizer.
	renewing atomic.Bool

	mu sync.Mutex
	// identity comes from the newest token. A renewal replaces the pointer, so a timer can tell by comparison that its token
	// is outdated.
	identity *auth.Identity
	timer    *time.Timer
	// ending is true once the session is being ended, which cannot be undone.
	ending bool
}

// watchExpiry starts the timer that ends the session when the client's token expires. The timer fires early enough for open
// calls to finish. The client should then reconnect with a new token.
func (h *handler) watchExpiry() {
	if h.expiry == nil {
		return
	}
	h.expiry.mu.Lock()
	defer h.expiry.mu.Unlock()
	h.scheduleExpiry()
}

// newExpiry returns the expiry state for a session, or nil if identity does not expire.
func newExpiry(identity *auth.Identity) *tokenExpiry {
	if identity.Expires.IsZero() {
		return nil
	}
	return &tokenExpiry{identity: identity}
}

// scheduleExpiry starts the timer that closes the session before its newest token expires. Called with h.expiry.mu held.
func (h *handler) scheduleExpiry() {
	e := h.expiry
	token := e.identity
	left := time.Until(token.Expires)
	lead := min(expiryLead, left/10)
	lead += rand.N(max(lead, 1)) // jitter: the tokens of a callee and its standbys often expire together
	e.timer = time.AfterFunc(left-lead, func() {
		if h.dealer.Registered() {
			h.expire(token)
			return
		}
		e.mu.Lock()
		defer e.mu.Unlock()
		if e.identity == token && !e.ending {
			e.timer = time.AfterFunc(time.Until(token.Expires)-lead/nonCalleeLeadDivisor, func() { h.expire(token) })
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
	h.windDown(ctx)
	if token.HasToken() && !token.Expires.Equal(h.session.Info().CertificateExpiry()) {
		h.session.Expire(tokenExpired)
	} else {
		h.session.Expire(certificateExpired)
	}
}

// endForReplacedSecret ends the session when it has no open calls, and at the latest when ctx ends.
func (h *handler) endForReplacedSecret(ctx context.Context) {
	if h.session.Open() {
		h.windDown(ctx)
		h.session.Expire(secretReplaced)
	}
}

// beginEnd marks the session as ending, after which no renewal succeeds. It returns false, and does nothing, if token has
// been renewed or the session is already ending.
func (e *tokenExpiry) beginEnd(token *auth.Identity) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.identity != token || e.ending {
		return false
	}
	e.ending = true
	return true
}

// stop ends the timer of a session that has ended.
func (e *tokenExpiry) stop() {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.ending = true
	e.timer.Stop()
}

// identity returns the identity from the session's newest token. Use it only for the expiry time and for checks against
// changed realm rules; for anything else, use session.Identity.
func (h *handler) identity() auth.Identity {
	if h.expiry == nil {
		return h.session.Identity
	}
	h.expiry.mu.Lock()
	defer h.expiry.mu.Unlock()
	return *h.expiry.identity
}

// TokenExpiry implements session.Handler.
func (h *handler) TokenExpiry() time.Time { return h.identity().Expires }
