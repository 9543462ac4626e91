package goclient_test

import (
	"context"
	"errors"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
)

// download returns a handler that sends the given number of progressive results of size bytes each, and counts them in sent.
func download(parts, size int, sent *atomic.Int64) client.Handler {
	return func(ctx context.Context, call *client.Invocation) (any, error) {
		part := make([]byte, size)
		for range parts {
			if err := call.Progress(ctx, part); err != nil {
				return nil, err
			}
			sent.Add(1)
		}
		return nil, nil
	}
}

func TestSlowReaderSlowsTheStreamDown(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		var sent atomic.Int64
		register(t, dial(t, virtual(c, 0)), "read", download(80, 1<<20, &sent))
		var taken, mostAhead int64
		_, err := dial(t, virtual(c, 0)).Call(t.Context(), "read", client.Progress(func(*client.Result) {
			taken++
			mostAhead = max(mostAhead, sent.Load()-taken)
			time.Sleep(100 * time.Millisecond)
		}))
		if err != nil || taken != 80 || mostAhead > 50 {
			t.Errorf("%d parts arrived, the callee was up to %d ahead, and the error is %v; want 80, at most 50 and nil", taken, mostAhead, err)
		}
	})
}

func TestSlowReaderKeepsItsLease(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	routertest.Run(t, routertest.Config{Replicas: 3, Documents: billingService}, func(t *testing.T, c *routertest.Cluster) {
		register(t, dial(t, virtual(c, 0)), "read", download(80, 1<<20, new(atomic.Int64)))
		events := make(chan string, 10)
		reader := newService(c, "one", 0)
		reader.Procedure("com.billing.echo", echo)
		reader.Job(reportingJob("one", events))
		startService(t, reader)
		expectEvents(t, events, "one begins")
		_, err := reader.Call(t.Context(), "read", client.Progress(func(*client.Result) { time.Sleep(500 * time.Millisecond) }))
		if !errors.Is(err, client.ErrCanceled) || len(events) > 0 {
			t.Errorf("the job has had %d further events, and the stream ended with %v, want 0 and ErrCanceled", len(events), err)
		}
	})
}

// The router applies backpressure to a streaming callee that holds a lease, and still reads its lease renewals in time.
func TestDownloadFromAServiceWithAJob(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	configure := func(_ int, c *v1alpha1.RouterConfiguration) {
		c.Limits.OutboundSoft = new(resource.MustParse("64Ki"))
		c.Limits.OutboundHard = new(resource.MustParse("8Mi"))
		c.Limits.MessageSize = new(resource.MustParse("1Mi"))
	}
	routertest.Run(t, routertest.Config{Replicas: 3, Documents: billingService, Configure: configure}, func(t *testing.T, c *routertest.Cluster) {
		events := make(chan string, 10)
		service := newService(c, "one", 0)
		service.Procedure("com.billing.read", download(400, 100_000, new(atomic.Int64)))
		service.Job(reportingJob("one", events))
		startService(t, service)
		expectEvents(t, events, "one begins")
		caller := c.Join(0)
		_, answer := caller.StartOptions("com.billing.read", map[string]any{"receive_progress": true}, func(*wamptest.Message) {
			time.Sleep(60 * time.Millisecond)
		})
		if _, err := caller.Await(answer); err != nil || len(events) > 0 {
			t.Errorf("the job has had %d further events, and the stream ended with %v, want 0 and no error", len(events), err)
		}
	})
}

func TestCanceledStreamDeliversNoFurtherResult(t *testing.T) {
	routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		told := make(chan error, 1)
		register(t, dial(t, virtual(c, 0)), "read", func(ctx context.Context, call *client.Invocation) (any, error) {
			_, _ = download(10, 1, new(atomic.Int64))(ctx, call)
			<-ctx.Done()
			told <- ctx.Err()
			return nil, ctx.Err()
		})
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		taken := 0
		_, err := dial(t, virtual(c, 0)).Call(ctx, "read", client.Progress(func(*client.Result) {
			time.Sleep(time.Second)
			taken++
			if taken == 3 {
				cancel()
			}
		}))
		if !errors.Is(err, context.Canceled) || taken != 3 || receive(t, told) == nil {
			t.Errorf("the stream delivered %d results and ended with %v, want 3, context.Canceled and an error at the callee", taken, err)
		}
	})
}

func TestTimeoutLimitsAStream(t *testing.T) {
	routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		register(t, dial(t, virtual(c, 0)), "watch", func(ctx context.Context, call *client.Invocation) (any, error) {
			for call.Progress(ctx) == nil {
				time.Sleep(300 * time.Millisecond)
			}
			return nil, ctx.Err()
		})
		caller := dial(t, virtual(c, 0))
		began := time.Now()
		_, err := caller.Call(t.Context(), "watch", client.CallOptions{Timeout: 2 * time.Second}, client.Progress(func(*client.Result) {}))
		if !errors.Is(err, client.ErrTimeout) || errors.Is(err, client.ErrNotExecuted) || time.Since(began) != 2*time.Second {
			t.Errorf("the stream ended after %v with %v, want ErrTimeout without ErrNotExecuted after 2 s", time.Since(began), err)
		}
		time.Sleep(time.Second)
	})
}

func TestStreamAtAStoppingRouterFailsNothingElse(t *testing.T) {
	routertest.Run(t, routertest.Config{Replicas: 3}, func(t *testing.T, c *routertest.Cluster) {
		var sent, executed, received atomic.Int64
		other := dial(t, virtual(c, 2))
		register(t, other, "watch", func(ctx context.Context, call *client.Invocation) (any, error) {
			_ = call.Progress(ctx)
			return hang(ctx, call)
		})
		register(t, other, "price", func(context.Context, *client.Invocation) (any, error) { return executed.Add(1), nil })
		if _, err := other.Subscribe(t.Context(), "news", func(*client.Event) { received.Add(1) }); err != nil {
			t.Fatal(err)
		}
		caller := dial(t, virtual(c, 0, 1))
		var requests sync.WaitGroup
		requests.Go(func() {
			_, err := caller.Call(t.Context(), "watch", client.Progress(func(*client.Result) {}))
			if !errors.Is(err, client.ErrCanceled) || !strings.Contains(err.Error(), "drainTimeout") {
				t.Errorf("the stream ended with %v, want ErrCanceled that mentions drainTimeout", err)
			}
		})
		time.Sleep(time.Second)
		drained := c.Drain(0)
		for end := time.Now().Add(30 * time.Second); time.Now().Before(end); time.Sleep(100 * time.Millisecond) {
			sent.Add(1)
			requests.Go(func() {
				if _, err := caller.Call(t.Context(), "price"); err != nil {
					t.Error(err)
				}
			})
			requests.Go(func() {
				if err := caller.Publish(t.Context(), "news", client.PublishOptions{Acknowledge: true}); err != nil {
					t.Error(err)
				}
			})
		}
		<-drained
		requests.Wait()
		time.Sleep(time.Second)
		if executed.Load() != sent.Load() || received.Load() != sent.Load() {
			t.Errorf("%d calls were executed and %d events received, want %d each", executed.Load(), received.Load(), sent.Load())
		}
	})
}
