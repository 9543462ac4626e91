package goclient_test

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
)

// runService is like startService, but the returned function returns the error of Run.
func runService(t *testing.T, service *client.Service) (stop func() error) {
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan struct{})
	var err error
	go func() {
		defer close(ended)
		err = service.Run(ctx)
	}()
	t.Cleanup(func() { <-ended })
	receive(t, service.Ready())
	return func() error {
		cancel()
		<-ended
		return err
	}
}

// publishBacklog publishes n events to com.backlog, and lets them arrive.
func publishBacklog(t *testing.T, publisher *client.Client, n int) {
	for range n {
		must.Succeed(t, publisher.Publish(t.Context(), "com.backlog"))
	}
	time.Sleep(100 * time.Millisecond)
}

// onBacklog makes the service call book for each event of com.backlog that finds it active.
func onBacklog(service *client.Service, book func()) *client.Service {
	service.Subscribe("com.backlog", func(*client.Event) {
		if active, _ := service.Active(); active {
			book()
		}
	})
	return service
}

// slowCounter returns an instance that needs a second to count an event of com.backlog.
func (s *counters) slowCounter(name string, router int) *client.Service {
	service, count := s.serviceWithCount(name, router)
	return onBacklog(service, func() {
		time.Sleep(time.Second)
		count.Add(1)
	})
}

func expectStateFails(t *testing.T, c *routertest.Cluster, router int, want bool) {
	t.Helper()
	time.Sleep(10 * time.Second)
	for _, path := range []string{"/v1/problems", "/v1/history"} {
		if got := c.Admin(router, path); strings.Contains(got, "StateFails") != want {
			t.Errorf("%s has StateFails = %t, want %t: %s", path, !want, want, got)
		}
	}
}

func TestBacklogAndSaveEachGetFinishWithin(t *testing.T) {
	for finishWithin, seconds := range map[string]int{"20s": 19, "1m": 50} {
		t.Run(finishWithin, func(t *testing.T) {
			config := routertest.Config{Replicas: 3, Documents: billingService + "  failover: {finishWithin: " + finishWithin + "}\n"}
			routertest.Run(t, config, func(t *testing.T, c *routertest.Cluster) {
				s := newCounters(t, c)
				s.stepTime = 9 * time.Second
				stop := runService(t, s.slowCounter("one", 0))
				s.start("two", 1)
				s.expect("one loads")
				caller := dial(t, virtual(c, 2))
				publishBacklog(t, caller, seconds)
				must.Succeed(t, stop())
				expectStateFails(t, c, 0, false)
				expectCount(t, caller, seconds+1)
			})
		})
	}
}

func TestBacklogThatMissesTheSaveIsReported(t *testing.T) {
	routertest.Run(t, billing, func(t *testing.T, c *routertest.Cluster) {
		s := newCounters(t, c)
		stop := runService(t, s.slowCounter("one", 0))
		s.start("two", 1)
		s.expect("one loads")
		publishBacklog(t, dial(t, virtual(c, 2)), 30)
		if stop() == nil {
			t.Error("Run returned nil, although events have missed the save")
		}
		expectStateFails(t, c, 0, true)
		if got := s.stored.Load(); got < 19 {
			t.Errorf("saved count = %d, want that of finishWithin", got)
		}
	})
}

func TestStopFailsIfTheStateIsNotSaved(t *testing.T) {
	for name, disturb := range map[string]func(*counters){
		"failed":  func(s *counters) { s.failing.Store("one saves", true) },
		"overdue": func(s *counters) { s.delays.Store("one saves", 25*time.Second) },
	} {
		t.Run(name, func(t *testing.T) {
			routertest.Run(t, billing, func(t *testing.T, c *routertest.Cluster) {
				s := newCounters(t, c)
				disturb(s)
				stop := runService(t, s.service("one", 0))
				s.start("two", 1)
				s.expect("one loads")
				if stop() == nil {
					t.Error("Run returned nil, although the state is not saved")
				}
				expectStateFails(t, c, 0, true)
			})
		})
	}
}

func TestEventsKeptForAnAbandonedLoadAreReported(t *testing.T) {
	routertest.Run(t, billing, func(t *testing.T, c *routertest.Cluster) {
		s := newCounters(t, c)
		s.stepTime = 5 * time.Second
		stop := runService(t, s.slowCounter("one", 0))
		expectEvents(t, s.steps, "one loads")
		publishBacklog(t, dial(t, virtual(c, 2)), 1)
		if stop() == nil {
			t.Error("Run returned nil, although an event has waited for the load in vain")
		}
		expectStateFails(t, c, 0, true)
	})
}

func TestEventHandlerCallsItsOwnServiceInAHandover(t *testing.T) {
	for name, uri := range map[string]string{"directly": "com.billing.add", "through another service": "com.relay"} {
		t.Run(name, func(t *testing.T) {
			routertest.Run(t, billing, func(t *testing.T, c *routertest.Cluster) {
				s := newCounters(t, c)
				caller := dial(t, virtual(c, 2))
				must.Value(caller.Register(t.Context(), "com.relay", func(ctx context.Context, _ *client.Invocation) (any, error) {
					_, err := caller.Call(ctx, "com.billing.add")
					return nil, err
				}))
				one := s.service("one", 0)
				stop := runService(t, onBacklog(one, func() {
					time.Sleep(200 * time.Millisecond)
					if _, err := one.Call(context.Background(), uri); err != nil {
						t.Error(err)
					}
				}))
				s.start("two", 1)
				s.expect("one loads")
				publishBacklog(t, caller, 10)
				began := time.Now()
				must.Succeed(t, stop())
				if took := time.Since(began); took > 5*time.Second {
					t.Errorf("the stop took %v, want at most 5s", took)
				}
				expectCount(t, caller, 11)
			})
		})
	}
}

func TestSaveFollowsACallThatAnEventHandlerDoesNotAwait(t *testing.T) {
	routertest.Run(t, billing, func(t *testing.T, c *routertest.Cluster) {
		s := newCounters(t, c)
		one, count := s.serviceWithCount("one", 0)
		one.Procedure("com.billing.slow", func(context.Context, *client.Invocation) (any, error) {
			time.Sleep(3 * time.Second)
			return count.Add(1), nil
		})
		stop := runService(t, onBacklog(one, func() {
			time.Sleep(time.Second)
			go func() { _, _ = one.Call(context.Background(), "com.billing.slow") }()
			time.Sleep(time.Second)
		}))
		s.expect("one loads")
		publishBacklog(t, dial(t, virtual(c, 2)), 1)
		must.Succeed(t, stop())
		if got := s.stored.Load(); got != 1 {
			t.Errorf("saved count = %d, want 1", got)
		}
	})
}

func TestStandbyBacklogGetsFinishWithin(t *testing.T) {
	for name, seconds := range map[string]int{"in time": 19, "overdue": 30} {
		t.Run(name, func(t *testing.T) {
			routertest.Run(t, billing, func(t *testing.T, c *routertest.Cluster) {
				s := newCounters(t, c)
				s.start("one", 0)
				two, count := s.serviceWithCount("two", 1)
				two.Subscribe("com.backlog", func(*client.Event) {
					time.Sleep(time.Second)
					if active, _ := two.Active(); active {
						count.Add(1)
					}
				})
				startService(t, two)
				s.expect("one loads")
				caller := dial(t, virtual(c, 2))
				publishBacklog(t, caller, seconds)
				switchTo(t, caller, "two")
				time.Sleep(20 * time.Second)
				expectStateFails(t, c, 1, name == "overdue")
				if name == "in time" {
					expectCount(t, caller, 1)
				}
			})
		})
	}
}

func TestLoadDoesNotWaitForAHandlerThatCallsItsOwnService(t *testing.T) {
	routertest.Run(t, billing, func(t *testing.T, c *routertest.Cluster) {
		s := newCounters(t, c)
		s.start("one", 0)
		two := s.service("two", 1)
		two.Subscribe("com.backlog", func(*client.Event) {
			time.Sleep(500 * time.Millisecond)
			if _, err := two.Call(context.Background(), "com.billing.add"); err != nil {
				t.Error(err)
			}
		})
		startService(t, two)
		s.expect("one loads")
		caller := dial(t, virtual(c, 2))
		publishBacklog(t, caller, 1)
		began := time.Now()
		switchTo(t, caller, "two")
		timeToAnswer(t, caller)
		if took := time.Since(began); took > 3*time.Second {
			t.Errorf("the handover took %v, want at most 3s", took)
		}
		expectStateFails(t, c, 1, false)
		expectCount(t, caller, 3)
	})
}

// The instance is elected again in its new session, and gets a call, while it still has events of the old one.
func TestSaveWaitsForTheBacklogOfAnEarlierTerm(t *testing.T) {
	routertest.Run(t, billing, func(t *testing.T, c *routertest.Cluster) {
		s := newCounters(t, c)
		one, count := s.serviceWithCount("one", 0)
		stop := runService(t, onBacklog(one, func() {
			time.Sleep(time.Second)
			count.Add(1)
		}))
		s.expect("one loads")
		caller := dial(t, virtual(c, 2))
		publishBacklog(t, caller, 15)
		c.Declare(strings.Replace(billing.Documents, "name: billing", "name: renamed", 1))
		time.Sleep(3 * time.Second)
		must.Value(caller.Call(t.Context(), "com.billing.add"))
		must.Succeed(t, stop())
		if got := s.stored.Load(); got != 16 {
			t.Errorf("saved count = %d, want 16", got)
		}
	})
}

func TestChangeOfActiveWaitsWhileTheBacklogShrinks(t *testing.T) {
	routertest.Run(t, billing, func(t *testing.T, c *routertest.Cluster) {
		var booked atomic.Int64
		for i, name := range []string{"one", "two"} {
			service := newService(c, name, i)
			service.Procedure("com.billing.add", add)
			startService(t, onBacklog(service, func() {
				time.Sleep(time.Second)
				booked.Add(1)
			}))
		}
		admin := dial(t, virtual(c, 2))
		publishBacklog(t, admin, 40)
		switchTo(t, admin, "two")
		time.Sleep(45 * time.Second)
		if got := booked.Load(); got != 40 {
			t.Errorf("%d events were booked, want 40", got)
		}
	})
}

func TestStopFailsIfEventsOfTheActiveInstanceFindAStandby(t *testing.T) {
	routertest.Run(t, billing, func(t *testing.T, c *routertest.Cluster) {
		var stops []func() error
		for i, name := range []string{"one", "two"} {
			service := newService(c, name, i)
			service.Procedure("com.billing.add", add)
			stops = append(stops, runService(t, onBacklog(service, func() { time.Sleep(25 * time.Second) })))
		}
		admin := dial(t, virtual(c, 2))
		publishBacklog(t, admin, 2)
		switchTo(t, admin, "two")
		time.Sleep(15 * time.Second)
		if stops[0]() == nil {
			t.Error("Run returned nil, although the second event was ignored")
		}
	})
}
