package transport

import (
	"crypto/tls"
	"errors"
	"io"
	"net"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/eventloop/looptest"
	"github.com/wamp-operator/wamp-operator/internal/testing/testwait"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	rawCall   = "\x00\x00\x00\x0d" + `[48,1,{},"a"]`
	rawResult = "\x00\x00\x00\x09" + `[50,1,{}]`
)

func needLoop(t *testing.T) {
	t.Helper()
	if !looptest.Enabled() {
		t.Skip("this run has no event loop")
	}
}

// encryptedPeer opens a RawSocket under TLS on nc.
func encryptedPeer(t *testing.T, nc net.Conn, config *tls.Config) net.Conn {
	t.Helper()
	config.ServerName = "127.0.0.1"
	nc = tls.Client(nc, config)
	write(t, nc, "\x7f\xf1\x00\x00")
	expect(t, nc, "\x7f\xf1\x00\x00")
	return nc
}

func TestSuspendedConnectionHasNoGoroutine(t *testing.T) {
	needLoop(t)
	cert, pool := certificate()
	plain, secure := startServer(t, &Server{Handler: echo}), startServer(t, &Server{Handler: echo, TLS: tlsOf(cert)})
	before := runtime.NumGoroutine()
	for range 50 {
		for _, nc := range []net.Conn{rawPeer(t, plain), encryptedPeer(t, connect(t, secure), tlsClient(pool))} {
			write(t, nc, rawCall)
			expect(t, nc, rawResult)
		}
	}
	testwait.Poll(t, waitTimeout, time.Millisecond, "the goroutines of idle connections to exit", func() bool {
		return runtime.NumGoroutine() < before+20
	})
}

func TestStepIsBounded(t *testing.T) {
	needLoop(t)
	const sent = 5000
	steps := make(chan int, 2*sent)
	s := &Server{}
	s.Handler = func(c Conn) {
		for n := 0; ; n++ {
			if _, err := c.ReadOrSuspend(func() { s.Handler(c) }); err != nil {
				steps <- n
				return
			}
		}
	}
	address := startServer(t, s)
	for nc, flood := range map[net.Conn]string{
		rawPeer(t, address):                         strings.Repeat(rawCall, sent),
		upgraded(t, address, "wamp.2.json.batched"): masked(wsFin|wsText, strings.Repeat("[]"+string(rune(separator)), sent)),
	} {
		write(t, nc, flood)
		for read := 0; read < sent; {
			n := mustReceive(t, steps)
			if read += n; n > framesBeforeYield {
				t.Fatalf("a step handled %d messages, want at most %d", n, framesBeforeYield)
			}
		}
	}
}

func TestConnectionLeavesTheLoopAndReturns(t *testing.T) {
	needLoop(t)
	cert, pool := certificate()
	for _, size := range []int{1, minLargeMessage} {
		solo := make(chan bool, 10)
		s := &Server{TLS: tlsOf(cert)}
		s.Handler = func(c Conn) {
			for {
				if _, err := c.ReadOrSuspend(func() { s.Handler(c) }); err != nil {
					return
				}
				solo <- c.(*conn).loop.netpoll != nil
			}
		}
		nc := encryptedPeer(t, connect(t, startServer(t, s)), tlsClient(pool))
		for range 2 {
			testwait.Poll(t, waitTimeout, time.Millisecond, "the connection to leave the event loop", func() bool {
				write(t, nc, string([]byte{0, 0, byte(size >> 8), byte(size)})+strings.Repeat("x", size))
				return mustReceive(t, solo)
			})
			testwait.Poll(t, waitTimeout, time.Millisecond, "the connection to return to the event loop", func() bool {
				write(t, nc, rawCall+rawCall)
				mustReceive(t, solo)
				return !mustReceive(t, solo)
			})
		}
	}
}

// trickle is a connection that writes one byte at a time.
type trickle struct{ net.Conn }

func (c trickle) Write(b []byte) (int, error) {
	for i := range b {
		if _, err := c.Conn.Write(b[i : i+1]); err != nil {
			return i, err
		}
	}
	return len(b), nil
}

func TestTLSRecordsInPieces(t *testing.T) {
	cert, pool := certificate()
	nc := encryptedPeer(t, trickle{connect(t, startServer(t, &Server{Handler: echo, TLS: tlsOf(cert)}))}, tlsClient(pool))
	for _, n := range []int{1, 1, 500} { // 500 calls need several reads and several steps of the event loop
		write(t, nc, strings.Repeat(rawCall, n))
		expect(t, nc, strings.Repeat(rawResult, n))
	}
}

func TestTLSBacklogIsWrittenBeforeClose(t *testing.T) {
	cert, pool := certificate()
	address, conns := startAcceptingServer(t, &Server{TLS: tlsOf(cert), Config: Config{CloseTimeout: waitTimeout}})
	nc := encryptedPeer(t, connect(t, address), tlsClient(pool))
	c, m, sent := mustReceive(t, conns), large(50_000), 0
	for ; !c.Full(); sent += rawHeader + len(wamp.Append(nil, wamp.JSON, m)) {
		if err := c.SendVia(c.Via(), m); err != nil {
			t.Fatal(err)
		}
		c.Via().Flush()
	}
	c.Close()
	if n, err := io.Copy(io.Discard, nc); n != int64(sent) || err != nil {
		t.Errorf("read %d of %d bytes: %v", n, sent, err)
	}
}

func TestSuspendedPeerIsPingedAndDropped(t *testing.T) {
	address, _, failed := startRecordingServer(t, &Server{Config: Config{KeepAlive: 20 * time.Millisecond}})
	expect(t, rawPeer(t, address), "\x01\x00\x00\x00")
	if err := mustReceive(t, failed); !errors.Is(err, ErrSilent) {
		t.Errorf("reading ended with %v, want ErrSilent", err)
	}
}

func TestInterruptedReadKeepsFragments(t *testing.T) {
	address, conns := startAcceptingServer(t, &Server{})
	nc := upgraded(t, address, "wamp.2.json")
	c := mustReceive(t, conns)
	read := make(chan int)
	go func() {
		for range 2 {
			b, _ := c.ReadMessage()
			read <- len(b)
		}
	}()
	write(t, nc, masked(wsText, strings.Repeat("x", 50_000))+masked(wsFin|wsPing, ""))
	expect(t, nc, "\x8a\x00")
	c.Wake()
	mustReceive(t, read)
	write(t, nc, masked(wsFin|wsContinuation, "x"))
	if n := mustReceive(t, read); n != 50_001 {
		t.Errorf("the message has %d bytes, want 50001", n)
	}
}

func TestPingsCountAgainstTheRate(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		nc := rawPeer(t, startServer(t, &Server{Handler: echo, Config: Config{MessageRate: 10, MessageBurst: 1}}))
		began := time.Now()
		// The payload distinguishes answers from the router's heartbeats, which are empty pongs.
		write(t, nc, strings.Repeat("\x01\x00\x00\x01p", 21))
		for answers := 0; answers < 21; {
			expect(t, nc, "\x02\x00\x00")
			var length [1]byte
			if _, err := io.ReadFull(nc, length[:]); err != nil {
				t.Fatal(err)
			}
			if length[0] > 0 {
				expect(t, nc, "p")
				answers++
			}
		}
		if took := time.Since(began); took < 2*time.Second {
			t.Errorf("21 pings at 10 a second took %v, want at least 2s", took)
		}
	})
}
