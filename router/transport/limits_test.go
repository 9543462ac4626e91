package transport

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testwait"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Bytes that cannot begin a valid handshake are refused at once, without waiting for the handshake timeout.
func TestNonsenseIsRefusedAtOnce(t *testing.T) {
	s := &Server{Handler: echo, Config: Config{HandshakeTimeout: time.Hour}}
	address := startServer(t, s)
	for what, c := range map[string]struct{ bytes, answer string }{
		"zero":                   {"\x00", ""},
		"a lower-case letter":    {"g", ""},
		"TLS on a clear port":    {"\x16\x03\x01", ""},
		"SSH":                    {"SSH-2.0-x", ""},
		"Redis":                  {"*1\r\n", ""},
		"MQTT":                   {"\x10\x0c", ""},
		"capitals":               {"GREETINGS", ""},
		"a method without space": {"GETX", ""},
		"serializer 0":           {"\x7f\xf0", "\x7f\x10\x00\x00"},
		"serializer 4":           {"\x7f\xf4", "\x7f\x10\x00\x00"},
		"length 0":               {"\x7f\x01", "\x7f\x20\x00\x00"},
		"reserved":               {"\x7f\xf1\x01", "\x7f\x30\x00\x00"},
	} {
		nc := connect(t, address)
		write(t, nc, c.bytes)
		expect(t, nc, c.answer)
		expectEnd(t, nc)
		_ = what
	}
	if n := s.Stats.RefusedSlow.Load(); n != 0 {
		t.Errorf("RefusedSlow = %d, want 0", n)
	}
}

// A plain HTTP request to a TLS port gets an error that explains the mistake.
func TestClearRequestToTLS(t *testing.T) {
	cert, _ := certificate()
	address := startServer(t, &Server{Handler: echo, TLS: tlsOf(cert)})
	nc := connect(t, address)
	if r, body := request(t, nc, "GET /ws HTTP/1.1\r\nHost: x\r\n\r\n"); r.StatusCode != http.StatusBadRequest || !strings.Contains(body, "speaks TLS") || !strings.Contains(body, "proxy") {
		t.Errorf("response = %s %q, want 400 with advice about TLS and proxies", r.Status, body)
	}
	nc = connect(t, address)
	write(t, nc, "\x7f\xf1\x00\x00\x00")
	expectEnd(t, nc)
}

// Handshakes that time out are counted, on both transports.
func TestSlowHandshakesAreCounted(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		s := &Server{Handler: echo, Config: Config{HandshakeTimeout: 100 * time.Millisecond}}
		address := startServer(t, s)
		for _, start := range []string{"", "\x7f", "GET /ws HTTP/1.1\r\nHost:"} {
			nc := connect(t, address)
			write(t, nc, start)
			expectEnd(t, nc)
		}
		testwait.Poll(t, waitTimeout, time.Millisecond, "three refusals of slow handshakes", func() bool {
			return s.Stats.RefusedSlow.Load() == 3 && s.Stats.Refused.Load() == 3
		})
	})
}

// A flood of connections beyond MaxConnections is refused without delaying the open connections. Only maxConcurrentRefusals at a
// time are kept open for an explanation. Afterwards the server accepts connections again.
func TestConnectionFlood(t *testing.T) {
	s := &Server{Handler: echo, Config: Config{MaxConnections: 2}}
	address := startServer(t, s)
	c := dial(t, &Dialer{}, "tcp://"+address, wamp.JSON)
	other := dial(t, &Dialer{}, "ws://"+address, wamp.JSON)
	var flood []net.Conn
	for range 3 * maxConcurrentRefusals {
		flood = append(flood, connect(t, address))
	}
	checkEcho(t, c, 100, func(int) string { return "x" })
	checkEcho(t, other, 100, func(int) string { return "x" })
	for _, nc := range flood {
		expectEnd(t, nc) // most connections are closed at once, and the rest after a second of silence
	}
	if n := s.Stats.RefusedFull.Load(); n != 3*maxConcurrentRefusals {
		t.Errorf("RefusedFull = %d, want %d", n, 3*maxConcurrentRefusals)
	}
	if n := s.Stats.Open.Load(); n != 2 {
		t.Errorf("Open = %d, want 2", n)
	}
	other.Close()
	mustReceive(t, other.Done())
	testwait.Poll(t, waitTimeout, time.Millisecond, "a new connection to be accepted", func() bool {
		c, err := Dial(context.Background(), "ws://"+address, wamp.JSON)
		if err != nil {
			return false
		}
		c.Abort()
		<-c.Done()
		return true
	})
}

// A connection beyond MaxPerAddress gets an explanatory error, also with TLS. Closing a connection frees its place.
func TestMaxPerAddress(t *testing.T) {
	cert, pool := certificate()
	for _, secure := range []bool{false, true} {
		s := &Server{Handler: echo, Config: Config{MaxPerAddress: 2}}
		raw, web, d := "tcp", "ws", &Dialer{}
		if secure {
			raw, web, s.TLS, d.TLS = "tcps", "wss", tlsOf(cert), tlsClient(pool)
		}
		address := startServer(t, s)
		first := dial(t, d, raw+"://"+address, wamp.JSON)
		dial(t, d, web+"://"+address, wamp.JSON)
		if _, err := d.Dial(t.Context(), raw+"://"+address, wamp.JSON); err == nil || !strings.Contains(err.Error(), "maximum connection count") {
			t.Errorf("Dial returned %v, want an error that contains %q", err, "maximum connection count")
		}
		if _, err := d.Dial(t.Context(), web+"://"+address, wamp.JSON); err == nil || !strings.Contains(err.Error(), "503") {
			t.Errorf("Dial returned %v, want an error that contains %q", err, "503")
		}
		first.Close()
		mustReceive(t, first.Done())
		testwait.Poll(t, waitTimeout, time.Millisecond, "one open connection from one address", func() bool {
			s.mu.Lock()
			defer s.mu.Unlock()
			return fmt.Sprint(s.addresses) == "map[127.0.0.1/32:1]" && s.Stats.Open.Load() == 1
		})
		dial(t, d, raw+"://"+address, wamp.JSON)
		if s.Stats.RefusedAddress.Load() != 2 {
			t.Errorf("RefusedAddress = %d, want 2", s.Stats.RefusedAddress.Load())
		}
	}
}

// The token bucket allows one burst and then the configured rate. A long pause earns no more than one burst.
func TestPace(t *testing.T) {
	now := time.Unix(0, 0)
	p := &rateLimiter{rate: 100, burst: 20, tokens: 20, refilledAt: now}
	passed := 0
	for range 100_000 {
		wait := p.take(func() time.Time { return now })
		if wait == 0 {
			passed++
			continue
		}
		if wait < minPause || wait > time.Second {
			t.Fatalf("take() = %v, want a wait between minPause and 1s", wait)
		}
		if now = now.Add(wait); now.After(time.Unix(10, 0)) {
			break
		}
	}
	if passed < 990 || passed > 1021 {
		t.Errorf("%d messages passed in ten seconds, want about 1000 plus a burst of 20", passed)
	}
	now = now.Add(1 << 40 * time.Millisecond)
	for range 20 {
		if p.take(func() time.Time { return now }) != 0 {
			t.Fatal("no burst after a long rest")
		}
	}
	if p.take(func() time.Time { return now }) == 0 {
		t.Error("more than a burst after a long rest")
	}
}

// A client above the message rate is read more slowly. It loses no message, and does not affect other clients.
func TestMessageRate(t *testing.T) {
	s := &Server{Handler: echo, Config: Config{MessageRate: 200, MessageBurst: 10}}
	address := startServer(t, s)
	c := dial(t, &Dialer{}, "tcp://"+address, wamp.JSON)
	began := time.Now()
	checkEcho(t, c, 50, func(int) string { return "x" })
	if took := time.Since(began); took < 150*time.Millisecond {
		t.Errorf("50 messages at 200 a second took %v, want at least 150ms", took)
	}
	if s.Stats.Pauses.Load() == 0 {
		t.Error("Pauses = 0, want at least 1")
	}
	// Leave a connection throttled, to check that the cleanup can still shut it down.
	slow := &Server{Handler: echo, Config: Config{MessageRate: 1}}
	address = startServer(t, slow)
	c = dial(t, &Dialer{}, "tcp://"+address, wamp.JSON)
	for range 100 {
		if err := c.SendEncoded([]byte(`[48,1,{},"a"]`)); err != nil {
			t.Fatal(err)
		}
	}
	testwait.Poll(t, waitTimeout, time.Millisecond, "the connection to be throttled", func() bool {
		return slow.Stats.Pauses.Load() > 0
	})
}

// An idle writer goroutine exits. It is started again for the next message, and for closing the connection.
func TestWriterRests(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		address, conns := startAcceptingServer(t, &Server{Config: Config{WriteTimeout: 20 * time.Millisecond}})
		nc := rawPeer(t, address)
		c := mustReceive(t, conns)
		for range 3 {
			testwait.Poll(t, waitTimeout, time.Millisecond, "the idle writer to exit", func() bool { return !c.(*conn).writing() })
			if err := c.SendEncoded([]byte("[]")); err != nil {
				t.Fatal(err)
			}
			expect(t, nc, "\x00\x00\x00\x02[]")
		}
		testwait.Poll(t, waitTimeout, time.Millisecond, "the idle writer to exit", func() bool { return !c.(*conn).writing() })
		c.Close()
		mustReceive(t, c.Done())
		expectEnd(t, nc)
	})
}

// No message is lost when the writer goroutine exits during a send.
func TestWriterRestsWhileOthersSend(t *testing.T) {
	address, conns := startAcceptingServer(t, &Server{})
	nc := rawPeer(t, address)
	p := mustReceive(t, conns).(*conn)
	stop := make(chan struct{})
	go func() {
		defer close(stop)
		for range 20_000 {
			p.out.mu.Lock()
			p.out.idleSweeps = maxIdleSweeps
			p.out.mu.Unlock()
			p.stopIdleWriter()
		}
	}()
	const n = 5000
	go func() {
		for range n {
			_ = p.SendEncoded([]byte("x"))
		}
	}()
	want := bytes.Repeat([]byte("\x00\x00\x00\x01x"), n)
	got := make([]byte, len(want))
	if _, err := io.ReadFull(nc, got); err != nil || !bytes.Equal(got, want) {
		t.Fatalf("ReadFull returned %v, want nil and all sent frames", err)
	}
	<-stop
}

// Until a session is open, HandshakeSize limits each message, whether whole, fragmented, batched or compressed. The normal limit
// applies from the next message on.
func TestSizesBeforeASession(t *testing.T) {
	const early, usual = 1000, 16 << 20
	whole := func(n int) string { return masked(0x81, strings.Repeat("x", n)) }
	for name, c := range map[string]struct {
		subprotocol string // empty for RawSocket
		message     func(n int) string
	}{
		"RawSocket": {"", func(n int) string { return rawFrameOf(n) + strings.Repeat("x", n) }},
		"WebSocket": {"wamp.2.json", whole},
		"fragments": {"wamp.2.json", func(n int) string {
			return masked(0x01, strings.Repeat("x", n/2)) + masked(0x00, "") + masked(0x80, strings.Repeat("x", n-n/2))
		}},
		"batch":      {"wamp.2.json.batched", func(n int) string { return masked(0x81, strings.Repeat("x", n-1)+"\x1e") }},
		"compressed": {"wamp.2.json", func(n int) string { return masked(0xc1, deflated(t, strings.Repeat("x", n))) }},
	} {
		t.Run(name, func(t *testing.T) {
			for _, size := range []int{early, early + 1} {
				failed, got := make(chan error, 1), make(chan int, 2)
				s := &Server{Config: Config{MaxMessage: usual, HandshakeSize: early, Compression: &Compression{}}}
				s.Handler = func(c Conn) {
					for {
						b, err := c.ReadMessage()
						if err != nil {
							failed <- err
							return
						}
						c.Joined()
						got <- len(b)
					}
				}
				address := startServer(t, s)
				var nc net.Conn
				if c.subprotocol == "" {
					nc = rawPeer(t, address)
				} else {
					nc = connect(t, address)
					if r, _ := request(t, nc, upgradeRequest+"Sec-WebSocket-Protocol: "+c.subprotocol+"\r\nSec-WebSocket-Extensions: permessage-deflate\r\n\r\n"); r.StatusCode != http.StatusSwitchingProtocols {
						t.Fatalf("upgrade status = %s, want 101", r.Status)
					}
				}
				write(t, nc, c.message(size)+c.message(60_000))
				if size > early {
					if err := mustReceive(t, failed); !strings.Contains(err.Error(), "limits.handshakeSize") {
						t.Errorf("reading returned %v, want an error that contains %q", err, "limits.handshakeSize")
					}
					testwait.Poll(t, waitTimeout, time.Millisecond, "one oversized message to be counted", func() bool {
						return s.Stats.Oversizes.Load() == 1
					})
					continue
				}
				if a, b := mustReceive(t, got), mustReceive(t, got); a < early-1 || b < 60_000-1 {
					t.Errorf("read %d and %d bytes, want about %d and 60000", a, b, early)
				}
			}
		})
	}
}

func rawFrameOf(n int) string { return string([]byte{0, byte(n >> 16), byte(n >> 8), byte(n)}) }
