package goclient_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
)

// counters are instances that count calls and events in memory. They share a store, which only WhileActive uses.
type counters struct {
	t      *testing.T
	c      *routertest.Cluster
	stored atomic.Int64
	steps  chan string
	// stepTime is how long a load or a save takes.
	stepTime time.Duration
	// failing holds the steps that fail, such as "one loads".
	failing sync.Map
	// delays maps a step to the time that it takes in addition to stepTime.
	delays sync.Map
}

func newCounters(t *testing.T, c *routertest.Cluster) *counters {
	return &counters{t: t, c: c, steps: make(chan string, 100), stepTime: time.Second}
}

func (s *counters) step(what string) error {
	s.steps <- what
	time.Sleep(s.stepTime)
	if delay, ok := s.delays.Load(what); ok {
		time.Sleep(delay.(time.Duration))
	}
	if _, fails := s.failing.Load(what); fails {
		return errors.New("database is down")
	}
	return nil
}

func (s *counters) service(name string, routers ...int) *client.Service {
	service, _ := s.serviceWithCount(name, routers...)
	return service
}

func (s *counters) serviceWithCount(name string, routers ...int) (*client.Service, *atomic.Int64) {
	service := newService(s.c, name, routers...)
	var count atomic.Int64
	service.WhileActive(func(_ context.Context, tenure *client.Tenure) error {
		loaded := s.stored.Load()
		if err := s.step(name + " loads"); err != nil {
			return err
		}
		count.Store(loaded)
		if err := tenure.Serve(); err != nil {
			s.steps <- name + " drops"
			return err
		}
		last := count.Load()
		if err := s.step(name + " saves"); err != nil {
			return err
		}
		s.stored.Store(last)
		return nil
	})
	service.Procedure("com.billing.add", func(context.Context, *client.Invocation) (any, error) {
		time.Sleep(10 * time.Millisecond)
		return count.Add(1), nil
	})
	service.Subscribe("com.orders", func(*client.Event) {
		if active, _ := service.Active(); active {
			count.Add(1)
		}
	})
	return service, &count
}

func (s *counters) start(name string, routers ...int) func() {
	return startService(s.t, s.service(name, routers...))
}

// expect fails unless exactly these steps follow.
func (s *counters) expect(steps ...string) {
	s.t.Helper()
	expectEvents(s.t, s.steps, steps...)
	time.Sleep(10 * time.Second)
	if len(s.steps) > 0 {
		s.t.Fatalf("after %q, there is the further step %q", steps, <-s.steps)
	}
}

func expectCount(t *testing.T, caller *client.Client, want int) {
	t.Helper()
	result, err := caller.Call(within(t), "com.billing.add")
	var got int
	if err == nil {
		err = result.Decode(&got)
	}
	if err != nil || got != want {
		t.Errorf("count = %d, %v, want %d", got, err, want)
	}
}

// keepCounting calls until the returned function is called, and fails if a call fails, or a number is lost or repeated.
func keepCounting(t *testing.T, caller *client.Client) func() {
	var stopped atomic.Bool
	var calling sync.WaitGroup
	calling.Go(func() {
		for want := 1; !stopped.Load() && !t.Failed(); want++ {
			expectCount(t, caller, want)
			time.Sleep(90 * time.Millisecond)
		}
	})
	return func() {
		stopped.Store(true)
		calling.Wait()
	}
}

func switchTo(t *testing.T, admin *client.Client, to string) {
	t.Helper()
	if _, err := admin.Call(t.Context(), "wamp.registration.switchover", client.Kwargs{"service": "billing", "to": to}); err != nil {
		t.Errorf("switchover to %s: %v", to, err)
	}
}

func TestStateFollowsTheActiveInstance(t *testing.T) {
	routertest.Run(t, billing, func(t *testing.T, c *routertest.Cluster) {
		s := newCounters(t, c)
		stopOne := s.start("one", 0)
		stopTwo := s.start("two", 1)
		caller := dial(t, virtual(c, 2))
		stopCounting := keepCounting(t, caller)
		defer stopCounting()
		s.expect("one loads")
		switchTo(t, caller, "two")
		s.expect("one saves", "two loads")
		stopTwo()
		s.expect("two saves", "one loads")
		stopCounting()
		stopOne()
		s.expect("one saves")
	})
}

func TestStateStaysThroughARouterRestart(t *testing.T) {
	routertest.Run(t, billing, func(t *testing.T, c *routertest.Cluster) {
		s := newCounters(t, c)
		s.start("one", 0, 1)
		s.expect("one loads")
		s.start("two", 2)
		defer keepCounting(t, dial(t, virtual(c, 2)))()
		for _, i := range []int{0, 1, 0} {
			c.Restart(i)
			s.expect()
		}
	})
}

// The instance cannot save while it has no session, so a switchover would lose its state.
func TestSwitchoverIsRefusedWhileTheInstanceWithStateReconnects(t *testing.T) {
	routertest.Run(t, billing, func(t *testing.T, c *routertest.Cluster) {
		s := newCounters(t, c)
		s.start("one", 0)
		s.expect("one loads")
		s.start("two", 1)
		admin := dial(t, virtual(c, 2))
		left := make(chan struct{}, 10)
		if _, err := admin.Subscribe(t.Context(), "wamp.session.on_leave", func(*client.Event) { left <- struct{}{} }); err != nil {
			t.Fatal(err)
		}
		s.expect()
		var restarting sync.WaitGroup
		defer restarting.Wait()
		restarting.Go(func() { c.Restart(0) })
		<-left
		time.Sleep(300 * time.Millisecond)
		_, err := admin.Call(t.Context(), "wamp.registration.switchover", client.Kwargs{"service": "billing", "to": "two"})
		if err == nil || !strings.Contains(err.Error(), "is changing; try again") {
			t.Errorf("switchover = %v, want it refused until the instance has returned", err)
		}
	})
}

func TestStateIsSavedBeforeTheOnlyRouterStops(t *testing.T) {
	config := billing
	config.Replicas = 1
	routertest.Run(t, config, func(t *testing.T, c *routertest.Cluster) {
		s := newCounters(t, c)
		s.start("one", 0)
		caller := dial(t, virtual(c, 0))
		expectCount(t, caller, 1)
		c.Restart(0)
		s.expect("one loads", "one saves", "one loads")
		expectCount(t, caller, 2)
	})
}

func TestReplacedInstanceDoesNotSave(t *testing.T) {
	routertest.Run(t, billing, func(t *testing.T, c *routertest.Cluster) {
		s := newCounters(t, c)
		s.start("one", 0)
		s.expect("one loads")
		s.start("two", 1)
		c.Kill(0)
		s.expect("two loads")
		c.Start(0)
		s.expect("one drops")
	})
}

func TestStandbyTakesOverFromAFailedLoad(t *testing.T) {
	routertest.Run(t, billing, func(t *testing.T, c *routertest.Cluster) {
		s := newCounters(t, c)
		s.failing.Store("one loads", true)
		s.start("one", 0)
		expectEvents(t, s.steps, "one loads", "one loads", "one loads")
		c.Eventually("the status names the cause", func() bool { return strings.Contains(c.Admin(0, "/v1/problems"), "StateFails") })
		s.start("two", 1)
		expectCount(t, dial(t, virtual(c, 2)), 1)
	})
}

func TestHandoverGoesOnAfterAFailedSave(t *testing.T) {
	routertest.Run(t, billing, func(t *testing.T, c *routertest.Cluster) {
		s := newCounters(t, c)
		s.start("one", 0)
		s.start("two", 1)
		s.expect("one loads")
		s.failing.Store("one saves", true)
		switchTo(t, dial(t, virtual(c, 2)), "two")
		s.expect("one saves", "two loads")
		if !strings.Contains(c.Admin(0, "/v1/problems"), "StateFails") {
			t.Error("the status does not report the failed save")
		}
	})
}

// The predecessor's save includes the events that a slow standby has yet to handle. A crash does not wait for those.
func TestSuccessorLoadsAfterItsBacklogAsAStandby(t *testing.T) {
	for name, planned := range map[string]bool{"switchover": true, "crash": false} {
		t.Run(name, func(t *testing.T) {
			routertest.Run(t, billing, func(t *testing.T, c *routertest.Cluster) {
				s := newCounters(t, c)
				s.start("one", 0)
				s.expect("one loads")
				two := s.service("two", 1)
				two.Subscribe("com.audit", func(*client.Event) {
					time.Sleep(8 * time.Second)
					s.steps <- "two has handled the event"
				})
				startService(t, two)
				admin := dial(t, virtual(c, 2))
				time.Sleep(time.Second)
				if err := admin.Publish(t.Context(), "com.audit"); err != nil {
					t.Fatal(err)
				}
				time.Sleep(time.Second)
				if planned {
					switchTo(t, admin, "two")
					s.expect("one saves", "two has handled the event", "two loads")
				} else {
					c.Kill(0)
					s.expect("two loads", "two has handled the event")
					c.Start(0)
					s.expect("one drops")
				}
			})
		})
	}
}

func TestSuccessorKeepsTheEventsOfSaveAndLoad(t *testing.T) {
	routertest.Run(t, billing, func(t *testing.T, c *routertest.Cluster) {
		s := newCounters(t, c)
		s.start("one", 0)
		s.start("two", 1)
		s.expect("one loads")
		caller := dial(t, virtual(c, 2))
		go switchTo(t, caller, "two")
		for _, step := range []string{"one saves", "two loads"} {
			expectEvents(t, s.steps, step)
			time.Sleep(s.stepTime / 2)
			if err := caller.Publish(t.Context(), "com.orders"); err != nil {
				t.Fatal(err)
			}
		}
		s.expect()
		expectCount(t, caller, 3)
	})
}

func TestStateNeedsAnElection(t *testing.T) {
	for name, documents := range map[string]string{"undeclared": routertest.OpenRealm, "pool": billingService + "  invoke: roundrobin\n"} {
		t.Run(name, func(t *testing.T) {
			routertest.Run(t, routertest.Config{Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
				s := newCounters(t, c)
				s.start("one", 0)
				s.expect()
				_, err := dial(t, virtual(c, 0)).Call(within(t), "com.billing.add")
				if !strings.Contains(fmt.Sprint(err), "first") {
					t.Errorf("got error %v, want one that says to declare invoke: first", err)
				}
			})
		})
	}
}

// timeToAnswer returns how long it takes until a call succeeds.
func timeToAnswer(t *testing.T, caller *client.Client) time.Duration {
	began := time.Now()
	for range 1000 {
		if _, err := caller.Call(t.Context(), "com.billing.add"); err == nil {
			break
		}
		time.Sleep(10 * time.Millisecond)
	}
	t.Log("answered after", time.Since(began))
	return time.Since(began)
}

func TestStateDoesNotDelayATakeOver(t *testing.T) {
	routertest.Run(t, billing, func(t *testing.T, c *routertest.Cluster) {
		s := newCounters(t, c)
		s.stepTime = 0
		one := s.service("one", 0)
		startService(t, one)
		s.start("two", 1)
		s.expect("one loads")
		caller := dial(t, virtual(c, 2))
		if _, err := caller.Call(t.Context(), "wamp.session.kill", one.Client().Session().ID); err != nil {
			t.Fatal(err)
		}
		if took := timeToAnswer(t, caller); took > 50*time.Millisecond {
			t.Errorf("the standby answered after %v, want at most 50ms", took)
		}
		s.expect("two loads", "one drops")
	})
}

func TestInstanceDoesNotWaitForItsOwnLease(t *testing.T) {
	routertest.Run(t, billing, func(t *testing.T, c *routertest.Cluster) {
		s := newCounters(t, c)
		s.stepTime = 0
		for i, name := range []string{"one", "two"} {
			service := s.service(name, i, 2)
			service.Job(func(ctx context.Context, _ *client.Lease) error {
				<-ctx.Done()
				return nil
			})
			startService(t, service)
		}
		s.expect("one loads")
		caller := dial(t, virtual(c, 2))
		c.Kill(0)
		if took := timeToAnswer(t, caller); took > 1500*time.Millisecond {
			t.Errorf("a call was answered after %v, want at most 1.5s", took)
		}
	})
}

func TestFailingJobMovesToAStandby(t *testing.T) {
	routertest.Run(t, billing, func(t *testing.T, c *routertest.Cluster) {
		events := make(chan string, 100)
		for i, name := range []string{"one", "two"} {
			service := newService(c, name, i)
			var count atomic.Int64
			service.Procedure("com.billing.add", func(context.Context, *client.Invocation) (any, error) { return count.Add(1), nil })
			service.Job(func(ctx context.Context, _ *client.Lease) error {
				events <- name + " begins"
				if name == "one" {
					return errors.New("database is down")
				}
				<-ctx.Done()
				return nil
			})
			startService(t, service)
		}
		expectEvents(t, events, "one begins", "one begins", "one begins", "two begins")
		expectCount(t, dial(t, virtual(c, 2)), 1)
		time.Sleep(time.Minute)
		if len(events) > 0 {
			t.Errorf("the job has moved again: %s", <-events)
		}
	})
}

func TestStoppingInstanceHandlesItsBacklogAsActive(t *testing.T) {
	routertest.Run(t, billing, func(t *testing.T, c *routertest.Cluster) {
		var booked atomic.Int64
		var stops []func()
		for i, name := range []string{"one", "two"} {
			service := newService(c, name, i)
			service.Procedure("com.billing.add", add)
			service.Subscribe("com.orders", func(*client.Event) {
				if active, _ := service.Active(); active {
					time.Sleep(100 * time.Millisecond)
					booked.Add(1)
				}
			})
			stops = append(stops, startService(t, service))
		}
		publisher := dial(t, virtual(c, 2))
		for range 40 {
			if err := publisher.Publish(t.Context(), "com.orders"); err != nil {
				t.Fatal(err)
			}
		}
		time.Sleep(500 * time.Millisecond)
		stops[0]()
		synctest.Wait()
		if got := booked.Load(); got != 40 {
			t.Errorf("%d events were booked, want 40", got)
		}
	})
}
