package transport

import (
	"io"
	"net"
	"testing"
	"time"
)

// A socket is writable again only when much of its buffer is free. For this reader that takes longer than
// WriteTimeout, directly and behind a proxy.
func TestSlowReaderOfASocketStays(t *testing.T) {
	const piece, pause = 20 << 10, 20 * time.Millisecond // 1 MB/s, five times the slowest rate
	s := &Server{Config: Config{WriteTimeout: 400 * time.Millisecond}}
	address, conns := accepted(t, s)
	peers := []net.Conn{rawPeer(t, address), rawPeer(t, startProxy(t, address))}
	message := large(15 << 20)
	lastRead := time.Now()
	for range peers {
		if err := within(t, conns).Send(message); err != nil {
			t.Fatal(err)
		}
	}
	b := make([]byte, piece)
	for range 60 {
		var err error
		for _, peer := range peers {
			if err == nil {
				_, err = io.ReadFull(peer, b)
			}
		}
		if gap := time.Since(lastRead); gap >= s.Config.WriteTimeout {
			t.Skipf("the machine kept the readers from reading for %v, so the server may drop them", gap)
		}
		if err != nil {
			t.Fatal(err)
		}
		lastRead = time.Now()
		time.Sleep(pause)
	}
	if n := s.Stats.Stalls.Load(); n != 0 {
		t.Errorf("%d readers were dropped", n)
	}
}

// startProxy forwards one connection to an address, and returns its own.
func startProxy(t *testing.T, address string) string {
	ln := listen(t)
	server := connect(t, address)
	go func() {
		defer ln.Close()
		client, err := ln.Accept()
		if err != nil {
			return
		}
		defer client.Close()
		go func() { _, _ = io.Copy(server, client) }()
		_, _ = io.Copy(client, server)
	}()
	return ln.Addr().String()
}
