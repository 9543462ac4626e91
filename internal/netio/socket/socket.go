// Package socket reads from and writes to network connections with less overhead than net.Conn. On a plain
// socket, a read or write that need not wait is one raw system call. The Go scheduler is not notified of
// it: these calls take microseconds on a non-blocking socket, and the notification costs as much.
package socket

import (
	"crypto/tls"
	"io"
	"net"
	"os"
	"syscall"
)

// Socket wraps a net.Conn to read and write with raw system calls where possible. Only one goroutine at a time may read, and
// one may write. Use the net.Conn to close it and to set deadlines.
type Socket struct {
	conn  net.Conn
	raw   syscall.RawConn // if nil, the methods of conn are used
	read  transfer
	write transfer
	tls   *tlsWriter // nil unless conn is a tls.Conn on top of the result of WrapForTLS

	// BeforeWait, when set, is called by Read before it waits because no data has arrived. Only unencrypted sockets that are
	// read with raw system calls call it.
	BeforeWait func()
}

// transfer holds the buffer and the result of a read or write system call. It is reused together with its callback, so that
// a system call allocates nothing.
type transfer struct {
	buf  []byte
	n    int
	err  syscall.Errno
	call func(fd uintptr) (done bool)
}

// New returns the Socket of a connection. Only kernel sockets, TCP or Unix, are accessed directly, also under TLS
// (see WrapForTLS). For others it calls the methods of the connection.
func New(conn net.Conn) *Socket {
	s := &Socket{conn: conn}
	switch c := conn.(type) {
	case *net.TCPConn:
		s.raw, _ = direct(c)
	case *net.UnixConn:
		s.raw, _ = direct(c)
	case *tls.Conn:
		s.tls = newTLSWriter(c)
	}
	if s.raw != nil {
		s.read.call, s.write.call = s.receive, s.write.send
	}
	return s
}

// Direct reports whether the socket supports non-blocking writes. Otherwise TryWrite always returns 0.
func (s *Socket) Direct() bool { return s.raw != nil || s.tls != nil }

// Read implements io.Reader.
func (s *Socket) Read(b []byte) (int, error) {
	if s.raw == nil || len(b) == 0 {
		return s.conn.Read(b)
	}
	t := &s.read
	t.buf = b
	err := s.raw.Read(t.call)
	t.buf = nil
	switch {
	case err != nil: // closed, or the deadline is over
		return 0, err
	case t.err != 0:
		return 0, os.NewSyscallError("read", t.err)
	case t.n == 0:
		return 0, io.EOF
	}
	return t.n, nil
}

// Write implements io.Writer.
func (s *Socket) Write(b []byte) (int, error) {
	if s.tls != nil {
		return s.tls.write(b)
	}
	n := s.TryWrite(b)
	if n == len(b) {
		return n, nil
	}
	more, err := s.conn.Write(b[n:]) // this write blocks, and returns any error
	return n + more, err
}

// TryWrite writes as much as possible without blocking, and returns how much that was. Errors are
// reported when the rest is written. The next write must continue with that rest, which TLS may have encrypted already.
func (s *Socket) TryWrite(b []byte) int {
	if s.tls != nil {
		n, _ := s.tls.tryWrite(b) // tls.Conn returns the error again at the next write
		return n
	}
	if s.raw == nil || len(b) == 0 {
		return 0
	}
	t := &s.write
	t.buf = b
	err := s.raw.Write(t.call)
	t.buf = nil
	if err != nil || t.err != 0 {
		return 0
	}
	return t.n
}

// receive is the callback for syscall.RawConn.Read. It returns false if there is no data; the runtime then waits and calls
// it again.
func (s *Socket) receive(fd uintptr) bool {
	t := &s.read
	if t.n, t.err = retryOnEINTR(read, fd, t.buf); t.err != syscall.EAGAIN {
		return true
	}
	if s.BeforeWait != nil {
		s.BeforeWait()
	}
	return false
}

// send is the callback for syscall.RawConn.Write. It always returns true, so that the write never blocks.
func (t *transfer) send(fd uintptr) bool {
	t.n, t.err = retryOnEINTR(write, fd, t.buf)
	return true
}

// ReadFD reads once from a non-blocking descriptor. b must not be empty.
func ReadFD(fd int, b []byte) (int, syscall.Errno) { return retryOnEINTR(read, uintptr(fd), b) }

// WriteFD writes once to a non-blocking descriptor. b must not be empty.
func WriteFD(fd int, b []byte) (int, syscall.Errno) { return retryOnEINTR(write, uintptr(fd), b) }

// retryOnEINTR repeats a system call that was interrupted by a signal.
func retryOnEINTR(call func(uintptr, []byte) (int, syscall.Errno), fd uintptr, b []byte) (int, syscall.Errno) {
	for {
		if n, err := call(fd, b); err != syscall.EINTR {
			return n, err
		}
	}
}
