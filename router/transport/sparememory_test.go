package transport

import (
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func TestConnectionsAreRefusedWithoutSpareMemory(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		var spare atomic.Int64
		spare.Store(1 << 20)
		s := &Server{Handler: echo, Config: longPoll(LongPollConfig{}), SpareMemory: spare.Load}
		address := startServer(t, s)
		earlier := dial(t, &Dialer{}, "tcp://"+address, wamp.JSON)
		polling := openLongPoll(t, address, "wamp.2.json")

		spare.Store(0)
		raw := connect(t, address)
		write(t, raw, "\x7f")
		expect(t, raw, "\x7f\x40\x00\x00")
		for _, url := range []string{"ws://" + address, "tcp://" + address} {
			if _, err := (&Dialer{NetDial: dialAny}).Dial(t.Context(), url, wamp.JSON); err == nil {
				t.Errorf("%s: a connection was accepted", url)
			}
		}
		status, body, header := polling.post(polling.base+"/open", `{"protocols": ["wamp.2.json"]}`)
		if status != http.StatusServiceUnavailable || !strings.Contains(body, "limit of connections") || header.Get("Retry-After") == "" {
			t.Errorf("opening a long-poll session: %d %q, want 503 with the reason and Retry-After", status, body)
		}
		if full, memory := s.Stats.RefusedFull.Load(), s.Stats.RefusedNoMemory.Load(); full != 4 || memory != 4 {
			t.Errorf("RefusedFull = %d and RefusedNoMemory = %d, want 4 each", full, memory)
		}
		checkEcho(t, earlier, 1, func(int) string { return "x" })

		spare.Store(1 << 20)
		checkEcho(t, dial(t, &Dialer{}, "ws://"+address, wamp.JSON), 1, func(int) string { return "x" })
	})
}

// The spare memory does not shrink here, as when connections arrive faster than memory is measured.
func TestMemoryIsSetAsideForOpeningConnections(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		const fit = 3
		join := func(c Conn) {
			c.Joined()
			echo(c)
		}
		s := &Server{Handler: join, SpareMemory: func() int64 { return fit * openingReserve }}
		address := startServer(t, s)
		first := connect(t, address)
		for range fit {
			connect(t, address)
		}
		check := func(when string, wantOpen int64, wantRefused uint64) {
			t.Helper()
			synctest.Wait()
			if open, refused := s.Stats.Open.Load(), s.Stats.RefusedFull.Load(); open != wantOpen || refused != wantRefused {
				t.Errorf("%s: %d connections are open and %d refused, want %d and %d", when, open, refused, wantOpen, wantRefused)
			}
		}
		time.Sleep(openingPatience / 2)
		check("while one waits", fit, 0)

		write(t, first, "\x7f\xf1\x00\x00")
		expect(t, first, "\x7f\xf1\x00\x00")
		time.Sleep(2 * openingPollInterval)
		check("after the first has joined", fit+1, 0)

		connect(t, address)
		time.Sleep(2 * openingPatience)
		check("when the others are stuck", fit+1, 1)

		time.Sleep(2 * waitTimeout)
		if opening := s.Stats.opening.Load(); opening != 0 {
			t.Errorf("%d connections count as opening after the handshake timeout, want 0", opening)
		}
	})
}

func TestConnectionsArePacedWhileOverMemory(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		address := startServer(t, &Server{Handler: echo, OverMemory: func() bool { return true }})
		began := time.Now()
		const clients = 10
		for range clients {
			dial(t, &Dialer{}, "tcp://"+address, wamp.JSON)
		}
		if took, want := time.Since(began), (clients-1)*overMemoryPause; took < want {
			t.Errorf("%d clients connected within %v, want at least %v", clients, took, want)
		}
	})
}
