package transport

import (
	"context"
	"errors"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// startAcceptingServer runs a server that hands its connections to the test, and holds them open until the test ends.
func startAcceptingServer(t testing.TB, s *Server) (address string, conns chan Conn) {
	conns = make(chan Conn, 100)
	release := make(chan struct{})
	s.Handler = func(c Conn) {
		conns <- c
		select {
		case <-release:
		case <-c.Done():
		}
	}
	address = startServer(t, s)
	t.Cleanup(func() { close(release) })
	return address, conns
}

// rawPeer connects to address, performs the RawSocket handshake, and returns the bare connection.
func rawPeer(t testing.TB, address string) net.Conn {
	t.Helper()
	nc := connect(t, address)
	write(t, nc, "\x7f\xf1\x00\x00")
	expect(t, nc, "\x7f\xf1\x00\x00")
	return nc
}

func large(n int) *wamp.Message {
	return &wamp.Message{Type: wamp.Result, Request: 1, Payload: wamp.Payload{
		Format: wamp.JSON, Args: []byte(`["` + strings.Repeat("x", n) + `"]`),
	}}
}

// Above the soft limit senders wait, and go on when the peer reads again; nothing is lost.
func TestBackPressure(t *testing.T) {
	address, conns := startAcceptingServer(t, &Server{Config: Config{SoftLimit: 100_000, HardLimit: 64 << 20}})
	nc := rawPeer(t, address)
	c := mustReceive(t, conns)
	sent := 0
	for ; !c.Full(); sent++ {
		if err := c.Send(large(50_000)); err != nil {
			t.Fatal(err)
		}
	}
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Millisecond)
	defer cancel()
	for c.WaitRoom(ctx) == nil { // keep sending until the kernel's buffer is full too
		if err := c.Send(large(50_000)); err != nil {
			t.Fatal(err)
		}
		sent++
	}
	room := make(chan error, 1)
	go func() { room <- c.WaitRoom(context.Background()) }()
	b := make([]byte, sent*(50_000+len(`[50,1,{},[""]]`)+rawHeader))
	read := make(chan error, 1)
	go func() {
		for n := 0; n < len(b); {
			m, err := nc.Read(b[n:])
			if err != nil {
				read <- err
				return
			}
			n += m
		}
		read <- nil
	}()
	if err := mustReceive(t, room); err != nil {
		t.Error(err)
	}
	if err := mustReceive(t, read); err != nil {
		t.Error(err)
	}
}

// WaitRoom returns ErrClosed when the connection ends.
func TestWaitRoomEndsWithConnection(t *testing.T) {
	address, conns := startAcceptingServer(t, &Server{Config: Config{SoftLimit: 1000}})
	rawPeer(t, address)
	c := mustReceive(t, conns)
	if err := c.Send(large(8 << 20)); err != nil {
		t.Fatal(err)
	}
	room := make(chan error, 1)
	go func() { room <- c.WaitRoom(context.Background()) }()
	c.Abort()
	if err := mustReceive(t, room); err != ErrClosed {
		t.Errorf("WaitRoom returned %v, want ErrClosed", err)
	}
	mustReceive(t, c.Done())
	if err := c.Send(large(1)); err != ErrClosed {
		t.Errorf("Send returned %v, want ErrClosed", err)
	}
}

// A peer that does not read is disconnected when its backlog reaches the hard limit.
func TestOverflow(t *testing.T) {
	s := &Server{Config: Config{SoftLimit: 1000, HardLimit: 20 << 20}}
	address, conns := startAcceptingServer(t, s)
	rawPeer(t, address)
	c := mustReceive(t, conns)
	var err error
	for n := 0; err == nil && n < 100; n++ {
		err = c.Send(large(1 << 20))
	}
	if err != ErrOverflow {
		t.Fatalf("sending returned %v, want ErrOverflow", err)
	}
	mustReceive(t, c.Done())
	if _, err := c.ReadMessage(); !errors.Is(err, ErrOverflow) {
		t.Errorf("ReadMessage returned %v, want ErrOverflow", err)
	}
	if s.Stats.Overflows.Load() != 1 {
		t.Errorf("Overflows = %d, want 1", s.Stats.Overflows.Load())
	}
}

// A peer that stops reading is dropped after WriteTimeout.
func TestStalledPeer(t *testing.T) {
	s := &Server{Config: Config{WriteTimeout: 50 * time.Millisecond}}
	address, conns := startAcceptingServer(t, s)
	rawPeer(t, address)
	c := mustReceive(t, conns)
	if err := c.Send(large(16<<20 - 100)); err != nil {
		t.Fatal(err)
	}
	mustReceive(t, c.Done())
	if _, err := c.ReadMessage(); !errors.Is(err, ErrStalled) {
		t.Errorf("ReadMessage returned %v, want ErrStalled", err)
	}
	if s.Stats.Stalls.Load() != 1 {
		t.Errorf("Stalls = %d, want 1", s.Stats.Stalls.Load())
	}
}

// Close gives up on a peer that does not read the queued messages.
func TestCloseTimeout(t *testing.T) {
	address, conns := startAcceptingServer(t, &Server{Config: Config{CloseTimeout: 50 * time.Millisecond}})
	rawPeer(t, address)
	c := mustReceive(t, conns)
	if err := c.Send(large(16<<20 - 100)); err != nil {
		t.Fatal(err)
	}
	c.Close()
	mustReceive(t, c.Done())
	if _, err := c.ReadMessage(); err != ErrClosed {
		t.Errorf("ReadMessage returned %v, want ErrClosed", err)
	}
}

// Each message above the peer's announced size limit is refused individually.
func TestTooLargeForPeer(t *testing.T) {
	address, conns := startAcceptingServer(t, &Server{})
	nc := connect(t, address)
	write(t, nc, "\x7f\x11\x00\x00") // announce a maximum message size of 1024 bytes
	expect(t, nc, "\x7f\xf1\x00\x00")
	c := mustReceive(t, conns)
	if err := c.Send(large(1024)); err != ErrTooLarge {
		t.Errorf("Send returned %v, want ErrTooLarge", err)
	}
	if err := c.SendEncoded(make([]byte, 1025)); err != ErrTooLarge {
		t.Errorf("SendEncoded returned %v, want ErrTooLarge", err)
	}
	if err := c.SendEncoded([]byte(`[67,1]`)); err != nil {
		t.Error(err)
	}
	expect(t, nc, "\x00\x00\x00\x06[67,1]")
}

// Send converts a message into the peer's serialization. A malformed payload fails only that message, and the connection stays open.
func TestSendTranscodes(t *testing.T) {
	address, conns := startAcceptingServer(t, &Server{})
	nc := rawPeer(t, address)
	c := mustReceive(t, conns)
	m := &wamp.Message{Type: wamp.Result, Request: 1, Payload: wamp.Payload{Format: wamp.MessagePack, Args: []byte{0x91, 0xc1}}}
	if err := c.Send(m); !errors.Is(err, wamp.ErrUnrepresentable) {
		t.Errorf("Send returned %v, want wamp.ErrUnrepresentable", err)
	}
	m.Payload.Args = []byte{0x91, 0xc4, 0x01, 0xff}
	m.Dict = wamp.MustDict(wamp.CBOR, map[string]any{"progress": true})
	if err := c.Send(m); err != nil {
		t.Error(err)
	}
	want := `[50,1,{"progress":true},["\u0000/w=="]]`
	expect(t, nc, "\x00\x00\x00"+string(rune(len(want)))+want)
}

// A silent peer is pinged and then dropped. A peer that answers the pings stays connected.
func TestKeepAlive(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		s := &Server{Config: Config{KeepAlive: 40 * time.Millisecond}}
		address, messages, failed := startRecordingServer(t, s)
		silent := rawPeer(t, address)
		expect(t, silent, "\x01\x00\x00\x00\x01\x00\x00\x00")
		expectEnd(t, silent)
		if err := mustReceive(t, failed); err != ErrSilent {
			t.Errorf("reading returned %v, want ErrSilent", err)
		}
		answers := rawPeer(t, address)
		for range 5 {
			expect(t, answers, "\x01\x00\x00\x00")
			write(t, answers, "\x02\x00\x00\x00")
		}
		write(t, answers, "\x00\x00\x00\x02[]")
		mustReceive(t, messages)
		if s.Stats.Silences.Load() != 1 {
			t.Errorf("Silences = %d, want 1", s.Stats.Silences.Load())
		}
	})
}

// A peer is not considered silent while the router's own reader is blocked, for example by a full callee.
func TestKeepAliveWhileNotReading(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		address, conns := startAcceptingServer(t, &Server{Config: Config{KeepAlive: 5 * time.Millisecond}})
		nc := rawPeer(t, address)
		c := mustReceive(t, conns)
		select {
		case <-c.Done():
			t.Error("the peer was dropped while the router was not reading")
		case <-time.After(100 * time.Millisecond):
		}
		if err := c.Send(large(1)); err != nil {
			t.Error(err)
		}
		expect(t, nc, "\x00\x00\x00\x0f[50,1,{},[\"x\"]]")
	})
}

// A flood of pings from a peer that does not read cannot overflow the send buffer with pongs.
func TestPingFlood(t *testing.T) {
	s := &Server{Config: Config{SoftLimit: 10_000, HardLimit: 10 << 20}}
	address, messages, _ := startRecordingServer(t, s)
	nc := rawPeer(t, address)
	ping := "\x01\x00\x10\x00" + strings.Repeat("x", 4096)
	for range 5000 {
		write(t, nc, ping)
	}
	write(t, nc, "\x00\x00\x00\x02[]")
	if got := mustReceive(t, messages); got != "[]" {
		t.Errorf("read %q, want []", got)
	}
	if s.Stats.Overflows.Load() != 0 {
		t.Errorf("Overflows = %d, want 0", s.Stats.Overflows.Load())
	}
}

// Pings that were held up on their way arrive together. Each is answered, also while the connection is full.
func TestBurstOfPingsOnAFullConnection(t *testing.T) {
	const pings = 20
	address, conns := startAcceptingServer(t, &Server{Config: Config{SoftLimit: 10_000, HardLimit: 64 << 20}})
	nc := rawPeer(t, address)
	c := mustReceive(t, conns)
	const size = 8 << 20 // more than the kernel's socket buffers can hold
	if err := c.Send(large(size)); err != nil {
		t.Fatal(err)
	}
	write(t, nc, strings.Repeat("\x01\x00\x00\x01p", pings)+"\x00\x00\x00\x02[]")
	if _, err := c.ReadMessage(); err != nil {
		t.Fatal(err)
	}
	if !c.Full() {
		t.Fatal("the connection is not full")
	}
	result := wamp.Append(nil, wamp.JSON, large(size))
	if _, err := io.CopyN(io.Discard, nc, int64(4+len(result))); err != nil {
		t.Fatal(err)
	}
	expect(t, nc, strings.Repeat("\x02\x00\x00\x01p", pings))
}
