// Package testproxy puts a TCP proxy between clients and servers, so that a test can play the faults of a network or a load balancer.
package testproxy

import (
	"context"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
)

// Proxy forwards each connection to the next of its targets. It may be used from any goroutine.
type Proxy struct {
	// Address is the host and port at which the proxy listens.
	Address string

	// Accepted counts all connections. Forwarded counts those that have reached a target, and Failed those that a target refused.
	Accepted, Forwarded, Failed atomic.Int64
	// Dropped counts the bytes that a fault has kept from their receiver.
	Dropped atomic.Int64

	// BytesPerSecond limits each direction of each connection. 0 is no limit.
	BytesPerSecond atomic.Int64
	// Trickle forwards a client's bytes in small pieces, so that the target acts on each message before the next one has arrived.
	Trickle atomic.Bool
	// HalfClose keeps one direction of a connection open after the other has ended. By default, both end together.
	HalfClose atomic.Bool

	// dial connects to a target.
	dial func() (net.Conn, error)
	// ctx ends when the proxy is closed.
	ctx     context.Context
	stop    func()
	running sync.WaitGroup
	// cutUpTo is the number of the last connection that is cut.
	cutUpTo atomic.Int64
	muted   atomic.Int32 // a Side

	mu      sync.Mutex
	targets []string
	turn    int
	clients map[net.Conn]bool // the connections that are being forwarded
	// released is closed unless the proxy holds its connections.
	released chan struct{}
	// refusal is the response to each HTTP request. It is empty unless the proxy refuses connections.
	refusal   string
	refusedAt []time.Time
}

// Start starts a proxy that runs until the test ends. Each target is a host and port. The proxy listens on the host of the first.
func Start(t testing.TB, targets ...string) *Proxy {
	t.Helper()
	host, _, err := net.SplitHostPort(targets[0])
	must.Succeed(t, err)
	listener, err := net.Listen("tcp", net.JoinHostPort(host, "0"))
	must.Succeed(t, err)
	p := &Proxy{targets: slices.Clone(targets)}
	p.dial = func() (net.Conn, error) { return net.Dial("tcp", p.nextTarget()) }
	p.start(t, listener)
	return p
}

// Serve is like Start for a proxy that calls dial for each connection of listener, for example in another network namespace.
// Add, Remove and HalfClose do not apply to it.
func Serve(t testing.TB, listener net.Listener, dial func() (net.Conn, error)) *Proxy {
	p := &Proxy{dial: dial}
	p.start(t, listener)
	return p
}

func (p *Proxy) start(t testing.TB, listener net.Listener) {
	p.Address = listener.Addr().String()
	p.clients = map[net.Conn]bool{}
	p.released = make(chan struct{})
	p.Release()
	ctx, cancel := context.WithCancel(context.Background())
	p.ctx = ctx
	p.stop = func() {
		_ = listener.Close()
		cancel()
	}
	p.running.Go(func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			number := p.Accepted.Add(1)
			p.running.Go(func() { p.serve(client, number) })
		}
	})
	t.Cleanup(p.Close)
}

// URL returns the address of a router's WebSocket endpoint behind the proxy.
func (p *Proxy) URL() string { return "ws://" + p.Address + "/ws" }

// Close stops listening and closes all connections. It may be called repeatedly.
func (p *Proxy) Close() {
	p.stop()
	p.running.Wait()
}

// Add adds a target for new connections, unless the proxy has it already.
func (p *Proxy) Add(target string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !slices.Contains(p.targets, target) {
		p.targets = append(p.targets, target)
	}
}

// Remove sends no further connections to a target. Its open connections stay. Another target must remain.
func (p *Proxy) Remove(target string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.targets = slices.DeleteFunc(p.targets, func(other string) bool { return other == target })
}

func (p *Proxy) nextTarget() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.turn++
	return p.targets[p.turn%len(p.targets)]
}
