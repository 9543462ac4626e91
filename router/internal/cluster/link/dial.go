package link

import (
	"context"
	"errors"
	"net"
	"time"
)

const (
	// DialWait is how long a direct connection to a member is tried before a relayed one is.
	DialWait = time.Second
	// RedialInterval is the time after which an unanswered connection attempt is joined by another. The kernel repeats a lost SYN
	// only after a second, and a router would count itself as a minority for that much longer than an outage has lasted.
	RedialInterval = 100 * time.Millisecond
	// dialForgottenFor is how long a silent member is still dialed after gossip has found it dead. Gossip does that during an outage
	// of little more than a second, and needs up to two seconds to notice its end.
	dialForgottenFor = 4 * time.Second
)

// dialWithin dials for at most DialWait. The first attempt that ends decides. Earlier attempts go on, since a round trip may take
// longer than RedialInterval.
func dialWithin(ctx context.Context, f Dialer, addr string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, DialWait)
	defer cancel()
	type outcome struct {
		conn net.Conn
		err  error
	}
	outcomes := make(chan outcome)
	decided := make(chan struct{})
	defer close(decided)
	attempt := func() {
		conn, err := f.Dial(ctx, addr)
		select {
		case outcomes <- outcome{conn, err}:
		case <-decided:
			if err == nil {
				_ = conn.Close()
			}
		}
	}
	for {
		go attempt()
		select {
		case first := <-outcomes:
			return first.conn, first.err
		case <-time.After(RedialInterval):
		}
	}
}

func isTimeout(err error) bool {
	failure, ok := errors.AsType[net.Error](err)
	return ok && failure.Timeout()
}
