package transport

import (
	"io"
	"net"
	"testing"
	"time"
)

// A slow but steady reader is not dropped, directly or behind a proxy. Linux reports a socket as writable only when much of its
// buffer is free, which takes this reader longer than WriteTimeout.
func TestSlowReaderOfASocketStays(t *testing.T) {
	const piece, pause = 20 << 10, 20 * time.Millisecond // read 1 MB/s, five times the slowest rate that the server accepts
	s := &Server{Config: Config{WriteTimeout: 400 * time.Millisecond}}
	address, conns := startAcceptingServer(t, s)
	peers := []net.Conn{rawPeer(t, address), rawPeer(t, startProxy(t, address))}
	message := large(15 << 20)
	lastRead := time.Now()
	for range peers {
		if err := mustReceive(t, conns).Send(message); err != nil {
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
		t.Errorf("%d readers were dropped, want 0", n)
	}
}

// startProxy starts a proxy that forwards one connection to address. It returns the proxy's address.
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
