package kube

import (
	"errors"
	"io"
	"net"
	"sync/atomic"
)

// WithDeadlines wraps remote in a connection that supports deadlines, even if remote does not. Closing the wrapper closes
// remote.
func WithDeadlines(remote net.Conn) net.Conn {
	local, inner := net.Pipe()
	p := &deadlineConn{Conn: local, remote: remote}
	go func() {
		_, err := io.Copy(inner, remote)
		if err != nil && !errors.Is(err, io.ErrClosedPipe) {
			p.readErr.Store(&err)
		}
		_ = inner.Close()
	}()
	go func() {
		_, _ = io.Copy(remote, inner) // returns when local is closed
		_ = remote.Close()
	}()
	return p
}

type deadlineConn struct {
	net.Conn
	remote  net.Conn
	readErr atomic.Pointer[error] // the error, if any, that ended reading from remote
}

// Read reads from the pipe. If the remote connection failed, it returns that error instead of io.EOF.
func (c *deadlineConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if errors.Is(err, io.EOF) {
		if why := c.readErr.Load(); why != nil {
			return n, *why
		}
	}
	return n, err
}

func (c *deadlineConn) RemoteAddr() net.Addr { return c.remote.RemoteAddr() }
