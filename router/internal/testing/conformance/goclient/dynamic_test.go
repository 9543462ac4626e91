package goclient_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
)

const lamp = "com.devices.lamp"

func answering(name string) client.Handler {
	return func(context.Context, *client.Invocation) (any, error) { return name, nil }
}

// addProcedure calls Service.Register, and does not wait for the router.
func addProcedure(t testing.TB, service *client.Service, uri string, handler client.Handler, options ...client.RegisterOptions) *client.ServiceRegistration {
	t.Helper()
	r, err := service.Register(uri, handler, options...)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func awaitReady(t testing.TB, handle interface{ Ready(context.Context) error }) {
	t.Helper()
	if err := handle.Ready(within(t)); err != nil {
		t.Fatalf("Ready: %v", err)
	}
}

// answerOf returns the result of one attempt to call uri, or the URI of its error.
func answerOf(t *testing.T, caller *client.Client, uri string) string {
	t.Helper()
	result, err := caller.Call(within(t), uri)
	if refusal, ok := errors.AsType[*client.Error](err); ok {
		return refusal.URI
	}
	if err != nil {
		t.Fatal(err)
	}
	return fmt.Sprint(result.Args()...)
}

func expectAnswer(t *testing.T, caller *client.Client, uri, want string) {
	t.Helper()
	if got := answerOf(t, caller, uri); got != want {
		t.Errorf("answer of %s = %q, want %q", uri, got, want)
	}
}

func TestMovedDeviceEndsUpAtItsNewGateway(t *testing.T) {
	logged := captureLog(t)
	routertest.Everywhere(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		former := newService(c, "former", 0)
		next := client.NewService(func(cfg *client.Config) { *cfg = virtual(c, 1) })
		caller := dial(t, virtual(c, 2))
		atFormer := addProcedure(t, former, lamp, answering("former"))
		startService(t, former)
		awaitReady(t, atFormer)

		atNext := addProcedure(t, next, lamp, answering("next"))
		startService(t, next) // the refusal does not delay Service.Ready
		if err := atNext.Ready(within(t)); !errors.Is(err, client.ErrProcedureAlreadyExists) {
			t.Errorf("Ready at the second gateway = %v, want procedure_already_exists", err)
		}
		time.Sleep(10 * time.Second)
		expectAnswer(t, caller, lamp, "former")
		if log := logged(); strings.Count(log, "was refused") != 1 {
			t.Errorf("want one line about the refusal, got\n%s", log)
		}

		atFormer.Unregister()
		atFormer.Unregister()
		time.Sleep(1500 * time.Millisecond)
		awaitReady(t, atNext)
		expectAnswer(t, caller, lamp, "next")
		if err := atFormer.Ready(within(t)); !errors.Is(err, client.ErrCanceled) {
			t.Errorf("Ready after Unregister = %v, want canceled", err)
		}
	})
}

func TestUnregisterEndsTheRetriesOfARefusedProcedure(t *testing.T) {
	for _, when := range []string{"before the refusal", "during the pause"} {
		t.Run(when, func(t *testing.T) {
			routertest.Run(t, routertest.Config{Replicas: 3}, func(t *testing.T, c *routertest.Cluster) {
				owner := newService(c, "owner", 0)
				refused := client.NewService(func(cfg *client.Config) { *cfg = virtual(c, 1) })
				atOwner := addProcedure(t, owner, lamp, answering("owner"))
				startService(t, owner)
				startService(t, refused)
				awaitReady(t, atOwner)

				r := addProcedure(t, refused, lamp, answering("refused"))
				if when == "during the pause" {
					if err := r.Ready(within(t)); !errors.Is(err, client.ErrProcedureAlreadyExists) {
						t.Fatalf("Ready = %v, want procedure_already_exists", err)
					}
				}
				r.Unregister()
				time.Sleep(500 * time.Millisecond)
				atOwner.Unregister() // a retry would now succeed
				time.Sleep(10 * time.Second)
				if got := answerOf(t, dial(t, virtual(c, 2)), lamp); got != "wamp.error.no_such_procedure" {
					t.Errorf("after Unregister %s, the answer is %q, want no_such_procedure", when, got)
				}
			})
		})
	}
}

func TestCallAfterRegisterFindsTheProcedure(t *testing.T) {
	routertest.Everywhere(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		service := newService(c, "one", 0)
		startService(t, service)
		for i := range 50 {
			uri := fmt.Sprint(lamp, i)
			addProcedure(t, service, uri, answering("on"))
			expectAnswer(t, service.Client(), uri, "on")
		}
	})
}

func TestReplacedHandlerIsNeverRefused(t *testing.T) {
	for _, policy := range []client.Policy{client.InvokeSingle, client.InvokeRoundRobin} {
		routertest.Run(t, routertest.Config{Replicas: 3}, func(t *testing.T, c *routertest.Cluster) {
			service := client.NewService(func(cfg *client.Config) {
				*cfg = virtual(c, 0)
				cfg.OnError = func(err error) { t.Errorf("%s: OnError(%v)", policy, err) }
			})
			startService(t, service)
			caller := dial(t, virtual(c, 1))
			for round := range 10 {
				for range round {
					addProcedure(t, service, lamp, answering("old"), client.RegisterOptions{Invoke: policy}).Unregister()
				}
				r := addProcedure(t, service, lamp, answering("new"), client.RegisterOptions{Invoke: policy})
				awaitReady(t, r)
				expectAnswer(t, caller, lamp, "new")
				r.Unregister()
			}
		})
	}
}

func TestAddedProcedureReturnsAfterACrashAndARemovedOneDoesNot(t *testing.T) {
	routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		service := newService(c, "one", 0)
		startService(t, service)
		kept := addProcedure(t, service, "com.kept", answering("kept"))
		removed := addProcedure(t, service, "com.removed", answering("removed"))
		awaitReady(t, removed)

		c.Kill(0)
		time.Sleep(time.Second)
		removed.Unregister()
		added := addProcedure(t, service, "com.added", answering("added"))
		waiting, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		if err := kept.Ready(waiting); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("Ready without a session = %v, want the context's error", err)
		}

		c.Start(0)
		awaitReady(t, kept)
		awaitReady(t, added)
		caller := dial(t, virtual(c, 0))
		expectAnswer(t, caller, "com.kept", "kept")
		expectAnswer(t, caller, "com.added", "added")
		expectAnswer(t, caller, "com.removed", "wamp.error.no_such_procedure")
	})
}

func TestRevokedAddedProcedureIsRegisteredAgain(t *testing.T) {
	routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		service := newService(c, "one", 0)
		startService(t, service)
		r := addProcedure(t, service, lamp, answering("on"))
		awaitReady(t, r)
		admin := dial(t, virtual(c, 0))
		for range 2 {
			found, err := admin.Call(t.Context(), "wamp.registration.lookup", lamp)
			if err != nil {
				t.Fatal(err)
			}
			if _, err := admin.Call(t.Context(), "wamp.registration.remove_callee", found.Args()[0], service.Client().Session().ID); err != nil {
				t.Fatal(err)
			}
			time.Sleep(500 * time.Millisecond)
			expectAnswer(t, admin, lamp, "wamp.error.no_such_procedure")
			awaitReady(t, r)
			expectAnswer(t, admin, lamp, "on")
		}
	})
}

func TestStopFinishesTheCallsOfAddedAndRemovedProcedures(t *testing.T) {
	routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		service := newService(c, "one", 0)
		stop := startService(t, service)
		begun := make(chan string, 2)
		slow := func(ctx context.Context, _ *client.Invocation) (any, error) {
			begun <- "call"
			time.Sleep(20 * time.Second)
			_, err := service.Call(ctx, "com.helper")
			return nil, err
		}
		kept := addProcedure(t, service, "com.kept", slow)
		removed := addProcedure(t, service, "com.removed", slow)
		awaitReady(t, addProcedure(t, service, "com.helper", answering("helped")))
		caller := dial(t, virtual(c, 0))
		failed := make(chan error, 2)
		for _, uri := range []string{"com.kept", "com.removed"} {
			caller.Go(t.Context(), func(_ *client.Result, err error) { failed <- err }, uri)
			expectEvents(t, begun, "call")
		}

		removed.Unregister()
		stop()
		for range 2 {
			if err := receive(t, failed); err != nil {
				t.Errorf("an open call failed: %v", err)
			}
		}
		if err := kept.Ready(within(t)); !errors.Is(err, client.ErrCanceled) {
			t.Errorf("Ready after the stop = %v, want canceled", err)
		}
		if _, err := service.Register(lamp, echo); !errors.Is(err, client.ErrClosed) {
			t.Errorf("Register after the stop = %v, want ErrClosed", err)
		}
	})
}

func TestStopFinishesTheEventsOfAnAddedSubscription(t *testing.T) {
	routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		service := newService(c, "one", 0)
		stop := startService(t, service)
		steps := make(chan string, 2)
		sub, err := service.AddSubscription("com.news", func(*client.Event) {
			steps <- "begins"
			time.Sleep(3 * time.Second)
			steps <- "ends"
		})
		if err != nil {
			t.Fatal(err)
		}
		awaitReady(t, sub)
		publish(t, dial(t, virtual(c, 0)), "com.news", 1)
		expectEvents(t, steps, "begins")

		sub.Unsubscribe()
		stop()
		if len(steps) == 0 {
			t.Error("the service stopped before the handler returned")
			time.Sleep(3 * time.Second)
		}
	})
}

func TestAddedProcedureUnderAWampServiceLogsNoWarning(t *testing.T) {
	logged := captureLog(t)
	routertest.Run(t, billing, func(t *testing.T, c *routertest.Cluster) {
		service := newService(c, "one", 0)
		startService(t, service)
		awaitReady(t, addProcedure(t, service, "com.billing.first", answering("on")))
		if _, err := service.Call(t.Context(), "com.billing.first"); err != nil {
			t.Fatal(err)
		}
		if log := logged(); strings.Contains(log, "com.billing.first") {
			t.Errorf("want no warning about the procedure, got\n%s", log)
		}
	})
}

func TestRoutersHaveExactlyTheProceduresLeftByRandomChanges(t *testing.T) {
	for _, seed := range testrun.Seeds(t, 1, 3, 100) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			testrun.ReplayOnFailure(t, seed)
			routertest.Run(t, routertest.Config{Replicas: 3, Seed: seed}, func(t *testing.T, c *routertest.Cluster) {
				service := newService(c, "one", 0, 1)
				startService(t, service)
				answers := make([]map[string]string, 4)
				var workers sync.WaitGroup
				for i := range answers {
					workers.Go(func() { answers[i] = changeRandomly(t, service, i, rand.New(rand.NewPCG(seed, uint64(i)))) })
				}
				for router := range 2 {
					time.Sleep(500 * time.Millisecond)
					c.Restart(router)
					c.Kill(1 - router)
					c.Start(1 - router)
				}
				workers.Wait()
				time.Sleep(time.Minute)

				caller := dial(t, virtual(c, 2))
				for _, ofWorker := range answers {
					for uri, want := range ofWorker {
						expectAnswer(t, caller, uri, want)
					}
				}
			})
		})
	}
}

// changeRandomly adds, removes and calls the procedures of one worker. It returns the answer that each should give in the end.
func changeRandomly(t *testing.T, service *client.Service, worker int, random *rand.Rand) map[string]string {
	answers := map[string]string{}
	registered := map[string]*client.ServiceRegistration{}
	for step := range 300 {
		device := random.IntN(4)
		uri := fmt.Sprintf("com.devices.w%d.d%d", worker, device)
		if r := registered[uri]; r != nil {
			r.Unregister()
			delete(registered, uri)
			answers[uri] = "wamp.error.no_such_procedure"
		} else {
			answers[uri] = fmt.Sprint("step ", step)
			policy := []client.Policy{client.InvokeSingle, client.InvokeRoundRobin}[device%2]
			r, err := service.Register(uri, answering(answers[uri]), client.RegisterOptions{Invoke: policy})
			if err != nil {
				t.Error(err)
				return nil
			}
			registered[uri] = r
		}
		if random.IntN(10) == 0 {
			service.Client().Go(t.Context(), func(*client.Result, error) {}, uri)
		}
		time.Sleep(oneOf(random, 0, 0, 100*time.Microsecond, time.Millisecond, 200*time.Millisecond))
	}
	return answers
}

// The service has as many topics as a new session sends ahead of publications.
func TestSubscriptionsPrecedeLaterPublications(t *testing.T) {
	routertest.Run(t, routertest.Config{Replicas: 2}, func(t *testing.T, c *routertest.Cluster) {
		var topics []string
		for i := range 64 {
			topics = append(topics, fmt.Sprintf("com.news.t%03d", i))
		}
		received := make(chan string, len(topics))
		record := func(e *client.Event) { received <- e.Topic }
		service := newService(c, "one", 0)
		for _, topic := range topics {
			service.Subscribe(topic, record)
		}
		publishAll := func() {
			for _, topic := range slices.Backward(topics) {
				if err := service.Publish(t.Context(), topic, client.PublishOptions{IncludeMe: true}); err != nil {
					t.Error(err)
				}
			}
		}
		expectAll := func(when string) {
			t.Helper()
			time.Sleep(20 * time.Second)
			if len(received) != len(topics) {
				t.Errorf("%s: %d of %d events arrived", when, len(received), len(topics))
			}
			for len(received) > 0 {
				<-received
			}
		}

		go publishAll()
		startService(t, service)
		expectAll("at the start")

		c.Kill(0)
		time.Sleep(time.Second)
		go publishAll()
		c.Start(0)
		expectAll("after a reconnect")

		topics = []string{"com.news.added"}
		for _, keeps := range []bool{false, true} {
			sub, err := service.AddSubscription(topics[0], record)
			if err != nil {
				t.Fatal(err)
			}
			if !keeps {
				sub.Unsubscribe()
			}
		}
		publishAll()
		expectAll("after AddSubscription")
	})
}
