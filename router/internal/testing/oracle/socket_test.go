package oracle

import (
	"bufio"
	"encoding/binary"
	"io"
	"net"
	"slices"
	"sync"

	"github.com/gobwas/ws"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// These constants are the RawSocket frame types.
const (
	frameMessage = iota
	framePing
	framePong
)

// socket is the client's side of RawSocket or WebSocket. Unlike transport.Conn it exposes pings, and it buffers
// without a limit, as clients in JavaScript and Python do.
type socket struct {
	conn   net.Conn
	in     *bufio.Reader
	frame  []byte
	opcode ws.OpCode // WebSocket opcode for messages; 0 on RawSocket

	mu      sync.Mutex
	out     [][]byte
	writing bool
}

func openSocket(conn net.Conn, f wamp.Format) (*socket, error) {
	s := &socket{conn: conn, in: bufio.NewReader(conn)}
	s.write([]byte{0x7f, 0xf0 | byte(f), 0, 0})
	_, err := s.in.Discard(4)
	return s, err
}

// send sends a frame whose first four bytes are left for the header.
func (s *socket) send(kind uint32, frame []byte) {
	if s.opcode != 0 {
		s.sendWebSocket(kind, frame[4:])
		return
	}
	binary.BigEndian.PutUint32(frame, kind<<24|uint32(len(frame)-4))
	s.write(frame)
}

func (s *socket) write(b []byte) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.out = append(s.out, b)
	if !s.writing {
		s.writing = true
		go s.flush()
	}
}

func (s *socket) flush() {
	for {
		s.mu.Lock()
		out := s.out
		s.out, s.writing = nil, len(out) > 0
		s.mu.Unlock()
		if len(out) == 0 {
			return
		}
		if len(out) > 1 {
			out[0] = slices.Concat(out...)
		}
		_, _ = s.conn.Write(out[0]) // the reader reports a broken connection
	}
}

// read returns a frame that is valid until the next one is read.
func (s *socket) read() (kind uint32, frame []byte, err error) {
	if s.opcode != 0 {
		return s.readWebSocket()
	}
	var header [4]byte
	if _, err := io.ReadFull(s.in, header[:]); err != nil {
		return 0, nil, err
	}
	word := binary.BigEndian.Uint32(header[:])
	size := int(word & 0xffffff)
	s.frame = slices.Grow(s.frame[:0], size)[:size]
	_, err = io.ReadFull(s.in, s.frame)
	return word >> 24, s.frame, err
}
