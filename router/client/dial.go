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

	"github.com/wamp-operator/wamp-operator/internal/reread"
	"github.com/wamp-operator/wamp-operator/router/transport"
)

// dialed is the result of one attempt to connect.
type dialed struct {
	conn  transport.Conn
	stats *transport.Stats // of this connection alone
	at    int              // index in Config.Addresses
	took  time.Duration
	err   error
}

// headStart is how long an address keeps its precedence over the next one, in a client that does not overtake.
const headStart = 2 * time.Second

// headStartWithin returns headStart, or half of the time that ctx has left if that is shorter.
func headStartWithin(ctx context.Context) time.Duration {
	deadline, ok := ctx.Deadline()
	if !ok {
		return headStart
	}
	return min(headStart, time.Until(deadline)/2)
}

// dial connects to the address with the index first. While that attempt hangs it begins others, and returns the first that
// succeeds. A client that overtakes sends them to the following addresses. Any other client repeats the attempt at the same
// address, where a load balancer can choose another router, and tries each following address after a head start. No attempt
// is given up early, so a slow line connects too.
func (c *Client) dial(ctx context.Context, first int) dialed {
	header, err := c.handshakeHeader(ctx) // first, so that a slow function does not look like a slow address
	if err != nil {
		return dialed{at: first, err: err}
	}
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	results := make(chan dialed)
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

	// latest is the last address that was begun, and fallback fires when its head start is over.
	latest := first
	var fallback <-chan time.Time
	advance := func(to int) {
		latest = to % len(c.cfg.Addresses)
		begin(latest)
		fallback = nil
		if !c.overtakes && (latest+1)%len(c.cfg.Addresses) != first {
			fallback = time.After(headStartWithin(ctx))
		}
	}

	advance(first)
	delay := c.cfg.RedialAfter
	redial := time.NewTimer(delay)
	defer redial.Stop()
	failures := make([]error, len(c.cfg.Addresses)) // the last one of each address
	for pending > 0 {
		select {
		case result := <-results:
			if result.err == nil {
				return result
			}
			failures[result.at] = result.err
			pending--
			if fallback != nil && result.at == latest && latest != first && ctx.Err() == nil {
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
			if c.overtakes {
				advance(latest + 1)
			} else {
				begin(first)
			}
			delay += delay / 4 // an overloaded router gets few further connections
			redial.Reset(delay)
		}
	}
	return dialed{at: first, err: errors.Join(failures...)}
}

func (c *Client) dialAddress(ctx context.Context, at int, header http.Header) dialed {
	dialer := &transport.Dialer{TLS: reread.Current(c.cfg.TLS), NetDial: c.cfg.NetDial, Header: header, Config: transport.Config{KeepAlive: c.cfg.KeepAlive}}
	began := time.Now()
	conn, err := dialer.Dial(ctx, c.cfg.Addresses[at], c.cfg.Serialization)
	if mayLackTLS(c.cfg.Addresses[at], err) {
		err = fmt.Errorf("%w; the port may have no TLS", err)
	}
	return dialed{conn: conn, stats: &dialer.Stats, at: at, took: time.Since(began), err: err}
}

// mayLackTLS reports whether an address asks for TLS and the peer has hung up, as a router does at a plain port.
func mayLackTLS(address string, err error) bool {
	scheme, _, _ := strings.Cut(address, ":")
	hungUp := errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET)
	return hungUp && slices.Contains([]string{"wss", "tcps", "rss"}, scheme)
}
