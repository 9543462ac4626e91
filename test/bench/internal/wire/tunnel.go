package wire

import (
	"bytes"
	"errors"
	"io"
	"net"
	"slices"
	"syscall"
)

// Tunnel holds the layers between a connection's messages and its socket: TLS, WebSocket for NATS, or HTTP. After Conn.Detach it
// only converts bytes, which the event loop reads and writes.
type Tunnel struct {
	top    io.ReadWriter
	bottom *detachable
}

// Open decrypts the received bytes in sealed, and appends the plaintext to dst. It keeps an incomplete TLS record for
// the next call.
func (t *Tunnel) Open(dst, sealed []byte) ([]byte, error) {
	t.bottom.in = sealed
	for {
		dst = slices.Grow(dst, 16<<10)
		n, err := t.top.Read(dst[len(dst):cap(dst)])
		dst = dst[:len(dst)+n]
		if errors.Is(err, syscall.EAGAIN) {
			return dst, nil
		}
		if err != nil {
			return dst, err
		}
	}
}

// Seal encrypts messages, and appends the result to dst.
func (t *Tunnel) Seal(dst, messages []byte) ([]byte, error) {
	t.bottom.out = dst
	_, err := t.top.Write(messages)
	return t.bottom.out, err
}

// detachable is the connection below the layers of a Tunnel. Once detached, it reads from in and writes to out.
type detachable struct {
	net.Conn
	detached bool
	in, out  []byte
}

func (d *detachable) Read(b []byte) (int, error) {
	if !d.detached {
		return d.Conn.Read(b)
	}
	if len(d.in) == 0 {
		return 0, syscall.EAGAIN // a temporary error, after which TLS can read again
	}
	n := copy(b, d.in)
	d.in = d.in[n:]
	return n, nil
}

func (d *detachable) Write(b []byte) (int, error) {
	if !d.detached {
		return d.Conn.Write(b)
	}
	d.out = append(d.out, b...)
	return len(b), nil
}

// unframer reads the bodies of a connection's frames as one stream of bytes.
type unframer struct {
	conn  io.Reader
	parse func(b []byte) (kind Kind, body []byte, used int, err error) // see framing.parse
	in    bytes.Buffer                                                 // frames that have arrived
	body  []byte                                                       // the unread part of the last frame; aliases in
	chunk [16 << 10]byte
}

func (s *unframer) Read(b []byte) (int, error) {
	for len(s.body) == 0 {
		_, body, used, err := s.parse(s.in.Bytes())
		if err != nil {
			return 0, err
		}
		if used > 0 {
			s.body = body
			s.in.Next(used)
			continue
		}
		n, err := s.conn.Read(s.chunk[:])
		if n == 0 {
			return 0, err
		}
		s.in.Write(s.chunk[:n])
	}
	n := copy(b, s.body)
	s.body = s.body[n:]
	return n, nil
}

// frameStream carries a stream of bytes in binary WebSocket frames, as the clients of NATS do: one frame for each write.
type frameStream struct {
	*unframer
	conn    io.Writer
	framing framing
	out     []byte
}

func newFrameStream(conn io.ReadWriter) *frameStream {
	s := &frameStream{conn: conn, framing: newWebSocket(0)}
	s.unframer = &unframer{conn: conn, parse: s.framing.parse}
	return s
}

func (s *frameStream) Write(b []byte) (int, error) {
	const binaryFrame = 2
	s.out = append(s.framing.header(s.out[:0], binaryFrame, len(b)), b...)
	if _, err := s.conn.Write(s.framing.end(s.out, len(b))); err != nil {
		return 0, err
	}
	return len(b), nil
}
