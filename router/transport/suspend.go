package transport

import (
	"crypto/tls"
	"errors"
	"net"

	"github.com/wamp-operator/wamp-operator/internal/netio/eventloop"
)

// ErrSuspended is returned by ReadOrSuspend instead of blocking. The event loop resumes the reader later.
var ErrSuspended = errors.New("reading is suspended")

const (
	// minImmediateFlushSize is the smallest size of a received message after which the event loop writes the resulting output at once,
	// while that is still in the CPU cache.
	minImmediateFlushSize = 16 << 10
	// maxLoopMessage is the size above which a message is read and handled outside of the loop.
	maxLoopMessage = 128 << 10
	// maxRead limits the bytes of one read system call, during which the goroutine cannot be preempted.
	maxRead = 256 << 10
)

// loopReader holds the additional state of a connection that an event loop reads. It implements eventloop.Reader.
type loopReader struct {
	*conn
	server *Server
	stream loopStream

	// These fields belong to the reading goroutine.
	resume     func()
	canSuspend bool               // true during ReadOrSuspend, when a read may return ErrSuspended instead of blocking
	next       eventloop.NextStep // when to resume; eventloop.Never unless reading is suspended

	// These fields decide when the connection moves from the router's event loop to the Go runtime's network poller; see
	// solo.go.
	streakIsLarge bool // true if streak counts large messages in a row, false if it counts reads of one message each
	streak        uint8
	streakSince   int64          // watcher.now() when the current series of large messages or single-message reads began
	netpoll       *netpollReader // non-nil while the connection waits in Go's poller
}

// ReadOrSuspend implements Conn.
func (cn *conn) ReadOrSuspend(resume func()) ([]byte, error) {
	l := cn.loop
	if l == nil {
		return cn.ReadMessage()
	}
	l.resume, l.canSuspend = resume, true
	message, err := cn.ReadMessage()
	l.canSuspend = false
	if len(message) > maxLoopMessage {
		cn.via.BeforeWait()
	}
	return message, err
}

// maySuspend reports whether the current read may return ErrSuspended.
func (cn *conn) maySuspend() bool { return cn.loop != nil && cn.loop.canSuspend }

// read reads once into b. total is the size of the expected frame, or 0. Before it blocks, it flushes the output that this
// goroutine has queued.
func (cn *conn) read(b []byte, total int) (int, error) {
	b = b[:min(len(b), maxRead)]
	if cn.loop != nil && cn.loop.netpoll != nil {
		return cn.loop.readWithNetpoll(b)
	}
	if !cn.maySuspend() || total > maxLoopMessage {
		cn.via.BeforeWait()
		return cn.sock.Read(b)
	}
	n, err := cn.loop.stream.tryRead(b)
	if errors.Is(err, eventloop.ErrWouldBlock) {
		cn.loop.next = eventloop.OnInput
		return 0, ErrSuspended
	}
	return n, err
}

// Step implements eventloop.Reader.
func (l *loopReader) Step() eventloop.NextStep {
	l.readSince.Store(0)
	l.next, l.in.frames = eventloop.Never, 0
	l.resume()
	if l.next == eventloop.Never {
		l.via.BeforeWait()
		l.server.finish(l.conn)
	}
	return l.next
}

// moveToEventLoop moves a TCP connection to the event loop, before it has a reader or a writer. Other
// connections are left as they are.
func (s *Server) moveToEventLoop(c *connParams) {
	tcp, ok := rawConn(c.nc).(*net.TCPConn)
	if !ok || s.loop == nil {
		return
	}
	raw, err := s.loop.Adopt(tcp)
	if err != nil {
		s.Log.Debug("connection is read outside of the event loop", "remote", c.remote, "error", err)
		return
	}
	if encrypted, ok := c.nc.(*tls.Conn); ok {
		encrypted.NetConn().(*prefixedConn).Conn = raw
	} else {
		c.nc = raw
	}
	c.loop = &loopReader{server: s, stream: loopStream{Conn: c.nc, raw: raw}}
}

// startLoop starts the event loop, if it is enabled and the operating system supports it.
func (s *Server) startLoop() {
	if !s.cfg.EventLoop || !eventloop.Supported {
		return
	}
	var err error
	if s.loop, err = eventloop.New(&s.Stats.LoopStalls); err != nil {
		s.Log.Warn("cannot start the event loop, each connection gets a goroutine", "error", err)
		return
	}
	s.Log.Info("clients are read in an event loop")
}
