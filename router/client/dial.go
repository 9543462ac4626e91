package client

import (
	"context"
	"errors"
	"sync"
	"time"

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

// dial connects to the address with the index first. While that attempt hangs it begins others, at the
// following addresses or, unless the client overtakes, again at the same one, and returns the first that succeeds. Behind a Service or a load
// balancer, another attempt can reach another router. No attempt is given up early, so a slow line connects too.
func (c *Client) dial(ctx context.Context, first int) dialed {
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	results := make(chan dialed)
	var attempts sync.WaitGroup
	defer attempts.Wait()
	defer cancel()
	finished := make(chan struct{})
	defer close(finished)

	next := first
	pending := 0
	begin := func() {
		at := next
		if c.overtakes {
			next = (next + 1) % len(c.cfg.Addresses)
		}
		pending++
		attempts.Go(func() {
			result := c.dialAddress(ctx, at)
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

	begin()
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
		case <-redial.C:
			if ctx.Err() == nil {
				begin()
				delay += delay / 4 // an overloaded router gets few further connections
				redial.Reset(delay)
			}
		}
	}
	return dialed{at: first, err: errors.Join(failures...)}
}

func (c *Client) dialAddress(ctx context.Context, at int) dialed {
	dialer := &transport.Dialer{TLS: c.cfg.TLS, NetDial: c.cfg.NetDial, Config: transport.Config{KeepAlive: c.cfg.KeepAlive}}
	began := time.Now()
	conn, err := dialer.Dial(ctx, c.cfg.Addresses[at], c.cfg.Serialization)
	return dialed{conn: conn, stats: &dialer.Stats, at: at, took: time.Since(began), err: err}
}
