package goclient_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
)

func TestStopWaitsForEventHandlers(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		other := dial(t, virtual(c, 0))
		register(t, other, "com.mail", echo)
		service := newService(c, "one", 0)
		var finished atomic.Int32
		service.Subscribe("com.placed", func(e *client.Event) {
			time.Sleep(2 * time.Second)
			if _, err := service.Call(e.Context(), "com.mail"); err == nil {
				finished.Add(1)
			}
		})
		stop := startService(t, service)
		publish(t, other, "com.placed", 1)
		time.Sleep(time.Second)
		time.AfterFunc(time.Second/2, func() { _ = other.Publish(t.Context(), "com.placed", 2) })
		stop()
		if n := finished.Load(); n != 1 {
			t.Errorf("%d handlers have finished, want that of the event before the stop", n)
		}
		time.Sleep(5 * time.Second)
	})
}

// Events still arrive while a stopping service waits for an open call, because the call may depend on them.
func TestStopWaitsForAnEventDuringTheLastCall(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		other := dial(t, virtual(c, 0))
		register(t, other, "com.convert", func(ctx context.Context, _ *client.Invocation) (any, error) {
			time.Sleep(8 * time.Second)
			return nil, other.Publish(ctx, "com.converted", client.PublishOptions{Acknowledge: true})
		})
		service := newService(c, "one", 0)
		var finished atomic.Bool
		service.Subscribe("com.converted", func(*client.Event) {
			time.Sleep(time.Second)
			finished.Store(true)
		})
		stop := startService(t, service)
		go func() { _, _ = service.Call(t.Context(), "com.convert") }()
		time.Sleep(time.Second)
		stop()
		if !finished.Load() {
			t.Error("the handler has not finished")
		}
		time.Sleep(time.Second)
	})
}

// An event that arrives just after the stop has begun finds its handler idle.
func TestHandlerOfTheLastEventCanCallAndPublish(t *testing.T) {
	t.Parallel()
	for _, kind := range []string{"Service", "Service with an open call", "Client"} {
		routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
			other := dial(t, virtual(c, 0))
			register(t, other, "com.mail", echo)
			register(t, other, "com.slow", func(context.Context, *client.Invocation) (any, error) {
				time.Sleep(3 * time.Second)
				return nil, nil
			})
			service := newService(c, "one", 0)
			stop := startService(t, service)
			relay := service.Client()
			call := service.Call
			switch kind {
			case "Service with an open call":
				go func() { _, _ = service.Call(t.Context(), "com.slow") }()
			case "Client":
				relay = dial(t, virtual(c, 0))
				call = relay.Call
				stop = func() { must.Succeed(t, relay.Shutdown(t.Context())) }
			}
			outcome := make(chan error, 1)
			sub := must.Value(relay.Subscribe(t.Context(), "com.placed", func(e *client.Event) {
				_, err := call(e.Context(), "com.mail")
				outcome <- errors.Join(err, relay.Publish(e.Context(), "com.mailed"))
			}))
			time.Sleep(time.Second)
			c.Net.SetDelay(networkDelay, 0)
			must.Succeed(t, other.Publish(t.Context(), "com.placed", client.Options{"acknowledge": false}))
			time.Sleep(networkDelay * 3 / 2)
			stop()
			if err := receive(t, outcome); err != nil {
				t.Errorf("%s: the handler's requests failed: %v", kind, err)
			}
			if err := sub.Err(); !errors.Is(err, client.ErrClosed) {
				t.Errorf("%s: the subscription ended with %v, want ErrClosed", kind, err)
			}
		})
	}
}

func TestStopGivesUpOnABlockedEventHandler(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		service := newService(c, "one", 0)
		service.Subscribe("com.placed", func(*client.Event) { <-t.Context().Done() })
		stop := startFailingService(t, service)
		publisher := dial(t, virtual(c, 0))
		publish(t, publisher, "com.placed", 1)
		publish(t, publisher, "com.placed", 2)
		time.Sleep(time.Second)
		began := time.Now()
		if err := stop(); !strings.Contains(fmt.Sprint(err), "dropped 2 events of com.placed") {
			t.Errorf("Run returned %v, want an error about 2 events of com.placed", err)
		}
		if took := time.Since(began); took.Round(time.Second) != 20*time.Second {
			t.Errorf("the stop took %v, want 20 s", took)
		}
	})
}

// startFailingService is like startService, but its result returns the error of Run.
func startFailingService(t *testing.T, service *client.Service) func() error {
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- service.Run(ctx) }()
	receive(t, service.Ready())
	return func() error {
		cancel()
		return <-ended
	}
}

func TestStopFinishesABacklogOfEvents(t *testing.T) {
	t.Parallel()
	const events = 100
	for _, kind := range []string{"Service", "Service.Client", "Client"} {
		routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
			var handled atomic.Int32
			handler := func(*client.Event) {
				time.Sleep(150 * time.Millisecond)
				handled.Add(1)
			}
			service := newService(c, "one", 0)
			if kind == "Service" {
				service.Subscribe("com.placed", handler)
			}
			stop := startService(t, service)
			switch kind {
			case "Service.Client":
				must.Value(service.Client().Subscribe(t.Context(), "com.placed", handler))
			case "Client":
				subscriber := dial(t, virtual(c, 0))
				must.Value(subscriber.Subscribe(t.Context(), "com.placed", handler))
				stop = func() { must.Succeed(t, subscriber.Shutdown(t.Context())) }
			}
			publisher := dial(t, virtual(c, 0))
			for i := range events - 1 {
				publish(t, publisher, "com.placed", i)
			}
			// The last event is in transit when the stop begins.
			c.Net.SetDelay(networkDelay, 0)
			must.Succeed(t, publisher.Publish(t.Context(), "com.placed", client.Options{"acknowledge": false}))
			time.Sleep(networkDelay * 3 / 2)
			stop()
			if n := handled.Load(); n != events {
				t.Errorf("%s: %d of %d events were handled", kind, n, events)
			}
		})
	}
}

// A subscription that is busy when the stop begins still gets the events of a call that was open by then.
func TestStopKeepsTheEventsOfAnOpenCall(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		const rows = 10
		other := dial(t, virtual(c, 0))
		register(t, other, "com.export", func(ctx context.Context, _ *client.Invocation) (any, error) {
			for range rows {
				if err := other.Publish(ctx, "com.row"); err != nil {
					return nil, err
				}
				time.Sleep(time.Second)
			}
			return nil, nil
		})
		service := newService(c, "one", 0)
		var saved atomic.Int32
		service.Subscribe("com.row", func(*client.Event) {
			time.Sleep(time.Second / 2)
			saved.Add(1)
		})
		stop := startService(t, service)
		go func() { _, _ = service.Call(t.Context(), "com.export") }()
		time.Sleep(time.Second / 4)
		stop()
		if n := saved.Load(); n != rows {
			t.Errorf("%d of %d events were handled", n, rows)
		}
	})
}

// During a stop, an event handler's call of its own service fails at once. The service has unregistered, so without another
// instance the call would be repeated until its timeout.
func TestStopRefusesAnEventHandlersCallOfItsOwnService(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		service := newService(c, "one", 0)
		service.Procedure("com.mail", echo)
		outcome := make(chan error, 1)
		service.Subscribe("com.placed", func(e *client.Event) {
			time.Sleep(2 * time.Second)
			_, err := service.Call(e.Context(), "com.mail", client.CallOptions{Timeout: time.Minute})
			outcome <- err
		})
		stop := startService(t, service)
		publish(t, dial(t, virtual(c, 0)), "com.placed", 1)
		time.Sleep(time.Second)
		began := time.Now()
		stop()
		if took := time.Since(began); took.Round(time.Second) != time.Second {
			t.Errorf("the stop took %v, want 1 s", took)
		}
		if err := <-outcome; !errors.Is(err, client.ErrNotExecuted) || !errors.Is(err, client.ErrClosed) {
			t.Errorf("the call ended with %v, want ErrNotExecuted and ErrClosed", err)
		}
	})
}

// Closing the client fails the handler's call, so the handler returns at once. Its event has not been handled all the same.
func TestShutdownReportsAHandlerThatItsContextCutsOff(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		other := dial(t, virtual(c, 0))
		register(t, other, "com.mail", func(ctx context.Context, _ *client.Invocation) (any, error) {
			<-ctx.Done()
			return nil, nil
		})
		// Without a report before the close, the result depends on whether the handler or Shutdown runs first.
		for range 20 {
			subscriber := dial(t, virtual(c, 0))
			_, err := subscriber.Subscribe(t.Context(), "com.placed", func(*client.Event) {
				if _, err := subscriber.Call(t.Context(), "com.mail"); !errors.Is(err, client.ErrClosed) {
					t.Errorf("the handler's call ended with %v, want ErrClosed", err)
				}
			})
			must.Succeed(t, err)
			publish(t, other, "com.placed", 1)
			time.Sleep(time.Second)

			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			err = subscriber.Shutdown(ctx)
			cancel()
			if err == nil || !strings.Contains(err.Error(), "dropped 1 events of com.placed") {
				t.Fatalf("Shutdown returned %v, want an error that names the event", err)
			}
		}
	})
}

// A call that begins while a stop waits for event handlers gets 5 s after they have returned. The call of a handler gets the
// time of its event.
func TestStopLimitsLateCalls(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		name, caller string
		call, stop   time.Duration
		want         error
	}{
		{"slow call in a handler", "handler", time.Minute, 20 * time.Second, client.ErrClosed},
		{"slow call in a goroutine", "goroutine", time.Minute, 7 * time.Second, client.ErrClosed},
		{"slow call in OnConnect", "OnConnect", time.Minute, 7 * time.Second, client.ErrClosed},
		{"quick call in a goroutine", "goroutine", 2 * time.Second, 3 * time.Second, nil},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
				other := dial(t, virtual(c, 0))
				register(t, other, "com.mail", func(ctx context.Context, _ *client.Invocation) (any, error) {
					select {
					case <-time.After(test.call):
					case <-ctx.Done():
					}
					return nil, nil
				})
				var service *client.Service
				late := make(chan struct{})
				outcome := make(chan error, 1)
				callFrom := func(caller string) {
					if caller == test.caller {
						<-late
						_, err := service.Call(t.Context(), "com.mail")
						outcome <- err
					}
				}
				service = client.NewService(func(cfg *client.Config) {
					*cfg = virtual(c, 0)
					cfg.OnConnect = func(context.Context, *client.Setup) { callFrom("OnConnect") }
				})
				service.Subscribe("com.placed", func(*client.Event) {
					time.Sleep(2 * time.Second)
					close(late)
					time.Sleep(time.Second)
					callFrom("handler")
				})
				stop := startFailingService(t, service)
				go callFrom("goroutine")
				publish(t, other, "com.placed", 1)
				time.Sleep(time.Second)
				began := time.Now()
				if err := stop(); (err != nil) != (test.caller == "handler") {
					t.Errorf("Run returned %v, want an error only for an unfinished handler", err)
				}
				if took := time.Since(began); took.Round(time.Second) != test.stop {
					t.Errorf("the stop took %v, want %v", took, test.stop)
				}
				if err := <-outcome; !errors.Is(err, test.want) || errors.Is(err, client.ErrNotExecuted) {
					t.Errorf("the call ended with %v, want %v", err, test.want)
				}
			})
		})
	}
}
