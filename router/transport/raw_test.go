package transport

import (
	"bytes"
	"errors"
	"io"
	"net"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// connect opens a bare connection whose deadline is waitTimeout from now.
func connect(t testing.TB, address string) net.Conn {
	t.Helper()
	nc, err := dialAny(t.Context(), "tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = nc.Close() })
	_ = nc.SetDeadline(time.Now().Add(waitTimeout))
	return nc
}

func write(t testing.TB, nc net.Conn, b string) {
	t.Helper()
	if _, err := io.WriteString(nc, b); err != nil {
		t.Fatal(err)
	}
}

// expect reads len(want) bytes, and checks that they equal want.
func expect(t testing.TB, nc net.Conn, want string) {
	t.Helper()
	got := make([]byte, len(want))
	if _, err := io.ReadFull(nc, got); err != nil || string(got) != want {
		t.Fatalf("read %q, %v, want %q", got, err, want)
	}
}

// expectEnd checks that the peer closes or resets the connection.
func expectEnd(t testing.TB, nc net.Conn) {
	t.Helper()
	b, err := io.ReadAll(nc)
	var timeout net.Error
	if errors.As(err, &timeout) && timeout.Timeout() {
		t.Fatalf("the connection stays open after %q", b)
	}
}

// startRecordingServer runs a server that sends each message that it reads to messages, and the final read error to failed.
func startRecordingServer(t testing.TB, s *Server) (address string, messages chan string, failed chan error) {
	messages, failed = make(chan string, 100), make(chan error, 1)
	s.Handler = func(c Conn) {
		for {
			b, err := c.ReadOrSuspend(func() { s.Handler(c) })
			if errors.Is(err, ErrSuspended) {
				return
			}
			if err != nil {
				failed <- err
				return
			}
			c.Via().BeforeWait()
			messages <- string(b)
		}
	}
	return startServer(t, s), messages, failed
}

func mustReceive[T any](t testing.TB, c <-chan T) T {
	t.Helper()
	select {
	case v := <-c:
		return v
	case <-time.After(waitTimeout):
		t.Fatalf("nothing happened within %v", waitTimeout)
		panic("unreachable")
	}
}

// The RawSocket handshake follows the WAMP specification, byte for byte.
func TestRawHandshake(t *testing.T) {
	address := startServer(t, &Server{Handler: echo})
	for _, c := range []struct{ what, hello, answer string }{
		{"JSON", "\x7f\xf1\x00\x00", "\x7f\xf1\x00\x00"},
		{"MessagePack", "\x7f\xf2\x00\x00", "\x7f\xf2\x00\x00"},
		{"CBOR with a small size limit", "\x7f\x33\x00\x00", "\x7f\xf3\x00\x00"},
		{"unknown serializer", "\x7f\xf7\x00\x00", "\x7f\x10\x00\x00"},
		{"no serializer", "\x7f\xf0\x00\x00", "\x7f\x10\x00\x00"},
		{"size limit too small", "\x7f\x02\x00\x00", "\x7f\x20\x00\x00"},
		{"reserved octet", "\x7f\xf2\x00\x01", "\x7f\x30\x00\x00"},
	} {
		t.Run(c.what, func(t *testing.T) {
			nc := connect(t, address)
			write(t, nc, c.hello)
			expect(t, nc, c.answer)
			if c.answer[1]&0x0f == 0 {
				expectEnd(t, nc)
			}
		})
	}
}

func TestRawLengthCodes(t *testing.T) {
	for n, want := range map[int]byte{1: 0, 512: 0, 1023: 0, 1024: 1, 16 << 20: 15, 16<<20 - 1: 14, 1 << 30: 15} {
		if got := rawLengthCode(n); got != want {
			t.Errorf("the code of %d is %d, want %d", n, got, want)
		}
	}
	if rawLength(0) != 512 || rawLength(15) != 1<<24 {
		t.Errorf("rawLength(0), rawLength(15) = %d, %d, want 512 and 16 MiB", rawLength(0), rawLength(15))
	}
}

// Pings are answered with their payload, between messages and without disturbing them.
func TestRawPing(t *testing.T) {
	address, messages, _ := startRecordingServer(t, &Server{})
	nc := connect(t, address)
	write(t, nc, "\x7f\xf1\x00\x00")
	expect(t, nc, "\x7f\xf1\x00\x00")
	write(t, nc, "\x00\x00\x00\x02[]\x01\x00\x00\x03abc\x00\x00\x00\x03[1]\x02\x00\x00\x00\x01\x00\x00\x00")
	expect(t, nc, "\x02\x00\x00\x03abc\x02\x00\x00\x00")
	if a, b := mustReceive(t, messages), mustReceive(t, messages); a != "[]" || b != "[1]" {
		t.Errorf("messages %q, %q, want [] and [1]", a, b)
	}
}

// An oversized, unknown or truncated frame closes the connection with an error that identifies the fault.
func TestRawFaults(t *testing.T) {
	for what, c := range map[string]struct {
		frame string
		code  CloseCode
	}{
		"oversize":     {"\x00\x00\x04\x01", CloseTooBig},
		"large ping":   {"\x01\xff\xff\xff", CloseTooBig},
		"unknown type": {"\x03\x00\x00\x00", CloseProtocolError},
		"reserved bit": {"\x80\x00\x00\x00", CloseProtocolError},
		"cut off":      {"\x00\x00\x00\x09[1,", 0},
	} {
		t.Run(what, func(t *testing.T) {
			address, _, failed := startRecordingServer(t, &Server{Config: Config{MaxMessage: 1024}})
			nc := connect(t, address)
			write(t, nc, "\x7f\xf1\x00\x00")
			expect(t, nc, "\x7f\x11\x00\x00")
			write(t, nc, c.frame)
			_ = nc.(*net.TCPConn).CloseWrite()
			err := mustReceive(t, failed)
			var pe *ProtocolError
			if c.code == 0 && !errors.Is(err, io.ErrUnexpectedEOF) || c.code != 0 && (!errors.As(err, &pe) || pe.Code != c.code) {
				t.Errorf("the error is %v, want the close code %d (0 for an unexpected EOF)", err, c.code)
			}
			expectEnd(t, nc)
		})
	}
}

// The client rejects invalid handshake replies, and reports the reason of a server's refusal.
func TestRawClientHandshake(t *testing.T) {
	for answer, want := range map[string]string{
		"\x7f\x10\x00\x00": "serializer unsupported",
		"\x7f\x40\x00\x00": "maximum connection count",
		"\x7f\x90\x00\x00": "error 9",
		"\x7f\xf1\x00\x00": "is invalid",
		"HTTP":             "does not speak RawSocket",
		"\x7f":             "EOF",
	} {
		client, server := net.Pipe()
		go func() {
			_, _ = io.ReadFull(server, make([]byte, 4))
			_, _ = io.WriteString(server, answer)
			_ = server.Close()
		}()
		_, err := rawConnect(client, Config{}.withDefaults(), wamp.MessagePack)
		if err == nil || !bytes.Contains([]byte(err.Error()), []byte(want)) {
			t.Errorf("%q: %v, want %q", answer, err, want)
		}
		_ = client.Close()
	}
}

// Each maximum length that a client can announce is enforced exactly, in both directions. A longer message is
// not sent, and receiving one ends the connection.
func TestRawLengths(t *testing.T) {
	for code := byte(rawMinPeerLength); code <= 15; code++ {
		n := 1 << (9 + code)
		address, conns := startAcceptingServer(t, &Server{Config: Config{MaxMessage: n}})
		nc := connect(t, address)
		write(t, nc, string([]byte{rawMagic, code<<4 | 1, 0, 0}))
		expect(t, nc, string([]byte{rawMagic, code<<4 | 1, 0, 0}))
		c := mustReceive(t, conns)
		message := bytes.Repeat([]byte("x"), n+1)
		if err := c.SendEncoded(message); err != ErrTooLarge {
			t.Errorf("code %d: SendEncoded() of %d bytes = %v, want ErrTooLarge", code, n+1, err)
		}
		if err := c.Send(large(n)); err != ErrTooLarge {
			t.Errorf("code %d: Send() = %v, want ErrTooLarge", code, err)
		}
		if err := c.SendEncoded(message[:n]); err != nil {
			t.Errorf("code %d: SendEncoded() of %d bytes = %v, want nil", code, n, err)
		}
		header := []byte{0, byte(n >> 16), byte(n >> 8), byte(n)}
		if n == 1<<24 {
			header[0] = rawExtraLengthBit
		}
		expect(t, nc, string(header))
		if _, err := io.CopyN(io.Discard, nc, int64(n)); err != nil {
			t.Fatal(err)
		}
		go func() { _, _ = io.WriteString(nc, string(header)+string(message[:n])) }()
		if b, err := c.ReadMessage(); err != nil || len(b) != n {
			t.Errorf("code %d: read %d bytes, %v, want %d", code, len(b), err, n)
		}
		if code == 15 {
			continue // a RawSocket header cannot express more than 16 MiB
		}
		above := n + 1
		write(t, nc, string([]byte{0, byte(above >> 16), byte(above >> 8), byte(above)}))
		var pe *ProtocolError
		if _, err := c.ReadMessage(); !errors.As(err, &pe) || pe.Code != CloseTooBig {
			t.Errorf("code %d: reading an oversized frame = %v, want CloseTooBig", code, err)
		}
	}
}

// The extra length bit is valid only for a length of exactly 16 MiB.
func TestRawExtraBit(t *testing.T) {
	f := newRawFraming(15, 15)
	var h frame
	most := &sizeLimit{bytes: 1 << 24}
	if ok, err := f.parse([]byte{0x08, 0, 0, 0}, most, &h); !ok || err != nil || h.length != 1<<24 || h.kind != frameData {
		t.Errorf("parse() = %+v, %v, %v, want a data frame of 16 MiB", h, ok, err)
	}
	for _, b := range [][]byte{{0x08, 0, 0, 1}, {0x18, 0, 0, 0}, {0x0b, 0, 0, 0}} {
		if _, err := f.parse(b, most, &h); err == nil {
			t.Errorf("the invalid header % x is accepted", b)
		}
	}
	if _, err := newRawFraming(14, 15).parse([]byte{0x08, 0, 0, 0}, most, &h); err == nil {
		t.Error("a frame of 16 MiB is accepted although the announced limit is 8 MiB")
	}
}

func TestMessageAtTheReceiveLimitIsAccepted(t *testing.T) {
	address, conns := startAcceptingServer(t, &Server{Config: Config{MaxMessage: 3000}})
	for _, scheme := range []string{"ws", "tcp"} {
		client := dial(t, &Dialer{}, scheme+"://"+address, wamp.JSON)
		server := mustReceive(t, conns).(*conn)
		if err := client.SendEncoded(make([]byte, server.ReceiveLimit())); err != nil {
			t.Errorf("%s: sending %d bytes: %v", scheme, server.ReceiveLimit(), err)
		}
	}
}
