package goclient_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
)

var billing = routertest.Config{Replicas: 3, Documents: billingService + "  failover: {leaseDuration: 5m}\n"}

func newService(c *routertest.Cluster, instance string, routers ...int) *client.Service {
	return client.NewService(func(cfg *client.Config) {
		cfg.Addresses = virtual(c, routers...).Addresses
		cfg.Realm = routertest.Realm
		cfg.NetDial = c.NetDial
		cfg.Instance = instance
		cfg.OnError = func(error) {}
	})
}

// startService starts a service and waits until it is ready. The returned function stops the service.
func startService(t *testing.T, service *client.Service) func() {
	t.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- service.Run(ctx) }()
	stop := sync.OnceFunc(func() {
		cancel()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})
	t.Cleanup(stop)
	receive(t, service.Ready())
	return stop
}

// reportingJob returns a job that takes a second to finish.
func reportingJob(name string, events chan<- string) func(context.Context, *client.Lease) error {
	return func(ctx context.Context, _ *client.Lease) error {
		events <- name + " begins"
		<-ctx.Done()
		time.Sleep(time.Second)
		events <- name + " ends"
		return ctx.Err()
	}
}

func expectEvents(t *testing.T, events <-chan string, want ...string) {
	t.Helper()
	for _, event := range want {
		if got := receive(t, events); got != event {
			t.Fatalf("next event = %q, want %q", got, event)
		}
	}
}

func TestServiceStopsAtOnce(t *testing.T) {
	routertest.Run(t, billing, func(t *testing.T, c *routertest.Cluster) {
		events := make(chan string, 10)
		var stops []func()
		for i, name := range []string{"one", "two", "three"} {
			service := newService(c, name, i)
			service.Procedure("com.billing.charge", func(context.Context, *client.Invocation) (any, error) {
				events <- name + " is called"
				time.Sleep(3 * time.Second)
				return name, nil
			})
			service.Job(reportingJob(name, events))
			stops = append(stops, startService(t, service))
		}
		expectEvents(t, events, "one begins")
		failed := make(chan error, 1)
		dial(t, virtual(c, 1)).Go(t.Context(), func(_ *client.Result, err error) { failed <- err }, "com.billing.charge")
		expectEvents(t, events, "one is called")

		began := time.Now()
		stops[2]()
		stops[0]()
		if err := receive(t, failed); err != nil {
			t.Errorf("the open call: unexpected error: %v", err)
		}
		expectEvents(t, events, "one ends", "two begins")
		if took := time.Since(began); took > 4*time.Second {
			t.Errorf("the standby took over after %v, want at most 4 s", took)
		}
	})
}

// A stopping instance hands over before it unregisters. It keeps serving until its long call ends, so short calls do not wait.
func TestServiceHandsOverBeforeItUnregisters(t *testing.T) {
	routertest.Run(t, billing, func(t *testing.T, c *routertest.Cluster) {
		var stops []func()
		for i, name := range []string{"one", "two"} {
			service := newService(c, name, i)
			service.Procedure("com.billing.work", client.Func(func(_ context.Context, _ *client.Invocation, takes time.Duration) (string, error) {
				time.Sleep(takes)
				return name, nil
			}))
			stops = append(stops, startService(t, service))
		}
		caller := dial(t, virtual(c, 2))
		long := make(chan error, 1)
		caller.Go(t.Context(), func(_ *client.Result, err error) { long <- err }, "com.billing.work", 18*time.Second)
		stopped := make(chan struct{})
		defer func() { <-stopped }()
		time.AfterFunc(2*time.Second, func() {
			defer close(stopped)
			stops[0]()
		})
		var last *client.Result
		for end := time.Now().Add(22 * time.Second); time.Now().Before(end); time.Sleep(250 * time.Millisecond) {
			var err error
			last, err = caller.Call(t.Context(), "com.billing.work", 0, client.CallOptions{Timeout: 9 * time.Second})
			if err != nil {
				t.Fatal(err)
			}
		}
		if err := receive(t, long); err != nil || last.Args()[0] != "two" {
			t.Errorf("the last call went to %v, and the long one ended with %v, want instance two and no error", last.Args(), err)
		}
	})
}

func TestOwnCallOfAStoppingService(t *testing.T) {
	routertest.Run(t, billing, func(t *testing.T, c *routertest.Cluster) {
		var stops []func()
		for i, name := range []string{"one", "two"} {
			service := newService(c, name, i)
			service.Procedure("com.billing.inner", client.Func(func(_ context.Context, call *client.Invocation, outer uint64) (string, error) {
				return fmt.Sprint(name, " in the same term: ", outer != 0 && call.Term() == outer), nil
			}))
			service.Procedure("com.billing.outer", func(ctx context.Context, call *client.Invocation) (any, error) {
				time.Sleep(2 * time.Second)
				return service.Call(ctx, "com.billing.inner", call.Term())
			})
			stops = append(stops, startService(t, service))
		}
		caller := dial(t, virtual(c, 2))
		for i, name := range []string{"one", "two"} { // The second instance has no successor, so it unregisters at once.
			answers := make(chan string, 1)
			caller.Go(t.Context(), func(result *client.Result, err error) {
				if err != nil {
					answers <- err.Error()
					return
				}
				answers <- fmt.Sprint(result.Args()[0])
			}, "com.billing.outer")
			time.Sleep(time.Second)
			stops[i]()
			expectEvents(t, answers, name+" in the same term: true")
		}
	})
}

func TestOwnCallEndsAlikeWhileAServiceStops(t *testing.T) {
	routertest.Run(t, routertest.Config{Replicas: 1}, func(t *testing.T, c *routertest.Cluster) {
		service := newService(c, "one", 0)
		service.Procedure("own.hash", answersHash)
		service.Procedure("own.panic", func(context.Context, *client.Invocation) (any, error) { panic("expected by the test") })
		service.Procedure("own.fail", func(context.Context, *client.Invocation) (any, error) {
			return nil, &client.Error{URI: "own.error", Args: []any{3}}
		})
		service.Procedure("own.outer", client.Func(func(ctx context.Context, _ *client.Invocation, state string) (any, error) {
			time.Sleep(2 * time.Second)
			if result, err := service.Call(ctx, "own.hash"); err != nil || result.Args()[0] == "" {
				t.Errorf("%s: the call has no transaction hash: %v", state, err)
			}
			if result, err := service.Call(ctx, "own.hash", client.Options{"transaction_hash": "a"}); err != nil || result.Args()[0] != "a" {
				t.Errorf("%s: the call has lost its transaction hash: %v", state, err)
			}
			_, err := service.Call(ctx, "own.fail")
			if answer, ok := errors.AsType[*client.Error](err); !ok || answer.Args[0] != int64(3) {
				t.Errorf("%s: the error has no int64: %v", state, err)
			}
			ended, cancel := context.WithCancel(ctx)
			cancel()
			if _, err := service.Call(ended, "own.hash"); !errors.Is(err, client.ErrNotExecuted) {
				t.Errorf("%s: call with an ended context: got error %v, want %v", state, err, client.ErrNotExecuted)
			}
			if _, err := service.Call(ctx, "own.panic"); !errors.Is(err, client.ErrRuntime) {
				t.Errorf("%s: call of a handler that panics: got error %v, want %v", state, err, client.ErrRuntime)
			}
			return nil, nil
		}))
		stop := startService(t, service)
		caller := dial(t, virtual(c, 0))
		time.AfterFunc(3*time.Second, stop)
		for _, state := range []string{"running", "stopping"} {
			if _, err := caller.Call(t.Context(), "own.outer", state); err != nil {
				t.Errorf("%s: calling own.outer: %v", state, err)
			}
		}
		time.Sleep(time.Second) // Let the stop finish here, because virtual time would stand still while the cleanup waits for it.
	})
}

// The jobs of a service share one lease. A job that fails or returns does not interrupt the others.
func TestJobsShareTheLease(t *testing.T) {
	routertest.Run(t, billing, func(t *testing.T, c *routertest.Cluster) {
		events := make(chan string, 10)
		var failures, returns atomic.Int32
		service := newService(c, "one", 0)
		service.Procedure("com.billing.echo", echo)
		service.Job(reportingJob("steady", events))
		service.Job(func(context.Context, *client.Lease) error {
			failures.Add(1)
			return errors.New("database is down")
		})
		service.Job(func(context.Context, *client.Lease) error {
			returns.Add(1)
			return nil
		})
		startService(t, service)
		expectEvents(t, events, "steady begins")
		time.Sleep(10500 * time.Millisecond)
		if failures.Load() != 5 || returns.Load() != 11 || len(events) > 0 {
			t.Errorf("got %d failures, %d returns and %d events of the steady job, want 5, 11 and 0", failures.Load(), returns.Load(), len(events))
		}
	})
}

func TestFailedJobReleasesTheLease(t *testing.T) {
	routertest.Run(t, billing, func(t *testing.T, c *routertest.Cluster) {
		events := make(chan string, 10)
		failing := newService(c, "one", 0)
		failing.Procedure("com.billing.echo", echo)
		failing.Job(func(context.Context, *client.Lease) error { panic("database is down") })
		go func() { _ = failing.Run(t.Context()) }()
		receive(t, failing.Ready())
		standby := newService(c, "two", 1)
		standby.Procedure("com.billing.echo", echo)
		standby.Job(reportingJob("two", events))
		startService(t, standby)

		time.Sleep(2 * time.Second)
		if _, err := standby.Client().Call(t.Context(), "com.billing.echo"); err != nil {
			t.Errorf("a call beside the failed job: %v", err)
		}
		failing.Client().Close()
		expectEvents(t, events, "two begins") // The standby begins long before the lease of 5 minutes could have expired.
	})
}

func TestServiceRegistersEverythingBeforeItsJob(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	routertest.Run(t, routertest.Config{Replicas: 3, Documents: billingService}, func(t *testing.T, c *routertest.Cluster) {
		const procedures = 150
		observer := dial(t, virtual(c, 2))
		registered := make(chan int, 10)
		service := newService(c, "one", 0)
		for i := range procedures {
			service.Procedure(fmt.Sprint("com.billing.p", i), echo)
		}
		service.Job(func(ctx context.Context, _ *client.Lease) error {
			var lists struct{ Exact []uint64 }
			result, err := observer.Call(ctx, "wamp.registration.list")
			if err != nil {
				return err
			}
			err = result.Decode(&lists)
			registered <- len(lists.Exact)
			<-ctx.Done()
			return err
		})
		startService(t, service)
		for session := range 2 {
			if n := receive(t, registered); n != procedures {
				t.Errorf("session %d: the job began with %d procedures, want %v", session, n, procedures)
			}
			c.Restart(0)
		}
	})
}

// A job runs and follows a switchover although its service also has a procedure that the manifest does not list. Only one
// instance can register that procedure.
func TestJobBesideAnUnlistedProcedure(t *testing.T) {
	for _, procedures := range [][]string{{"com.new.export", "com.billing.pay"}, {"com.billing.pay", "com.new.export"}} {
		routertest.Run(t, billing, func(t *testing.T, c *routertest.Cluster) {
			events := make(chan string, 10)
			for i, name := range []string{"one", "two"} {
				service := newService(c, name, i)
				for _, uri := range procedures {
					service.Procedure(uri, echo)
				}
				service.Job(reportingJob(name, events))
				ended := make(chan struct{})
				go func() {
					defer close(ended)
					_ = service.Run(t.Context()) // The error is ignored, because Run returns only when the test ends.
				}()
				t.Cleanup(func() { <-ended })
				time.Sleep(time.Second)
			}
			expectEvents(t, events, "one begins")
			if _, err := dial(t, virtual(c, 2)).Call(t.Context(), "wamp.registration.switchover", "com.billing.pay"); err != nil {
				t.Fatal(err)
			}
			expectEvents(t, events, "one ends", "two begins")
		})
	}
}

func TestServiceFailsWithAnInvalidProcedure(t *testing.T) {
	routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		service := newService(c, "one", 0)
		service.Procedure("com.example.echo", echo)
		service.Procedure("no spaces", echo)
		if err := service.Run(t.Context()); err == nil || !strings.Contains(err.Error(), "procedure no spaces: wamp.error.invalid_uri") {
			t.Error(err)
		}
	})
}

func TestRevokedProcedureIsRegisteredAgain(t *testing.T) {
	routertest.Run(t, routertest.Config{Replicas: 3, Documents: billingService}, func(t *testing.T, c *routertest.Cluster) {
		events := make(chan string, 10)
		service := newService(c, "one", 0)
		service.Procedure("com.billing.echo", echo)
		service.Job(reportingJob("one", events))
		startService(t, service)
		expectEvents(t, events, "one begins")
		admin := dial(t, virtual(c, 1))
		found, err := admin.Call(t.Context(), "wamp.registration.lookup", "com.billing.echo")
		if err != nil {
			t.Fatal(err)
		}
		if _, err := admin.Call(t.Context(), "wamp.registration.remove_callee", found.Args()[0], service.Client().Session().ID); err != nil {
			t.Fatal(err)
		}
		expectEvents(t, events, "one ends", "one begins")
		if _, err := admin.Call(t.Context(), "com.billing.echo"); err != nil {
			t.Error(err)
		}
	})
}

func TestNineRestartsFailNoCall(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	routertest.Run(t, billing, func(t *testing.T, c *routertest.Cluster) {
		var executed sync.Map
		for _, name := range []string{"one", "two"} {
			service := newService(c, name, 0, 1, 2)
			service.Procedure("com.billing.charge", client.Func(func(_ context.Context, _ *client.Invocation, id int64) (int64, error) {
				if _, again := executed.LoadOrStore(id, true); again {
					t.Errorf("call %d was executed twice", id)
				}
				time.Sleep(5 * time.Millisecond)
				return id, nil
			}))
			service.Job(func(ctx context.Context, lease *client.Lease) error {
				<-ctx.Done()
				if lease.Context().Err() != nil {
					t.Errorf("the job of %s has lost its lease instead of finishing", name)
				}
				return nil
			})
			startService(t, service)
		}
		caller := newService(c, "caller", 0, 1, 2)
		startService(t, caller)
		var ids atomic.Int64
		var done atomic.Bool
		var load sync.WaitGroup
		for range 4 {
			load.Go(func() {
				for !done.Load() {
					if _, err := caller.Call(t.Context(), "com.billing.charge", ids.Add(1)); err != nil {
						t.Error(err)
					}
					time.Sleep(20 * time.Millisecond)
				}
			})
		}
		for i := range 9 {
			c.Restart(i)
			c.Settle()
		}
		done.Store(true)
		load.Wait()
	})
}

const ledgerAndSearch = routertest.OpenRealm + `
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampService
metadata: {name: ledger}
spec: {clusterRef: {name: test}, realm: realm1, invoke: single, procedures: [{uri: com.ledger., match: prefix}]}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampService
metadata: {name: search}
spec: {clusterRef: {name: test}, realm: realm1, invoke: roundrobin, procedures: [{uri: com.search., match: prefix}]}
`

// A job does not start while its instance is refused a procedure that has a lease. Here the second instance is refused the
// ledger's procedure, although it could get the lease of the pool.
func TestJobWaitsForARefusedProcedureWithALease(t *testing.T) {
	for _, procedures := range [][]string{
		{"com.ledger.book", "com.search.find"},
		{"com.new.export", "com.ledger.book", "com.search.find"},
		{"com.ledger.book", "com.new.export", "com.search.find"},
	} {
		routertest.Run(t, routertest.Config{Replicas: 2, Documents: ledgerAndSearch}, func(t *testing.T, c *routertest.Cluster) {
			events := make(chan string, 10)
			var stops []context.CancelFunc
			for i, name := range []string{"one", "two"} {
				service := newService(c, name, i)
				for _, uri := range procedures {
					service.Procedure(uri, echo)
				}
				service.Job(reportingJob(name, events))
				ctx, stop := context.WithCancel(t.Context())
				stops = append(stops, stop)
				var running sync.WaitGroup
				running.Go(func() { _ = service.Run(ctx) }) // The error is ignored, because Run returns only when the test ends.
				t.Cleanup(running.Wait)
				time.Sleep(10 * time.Second)
			}
			stops[0]()
			expectEvents(t, events, "one begins", "one ends", "two begins")
		})
	}
}
