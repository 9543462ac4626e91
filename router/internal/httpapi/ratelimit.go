package httpapi

import (
	"cmp"
	"net"
	"net/netip"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/internal/session"
	"github.com/wamp-operator/wamp-operator/router/transport"
)

// rateLimit limits the rate of each principal's HTTP requests. It refuses requests beyond the limit, because a request has
// no connection of its own whose reads could be throttled.
type rateLimit struct {
	rate, burst int
	exempt      func(*session.Session) bool // may be nil

	mu      sync.Mutex
	senders map[sender]*rate.Limiter
	sweptAt time.Time
}

// sender is the key of a rate limiter: a principal, or all anonymous clients with the same address.
type sender struct {
	realm, authID string
	address       netip.Prefix
}

// sweepInterval is how often the rate limiters with a full token bucket are deleted.
const sweepInterval = 10 * time.Second

func newRateLimit(perSecond, burst int, exempt func(*session.Session) bool) *rateLimit {
	return &rateLimit{rate: perSecond, burst: cmp.Or(burst, perSecond), exempt: exempt, senders: map[sender]*rate.Limiter{}}
}

// limitedByAddress reports whether a request is rate-limited by its client's address instead of its principal.
func limitedByAddress(s *session.Session) bool { return s.Identity.Method == auth.Anonymous }

// take charges one request to the sender's rate limit. It returns 0 if the request is allowed, and otherwise how long the
// client should wait.
func (r *rateLimit) take(s *session.Session, peer net.Addr) time.Duration {
	if r.rate <= 0 || r.exempt != nil && r.exempt(s) {
		return 0
	}
	who := sender{realm: s.Realm, authID: s.Identity.AuthID}
	if limitedByAddress(s) {
		who.authID, who.address = "", transport.NetworkOf(peer)
	}
	now := time.Now()
	r.mu.Lock()
	defer r.mu.Unlock()
	if now.Sub(r.sweptAt) > sweepInterval {
		r.sweptAt = now
		for who, l := range r.senders {
			if l.TokensAt(now) >= float64(r.burst) {
				delete(r.senders, who)
			}
		}
	}
	l := r.senders[who]
	if l == nil {
		l = rate.NewLimiter(rate.Limit(r.rate), r.burst)
		r.senders[who] = l
	}
	if l.AllowN(now, 1) {
		return 0
	}
	return time.Second / time.Duration(r.rate)
}
