package transport

import (
	"context"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// waitTimeout is the longest wait for an expected event. No outcome depends on it, so it is long enough for a busy machine.
const waitTimeout = time.Minute

// pipes holds the in-memory listeners of synctest bubbles, by address.
var (
	pipes    sync.Map
	lastPipe atomic.Int64
	bubbled  atomic.Bool
)

// inBubble runs a test in virtual time. The servers and clients that the test starts are connected in memory.
func inBubble(t *testing.T, f func(t *testing.T)) {
	t.Helper()
	bubbled.Store(true)
	defer bubbled.Store(false)
	synctest.Test(t, f)
}

// listen returns a loopback listener, or an in-memory listener inside a synctest bubble.
func listen(t testing.TB) net.Listener {
	t.Helper()
	if bubbled.Load() {
		l := &pipeListener{address: fmt.Sprintf("memory-%d:80", lastPipe.Add(1)), conns: make(chan net.Conn), closed: make(chan struct{})}
		pipes.Store(l.address, l)
		return l
	}
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	return ln
}

// dialAny connects to an in-memory listener if one has the address, and otherwise dials the network.
func dialAny(ctx context.Context, network, address string) (net.Conn, error) {
	if l, ok := pipes.Load(address); ok {
		return l.(*pipeListener).dial(ctx)
	}
	return new(net.Dialer).DialContext(ctx, network, address)
}

// pipeListener accepts connections in memory.
type pipeListener struct {
	address string
	conns   chan net.Conn
	closed  chan struct{}
	once    sync.Once
}

func (l *pipeListener) Accept() (net.Conn, error) {
	select {
	case nc := <-l.conns:
		return nc, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l *pipeListener) Close() error {
	l.once.Do(func() {
		pipes.Delete(l.address)
		close(l.closed)
	})
	return nil
}

func (l *pipeListener) Addr() net.Addr { return pipeAddress(l.address) }

func (l *pipeListener) dial(ctx context.Context) (net.Conn, error) {
	client, server := net.Pipe()
	select {
	case l.conns <- server:
		return client, nil
	case <-l.closed:
		return nil, net.ErrClosed
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

type pipeAddress string

func (pipeAddress) Network() string  { return "pipe" }
func (a pipeAddress) String() string { return string(a) }
