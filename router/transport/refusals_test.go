package transport

import (
	"io"
	"testing"
	"testing/synctest"
	"time"
)

func TestEachRefusalCountsOnce(t *testing.T) {
	const head = " HTTP/1.1\r\nHost: router.example\r\n"
	type counts struct{ all, origin, slow uint64 }
	for text, want := range map[string]counts{
		"GET /ws" + head:          {all: 1, slow: 1},
		"GET /ws" + head + "\r\n": {all: 1},
		"GET /ws" + head + upgradeHeaders("https://other.example"): {all: 1, origin: 1},
	} {
		inBubble(t, func(t *testing.T) {
			s := &Server{Handler: echo, Config: Config{HandshakeTimeout: time.Second}}
			nc := connect(t, startServer(t, s))
			write(t, nc, text)
			_, _ = io.Copy(io.Discard, nc)
			_ = nc.Close()
			synctest.Wait()
			if got := (counts{s.Stats.Refused.Load(), s.Stats.RefusedOrigin.Load(), s.Stats.RefusedSlow.Load()}); got != want {
				t.Errorf("%q counts as %+v, want %+v", text, got, want)
			}
		})
	}
}

func TestPreflightIsNoRefusal(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		s := &Server{Handler: echo, Config: longPoll(LongPollConfig{Path: "/lp"})}
		nc := connect(t, startServer(t, s))
		request(t, nc, "OPTIONS /lp/open HTTP/1.1\r\nHost: router.example\r\n\r\n")
		_ = nc.Close()
		synctest.Wait()
		if n := s.Stats.Refused.Load(); n != 0 {
			t.Errorf("%d connections count as refused, want 0", n)
		}
	})
}
