package limits_test

import (
	"context"
	"fmt"
	"io"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// proxyPiece and proxyPieces give the size of a proxy's buffer. The proxy accepts more data only when its buffer is nearly
// empty, as a socket is writable again only when much of its buffer is free.
const (
	proxyPiece  = 32 << 10
	proxyPieces = 48
)

// throttledConn is a connection from a router to a client that reads at a limited rate.
type throttledConn struct {
	net.Conn
	rate    int // rate is in bytes per second.
	proxied bool
	frozen  atomic.Bool // frozen makes the client stop reading.
	closed  chan struct{}

	buffered []byte // buffered is the data that the proxy holds.
}

func (l *throttledConn) Read(b []byte) (int, error) {
	n, err := l.receive(b[:min(len(b), l.rate/4)])
	time.Sleep(time.Duration(n) * time.Second / time.Duration(l.rate))
	if l.frozen.Load() {
		<-l.closed
		return 0, net.ErrClosed
	}
	return n, err
}

func (l *throttledConn) receive(b []byte) (int, error) {
	if !l.proxied {
		return l.Conn.Read(b)
	}
	if len(l.buffered) == 0 {
		if err := l.fillProxy(); len(l.buffered) == 0 {
			return 0, err
		}
	}
	n := copy(b, l.buffered)
	l.buffered = l.buffered[n:]
	return n, nil
}

// fillProxy waits for data, and then reads until no more arrives or the proxy's buffer is full.
func (l *throttledConn) fillProxy() error {
	piece := make([]byte, proxyPiece)
	_ = l.SetReadDeadline(time.Time{})
	for len(l.buffered) < proxyPieces*proxyPiece {
		n, err := l.Conn.Read(piece)
		if err != nil {
			return err
		}
		l.buffered = append(l.buffered, piece[:n]...)
		_ = l.SetReadDeadline(time.Now().Add(10 * time.Millisecond))
	}
	return nil
}

// join opens a session at a replica over the throttled connection.
func (l *throttledConn) join(t *testing.T, c *routertest.Cluster, replica int) *wamptest.Client {
	t.Helper()
	l.closed = make(chan struct{})
	dialer := transport.Dialer{Config: transport.Config{KeepAlive: -1}, NetDial: func(ctx context.Context, network, address string) (net.Conn, error) {
		var err error
		l.Conn, err = c.NetDial(ctx, network, address)
		return l, err
	}}
	conn, err := dialer.Dial(t.Context(), "ws://"+c.Address(replica)+"/ws", wamp.MessagePack)
	if err != nil {
		t.Fatal(err)
	}
	client, err := wamptest.Enter(t, conn, wamptest.HelloWith(routertest.Realm, wamp.MessagePack, nil), nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		close(l.closed)
		conn.Abort()
	})
	return client
}

// serveDownload registers a procedure that returns a string of size bytes.
func serveDownload(t *testing.T, callee *wamptest.Client, size int) {
	t.Helper()
	if _, err := callee.Register("com.example.download", nil, func(m *wamptest.Message) { callee.Yield(m, strings.Repeat("x", size)) }); err != nil {
		t.Fatal(err)
	}
}

// slowTransfer is a client on a slow connection. done is closed or receives a value when all data has arrived.
type slowTransfer struct {
	name   string
	client *wamptest.Client
	done   <-chan *wamptest.Message
}

// Clients that read steadily stay connected with the default limits, although their proxy accepts nothing for minutes and their
// pings wait behind the data.
func TestSlowReadersStay(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	const size = 2_400_000 // The size exceeds what the proxy and the network can buffer.
	routertest.Run(t, routertest.Config{Replicas: 2}, func(t *testing.T, c *routertest.Cluster) {
		sender := c.Join(0)
		serveDownload(t, sender, size)
		var transfers []slowTransfer
		for _, rate := range []int{10_000, 32_000, 125_000, 1_000_000} {
			for replica := range 2 {
				for _, proxied := range []bool{false, true} {
					l := &throttledConn{rate: rate, proxied: proxied}
					client := l.join(t, c, replica)
					name := fmt.Sprintf("result at %d B/s, replica %d, proxy %v", rate, replica, proxied)
					transfers = append(transfers, slowTransfer{name, client, client.StartCall("com.example.download")})
				}
			}
		}
		transfers = append(transfers, slowSubscriber(t, c, sender, size), slowCallee(t, c, sender, size))
		deadline := time.After(size/10_000*time.Second + time.Minute)
		for _, transfer := range transfers {
			select {
			case m := <-transfer.done:
				if m == nil || m.Type == wamp.Error {
					t.Errorf("%s: the transfer ended with %v, want success", transfer.name, m)
				}
			case <-deadline:
				t.Fatalf("%s: the transfer did not complete in time", transfer.name)
			}
		}
		// Check the sessions too, because a dropped client could still have read all its data from the proxy.
		for _, transfer := range transfers {
			if _, err := transfer.client.Call("wamp.session.count"); err != nil {
				t.Errorf("%s: the session has ended: %v", transfer.name, err)
			}
		}
	})
}

// slowSubscriber sends many small events to a subscriber behind a proxy.
func slowSubscriber(t *testing.T, c *routertest.Cluster, publisher *wamptest.Client, size int) slowTransfer {
	t.Helper()
	const each = 8000
	client := (&throttledConn{rate: 10_000, proxied: true}).join(t, c, 1)
	done := make(chan *wamptest.Message, 1)
	left := size / each
	if _, err := client.Subscribe("com.example.feed", func(m *wamptest.Message) {
		if left--; left == 0 {
			done <- m
		}
	}); err != nil {
		t.Fatal(err)
	}
	for range size / each {
		if err := publisher.Tell("com.example.feed", strings.Repeat("x", each)); err != nil {
			t.Fatal(err)
		}
	}
	return slowTransfer{"events", client, done}
}

// slowCallee sends a large call to a callee behind a proxy.
func slowCallee(t *testing.T, c *routertest.Cluster, caller *wamptest.Client, size int) slowTransfer {
	t.Helper()
	client := (&throttledConn{rate: 10_000, proxied: true}).join(t, c, 1)
	if _, err := client.Register("com.example.upload", nil, func(m *wamptest.Message) { client.Yield(m) }); err != nil {
		t.Fatal(err)
	}
	return slowTransfer{"invocation", client, caller.StartCall("com.example.upload", strings.Repeat("x", size))}
}

// Reading extends a client's write deadline, but only up to a cap. A client that stops reading is still dropped soon.
func TestFrozenReadersAreDropped(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		callee bool
		within time.Duration // within is the deadline for the drop. It allows 64 s for the 512 KiB that the network buffers.
	}{
		"callee":     {true, 100 * time.Second},
		"subscriber": {false, 160 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
				l := &throttledConn{rate: 100_000_000}
				client := l.join(t, c, 0)
				sender := c.Join(0)
				blob := strings.Repeat("x", 100_000)
				send := func() { _ = sender.Tell("com.example.feed", blob) }
				_, err := client.Subscribe("com.example.feed", func(*wamptest.Message) {})
				if test.callee {
					send = func() { sender.StartCall("com.example.work", blob) }
					_, err = client.Register("com.example.work", nil, func(m *wamptest.Message) { client.Yield(m) })
				}
				if err != nil {
					t.Fatal(err)
				}
				for i := range 80 { // The client reads 6 MB, which would extend its deadline by 12 minutes without the cap.
					l.frozen.Store(i >= 63)
					send()
					time.Sleep(time.Second)
				}
				time.Sleep(test.within - 17*time.Second)
				if n := c.Router(0).State().Sessions; n != 1 {
					t.Errorf("%d sessions are left, want that of the sender", n)
				}
			})
		})
	}
}

// The answer to an HTTP call may take longer than limits.writeTimeout.
func TestSlowHTTPClientGetsItsAnswer(t *testing.T) {
	t.Parallel()
	const size = 2_400_000
	documents := strings.Replace(routertest.OpenRealm, "  roles:", "  http: {}\n  roles:", 1)
	routertest.Run(t, routertest.Config{Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
		serveDownload(t, c.Join(0), size)
		conn, err := c.NetDial(t.Context(), "tcp", c.Address(0))
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		_, err = io.WriteString(conn, "POST /realm1/call/com.example.download HTTP/1.0\r\nHost: router\r\nContent-Type: application/json\r\nContent-Length: 2\r\n\r\n{}")
		if err != nil {
			t.Fatal(err)
		}
		answer, err := io.ReadAll(&throttledConn{Conn: conn, rate: 10_000, proxied: true})
		if len(answer) < size {
			t.Errorf("got %d bytes of %d: %v: %.200s", len(answer), size, err, answer)
		}
	})
}
