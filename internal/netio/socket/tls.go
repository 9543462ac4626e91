package socket

import (
	"crypto/tls"
	"errors"
	"net"
	"sync"
)

const (
	// encryptChunk is how many bytes are encrypted for one system call: four full TLS records.
	encryptChunk = 64 << 10
	// maxPending limits the bytes of TLS records that the kernel has not accepted yet. A Socket encrypts no more data while
	// records are pending, but crypto/tls answers some messages by itself, whether or not the peer reads.
	maxPending = 2 * encryptChunk
)

var errPending = errors.New("too many TLS records are pending")

// WrapForTLS wraps a connection before it is passed to tls.Client or tls.Server, so that the Socket of the TLS connection
// supports non-blocking writes. A connection that is not a kernel socket is returned unchanged.
//
// The TLS connection works as usual until its Socket writes for the first time. From then on, only the Socket may write.
func WrapForTLS(conn net.Conn) net.Conn {
	sock := New(conn)
	if sock.raw == nil {
		return conn
	}
	return &recordConn{Conn: conn, sock: sock}
}

// recordConn is the connection below a tls.Conn. A write error of a tls.Conn is permanent, so a write cannot be attempted
// and repeated above TLS. Instead, recordConn accepts each TLS record, and buffers the bytes that the kernel does not
// accept.
type recordConn struct {
	net.Conn
	sock *Socket

	mu          sync.Mutex // never held during a wait
	nonblocking bool       // a Socket has taken over the writing
	batching    bool       // further records follow, and share a system call
	pending     []byte     // accepted and not yet written; at most maxPending bytes
}

// NetConn returns the kernel's socket.
func (c *recordConn) NetConn() net.Conn { return c.Conn }

func (c *recordConn) Read(b []byte) (int, error) { return c.sock.Read(b) }

func (c *recordConn) Write(record []byte) (int, error) {
	c.mu.Lock()
	if !c.nonblocking {
		c.mu.Unlock()
		return c.Conn.Write(record)
	}
	defer c.mu.Unlock()
	if len(c.pending)+len(record) > maxPending {
		return 0, errPending
	}
	written := 0
	if !c.batching && len(c.pending) == 0 { // a record that crypto/tls sends by itself, such as close_notify
		written = c.sock.TryWrite(record)
	}
	c.pending = append(c.pending, record[written:]...)
	return len(record), nil
}

// beginBatch buffers the following TLS records until tryFlush, so that they share one system call.
func (c *recordConn) beginBatch() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.nonblocking = true
	c.batching = true
}

// tryFlush writes pending records without waiting, and reports whether none is left.
func (c *recordConn) tryFlush() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.batching = false
	c.dropLocked(c.sock.TryWrite(c.pending))
	return len(c.pending) == 0
}

// flush waits until the pending records are written. They stay in pending meanwhile, so no record overtakes them.
func (c *recordConn) flush() error {
	c.mu.Lock()
	records := c.pending
	c.mu.Unlock()
	n, err := c.Conn.Write(records)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.dropLocked(n)
	return err
}

func (c *recordConn) dropLocked(written int) {
	left := copy(c.pending, c.pending[written:])
	c.pending = c.pending[:left]
}

// tlsWriter makes non-blocking writes to a TLS connection. It reports bytes as written only when the kernel has accepted their
// records. So a caller sees an ordinary partial write, and its limits and stall detection cover the pending records too.
type tlsWriter struct {
	conn    *tls.Conn
	records *recordConn
	// encrypted is the number of bytes that are encrypted and not yet reported as written. The next write begins with them.
	encrypted int
}

// newTLSWriter returns a non-blocking writer for conn, or nil if conn was not created on top of WrapForTLS.
func newTLSWriter(conn *tls.Conn) *tlsWriter {
	records, ok := conn.NetConn().(*recordConn)
	if !ok {
		return nil
	}
	return &tlsWriter{conn: conn, records: records}
}

// tryWrite writes until the socket is full or broken. It returns only the errors of tls.Conn.Write.
func (w *tlsWriter) tryWrite(b []byte) (int, error) {
	written := 0
	for written < len(b) {
		if w.encrypted == 0 {
			w.records.beginBatch()
			n, err := w.conn.Write(b[written:min(written+encryptChunk, len(b))])
			if err != nil {
				return written, err
			}
			w.encrypted = n
		}
		if !w.records.tryFlush() {
			break
		}
		n := min(w.encrypted, len(b)-written)
		w.encrypted -= n
		written += n
	}
	return written, nil
}

// write writes all of b, and waits if it has to.
func (w *tlsWriter) write(b []byte) (int, error) {
	written := 0
	for {
		n, err := w.tryWrite(b[written:])
		written += n
		if err != nil || written == len(b) {
			return written, err
		}
		if err := w.records.flush(); err != nil {
			return written, err
		}
	}
}
