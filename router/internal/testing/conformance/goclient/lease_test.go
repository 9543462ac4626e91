package goclient_test

import (
	"context"
	"errors"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
)

const billingService = routertest.OpenRealm + `
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampCluster
metadata: {name: test}
spec: {partitionPolicy: Majority}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampService
metadata: {name: billing}
spec:
  clusterRef: {name: test}
  realm: realm1
  procedures: [{uri: com.billing., match: prefix}]
`

// jobEvent is the beginning or the end of a job.
type jobEvent struct {
	what string
	term uint64
}

// startWorker runs a job that needs 7 s to finish, which is longer than one lease. The function that it
// returns stops the worker.
func startWorker(t *testing.T, c *routertest.Cluster, router int, name string, events chan<- jobEvent) func() {
	cfg := virtual(c, router)
	cfg.Instance = name
	registration := register(t, dial(t, cfg), "com.billing.term", func(_ context.Context, call *client.Invocation) (any, error) {
		return call.Term(), nil
	})
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		_ = registration.WhileActive(ctx, func(ctx context.Context, lease *client.Lease) {
			events <- jobEvent{name + " begins", lease.Term}
			<-ctx.Done()
			select {
			case <-time.After(7 * time.Second):
				events <- jobEvent{name + " finishes", lease.Term}
			case <-lease.Context().Done():
				events <- jobEvent{name + " loses the lease", lease.Term}
			}
		})
	}()
	stop := func() {
		cancel()
		<-ended
	}
	t.Cleanup(stop)
	return stop
}

func TestWhileActive(t *testing.T) {
	routertest.Run(t, routertest.Config{Replicas: 3, Documents: billingService}, func(t *testing.T, c *routertest.Cluster) {
		events := make(chan jobEvent, 16)
		expect := func(what string) uint64 {
			t.Helper()
			event := receive(t, events)
			if event.what != what {
				t.Fatalf("job event = %q, want %q", event.what, what)
			}
			return event.term
		}
		stopOne := startWorker(t, c, 0, "one", events)
		first := expect("one begins")
		startWorker(t, c, 1, "two", events)
		time.Sleep(30 * time.Second)

		admin := dial(t, virtual(c, 2))
		if _, err := admin.Call(t.Context(), "wamp.registration.switchover", "com.billing.term"); err != nil {
			t.Fatal(err)
		}
		expect("one finishes")
		second := expect("two begins")
		result, err := admin.Call(t.Context(), "com.billing.term")
		if err != nil {
			t.Fatal(err)
		}
		var delivered uint64
		if err := result.Decode(&delivered); err != nil || delivered != second || second <= first {
			t.Errorf("the jobs had the terms %d and %d and a call had %d (error %v), want a larger second term that the call shares", first, second, delivered, err)
		}

		c.PowerOff(1)
		expect("two loses the lease")
		expect("one begins")
		stopOne()
		expect("one finishes")
	})
}

func TestWhileActiveReportsAMissingDeclaration(t *testing.T) {
	routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		failures := make(chan error, 100)
		cfg := virtual(c, 0)
		cfg.OnError = func(err error) { failures <- err }
		registration := register(t, dial(t, cfg), "com.example.echo", echo)
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		defer cancel()
		if err := registration.WhileActive(ctx, func(context.Context, *client.Lease) { t.Error("the job ran although no service is declared") }); err != nil {
			t.Error(err)
		}
		err := receive(t, failures)
		if len(failures) > 0 || !errors.Is(err, client.ErrInvalidArgument) || !strings.Contains(err.Error(), `- {uri: "com.example.echo", match: exact}`) {
			t.Errorf("OnError got %v and %d more errors, want only the manifest for com.example.echo", err, len(failures))
		}
	})
}

// Both instances report the manifest once: the one whose lease is refused, and the one whose registration is. That manifest
// starts the job, and keeps the policy of a procedure that names another one.
func TestJobWithoutADeclarationReportsItsManifest(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{Replicas: 3}, func(t *testing.T, c *routertest.Cluster) {
		events := make(chan string, 10)
		reports := make(chan string, 100)
		start := func(name string, withPool bool) (stop func()) {
			service := client.NewService(func(cfg *client.Config) {
				*cfg = virtual(c, 0)
				cfg.Instance = name
				cfg.OnError = func(err error) {
					if errors.Is(err, client.ErrInvalidArgument) {
						reports <- err.Error()
					}
				}
			})
			service.Procedure("com.example.echo", echo)
			service.Procedure("com.example.all.", echo, client.RegisterOptions{Match: client.MatchPrefix})
			if withPool {
				service.Procedure("com.pool.echo", echo, client.RegisterOptions{Invoke: client.InvokeRandom})
			}
			service.Job(reportingJob(name, events))
			ctx, cancel := context.WithCancel(t.Context())
			var running sync.WaitGroup
			running.Go(func() { _ = service.Run(ctx) })
			t.Cleanup(running.Wait)
			time.Sleep(10 * time.Second)
			return cancel
		}
		stopOne := start("one", true)
		start("two", false)
		if len(reports) != 2 {
			t.Fatalf("got %d reports, want one of each instance", len(reports))
		}
		report := <-reports
		if other := <-reports; other != report {
			t.Errorf("the instances reported %q and %q, want the same manifest", report, other)
		}

		_, manifest, _ := strings.Cut(report, "\n")
		c.Declare(routertest.OpenRealm + "---\n" + strings.Replace(manifest, "my-cluster", "test", 1))
		expectEvents(t, events, "one begins")
		time.Sleep(10 * time.Second)
		stopOne()
		expectEvents(t, events, "one ends", "two begins")
	})
}

func TestWhileActivePassesOnThePanicOfItsJob(t *testing.T) {
	routertest.Run(t, billing, func(t *testing.T, c *routertest.Cluster) {
		registration := register(t, dial(t, virtual(c, 0)), "com.billing.echo", echo)
		recovered := make(chan any, 1)
		go func() {
			defer func() { recovered <- recover() }()
			_ = registration.WhileActive(t.Context(), func(context.Context, *client.Lease) { panic("database is down") })
		}()
		if value := receive(t, recovered); value != "database is down" {
			t.Errorf("recovered %v, want %q", value, "database is down")
		}
	})
}
