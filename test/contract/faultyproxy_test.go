package contract

import (
	"context"
	"errors"
	"net"
	"sync"
	"sync/atomic"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
)

// faultyProxy is a TCP proxy in front of a router. A connection that is cut stays open and drops all bytes.
type faultyProxy struct {
	address  string
	accepted atomic.Int64
	// down is true while the proxy drops the traffic of all connections, including new ones.
	down atomic.Bool
	// cutUpTo is the sequence number of the last connection that stays cut once new connections work again.
	cutUpTo atomic.Int64
}

func (f *fixture) startProxy(router int) *faultyProxy {
	listener, err := net.Listen("tcp", net.JoinHostPort(f.ip, "0"))
	must.Succeed(f.t, err)
	l := &faultyProxy{address: "ws://" + listener.Addr().String() + "/ws"}
	var running sync.WaitGroup
	running.Go(func() {
		for {
			near, err := listener.Accept()
			if err != nil {
				return
			}
			number := l.accepted.Add(1)
			far, err := net.Dial("tcp", f.replicas[router].Address)
			if err != nil {
				_ = near.Close()
				continue
			}
			context.AfterFunc(f.t.Context(), func() { _ = errors.Join(near.Close(), far.Close()) })
			running.Go(func() { l.forward(number, near, far) })
			running.Go(func() { l.forward(number, far, near) })
		}
	})
	f.t.Cleanup(func() {
		_ = listener.Close()
		running.Wait()
	})
	return l
}

// cut silently drops the traffic of all existing and new connections.
func (l *faultyProxy) cut() { l.down.Store(true) }

// restore makes new connections work again. Connections that were cut stay cut.
func (l *faultyProxy) restore() {
	l.cutUpTo.Store(l.accepted.Load())
	l.down.Store(false)
}

func (l *faultyProxy) forward(number int64, from, to net.Conn) {
	defer func() { _ = from.Close() }()
	isCut := func() bool { return l.down.Load() || number <= l.cutUpTo.Load() }
	buffer := make([]byte, 32<<10)
	for {
		n, err := from.Read(buffer)
		if !isCut() {
			_, _ = to.Write(buffer[:n])
		}
		if err != nil {
			break
		}
	}
	if !isCut() {
		_ = to.Close()
	}
}
