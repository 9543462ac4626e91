package oracle

import (
	"bufio"
	"bytes"
	"compress/flate"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"net/url"

	"github.com/gobwas/httphead"
	"github.com/gobwas/ws"
	"github.com/gobwas/ws/wsflate"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// addEncodingWork turns on compression for some programs, and enlarges some messages beyond the size that a link's
// reader encodes itself. There are too few large messages to fill a connection, because that would change the outcomes
// of calls.
func (p *plan) addEncodingWork() {
	const size = backlog.MaxLinkEncodeBytes + 1000
	g := &generator{rng: rand.New(rand.NewPCG(p.seed, 7))}
	for _, program := range p.programs {
		program.compresses = g.oneIn(3)
	}
	if p.memory > 0 || len(p.jobs) == 0 {
		return
	}
	p.eventSize = pick(g, 0, 600, size)
	for left := 30; left > 0; {
		j := pick(g, p.jobs...)
		j.size = max(j.size, size)
		pick(g, p.jobs...).answerSize = size
		left -= 1 + j.pieces
	}
}

// openSocket makes the handshake of the program's transport.
func (p *program) openSocket(conn net.Conn) (*socket, error) {
	if !p.compresses {
		return openSocket(conn, p.format)
	}
	protocols := map[wamp.Format]string{wamp.JSON: "wamp.2.json", wamp.MessagePack: "wamp.2.msgpack", wamp.CBOR: "wamp.2.cbor"}
	dialer := ws.Dialer{
		Protocols:  []string{protocols[p.format]},
		Extensions: []httphead.Option{wsflate.DefaultParameters.Option()},
		Header:     ws.HandshakeHeaderString("User-Agent: oracle\r\n"), // The router sends no GOODBYE to a client without a User-Agent.
	}
	in, handshake, err := dialer.Upgrade(conn, &url.URL{Scheme: "ws", Host: "router", Path: "/ws"})
	if err != nil {
		return nil, err
	}
	if len(handshake.Extensions) == 0 {
		return nil, errors.New("the router does not compress")
	}
	if in == nil {
		in = bufio.NewReader(conn)
	}
	s := &socket{conn: conn, in: in, opcode: ws.OpBinary}
	if p.format == wamp.JSON {
		s.opcode = ws.OpText
	}
	return s, nil
}

func (s *socket) sendWebSocket(kind uint32, payload []byte) {
	opcodes := [...]ws.OpCode{frameMessage: s.opcode, framePing: ws.OpPing, framePong: ws.OpPong}
	s.write(ws.MustCompileFrame(ws.MaskFrameInPlace(ws.NewFrame(opcodes[kind], true, payload))))
}

func (s *socket) readWebSocket() (kind uint32, payload []byte, err error) {
	const endOfStream = "\x00\x00\xff\xff\x01\x00\x00\xff\xff"
	frame, err := ws.ReadFrame(s.in) //nolint:staticcheck // deprecated for untrusted peers; this one is the test's own router
	switch {
	case err != nil:
		return 0, nil, err
	case frame.Header.OpCode == ws.OpClose:
		return 0, nil, io.EOF
	case frame.Header.OpCode == ws.OpPing:
		return framePing, frame.Payload, nil
	case frame.Header.OpCode == ws.OpPong:
		return framePong, frame.Payload, nil
	case !frame.Header.Rsv1():
		return frameMessage, frame.Payload, nil
	}
	payload, err = io.ReadAll(flate.NewReader(bytes.NewReader(append(frame.Payload, endOfStream...))))
	return frameMessage, payload, err
}
