package login

import (
	"context"
	"fmt"
	"net"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

func guesserAt(t *testing.T, g *failedLogins, address, name string) loginSource {
	t.Helper()
	who, ok := g.source(&net.TCPAddr{IP: net.ParseIP(address), Port: 1}, "realm1", name)
	if !ok {
		t.Fatalf("log-ins from %s do not count", address)
	}
	return who
}

// guess simulates a login that takes no time itself, and returns how long the client was delayed.
func guess(ctx context.Context, g *failedLogins, who loginSource, right bool) time.Duration {
	began := time.Now()
	g.pause(ctx, who)
	if !right {
		g.delay(ctx, who, g.add(ctx, who, time.Now()))
	}
	return time.Since(began)
}

// Failed logins of one authid from one address are answered with growing delays. Successful logins are not delayed, and the count
// expires after failureTTL.
func TestWrongLoginsSlowDown(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		g := newFailedLogins()
		who := guesserAt(t, g, "192.0.2.1", "alice")
		for i, want := range []time.Duration{0, 0, 0, minLoginDelay, 2 * minLoginDelay, 4 * minLoginDelay, maxLoginDelay, maxLoginDelay} {
			if got := guess(t.Context(), g, who, false); got != want {
				t.Errorf("wrong log-in %d was answered after %v, want %v", i+1, got, want)
			}
			if got := guess(t.Context(), g, who, true); got != 0 {
				t.Errorf("a correct login after %d failures waited %v, want 0", i+1, got)
			}
		}
		for _, other := range []loginSource{guesserAt(t, g, "192.0.2.2", "alice"), guesserAt(t, g, "192.0.2.1", "bob")} {
			if got := guess(t.Context(), g, other, false); got != 0 {
				t.Errorf("a login with another authid or address waited %v, want 0", got)
			}
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if got := guess(ctx, g, who, false); got != time.Second/2 {
			t.Errorf("with a second left for the handshake the answer took %v, want 500ms", got)
		}
		if g.delayed() != 6 {
			t.Errorf("delayed() = %d, want 6", g.delayed())
		}
		time.Sleep(failureTTL + time.Second)
		if got := guess(t.Context(), g, who, false); got != 0 {
			t.Errorf("the answer after failureTTL took %v, want 0", got)
		}
	})
}

// Concurrent wrong guesses delay correct logins with the same authid and address by at most challengePause. With fewer guessers,
// 15,000 correct logins are not delayed at all.
func TestRightLoginsDoNotWaitForWrongOnes(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		guessers int
		most     time.Duration
	}{{maxDelayedAnswers - 1, 0}, {1000, challengePause}} {
		synctest.Test(t, func(t *testing.T) {
			g := newFailedLogins()
			who := guesserAt(t, g, "192.0.2.1", "device")
			ctx, cancel := context.WithCancel(t.Context())
			wrong, all := 0, sync.WaitGroup{}
			var mu sync.Mutex
			for range test.guessers {
				all.Go(func() {
					for ctx.Err() == nil {
						guess(ctx, g, who, false)
						mu.Lock()
						wrong++
						mu.Unlock()
					}
				})
			}
			time.Sleep(10 * time.Second)
			var right sync.WaitGroup
			for range 15_000 {
				right.Go(func() {
					if took := guess(ctx, g, who, true); took > test.most {
						t.Errorf("beside %d guessing clients, a correct login waited %v, want at most %v", test.guessers, took, test.most)
					}
				})
			}
			right.Wait()
			cancel()
			all.Wait()
			if most := test.guessers * 12; wrong > most {
				t.Errorf("%d guesses in 10s by %d clients, want at most %d", wrong, test.guessers, most)
			}
			if count := g.bySource[who]; count.delayed != 0 {
				t.Errorf("%d answers are still delayed, want 0", count.delayed)
			}
		})
	}
}

// The table of failed logins is bounded. An IPv6 /64 counts as one address, and Unix sockets are not counted.
func TestGuessersAreBounded(t *testing.T) {
	t.Parallel()
	g := newFailedLogins()
	now := time.Now()
	often := guesserAt(t, g, "192.0.2.1", "alice")
	for i := range 3 * maxLoginSources {
		g.add(t.Context(), guesserAt(t, g, "192.0.2.1", fmt.Sprint("name ", i)), now)
		now = now.Add(time.Millisecond)
		g.add(t.Context(), often, now)
	}
	if len(g.bySource) > maxLoginSources {
		t.Errorf("%d sources are remembered, want at most %d", len(g.bySource), maxLoginSources)
	}
	if g.bySource[often] == nil || g.bySource[often].failures < maxLoginSources {
		t.Error("the source that keeps failing was evicted from the table")
	}
	if guesserAt(t, g, "2001:db8::1", "alice") != guesserAt(t, g, "2001:db8::ffff:1", "alice") ||
		guesserAt(t, g, "2001:db8::1", "alice") == guesserAt(t, g, "2001:db8:0:1::1", "alice") {
		t.Error("want IPv6 addresses to be one source exactly if they share a /64")
	}
	if _, counts := g.source(&net.UnixAddr{Name: "@", Net: "unix"}, "realm1", "alice"); counts {
		t.Error("logins from a Unix socket are counted, want them ignored")
	}
}
