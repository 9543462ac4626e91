package gossip

import (
	"context"
	"crypto/rand"
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/memberlist"
)

const (
	// pushDialWait is how long the connection for a push may take. It is short because a firewall may drop the attempt
	// silently, and registrations wait until the list has been sent another way.
	pushDialWait = 500 * time.Millisecond
	// freePortAttempts is how often a free port is chosen. A port that is free for TCP may be in use for UDP.
	freePortAttempts = 10
)

// pushTransport is memberlist's transport, extended so that one push/pull exchange can carry a state of its own.
//
// memberlist does not tell Delegate.LocalState which exchange asks. But it calls LocalState between setting the deadline
// of the exchange's connection and writing to it. So a pushConn offers its state for just that time, which includes no
// wait for the network. Exchanges with different members therefore do not delay each other.
type pushTransport struct {
	memberlist.Transport
	// dialed maps the name that push has passed to Memberlist.Join to its *pushConn.
	dialed sync.Map
	// offered is the state that LocalState must return, or nil. An unrelated exchange may pick it up as well, so it must be
	// harmless to any member. Only the holder of offering sets it.
	offered  atomic.Pointer[[]byte]
	offering sync.Mutex
}

// WriteToAddress implements memberlist.NodeAwareTransport.
func (t *pushTransport) WriteToAddress(b []byte, to memberlist.Address) (time.Time, error) {
	return t.WriteTo(b, to.Addr)
}

// DialAddressTimeout implements memberlist.NodeAwareTransport.
func (t *pushTransport) DialAddressTimeout(to memberlist.Address, timeout time.Duration) (net.Conn, error) {
	if conn, ok := t.dialed.Load(to.Name); ok {
		return conn.(*pushConn), nil
	}
	return t.DialTimeout(to.Addr, timeout)
}

// pushConn is the connection of an exchange that carries its own state. Only the goroutine of that exchange uses its fields.
type pushConn struct {
	net.Conn
	transport *pushTransport
	state     []byte // nil once it has been offered
	offering  bool   // true while this connection holds transport.offering
}

// SetDeadline begins to offer the state, if this is its first call.
func (c *pushConn) SetDeadline(deadline time.Time) error {
	if state := c.state; state != nil {
		c.transport.offering.Lock()
		c.transport.offered.Store(&state)
		c.state = nil
		c.offering = true
	}
	return c.Conn.SetDeadline(deadline)
}

// Write ends the offer, since memberlist has taken the state by now.
func (c *pushConn) Write(b []byte) (int, error) {
	c.endOffer()
	return c.Conn.Write(b)
}

func (c *pushConn) endOffer() {
	if c.offering {
		c.offering = false
		c.transport.offered.Store(nil)
		c.transport.offering.Unlock()
	}
}

// push runs a push/pull exchange with the member at address, in which state is this member's state. If it succeeds, that
// member has read the state, but may not have merged it yet.
func (g *Gossip) push(ctx context.Context, address string, state []byte) error {
	dialed, err := g.transport.DialTimeout(address, pushDialWait)
	if err != nil {
		return err
	}
	defer dialed.Close()
	defer context.AfterFunc(ctx, func() { _ = dialed.Close() })()
	conn := &pushConn{Conn: dialed, transport: g.transport, state: state}
	defer conn.endOffer()
	name := rand.Text()
	g.transport.dialed.Store(name, conn)
	defer g.transport.dialed.Delete(name)
	// Join is the only way to start an exchange with a chosen member. It passes the name on to the transport.
	if _, err := g.list.Join([]string{name + "/" + address}); err != nil {
		return errors.Unwrap(err) // Join returns a list of errors, with one for each address
	}
	return nil
}

// listen opens the sockets of the operating system at m.BindAddr and m.BindPort. If that port is 0, it stores a free one in m.
func listen(m *memberlist.Config) (memberlist.Transport, error) {
	config := &memberlist.NetTransportConfig{BindAddrs: []string{m.BindAddr}, BindPort: m.BindPort, Logger: m.Logger}
	sockets, err := memberlist.NewNetTransport(config)
	for attempt := 1; err != nil && m.BindPort == 0 && attempt < freePortAttempts; attempt++ {
		sockets, err = memberlist.NewNetTransport(config)
	}
	if err != nil {
		return nil, err
	}
	m.BindPort = sockets.GetAutoBindPort()
	m.AdvertisePort = m.BindPort
	return sockets, nil
}
