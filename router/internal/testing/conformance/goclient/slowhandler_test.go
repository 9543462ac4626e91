package goclient_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
)

// fullQueue is the number of small events that a handler's queue holds.
const fullQueue = 1 << 17

// stalledHandler records the numbers of events, but only once it is released.
type stalledHandler struct {
	recorder
	released chan struct{}
	// errs receives the errors of Config.OnError.
	errs chan error
}

// runStalled runs a test with a client for a stalled handler. The topic com.kept has a history of 2000 events.
func runStalled(t *testing.T, test func(*testing.T, *routertest.Cluster, *client.Client, *stalledHandler)) {
	testrun.Need(t, testrun.Gate)
	captureLog(t)
	config := routertest.Config{Documents: routertest.OpenRealm + "  eventHistory: [{uri: com.kept, limit: 2000}]\n"}
	routertest.Run(t, config, func(t *testing.T, c *routertest.Cluster) {
		h := &stalledHandler{released: make(chan struct{}), errs: make(chan error, 100)}
		cfg := virtual(c, 0)
		cfg.OnError = func(err error) { h.errs <- err }
		test(t, c, dial(t, cfg), h)
	})
}

func (h *stalledHandler) handle(e *client.Event) {
	<-h.released
	h.add(&e.Message)
}

func (h *stalledHandler) release() {
	close(h.released)
	time.Sleep(10 * time.Second)
}

// expectAll checks that the handler has got the numbers below n, each once and in order, and that no error was reported.
func (h *stalledHandler) expectAll(t *testing.T, subscriber *client.Client, n int) {
	t.Helper()
	if got := h.all(); !slices.Equal(got, numbersBelow(n)) {
		t.Errorf("the handler got %d events, want %d in order", len(got), n)
	}
	if err := subscriber.Shutdown(t.Context()); err != nil || len(h.errs) > 0 {
		t.Errorf("Shutdown returned %v, and OnError got %d errors; want none", err, len(h.errs))
	}
}

func (h *stalledHandler) expectLoss(t *testing.T, subscriber *client.Client) {
	t.Helper()
	for !errors.Is(receive(t, h.errs), client.ErrEventsLost) {
		t.Log("OnError got another error first")
	}
	if err := subscriber.Shutdown(t.Context()); !errors.Is(err, client.ErrEventsLost) || !strings.Contains(err.Error(), "com.") {
		t.Errorf("Shutdown returned %v, want ErrEventsLost with the topic", err)
	}
}

func numbersBelow(n int) []int {
	numbers := make([]int, n)
	for i := range numbers {
		numbers[i] = i
	}
	return numbers
}

// flood publishes the numbers below n, and waits until the subscriber has had time to read them.
func flood(t *testing.T, c *routertest.Cluster, topic string, n int) {
	publisher := dial(t, virtual(c, 0))
	for i := range n {
		must.Succeed(t, publisher.Publish(t.Context(), topic, i, client.Options{"acknowledge": false}))
	}
	time.Sleep(time.Second)
}

// keepReading registers a procedure, for whose calls the client has to read its connection.
func keepReading(t *testing.T, c *client.Client) {
	register(t, c, "com.ping", func(context.Context, *client.Invocation) (any, error) { return nil, nil })
}

func TestSlowHandlerSlowsTheRouterDown(t *testing.T) {
	runStalled(t, func(t *testing.T, c *routertest.Cluster, subscriber *client.Client, h *stalledHandler) {
		must.Value(subscriber.Subscribe(t.Context(), "com.tick", h.handle))
		time.AfterFunc(5*time.Second, func() { close(h.released) })
		flood(t, c, "com.tick", fullQueue+1000)
		time.Sleep(time.Minute)
		h.expectAll(t, subscriber, fullQueue+1000)
	})
}

func TestSlowHandlerGetsTheAnswerToItsCall(t *testing.T) {
	runStalled(t, func(t *testing.T, c *routertest.Cluster, subscriber *client.Client, h *stalledHandler) {
		keepReading(t, dial(t, virtual(c, 0)))
		answered := make(chan error, 1)
		isFirst := true
		must.Value(subscriber.Subscribe(t.Context(), "com.tick", func(e *client.Event) {
			h.handle(e)
			if isFirst {
				isFirst = false
				_, err := subscriber.Call(t.Context(), "com.ping")
				answered <- err
			}
		}))
		flood(t, c, "com.tick", fullQueue/2+1000)
		h.release()
		must.Succeed(t, receive(t, answered))
		h.expectAll(t, subscriber, fullQueue/2+1000)
	})
}

func TestSlowHandlerCatchesUpFromTheHistory(t *testing.T) {
	runStalled(t, func(t *testing.T, c *routertest.Cluster, subscriber *client.Client, h *stalledHandler) {
		keepReading(t, subscriber)
		must.Value(subscriber.Subscribe(t.Context(), "com.kept", h.handle))
		flood(t, c, "com.kept", fullQueue+1000)
		h.release()
		publish(t, dial(t, virtual(c, 0)), "com.kept", fullQueue+1000)
		time.Sleep(time.Second)
		h.expectAll(t, subscriber, fullQueue+1001)
	})
}

func TestSlowHandlerDoesNotHoldUpTheOtherHandlerOfItsTopic(t *testing.T) {
	runStalled(t, func(t *testing.T, c *routertest.Cluster, subscriber *client.Client, h *stalledHandler) {
		var quick recorder
		must.Value(subscriber.Subscribe(t.Context(), "com.kept", h.handle))
		must.Value(subscriber.Subscribe(t.Context(), "com.kept", func(e *client.Event) { quick.add(&e.Message) }))
		flood(t, c, "com.kept", fullQueue+1000)
		if got := quick.all(); !slices.Equal(got, numbersBelow(fullQueue+1000)) {
			t.Errorf("the other handler got %d events, want %d in order", len(got), fullQueue+1000)
		}
		h.release()
		h.expectLoss(t, subscriber)
	})
}

func TestStalledHandlerCatchesUpAfterAReconnect(t *testing.T) {
	runStalled(t, func(t *testing.T, c *routertest.Cluster, subscriber *client.Client, h *stalledHandler) {
		keepReading(t, subscriber)
		must.Value(subscriber.Subscribe(t.Context(), "com.kept", h.handle))
		flood(t, c, "com.kept", fullQueue+1000)
		first := subscriber.Session().ID
		must.Value(dial(t, virtual(c, 0)).Call(t.Context(), "wamp.session.kill", first))
		time.Sleep(time.Minute)
		if id := subscriber.Session().ID; id == first || id == 0 {
			t.Fatalf("the client has the session %d, want a new one", id)
		}
		_ = receive(t, h.errs) // the end of the session
		h.release()
		h.expectAll(t, subscriber, fullQueue+1000)
	})
}

func TestEventsThatASlowHandlerLosesAreAnError(t *testing.T) {
	for name, test := range map[string]struct {
		topic  string
		excess int
	}{"no history": {"com.tick", 10}, "short history": {"com.kept", 3000}} {
		t.Run(name, func(t *testing.T) {
			runStalled(t, func(t *testing.T, c *routertest.Cluster, subscriber *client.Client, h *stalledHandler) {
				keepReading(t, subscriber)
				must.Value(subscriber.Subscribe(t.Context(), test.topic, h.handle))
				flood(t, c, test.topic, fullQueue+test.excess)
				h.release()
				h.expectLoss(t, subscriber)
			})
		})
	}
}

func TestStopBeforeCatchingUpIsAnError(t *testing.T) {
	runStalled(t, func(t *testing.T, c *routertest.Cluster, subscriber *client.Client, h *stalledHandler) {
		keepReading(t, subscriber)
		must.Value(subscriber.Subscribe(t.Context(), "com.kept", h.handle))
		flood(t, c, "com.kept", fullQueue+10)
		time.AfterFunc(time.Second, func() { close(h.released) })
		if err := subscriber.Shutdown(t.Context()); !errors.Is(err, client.ErrEventsLost) {
			t.Errorf("Shutdown returned %v, want ErrEventsLost", err)
		}
	})
}

func TestStopBeforeCatchingUpLosesNothingWithASavedPosition(t *testing.T) {
	runStalled(t, func(t *testing.T, c *routertest.Cluster, subscriber *client.Client, h *stalledHandler) {
		keepReading(t, subscriber)
		must.Value(subscriber.Subscribe(t.Context(), "com.kept", func(*client.Event) { <-h.released }, client.Options{"_position": ""}))
		flood(t, c, "com.kept", fullQueue+10)
		time.AfterFunc(time.Second, func() { close(h.released) })
		must.Succeed(t, subscriber.Shutdown(t.Context()))
	})
}

func TestDisconnectionWhileReadingIsPausedIsAnError(t *testing.T) {
	runStalled(t, func(t *testing.T, c *routertest.Cluster, subscriber *client.Client, h *stalledHandler) {
		must.Value(subscriber.Subscribe(t.Context(), "com.tick", h.handle))
		flood(t, c, "com.tick", fullQueue/2+10)
		c.Kill(0)
		c.Start(0)
		h.release()
		h.expectLoss(t, subscriber)
	})
}

func TestSlowFollowerGetsAGap(t *testing.T) {
	runStalled(t, func(t *testing.T, c *routertest.Cluster, subscriber *client.Client, h *stalledHandler) {
		keepReading(t, subscriber)
		var gaps atomic.Int32
		sub := must.Value(subscriber.Follow(t.Context(), "com.tick", h.handle, func() { gaps.Add(1) }))
		flood(t, c, "com.tick", fullQueue+10)
		h.release()
		if gaps.Load() != 1 || sub.Dropped() != 10 {
			t.Errorf("got %d gaps and %d dropped events, want 1 and 10", gaps.Load(), sub.Dropped())
		}
		h.expectAll(t, subscriber, fullQueue)
	})
}
