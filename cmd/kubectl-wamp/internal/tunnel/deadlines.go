package tunnel

import (
	"errors"
	"io"
	"net"
	"sync/atomic"
)

// WithDeadlines wraps remote in a connection that supports deadlines, even if remote does not. Closing the wrapper closes
// remote.
func WithDeadlines(far net.Conn) net.Conn {
	near, inner := net.Pipe()
	p := &piped{Conn: near, far: far}
	go func() {
		_, err := io.Copy(inner, far)
		if err != nil && !errors.Is(err, io.ErrClosedPipe) {
			p.why.Store(&err)
		}
		_ = inner.Close()
	}()
	go func() {
		_, _ = io.Copy(far, inner) // returns when local is closed
		_ = far.Close()
	}()
	return p
}

type piped struct {
	net.Conn
	far net.Conn
	why atomic.Pointer[error] // the error, if any, that ended reading from remote
}

// Read reads from the pipe. If the remote connection failed, it returns that error instead of io.EOF.
func (p *piped) Read(b []byte) (int, error) {
	n, err := p.Conn.Read(b)
	if errors.Is(err, io.EOF) {
		if why := p.why.Load(); why != nil {
			return n, *why
		}
	}
	return n, err
}

func (p *piped) RemoteAddr() net.Addr { return p.far.RemoteAddr() }
