package events_test

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
)

func subscribeTo(t *testing.T, subscriber *wamptest.Client, topic string, handle func(*wamptest.Message)) {
	t.Helper()
	if _, err := subscriber.Subscribe(topic, handle); err != nil {
		t.Fatal(err)
	}
}

// A large event arrives before the result that follows it, although the goroutine that reads the link queues large events for
// later delivery.
func TestResultStaysBehindQueuedEvents(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{Replicas: 2}, func(t *testing.T, c *routertest.Cluster) {
		service := c.Join(0)
		caller := c.Join(1)
		large := strings.Repeat("x", 300_000)
		var events atomic.Int32
		subscribeTo(t, caller, "com.example.step", func(m *wamptest.Message) {
			if isLarge := events.Add(1)%2 == 1; isLarge != (m.Args[0] == large) {
				t.Errorf("event %d is out of order", events.Load())
			}
		})
		if _, err := service.Register("com.example.work", nil, func(m *wamptest.Message) {
			_ = service.Tell("com.example.step", large)
			_ = service.Tell("com.example.step", "small")
			service.Yield(m)
		}); err != nil {
			t.Fatal(err)
		}
		for call := range int32(20) {
			if _, err := caller.Call("com.example.work"); err != nil {
				t.Fatal(err)
			}
			if got := events.Load(); got != 2*(call+1) {
				t.Fatalf("result %d arrived after %d events, want %v", call+1, got, 2*(call+1))
			}
		}
	})
}

// A subscriber that reads more slowly than events are published delays neither another subscriber nor the calls to the publisher.
func TestSlowSubscriberHoldsUpNoOneElse(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	const size, interval = 50_000, 10 * time.Millisecond // The publisher sends 5 MB/s.
	for _, test := range []struct {
		rate   int // rate is how many bytes per second the slow subscriber reads.
		slowAt int
		fastAt int // fastAt is the replica of the fast subscriber, or -1 if there is none.
	}{{10_000, 1, 2}, {800_000, 1, -1}, {2_500_000, 0, 2}, {2_500_000, 1, 1}, {2_500_000, 1, 2}} {
		t.Run(fmt.Sprintf("%+v", test), func(t *testing.T) {
			routertest.Run(t, routertest.Config{Replicas: 3}, func(t *testing.T, c *routertest.Cluster) {
				service := c.Join(0)
				caller := c.Join(2)
				var over atomic.Bool
				defer over.Store(true)
				subscribeTo(t, c.Join(test.slowAt), "com.example.feed", func(*wamptest.Message) {
					if !over.Load() {
						time.Sleep(size * time.Second / time.Duration(test.rate))
					}
				})
				var received atomic.Int32
				if test.fastAt >= 0 {
					subscribeTo(t, c.Join(test.fastAt), "com.example.feed", func(*wamptest.Message) { received.Add(1) })
				}
				if _, err := service.Register("com.example.status", nil, func(m *wamptest.Message) { service.Yield(m) }); err != nil {
					t.Fatal(err)
				}
				const events = 600
				blob := strings.Repeat("x", size)
				for range events {
					if err := service.Tell("com.example.feed", blob); err != nil {
						t.Fatal(err)
					}
					time.Sleep(interval)
				}
				began := time.Now()
				if _, err := caller.Call("com.example.status"); err != nil {
					t.Fatal(err)
				}
				c.Eventually("all events have arrived", func() bool { return test.fastAt < 0 || received.Load() == events })
				if late := time.Since(began); late > time.Second {
					t.Errorf("the other clients were delayed by %v, want at most 1 s", late)
				}
			})
		})
	}
}

// A callee publishes a progress event and then returns its result. A subscriber that does not read must not delay that result.
func TestOccasionalEventDoesNotWaitForASlowSubscriber(t *testing.T) {
	t.Parallel()
	routertest.Everywhere(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		reads := make(chan struct{})
		defer close(reads)
		stalled := c.Join(0)
		subscribeTo(t, stalled, "com.example.feed", func(*wamptest.Message) { <-reads })
		subscribeTo(t, stalled, "com.example.step", func(*wamptest.Message) {})
		feed := c.Join(0)
		for range 30 {
			if err := feed.Tell("com.example.feed", strings.Repeat("x", 100_000)); err != nil {
				t.Fatal(err)
			}
		}
		time.Sleep(time.Second)

		service := c.Join(0)
		if _, err := service.Register("com.example.work", nil, func(m *wamptest.Message) {
			_ = service.Tell("com.example.step", "done")
			service.Yield(m)
		}); err != nil {
			t.Fatal(err)
		}
		began := time.Now()
		if _, err := c.Join(1).Call("com.example.work"); err != nil {
			t.Fatal(err)
		}
		if took := time.Since(began); took > 50*time.Millisecond {
			t.Errorf("the call took %v, want at most 50 ms", took)
		}
	})
}
