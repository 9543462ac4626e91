package realms

import (
	"context"
	"math/rand/v2"
	"time"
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

// endAt ends the session when the client's token expires. Its open calls can end before, and the
// client is to connect again with a new token.
func (h *handler) endAt(expires time.Time) {
	if expires.IsZero() {
		return
	}
	left := time.Until(expires)
	lead := min(expiryLead, left/10)
	lead += rand.N(max(lead, 1)) // the tokens of a callee and its standbys often expire together
	h.expiry = time.AfterFunc(left-lead, func() {
		if h.dealer.Registered() {
			h.expire(expires)
			return
		}
		time.AfterFunc(time.Until(expires)-lead/lastPart, func() { h.expire(expires) })
	})
}

// expire ends the session when it has no open calls, and at the latest when the token expires.
func (h *handler) expire(end time.Time) {
	ctx, cancel := context.WithDeadline(h.session.Context(), end)
	defer cancel()
	h.retire(ctx)
	h.session.Expire(tokenExpired)
}
