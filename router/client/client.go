package client

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	leastBackoff   = 50 * time.Millisecond
	defaultBackoff = 10 * time.Second

	defaultKeepAlive      = 10 * time.Second
	defaultSilenceTimeout = 2 * time.Second
	defaultRedialAfter    = 500 * time.Millisecond
	// dialTimeout is how long the handshakes of TCP, TLS and the transport may take together.
	dialTimeout = 10 * time.Second
	// defaultMessageSize is the default of a router's limits.messageSize.
	defaultMessageSize = 16 << 20
	// restorers is how many registrations and subscriptions are restored at once.
	restorers = 64
)

// Config says how a client connects. Addresses and Realm are needed.
type Config struct {
	// Addresses of routers, or of what stands before them, are tried in turn. The scheme is ws or wss for WebSocket
	// ("ws://localhost:8080/ws"), tcp or tcps for RawSocket ("tcp://localhost:8080"), and unix or ws+unix for either
	// over a Unix socket ("unix:///run/wamp.sock").
	Addresses []string
	Realm     string
	// Login proves who the client is. Nil: anonymous.
	Login *Login
	// Instance names this process among the callees of a service, as authextra.instance. Routers use it
	// for spec.failover of a WampProcedure and show it in the status. In a pod, use the pod's name.
	Instance string
	// TLS is for wss and tcps. Nil verifies the router against the system's certificates.
	TLS *tls.Config
	// Serialization is wamp.JSON, wamp.MessagePack or wamp.CBOR. Default MessagePack.
	Serialization wamp.Format
	// NetDial connects to a network address, in place of net.Dialer: through a proxy, or a tunnel.
	NetDial func(ctx context.Context, network, address string) (net.Conn, error)
	// MaxBackoff is the longest time between two attempts to connect again. Default 10 s.
	MaxBackoff time.Duration
	// RedialAfter is how long an attempt to connect may hang before another one begins beside it, at the next
	// address. The first that succeeds is used. Default 500 ms.
	RedialAfter time.Duration
	// SilenceTimeout is how long a router may send nothing, despite a ping, while the client waits for an answer or
	// has a registration. The client then connects again. The time that connecting took is added, for slow lines.
	// The default is 2 s at routers of this project from 0.4.0 on, which send heartbeats while they are busy.
	// At other routers, and with a negative value, only KeepAlive applies.
	SilenceTimeout time.Duration
	// KeepAlive is the time between pings on an idle connection. After three times that without any input,
	// the client connects again. Default 10 s; a negative value disables these pings.
	KeepAlive time.Duration
	// MaxMessageSize is the size in bytes of the largest message that the client sends. A larger call, event
	// or result fails alone. Set it to the router's limit, which WebSocket does not announce. Default 16 MiB.
	MaxMessageSize int

	// OnConnect is called after each connection, the first included, when registrations and subscriptions
	// are in place again. The client waits for it, so it must not call Close; nor must OnError.
	OnConnect func(Session)
	// OnError is called with what goes wrong while nobody waits for it: a connection was lost, or could not be made
	// again; a registration was not restored yet. The client goes on trying.
	OnError func(error)
}

// Session is what the router says of a connection.
type Session struct {
	ID               uint64
	Address          string
	AuthID, AuthRole string

	agent string
}

// Client is connected to a router of a realm, or connects to the next.
type Client struct {
	cfg     Config
	ctx     context.Context // ends with Close
	stop    context.CancelFunc
	running sync.WaitGroup
	live    atomic.Pointer[session]
	waiters sync.Pool

	mu       sync.Mutex
	changed  chan struct{} // closed when there is another session
	sessions map[*session]struct{}
	kept     map[*binding]struct{}
	follows  bool // Follow was called
}

// Dial connects to the first of the addresses where the client is admitted. The context is for this alone.
func Dial(ctx context.Context, cfg Config) (*Client, error) {
	if len(cfg.Addresses) == 0 {
		return nil, errors.New("no address to connect to")
	}
	if cfg.Serialization == 0 {
		cfg.Serialization = wamp.MessagePack
	}
	if cfg.MaxBackoff <= 0 {
		cfg.MaxBackoff = defaultBackoff
	}
	if cfg.MaxMessageSize <= 0 {
		cfg.MaxMessageSize = defaultMessageSize
	}
	if cfg.RedialAfter <= 0 {
		cfg.RedialAfter = defaultRedialAfter
	}
	if cfg.KeepAlive == 0 {
		cfg.KeepAlive = defaultKeepAlive
	}
	c := &Client{
		cfg: cfg, changed: make(chan struct{}), sessions: map[*session]struct{}{}, kept: map[*binding]struct{}{},
	}
	c.ctx, c.stop = context.WithCancel(context.Background())
	var failed []error
	for i := range cfg.Addresses {
		s, err := c.join(ctx, i)
		if err == nil {
			c.running.Go(func() { c.run(s) })
			return c, nil
		}
		failed = append(failed, err)
		if ctx.Err() != nil {
			break
		}
	}
	c.stop()
	return nil, errors.Join(failed...)
}

// Session returns the current session, or the zero Session while the client is not connected.
func (c *Client) Session() Session {
	if s := c.live.Load(); s != nil {
		return s.Session
	}
	return Session{}
}

// joined returns the session that requests go to, and waits for one while there is none.
func (c *Client) joined(ctx context.Context) (*session, error) {
	if s := c.live.Load(); s != nil {
		return s, nil
	}
	for {
		c.mu.Lock()
		changed := c.changed
		c.mu.Unlock()
		if s := c.live.Load(); s != nil {
			return s, nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-c.ctx.Done():
			return nil, ErrClosed
		}
	}
}

// lose makes requests wait for another session.
func (c *Client) lose(s *session) { c.live.CompareAndSwap(s, nil) }

// run keeps the client connected, beginning with a session.
func (c *Client) run(s *session) {
	backoff := leastBackoff
	for {
		since := time.Now()
		c.restore(s)
		<-s.ctx.Done()
		if c.ctx.Err() != nil {
			return
		}
		c.report(fmt.Errorf("%s: the session ended: %w", s.Address, s.reason()))
		if time.Since(since) > c.cfg.MaxBackoff {
			backoff = leastBackoff
		}
		wait := backoff/2 + rand.N(backoff/2)
		if s.dismissed() { // the router has chosen the moment, and sends its clients away a few at a time
			wait = 0
		}
		at := s.at
		for s = nil; s == nil; wait = backoff/2 + rand.N(backoff/2) {
			if !pause(c.ctx, wait) {
				return
			}
			backoff = min(2*backoff, c.cfg.MaxBackoff)
			at = (at + 1) % len(c.cfg.Addresses)
			var err error
			if s, err = c.join(c.ctx, at); err != nil {
				if c.ctx.Err() != nil {
					return
				}
				c.report(err)
			}
		}
	}
}

func (c *Client) report(err error) {
	if c.cfg.OnError != nil {
		c.cfg.OnError(err)
	}
}

// pause reports false when the context ended meanwhile.
func pause(ctx context.Context, d time.Duration) bool {
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-t.C:
		return true
	case <-ctx.Done():
		return false
	}
}

// restore puts registrations and subscriptions in place, for as long as the session is there.
func (c *Client) restore(s *session) {
	backoff := leastBackoff
	for {
		err := c.restoreAll(s)
		if s.ctx.Err() != nil {
			return
		}
		if err == nil {
			break
		}
		c.report(err)
		if !pause(s.ctx, backoff) {
			return
		}
		backoff = min(2*backoff, c.cfg.MaxBackoff)
	}
	if c.cfg.OnConnect != nil {
		c.cfg.OnConnect(s.Session)
	}
}

// restoreAll returns one of the errors.
func (c *Client) restoreAll(s *session) (failed error) {
	c.mu.Lock()
	todo := make(chan *binding, len(c.kept))
	for b := range c.kept {
		todo <- b
	}
	c.mu.Unlock()
	close(todo)
	var all sync.WaitGroup
	var mu sync.Mutex
	for range min(restorers, len(todo)) {
		all.Go(func() {
			for b := range todo {
				if err := b.ensure(s.ctx, s); err != nil {
					mu.Lock()
					failed = fmt.Errorf("%s of %s is not restored yet: %w", b.what, b.uri, err)
					mu.Unlock()
				}
			}
		})
	}
	all.Wait()
	return failed
}

// Shutdown ends the registrations, waits until the calls that have come are answered, or the context ends, and closes the
// client.
func (c *Client) Shutdown(ctx context.Context) error {
	c.mu.Lock()
	var registered []*binding
	for b := range c.kept {
		if b.what == wamp.Register {
			registered = append(registered, b)
		}
	}
	c.mu.Unlock()
	var err error
	for _, b := range registered {
		if err = b.release(ctx); err != nil {
			break
		}
	}
	if s := c.live.Load(); s != nil && err == nil {
		err = s.quiet(ctx)
	}
	c.Close()
	return err
}

// Close ends the session and everything in it. What waits for an answer ends with [ErrClosed].
func (c *Client) Close() {
	c.mu.Lock() // OnActive adds to running under the lock
	c.stop()
	c.mu.Unlock()
	c.running.Wait()
	c.mu.Lock()
	sessions := make([]*session, 0, len(c.sessions))
	for s := range c.sessions {
		sessions = append(sessions, s)
	}
	kept := c.kept
	c.kept = map[*binding]struct{}{}
	c.mu.Unlock()
	for _, s := range sessions {
		c.lose(s)
		s.part()
	}
	for _, s := range sessions {
		<-s.ended
		<-s.conn.Done()
	}
	for b := range kept {
		b.end(ErrClosed)
	}
}
