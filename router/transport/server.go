package transport

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cenkalti/backoff/v7"

	"github.com/wamp-operator/wamp-operator/internal/loglimit"
	"github.com/wamp-operator/wamp-operator/internal/netio/eventloop"
	"github.com/wamp-operator/wamp-operator/internal/netio/socket"
)

// Server accepts WebSocket and RawSocket connections, and long-poll sessions if they are enabled.
// Fields must not change after the first call of Serve. A Server may serve several listeners. Unix
// sockets have neither TLS nor a PROXY header.
type Server struct {
	// Handler is called for each connection in its own goroutine. When it returns, the connection
	// is closed as by Conn.Close, unless reading is suspended: see Conn.ReadOrSuspend.
	Handler func(Conn)
	Config  Config
	// TLS is nil for unencrypted connections. GetCertificate or GetConfigForClient can change
	// certificates while serving.
	TLS *tls.Config
	// Log receives errors of the transport layer. Errors that any client can cause are logged at debug level. Default
	// slog.Default().
	Log *slog.Logger
	// Refused, when not nil, is called for clients that are refused before they have a connection.
	// It is not called for clients that only close the connection, as probes do.
	Refused func(remote net.Addr, why string)
	// Requests, if not nil, returns the handler for a plain HTTP request with the given escaped path, or nil if there is
	// none. It is not called for WebSocket upgrades or long-poll requests.
	Requests func(path string) RequestHandler
	// SpareMemory, if not nil, returns how many more bytes connections may take. While there are none, new connections are refused
	// as at Config.MaxConnections. It is called for each new connection.
	SpareMemory func() int64
	// OverMemory, if not nil, reports whether the process uses more memory than it should, garbage included. Meanwhile the server
	// takes new connections slowly, because even a refusal leaves garbage.
	OverMemory func() bool
	// Stats holds the counters of all connections. It may be read at any time.
	Stats Stats

	start       sync.Once
	cfg         *Config
	tls         *tls.Config
	watcher     *watcher
	loop        *eventloop.Loop // nil if each connection has its own goroutine
	http        *http.Server
	httpConns   *connQueue
	handlers    sync.WaitGroup // counts connections from Accept to the end of their handler
	mu          sync.Mutex
	closed      bool
	listeners   map[net.Listener]struct{}
	handshaking map[net.Conn]*pendingConn   // connections in their handshake, or that serve HTTP requests
	addresses   map[netip.Prefix]int        // maps each network to its number of connections, if MaxPerAddress is set
	polls       map[string]*longPollSession // maps ids to long-poll sessions
	refusing    atomic.Int64                // connections that are being refused
	admittedAt  atomic.Int64                // when there last was spare memory for a new connection, as of monotonic

	descriptorLimit int // the process's limit of open files
	proxyWarnings   loglimit.Limit
}

func (s *Server) init() {
	s.start.Do(func() {
		s.cfg = s.Config.withDefaults()
		s.descriptorLimit = socket.DescriptorLimit()
		s.watcher = newWatcher(s.cfg.sweepInterval())
		s.watcher.setMemory(s.cfg.Memory)
		s.listeners, s.handshaking = map[net.Listener]struct{}{}, map[net.Conn]*pendingConn{}
		s.addresses, s.polls = map[netip.Prefix]int{}, map[string]*longPollSession{}
		if s.Log == nil {
			s.Log = slog.Default()
		}
		if s.TLS != nil {
			s.tls = s.TLS.Clone()
			s.tls.NextProtos = []string{"http/1.1"}
		}
		s.startHTTP()
		s.startLoop()
	})
}

// Serve accepts connections on ln until Shutdown or an error of the listener, and closes ln.
// It returns ErrServerClosed after Shutdown.
func (s *Server) Serve(ln net.Listener) error {
	s.init()
	defer ln.Close()
	s.mu.Lock()
	if s.closed {
		s.mu.Unlock()
		return ErrServerClosed
	}
	s.listeners[ln] = struct{}{}
	s.mu.Unlock()
	defer func() {
		s.mu.Lock()
		delete(s.listeners, ln)
		s.mu.Unlock()
	}()
	pauses := backoff.ExponentialBackOff{InitialInterval: 5 * time.Millisecond, Multiplier: 2, MaxInterval: time.Second}
	for {
		nc, err := ln.Accept()
		switch {
		case err == nil:
			pauses.Reset()
			s.admit(nc)
			if s.OverMemory != nil && s.OverMemory() {
				time.Sleep(overMemoryPause)
			}
		case s.isClosed():
			return ErrServerClosed
		case errors.Is(err, net.ErrClosed):
			return fmt.Errorf("accepting connections: %w", err)
		default: // temporary, for example too many open files
			pause := pauses.NextBackOff()
			s.Log.Warn("cannot accept connections, retrying", "error", err, "retry", pause)
			time.Sleep(pause)
		}
	}
}

func (s *Server) isClosed() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.closed
}

// handshake performs the TLS handshake and detects the transport. It runs in its own goroutine. The session then gets a new
// goroutine, whose stack has not grown yet.
func (s *Server) handshake(a *pendingConn) error {
	if err := a.nc.SetDeadline(time.Now().Add(s.cfg.HandshakeTimeout)); err != nil {
		return err
	}
	if err := s.readProxyAddress(a); err != nil {
		if errors.Is(err, errProxy) {
			s.reportRefusedConn(a, err.Error())
		}
		return err
	}
	a.trusted = s.cfg.isTrustedProxy(addressOf(a.remote))
	if !a.trusted {
		if err := s.countAddress(a); err != nil {
			return err
		}
	}
	if err := s.handshakeTLS(a); err != nil {
		return err
	}
	nc := a.stream()
	first, err := a.firstBytes()
	if err != nil {
		return fmt.Errorf("reading the first octet: %w", err)
	}
	switch {
	case isMethodStart(first[0]):
		return s.httpConns.put(&httpConn{Conn: nc, pending: a, peeked: first})
	case first[0] != rawMagic:
		return fmt.Errorf("unknown protocol: the first octet is 0x%02x", first[0])
	}
	if a.trusted { // count the trusted proxy's own address, since RawSocket has no header with the client's
		if err := s.countAddress(a); err != nil {
			a.peeked = first // sendRefusal needs the first octet again
			return err
		}
	}
	format, framing, err := rawAccept(nc, s.cfg)
	if err != nil {
		return err
	}
	if err := nc.SetDeadline(time.Time{}); err != nil {
		return err
	}
	s.serve(a, connParams{nc: nc, kind: RawSocket, format: format, framing: framing, remote: a.remote})
	return nil
}

// serve starts the handler of a connection whose handshake is done.
func (s *Server) serve(a *pendingConn, l connParams) {
	s.Stats.Accepted.Add(1)
	s.moveToEventLoop(&l)
	p := newConn(l, s.cfg, &s.Stats, s.watcher)
	p.network = a.takeNetwork()
	p.opening.set(&s.Stats)
	s.endHandshake(a)
	if s.isClosed() { // Shutdown may have missed this connection
		p.Abort()
	}
	go s.run(p)
}

// run calls s.Handler, and then closes the connection or passes it to the event loop. It runs in a new goroutine, so that
// the memory of the handshake is freed while the session runs.
func (s *Server) run(p *conn) {
	s.Handler(p)
	if l := p.loop; l != nil && l.next != eventloop.Never {
		l.stream.raw.Start(l, l.next)
		return
	}
	s.finish(p)
}

// finish ends a connection whose handler has returned.
func (s *Server) finish(p *conn) {
	p.opening.clear(&s.Stats)
	p.releaseInputMemory()
	p.Close()
	<-p.done
	s.uncountConn(p.network)
	s.handlers.Done()
}

// Shutdown stops accepting connections, aborts handshakes, closes every connection (WebSocket code
// 1001) and waits until their handlers have returned. When ctx ends first, it aborts the remaining
// connections and returns the error of ctx. Send GOODBYE to the sessions before.
func (s *Server) Shutdown(ctx context.Context) error {
	s.stopAccepting()
	s.watcher.each(func(p *conn) { p.CloseWith(CloseGoingAway, "the router is shutting down") })
	done := make(chan struct{})
	go func() {
		s.handlers.Wait()
		close(done)
	}()
	select {
	case <-done:
	case <-ctx.Done():
	}
	s.stopHTTP()
	s.watcher.each((*conn).Abort)
	if s.loop != nil {
		s.loop.Close()
	}
	return ctx.Err()
}

// Abort stops accepting connections, and closes every connection without a close frame, as the death of the process would.
// It does not wait for their handlers. Call Shutdown afterwards.
func (s *Server) Abort() {
	s.stopAccepting()
	s.watcher.each((*conn).Abort)
}

// stopAccepting closes the listeners, and the connections that are in their handshake or serve HTTP requests.
func (s *Server) stopAccepting() {
	s.init()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closed = true
	for ln := range s.listeners {
		_ = ln.Close()
	}
	for nc := range s.handshaking {
		_ = nc.Close()
	}
}
