package transport

import (
	"errors"
	"testing"
)

// Waking the reading goroutine in the middle of a message does not damage the message.
func TestWake(t *testing.T) {
	read := make(chan string, 10)
	address, conns := startAcceptingServer(t, &Server{})
	nc := rawPeer(t, address)
	c := mustReceive(t, conns)
	go func() {
		defer close(read)
		for {
			switch b, err := c.ReadMessage(); {
			case errors.Is(err, ErrWoken):
				read <- "woken"
			case err != nil:
				return
			default:
				read <- string(b)
			}
		}
	}()
	for range 2 {
		write(t, nc, "\x00\x00\x00\x05he")
		c.Wake()
		if got := mustReceive(t, read); got != "woken" {
			t.Fatalf("read %q, want woken", got)
		}
		write(t, nc, "llo")
		if got := mustReceive(t, read); got != "hello" {
			t.Fatalf("read %q, want hello", got)
		}
	}
	c.Abort()
	if got, more := <-read; more {
		t.Errorf("read %q after Abort, want nothing", got)
	}
}
