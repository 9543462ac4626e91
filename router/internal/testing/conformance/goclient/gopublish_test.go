package goclient_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// publishAcross publishes numbers with GoPublish until well after the publisher has left router 0, which stop ends. The network
// is slow, so that publications are open at any time. It returns each outcome, and the numbers that a subscriber got.
func publishAcross(t *testing.T, c *routertest.Cluster, stop func()) (outcomes []error, arrived []int) {
	var got recorder
	must.Value(dial(t, virtual(c, 2)).Subscribe(t.Context(), "com.tick", func(e *client.Event) { got.add(&e.Message) }))
	publisher := dial(t, virtual(c, 0, 1))
	c.Net.SetDelay(20*time.Millisecond, 5*time.Millisecond)
	first := publisher.Session().ID
	time.AfterFunc(100*time.Millisecond, stop)
	var mu sync.Mutex
	var open sync.WaitGroup
	for n, afterMove := 0, 0; afterMove < 100; n++ {
		mu.Lock()
		outcomes = append(outcomes, nil)
		mu.Unlock()
		open.Add(1)
		publisher.GoPublish(t.Context(), func(err error) {
			defer open.Done()
			mu.Lock()
			defer mu.Unlock()
			outcomes[n] = err
		}, "com.tick", n)
		if id := publisher.Session().ID; id != first && id != 0 {
			afterMove++
		}
		time.Sleep(2 * time.Millisecond)
	}
	open.Wait()
	time.Sleep(time.Second)
	return outcomes, got.all()
}

func TestGoPublishKeepsTheOrderWhenItsRouterStops(t *testing.T) {
	for _, moves := range []string{"Enabled", "Disabled"} {
		t.Run("sessionMoves "+moves, func(t *testing.T) {
			documents := routertest.OpenRealm + "  sessionMoves: " + moves + "\n"
			routertest.Run(t, routertest.Config{Replicas: 3, Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
				outcomes, arrived := publishAcross(t, c, func() { c.Drain(0) })
				if err := errors.Join(outcomes...); err != nil || !slices.Equal(arrived, numbersBelow(len(outcomes))) {
					t.Errorf("%d of %d events arrived, sorted: %t, with the error %v; want all in order", len(arrived), len(outcomes), slices.IsSorted(arrived), err)
				}
			})
		})
	}
}

func TestGoPublishReportsEachEventThatAKilledRouterHasNotAnswered(t *testing.T) {
	routertest.Run(t, routertest.Config{Replicas: 3}, func(t *testing.T, c *routertest.Cluster) {
		outcomes, arrived := publishAcross(t, c, func() { c.Kill(0) })
		if !slices.IsSorted(arrived) || len(slices.Compact(slices.Clone(arrived))) != len(arrived) {
			t.Errorf("the events arrived as %v, want each at most once and in order", arrived)
		}
		firstLost := slices.IndexFunc(outcomes, func(err error) bool { return err != nil })
		if firstLost < 0 {
			t.Fatal("no publication was open when the router was killed")
		}
		// The router takes along the events that it has accepted but not yet passed on, so those before firstLost may be missing.
		for n := firstLost; n < len(outcomes); n++ {
			if !slices.Contains(arrived, n) && !errors.Is(outcomes[n], client.ErrLost) {
				t.Errorf("event %d is missing with the error %v, want ErrLost", n, outcomes[n])
			}
		}
	})
}

func TestGoPublishReportsWhyAnEventWasNotPublished(t *testing.T) {
	routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		publisher := dial(t, virtual(c, 0))
		outcome := make(chan error, 1)
		done := func(err error) { outcome <- err }
		ctx, cancel := context.WithCancel(t.Context())
		publisher.GoPublish(ctx, done, "no topic")
		cancel()
		if err := receive(t, outcome); !errors.Is(err, &client.Error{URI: wamp.ErrInvalidURI}) {
			t.Errorf("an event that was sent before its context ended: got %v, want the router's refusal", err)
		}
		publisher.GoPublish(ctx, done, "com.tick")
		if err := receive(t, outcome); !errors.Is(err, context.Canceled) {
			t.Errorf("an event whose context had ended: got %v, want that error", err)
		}
	})
}

// runStoppingPublishers runs a test with a Client and with a Service. stop returns the error of Shutdown or Run.
func runStoppingPublishers(t *testing.T, test func(t *testing.T, c *routertest.Cluster, publisher *client.Client, stop func() error)) {
	t.Run("Client", func(t *testing.T) {
		routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
			publisher := dial(t, virtual(c, 0))
			test(t, c, publisher, func() error { return publisher.Shutdown(t.Context()) })
		})
	})
	t.Run("Service", func(t *testing.T) {
		routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
			service := newService(c, "one", 0)
			test(t, c, service.Client(), startFailingService(t, service))
		})
	})
}

func TestStopReportsARefusalThatNoFunctionGot(t *testing.T) {
	logged := captureLog(t)
	runStoppingPublishers(t, func(t *testing.T, _ *routertest.Cluster, publisher *client.Client, stop func() error) {
		publisher.GoPublish(t.Context(), nil, "no topic")
		publisher.GoPublish(t.Context(), nil, "no topic")
		time.Sleep(time.Minute)
		if err := stop(); !strings.Contains(fmt.Sprint(err), "no topic that was not awaited has failed: "+wamp.ErrInvalidURI) {
			t.Errorf("the stop returned %v, want the topic and the refusal", err)
		}
		if n := strings.Count(logged(), "WAMP publication failed"); n != 1 {
			t.Errorf("the log has %d lines about the failures, want 1", n)
		}
	})
}

func TestStopIgnoresAcceptedEventsAndHandledFailures(t *testing.T) {
	runStoppingPublishers(t, func(t *testing.T, c *routertest.Cluster, publisher *client.Client, stop func() error) {
		c.Net.SetDelay(networkDelay, 0)
		publisher.GoPublish(t.Context(), func(error) {}, "no topic")
		publisher.GoPublish(t.Context(), nil, "com.tick")
		must.Succeed(t, stop())
	})
}

func TestStopReportsThePublicationsThatItEnds(t *testing.T) {
	captureLog(t)
	runStoppingPublishers(t, func(t *testing.T, c *routertest.Cluster, publisher *client.Client, stop func() error) {
		c.Net.SetDelay(time.Minute, 0)
		publisher.GoPublish(t.Context(), nil, "com.tick")
		err := stop()
		if !strings.Contains(fmt.Sprint(err), "com.tick") || errors.Is(err, client.ErrClosed) {
			t.Errorf("the stop returned %v, want an error about com.tick that does not match ErrClosed", err)
		}
	})
}

func TestStopReportsToAPublicationThatWaitsForASession(t *testing.T) {
	captureLog(t)
	runStoppingPublishers(t, func(t *testing.T, c *routertest.Cluster, publisher *client.Client, stop func() error) {
		c.Kill(0)
		time.Sleep(time.Second)
		var reported atomic.Bool
		go publisher.GoPublish(t.Context(), func(err error) {
			time.Sleep(time.Second / 2)
			reported.Store(err != nil)
		}, "com.tick")
		synctest.Wait()
		must.Succeed(t, stop())
		if !reported.Load() {
			t.Error("the stop has returned before the function done had handled its error")
		}
	})
}
