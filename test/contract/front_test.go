package contract

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
)

// front is a load balancer in front of one router. Unlike faultyProxy, it can make new connections wait or refuse them.
type front struct {
	address string
	router  string
	// slow is true if the client's bytes trickle, so that the router acts on each message before the next one has arrived.
	slow atomic.Bool
	// accepted counts all connections, and forwarded those that have reached the router.
	accepted, forwarded atomic.Int64
	// dropped counts the bytes that hold has kept from the router.
	dropped atomic.Int64

	mu sync.Mutex
	// opened is closed unless the front holds its connections.
	opened chan struct{}
	// refusal is the response to each handshake. It is empty unless the front refuses connections.
	refusal string
	// refusedAt holds the arrival time of each refused handshake.
	refusedAt []time.Time
	clients   []net.Conn
}

func (f *fixture) startFront(router int) *front {
	listener, err := net.Listen("tcp", net.JoinHostPort(f.ip, "0"))
	must.Succeed(f.t, err)
	fr := &front{address: "ws://" + listener.Addr().String() + "/ws", router: f.replicas[router].Address, opened: make(chan struct{})}
	fr.open()
	var running sync.WaitGroup
	running.Go(func() {
		for {
			near, err := listener.Accept()
			if err != nil {
				return
			}
			fr.accepted.Add(1)
			context.AfterFunc(f.t.Context(), func() { _ = near.Close() })
			running.Go(func() { fr.serve(f.t.Context(), near) })
		}
	})
	f.t.Cleanup(func() {
		_ = listener.Close()
		running.Wait()
	})
	return fr
}

// hold drops what connected clients send, and makes new connections wait until open is called.
func (f *front) hold() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.opened = make(chan struct{})
}

// open ends hold.
func (f *front) open() {
	f.mu.Lock()
	defer f.mu.Unlock()
	close(f.opened)
}

// refuse answers each new handshake with the status 503. The response has the header Retry-After unless retryAfter is 0.
func (f *front) refuse(retryAfter time.Duration) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.refusal = "HTTP/1.1 503 Service Unavailable\r\nConnection: close\r\nContent-Length: 0\r\n"
	if retryAfter > 0 {
		f.refusal += fmt.Sprintf("Retry-After: %.0f\r\n", retryAfter.Seconds())
	}
	f.refusal += "\r\n"
}

// admit ends refuse.
func (f *front) admit() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.refusal = ""
}

// refusals returns the arrival time of each refused handshake.
func (f *front) refusals() []time.Time {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Clone(f.refusedAt)
}

// disconnect closes all connections.
func (f *front) disconnect() {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, near := range f.clients {
		_ = near.Close()
	}
	f.clients = nil
}

func (f *front) state() (opened chan struct{}, refusal string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.opened, f.refusal
}

func (f *front) serve(ctx context.Context, near net.Conn) {
	defer func() { _ = near.Close() }()
	opened, refusal := f.state()
	if refusal != "" {
		f.sendRefusal(near, refusal)
		return
	}
	select {
	case <-opened:
	case <-ctx.Done():
		return
	}
	far, err := net.Dial("tcp", f.router)
	if err != nil {
		return
	}
	f.forwarded.Add(1)
	f.mu.Lock()
	f.clients = append(f.clients, near)
	f.mu.Unlock()
	var answering sync.WaitGroup
	answering.Go(func() {
		_, _ = io.Copy(near, far)
		_ = near.Close()
	})
	f.forward(near, far, opened)
	_ = far.Close()
	answering.Wait()
}

func (f *front) sendRefusal(near net.Conn, refusal string) {
	if _, err := http.ReadRequest(bufio.NewReader(near)); err != nil {
		return
	}
	f.mu.Lock()
	f.refusedAt = append(f.refusedAt, time.Now())
	f.mu.Unlock()
	_, _ = io.WriteString(near, refusal)
}

// forward copies a client's bytes to the router. It drops them once hold has replaced admittedBy, the channel that let the client in.
func (f *front) forward(near, far net.Conn, admittedBy chan struct{}) {
	buffer := make([]byte, 32<<10)
	slow := f.slow.Load()
	if slow {
		buffer = buffer[:32]
	}
	for {
		n, err := near.Read(buffer)
		if opened, _ := f.state(); opened == admittedBy {
			_, _ = far.Write(buffer[:n])
		} else {
			f.dropped.Add(int64(n))
		}
		if err != nil {
			return
		}
		if slow {
			time.Sleep(3 * time.Millisecond)
		}
	}
}
