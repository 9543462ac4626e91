package interop

import (
	"net"
	"sync/atomic"
	"testing"
	"time"
)

// faultyProxy is a TCP proxy in front of a router. It can limit bandwidth, or stop forwarding without closing its connections.
type faultyProxy struct {
	url  string
	dead atomic.Bool
	// bytesPerSecond limits each direction of each connection. 0 is no limit.
	bytesPerSecond atomic.Int64
}

func newFaultyProxy(t *testing.T, router string) *faultyProxy {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = listener.Close() })
	l := &faultyProxy{url: "ws://" + listener.Addr().String() + "/ws"}
	go func() {
		for {
			near, err := listener.Accept()
			if err != nil {
				return
			}
			far, err := net.Dial("tcp", router)
			if err != nil {
				_ = near.Close()
				continue
			}
			go l.forward(near, far)
			go l.forward(far, near)
		}
	}()
	return l
}

func (l *faultyProxy) forward(from, to net.Conn) {
	defer func() { _ = to.Close() }()
	piece := make([]byte, 1000)
	for {
		n, err := from.Read(piece)
		if err != nil {
			return
		}
		if rate := l.bytesPerSecond.Load(); rate > 0 {
			time.Sleep(time.Duration(n) * time.Second / time.Duration(rate))
		}
		if l.dead.Load() {
			continue
		}
		if _, err := to.Write(piece[:n]); err != nil {
			return
		}
	}
}
