package transport

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/base/socket"
)

// pendingConn is a connection from its acceptance to the end of its handshake, or to its end when
// it serves HTTP requests.
type pendingConn struct {
	nc       net.Conn  // as accepted
	tls      *tls.Conn // nil in the clear
	remote   net.Addr  // the client's address, as reported by a trusted proxy
	early    []byte    // octets that were read while looking for a PROXY header
	from     netip.Prefix
	local    bool        // a Unix socket
	asked    atomic.Bool // a request has arrived; from then on, net/http ends its own reads by a timeout
	served   atomic.Bool // served an HTTP request, so its end is not a refusal
	timedOut atomic.Bool // the handshake took too long
	foreign  atomic.Bool // its origin was refused

	// trusted is set if the connection comes from Config.TrustedProxies. Such a connection counts for no address
	// between requests. Only the goroutine that serves its requests uses remote, from and proxy.
	trusted bool
	// proxy is the address of the trusted proxy while remote is taken from X-Forwarded-For, and otherwise nil.
	proxy net.Addr
}

// takeNetwork returns the network that the connection counts for. The caller has to uncount it.
func (a *pendingConn) takeNetwork() netip.Prefix {
	network := a.from
	a.from = netip.Prefix{}
	return network
}

// perAddressSetting is the name of Config.MaxPerAddress in a router's configuration.
const perAddressSetting = "limits.connectionsPerAddress"

// maxRefusals is how many connections above a limit get an answer at the same time. Others are
// closed without one, so that refusals stay cheap.
const maxRefusals = 64

// refusalTimeout bounds the time of one refusal.
const refusalTimeout = time.Second

// overLimit is why a connection or a long-poll session exceeds a limit.
type overLimit string

const (
	overTotal   overLimit = "This router has reached its limit of connections. Try again later."
	overAddress overLimit = "This router has reached its limit of connections from your address."
	overFiles   overLimit = "This router has reached its limit of connections, because it may open no more files. Try again later."
)

func (o overLimit) Error() string { return string(o) }

// admit starts the handshake of a new connection.
func (s *Server) admit(nc net.Conn) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		_ = nc.Close()
		return
	}
	a := &pendingConn{nc: nc, remote: nc.RemoteAddr(), local: nc.LocalAddr().Network() == "unix"}
	if s.freeDescriptors(nc) < reservedDescriptors {
		s.Stats.RefusedFull.Add(1)
		s.refuseWithReason(a, overFiles)
		return
	}
	if err := s.countConn(); err != nil {
		s.Stats.RefusedFull.Add(1)
		s.refuseWithReason(a, err)
		return
	}
	s.handshaking[nc] = a
	s.handlers.Add(1)
	go func() {
		err := s.handshake(a)
		if over := overLimit(""); errors.As(err, &over) {
			if s.refusing.Add(1) <= maxRefusals {
				s.sendRefusal(a, over)
			}
			s.refusing.Add(-1)
		}
		if err != nil {
			s.refuse(a, err)
		}
	}()
}

// countConn counts a connection, unless there are too many.
func (s *Server) countConn() error {
	if n := s.Stats.Open.Add(1); s.cfg.MaxConnections > 0 && n > int64(s.cfg.MaxConnections) {
		s.Stats.Open.Add(-1)
		return overTotal
	}
	return nil
}

// readProxyAddress reads the PROXY header, if the connection comes from a trusted proxy and has
// one.
func (s *Server) readProxyAddress(a *pendingConn) error {
	if a.local || !s.cfg.proxied(a.remote) {
		return nil
	}
	client, early, err := readProxyHeader(a.nc)
	if err == nil && client != nil {
		a.remote = client
	}
	a.early = early
	return err
}

// countAddress counts the connection for its address, unless there are too many.
func (s *Server) countAddress(a *pendingConn) error {
	network := NetworkOf(a.remote)
	if s.cfg.MaxPerAddress <= 0 || a.local || !network.IsValid() {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.addresses[network] >= s.cfg.MaxPerAddress {
		s.Stats.RefusedAddress.Add(1)
		return overAddress
	}
	s.addresses[network]++
	a.from = network
	return nil
}

// uncount reverts countConn and countAddress.
func (s *Server) uncount(from netip.Prefix) {
	s.Stats.Open.Add(-1)
	s.uncountAddress(from)
}

// uncountAddress reverts countAddress.
func (s *Server) uncountAddress(from netip.Prefix) {
	if !from.IsValid() {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.addresses[from]--; s.addresses[from] == 0 {
		delete(s.addresses, from)
	}
}

// endHandshake removes the connection from those that Shutdown may close at once.
func (s *Server) endHandshake(a *pendingConn) {
	s.mu.Lock()
	delete(s.handshaking, a.nc)
	s.mu.Unlock()
}

// refused calls Refused for the client of a request.
func (s *Server) refused(request context.Context, why string) {
	if a, ok := request.Value(pendingConnKey{}).(*pendingConn); ok && s.Refused != nil {
		s.Refused(a.remote, why)
	}
}

// refuse ends a connection whose handshake failed.
func (s *Server) refuse(a *pendingConn, err error) {
	s.endHandshake(a)
	_ = a.nc.Close()
	if !a.served.Load() {
		s.Log.Debug("handshake failed", "remote", a.remote, "error", err)
		s.Stats.Refused.Add(1)
		var late net.Error
		switch {
		case a.timedOut.Load() || errors.As(err, &late) && late.Timeout():
			s.Stats.RefusedSlow.Add(1)
		case !a.foreign.Load() && !errors.Is(err, overAddress):
			s.Stats.RefusedOther.Add(1)
		}
	}
	s.uncount(a.takeNetwork())
	s.handlers.Done()
}

// refuseWithReason refuses a connection above the limit. Called with mu held.
func (s *Server) refuseWithReason(a *pendingConn, err error) {
	s.Stats.Refused.Add(1)
	if s.refusing.Add(1) > maxRefusals || s.freeDescriptors(a.nc) < reservedDescriptors/2 {
		s.refusing.Add(-1)
		_ = a.nc.Close()
		return
	}
	s.handshaking[a.nc] = a
	s.handlers.Add(1)
	go func() {
		defer s.handlers.Done()
		defer s.refusing.Add(-1)
		defer s.endHandshake(a)
		defer a.nc.Close()
		if a.nc.SetDeadline(time.Now().Add(refusalTimeout)) == nil && s.readProxyAddress(a) == nil {
			s.sendRefusal(a, err)
		}
	}()
}

// sendRefusal sends the reason of a refusal in the client's protocol. It then waits shortly for the
// client to close, so that the answer is not lost in a reset.
func (s *Server) sendRefusal(a *pendingConn, why error) {
	if s.Refused != nil {
		s.Refused(a.remote, why.Error())
	}
	if a.nc.SetDeadline(time.Now().Add(refusalTimeout)) != nil || s.secure(a) != nil {
		return
	}
	nc := a.stream()
	first, err := a.first()
	if err != nil {
		return
	}
	switch {
	case first[0] == rawMagic:
		_, _ = nc.Write([]byte{rawMagic, rawErrConnections << 4, 0, 0})
	case isMethodStart(first[0]):
		_, _ = fmt.Fprintf(nc, "HTTP/1.1 503 Service Unavailable\r\nContent-Type: text/plain; charset=utf-8\r\n"+
			"Content-Length: %d\r\nRetry-After: 5\r\nConnection: close\r\n\r\n%s\n", len(why.Error())+1, why)
		if errors.Is(why, overAddress) {
			s.warnOfSharedAddress(a, refusedHeader(nc, first), perAddressSetting)
		}
	default:
		return
	}
	if half, ok := nc.(socket.HalfCloser); ok && half.CloseWrite() == nil {
		drain(nc)
	}
}

// stream returns the connection from which the client's bytes are read.
func (a *pendingConn) stream() net.Conn {
	if a.tls != nil {
		return a.tls
	}
	return a.nc
}

// first returns the first octet from the client, and any octets that were read before.
func (a *pendingConn) first() ([]byte, error) {
	if first := a.early; len(first) > 0 {
		a.early = nil
		return first, nil
	}
	first := make([]byte, 1)
	_, err := io.ReadFull(a.stream(), first)
	return first, err
}

// prefixedConn is a connection whose first octets were already read. Read returns them again.
type prefixedConn struct {
	net.Conn
	early []byte
}

func (c *prefixedConn) Read(b []byte) (int, error) {
	if len(c.early) == 0 {
		return c.Conn.Read(b)
	}
	n := copy(b, c.early)
	c.early = c.early[n:]
	return n, nil
}
