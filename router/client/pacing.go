package client

import (
	"errors"
	"math/rand/v2"
	"net/http"
	"strconv"
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/router/transport"
)

// WAMP_MAX_BACKOFF is for large fleets, whose attempts to connect would overload a gateway that is down. It makes a client
// paced: once its back-off is above serviceBackoff, the client makes one attempt per pause, however many addresses it has and
// however they fail. It also honors the Retry-After of a refused handshake.

// connectedBackoff returns the limit of the back-off for everything but a long outage. It limits the pauses between attempts
// to restore registrations and subscriptions.
func (c *Client) connectedBackoff() time.Duration {
	if c.cfg.paced {
		return min(c.cfg.MaxBackoff, serviceBackoff)
	}
	return c.cfg.MaxBackoff
}

// wasStable reports whether a session that has ended after the time lasted resets the back-off. A link that stalls after each
// log-in must not keep the pauses short, so the session has to outlast the longest pause, unless its router has stopped.
func (c *Client) wasStable(s *session, lasted time.Duration) bool {
	if s.isRouterStopping() || s.isMoving() {
		return lasted > c.connectedBackoff()
	}
	return lasted > c.cfg.MaxBackoff
}

// connectPaced continues connectAndRun for a paced client, after each address has failed once.
func (c *Client) connectPaced(retries *retryLog) {
	last := len(c.cfg.Addresses) - 1
	pauses := newBackoff(minBackoff, c.cfg.MaxBackoff)
	s, _ := c.reopen(last, jittered(pauses.NextBackOff()), pauses, retries)
	if s != nil {
		c.setCurrent(s)
		c.run(s)
	}
}

// addressHolds records which addresses have asked the client to stay away. Its zero value has no holds.
type addressHolds struct {
	mu sync.Mutex
	// byAddress has the latest hold for each index of Config.Addresses. It may have expired.
	byAddress map[int]addressHold
}

type addressHold struct {
	until   time.Time
	refusal error
}

// record holds the address back for about the time that err asks for, but at most for limit.
func (h *addressHolds) record(at int, err error, limit time.Duration) {
	refusal, ok := errors.AsType[*transport.RetryAfterError](err)
	if !ok {
		return
	}
	delay := spreadDelay(parseRetryAfter(refusal.RetryAfter, limit), limit)
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.byAddress == nil {
		h.byAddress = map[int]addressHold{}
	}
	h.byAddress[at] = addressHold{until: time.Now().Add(delay), refusal: err}
}

// spreadDelay returns a random time from asked to one and a half times that, because a server names the same time to all
// clients. It leaves a fifth of limit for that range, and never exceeds limit.
func spreadDelay(asked, limit time.Duration) time.Duration {
	shortest := min(max(asked, 0), limit*4/5)
	longest := min(shortest*3/2, limit)
	return shortest + rand.N(longest-shortest+1)
}

// refusal returns the error with which the address was refused, or nil if the address is not held back.
func (h *addressHolds) refusal(at int) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	if hold := h.byAddress[at]; time.Now().Before(hold.until) {
		return hold.refusal
	}
	return nil
}

// next returns the first of n addresses after the index previous that is not held back. If all are, it returns the address
// whose hold ends first, and the time until then.
func (h *addressHolds) next(previous, n int) (at int, wait time.Duration) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for step := 1; step <= n; step++ {
		candidate := (previous + step) % n
		left := time.Until(h.byAddress[candidate].until)
		if left <= 0 {
			return candidate, 0
		}
		if step == 1 || left < wait {
			at = candidate
			wait = left
		}
	}
	return at, wait
}

// clear ends all holds.
func (h *addressHolds) clear() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.byAddress = nil
}

// parseRetryAfter returns the delay that a Retry-After header asks for, up to limit. The header has seconds or an HTTP date
// (RFC 9110, section 10.2.3). Any other value asks for no delay.
func parseRetryAfter(header string, limit time.Duration) time.Duration {
	seconds, err := strconv.ParseUint(header, 10, 32)
	if err == nil || errors.Is(err, strconv.ErrRange) {
		return min(time.Duration(seconds)*time.Second, limit)
	}
	date, err := http.ParseTime(header)
	if err != nil {
		return 0
	}
	return min(time.Until(date), limit)
}
