package transport

import (
	"bytes"
	"io"
	"net"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/budget"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/internal/testing/testwait"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// withLengthHandler sets a handler on s that opens each session at once, and answers each message with its length.
func withLengthHandler(s *Server) *Server {
	s.Handler = func(c Conn) {
		c.Joined()
		for {
			b, err := c.ReadMessage()
			if err != nil {
				return
			}
			if err := c.Send(&wamp.Message{Type: wamp.Result, Request: wamp.ID(len(b))}); err != nil {
				return
			}
		}
	}
	return s
}

func waitForMemoryRelease(t *testing.T, memory *budget.Budget) {
	t.Helper()
	testwait.Poll(t, waitTimeout, time.Millisecond, "all memory to be released", func() bool { return memory.Used() == 0 })
}

// Concurrent large messages that together exceed the memory budget all arrive, on every transport. All memory is released afterwards.
func TestLargeMessagesTakeTurns(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	const size, clients, rounds = 1 << 20, 12, 3
	for name, c := range map[string]struct {
		scheme string
		config Config
	}{
		"RawSocket": {"tcp", Config{}}, "WebSocket": {"ws", Config{}},
		"compressed":                       {"ws", Config{Compression: &Compression{}}},
		"compressed with context takeover": {"ws", Config{Compression: &Compression{ContextTakeover: true}}},
	} {
		t.Run(name, func(t *testing.T) {
			memory := budget.New(2<<20, nil)
			s := withLengthHandler(&Server{Config: c.config})
			s.Config.Memory = memory
			address := startServer(t, s)
			var all sync.WaitGroup
			for range clients {
				conn := dial(t, &Dialer{Config: c.config}, c.scheme+"://"+address, wamp.JSON)
				all.Go(func() {
					message := bytes.Repeat([]byte("x"), size)
					for range rounds {
						if err := conn.SendEncoded(message); err != nil {
							t.Error(err)
							return
						}
						var m wamp.Message
						b, err := conn.ReadMessage()
						if err != nil || wamp.Decode(wamp.JSON, b, &m) != nil || m.Request != size {
							t.Errorf("answer = %q, %v, want the length %d", b, err, size)
							return
						}
					}
				})
			}
			all.Wait()
			if n := s.Stats.MemoryRefused.Load(); n != 0 {
				t.Errorf("MemoryRefused = %d, want 0", n)
			}
			if s.Stats.MemoryWaits.Load() == 0 {
				t.Log("nobody had to wait")
			}
			waitForMemoryRelease(t, memory) // the memory must be released while the connections are still open
		})
	}
}

// A sender that stalls or trickles in a large message is disconnected if others wait for its memory. Small messages pass throughout.
// The last such sender may stay, because no other waits for its memory.
func TestSilentSendersAreEnded(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		memory := budget.New(1<<20, nil)
		s := &Server{Handler: echo, Config: Config{Memory: memory, HandshakeTimeout: 300 * time.Millisecond}}
		address := startServer(t, s)
		good := dial(t, &Dialer{}, "tcp://"+address, wamp.JSON)
		silent, slow, parts := rawPeer(t, address), rawPeer(t, address), upgraded(t, address, "wamp.2.json")
		const size = 900_000
		var senders sync.WaitGroup
		senders.Go(func() { _, _ = io.WriteString(silent, "\x00\xf0\x00\x00"+strings.Repeat("x", size)) })
		senders.Go(func() {
			_, err := io.WriteString(slow, "\x00\xf0\x00\x00"+strings.Repeat("x", size))
			for err == nil {
				time.Sleep(10 * time.Millisecond) // trickle one byte every 10 ms
				_, err = io.WriteString(slow, "x")
			}
		})
		senders.Go(func() {
			_, err := io.WriteString(parts, masked(0x01, "x"))
			for n := 0; err == nil && n < size; n += 50_000 {
				_, err = io.WriteString(parts, masked(0x00, strings.Repeat("x", 50_000)))
			}
		})
		// Run until a sender was dropped and no sender has waited for memory for a second. Up to two senders may remain, because one
		// can be granted memory beyond the limit.
		for since := time.Now(); s.Stats.Starved.Load() == 0 || time.Since(since) < time.Second; time.Sleep(time.Millisecond) {
			checkEcho(t, good, 10, func(int) string { return "x" })
			if s.Stats.Starved.Load() > 0 && memory.Waiting() {
				since = time.Now()
			}
			if time.Since(since) > time.Minute {
				t.Fatal("no stalled sender was disconnected within a minute")
			}
		}
		testwait.Poll(t, waitTimeout, time.Millisecond, "the dropped senders to be closed", func() bool {
			return s.Stats.Open.Load() == 4-int64(s.Stats.Starved.Load())
		})
		for _, nc := range []net.Conn{silent, slow, parts} {
			_ = nc.Close()
		}
		senders.Wait()
		waitForMemoryRelease(t, memory)
	})
}

// When the memory budget is used up, peers with large unread backlogs are dropped, even far below HardLimit. A peer that reads gets
// all its messages, including large ones.
func TestPeersThatReadNothingShareTheMemory(t *testing.T) {
	const limit = 8 << 20
	memory := budget.New(limit, nil)
	s := &Server{Config: Config{Memory: memory, SoftLimit: 256 << 10, KeepAlive: -1}}
	address, conns := startAcceptingServer(t, s)
	nc := rawPeer(t, address)
	reads := mustReceive(t, conns)
	received := make(chan int64, 1)
	const rounds, size = 40, 300_000
	go func() {
		n, _ := io.Copy(io.Discard, io.LimitReader(nc, rounds*(size+rawHeader)))
		received <- n
	}()
	var deaf []Conn
	for range 20 {
		rawPeer(t, address)
		deaf = append(deaf, mustReceive(t, conns))
	}
	message := bytes.Repeat([]byte("x"), size)
	for range rounds {
		// A peer that has read its backlog can get a large message as soon as the largest backlogs are dropped.
		testwait.Poll(t, waitTimeout, time.Millisecond, "the reader's backlog and the memory use to fall", func() bool {
			return reads.(*conn).out.queued.Load() <= guaranteedBacklog && memory.Used() <= limit
		})
		if err := reads.SendEncoded(message); err != nil {
			t.Fatalf("sending to the peer that reads: %v", err)
		}
		for _, c := range deaf {
			_ = c.SendEncoded(message) // errors are expected, because most of these peers are eventually dropped
			if used := memory.Used(); used > limit*5/4+2*size {
				t.Fatalf("%d bytes are taken, want at most %d", used, limit*5/4+2*size)
			}
		}
	}
	if dropped, why := s.Stats.Overflows.Load(), s.Stats.MemoryRefused.Load(); dropped == 0 || dropped > uint64(len(deaf)) || why == 0 {
		t.Errorf("%d of %d peers were dropped, %d because of the memory, want at least one because of the memory", dropped, len(deaf), why)
	}
	if n := mustReceive(t, received); n != rounds*(size+rawHeader) {
		t.Errorf("the peer that reads got %d bytes, want %d", n, rounds*(size+rawHeader))
	}
	for _, c := range deaf {
		c.Abort()
	}
	waitForMemoryRelease(t, memory)
}

// Small messages pass even when the memory budget is used up.
func TestSmallMessagesNeedNoMemory(t *testing.T) {
	memory := budget.New(1<<20, nil)
	memory.Force(10 << 20)
	s := &Server{Handler: echo, Config: Config{Memory: memory}}
	address := startServer(t, s)
	for _, scheme := range []string{"tcp", "ws"} {
		checkEcho(t, dial(t, &Dialer{}, scheme+"://"+address, wamp.JSON), 500, func(int) string { return strings.Repeat("x", 1000) })
	}
	if n := s.Stats.MemoryWaits.Load() + s.Stats.MemoryRefused.Load(); n != 0 {
		t.Errorf("MemoryWaits + MemoryRefused = %d, want 0", n)
	}
}

// A peer that goes quiet after a large message is not dropped as a stalled sender, even if a later ping or pong was read into the
// large buffer.
func TestQuietPeerIsNoStalledSender(t *testing.T) {
	const ping, pong = "\x01\x00\x00\x00", "\x02\x00\x00\x00"
	for _, last := range []string{"", ping, pong} {
		inBubble(t, func(t *testing.T) {
			memory := budget.New(1<<20, nil)
			s := withLengthHandler(&Server{Config: Config{Memory: memory, HandshakeTimeout: 10 * time.Second}})
			nc := rawPeer(t, startServer(t, s))
			go func() { _, _ = io.Copy(io.Discard, nc) }()
			write(t, nc, "\x00\x01\x00\x00"+strings.Repeat("x", 1<<16))
			write(t, nc, last)
			time.Sleep(20 * time.Second)
			memory.Force(1 << 20)
			go func() { _ = memory.Acquire(t.Context(), 1<<20) }()
			time.Sleep(5 * time.Second)
			if s.Stats.Starved.Load() != 0 {
				t.Errorf("the peer was dropped after the frame %q", last)
			}
		})
	}
}
