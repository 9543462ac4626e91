package client

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"net"
	"net/http"
	"reflect"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/redact"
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
	// parallelRequests is how many registrations and subscriptions are made or ended at once.
	parallelRequests = 64
	// onConnectPatience is how long Config.OnConnect can delay a reconnect.
	onConnectPatience = 5 * time.Second
)

// Config says how a client connects. Addresses and Realm are needed.
type Config struct {
	// Addresses of routers or load balancers are tried in order, each for up to 10 s. If one hangs for 2 s, or for half
	// of the time that the context has left, the next one is tried beside it. The scheme is ws or wss for WebSocket
	// ("ws://localhost:8080/ws"), tcp or tcps for RawSocket ("tcp://localhost:8080"), and unix or ws+unix for either
	// over a Unix socket ("unix:///run/wamp.sock").
	Addresses []string
	// Spread tries the addresses in a random order, so that clients with the same list use different routers.
	Spread bool
	Realm  string
	// Login proves who the client is. Nil: anonymous.
	Login *Login
	// AuthExtra is data for the realm's authenticator, which each log-in sends as authextra. It is copied, and encoded
	// like arguments. The entries instance, moves, succeeds and repeats_calls are left out with a warning, and those
	// that Login needs take precedence.
	AuthExtra map[string]any
	// Instance names this process among the callees of a service, as authextra.instance. Routers use it
	// for spec.failover of a WampProcedure and show it in the status. In a pod, use the pod's name.
	Instance string
	// TLS is for wss and tcps. Nil verifies the router against the system's certificates.
	TLS *tls.Config
	// Serialization is wamp.JSON, wamp.MessagePack or wamp.CBOR. Default MessagePack.
	Serialization wamp.Format
	// NetDial connects to a network address, in place of net.Dialer: through a proxy, or a tunnel.
	NetDial func(ctx context.Context, network, address string) (net.Conn, error)
	// Proxy is the URL of an HTTP proxy, http://[user:password@]host[:port], for all addresses but Unix sockets. The
	// router's certificate is checked inside the tunnel. NetDial takes precedence.
	Proxy string
	// Header is sent with each WebSocket handshake, for example to give a gateway its token or cookie. It is copied, and is
	// not sent to Proxy. Control characters are refused, and so are Host, Upgrade, Connection, Content-Length,
	// Transfer-Encoding and Sec-WebSocket-*. All addresses must be for WebSocket.
	Header http.Header
	// HeaderFunc is Header for values that change. Its entries replace those of Header with the same name. It is called each
	// time that the client connects, never concurrently, and with a context that ends after 10 s. The attempts of
	// RedialAfter share its result. An error, or a refused header, fails that connection.
	HeaderFunc func(ctx context.Context) (http.Header, error)
	// MaxBackoff is the longest time between two attempts to connect again. Default 10 s.
	MaxBackoff time.Duration
	// RedialAfter is how long an attempt to connect may hang before another one begins beside it. The first that
	// succeeds is used. Default 500 ms. The further attempt goes to the next address if Spread or RedialAfter is set, and
	// otherwise to the same one, so that a slow address keeps its precedence.
	RedialAfter time.Duration
	// SilenceTimeout is how long a router may send nothing, despite a ping, while the client waits for an answer or
	// has a registration, and at any time in a [Service]. The client then connects again. The time that connecting took is
	// added, for slow lines.
	// The default is 2 s at routers that announce heartbeats in WELCOME, as those of this project do.
	// At other routers, and with a negative value, only KeepAlive applies.
	SilenceTimeout time.Duration
	// KeepAlive is the time between pings on an idle connection. After three times that without any input,
	// the client connects again. Default 10 s; a negative value disables these pings.
	KeepAlive time.Duration
	// MaxMessageSize is the size in bytes of the largest message that the client sends. A larger call, event
	// or result fails alone. Default 16 MiB. If the router announces a lower limit in WELCOME, that one applies.
	MaxMessageSize int

	// OnConnect is called after each connection, the first included, when registrations and subscriptions
	// are in place again. The client waits for it, so it must not call Close; nor must OnError.
	// If the session ends meanwhile, the client connects again after at most 5 s. Calls of OnConnect never overlap.
	// The calls that a move repeats wait up to a second for it, and so do later calls of the same procedures from other goroutines.
	OnConnect func(Session)
	// OnError is called with what goes wrong while nobody waits for it: a connection was lost, or could not be made
	// again; a registration was not restored yet. The client goes on trying.
	OnError func(error)

	// Tracer records calls, publications and handlers as spans. Without one, a handler's context only passes its trace on.
	Tracer Tracer
}

// prepare checks and converts the settings that each connection needs.
func (cfg *Config) prepare() error {
	return errors.Join(cfg.applyProxy(), cfg.copyAuthExtra(), cfg.copyHeader())
}

// Session is what the router says of a connection.
type Session struct {
	ID               uint64
	Address          string
	AuthID, AuthRole string

	agent string
	extra *wamp.Dict // a pointer, so that a Session is comparable
}

// Client is connected to a router of a realm, or connects to the next.
type Client struct {
	cfg Config
	// overtakes reports whether a slow attempt to connect is overtaken at the next address.
	overtakes bool
	// watchesIdle reports whether Config.SilenceTimeout also applies while the client is idle, as in a Service.
	watchesIdle bool
	// logsRetries reports whether Config.OnError is the default of a Service, which writes to the log.
	logsRetries bool
	ctx         context.Context // ends with Close
	stop        context.CancelFunc
	running     sync.WaitGroup
	live        atomic.Pointer[session]
	waiters     sync.Pool
	// registrations counts the calls of Register.
	registrations atomic.Uint64
	// jobFailed is set from the failure of a Service's job until the next request about the lease reports it.
	jobFailed atomic.Bool
	// progress is that of the loops over Service.Events, which requests about the lease report.
	progress readingProgress
	// loginMu is held while the program is asked for a ticket or headers, which a log-in and a renewal may need at the same time.
	// The clients of a Service's loops over Events share it with the Service's own client.
	loginMu *sync.Mutex
	// onConnectTurn is full while Config.OnConnect runs.
	onConnectTurn chan struct{}

	mu       sync.Mutex
	changed  chan struct{} // closed when there is another session
	sessions map[*session]struct{}
	kept     map[*binding]struct{}
	follows  bool // Follow was called
}

var errNoAddress = errors.New("no address to connect to")

// Dial connects to the first of the addresses where the client is admitted. The context is for this alone.
func Dial(ctx context.Context, cfg Config) (*Client, error) {
	if len(cfg.Addresses) == 0 {
		return nil, errNoAddress
	}
	if err := cfg.prepare(); err != nil {
		return nil, err
	}
	c := newClient(cfg)
	s, err := c.joinAny(ctx)
	if err != nil {
		c.stop()
		return nil, err
	}
	c.running.Go(func() { c.run(s) })
	return c, nil
}

// newClient returns a client that is not connected.
func newClient(cfg Config) *Client {
	overtakes := cfg.Spread || cfg.RedialAfter > 0
	if cfg.Spread {
		cfg.Addresses = slices.Clone(cfg.Addresses)
		rand.Shuffle(len(cfg.Addresses), reflect.Swapper(cfg.Addresses))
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
		cfg: cfg, overtakes: overtakes, changed: make(chan struct{}), sessions: map[*session]struct{}{}, kept: map[*binding]struct{}{},
		onConnectTurn: make(chan struct{}, 1), loginMu: new(sync.Mutex),
	}
	c.ctx, c.stop = context.WithCancel(context.Background())
	return c
}

// joinAny tries each address once.
func (c *Client) joinAny(ctx context.Context) (*session, error) {
	var failed []error
	for i := range c.cfg.Addresses {
		s, err := c.join(ctx, i)
		if err == nil {
			return s, nil
		}
		failed = append(failed, err)
		if ctx.Err() != nil {
			break
		}
	}
	return nil, errors.Join(failed...)
}

// connectAndRun is run for a client that has no session yet. It waits for the routers.
func (c *Client) connectAndRun() {
	retries := retryLog{client: c, subject: "connection"}
	for backoff := leastBackoff; ; backoff = min(2*backoff, c.cfg.MaxBackoff) {
		s, err := c.joinAny(c.ctx)
		if err == nil {
			retries.succeeded()
			c.run(s)
			return
		}
		if c.ctx.Err() != nil {
			return
		}
		retries.failed(fmt.Errorf("not connected: %w", err))
		if !pause(c.ctx, backoff) {
			return
		}
	}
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

// use makes requests go to a session.
func (c *Client) use(s *session) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.live.Store(s)
	close(c.changed)
	c.changed = make(chan struct{})
}

// lose makes requests wait for another session.
func (c *Client) lose(s *session) { c.live.CompareAndSwap(s, nil) }

// run keeps the client connected, beginning with a session.
func (c *Client) run(s *session) {
	backoff := leastBackoff
	for {
		since := time.Now()
		c.restore(s)
		if s.hold != nil {
			s.hold.end()
		}
		<-s.ctx.Done()
		next := s.awaitSuccessor()
		c.lose(s)
		if c.ctx.Err() != nil {
			return
		}
		if next != nil {
			c.replace(s, next)
			s = next
			continue
		}
		retries := retryLog{client: c, subject: "connection"}
		retries.failed(fmt.Errorf("%s: the session ended: %w", redact.Address(s.Address), s.reason()))
		if time.Since(since) > c.cfg.MaxBackoff {
			backoff = leastBackoff
		}
		wait := jittered(backoff)
		if s.dismissed() { // the router has chosen the moment, and sends its clients away a few at a time
			wait = 0
		}
		at := s.at
		for ; next == nil; wait = jittered(backoff) {
			if !pause(c.ctx, wait) {
				return
			}
			backoff = min(2*backoff, c.cfg.MaxBackoff)
			at = (at + 1) % len(c.cfg.Addresses)
			var err error
			if next, err = c.open(c.ctx, at, 0); err != nil {
				if c.ctx.Err() != nil {
					return
				}
				retries.failed(fmt.Errorf("not connected: %w", err))
			}
		}
		retries.succeeded()
		c.replace(s, next)
		s = next
	}
}

func (c *Client) report(err error) {
	if c.cfg.OnError != nil {
		c.cfg.OnError(err)
	}
}

// jittered returns a random time between half of a back-off and all of it.
func jittered(backoff time.Duration) time.Duration { return backoff/2 + rand.N(backoff/2+1) }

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
	retries := retryLog{client: c, subject: "registrations and subscriptions"}
	attempted := sync.OnceFunc(func() { close(s.restored) })
	for {
		err := c.restoreAll(s)
		attempted()
		if s.ctx.Err() != nil {
			return
		}
		if err == nil {
			retries.succeeded()
			break
		}
		retries.failed(err)
		if !pause(s.ctx, backoff) {
			return
		}
		backoff = min(2*backoff, c.cfg.MaxBackoff)
	}
	if c.cfg.OnConnect != nil {
		c.runOnConnect(s)
	}
}

// runOnConnect calls Config.OnConnect and waits for it. The wait is limited once the session has ended, because a request
// of that function then waits for the next session.
func (c *Client) runOnConnect(s *session) {
	select {
	case c.onConnectTurn <- struct{}{}:
	case <-s.ctx.Done():
		return
	}
	running, returned := context.WithCancel(context.Background())
	c.running.Go(func() {
		defer returned()
		c.callOnConnect(s)
		<-c.onConnectTurn
	})
	select {
	case <-running.Done():
	case <-s.ctx.Done():
		pause(running, onConnectPatience)
	}
}

// restoreAll returns one of the errors.
func (c *Client) restoreAll(s *session) error {
	all := c.bindings()
	return inParallel(len(all), func(i int) error {
		b := all[i]
		err := b.ensure(s.ctx, s)
		on, _, _ := b.place()
		// Until a binding has been in place, its Register or Subscribe is still asking, and returns a refusal itself.
		if err != nil && on != nil {
			return fmt.Errorf("%s of %s is not restored yet: %w", b.what, b.uri, err)
		}
		return nil
	})
}

// bindings returns the registrations and subscriptions.
func (c *Client) bindings() []*binding {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Collect(maps.Keys(c.kept))
}

// inParallel calls request for the numbers below n, at most parallelRequests at once. It returns one of the errors.
func inParallel(n int, request func(i int) error) error {
	failures := make([]error, n)
	var next atomic.Int64
	var workers sync.WaitGroup
	for range min(parallelRequests, n) {
		workers.Go(func() {
			for i := int(next.Add(1)) - 1; i < n; i = int(next.Add(1)) - 1 {
				failures[i] = request(i)
			}
		})
	}
	workers.Wait()
	return cmp.Or(failures...)
}

// Shutdown ends the registrations, waits until the calls that have come are answered, or the context ends, and closes the
// client.
func (c *Client) Shutdown(ctx context.Context) error {
	err := c.stopServing(ctx)
	c.Close()
	return err
}

// stopServing ends the registrations, and waits until their calls are answered.
func (c *Client) stopServing(ctx context.Context) error {
	registered := slices.DeleteFunc(c.bindings(), func(b *binding) bool { return b.what != wamp.Register })
	err := inParallel(len(registered), func(i int) error {
		err := registered[i].release(ctx)
		if errors.Is(err, &Error{URI: wamp.ErrNoSuchRegistration}) {
			return nil // the router has just ended it
		}
		return err
	})
	if err != nil {
		return err
	}
	c.mu.Lock()
	sessions := slices.Collect(maps.Keys(c.sessions)) // a session that has moved may still have invocations
	c.mu.Unlock()
	for _, s := range sessions {
		if err := s.quiet(ctx); err != nil {
			return err
		}
	}
	return nil
}

// abandonRequests ends the open requests before Close, which would wait for those of OnConnect and OnActive.
func (c *Client) abandonRequests() {
	c.mu.Lock()
	c.stop()
	sessions := slices.Collect(maps.Keys(c.sessions))
	c.mu.Unlock()
	for _, s := range sessions {
		c.lose(s)
		s.part()
	}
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
