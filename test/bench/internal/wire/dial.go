package wire

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"syscall"
	"time"
)

// Conn is a client's connection during its synchronous setup.
type Conn struct {
	Codec
	nc     *net.TCPConn
	stream io.ReadWriter // bottom itself, or the layers of TLS, WebSocket and HTTP on top of it
	bottom *detachable
	early  []byte // bytes that were read but not yet parsed
}

const patience = 10 * time.Second

// Dial connects to a server and opens a session.
func Dial(address string, p Protocol, c Codec) (*Conn, error) {
	nc, err := net.DialTimeout("tcp", address, patience)
	if err != nil {
		return nil, err
	}
	bottom := &detachable{Conn: nc}
	conn := &Conn{Codec: c, nc: nc.(*net.TCPConn), stream: bottom, bottom: bottom}
	if p == SecureWeb || p == SecureNATS {
		// The certificate is not verified, because the benchmark itself has started the server on loopback.
		conn.stream = tls.Client(bottom, &tls.Config{InsecureSkipVerify: true})
	}
	_ = nc.SetDeadline(time.Now().Add(patience))
	if err = conn.greet(address, p); err == nil && p != EventStream { // an event stream needs no session
		err = conn.Ask(c.Join(nil))
	}
	if err != nil {
		_ = nc.Close()
		return nil, fmt.Errorf("joining at %s over %s: %w", address, p, err)
	}
	return conn, nil
}

// greet performs the transport's handshake.
func (c *Conn) greet(address string, p Protocol) error {
	switch p {
	case Raw, RawJSON:
		serializer := map[Protocol]byte{RawJSON: 1, Raw: 2}[p]
		var answer [4]byte
		if _, err := c.stream.Write([]byte{0x7f, 0xf0 | serializer, 0, 0}); err != nil {
			return err
		}
		if _, err := io.ReadFull(c.stream, answer[:]); err != nil {
			return err
		}
		if answer[0] != 0x7f || answer[1]&0x0f != serializer {
			return fmt.Errorf("RawSocket handshake answered with %x", answer)
		}
	case EventStream:
		c.stream = newResponseStream(c.stream)
	case Web, WebNATS, SecureWeb, SecureNATS, DeflatedWeb, DeflatedNATS:
		offer := ""
		if p == DeflatedWeb || p == DeflatedNATS {
			offer = "Sec-WebSocket-Extensions: permessage-deflate; server_no_context_takeover; client_no_context_takeover\r\n"
		}
		_, err := c.stream.Write([]byte("GET /ws HTTP/1.1\r\nHost: " + address + "\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n" + offer +
			"Sec-WebSocket-Key: c2l4dGVlbiBsZXR0ZXJzLg==\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Protocol: wamp.2.json\r\n\r\n"))
		if err != nil {
			return err
		}
		var answer []byte
		for !strings.HasSuffix(string(answer), "\r\n\r\n") && len(answer) < 4096 {
			var one [1]byte
			if _, err := io.ReadFull(c.stream, one[:]); err != nil {
				return err
			}
			answer = append(answer, one[0])
		}
		if !strings.HasPrefix(string(answer), "HTTP/1.1 101 ") || offer != "" && !strings.Contains(string(answer), "permessage-deflate") {
			return fmt.Errorf("WebSocket handshake answered with %q", answer)
		}
	}
	if p == WebNATS || p == SecureNATS || p == DeflatedNATS {
		c.stream = newFrameStream(c.stream)
	}
	return nil
}

// Tunnel returns the layers that a detached connection needs, or nil if there are none.
func (c *Conn) Tunnel() *Tunnel {
	if c.stream == io.ReadWriter(c.bottom) {
		return nil
	}
	c.bottom.detached = true
	return &Tunnel{top: c.stream, bottom: c.bottom}
}

// Ask sends a request and waits for its confirmation. Any other answer is an error.
func (c *Conn) Ask(request []byte) error {
	m, err := c.Exchange(request)
	if err == nil && m.Kind != Done {
		return fmt.Errorf("the server answered %s", m.Reason)
	}
	return err
}

// Exchange sends a request and waits for its answer.
func (c *Conn) Exchange(request []byte) (m Message, err error) {
	err = c.Send(request)
	for err == nil && m.Kind != Done && m.Kind != Result && m.Kind != Failure {
		m, err = c.Next()
	}
	return m, err
}

// Send writes messages, and renews the deadline of the connection.
func (c *Conn) Send(messages []byte) error {
	_ = c.nc.SetDeadline(time.Now().Add(patience))
	_, err := c.stream.Write(messages)
	return err
}

// Next waits for the next message that is neither Other nor Ping.
func (c *Conn) Next() (Message, error) {
	for {
		m, used, err := c.Parse(c.early)
		if err != nil {
			return m, err
		}
		c.early = c.early[used:]
		if used > 0 && m.Kind != Other && m.Kind != Ping {
			return m, nil
		}
		if used > 0 {
			continue
		}
		var more [4096]byte
		n, err := c.stream.Read(more[:])
		if err != nil {
			return m, err
		}
		c.early = append(c.early, more[:n]...)
	}
}

// Detach hands the connection over to an event loop. It returns a non-blocking socket, and the bytes already read from it.
func (c *Conn) Detach() (fd int, early []byte, err error) {
	defer func() { err = errors.Join(err, c.nc.Close()) }()
	raw, err := c.nc.SyscallConn()
	if err != nil {
		return 0, nil, err
	}
	fail := raw.Control(func(original uintptr) { fd, err = syscall.Dup(int(original)) })
	return fd, c.early, errors.Join(fail, err)
}

// Close ends a connection that was not detached.
func (c *Conn) Close() { _ = c.nc.Close() }
