package client

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/dialing"
	"github.com/wamp-operator/wamp-operator/router/transport"
)

// dialResult is the result of one attempt to connect.
type dialResult struct {
	conn         transport.Conn
	stats        *transport.Stats // traffic counters of this connection only
	addressIndex int              // index in Config.Addresses
	took         time.Duration
	err          error
}

// fallbackDelay is how long an address may hang before the next address is tried in parallel. It does not apply if Config.Spread
// or Config.RedialAfter is set.
const fallbackDelay = 2 * time.Second

// fallbackDelayWithin returns how long an address may hang before the next is tried in parallel: fallbackDelay, or half of the time
// that ctx has left if that is shorter.
func fallbackDelayWithin(ctx context.Context) time.Duration {
	deadline, ok := ctx.Deadline()
	if !ok {
		return fallbackDelay
	}
	return min(fallbackDelay, time.Until(deadline)/2)
}

// dial connects to Config.Addresses[first]. While that attempt hangs, it starts parallel attempts, and returns the first to
// succeed. If c.redialsNextAddress is set, each new attempt goes to the next address. Otherwise dial tries the same address
// again, where a load balancer can choose another router, and tries each following address only after fallbackDelay. No
// attempt is canceled before dialTimeout, so dial also succeeds on a slow network.
func (c *Client) dial(ctx context.Context, first int) dialResult {
	// Get the headers before the timers start, so that a slow HeaderFunc does not look like a slow address.
	header, err := c.handshakeHeader(ctx)
	if err != nil {
		return dialResult{addressIndex: first, err: err}
	}
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	results := make(chan dialResult)
	var attempts sync.WaitGroup
	defer attempts.Wait()
	defer cancel()
	finished := make(chan struct{})
	defer close(finished)

	pending := 0
	begin := func(at int) {
		pending++
		attempts.Go(func() {
			result := c.dialAddress(ctx, at, header)
			select {
			case results <- result:
			case <-finished:
				if result.err == nil {
					result.conn.Abort()
					<-result.conn.Done()
				}
			}
		})
	}

	// latest is the index of the last address to which dial has advanced. fallback fires when it is time to try the next
	// address.
	latest := first
	var fallback <-chan time.Time
	advance := func(to int) {
		latest = to % len(c.cfg.Addresses)
		begin(latest)
		fallback = nil
		if !c.redialsNextAddress && (latest+1)%len(c.cfg.Addresses) != first {
			fallback = time.After(fallbackDelayWithin(ctx))
		}
	}

	advance(first)
	delay := c.cfg.RedialAfter
	redial := time.NewTimer(delay)
	defer redial.Stop()
	failures := make([]error, len(c.cfg.Addresses)) // the last error of each address
	for pending > 0 {
		select {
		case result := <-results:
			if result.err == nil {
				return result
			}
			failures[result.addressIndex] = result.err
			pending--
			if fallback != nil && result.addressIndex == latest && latest != first && ctx.Err() == nil {
				advance(latest + 1)
			}
		case <-fallback:
			if ctx.Err() == nil {
				advance(latest + 1)
			}
		case <-redial.C:
			if ctx.Err() != nil {
				continue
			}
			if c.redialsNextAddress {
				advance(latest + 1)
			} else {
				begin(first)
			}
			delay += delay / 4 // back off, to spare an overloaded router
			redial.Reset(delay)
		}
	}
	return dialResult{addressIndex: first, err: errors.Join(failures...)}
}

// dialOnce connects to Config.Addresses[at], without parallel attempts.
func (c *Client) dialOnce(ctx context.Context, at int) dialResult {
	header, err := c.handshakeHeader(ctx)
	if err != nil {
		return dialResult{addressIndex: at, err: err}
	}
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	return c.dialAddress(ctx, at, header)
}

func (c *Client) dialAddress(ctx context.Context, at int, header http.Header) dialResult {
	if err := c.holds.refusal(at); err != nil {
		return dialResult{addressIndex: at, err: err}
	}
	dialer := &transport.Dialer{TLS: dialing.CurrentTLS(c.cfg.TLS), NetDial: c.cfg.NetDial, Header: header, Config: transport.Config{KeepAlive: c.cfg.KeepAlive}}
	began := time.Now()
	conn, err := dialer.Dial(ctx, c.cfg.Addresses[at], c.cfg.Serialization)
	if mayLackTLS(c.cfg.Addresses[at], err) {
		err = fmt.Errorf("%w; the port may have no TLS", err)
	}
	if c.cfg.paced {
		c.holds.record(at, err, c.cfg.MaxBackoff)
	}
	return dialResult{conn: conn, stats: &dialer.Stats, addressIndex: at, took: time.Since(began), err: err}
}

// mayLackTLS reports whether address uses TLS and err shows that the peer closed the connection. A router does that when it
// receives a TLS handshake on a plaintext port.
func mayLackTLS(address string, err error) bool {
	scheme, _, _ := strings.Cut(address, ":")
	hungUp := errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET)
	return hungUp && slices.Contains([]string{"wss", "tcps", "rss"}, scheme)
}
