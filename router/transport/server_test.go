package transport

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"io"
	"math/big"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testcert"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// certificate makes a self-signed certificate for 127.0.0.1.
func certificate() (tls.Certificate, *x509.CertPool) {
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), NotAfter: time.Now().Add(time.Hour), IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)},
		IsCA: true, BasicConstraintsValid: true,
	}
	cert := testcert.SelfSigned(template)
	return cert.TLS(), cert.Pool()
}

// WebSocket and RawSocket share one TLS port, whose certificate comes from GetCertificate.
func TestTLS(t *testing.T) {
	cert, pool := certificate()
	address := startServer(t, &Server{Handler: echo, TLS: &tls.Config{
		GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return &cert, nil },
	}})
	for _, scheme := range []string{"wss", "tcps", "rss"} {
		for _, f := range wamp.Formats {
			c := dial(t, &Dialer{TLS: &tls.Config{RootCAs: pool}}, scheme+"://"+address, f)
			if c.Info().TLS == nil {
				t.Error("Info().TLS = nil, want the connection's TLS state")
			}
			for _, n := range []int{1, 100_000} {
				if err := c.Send(&wamp.Message{Type: wamp.Call, Request: 1, URI: "a", Payload: wamp.MustPayload(f, []any{strings.Repeat("x", n)}, nil)}); err != nil {
					t.Fatal(err)
				}
				if b, err := c.ReadMessage(); err != nil || len(b) < n {
					t.Errorf("%s %s: read %d bytes, %v, want at least %d", scheme, f, len(b), err, n)
				}
			}
		}
	}
	ctx, cancel := context.WithTimeout(context.Background(), 50*time.Millisecond)
	defer cancel()
	if _, err := Dial(ctx, "tcp://"+address, wamp.JSON); err == nil {
		t.Error("a connection in the clear is accepted")
	}
	if _, err := Dial(context.Background(), "wss://"+address, wamp.JSON); err == nil {
		t.Error("the client accepted an untrusted certificate")
	}
}

// A client that does not finish its handshake is dropped at the timeout, and does not delay other clients.
func TestHalfHandshakes(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		s := &Server{Handler: echo, Config: Config{HandshakeTimeout: 200 * time.Millisecond}}
		address := startServer(t, s)
		var stuck []net.Conn
		for _, start := range []string{"", "\x7f", "\x7f\xf2", "G", "GET /ws HTTP/1.1\r\nHost:", upgradeRequest} {
			nc := connect(t, address)
			write(t, nc, start)
			stuck = append(stuck, nc)
		}
		c := dial(t, &Dialer{}, "tcp://"+address, wamp.JSON)
		if err := c.Send(&wamp.Message{Type: wamp.Call, Request: 1, URI: "a"}); err != nil {
			t.Fatal(err)
		}
		if _, err := c.ReadMessage(); err != nil {
			t.Error(err)
		}
		for _, nc := range stuck {
			expectEnd(t, nc)
		}
		if s.Stats.Accepted.Load() != 1 {
			t.Errorf("Accepted = %d, want 1", s.Stats.Accepted.Load())
		}
	})
}

// A message may come one byte at a time.
func TestSlowBytes(t *testing.T) {
	forEach(t, func(t *testing.T, scheme string, f wamp.Format) {
		frame := wamp.Append(nil, f, &wamp.Message{Type: wamp.Call, Request: 1, URI: "a"})
		address, messages, _ := startRecordingServer(t, &Server{})
		var nc net.Conn
		var stream string
		if scheme == "ws" {
			nc, stream = upgraded(t, address, subprotocol(f, unbatched)), masked(wsFin|newWSFraming(f, true, false).opcode, string(frame))
		} else {
			nc = connect(t, address)
			stream = string([]byte{rawMagic, 0xf0 | byte(f), 0, 0, 0, 0, 0, byte(len(frame))}) + string(frame)
		}
		for i := range len(stream) {
			write(t, nc, stream[i:i+1])
		}
		if got := mustReceive(t, messages); got != string(frame) {
			t.Errorf("read %q, want %q", got, frame)
		}
	})
}

// A frame header that announces 16 MiB does not allocate that memory before the data arrives.
func TestBufferGrowsWithWhatArrives(t *testing.T) {
	const total = 16 << 20
	var in inbound
	in.start([]byte("a few bytes"))
	for in.w < total {
		if size := in.sizeFor(total); size != len(in.buf) {
			in.move(size)
		}
		if len(in.buf) > max(idleReadBufferSize, 2*in.w) || in.w == len(in.buf) {
			t.Fatalf("the buffer has %d bytes for %d bytes of input, want spare room but at most twice the input", len(in.buf), in.w)
		}
		in.w += min(1000, len(in.buf)-in.w)
		in.adaptBufferSize(0)
	}
	if string(in.buf[:11]) != "a few bytes" {
		t.Error("the first bytes changed")
	}
	in.r = in.w
	in.adaptBufferSize(quietPeriod)
	if size := in.sizeFor(0); size != idleReadBufferSize {
		t.Errorf("a quiet connection holds %d bytes, want %d", size, idleReadBufferSize)
	}
}

// A connection beyond MaxConnections is refused with its transport's own error. Closing a connection frees its place.
func TestMaxConnections(t *testing.T) {
	s := &Server{Handler: echo, Config: Config{MaxConnections: 1}}
	address := startServer(t, s)
	first := dial(t, &Dialer{}, "tcp://"+address, wamp.JSON)
	nc := connect(t, address)
	write(t, nc, "\x7f\xf1\x00\x00")
	expect(t, nc, "\x7f\x40\x00\x00")
	expectEnd(t, nc)
	nc = connect(t, address)
	if r, body := request(t, nc, upgradeRequest+"Sec-WebSocket-Protocol: wamp.2.json\r\n\r\n"); r.StatusCode != http.StatusServiceUnavailable {
		t.Errorf("response beyond the limit = %s %q, want 503", r.Status, body)
	}
	expectEnd(t, nc)
	first.Close()
	mustReceive(t, first.Done())
	for deadline := time.Now().Add(waitTimeout); ; {
		if c, err := Dial(context.Background(), "tcp://"+address, wamp.JSON); err == nil {
			c.Abort()
			<-c.Done()
			return
		}
		if time.Now().After(deadline) {
			t.Fatal("new connections are still refused after the first connection closed")
		}
	}
}

// Messages sent before Close arrive, and then the connection ends on both sides.
func TestCloseFlushes(t *testing.T) {
	forEach(t, func(t *testing.T, scheme string, f wamp.Format) {
		address, conns := startAcceptingServer(t, &Server{})
		c := dial(t, &Dialer{}, scheme+"://"+address, f)
		server := mustReceive(t, conns)
		p := wamp.MustPayload(f, []any{strings.Repeat("x", 100_000)}, nil)
		for i := range 20 {
			if err := server.Send(&wamp.Message{Type: wamp.Result, Request: wamp.ID(i + 1), Payload: p}); err != nil {
				t.Fatal(err)
			}
		}
		server.CloseWith(CloseGoingAway, "that was all")
		for i := range 20 {
			var m wamp.Message
			b, err := c.ReadMessage()
			if err != nil || wamp.Decode(f, b, &m) != nil || m.Request != wamp.ID(i+1) {
				t.Fatalf("message %d has the request id %d and the error %v, want %d", i, m.Request, err, i+1)
			}
		}
		_, err := c.ReadMessage()
		if ce, ok := err.(*CloseError); scheme == "ws" && (!ok || ce.Code != CloseGoingAway || ce.Reason != "that was all") || scheme == "tcp" && err != io.EOF {
			t.Errorf("reading ended with %v, want the close code and reason for WebSocket, or EOF for RawSocket", err)
		}
		c.Close()
		mustReceive(t, server.Done())
		mustReceive(t, c.Done())
	})
}

// Shutdown closes all open connections, at the latest when its context ends.
func TestShutdown(t *testing.T) {
	started, stuck := make(chan struct{}), make(chan struct{})
	s := &Server{Handler: func(c Conn) {
		close(started)
		_, _ = c.ReadMessage()
		<-stuck
	}}
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	served := make(chan error, 1)
	go func() { served <- s.Serve(ln) }()
	half := connect(t, ln.Addr().String())
	write(t, half, "GET")
	c := dial(t, &Dialer{}, "ws://"+ln.Addr().String(), wamp.JSON)
	mustReceive(t, started)
	ctx, cancel := context.WithTimeout(context.Background(), 100*time.Millisecond)
	defer cancel()
	if err := s.Shutdown(ctx); err != context.DeadlineExceeded {
		t.Errorf("Shutdown returned %v, want context.DeadlineExceeded", err)
	}
	if err := mustReceive(t, served); err != ErrServerClosed {
		t.Errorf("Serve returned %v, want ErrServerClosed", err)
	}
	if _, err := c.ReadMessage(); err == nil || !strings.Contains(err.Error(), "1001") {
		t.Errorf("ReadMessage returned %v, want an error that contains %q", err, "1001")
	}
	expectEnd(t, half)
	close(stuck)
	if err := s.Shutdown(context.Background()); err != nil {
		t.Error(err)
	}
	if err := s.Serve(ln); err != ErrServerClosed {
		t.Errorf("Serve returned %v, want ErrServerClosed", err)
	}
}

// The session ends when its peer disconnects without a closing handshake.
func TestPeerVanishes(t *testing.T) {
	address, _, failed := startRecordingServer(t, &Server{})
	nc := rawPeer(t, address)
	_ = nc.(*net.TCPConn).SetLinger(0)
	_ = nc.Close()
	if err := mustReceive(t, failed); err == nil || err == ErrClosed {
		t.Errorf("reading returned %v, want the error of the reset", err)
	}
	nc = rawPeer(t, address)
	_ = nc.Close()
	if err := mustReceive(t, failed); err != io.EOF {
		t.Errorf("reading returned %v, want io.EOF", err)
	}
}

func TestDialErrors(t *testing.T) {
	address := startServer(t, &Server{Handler: echo})
	for _, url := range []string{"ftp://" + address, "tcp://127.0.0.1:1", "://", "ws://127.0.0.1:1"} {
		if _, err := Dial(context.Background(), url, wamp.JSON); err == nil {
			t.Errorf("Dial(%q) succeeded, want an error", url)
		}
	}
	if _, err := Dial(context.Background(), "tcp://"+address, wamp.Format(9)); err == nil {
		t.Error("Dial with an unknown format succeeded, want an error")
	}
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	if _, err := Dial(ctx, "tcp://"+address, wamp.JSON); err == nil {
		t.Error("Dial with a canceled context succeeded, want an error")
	}
}
